/* `tandem bench ordering`: how many opaque payloads a second validators put in order, and how long
 * one takes from its arrival at a node until it is final there.
 *
 *     each node: arrivals ─▶ queue ─▶ [its turn to lead] ─▶ proposal ─▶ ... ─▶ final: one sample
 *
 * Whole validators, a process each, over encrypted connections on loopback: every signature, every
 * fsync, the chain database.  Entries are random bytes that no executor can decode, so state does
 * not move.  Nobody but the node where they arrive has them: the others fetch the payload of a
 * proposal from its leader. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/types.h"
#include "base/host/secp.h"
#include "node/genesis/genesis.h"

#define BENCH_NODES_MAX 16u
#define BENCH_SAMPLES_MAX (1u << 23) /* per node: two minutes at 70,000 a second */

/* What a node tells the process that started it; shared memory. */
struct bench_shared {
    _Atomic uint32_t ready; /* nodes with a final block */
    _Atomic bool measure, stop;
    struct bench_node_shared {
        _Atomic uint64_t arrived, refused; /* refused: the queue was full */
        _Atomic uint64_t final, blocks, syncs, sync_ns;
        _Atomic uint32_t samples;
        uint32_t *latency_us; /* [BENCH_SAMPLES_MAX], shared too */
    } node[BENCH_NODES_MAX];
};

struct bench_plan {
    char dir[4096]; /* files of the nodes; a folder of its own */
    uint32_t nodes, payload_bytes, seconds;
    uint64_t rate; /* payloads a second, all nodes together */
    uint16_t port[BENCH_NODES_MAX];
    struct td_secp_key key[BENCH_NODES_MAX];
    uint8_t transport[BENCH_NODES_MAX][32];
    struct node_genesis *genesis;
};

/* Be node `self` until shared->stop; returns an exit code.  In a process of its own. */
int bench_node_run(const struct bench_plan *plan, uint32_t self, struct bench_shared *shared);

int node_bench_run(FILE *out, FILE *err, int argc, char **argv);
