/* Tries on each endpoint of [l1] what `tandem start` and `tandem settle` will need of it
 * (docs/operate/l1-endpoints.md).  Nothing is signed.  Takes about 20 requests an endpoint;
 * one that does not answer costs a single timeout. */
#pragma once

#include "base/core/types.h"
#include "common/config/options.h"
#include "settlement/client/freshness.h"

struct node_l1_probe {
    const struct node_config *config;
    uint64_t chain_id;                    /* of L1, by the genesis; 0: any */
    struct td_addr contract;              /* zero: there is none to look for */
    bool sends;                           /* what only a sender needs is tried too */
    const struct l1_freshness *freshness; /* unused rules, copied for each endpoint; may be NULL */
    /* Called once for an endpoint that has everything, else once for each thing that it lacks.
     * `text` begins with the endpoint's name, without credentials; it is valid during the call. */
    void (*report)(void *ctx, bool ok, const char *text);
    /* Called likewise for each thing that a sender can do without; needed only with `sends`. */
    void (*warn)(void *ctx, const char *text);
    void *ctx;
};

void node_l1_probe(const struct node_l1_probe *probe);
