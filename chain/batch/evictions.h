/* Evictions on their way from an operator to the node, and from the node to `tandem settle`.
 * [P-19]
 *
 *     DIR/absent/ADDRESS       empty: the operator wants this validator evicted
 *     DIR/evictions/ADDRESS    u64 set | signatures of Absent, 64 bytes each, ascending by signer
 *
 * The node writes an eviction while it holds a quorum's signatures, its own among them. */
#pragma once

#include "consensus/types.h"

enum node_evictions_folder { NODE_EVICTIONS_ORDERED, NODE_EVICTIONS_SIGNED };

struct node_eviction {
    uint64_t set; /* the registry's number */
    uint32_t count;
    struct td_sig signatures[BFT_SIGNERS_MAX];
};

/* Both: 0, or -1 with errno.  Only an order is synced: a node makes its evictions again. */
int node_evictions_order(const char *dir, const struct td_addr *validator);
int node_evictions_put(const char *dir, const struct td_addr *validator,
                       const struct node_eviction *eviction);

/* False: there is none, or it is damaged. */
bool node_evictions_get(const char *dir, const struct td_addr *validator,
                        struct node_eviction *out);
/* The validators that a folder names, in no order; returns their number. */
uint32_t node_evictions_list(const char *dir, enum node_evictions_folder folder,
                             struct td_addr out[BFT_SIGNERS_MAX]);
void node_evictions_remove(const char *dir, enum node_evictions_folder folder,
                           const struct td_addr *validator);
