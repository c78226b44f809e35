/* p2_absorb and p2_path as calls: their arguments, and the operand in a0, nine words to a row.
 *
 *     path        digest                          one row
 *     absorb      s[0..8], s[9..14], s[15..23]    three rows; only the last is read: the words
 *                                                 absorbed overwrite the others
 *
 * A word is taken as it was before the call and put as it is after: one access, at the call's end.
 * Twelve words to a row would waste as many cells on paths as they save on absorbs. */
#include "prover/machine/poseidon2.h"

#include "base/core/assert.h"
#include "prover/machine/poseidon2_row.h"
#include "prover/machine/tiles.h"

static void describe_order(const struct air_x *x, struct air_x on)
{
    for (uint32_t i = P2C_PATH; i <= P2C_CAPACITY; i++)
        air_boolean("flag", x[i]);
    air_boolean("one part", on);
    air_equal("middle follows", air_next(x[P2C_MIDDLE]), x[P2C_DIGEST]);
    air_equal("capacity follows", air_next(x[P2C_CAPACITY]), x[P2C_MIDDLE]);
    struct air_x followed = x_add(x[P2C_DIGEST], x[P2C_MIDDLE]);
    struct air_x moved = x_sub(air_next(x[P2C_ADDRESS]), x[P2C_ADDRESS]);
    air_zero("one time", x_mul(followed, x_sub(air_next(x[P2C_TS]), x[P2C_TS])));
    air_zero("one length", x_mul(followed, x_sub(air_next(x[P2C_ROWS]), x[P2C_ROWS])));
    air_equal("address", x_mul(followed, moved),
              x_add(x_times(x[P2C_DIGEST], 4 * TD_P2_DIGEST),
                    x_times(x[P2C_MIDDLE], 4 * (TD_P2_RATE - TD_P2_DIGEST))));
}

/* Take the ecall's tuple and start the rows. */
static void describe_call(const struct air_x *x)
{
    struct air *air = x[0].air;
    struct air_x path = x[P2C_PATH], first = x_add(path, x[P2C_DIGEST]);
    struct air_x number = x_add(x[P2C_DIGEST], x_times(path, TD_CHIP_P2_PATH));
    struct word a0 = {x[P2C_LOW], x_shift_down(x_sub(x[P2C_ADDRESS], x[P2C_LOW]), 16)};
    struct word a1 = word_at(x, P2C_ARGUMENTS), a2 = word_at(x, P2C_ARGUMENTS + 2);
    struct word a3 = word_at(x, P2C_ARGUMENTS + 4);

    air_say(air, BUS_CALL, x_sub(air_constant(air, 0), first),
            (struct air_x[]){number, x[P2C_TS], x[P2C_ROWS], a0.lo, a0.hi, a1.lo, a1.hi, a2.lo,
                             a2.hi, a3.lo, a3.hi},
            BUS_TUPLE_MAX);
    say_pointer(first, a0);
    say_pointer(first, a1);
    /* An index or count of 30 bits is itself in the field. */
    say_range(first, BUS_U14, a2.hi);
    air_zero("levels", x_mul(path, x_sub(a3.lo, x[P2C_ROWS])));
    air_zero("levels, hi", x_mul(path, a3.hi));
    struct air_x rows_max =
        x_add(x_times(path, RV32_PATH_LEVELS_MAX), x_times(x[P2C_DIGEST], RV32_CALL_ROWS_MAX));
    say_range(first, BUS_U13, x_sub(rows_max, x[P2C_ROWS]));
    air_say(
        air, BUS_P2_CALL, first,
        (struct air_x[]){x_plus(x[P2C_TS], 4), number, word_value(a1), x[P2C_ROWS], word_value(a2)},
        5);
}

