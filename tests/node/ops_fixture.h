/* A node of four that does well, for tests to spoil. */
#pragma once

#include "node/ops/ops.h"

struct ops_fixture {
    struct node_ops_view view;
    struct node_ops_validator validators[4];
    struct node_ops_peer peers[4];
    struct node_ops_block blocks[3];
    struct node_histogram histogram;
    struct node_ops_count proposals[2], votes[2], frames[1], relayed[1], shards[1], refused[1],
        errors[2], faults[2], submitted[1], troubles[1];
    struct node_ops_l1 l1;
    struct node_l1_reading reading;
    struct node_l1_standing standing;
    struct node_ops_endpoint endpoints[1];
    struct node_ops_method methods[2];
};
void ops_fixture_init(struct ops_fixture *f);
