/* From a segment to columns.
 *
 *     segment ─record.c─▶ execution log ─opening.c─▶ roots, rows of the tree
 *                              ╰──────────fill───────────╯─▶ main columns ─lookups.c─▶ counts */
#include <inttypes.h>

#include "prover/machine/ecall.h"
#include "prover/machine/links.h"
#include "prover/machine/lookups.h"
#include "prover/machine/mode_row.h"
#include "prover/machine/record.h"
#include "prover/machine/rows.h"
#include "prover/machine/tiles.h"

static const struct cpu_chip *const CHIPS[PRV_TABLE_KINDS] = {
    [PRV_TABLE_ALU] = &PRV_ALU,         [PRV_TABLE_BITWISE] = &PRV_BITWISE,
    [PRV_TABLE_COMPARE] = &PRV_COMPARE, [PRV_TABLE_SHIFT] = &PRV_SHIFT,
    [PRV_TABLE_JUMP] = &PRV_JUMP,       [PRV_TABLE_WORD] = &PRV_WORD,
    [PRV_TABLE_SUBWORD] = &PRV_SUBWORD, [PRV_TABLE_ADDI] = &PRV_ADDI,
    [PRV_TABLE_BRANCH] = &PRV_BRANCH,   [PRV_TABLE_MUL] = &PRV_MUL};

/* ---- the tree and the public values */

static enum td_error lack_memory(struct prv_recorder *r)
{
    return prv_record_fail(r, TD_E_NOMEM, "too little memory for the segment's tables");
}

static enum td_error open_tree(struct prv_opening *tree, struct prv_recorder *r,
                               const struct prv_segment *s, struct td_arena *arena)
{
    uint32_t ancestors = prv_tree_ancestors(s->lines, s->line_count);
    uint32_t kept = prv_tree_kept_count(ancestors, s->line_count);

    if (s->kept_count != kept)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment has %" PRIu32 " kept nodes; its lines need %" PRIu32,
                               s->kept_count, kept);
    for (uint32_t i = 0; i < kept; i++) {
        for (uint32_t k = 0; k < TD_P2_DIGEST; k++) {
            if (s->kept[i].e[k].v >= TD_KB_P)
                return prv_record_fail(r, TD_E_MALFORMED,
                                       "the segment's kept node %" PRIu32 " is no digest", i);
        }
    }
    if (!prv_record_rows(r, PRV_TABLE_KEPT, kept) || !prv_record_rows(r, PRV_TABLE_NODE, ancestors))
        return r->error;
    if (td_arena_left(arena) < prv_opening_bytes(s->line_count, ancestors))
        return lack_memory(r);
    prv_opening_init(tree, r->lines, s->line_count, s->kept, ancestors, arena);
    return prv_record_rows(r, PRV_TABLE_NODE, tree->node_count - ancestors) ? TD_OK : r->error;
}

static void set_publics(struct prv_riscv_trace *out, const struct prv_recorder *r,
                        const struct prv_opening *tree, uint32_t pc_in)
{
    struct td_kb *publics = out->publics;

    publics[PRV_PUBLIC_PC_IN].v = pc_in;
    memcpy(publics + PRV_PUBLIC_LOW_IN, &tree->low[SIDE_OLD], sizeof tree->low[0]);
    memcpy(publics + PRV_PUBLIC_LOW_OUT, &tree->low[SIDE_NEW], sizeof tree->low[0]);
    memcpy(publics + PRV_PUBLIC_INPUT_IN, &tree->input[SIDE_OLD], sizeof tree->input[0]);
    memcpy(publics + PRV_PUBLIC_INPUT_OUT, &tree->input[SIDE_NEW], sizeof tree->input[0]);
    if (r->m.stop != RV32_STOP_HALT) {
        publics[PRV_PUBLIC_PC_OUT].v = r->m.pc;
        publics[PRV_PUBLIC_TS_OUT].v = 4 * (uint32_t)r->m.clk;
        return;
    }
    publics[PRV_PUBLIC_HALTED].v = 1;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++) {
        out->output[i] = r->m.output[i];
        publics[PRV_PUBLIC_OUTPUT + 2 * i].v = r->m.output[i] & UINT16_MAX;
        publics[PRV_PUBLIC_OUTPUT + 2 * i + 1].v = r->m.output[i] >> 16;
    }
}

/* ---- the log, table by table */

