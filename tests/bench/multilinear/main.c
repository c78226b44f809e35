/* What a multilinear prover would gain on the two largest tables of a block of transfers, on one
 * core: docs/adr/0044-univariate-prover-stays.md.
 *
 *     bench_multilinear TANDEM-GUEST.elf
 *
 * Aborts unless the prototype's verifier accepts each proof, finds the product's sum of fractions,
 * and refuses changed proofs and a changed trace. */
#include <stdio.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "cli/devtools/sample.h"
#include "prover/segment/encoding.h"
#include "tests/bench/multilinear/protocol.h"
#include "tests/bench/timing.h"
#include "tests/prover/run.h"

#define MUST(call) TD_ASSERT((call) == TD_OK)
#define MEMORY_BYTES (UINT64_C(8) << 30)
#define TRANSFERS 40u
#define PROOF_VALUES 65536u
#define ROUNDS 3u /* in turns; the least time counts, so the first touch of memory does not */

enum { GKR = PRV_STAGE_COUNT, ZEROCHECK, PARTS };

struct stopwatch {
    double ms[PARTS];
    uint32_t part;
    uint64_t since_ns;
};

static void enter(struct stopwatch *w, uint32_t part)
{
    const uint64_t now = bench_now_ns(BENCH_CPU);
    if (w->since_ns > 0)
        w->ms[w->part] += (double)(now - w->since_ns) / 1e6;
    w->part = part;
    w->since_ns = now;
}

static bool on_stage(void *self, enum prv_stage stage, uint32_t part, uint32_t parts)
{
    (void)part;
    (void)parts;
    enter(self, stage);
    return true;
}

/* ---- both provers on one table */

/* As a machine of its own, whose buses do not balance: only the time is of use. */
static void prove_univariate(struct stopwatch *w, const struct air_rows *rows,
                             const struct prv_table *table, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    const struct prv_job job = {.arena = arena, .progress = on_stage, .self = w};
    const struct prv_machine machine = {"alone", rows->chip, 1, .public_count = PRV_PUBLIC_COUNT};
    static struct prv_program program;
    struct td_bytes proof;

    MUST(prv_program_init(&program, &machine, prv_set_get(PRV_SET_BASE), table, &job));
    MUST(prv_prove(&proof, &program, table, rows->publics, &job));
    td_arena_rewind(arena, mark);
}

static void prove_multilinear(struct stopwatch *w, struct ml_proof *proof, const struct ml_table *t,
                              struct td_arena *arena)
{
    struct ml_channel c;
    proof->count = 0;
    ml_channel_init(&c, proof);
    enter(w, GKR);
    ml_prove_buses(&c, t, arena);
    enter(w, ZEROCHECK);
    ml_prove_constraints(&c, t, arena);
    enter(w, ZEROCHECK);
}

static bool accepts(struct ml_proof *proof, const struct ml_table *t, struct prv_ext expected,
                    struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct ml_channel c;
    struct prv_ext sum;

    ml_channel_init(&c, proof);
    const bool valid = ml_verify_buses(&c, t, &sum, arena) && prv_ext_eq(sum, expected) &&
                       ml_verify_constraints(&c, t, arena) && c.read == proof->count;
    td_arena_rewind(arena, mark);
    return valid;
}

static struct prv_ext bus_sum(const struct air_rows *rows, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    const size_t words = air_bus_width(rows->chip) * rows->stride;
    const struct prv_ext sum = air_bus_fill(rows, ml_room(arena, words, sizeof(uint32_t)), NULL);
    td_arena_rewind(arena, mark);
    return sum;
}

static void check(struct ml_proof *proof, const struct ml_table *t, uint32_t *cells,
                  struct td_arena *arena)
{
    const struct prv_ext sum = bus_sum(&t->rows, arena), one = prv_ext_of_u32(1);
    const size_t changed[] = {0, proof->count / 8, proof->count - t->width - 1};
    struct stopwatch unused = {.part = 0};

    TD_ASSERT(accepts(proof, t, sum, arena));
    for (size_t i = 0; i < sizeof changed / sizeof changed[0]; i++) {
        struct prv_ext *value = &proof->values[changed[i]];
        *value = prv_ext_add(*value, one);
        TD_ASSERT(!accepts(proof, t, sum, arena));
        *value = prv_ext_sub(*value, one);
    }

    /* With a first row of sevens, the buses are proven as they are; the constraints are not. */
    struct ml_table spoiled;
    for (size_t i = 0; i < t->rows.chip->main_count; i++)
        cells[i * t->rows.stride] = 7;
    ml_table_init(&spoiled, &t->rows, arena);
    prove_multilinear(&unused, proof, &spoiled, arena);
    TD_ASSERT(!accepts(proof, &spoiled, bus_sum(&t->rows, arena), arena));
}

