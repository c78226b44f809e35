/* From the section [p2p] and the genesis file to the options of p2p/net.h. */
#pragma once

#include <stdio.h>

#include "home/options.h"
#include "node/run/run.h"
#include "p2p/net.h"

#define RUN_PEERS_MAX 1024u

/* What the options point to. */
struct run_peers {
    struct p2p_static_peer peers[RUN_PEERS_MAX], seeds[RUN_PEERS_MAX];
    char book[NODE_PATH_BYTES + 16u]; /* beside the chain database */
};

/* Fill *net, but for what the shell adds.  It holds the transport secret afterwards, whatever the
 * result.  Returns an exit code, and has complained on `err`. */
int run_peers_fill(struct p2p_net_options *net, struct run_peers *room,
                   const struct node_run_options *o, uint64_t wall_ms, FILE *err);
