/* `tandem bench ordering`: how many opaque payloads a second validators put in order, and how long
 * one takes from its arrival at a node until it is final there.
 *
 *     client ─▶ a node ─▶ gossip to all ─▶ the next leader's proposal ─▶ ... ─▶ final ─▶ answer
 *
 * Whole validators, a process each, over encrypted connections on loopback: every signature, every
 * fsync, the chain database.  Entries are random bytes that no executor can decode, so state does
 * not move.  They travel as transactions do; only the mempool is another (ordering_pool.h). */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/types.h"
#include "base/host/secp.h"
#include "chain/genesis/genesis.h"

#define BENCH_NODES_MAX 16u

/* Latencies, counted in steps of 10 microseconds; the last step holds all from 20 s on. */
#define BENCH_STEP_NS 10000u
#define BENCH_STEPS 2000000u
struct bench_samples {
    _Atomic uint32_t count[BENCH_STEPS];
};

static inline void bench_samples_add(struct bench_samples *s, uint64_t ns)
{
    const uint64_t step = ns / BENCH_STEP_NS;
    atomic_fetch_add_explicit(&s->count[step < BENCH_STEPS ? step : BENCH_STEPS - 1u], 1,
                              memory_order_relaxed);
}

/* What a node tells the process that started it; shared memory. */
struct bench_shared {
    _Atomic uint32_t ready; /* nodes with a final block */
    _Atomic bool measure;
    struct bench_node_shared {
        _Atomic uint64_t arrived, refused; /* refused: the pool was full */
        _Atomic uint64_t final, blocks, syncs, sync_ns;
    } node[BENCH_NODES_MAX];
    struct bench_samples at_node, at_client;
};

struct bench_plan {
    char dir[4096]; /* files of the nodes; a folder of its own */
    uint32_t nodes, payload_bytes, seconds;
    uint64_t rate;               /* payloads a second, all nodes together */
    uint64_t outstanding;        /* not 0: instead of a rate, so many are under way at a time */
    int socket[BENCH_NODES_MAX]; /* a node's end of its connection to the client */
    uint16_t port[BENCH_NODES_MAX];
    struct td_secp_key key[BENCH_NODES_MAX];
    uint8_t transport[BENCH_NODES_MAX][32];
    struct node_genesis *genesis;
};

/* Be node `self` until the client hangs up; returns an exit code.  In a process of its own. */
int bench_node_run(const struct bench_plan *plan, uint32_t self, struct bench_shared *shared);

int node_bench_run(FILE *out, FILE *err, int argc, char **argv);
