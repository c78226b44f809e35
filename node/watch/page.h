/* What the client of L1, in `tandem settle`, tells the operator's pages, in `tandem start`. */
#pragma once

#include <jansson.h>

#include "node/ops/ops.h"
#include "settlement/client/sender.h"

/* A new reference.  sender NULL: nothing is sent from here. */
json_t *node_l1_page_encode(const struct l1_sender *sender, struct l1_rpc *rpc);

/* `l1` points into the rest: fill it where it stays. */
struct node_l1_page {
    struct node_ops_l1 l1;
    struct node_ops_endpoint endpoints[L1_ENDPOINTS_MAX];
    char names[L1_ENDPOINTS_MAX][L1_NAME_BYTES];
    char rejection[200];
    struct node_ops_count finished[L1_OUTCOMES - 1], troubles[L1_ENDPOINTS_MAX][L1_TROUBLES];
};

/* What is missing, or no count, is 0. */
void node_l1_page_decode(struct node_l1_page *out, const json_t *from, uint64_t wall_ms);
