/* Whether the endpoints' newest block is L1's.  A node that has crashed, or has lost its consensus
 * client, answers as if an old block were the head, and what is signed on that may revert.
 * l1_rpc_head applies these rules, once they are enabled for its connection:
 *
 * 1. A head is behind if it is older than max_age_s by this machine's clock.
 * 2. It is behind if it is below a block that was seen finalized.  On one chain no lower block is
 *    the later one, so a head with a later time is that of another L1, and passes.
 * 3. That block is kept in a file, which the processes of a home share.  If the file is removed the
 *    block is forgotten; if it cannot be written, each process knows what it has seen itself.
 * 4. A development node (anvil, Hardhat, geth --dev) mines on demand, and is moved in time and
 *    reset on purpose.  Only rule 2 holds for it, and only while it still serves that block.
 *
 * Telling a development node takes three requests, once.  Threads as in rpc.h. */
#pragma once

#include "settlement/client/rpc.h"

#define L1_FINALIZED_FILE "finalized.json"

struct l1_freshness {
    bool enabled;
    /* For those who sign: l1_rpc_head fails on a head that is behind, with TD_E_BUSY and
     * L1_CAUSE_BEHIND, and writes the file.  Otherwise it returns the head and calls `warn`. */
    bool required;
    uint64_t max_age_s; /* 0: any age */
    char folder[4096];  /* of the file; made if its parent exists */
    /* Called for the first such head; may be NULL. */
    void (*warn)(void *ctx, const char *why);
    void *ctx;

    /* The rest is freshness.c's. */
    char behind[200];
    bool warned, stored; /* `warn` was called; the file has had a block */
    bool identified, development;
    uint64_t chain_id; /* if identified */
    struct l1_finalized {
        uint64_t chain_id; /* 0: this connection's */
        uint64_t number, time;
    } final;
};

/* The connection's own, zeroed by l1_rpc_new; its owner sets the first members. */
struct l1_freshness *l1_rpc_freshness(struct l1_rpc *r);

/* Why the last `latest` block that was read is behind, for people; NULL if it is not.  The text is
 * valid until the next l1_rpc_head, and changes only with the block. */
const char *l1_rpc_behind(struct l1_rpc *r);
