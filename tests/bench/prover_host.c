/* What the CPU does for each segment of a GPU, on one core: no device is faster than this allows.
 *
 *     bench_prover_host TANDEM-GUEST.elf HELLO-GUEST-SOFT.elf */
#include "base/core/assert.h"
#include "base/host/mem.h"
#include "cli/devtools/sample.h"
#include "prover/segment/encoding.h"
#include "services/worker/prover.h"
#include "tests/bench/guest_runs.h"
#include "tests/bench/timing.h"

#define MEMORY_BYTES (UINT64_C(8) << 30)
#define MUST(call) TD_ASSERT((call) == TD_OK)

/* The first segment of a run. */
struct subject {
    struct node_prover prover;
    struct td_bytes input;
    struct prv_segment segment;
    struct node_proof proof;
    struct td_arena arena;
};

static void plan_first(struct prv_planner **planner, struct prv_planned *out,
                       const struct subject *s)
{
    char text[NODE_PROVER_TEXT_BYTES];
    MUST(node_prover_plan(planner, &s->prover, s->input, MEMORY_BYTES, text));
    MUST(node_prover_plan_next(*planner, out, text));
}

static uint64_t plan(void *ctx, uint64_t rounds)
{
    uint64_t begun_ns = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < rounds; i++) {
        struct prv_planner *planner;
        struct prv_planned planned;
        plan_first(&planner, &planned, ctx);
        prv_planner_free(planner);
    }
    return bench_now_ns(BENCH_CPU) - begun_ns;
}

static uint64_t record(void *ctx, uint64_t rounds)
{
    struct subject *s = ctx;
    const struct node_prover *p = &s->prover;
    struct td_arena_mark mark = td_arena_mark(&s->arena);
    uint64_t begun_ns = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < rounds; i++) {
        struct prv_riscv_trace trace;
        struct prv_riscv_log log;
        MUST(prv_segment_trace(&trace, &log, &p->riscv, &p->program, p->fixed, &s->segment, NULL,
                               &s->arena));
        td_arena_rewind(&s->arena, mark);
    }
    return bench_now_ns(BENCH_CPU) - begun_ns;
}

static uint64_t verify(void *ctx, uint64_t rounds)
{
    const struct subject *s = ctx;
    uint64_t begun_ns = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < rounds; i++)
        TD_ASSERT(node_proof_verify(&s->prover.key.key, s->proof.publics,
                                    td_bytes_of(s->proof.bytes, s->proof.len)) == PRV_VALID);
    return bench_now_ns(BENCH_CPU) - begun_ns;
}

static void rows_of(const char *title, const char *path, struct td_bytes input, bool verifies)
{
    static struct subject s;
    static struct guest guest;
    char text[NODE_PROVER_TEXT_BYTES];
    struct prv_planner *planner;
    struct prv_planned planned;
    const char *why;
    uint32_t shape;

    guest_load(&guest, path, false);
    s.input = input;
    MUST(td_mem_arena_new(&s.arena, MEMORY_BYTES));
    MUST(node_prover_init(&s.prover, guest.program.elf, prv_set_get(PRV_SET_BASE), 1, MEMORY_BYTES,
                          text));
    plan_first(&planner, &planned, &s);
    MUST(prv_segment_decode(&s.segment, &shape, &why, planned.bytes, &s.arena));
    bench_group(title);
    bench_time_row("planning", BENCH_US, &(struct bench_work){plan, &s, 1}, 0);
    bench_time_row("execution log", BENCH_US, &(struct bench_work){record, &s, 1}, 0);
    if (verifies) {
        MUST(node_prover_prove_segment(&s.proof, &s.prover, planned.bytes, NULL, NULL, text));
        bench_time_row("verifying its proof", BENCH_US, &(struct bench_work){verify, &s, 1}, 0);
        node_proof_free(&s.proof);
    }
    prv_planner_free(planner);
    node_prover_free(&s.prover);
    td_mem_arena_free(&s.arena);
}

int main(int argc, char **argv)
{
    static const uint32_t STANDARD[1 + 6200 / 4] = {6200};
    struct td_bytes witness;
    struct td_arena arena;

    if (argc != 3)
        return 64;
    MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
    MUST(node_sample_runs(&witness, 1, 40, TD_PROTOCOL_CHUNKS, &arena));
    bench_head();
    rows_of("the host's share of the standard segment", argv[2],
            td_bytes_of(STANDARD, sizeof STANDARD), false);
    rows_of("of a block of 40 transfers", argv[1], witness, true);
    bench_foot();
    td_mem_arena_free(&arena);
    return 0;
}
