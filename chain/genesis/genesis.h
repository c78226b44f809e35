/* The genesis file: everything that must be equal on all nodes of a chain.
 *
 * JSON, strict, read as a stream: an unknown or repeated key, a missing one, a number out of range
 * are findings (report.h) with the path of the key ("validators[2].stake").
 * docs/reference/genesis.md has every key.
 *
 *     {"version":2,"name":"devnet","l1":{"chainId":31337,"contract":"0x.."},"chainId":271828,
 *      "timestampMs":N, "blockIntervalMs":1000,"deltaMs":250,"epochLength":N,"validatorsMax":128,
 *      "maxBlockTxs":..,"maxBlockBytes":..,"gasLimit":..,"nativeTarget":..,"dataTarget":..,
 *      "nativePerGas":..,"gasPerPubdataByte":..,"baseFeeMin":"0x..","baseFee":"0x..",
 *      "feeVault":"0x..","batch":{"blocksMin":..,"blocksMax":..,"msMax":..,"nativeMax":..,
 *      "bytesMax":..},
 *      "validators":[{"address":"0x..","key":"0x.. 33","stake":N,"transport":"0x.. 32",
 *                     "host":"127.0.0.1","port":30645}],
 *      "development":true,
 *      "alloc":{"0x..":{"balance":"0x..","nonce":N,"code":"0x..","storage":{"0x..":"0x.."}}}}
 *
 * `version` is the protocol version of block 0.  A file of version 1 has "nativeLimit" and
 * "txNativeMax" in the place of the two targets; it stays as it is when its chain is upgraded.
 *
 * 1. configHash = keccak of the canonical form: the keys in the order above, no white space, hex in
 *    lower case without leading zeros where it is a number, alloc sorted by address, storage by
 * slot, validators by address.  transport/host/port of validators are hints for dialling and are
 * left out of it, as are names and what is for `tandem l1 deploy`: l1.deployer, l1.factory, and
 * owner and registration of validators.  So two files that differ in layout only are one chain.
 * 2. The genesis block's header [P-2.7]: epoch = round = height = 0, tsMs = timestampMs,
 * payloadRoot = configHash, the version, everything else zero; genesis_hash is its block hash and
 * so binds every parameter, every validator and every account.  The cursor before block 1 has
 * block_hash = genesis_hash; state_commitment is exec_cursor_commit of it, and genesis_result the
 * result digest of height 0 with it [P-2.4], other roots zero.
 * 3. The checks are executor/genesis.h's (exec_genesis_check), consensus/validators.h's, and the
 *    bounds of base/core/limits.h. */
#pragma once

#include <stdio.h>

#include "chain/genesis/era.h"
#include "chain/genesis/profile.h"
#include "chain/genesis/report.h"
#include "chain/state/ledger.h"
#include "consensus/replica.h"
#include "executor/genesis.h"

/* Room for NODE_GENESIS_LEAVES_MAX accounts as node_genesis_write prints them, 110 bytes each. */
#define NODE_GENESIS_BYTES_MAX (1u << 30)
/* Accounts and slots together.  Loading takes about 450 bytes of memory for each. */
#define NODE_GENESIS_LEAVES_MAX (1u << 23)
#define NODE_GENESIS_L1_VALIDATORS_MIN 4u /* the fewest that bear one fault */
#define NODE_GENESIS_PUBLISHED 20u

struct node_genesis_validator {
    struct bft_validator member;
    uint8_t transport[32]; /* zero: not told */
    char host[129];        /* empty: not told */
    uint16_t port;
    char name[64];              /* for people: printable UTF-8, cut to fit; may be empty */
    struct td_addr owner;       /* of its stake on L1; zero: not told */
    struct td_sig registration; /* its consent to that, for the registry; with `owner` */
};

struct node_genesis_slot {
    struct exec_u256 slot, value;
};

struct node_genesis_account {
    struct td_addr addr;
    uint64_t nonce;
    struct exec_u256 balance;
    struct td_bytes code;
    uint32_t slot_count;
    struct node_genesis_slot *slots;
};

struct node_genesis {
    uint32_t version; /* of the protocol at block 0: 1 or 2 */
    char name[64];
    bool development;            /* fault injection and published keys are allowed */
    enum node_profile profile;   /* a hint */
    enum node_ordering ordering; /* a hint */
    uint64_t proving_capacity;   /* a hint (capacity.h); 0: not named */
    uint64_t proven_within_ms;   /* a hint (profile.h); 0: not named */
    uint64_t l1_chain_id, chain_id;
    struct td_addr contract;
    struct td_addr deployer; /* the account on L1 that creates `contract`; zero: not told */
    struct td_addr factory;  /* in which it does so; zero: in a deployment of its own */
    uint64_t timestamp_ms;
    uint64_t block_interval_ms, delta_ms, epoch_length;
    uint32_t validators_max, txs_max, payload_bytes_max;
    uint32_t batch_blocks_min, batch_blocks_max;
    uint64_t batch_ms_max, batch_native_max, batch_bytes_max;
    struct exec_chain params; /* config_hash filled */
    uint64_t native_target;   /* version 2: units a block above which the base fee rises */
    uint64_t data_target;     /* version 2: the same in published bytes */
    struct exec_u256 base_fee;
    uint32_t validator_count;
    struct node_genesis_validator validators[BFT_SIGNERS_MAX];
    uint32_t account_count;
    struct node_genesis_account *accounts; /* in `arena` */
    struct td_arena arena;                 /* owned */
    /* Derived. */
    const struct node_genesis_report *findings; /* none of them NODE_FINDING_INVALID; in `arena` */
    struct bft_set set;
    struct td_hash config_hash;
    struct td_hash genesis_hash; /* block hash of `header` */
    struct bft_header header;
    struct td_hash genesis_result;
    struct td_hash state_commitment; /* of the cursor before block 1 */
    struct node_era era;             /* not from the file: node_home_genesis fills it */
};

