/* How often a table's row is looked up is read off what the others say, so that no chip has to
 * count anything itself. */
#include "prover/machine/lookups.h"

#include "prover/air/rows.h"
#include "prover/machine/tables.h"

#define SAID_ROWS 256u /* read at once */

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
static void count_uses(const struct prv_table *main, const struct prv_lookup *l,
                       const uint32_t *said, uint32_t step, uint32_t count)
{
    const struct prv_table *table = &main[l->table];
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

/* said: room for SAID_ROWS rows. */
static void count_table(const struct prv_table *main, const struct air_rows *rows, uint32_t used,
                        uint32_t *said)
{
    uint32_t step = rows->stride < SAID_ROWS ? (uint32_t)rows->stride : SAID_ROWS;
    for (uint32_t first = 0; first < used; first += step) {
        const uint32_t *at = said;
        air_rows_says(rows, first, step, said);
        for (uint32_t i = 0; i < rows->chip->interaction_count; i++) {
            const struct air_interaction *say = &rows->chip->interactions[i];
            if (PRV_LOOKUPS[say->bus].weights[0] != 0)
                count_uses(main, &PRV_LOOKUPS[say->bus], at, step,
                           used - first < step ? used - first : step);
            at += ((size_t)1 + say->length) * step;
        }
    }
}

bool prv_lookups_count(struct prv_riscv_trace *trace, const struct prv_riscv *machine,
                       const struct prv_table *fixed, struct td_arena *scratch)
{
    for (uint32_t t = PRV_TABLE_HALT; t < PRV_TABLE_COUNT; t++) {
        if (trace->rows[t] == 0)
            continue;
        const struct air_rows rows = {.chip = &machine->chips[t],
                                      .log_rows = trace->main[t].log_rows,
                                      .stride = (size_t)1 << trace->main[t].log_rows,
                                      .fixed = fixed[t].columns,
                                      .main = trace->main[t].columns,
                                      .publics = trace->publics};
        struct td_arena_mark mark = td_arena_mark(scratch);
        uint32_t *said =
            TD_ARENA_NEW(scratch, uint32_t, (size_t)air_said_count(rows.chip) * SAID_ROWS);
        if (said == NULL)
            return false;
        count_table(trace->main, &rows, trace->rows[t], said);
        td_arena_rewind(scratch, mark);
    }
    return true;
}
