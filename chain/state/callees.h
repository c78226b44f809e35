/* The addresses that a block's transactions reach beyond their own sender and recipient: targets of
 * internal calls, new contracts and beneficiaries of SELFDESTRUCT, also in frames that revert.
 *
 *     NODE_CERT_CALLEES, by height:  block hash 32 | struct node_callee ..
 *
 * A list is sorted and has no duplicates, so an item costs at least the gas of a cold account. */
#pragma once

#include "executor/evm.h"

#define NODE_CALLEES_DEPTH 1026u /* frames open at once */

/* Only bytes, so that this is also the stored form. */
struct node_callee {
    uint8_t payload_index[2]; /* big-endian */
    struct td_addr addr;
    struct td_addr creator; /* zero unless it was created, and no frame above reverted */
};

/* Zeroed, it is empty.  The owner frees `items`. */
struct node_callees {
    struct node_callee *items;
    size_t count;
    bool failed; /* no memory: the list is incomplete */
    /* Private. */
    size_t cap, sorted, creations_end;
    size_t frame_start[NODE_CALLEES_DEPTH];
    uint32_t payload_index;
    struct exec_tracer tracer;
};

/* The tracer for a payload entry, which borrows *c.  Index 0 begins a new list. */
const struct exec_tracer *node_callees_trace(struct node_callees *c, uint32_t payload_index);
/* After the last entry: the items, valid until the next block. */
struct td_bytes node_callees_finish(struct node_callees *c);