static void describe_values(const struct air_x *x, struct air_x on)
{
    struct air *air = x[0].air;
    struct air_x path = x[P2C_PATH], middle = x[P2C_MIDDLE], capacity = x[P2C_CAPACITY];
    struct air_x none = air_constant(air, 0), reads = x_add(path, capacity);
    struct air_x last = x_add(x[P2C_TS], x_times(x[P2C_ROWS], 4));
    struct air_x digest[1 + TD_P2_DIGEST], turned[1 + TD_P2_DIGEST], after[2 + TD_P2_DIGEST];

    digest[0] = turned[0] = x_plus(x[P2C_TS], 4);
    after[0] = last;
    after[1] = x_add(x_add(path, x[P2C_DIGEST]), x_add(x_times(middle, 2), x_times(capacity, 3)));
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        struct word was = word_at(x, P2C_WAS + 2 * i), now = word_at(x, P2C_NOW + 2 * i);
        struct air_x has = i < TD_P2_RATE - TD_P2_DIGEST ? on : x_sub(on, middle);
        say_field(reads, was, x[P2C_WAS_TOP + i]);
        say_new_field(has, now, x[P2C_NOW_TOP + i]);
        say_access(has, SPACE_MEMORY, x_plus(x[P2C_ADDRESS], 4 * i), x_plus(last, 3),
                   &x[P2C_AT + 2 * i], was, now);
        digest[1 + i] = word_value(was);
        turned[1 + (i + P2_FIXED_INPUTS) % TD_P2_DIGEST] = digest[1 + i];
        after[2 + i] = word_value(now);
    }
    air_say(air, BUS_P2_START, path, digest, 1 + TD_P2_DIGEST);
    air_say(air, BUS_P2_START, capacity, turned, 1 + TD_P2_DIGEST);
    air_say(air, BUS_P2_END, x_sub(none, on), after, 2 + TD_P2_DIGEST);
}

void prv_describe_p2_call(struct air *air)
{
    static const char *const NAMES[P2C_WAS] = {
        "path",       "digest", "middle", "capacity", "ts",    "rows",  "address",
        "address lo", "a1 lo",  "a1 hi",  "a2 lo",    "a2 hi", "a3 lo", "a3 hi"};
    struct air_x x[P2C_COLUMNS];
    air_mains(air, x, NAMES, P2C_WAS);
    air_numbered(air, x + P2C_WAS, "was", P2C_WAS_TOP - P2C_WAS);
    air_numbered(air, x + P2C_WAS_TOP, "was top", P2C_NOW - P2C_WAS_TOP);
    air_numbered(air, x + P2C_NOW, "now", P2C_NOW_TOP - P2C_NOW);
    air_numbered(air, x + P2C_NOW_TOP, "now top", P2C_AT - P2C_NOW_TOP);
    air_numbered(air, x + P2C_AT, "before, gap", P2C_COLUMNS - P2C_AT);

    struct air_x on =
        x_add(x_add(x[P2C_PATH], x[P2C_DIGEST]), x_add(x[P2C_MIDDLE], x[P2C_CAPACITY]));
    describe_order(x, on);
    describe_call(x);
    describe_values(x, on);
}

/* ---- recording */

static bool are_fields(const uint32_t *words, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (words[i] >= TD_KB_P)
            return false;
    }
    return true;
}

/* Rows of the permutation's table; s from what the call starts with to what it ends in. */
static bool record_rows(struct prv_p2_trace *t, const struct prv_p2_call_row *call, bool path,
                        const uint32_t *data, uint32_t s[TD_P2_WIDTH],
                        const struct prv_touch *touch)
{
    uint32_t left = call->arguments[2], address = call->arguments[1];

    for (uint32_t i = 0; i < call->rows; i++) {
        struct prv_p2_row *row = &t->rows[t->row_count + i];
        uint32_t count = path ? TD_P2_DIGEST : left < TD_P2_RATE ? left : TD_P2_RATE;
        *row = (struct prv_p2_row){.ts = call->ts + 4 * (1 + i),
                                   .address = address,
                                   .rows = call->rows - i,
                                   .index = left,
                                   .count = (uint8_t)count,
                                   .path = path,
                                   .first = i == 0,
                                   .last = i + 1 == call->rows};
        for (uint32_t k = 0; k < TD_P2_DIGEST; k++)
            row->carried[k] = s[path                  ? k
                                : k < P2_FIXED_INPUTS ? 2 * TD_P2_DIGEST + k
                                                      : TD_P2_DIGEST + k];
        memcpy(row->words, data, count * sizeof *data);
        if (!are_fields(data, count))
            return false;
        prv_touch_words(touch, row->before, address, count, row->ts + 1);
        prv_p2_input(s, row);
        td_poseidon2_24((struct td_kb *)(void *)s);
        data += count;
        address += 4 * count;
        left = path ? left >> 1 : left - count;
    }
    return true;
}

