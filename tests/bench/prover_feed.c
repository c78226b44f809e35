/* What it costs the host to feed a GPU with a block of transfers: recording each segment, and the
 * time under the device's lock for its proof and its leaf's.  The device is a stand-in that ends
 * every command at once.  Filling circuits and verifying are left out.
 *
 *     bench_prover_feed TANDEM-GUEST.elf [TRANSFERS [PASSES]]
 *
 * Prints a line of JSON for each pass over the block; the first finds no memory kept.  Times are
 * CPU seconds of all threads.  prover_feed.py also compiles this file against release 0.3. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "base/host/mem.h"
#include "cli/devtools/sample.h"
#include "home/image.h"
#include "prover/segment/encoding.h"
#include "services/worker/aggregator.h"

#define MEMORY_BYTES (UINT64_C(8) << 30)
#define TRANSFERS 1428u /* 30 M gas */
#define SEGMENTS_MAX 64u
#define MUST(call) TD_ASSERT((call) == TD_OK)

struct feed {
    struct node_prover prover;
    struct node_aggregator aggregator;
    struct gpu gpu;
    struct prv_program leaf;
    struct prv_segment segments[SEGMENTS_MAX];
    uint32_t segment_count;
    double lock_s;
    uint64_t uploaded_bytes, copied_bytes;
    uint8_t pinned[GPU_EVENTS * GPU_BUFFER_BYTES];
};

static struct feed feed;

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* ---- the stand-in */

static bool submit(void *self, const struct gpu_command *c, char text[GPU_TEXT_BYTES])
{
    (void)self;
    (void)text;
    if (c->verb == GPU_DOWNLOAD)
        memset(c->host, 0, c->bytes);
    if (c->verb == GPU_UPLOAD) {
        feed.uploaded_bytes += c->bytes;
        feed.copied_bytes +=
            (uintptr_t)c->host - (uintptr_t)feed.pinned < sizeof feed.pinned ? c->bytes : 0;
    }
    return true;
}

static bool release(void *self)
{
    (void)self;
    return true;
}

#ifdef GPU_REGIONS_MAX
static bool register_host(void *self, const void *host, size_t bytes, char text[GPU_TEXT_BYTES])
{
    (void)self;
    (void)host;
    (void)bytes;
    (void)text;
    return true;
}

static void unregister_host(void *self, const void *host)
{
    (void)self;
    (void)host;
}
#endif

static enum td_error open_standin(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                                  char text[GPU_TEXT_BYTES])
{
    (void)ordinal;
    (void)text;
    *out = (struct gpu_port){.self = &feed,
                             .submit = submit,
                             .close = release,
                             .arena = 256,
                             .arena_bytes = bytes_max,
                             .pinned = feed.pinned};
#ifdef GPU_REGIONS_MAX
    out->register_host = register_host;
    out->unregister_host = unregister_host;
#endif
    return TD_OK;
}

/* ---- a worker's tasks, without the verifier, which would refuse the stand-in's proofs */

static void take_turn(const struct prv_program *committed, struct gpu_trace trace,
                      const struct prv_job *job)
{
    struct prv_program program = *committed;
    struct prv_set set = *program.key.set;
    struct td_bytes proof;

    /* The stand-in finds no nonce. */
    set.pow_bus = set.pow_point = set.pow_batch = set.pow_fold = set.pow_query = 0;
    program.key.set = &set;
#ifdef GPU_REGIONS_MAX
    trace.in_place = true;
#endif
    const double begun_s = now_s();
    MUST(gpu_attempt(&feed.gpu, &proof, &program, &trace,
                     &(struct prv_job){.pool = job->pool, .arena = job->arena}));
    feed.lock_s += now_s() - begun_s;
}

static enum td_error feed_segment(void *self, struct node_trace *out, const struct prv_job *job,
                                  bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    const struct node_prover *p = &feed.prover;
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;

    (void)out;
    (void)text;
    TD_ASSERT(for_gpu);
    MUST(prv_segment_trace(&trace, &log, &p->riscv, &p->program, p->fixed, self, job->pool,
                           job->arena));
    take_turn(&p->key,
              (struct gpu_trace){
                  .main = trace.main, .publics = trace.publics, .log = &log, .rows = trace.rows},
              job);
#ifndef GPU_REGIONS_MAX
    td_mem_arena_free(&log.memory);
#endif
    return TD_OK;
}