static struct prv_records records_of(const struct prv_recorder *r, const struct prv_opening *tree,
                                     enum prv_riscv_table kind)
{
    const struct prv_records own[PRV_TABLE_COPIES] = {
        [PRV_TABLE_ECALL] = {.at = r->ecalls, .each_bytes = sizeof *r->ecalls},
        [PRV_TABLE_REFRESH] = {.at = r->refreshes, .each_bytes = sizeof *r->refreshes},
        [PRV_TABLE_LINE] = {.at = r->lines, .each_bytes = sizeof *r->lines},
        [PRV_TABLE_KEPT] = {.at = tree->kept, .each_bytes = sizeof *tree->kept},
        [PRV_TABLE_NODE] = {.at = tree->nodes, .each_bytes = sizeof *tree->nodes},
        [PRV_TABLE_ENTER] = {.at = r->enters, .each_bytes = sizeof *r->enters},
        [PRV_TABLE_FETCH] = {.at = r->fetches, .each_bytes = sizeof *r->fetches}};
    if (own[kind].each_bytes != 0)
        return own[kind];
    if (kind >= PRV_TABLE_LINKS)
        return (struct prv_records){.at = r->links[kind - PRV_TABLE_LINKS],
                                    .each_bytes = rv32_link_bytes(kind - PRV_TABLE_LINKS)};
    if (prv_table_has_steps(kind))
        return (struct prv_records){.at = r->steps[kind], .each_bytes = sizeof(struct prv_step)};
    TD_ASSERT(prv_answers_rows(&r->answers, kind) == r->rows[kind]);
    return prv_answers_records(&r->answers, kind);
}

static void spread_records(struct prv_records *out, const struct prv_recorder *r,
                           const struct prv_opening *tree, const uint32_t *rows)
{
    for (uint32_t kind = PRV_TABLE_ECALL; kind < PRV_TABLE_COUNT; kind = prv_next_kind(kind)) {
        struct prv_records next = records_of(r, tree, kind);
        for (uint32_t t = kind; t < PRV_TABLE_COUNT; t = prv_next_copy(t)) {
            if (rows[t] == 0)
                continue;
            out[t] = (struct prv_records){next.at, rows[t], next.each_bytes};
            next.at = (const uint8_t *)next.at + (size_t)rows[t] * next.each_bytes;
        }
    }
}

/* ---- columns */

struct steps {
    const struct cpu_chip *chip;
    const struct prv_step *at;
};

static void fill_steps(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                       uint32_t count)
{
    const struct steps *steps = self;
    for (uint32_t i = 0; i < count; i++)
        steps->chip->fill(prv_mode_fill(tile + i, stride, &steps->at[first + i]), stride,
                          &steps->at[first + i]);
}

static void fill_ecalls(const void *ecalls, uint32_t *cells, size_t stride, uint32_t first,
                        uint32_t count)
{
    const struct prv_ecall *e = (const struct prv_ecall *)ecalls + first;
    for (uint32_t i = 0; i < count; i++, cells++, e++) {
        cells[ECALL_ON * stride] = 1;
        cells[ECALL_HALT * stride] = e->number == TD_CHIP_HALT;
        cells[ECALL_TS * stride] = e->ts;
        cells[ECALL_PC * stride] = e->pc;
        cells[ECALL_NUMBER * stride] = e->number;
        cells[ECALL_ROWS * stride] = e->rows;
        cells[ECALL_AT_NUMBER * stride] = e->before[0];
        for (uint32_t k = 0; k < 4; k++) {
            put_word(cells, stride, ECALL_ARGUMENTS + 2 * k, e->arguments[k]);
            cells[(ECALL_AT_ARGUMENTS + k) * stride] = e->before[k + 1];
        }
    }
}

static void fill_halt(uint32_t *cells, size_t stride, const struct prv_recorder *r)
{
    const struct prv_ecall *e = &r->ecalls[r->rows[PRV_TABLE_ECALL] - 1];
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++, cells++) {
        cells[HALT_TS * stride] = e->ts;
        cells[HALT_ADDRESS * stride] = e->arguments[0] + 4 * i;
        cells[HALT_LOW * stride] = i == 0 ? e->arguments[0] & UINT16_MAX : 0;
        put_word(cells, stride, HALT_V, r->m.output[i]);
        put_access(cells, stride, HALT_AT, e->ts + 4, r->output_before[i]);
    }
}

/* A table that has rows; its cells are zero before, but for those that tiles fill. */
static void fill_table(const struct prv_table *to, const struct prv_recorder *r,
                       enum prv_riscv_table table, const struct prv_records *records,
                       struct td_pool *pool)
{
    size_t stride = (size_t)1 << to->log_rows;
    uint32_t width = r->machine->chips[table].main_count;
    const struct steps steps = {
        prv_table_has_steps(table) ? CHIPS[prv_table_original(table)] : NULL, records->at};

