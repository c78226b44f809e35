/* A rebuild bed's published batches behind JSON-RPC: one port is both L1 and a node that has their
 * chunks.  L1's block n + 1 commits batch n, all are final, and second streams are attested. */
#pragma once

#include "tests/l1/rebuild_bed.h"
#include "tests/services/rpc_stub.h"

/* Fields may be changed between requests.  rpc_stub_stop ends it. */
struct rebuild_server {
    struct rpc_stub stub;
    const struct rebuild_bed *bed;
    uint32_t reads_left[REBUILD_BED_BATCHES]; /* of a commit's block, before its logs are pruned */
    uint32_t refused;                         /* requests for chunks that are withheld */
    bool fell_back; /* second streams are not attested, and requests for Published events fail */
    bool without_off_records;
};

void rebuild_server_start(struct rebuild_server *s, const struct rebuild_bed *bed);
