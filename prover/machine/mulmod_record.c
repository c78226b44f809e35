/* What the tables of mulmod.c remember of a run, and their filling. */
#include "base/core/memory.h"
#include "prover/machine/mulmod_row.h"

/* Remainder, quotient and rows. */
static void divide(struct prv_mulmod_call *c, uint32_t words)
{
    rv32_modular_divide((struct rv32_modular){words, c->kind}, c->remainder, c->quotient,
                        c->words[MULMOD_OF_A], c->words[MULMOD_OF_B], c->words[MULMOD_OF_OUT],
                        c->words[MULMOD_OF_M]);
    c->rows = words;
    for (uint32_t i = words; i < 2 * words; i++)
        c->rows = c->quotient[i] != 0 ? i + 1 : c->rows;
}

/* The operands of the call that m is about to run.  Returns their words, or 0 when the emulator
 * will refuse them. */
static uint32_t read_operands(struct prv_mulmod_call *c, const struct rv32_machine *m)
{
    struct rv32_modular op;
    if (!rv32_modular_of_call(&op, m->x[17]))
        return 0;
    c->kind = op.kind;
    for (uint32_t i = 0; i < 4; i++)
        c->arguments[i] = m->x[10 + i];
    for (uint32_t k = 0; k < 4; k++) {
        if (!prv_operand(c->words[k], m, c->arguments[MULMOD_ARGUMENT(k)], op.words))
            return 0;
    }
    return rv32_modular_accepts(op, c->words[MULMOD_OF_OUT], c->words[MULMOD_OF_M]) ? op.words : 0;
}

uint32_t prv_mulmod_rows(const struct rv32_machine *m)
{
    struct prv_mulmod_call c;
    const uint32_t words = read_operands(&c, m);
    if (words == 0)
        return 0;
    /* With a factor below the modulus, the quotient has no more words than the other one. */
    const uint32_t top = c.words[MULMOD_OF_M][words - 1];
    if (c.words[MULMOD_OF_A][words - 1] < top || c.words[MULMOD_OF_B][words - 1] < top)
        return words;
    divide(&c, words);
    return c.rows;
}

static void *start_of(uint32_t words, uint32_t rows_max, struct td_arena *arena)
{
    struct prv_mulmod_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_mulmod_trace){.cap = rows_max, .words = words};
    t->calls = td_arena_get(arena, rows_max / words * sizeof *t->calls, 64);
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

/* Work it out and keep it; false when the table is full. */
static bool add(struct prv_mulmod_trace *t, struct prv_mulmod_call *c)
{
    divide(c, t->words);
    c->row = t->row_count;
    if (t->cap - t->row_count < c->rows)
        return false;
    t->calls[t->call_count++] = *c;
    t->row_count += c->rows;
    return true;
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_mulmod_trace *t = trace;
    (void)rows;
    struct prv_mulmod_call c = {.ts = ts};

    if (read_operands(&c, m) == 0)
        return true;
    for (uint32_t k = 0; k < 4; k++)
        prv_touch_words(touch, c.before[k], c.arguments[MULMOD_ARGUMENT(k)], t->words, ts + 4 + k);
    return add(t, &c);
}

bool prv_mulmod_product(struct prv_mulmod_trace *t, uint32_t r[MULMOD_WORDS], uint32_t ts,
                        uint32_t place, const uint32_t a[MULMOD_WORDS],
                        const uint32_t b[MULMOD_WORDS], const uint32_t m[MULMOD_WORDS])
{
    struct prv_mulmod_call c = {.ts = ts, .is_inner = true, .arguments = {place}};
    memcpy(c.words[MULMOD_OF_A], a, MULMOD_WORDS * sizeof *a);
    memcpy(c.words[MULMOD_OF_B], b, MULMOD_WORDS * sizeof *a);
    memcpy(c.words[MULMOD_OF_M], m, MULMOD_WORDS * sizeof *a);
    if (!add(t, &c))
        return false;
    memcpy(r, c.remainder, MULMOD_WORDS * sizeof *r);
    return true;
}

/* ---- filling */

struct filling {
    const struct prv_mulmod_trace *t;
    uint32_t *cells;
    size_t stride;
};

static void fill_call(void *ctx, size_t i)
{
    const struct filling *f = ctx;
    if (f->t->words == MULMOD_WORDS)
        prv_mulmod_fill(f->cells, f->stride, &f->t->calls[i], MULMOD_WORDS);
    else
        prv_mulmod_fill(f->cells, f->stride, &f->t->calls[i], MULMOD_WIDE_WORDS);
}

static void fill(const void *trace, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    struct filling f = {trace, cells, stride};
    (void)table;
    td_pool_run(pool, fill_call, &f, f.t->call_count);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    (void)table;
    return ((const struct prv_mulmod_trace *)trace)->row_count;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_mulmod_trace *t = trace;
    (void)table;
    return (struct prv_records){t->calls, t->call_count, sizeof *t->calls};
}

const struct call_chip PRV_CALL_MULMOD = {.row_bytes =
                                              sizeof(struct prv_mulmod_call) / MULMOD_WORDS + 1u,
                                          .start = start,
                                          .record = record,
                                          .rows = rows_of,
                                          .records = records_of,
                                          .fill = fill};

const struct call_chip PRV_CALL_MULMOD_WIDE = {
    .row_bytes = sizeof(struct prv_mulmod_call) / MULMOD_WIDE_WORDS + 1u,
    .start = start_wide,
    .record = record,
    .rows = rows_of,
    .records = records_of,
    .fill = fill};
