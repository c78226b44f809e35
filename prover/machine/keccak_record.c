/* Recording calls of keccakf, and filling both tables on the CPU.
 *
 * The table of rounds is too wide for a tile.  It is written by columns instead, 64 rows of one bit
 * or limb at a time, in loops that compilers give to the vector units. */
#include "base/core/keccak.h"
#include "base/core/memory.h"
#include "prover/machine/keccak_row.h"
#include "prover/machine/tiles.h"

#define BLOCK_ROWS 64u /* every table's height is a multiple */
#define TASK_BLOCKS 4u
#define TASK_ROWS (TASK_BLOCKS * BLOCK_ROWS)

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_keccak_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_keccak_trace){.cap = rows_max / KECCAK_ROUNDS};
    t->rounds = td_arena_get(arena, sizeof *t->rounds * KECCAK_ROUNDS * (t->cap + 1), 64);
    t->parts = td_arena_get(arena, sizeof *t->parts * KECCAK_PARTS * (t->cap + 1), 64);
    return t->rounds == NULL || t->parts == NULL ? NULL : t;
}

/* state: the input, and then the output.  Inlined and unrolled, a round's lanes share its parities.
 */
static __attribute__((flatten)) void record_rounds(struct prv_keccak_round *restrict r,
                                                   uint64_t *restrict state, uint32_t ts)
{
    for (uint32_t n = 0; n < KECCAK_ROUNDS; n++, r++) {
        *r = (struct prv_keccak_round){
            .constant = TD_KECCAK_ROUND_CONSTANTS[n], .ts = ts, .number = n};
        memcpy(r->input, state, sizeof r->input);
#pragma GCC unroll 25
        for (uint32_t i = 0; i < KECCAK_LANES; i++)
            state[i] = keccak_output(r, i);
    }
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_keccak_trace *t = trace;
    uint32_t input[KECCAK_WORDS], output[KECCAK_WORDS];
    uint64_t state[KECCAK_LANES];

    TD_ASSERT(rows == KECCAK_ROUNDS);
    if (!prv_operand(input, m, m->x[10], KECCAK_WORDS))
        return true;
    if (t->call_count == t->cap)
        return false;
    memcpy(state, input, sizeof state);
    record_rounds(t->rounds + (size_t)KECCAK_ROUNDS * t->call_count, state, ts);
    memcpy(output, state, sizeof output);
    for (uint32_t n = 0, word = 0; n < KECCAK_PARTS; n++, word += KECCAK_PART_WORDS) {
        struct prv_keccak_part *part = &t->parts[KECCAK_PARTS * t->call_count + n];
        *part = (struct prv_keccak_part){.ts = ts, .number = n};
        memcpy(part->arguments, &m->x[10], sizeof part->arguments);
        memcpy(part->input, input + word, sizeof part->input);
        memcpy(part->output, output + word, sizeof part->output);
        prv_touch_words(touch, part->before, m->x[10] + 4 * word, KECCAK_PART_WORDS,
                        ts + KECCAK_ACCESS_TIME);
    }
    t->call_count++;
    return true;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_keccak_trace *t = trace;
    if (table == 0)
        return (struct prv_records){t->rounds, KECCAK_ROUNDS * t->call_count, sizeof *t->rounds};
    return (struct prv_records){t->parts, KECCAK_PARTS * t->call_count, sizeof *t->parts};
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    return records_of(trace, table).count;
}

/* ---- filling */

struct filling {
    const struct prv_keccak_round *rounds;
    uint32_t *cells;
    size_t stride;
    uint32_t count;
};

/* One lane of a task's rows; zeros behind the last row. */
struct lanes {
    uint32_t halves[2][TASK_ROWS], on[TASK_ROWS];
    uint32_t rows; /* rounded up to whole blocks */
};

static void set_lane(struct lanes *l, uint32_t row, uint64_t lane)
{
    l->halves[0][row] = (uint32_t)lane;
    l->halves[1][row] = (uint32_t)(lane >> 32);
}

static void put_signs(uint32_t *restrict column, const struct lanes *restrict l, uint32_t bit)
{
    const uint32_t *half = l->halves[bit / 32], shift = bit % 32;
    for (size_t first = 0; first < l->rows; first += BLOCK_ROWS) {
        for (size_t k = 0; k < BLOCK_ROWS; k++)
            column[first + k] =
                l->on[first + k] + ((0u - (half[first + k] >> shift & 1)) & (TD_KB_P - 2));
    }
}

static void put_limb(uint32_t *restrict column, const struct lanes *restrict l, uint32_t limb)
{
    const uint32_t *half = l->halves[limb / 2], shift = 16 * (limb % 2);
    for (size_t first = 0; first < l->rows; first += BLOCK_ROWS) {
        for (size_t k = 0; k < BLOCK_ROWS; k++)
            column[first + k] = half[first + k] >> shift & UINT16_MAX;
    }
}

static void fill_rounds(void *ctx, size_t task)
{
    const struct filling *f = ctx;
    const uint32_t first = (uint32_t)task * TASK_ROWS;
    const uint32_t count = f->count - first < TASK_ROWS ? f->count - first : TASK_ROWS;
    const struct prv_keccak_round *r = f->rounds + first;
    struct lanes l = {.rows = (count + BLOCK_ROWS - 1) / BLOCK_ROWS * BLOCK_ROWS};
    uint32_t *cells = f->cells + first;

    for (uint32_t k = 0; k < count; k++) {
        l.on[k] = 1;
        put_cell(cells + k, f->stride, KECCAK_ON, 1);
        put_cell(cells + k, f->stride, KECCAK_TS, r[k].ts);
        put_cell(cells + k, f->stride, KECCAK_ROUND + r[k].number, 1);
        set_lane(&l, k, keccak_output(&r[k], 0) ^ r[k].constant);
    }
    for (uint32_t k = 0; k < KECCAK_IOTA_BITS; k++)
        put_signs(cells + (KECCAK_CHI + k) * f->stride, &l, (1u << k) - 1);
    for (uint32_t i = 0; i < KECCAK_SIGN_LANES; i++) {
        for (uint32_t k = 0; k < count; k++)
            set_lane(&l, k, keccak_sign_lane(&r[k], i));
        for (uint32_t z = 0; z < KECCAK_BITS; z++)
            put_signs(cells + (KECCAK_THETA + KECCAK_BITS * i + z) * f->stride, &l, z);
    }
    for (uint32_t i = 0; i < 2 * KECCAK_LANES; i++) {
        for (uint32_t k = 0; k < count; k++)
            set_lane(&l, k,
                     i < KECCAK_LANES ? r[k].input[i] : keccak_output(&r[k], i - KECCAK_LANES));
        for (uint32_t limb = 0; limb < 4; limb++)
            put_limb(cells + (KECCAK_INPUT + 4 * i + limb) * f->stride, &l, limb);
    }
}

static void fill_parts(const void *parts, uint32_t *tile, size_t stride, uint32_t first,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        prv_keccak_call_fill(tile + i, stride, (const struct prv_keccak_part *)parts + first + i);
}

static void fill(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    struct filling f = {records.at, cells, stride, records.count};

    TD_ASSERT(stride % BLOCK_ROWS == 0);
    if (table == 0)
        td_pool_run(pool, fill_rounds, &f, (records.count + TASK_ROWS - 1) / TASK_ROWS);
    else
        prv_fill_tiles(cells, stride, KECCAK_CALL_COLUMNS, records.count, fill_parts, records.at,
                       pool);
}

const struct call_chip PRV_CALL_KECCAK = {
    .start = start, .record = record, .rows = rows_of, .records = records_of, .fill = fill};