/* Any cells cost the same. */
static enum td_error feed_leaf(void *self, struct node_trace *out, const struct prv_job *job,
                               bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    const struct prv_key *key = &feed.leaf.key;

    (void)self;
    (void)text;
    TD_ASSERT(for_gpu);
    for (uint32_t c = 0; c < key->machine->chip_count; c++) {
        const size_t cells = (size_t)key->machine->chips[c].main_count << key->fixed_log_rows[c];
        out->main[c] =
            (struct prv_table){key->fixed_log_rows[c], TD_ARENA_NEW(job->arena, uint32_t, cells)};
    }
    take_turn(&feed.leaf, (struct gpu_trace){.main = out->main, .publics = out->publics}, job);
    return TD_OK;
}

/* Returns its time outside the lock. */
static double run_task(struct node_task task)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof none;
    const double begun_s = now_s(), lock_s = feed.lock_s;
    MUST(node_prover_prove_task(&none, &feed.prover, &task, NULL, text));
    return now_s() - begun_s - (feed.lock_s - lock_s);
}

static void pass(void)
{
    double recording_s = 0;
    feed.lock_s = 0;
    feed.uploaded_bytes = feed.copied_bytes = 0;
    for (uint32_t i = 0; i < feed.segment_count; i++) {
        recording_s +=
            run_task((struct node_task){.trace = feed_segment, .self = &feed.segments[i]});
        run_task((struct node_task){.trace = feed_leaf});
    }
    printf("{\"segments\": %" PRIu32
           ", \"recording_s\": %.3f, \"lock_s\": %.3f, \"uploaded_mib\": %" PRIu64
           ", \"copied_mib\": %" PRIu64 "}\n",
           feed.segment_count, recording_s, feed.lock_s, feed.uploaded_bytes >> 20,
           feed.copied_bytes >> 20);
    (void)fflush(stdout);
}

/* ---- the block */

static void plan(uint32_t transfers, struct td_arena *arena)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct prv_planned planned = {.halted = false};
    struct prv_planner *planner;
    struct td_bytes witness;
    const char *why;
    uint32_t shape;

    MUST(node_sample_runs(&witness, 1, transfers, arena));
    MUST(node_prover_plan(&planner, &feed.prover, witness, MEMORY_BYTES, text));
    while (!planned.halted) {
        TD_ASSERT(feed.segment_count < SEGMENTS_MAX);
        MUST(node_prover_plan_next(planner, &planned, text));
        MUST(prv_segment_decode(&feed.segments[feed.segment_count++], &shape, &why, planned.bytes,
                                arena));
    }
    prv_planner_free(planner);
}

int main(int argc, char **argv)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct td_arena arena;
    size_t len;

    uint8_t *elf =
        argc < 2 || argc > 4 ? NULL : node_image_read(stderr, "bench", argv[1], NULL, &len);
    if (elf == NULL)
        return 64;
    MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
    td_mem_arena_dense(&arena);
    MUST(node_prover_init(&feed.prover, td_bytes_of(elf, len), prv_set_get(PRV_SET_BASE), 0,
                          MEMORY_BYTES, text));
    MUST(gpu_open(&feed.gpu, open_standin, 0, MEMORY_BYTES));
    feed.prover.gpu = &feed.gpu;
    MUST(node_aggregator_init(&feed.aggregator, &feed.prover));
    MUST(prv_circuit_commit(&feed.leaf, &feed.aggregator.circuits, 0,
                            &(struct prv_job){.arena = &arena}));
    plan(argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : TRANSFERS, &arena);
    for (unsigned long left = argc > 3 ? strtoul(argv[3], NULL, 10) : 3; left > 0; left--)
        pass();
    node_aggregator_free(&feed.aggregator);
    node_prover_free(&feed.prover);
    gpu_close(&feed.gpu);
    td_mem_arena_free(&arena);
    free(elf);
    return 0;
}
