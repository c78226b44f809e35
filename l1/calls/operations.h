/* Follows the pending operations of a chain's timelock.  The timelock keeps no list, so they are
 * found in its events: new ones at each reading, and old ones a few pages at a time, back to its
 * deployment or to where the endpoints have pruned. */
#pragma once

#include "l1/calls/l1.h"
#include "l1/calls/timelock.h"
#include "settlement/client/scan.h"

/* Zero it first.  One for each chain and struct l1_rpc. */
struct node_l1_operations {
    uint32_t count;
    struct node_l1_pending list[NODE_L1_UPGRADES_MAX];
    bool overflowed; /* there are more than `list` holds */
    bool is_current; /* `list` has all that were scheduled from block past.end on */
    bool pruned;     /* the endpoints have no events before that block */

    /* Those that a reorg, or a backend that lags, can still show as pending again. */
    uint32_t ended_count;
    struct node_l1_ended {
        struct node_l1_pending operation;
        uint64_t block; /* L1's head when its end was seen */
    } ended[NODE_L1_UPGRADES_MAX];

    struct node_l1_timelock timelock;
    bool role_granted;  /* since `timelock` was read */
    bool begun;         /* the members below are set */
    uint64_t begun_at;  /* L1's head then */
    uint64_t kept_from; /* the endpoints have shown an event of this block, or it is a recent one */
    bool deployment_seen;
    bool reaches_back;   /* node_l1_operations_reach has said so */
    struct l1_scan past; /* of the timelock, before the first reading */
    uint64_t recent;     /* its events from this block on are read next time */
};

/* Reads at most twice `pages` of events, and returns whether r->list has every pending operation
 * whose events the endpoints keep.  After an error of L1 it returns false, and the next call goes
 * on. */
bool node_l1_operations_update(struct node_l1_operations *r, const struct node_l1_at *at,
                               const struct td_addr *chain, uint32_t pages);

/* Returns whether the events are read back to the timelock's deployment, or for `seconds`, which is
 * the same in each call.  An endpoint may leave out pruned events without an error, so the latter
 * needs an event of the timelock or the chain that is as old. */
bool node_l1_operations_reach(struct node_l1_operations *r, const struct node_l1_at *at,
                              const struct td_addr *chain, uint64_t seconds);
