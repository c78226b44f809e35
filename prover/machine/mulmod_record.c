/* What the tables of mulmod.c remember of a run, and their filling. */
#include "base/core/memory.h"
#include "prover/machine/mulmod_row.h"
#include "prover/machine/tiles.h"

static void *start_of(uint32_t words, uint32_t rows_max, struct td_arena *arena)
{
    struct prv_mulmod_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_mulmod_trace){.cap = rows_max, .words = words};
    t->calls = td_arena_get(arena, rows_max * sizeof *t->calls, 64);
    return t->calls == NULL ? NULL : t;
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    return start_of(MULMOD_WORDS, rows_max, arena);
}

static void *start_wide(uint32_t rows_max, struct td_arena *arena)
{
    return start_of(MULMOD_WIDE_WORDS, rows_max, arena);
}

/* The operands of the call that m is about to run; false when the emulator will refuse them. */
static bool read_operands(struct prv_mulmod_call *c, const struct rv32_machine *m)
{
    struct rv32_modular op;
    if (!rv32_modular_of_call(&op, m->x[17]))
        return false;
    c->kind = op.kind;
    memcpy(c->arguments, &m->x[10], sizeof c->arguments);
    for (uint32_t k = 0; k < 4; k++) {
        if (!prv_operand(c->words[k], m, c->arguments[MULMOD_ARGUMENT(k)], op.words))
            return false;
    }
    return rv32_modular_accepts(op, c->words[MULMOD_OF_OUT], c->words[MULMOD_OF_M]);
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_mulmod_trace *t = trace;
    struct prv_mulmod_call c = {.ts = ts};

    (void)rows;
    if (!read_operands(&c, m))
        return true;
    if (t->call_count == t->cap)
        return false;
    for (uint32_t k = 0; k < 4; k++)
        prv_touch_words(touch, c.before[k], c.arguments[MULMOD_ARGUMENT(k)], t->words, ts + 4 + k);
    rv32_modular_divide((struct rv32_modular){t->words, c.kind}, c.remainder, c.quotient,
                        c.words[MULMOD_OF_A], c.words[MULMOD_OF_B], c.words[MULMOD_OF_OUT],
                        c.words[MULMOD_OF_M]);
    t->calls[t->call_count++] = c;
    return true;
}

struct filling {
    const struct prv_mulmod_call *calls;
    uint32_t words;
};

static void fill_tile(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                      uint32_t count)
{
    const struct filling *t = self;
    for (uint32_t i = 0; i < count; i++)
        prv_mulmod_fill(tile + i, stride, &t->calls[first + i], t->words);
}

static void fill(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    const struct filling f = {records.at, table == 0 ? MULMOD_WORDS : MULMOD_WIDE_WORDS};
    prv_fill_tiles(cells, stride, MULMOD_COLUMNS(f.words), records.count, fill_tile, &f, pool);
}

static void fill_wide(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                      struct td_pool *pool)
{
    fill(records, table + 1, cells, stride, pool);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    (void)table;
    return ((const struct prv_mulmod_trace *)trace)->call_count;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_mulmod_trace *t = trace;
    return (struct prv_records){t->calls, rows_of(t, table), sizeof *t->calls};
}

const struct call_chip PRV_CALL_MULMOD = {
    .start = start, .record = record, .rows = rows_of, .records = records_of, .fill = fill};

const struct call_chip PRV_CALL_MULMOD_WIDE = {.start = start_wide,
                                               .record = record,
                                               .rows = rows_of,
                                               .records = records_of,
                                               .fill = fill_wide};
