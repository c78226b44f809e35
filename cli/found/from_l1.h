/* `tandem rebuild --from-l1`: a home as `tandem init` makes it, its genesis from L1 unless it has
 * one, and its chain database from l1/rebuild.  Returns exit codes and has complained on `err`.
 */
#pragma once

#include "home/options.h"
#include "l1/rebuild/rebuild.h"

struct node_from_l1 {
    struct node_cli *cli; /* parsed, not loaded; the caller frees it */
    FILE *err;            /* progress too */
    /* Flags, NULL or false when not given. */
    const char *l1, *contract, *genesis, *nodes, *batches, *snapshot;
    bool replace;
};

int node_from_l1_run(const struct node_from_l1 *flags, struct node_rebuild_progress *out);
