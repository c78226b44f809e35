/* Takes the contracts of an earlier release to this one's (docs/operate/upgrade.md).
 *
 *     deploy ─▶ perhaps publish the genesis ─▶ schedule (migration.h) ─▶ timelock ─▶ execute
 *     ─▶ cancel the old scheduler's operations, and tell the new council of frozen chains
 *
 * While protocol version 1 is usable, it goes on:
 *
 *     schedule disable(1) ─▶ timelock, and all chains finalize version 2 ─▶ execute
 *
 * Nothing is remembered but the transaction on its way: the next step is decided anew for each
 * block of L1.  So an interruption, a reorg and another sender are all one case. */
#pragma once

#include "chain/genesis/genesis.h"
#include "cli/session/unsigned.h"
#include "l1/deploy/governance.h"
#include "l1/deploy/hub.h"

/* Pointers are borrowed. */
struct node_l1_upgrade {
    const struct node_cli *cli; /* home, [l1] and --json */
    FILE *out, *err;
    struct l1_rpc *rpc;
    const struct node_genesis *genesis;
    const struct node_l1_keys *keys;
    struct node_l1_choices choices;
    struct td_bytes key;              /* the verifying key, as prv_contract_encode has it */
    const struct plonk_key *wrap_key; /* if pairing proofs are chosen */
    const char *sender;               /* as `file` of node_l1_secret */
    struct l1_unsigned *cold;         /* open, for the proposer's call; or NULL */
    bool names_capacity; /* choices.capacity is the operator's, not the genesis file's */
    bool keeps_rewards;  /* the chain stays with an earlier release's Rewards */
    bool wait;           /* also for the timelock and for finality */
    /* Fills the folder of the compiled contracts, if they are needed; an exit code. */
    int (*find_contracts)(void *ctx, char out[NODE_PATH_BYTES]);
    void *ctx;
};

/* Do what this account can do now, and print what remains.  An exit code, whose reason is on `err`.
 */
int node_l1_upgrade(const struct node_l1_upgrade *config);
