/* Tries on each endpoint of [l1] what `tandem start` and `tandem settle` will need of it
 * (docs/operate/l1-endpoints.md).  Nothing is signed or sent.  Takes about 15 requests an endpoint;
 * one that does not answer costs a single timeout. */
#pragma once

#include "base/core/types.h"
#include "common/config/options.h"

struct node_l1_probe {
    const struct node_config *config;
    uint64_t chain_id;       /* of L1, by the genesis; 0: any */
    struct td_addr contract; /* zero: there is none to look for */
    /* Called once for an endpoint that has everything, else once for each thing that it lacks.
     * `text` begins with the endpoint's name, without credentials; it is valid during the call. */
    void (*report)(void *ctx, bool ok, const char *text);
    void *ctx;
};

void node_l1_probe(const struct node_l1_probe *probe);