static void record_state(struct prv_p2_trace *t, const struct prv_p2_call_row *call, bool path,
                         const uint32_t *was, const uint32_t *now, const struct prv_touch *touch)
{
    static const uint8_t FIRST[] = {0, TD_P2_DIGEST, TD_P2_RATE, TD_P2_WIDTH};
    for (uint32_t part = 0; part < (path ? 1u : 3u); part++) {
        struct prv_p2_call_row *row = &t->calls[t->call_count++];
        uint32_t first = FIRST[part], count = FIRST[part + 1] - first;
        *row = *call;
        row->part = (uint8_t)(path ? 0 : part + 1);
        row->address += 4 * first;
        memcpy(row->was, was + first, count * sizeof *was);
        memcpy(row->now, now + first, count * sizeof *now);
        prv_touch_words(touch, row->before, row->address, count, row->ts + 4 * row->rows + 3);
    }
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_p2_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_p2_trace){.cap = rows_max};
    t->rows = td_arena_get(arena, rows_max * sizeof *t->rows, 64);
    t->calls = td_arena_get(arena, rows_max * sizeof *t->calls, 64);
    return t->rows != NULL && t->calls != NULL ? t : NULL;
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_p2_trace *t = trace;
    const uint32_t *a = &m->x[10];
    bool path = m->x[17] == TD_CHIP_P2_PATH;
    uint32_t was[TD_P2_WIDTH], *now = t->state;
    uint64_t words = path ? (uint64_t)rows * TD_P2_DIGEST : a[2];
    const uint8_t *data = rv32_memory_at(m, a[1], 4 * words, false);
    struct prv_p2_call_row call = {
        .ts = ts, .rows = rows, .address = a[0], .arguments = {a[0], a[1], a[2], a[3]}};

    if (rows > t->cap - t->row_count || t->cap - t->call_count < (path ? 1u : 3u))
        return false;
    if (data == NULL || a[1] % 4 != 0 ||
        !prv_operand(was, m, a[0], path ? TD_P2_DIGEST : TD_P2_WIDTH))
        return true;
    memcpy(now, was, sizeof was);
    if (record_rows(t, &call, path, (const uint32_t *)(const void *)data, now, touch)) {
        t->row_count += rows;
        record_state(t, &call, path, was, now, touch);
    }
    return true;
}

/* ---- filling */

static void fill_calls(const void *calls, uint32_t *tile, size_t stride, uint32_t first,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        prv_p2_call_fill(tile + i, stride, (const struct prv_p2_call_row *)calls + first + i);
}

static void fill_rows(const void *rows, uint32_t *tile, size_t stride, uint32_t first,
                      uint32_t count)
{
    prv_p2_fill(tile, stride, (const struct prv_p2_row *)rows + first, count);
}

static void fill(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    if (table == 0)
        prv_fill_tiles(cells, stride, P2C_COLUMNS, records.count, fill_calls, records.at, pool);
    else
        prv_fill_tiles(cells, stride, P2_COLUMNS, records.count, fill_rows, records.at, pool);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    const struct prv_p2_trace *t = trace;
    return table == 0 ? t->call_count : t->row_count;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_p2_trace *t = trace;
    return table == 0 ? (struct prv_records){t->calls, t->call_count, sizeof *t->calls}
                      : (struct prv_records){t->rows, t->row_count, sizeof *t->rows};
}

const struct call_chip PRV_CALL_P2 = {
    .start = start, .record = record, .rows = rows_of, .records = records_of, .fill = fill};
