/* How often a table's row is looked up is read off what the others say, so that no chip has to
 * count anything itself. */
#include "prover/machine/lookups.h"

#include "prover/air/rows.h"
#include "prover/machine/tables.h"

#define SAID_ROWS 256u /* read at once */
#define SHARES_MAX 8u  /* threads that count, each into tables of its own */

const struct prv_lookup PRV_LOOKUPS[PRV_BUSES_MAX] = {
    [BUS_PROG] = {PRV_TABLE_PROGRAM, 0, {1}, RV32_IMAGE_BASE, 2},
    [BUS_U16] = {PRV_TABLE_U16, U16_USES, {1}, 0, 0},
    [BUS_U14] = {PRV_TABLE_U16, U16_USES_14, {1}, 0, 0},
    [BUS_U13] = {PRV_TABLE_U16, U16_USES_13, {1}, 0, 0},
    [BUS_TOP] = {PRV_TABLE_U16, U16_USES_TOP, {1}, 0, 0},
    [BUS_AND] = {PRV_TABLE_BYTE, BYTE_USES_AND, {1, 1u << 8}, 0, 0},
    [BUS_PAIR] = {PRV_TABLE_BYTE, BYTE_USES_PAIR, {1, 1u << 8}, 0, 0},
    [BUS_SHIFT] = {PRV_TABLE_BYTE, BYTE_USES_SHIFT, {1u << 11, 1u << 8, 1}, 0, 0},
};

/* One interaction of `count` rows: its multiplicities, then each entry of its tuple, `step` apart.
 */
static void count_uses(const struct prv_table *counts, const struct prv_lookup *l,
                       const uint32_t *said, uint32_t step, uint32_t count)
{
    const struct prv_table *table = &counts[l->table];
    uint32_t *uses = table->columns + ((size_t)l->column << table->log_rows);

    for (uint32_t k = 0; k < count; k++) {
        uint32_t row = 0;
        if (said[k] == 0)
            continue;
        for (uint32_t i = 0; i < 3 && l->weights[i] != 0; i++)
            row += l->weights[i] * said[(1 + i) * step + k];
        row = (row - l->base) >> l->shift;
        TD_ASSERT(row >> table->log_rows == 0);
        uses[row]++;
    }
}

struct counting {
    struct air_rows rows; /* of the table at hand */
    uint32_t used, shares;
    uint32_t *said; /* for each share, room for SAID_ROWS rows */
    /* The tables that count, which come before halt; those of share 0 are the trace's. */
    struct prv_table counts[SHARES_MAX][PRV_TABLE_HALT];
};

static void count_share(void *ctx, size_t share)
{
    const struct counting *c = ctx;
    const struct air_chip *chip = c->rows.chip;
    const uint32_t step = c->rows.stride < SAID_ROWS ? (uint32_t)c->rows.stride : SAID_ROWS;
    uint32_t *said = c->said + share * air_said_count(chip) * SAID_ROWS;

    for (uint32_t first = (uint32_t)share * step; first < c->used; first += c->shares * step) {
        const uint32_t *at = said;
        air_rows_says(&c->rows, first, step, said);
        for (uint32_t i = 0; i < chip->interaction_count; i++) {
            const struct air_interaction *say = &chip->interactions[i];
            if (PRV_LOOKUPS[say->bus].weights[0] != 0)
                count_uses(c->counts[share], &PRV_LOOKUPS[say->bus], at, step,
                           c->used - first < step ? c->used - first : step);
            at += ((size_t)1 + say->length) * step;
        }
    }
}

static bool looks_up(const struct air_chip *chip)
{
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        if (PRV_LOOKUPS[chip->interactions[i].bus].weights[0] != 0)
            return true;
    }
    return false;
}

static bool count_tables(struct counting *c, const struct prv_riscv_trace *trace,
                         const struct prv_riscv *machine, const struct prv_table *fixed,
                         struct td_pool *pool, struct td_arena *scratch)
{
    for (uint32_t t = PRV_TABLE_HALT; t < PRV_TABLE_COUNT; t++) {
        if (trace->rows[t] == 0 || !looks_up(&machine->chips[t]))
            continue;
        c->used = trace->rows[t];
        c->rows = (struct air_rows){.chip = &machine->chips[t],
                                    .log_rows = trace->main[t].log_rows,
                                    .stride = (size_t)1 << trace->main[t].log_rows,
                                    .fixed = fixed[t].columns,
                                    .main = trace->main[t].columns,
                                    .publics = trace->publics};
        const size_t words = (size_t)c->shares * air_said_count(c->rows.chip) * SAID_ROWS;
        struct td_arena_mark mark = td_arena_mark(scratch);
        c->said = td_arena_get(scratch, words * sizeof *c->said, 64);
        if (c->said == NULL)
            return false;
        td_pool_run(pool, count_share, c, c->shares);
        td_arena_rewind(scratch, mark);
    }
    return true;
}

bool prv_lookups_count(struct prv_riscv_trace *trace, const struct prv_riscv *machine,
                       const struct prv_table *fixed, struct td_pool *pool,
                       struct td_arena *scratch)
{
    const size_t threads = pool != NULL ? td_pool_threads(pool) + 1 : 1;
    struct counting c = {.shares = threads < SHARES_MAX ? (uint32_t)threads : SHARES_MAX};
    struct td_arena_mark mark = td_arena_mark(scratch);
    size_t words[PRV_TABLE_HALT];

    for (uint32_t t = 0; t < PRV_TABLE_HALT; t++) {
        words[t] = (size_t)machine->chips[t].main_count << trace->main[t].log_rows;
        for (uint32_t share = 0; share < c.shares; share++) {
            struct prv_table *counts = &c.counts[share][t];
            *counts = trace->main[t];
            if (share > 0 && (counts->columns = TD_ARENA_NEW(scratch, uint32_t, words[t])) == NULL)
                return false;
        }
    }
    if (!count_tables(&c, trace, machine, fixed, pool, scratch))
        return false;
    for (uint32_t t = 0; t < PRV_TABLE_HALT; t++) {
        for (uint32_t share = 1; share < c.shares; share++) {
            for (size_t i = 0; i < words[t]; i++)
                c.counts[0][t].columns[i] += c.counts[share][t].columns[i];
        }
    }
    td_arena_rewind(scratch, mark);
    return true;
}