static void print_times(const double *ms)
{
    const double commit = ms[PRV_STAGE_MAIN], folds = ms[PRV_STAGE_FOLD];
    const double product =
        commit + ms[PRV_STAGE_BUS] + ms[PRV_STAGE_QUOTIENT] + ms[PRV_STAGE_OPEN] + folds;
    const double prototype = commit + ms[GKR] + ms[ZEROCHECK] + folds;

    printf("  %-42s%12s%12s\n", "ms", "univariate", "multilinear");
    printf("  %-42s%12.0f%12s\n", "commitment to the trace", commit, "the same");
    printf("  %-42s%12.0f%12.0f\n", "bus columns, committed; or LogUp-GKR", ms[PRV_STAGE_BUS],
           ms[GKR]);
    printf("  %-42s%12.0f%12.0f\n", "quotients, committed; or zerocheck", ms[PRV_STAGE_QUOTIENT],
           ms[ZEROCHECK]);
    printf("  %-42s%12.0f%12s\n", "values at the points", ms[PRV_STAGE_OPEN], "included");
    printf("  %-42s%12.0f%12s\n", "batching, folds and proof of work", folds, "the same");
    printf("  %-42s%12.0f%12.0f   a gain of %.2f\n", "in all", product, prototype,
           product / prototype);
}

static void compare(const struct prv_riscv_trace *trace, uint32_t table, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    const struct prv_table *main = &trace->main[table];
    const struct air_rows rows = {.chip = &run_machine()->chips[table],
                                  .log_rows = main->log_rows,
                                  .stride = (size_t)1 << main->log_rows,
                                  .main = main->columns,
                                  .publics = trace->publics,
                                  .bus_base = {{{11}, {12}, {13}, {14}, {15}}},
                                  .gamma = {{{21}, {22}, {23}, {24}, {25}}}};
    struct ml_proof proof = {ml_room(arena, PROOF_VALUES, sizeof *proof.values), 0, PROOF_VALUES};
    double least[PARTS];
    struct ml_table t;

    ml_table_init(&t, &rows, arena);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct stopwatch w = {.part = 0};
        prove_univariate(&w, &rows, main, arena);
        prove_multilinear(&w, &proof, &t, arena);
        for (uint32_t i = 0; i < PARTS; i++)
            least[i] = round == 0 || w.ms[i] < least[i] ? w.ms[i] : least[i];
    }
    printf(
        "%s: 2^%u rows, %u main columns, %u interactions, %u constraints; %zu KiB of sumchecks\n",
        rows.chip->name, main->log_rows, rows.chip->main_count, rows.chip->interaction_count,
        rows.chip->own_constraints, proof.count * sizeof *proof.values >> 10);
    print_times(least);
    check(&proof, &t, main->columns, arena);
    td_arena_rewind(arena, mark);
}

/* ---- the trace */

static void trace_transfers(struct prv_riscv_trace *out, const char *path, struct td_arena *arena)
{
    const struct prv_plan_options options = {.budget_bytes = MEMORY_BYTES};
    struct prv_table fixed[PRV_TABLE_COUNT];
    struct prv_planner *planner;
    struct prv_planned planned;
    struct prv_segment segment;
    struct rv32_program guest;
    struct td_bytes witness;
    const char *why;
    uint32_t shape;

    TD_ASSERT(rv32_program_decode(&guest, run_read(path)) == RV32_LOADED);
    MUST(prv_riscv_load(fixed, &guest, arena));
    MUST(node_sample_runs(&witness, 1, TRANSFERS, arena));
    MUST(prv_planner_new(&planner, &run_machine()->machine, &guest, witness, &options));
    MUST(prv_planner_next(planner, &planned));
    MUST(prv_segment_decode(&segment, &shape, &why, planned.bytes, arena));
    MUST(prv_segment_trace(out, NULL, run_machine(), &guest, fixed, &segment, NULL, arena));
    prv_planner_free(planner);
}

/* By used cells, of those that have no fixed columns. */
static uint32_t largest_table(const struct prv_riscv_trace *trace, uint32_t except)
{
    uint32_t largest = 0;
    uint64_t most = 0;
    for (uint32_t t = PRV_TABLE_ECALL; t < PRV_TABLE_KINDS; t++) {
        const struct air_chip *chip = &run_machine()->chips[t];
        const uint64_t cells = ((uint64_t)chip->main_count + air_bus_width(chip)) * trace->rows[t];
        if (t != except && cells > most) {
            most = cells;
            largest = t;
        }
    }
    return largest;
}

int main(int argc, char **argv)
{
    static struct prv_riscv_trace trace;
    struct td_arena arena;

    if (argc != 2) {
        fputs("usage: bench_multilinear TANDEM-GUEST.elf\n", stderr);
        return 64;
    }
    MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
    td_mem_arena_dense(&arena);
    trace_transfers(&trace, argv[1], &arena);
    const uint32_t first = largest_table(&trace, PRV_TABLE_COUNT);
    compare(&trace, first, &arena);
    compare(&trace, largest_table(&trace, first), &arena);
    puts("both proofs are accepted; changed proofs and traces are refused");
    td_mem_arena_free(&arena);
    return 0;
}