struct node_genesis_error {
    char text[580]; /* what, where, what to do; at most three lines */
};

/* Parse, check, derive.  TD_E_MALFORMED, TD_E_RANGE, TD_E_LIMIT, TD_E_NOMEM with *error; then
 * nothing is held.  Builds the genesis state once to know its commitment: about 6 µs per leaf. */
TD_MUST_CHECK enum td_error node_genesis_parse(struct node_genesis *g, struct td_bytes json,
                                               struct node_genesis_error *error);
/* From a file; TD_E_NOTFOUND, TD_E_IO too. */
TD_MUST_CHECK enum td_error node_genesis_load(struct node_genesis *g, const char *path,
                                              struct node_genesis_error *error);
void node_genesis_free(struct node_genesis *g);

enum {
    NODE_GENESIS_DRAFT = 1,    /* it may have no validators; `set` is then empty */
    NODE_GENESIS_NO_STATE = 2, /* quicker, but state_commitment and genesis_result stay zero */
};

/* The same two with all findings in *report, whose `err` they return.  `path` may be a pipe. */
enum td_error node_genesis_read(struct node_genesis *g, struct node_genesis_report *report,
                                const char *path, unsigned flags);
enum td_error node_genesis_read_text(struct node_genesis *g, struct node_genesis_report *report,
                                     struct td_bytes json, unsigned flags);

/* Set a key with one value ("batch.msMax") from text, or add a finding.  Bounds between keys are
 * checked when the file is read. */
void node_genesis_set(struct node_genesis *g, struct node_genesis_report *report, const char *key,
                      const char *text);
/* Copy printable ASCII into out[cap]; false after a finding on `key`. */
bool node_genesis_set_text(struct node_genesis_report *report, const char *key, const char *text,
                           char *out, size_t cap);

/* Of a file that was read; NULL when it has none with this address. */
const struct node_genesis_account *node_genesis_account(const struct node_genesis *g,
                                                        const struct td_addr *addr);
const struct node_genesis_validator *node_genesis_validator(const struct node_genesis *g,
                                                            const struct td_addr *addr);
/* The fewest validators with which this chain may start on L1. */
static inline uint32_t node_genesis_validators_min(const struct node_genesis *g)
{
    return g->profile == NODE_PROFILE_SINGLE ? 1u : NODE_GENESIS_L1_VALIDATORS_MIN;
}
/* Whether it has host, port and transport id. */
bool node_genesis_dialable(const struct node_genesis_validator *v);

/* The accounts that development tools fund and whose keys are public; the first ten are anvil's. */
struct td_addr node_genesis_published(uint32_t index);
/* Whether `account` is one of them, and neither this chain nor its L1 is for development. */
bool node_genesis_exposed_on_l1(const struct node_genesis *g, const struct td_addr *account);

/* Write as JSON that parses back to the same chain (tests hold this): for `tandem testnet` and
 * `tandem init`.  Of *g the derived members are not looked at.  0 or -1 with errno. */
int node_genesis_write(const struct node_genesis *g, FILE *out);

/* Everything not specific to a chain set to the defaults of a development chain: limits from
 * base/core/limits.h, gas 30 M, executor defaults that pass exec_genesis_check.  No validators.
 * Version 2; and version 1, for tests of upgrades. */
void node_genesis_defaults(struct node_genesis *g);
void node_genesis_defaults_v1(struct node_genesis *g);

/* Put the genesis accounts into a fresh ledger (l->params and cursor set from g) and close it.
 * Errors of the ledger. */
TD_MUST_CHECK enum td_error node_genesis_state(const struct node_genesis *g, struct node_ledger *l);
/* Of a ledger that has just room for it. */
void node_genesis_limits(const struct node_genesis *g, struct node_ledger_limits *out);

/* The most leaves that this takes. */
uint64_t node_genesis_leaves(const struct node_genesis *g);

/* The core's configuration in g->era; `schedule` is its set, borrowed: g must outlive it.  self
 * zero: follower.
 */
void node_genesis_bft(const struct node_genesis *g, struct bft_config *out,
                      const struct td_addr *self);
