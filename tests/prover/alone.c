#include "tests/prover/alone.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/machine/calls.h"

#define ARENA_BYTES ((size_t)1 << 28)
#define ENTRIES_MAX 4096u

/* ---- the mirror */

static const struct air_chip *mirrored; /* while it is described */

/* Per interaction a multiplicity and a tuple. */
static void describe_mirror(struct air *air)
{
    struct air_x x[ENTRIES_MAX];
    uint32_t columns = 0;
    for (uint32_t i = 0; i < mirrored->interaction_count; i++)
        columns += 1u + mirrored->interactions[i].length;
    TD_ASSERT(columns <= ENTRIES_MAX);
    for (uint32_t i = 0; i < columns; i++)
        x[i] = air_main(air, "entry");
    for (uint32_t i = 0, at = 0; i < mirrored->interaction_count; i++) {
        const struct air_interaction *say = &mirrored->interactions[i];
        air_say(air, say->bus, x_sub(air_constant(air, 0), x[at]), &x[at + 1], say->length);
        at += 1u + say->length;
    }
}

static uint32_t *column_of(const struct alone *a, uint32_t which, uint32_t column)
{
    return (uint32_t *)(uintptr_t)a->main[which].columns + ((size_t)column << a->log_rows);
}

uint32_t alone_cell(const struct alone *a, uint32_t column, uint32_t row)
{
    return column_of(a, 0, column)[row];
}

static void listen(const struct alone *a, uint32_t row, struct td_kb *said)
{
    struct td_kb frame[AIR_FRAME_MAX];
    struct air_rows rows = {.chip = &a->chips[0],
                            .log_rows = a->log_rows,
                            .stride = (size_t)1 << a->log_rows,
                            .fixed = a->program.values[0],
                            .main = a->main[0].columns,
                            .publics = a->v->run.trace.publics};
    struct air_row at;
    air_row_init(&at, &rows, frame);
    air_row_load(&at, row);
    air_row_says(&at, said);
}

static void reflect(struct alone *a, uint32_t row)
{
    struct td_kb said[AIR_FRAME_MAX];
    listen(a, row, said);
    for (uint32_t i = 0; i < a->chips[1].main_count; i++)
        column_of(a, 1, i)[row] = said[i].v;
}

/* What the row looks up now, where a fixed table has it. */
static void grant(struct alone *a, uint32_t row)
{
    const struct lookups *lookups = &a->v->judge.lookups;
    const struct air_chip *chip = &a->chips[0];
    struct td_kb said[AIR_FRAME_MAX];
    if (lookups_has_table(lookups, a->table))
        return;
    listen(a, row, said);
    for (uint32_t i = 0, at = 0; i < chip->interaction_count; i++) {
        const struct air_interaction *say = &chip->interactions[i];
        if (lookups_has_bus(lookups, say->bus) &&
            lookups_find(lookups, say->bus, &said[at + 1].v, say->length) != NULL) {
            for (uint32_t k = 0; k <= say->length; k++)
                column_of(a, 1, at + k)[row] = said[at + k].v;
        }
        at += 1u + say->length;
    }
}

/* ---- the table */

/* The first rows of some columns. */
static struct prv_table cut(const struct prv_table *from, uint32_t columns, uint32_t log_rows,
                            struct td_arena *arena)
{
    size_t rows = (size_t)1 << log_rows;
    uint32_t *to = td_arena_get_zeroed(arena, columns * rows * sizeof *to, 64);
    TD_ASSERT(to != NULL);
    for (uint32_t i = 0; i < columns && from != NULL; i++)
        memcpy(to + i * rows, from->columns + ((size_t)i << from->log_rows), rows * sizeof *to);
    return (struct prv_table){(uint8_t)log_rows, to};
}

void alone_init(struct alone *out, const struct victim *v, uint32_t table)
{
    const struct prv_table *main = &v->run.trace.main[table], *fixed = &v->run.fixed[table];
    bool has_fixed = fixed->log_rows != PRV_ABSENT;
    struct td_arena scratch;

    *out = (struct alone){.v = v, .table = table};
    TD_ASSERT(td_mem_arena_new(&out->arena, ARENA_BYTES) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&out->work, ARENA_BYTES) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&scratch, 2 * AIR_BUILD_BYTES) == TD_OK);
    mirrored = &run_machine()->chips[table];
    out->chips[0] = *mirrored;
    air_build(&out->chips[1], "mirror", describe_mirror, BUS_TUPLE_MAX, &scratch, &out->arena);
    td_mem_arena_free(&scratch);
    out->machine = (struct prv_machine){
        .name = "alone", .chips = out->chips, .chip_count = 2, .public_count = PRV_PUBLIC_COUNT};
    prv_machine_digest(&out->machine.digest, &out->machine);

    out->log_rows = PRV_LOG_ROWS_MIN;
    while (!has_fixed && out->log_rows < main->log_rows &&
           victim_used(v, table) >> out->log_rows != 0)
        out->log_rows++;
    struct prv_table fixeds[2] = {{.log_rows = PRV_ABSENT}, {.log_rows = PRV_ABSENT}};
    if (has_fixed)
        fixeds[0] = cut(fixed, mirrored->fixed_count, out->log_rows, &out->arena);
    out->main[0] = cut(main, mirrored->main_count, out->log_rows, &out->arena);
    out->main[1] = cut(NULL, out->chips[1].main_count, out->log_rows, &out->arena);
    struct prv_job job = {.arena = &out->arena};
    TD_ASSERT(prv_program_init(&out->program, &out->machine, prv_set_get(PRV_SET_TEST), fixeds,
                               &job) == TD_OK);
    for (uint32_t row = 0; row < 1u << out->log_rows; row++)
        reflect(out, row);
}

void alone_free(struct alone *a)
{
    td_mem_arena_free(&a->arena);
    td_mem_arena_free(&a->work);
}

static enum prv_verdict prove(struct alone *a)
{
    struct td_arena_mark mark = td_arena_mark(&a->work);
    const struct td_kb *publics = a->v->run.trace.publics;
    struct prv_job job = {.arena = &a->work};
    struct td_bytes proof;
    TD_ASSERT(prv_prove(&proof, &a->program, a->main, publics, &job) == TD_OK);
    enum prv_verdict verdict = prv_verify(&a->program.key, publics, proof, &a->work);
    td_arena_rewind(&a->work, mark);
    return verdict;
}

enum prv_verdict alone_prove(struct alone *a, uint32_t column, uint32_t row, uint32_t value)
{
    /* A row before may speak of the next. */
    uint32_t before = (row - 1) & ((1u << a->log_rows) - 1);
    uint32_t *cell = column_of(a, 0, column) + row, was = *cell;
    *cell = value;
    grant(a, row);
    grant(a, before);
    enum prv_verdict verdict = prove(a);
    *cell = was;
    reflect(a, row);
    reflect(a, before);
    return verdict;
}
