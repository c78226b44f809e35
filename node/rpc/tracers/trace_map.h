/* A map from 256-bit keys for tracers: a digital search tree, whose depth the key's bits bound
 * whatever keys a contract chooses, and a list in the order of insertion. */
#pragma once

#include "node/rpc/tracers/trace_run.h"

/* The first member of the caller's own entry. */
struct node_trace_entry {
    struct node_trace_entry *child[2], *next;
    struct exec_u256 key;
};

/* Empty when zeroed. */
struct node_trace_map {
    struct node_trace_entry *first, *last;
};

/* The entry of `key`.  A missing one is added as `bytes` zeroed bytes, and *fresh says so.  NULL:
 * answered. */
void *node_trace_map_get(struct node_trace_map *map, struct node_rpc_call *c,
                         const struct exec_u256 *key, size_t bytes, bool *fresh);
/* Writes the last `bytes` (at most 32) bytes of a key in hex, as a member's name. */
void node_trace_put_key(struct node_text *out, const struct exec_u256 *key, size_t bytes);
