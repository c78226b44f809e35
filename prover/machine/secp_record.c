/* What the table of secp.c remembers of a run, and its filling. */
#include "base/core/memory.h"
#include "executor/rv32/points.h"
#include "prover/machine/secp_row.h"
#include "prover/machine/tiles.h"

/* Adds eight words to a number; returns the carry. */
static bool add_words(uint32_t *to, const uint32_t *words)
{
    uint64_t carry = 0;
    for (uint32_t i = 0; i < NUMBER_WORDS; i++) {
        carry += (uint64_t)to[i] + words[i];
        to[i] = (uint32_t)carry;
        carry >>= 32;
    }
    return carry != 0;
}

/* Signed digits reach 0x7F7F..7F; a greater slope is written as slope - p. */
static void bias_slope(uint32_t *slope)
{
    static const uint32_t COMPLEMENT[NUMBER_WORDS] = {977, 1};
    uint32_t bias[NUMBER_WORDS];
    memset(bias, SECP_DIGIT_BIAS, sizeof bias);
    if (add_words(slope, bias))
        (void)add_words(slope, COMPLEMENT);
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_secp_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_secp_trace){.cap = rows_max};
    t->calls = td_arena_get(arena, rows_max * sizeof *t->calls, 64);
    return t->calls == NULL ? NULL : t;
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_secp_trace *t = trace;
    struct prv_secp_call c = {.ts = ts, .number = m->x[17]};
    const bool doubles = c.number == TD_CHIP_SECP_DOUBLE;
    const uint32_t y2 = rv32_points_y2_address(m);
    uint32_t p[2 * NUMBER_WORDS], q[2 * NUMBER_WORDS] = {0};

    (void)rows;
    memcpy(c.arguments, &m->x[10], sizeof c.arguments);
    if (!prv_operand(p, m, c.arguments[0], 2 * NUMBER_WORDS) ||
        (!doubles && (!prv_operand(q, m, c.arguments[1], NUMBER_WORDS) ||
                      !prv_operand(q + NUMBER_WORDS, m, y2, NUMBER_WORDS))) ||
        rv32_points_refused(c.number, p, q) != RV32_POINTS_NONE)
        return true;
    if (t->call_count == t->cap)
        return false;
    memcpy(c.numbers[SECP_X1], p, SECP_BYTES);
    memcpy(c.numbers[SECP_Y1], p + NUMBER_WORDS, SECP_BYTES);
    memcpy(c.numbers[SECP_U], doubles ? p + NUMBER_WORDS : q, SECP_BYTES);
    memcpy(c.numbers[SECP_Y2], q + NUMBER_WORDS, SECP_BYTES);
    if (!doubles) {
        prv_touch_words(touch, c.before[2], c.arguments[1], NUMBER_WORDS, ts + 4 + 1);
        prv_touch_words(touch, c.before[3], y2, NUMBER_WORDS, ts + 4 + 2);
    }
    for (uint32_t k = 0; k < 2; k++)
        prv_touch_words(touch, c.before[k], c.arguments[0] + SECP_BYTES * k, NUMBER_WORDS,
                        ts + 4 + 3);
    t->calls[t->call_count++] = c;
    return true;
}

void prv_secp_finish(struct prv_secp_trace *t, const struct rv32_machine *m)
{
    TD_ASSERT(t->finished_count < t->call_count);
    struct prv_secp_call *c = &t->calls[t->finished_count++];
    const bool written =
        prv_operand(c->numbers[SECP_X3], m, c->arguments[0], NUMBER_WORDS) &&
        prv_operand(c->numbers[SECP_Y3], m, c->arguments[0] + SECP_BYTES, NUMBER_WORDS);
    TD_ASSERT(written);
    memcpy(c->slope, m->slope, sizeof c->slope);
    bias_slope(c->slope);
}

static void fill_tile(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                      uint32_t count)
{
    const struct prv_secp_call *calls = self;
    for (uint32_t i = 0; i < count; i++)
        prv_secp_fill(tile + i, stride, &calls[first + i]);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    (void)table;
    return ((const struct prv_secp_trace *)trace)->call_count;
}

static void fill(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    (void)table;
    prv_fill_tiles(cells, stride, SECP_COLUMNS, records.count, fill_tile, records.at, pool);
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_secp_trace *t = trace;
    return (struct prv_records){t->calls, rows_of(t, table), sizeof *t->calls};
}

const struct call_chip PRV_CALL_SECP = {
    .start = start, .record = record, .rows = rows_of, .records = records_of, .fill = fill};
