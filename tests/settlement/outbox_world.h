/* An L1 and a disk in memory around the core of sending: blocks, a pool with its rules, reorgs,
 * strangers with the same key, fees that jump, a process that dies between any two actions.  One
 * seed, one run.  Everything the outbox must hold is asserted on the way. */
#pragma once

#include "base/core/rng.h"
#include "settlement/client/outbox.h"

#define WORLD_INTENTS 24u
#define WORLD_BLOCKS 1024u
#define WORLD_BLOCK_TXS 6u
#define WORLD_POOL 48u
#define WORLD_NONCES 512u
#define WORLD_STRANGER UINT64_MAX /* as an intent: somebody else's transaction */

struct world_tx {
    uint64_t nonce, intent; /* 0: a filler */
    struct l1_fees fees;
    bool cancels; /* the intent's nonce, without its call */
    bool success;
};

struct world_block {
    uint32_t count;
    struct world_tx txs[WORLD_BLOCK_TXS];
};

/* What is on disk of one nonce. */
struct world_kept {
    bool used;
    uint64_t intent;
    uint32_t variants, calls; /* all; the first ones, which do not cancel */
    struct l1_fees fees[L1_VARIANTS_MAX];
    uint64_t gas;  /* of the newest */
    bool cancels;  /* ... */
    bool rejected; /* one was, so the next need not pay more */
    uint32_t lies; /* answers in a row about it that were wrong */
};

struct world {
    uint64_t seed;
    struct td_rng rng;
    bool calm; /* no faults any more */
    uint64_t now_ms, block_ms;

    struct world_block blocks[WORLD_BLOCKS];
    uint64_t head, final; /* numbers */
    uint64_t base_fee, tip, blob_fee;
    uint64_t dear_until, down_until; /* ms */
    uint64_t blobs_dear_until;       /* blob gas costs more than max_fee */
    uint64_t fee_cap_wei;            /* of the endpoint; 0: none */
    uint64_t repriced_ms;            /* from then on every call needs twice the gas */
    uint32_t pool_count;
    struct world_tx pool[WORLD_POOL];

    struct l1_outbox outbox;
    uint32_t added;
    struct l1_outbox_intent intents[WORLD_INTENTS + 1]; /* by id */
    enum l1_outcome outcomes[WORLD_INTENTS + 1];
    bool unneeded[WORLD_INTENTS + 1]; /* somebody else did it */
    uint64_t gas[WORLD_INTENTS + 1];  /* that it needs at first */
    bool oversized[WORLD_INTENTS + 1];
    struct world_kept kept[WORLD_NONCES];
    uint32_t crashes, reorgs, blocked, cancelled;
    uint32_t reasons[L1_CANCEL_REASONS];
    struct l1_outbox_counts counts; /* of all lives */
};

/* Fills *w (large: not for the stack), runs faults for a while, then lets L1 be well until every
 * intent has its end. */
void world_run(struct world *w, uint64_t seed);