    if (table == PRV_TABLE_HALT)
        fill_halt(to->columns, stride, r);
    else if (table == PRV_TABLE_ECALL)
        prv_fill_tiles(to->columns, stride, width, records->count, fill_ecalls, records->at, pool);
    else if (table == PRV_TABLE_REFRESH)
        prv_refresh_fill(to->columns, stride, r->refreshes, r->rows[table]);
    else if (table == PRV_TABLE_LINE)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_lines_fill, records->at,
                       pool);
    else if (table == PRV_TABLE_KEPT)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_kepts_fill, records->at,
                       pool);
    else if (table == PRV_TABLE_NODE)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_nodes_fill, records->at,
                       pool);
    else if (table == PRV_TABLE_ENTER)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_enters_fill, records->at,
                       pool);
    else if (table == PRV_TABLE_FETCH)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_fetches_fill, records->at,
                       pool);
    else if (table >= PRV_TABLE_LINKS)
        prv_fill_tiles(to->columns, stride, width, records->count, prv_links_fill, records, pool);
    else if (!prv_table_has_steps(table))
        prv_answers_fill(*records, table, to->columns, stride, pool);
    else
        prv_fill_tiles(to->columns, stride, width, records->count, fill_steps, &steps, pool);
}

struct clearing {
    const struct prv_table *table;
    size_t first; /* row */
};

static void clear_column(void *ctx, size_t column)
{
    const struct clearing *c = ctx;
    const size_t rows = (size_t)1 << c->table->log_rows;
    memset(c->table->columns + column * rows + c->first, 0, (rows - c->first) * sizeof(uint32_t));
}

/* Tiles write every cell of their rows. */
static bool has_tiles(enum prv_riscv_table kind)
{
    return kind != PRV_TABLE_HALT && kind != PRV_TABLE_REFRESH && kind != PRV_TABLE_KECCAK;
}

/* For a GPU only halt, ecall, refresh, enter, fetch and links; false when the arena is full. */
static bool place_columns(struct prv_riscv_trace *out, const struct prv_riscv *machine,
                          bool for_gpu, struct td_arena *arena)
{
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        struct prv_table *table = &out->main[t];
        if (table->log_rows == PRV_ABSENT ||
            (for_gpu && (t < PRV_TABLE_HALT || prv_table_is_logged(t))))
            continue;
        size_t words = (size_t)machine->chips[t].main_count << table->log_rows;
        table->columns = td_arena_get(arena, words * sizeof *table->columns, 64);
        if (table->columns == NULL)
            return false;
    }
    return true;
}

static void fill_tables(struct prv_riscv_trace *out, const struct prv_recorder *r,
                        const struct prv_records *records, struct td_pool *pool)
{
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        struct prv_table *table = &out->main[t];
        if (table->columns == NULL)
            continue;
        struct clearing clearing = {table, has_tiles(prv_table_kind(t)) ? out->rows[t] : 0};
        td_pool_run(pool, clear_column, &clearing, r->machine->chips[t].main_count);
        if (out->rows[t] > 0)
            fill_table(table, r, prv_table_kind(t), &records[t], pool);
    }
}

enum td_error prv_segment_trace(struct prv_riscv_trace *out, struct prv_riscv_log *log,
                                const struct prv_riscv *machine, const struct rv32_program *program,
                                const struct prv_table *fixed, const struct prv_segment *segment,
                                struct td_pool *pool, struct td_arena *arena)
{
    struct prv_recorder r = {.machine = machine, .text = out->text};
    struct prv_records records[PRV_TABLE_COUNT] = {{0}};
    struct prv_opening tree;

    *out = (struct prv_riscv_trace){.text = ""};
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        out->main[t].log_rows = segment->log_rows[t];
    if (prv_record_check(&r, program, segment) != TD_OK)
        return r.error;
    /* The log lies behind the columns, so that a proof on the CPU can use its pages again. */
    if (!place_columns(out, machine, log != NULL, arena))
        return lack_memory(&r);
    const struct td_arena_mark columns = td_arena_mark(arena);
    if (prv_record(&r, program, segment, arena) != TD_OK ||
        open_tree(&tree, &r, segment, arena) != TD_OK)
        return r.error;
    set_publics(out, &r, &tree, segment->pc_in);
    memcpy(out->rows, r.rows, sizeof out->rows);
    prv_rows_spread(out->rows, segment->log_rows);
    spread_records(records, &r, &tree, out->rows);
    fill_tables(out, &r, records, pool);
    if (log == NULL) {
        td_arena_rewind(arena, columns);
        return prv_lookups_count(out, machine, fixed, pool, arena) ? TD_OK : lack_memory(&r);
    }
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        log->tables[t] = prv_table_is_logged(t) ? records[t] : (struct prv_records){0};
    return TD_OK;
}
