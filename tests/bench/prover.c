/* The prover's work on a table's rows: constraints, bus columns, and what rows say; per core. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/air/build.h"
#include "prover/air/rows.h"
#include "prover/machine/riscv.h"
#include "tests/bench/timing.h"

#define LOG_ROWS 14u
#define ROWS (1u << LOG_ROWS)
#define CELLS ((size_t)1200 << LOG_ROWS) /* the widest table */
#define SAID_ROWS 1024u

struct table {
    struct air_rows rows;
    struct prv_ext alpha;
    enum prv_path path;
    uint32_t *bus, *combined, *said;
};

static uint64_t run_combine(void *ctx, uint64_t rounds)
{
    struct table *t = ctx;
    uint32_t *out[PRV_EXT_DEGREE];
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        out[i] = t->combined + i * ROWS;
    uint64_t start = bench_now_ns(BENCH_CPU);
    for (uint64_t r = 0; r < rounds; r++)
        air_rows_combine_by(t->path, &t->rows, t->alpha, 0, ROWS, out);
    return bench_now_ns(BENCH_CPU) - start;
}

static uint64_t run_fill(void *ctx, uint64_t rounds)
{
    struct table *t = ctx;
    uint64_t start = bench_now_ns(BENCH_CPU);
    for (uint64_t r = 0; r < rounds; r++)
        air_bus_fill_by(t->path, &t->rows, t->bus, NULL);
    return bench_now_ns(BENCH_CPU) - start;
}

static uint64_t run_says(void *ctx, uint64_t rounds)
{
    struct table *t = ctx;
    uint64_t start = bench_now_ns(BENCH_CPU);
    for (uint64_t r = 0; r < rounds; r++) {
        for (uint32_t first = 0; first < ROWS; first += SAID_ROWS)
            air_rows_says_by(t->path, &t->rows, first, SAID_ROWS, t->said);
    }
    return bench_now_ns(BENCH_CPU) - start;
}

static void rows_of(struct table *t, const struct air_chip *chip)
{
    char name[80];
    snprintf(name, sizeof name, "%s: %u columns, %u operations, %u said", chip->name,
             chip->main_count + air_bus_width(chip), chip->asserts.count + chip->says.count,
             chip->interaction_count);
    bench_group(name);
    t->rows.chip = chip;
    TD_ASSERT(air_said_count(chip) * SAID_ROWS <= CELLS);
    for (t->path = PRV_PLAIN; t->path < PRV_PATH_COUNT; t->path++) {
        static const struct {
            const char *name;
            uint64_t (*run)(void *ctx, uint64_t rounds);
        } WORK[] = {{"constraints", run_combine}, {"bus columns", run_fill}, {"said", run_says}};
        for (size_t i = 0; i < sizeof WORK / sizeof WORK[0] && prv_path_usable(t->path); i++) {
            snprintf(name, sizeof name, "%s, a row, %s", WORK[i].name, prv_path_name(t->path));
            bench_time_row(name, BENCH_NS, &(struct bench_work){WORK[i].run, t, ROWS}, 0);
        }
    }
}

static uint32_t *words(struct td_arena *arena, size_t count)
{
    struct td_rng rng;
    uint32_t *at = TD_ARENA_NEW(arena, uint32_t, count);
    TD_ASSERT(at != NULL);
    td_rng_init(&rng, count);
    for (size_t i = 0; i < count; i++)
        at[i] = (uint32_t)td_rng_below(&rng, TD_KB_P);
    return at;
}

int main(int argc, char **argv)
{
    static struct prv_riscv machine;
    static const enum prv_riscv_table TABLES[] = {PRV_TABLE_ALU, PRV_TABLE_MUL, PRV_TABLE_P2};
    struct td_kb publics[AIR_PUBLIC_MAX] = {{1}};
    struct td_arena arena, scratch;
    struct table t = {.alpha = {{{2}, {3}, {4}, {5}, {6}}}};

    bench_set_quick(argc > 1 && strcmp(argv[1], "--quick") == 0);
    TD_ASSERT(td_mem_arena_new(&arena, 4 * CELLS * sizeof(uint32_t)) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&scratch, AIR_BUILD_BYTES) == TD_OK);
    prv_riscv_init(&machine, &scratch, &arena);
    const uint32_t *cells = words(&arena, CELLS);
    t.bus = words(&arena, CELLS);
    t.combined = words(&arena, PRV_EXT_DEGREE * ROWS);
    t.said = words(&arena, CELLS);
    t.rows = (struct air_rows){.log_rows = LOG_ROWS,
                               .stride = ROWS,
                               .fixed = cells,
                               .main = cells,
                               .bus = t.bus,
                               .selectors = {cells, cells + ROWS, cells + 2 * ROWS},
                               .publics = publics,
                               .bus_base = t.alpha,
                               .gamma = t.alpha,
                               .share = t.alpha};
    bench_head();
    for (size_t i = 0; i < sizeof TABLES / sizeof TABLES[0]; i++)
        rows_of(&t, &machine.chips[TABLES[i]]);
    bench_foot();
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
    return 0;
}
