/* A node's budget of file descriptors.  Connections must never take those that its files need,
 * because a file that cannot be opened ends the node. */
#pragma once

#include <stdint.h>

#include "common/config/options.h"

struct node_descriptors {
    uint64_t needed;    /* for the node's files, its peers and every connection as configured */
    uint64_t allowed;   /* the process's hard limit */
    uint32_t rpc_conns; /* for HTTP, and again for WebSocket; below rpc.max_conns if it must be */
    uint32_t ops_conns; /* of the server for health, metrics and the dashboard; likewise */
};

/* The budget under this process's hard limit, for a node with the chain database at this path. */
struct node_descriptors node_descriptors_plan(const struct node_config *config,
                                              const char *database);
/* Raises the soft limit as far as the budget needs; never lowers it. */
void node_descriptors_claim(const struct node_descriptors *budget);
