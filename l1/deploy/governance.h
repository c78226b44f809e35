/* What a deployment fixes beside its genesis file: delays, the inbox's rate, the backing it
 * declares and the council.  Deployment, upgrade and verification take them from here
 * (docs/use/verify.md). */
#pragma once

#include <stdio.h>

#include "chain/genesis/genesis.h"
#include "l1/calls/committee.h"

#define NODE_L1_COUNCIL_MEMBERS 12u
/* Gas a second that about twelve cores prove, and so one independent prover. */
#define NODE_L1_INBOX_RATE_MAX 32000u

/* Seconds. */
struct node_l1_delays {
    uint32_t finality; /* from proof to finalize */
    uint32_t forced;  /* from a request to the batch that has to take it; [P-7.6] counts on a day */
    uint32_t stall;   /* without a new proof, before unproven batches may be dropped */
    uint32_t unbond;  /* from unstake to withdraw */
    uint32_t upgrade; /* of the timelock */
    uint32_t overdue; /* from a request until it justifies an escape */
    uint32_t escape_finality;
    uint32_t halt;        /* without a proof, until a new era may start */
    uint32_t refill;      /* of the registry's allowance */
    uint32_t open_refill; /* the same in a new registry without a gatekeeper */
    uint32_t absence;     /* of a validator, until the others vote to evict it */
    uint32_t older_set;   /* age of the second set in an eviction on a halted chain */
    uint32_t short_freeze, long_freeze, cooldown; /* of the council */
};
/* Short ones for a development chain. */
void node_l1_delays(struct node_l1_delays *out, bool development);
/* The timelock's under `--governance stage2`.  After an overdue request, a day of proving and an
 * escape's finality it leaves 33 days to exit. */
uint32_t node_l1_stage2_delay(bool development);
/* Seconds that a batch may wait for its proof to be begun: an hour less than all provers wait. */
uint32_t node_l1_proof_pause(bool development);
/* All of them for people, on lines that begin with two spaces. */
void node_l1_delays_print(FILE *out, const struct node_l1_delays *delays);

/* The least capacity that the chain may declare, in native units a second. */
uint64_t node_l1_capacity_min(const struct node_genesis *g);

/* Weight of inbox entries a second that pays no surcharge: the gas that buys a quarter of the
 * capacity, within the factory's bounds.  For a capacity of 0, that of a fifth of the native
 * target, from 1 to NODE_L1_INBOX_RATE_MAX. */
uint64_t node_l1_inbox_rate(const struct node_genesis *g, uint64_t capacity);

struct abi_limits node_l1_limits(const struct node_genesis *g);

/* The sum of the genesis balances.  False if it exceeds 256 bits. */
bool node_l1_genesis_ether(struct td_wei *out, const struct node_genesis *g);

struct node_l1_council {
    uint32_t count; /* 0 or NODE_L1_COUNCIL_MEMBERS */
    struct td_addr members[NODE_L1_COUNCIL_MEMBERS];
};

/* The published key of a member of the development council, index < NODE_L1_COUNCIL_MEMBERS:
 * keccak("tandem development council" | index as one byte). */
void node_l1_dev_council_key(uint8_t secret[32], uint32_t index);
void node_l1_dev_council(struct node_l1_council *out);

enum node_l1_proof_kind { NODE_L1_PROOFS_KEPT, NODE_L1_HASH, NODE_L1_PAIRING };
#define NODE_L1_STRICT_RULE                                                                        \
    "pairing proofs do not go with --governance stage2, whose council could not stop a forged one"

/* What the operator chooses for a deployment or an upgrade. */
struct node_l1_choices {
    struct node_l1_council council;
    struct node_l1_committee committee; /* no members: a rollup */
    struct td_addr gatekeeper;          /* admits validators; zero: joining is open */
    uint64_t capacity;                  /* native units a second; 0: none is declared */
    uint64_t inbox_rate;
    enum node_l1_proof_kind proofs;
    bool stage2;     /* the longer delay, and a strict council */
    bool back;       /* pay the genesis balances into the bridge */
    bool test_token; /* deploy one, held by the ten development accounts */
};
