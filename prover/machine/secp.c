/* secp_add and secp_double: the third point on a line through two, or on a tangent, negated.
 *
 *     slope run = rise      slope^2 = x1 + x2 + x3      slope (x1 - x3) = y1 + y3      mod p
 *
 * A call takes eight rows, one for each word of its numbers, lowest first.  Products are mulmod's:
 * a row says its words on PRODUCT.  What is added is compared limb by limb, a sum of numbers being
 * a few times p:
 *
 *     sum_lo + carry - turns p_lo = 2^16 middle      sum_hi + middle - turns p_hi = 2^16 carry'
 *
 * with no carry into the first row nor out of the last.  Two numbers against one and p have carries
 * of -1, 0, 1; three against one and twice p, or three times p less, of -2 .. 2, in two columns. So
 * nothing wraps: limbs are below 2^16, and what is compared below 2^19.
 *
 * All limbs are in range: those of coordinates read were checked when they were written, those
 * written are checked here, and every other number is part of a product.
 *
 * run != 0, or the slope would be free: x1 and x2 (or y1 and 0) are below p and differ in a limb,
 * whose difference has an inverse; what inverses give adds up to 1.
 *
 * The point added is read at sub 1; the sum overwrites the other at sub 3, one access for both, so
 * that operands may overlap in any way. */
#include "prover/machine/secp.h"

#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/machine/secp_row.h"

/* a b = r modulo p; the last one when doubling only. */
static const uint8_t PRODUCTS[4][3] = {{SECP_SLOPE, SECP_RUN, SECP_RISE},
                                       {SECP_SLOPE, SECP_SLOPE, SECP_SQUARE},
                                       {SECP_SLOPE, SECP_BACK, SECP_DROP},
                                       {SECP_X1, SECP_X1, SECP_Y2}};

/* ---- description */

static struct word number_at(const struct air_x *x, enum prv_secp_number number)
{
    return word_at(x, SECP_NUMBER + 2 * (uint32_t)number);
}

static struct number_row describe_place(const struct air_x *x)
{
    const struct air_x *words = &x[SECP_WORD];
    struct number_row row = {.followed = words[0], .last = words[NUMBER_WORDS - 1]};

    for (uint32_t i = 0; i + 1 < NUMBER_WORDS; i++) {
        air_equal("word after word", air_next(words[i + 1]), words[i]);
        row.followed = i == 0 ? words[0] : x_add(row.followed, words[i]);
    }
    row.on = x_add(row.followed, row.last);
    air_boolean("first word", words[0]);
    air_boolean("one row at a time", row.on);
    return row;
}

static void describe_constants(const struct air_x *x, const struct number_row *row)
{
    air_boolean("double", x[SECP_DOUBLE]);
    air_zero("double is on", x_mul(x[SECP_DOUBLE], x_not(row->on)));
    for (uint32_t i = SECP_DOUBLE; i < SECP_CHECKED; i++)
        air_zero("one call", x_mul(row->followed, x_sub(air_next(x[i]), x[i])));
    for (uint32_t i = SECP_TURNS; i < SECP_CARRY; i++) {
        air_zero("turns stay", x_mul(row->followed, x_sub(air_next(x[i]), x[i])));
        air_zero("two turns at most", x_mul(x[i], x_mul(x_minus(x[i], 1), x_minus(x[i], 2))));
    }
}

static void describe_call(const struct air_x *x, const struct number_row *row)
{
    struct air *air = x[0].air;
    struct air_x call[BUS_TUPLE_MAX] = {x_plus(x[SECP_DOUBLE], TD_CHIP_SECP_ADD), x[SECP_TS],
                                        air_constant(air, 1)};
    struct air_x checked[2] = {air_constant(air, 0), air_constant(air, 0)};

    for (uint32_t i = 0; i < 8; i++) {
        struct air_x limb = x[SECP_POINTER + i];
        call[3 + i] = limb;
        /* Aligned and below 2^30: a limb in each of four rows. */
        if (i < 4)
            checked[i / 2] = x_add(
                checked[i / 2], x_mul(x[SECP_WORD + i], i % 2 == 0 ? x_shift_down(limb, 2) : limb));
    }
    air_say(air, BUS_CALL, x_sub(air_constant(air, 0), x[SECP_WORD]), call, BUS_TUPLE_MAX);
    air_equal("checked limb", x[SECP_CHECKED],
              x_add(checked[0], x_mul(checked[1], x_not(x[SECP_DOUBLE]))));
    say_range(row->on, BUS_U14, x[SECP_CHECKED]);
}

static void describe_memory(const struct air_x *x, const struct number_row *row)
{
    struct air_x offset = x_times(x[SECP_WORD + 1], 4), ts = x[SECP_TS];
    struct air_x adds = x_sub(row->on, x[SECP_DOUBLE]);
    struct air_x to = word_value(word_at(x, SECP_POINTER));
    struct air_x from = word_value(word_at(x, SECP_POINTER + 2));

    for (uint32_t i = 2; i < NUMBER_WORDS; i++)
        offset = x_add(offset, x_times(x[SECP_WORD + i], 4 * i));
    for (uint32_t k = 0; k < 2; k++) {
        struct air_x place = x_plus(offset, 4 * NUMBER_WORDS * k);
        struct word sum = number_at(x, SECP_X3 + k), other = number_at(x, SECP_X2 + k);
        say_access(row->on, SPACE_MEMORY, x_add(to, place), x_plus(ts, 4 + 3), &x[SECP_AT + 2 * k],
                   number_at(x, SECP_X1 + k), sum);
        say_access(adds, SPACE_MEMORY, x_add(from, place), x_plus(ts, 4 + 1),
                   &x[SECP_AT + 4 + 2 * k], other, other);
        say_range(row->on, BUS_U16, sum.lo);
        say_range(row->on, BUS_U16, sum.hi);
    }
}

/* p's word in this row; 0 in unused ones. */
static struct word prime_at(const struct air_x *x, const struct number_row *row)
{
    struct air_x all = x_times(row->on, UINT16_MAX);
    struct air_x less =
        x_add(x_times(x[SECP_WORD], ~SECP_PRIME[0]), x_times(x[SECP_WORD + 1], ~SECP_PRIME[1]));
    return (struct word){x_sub(all, less), all};
}

static void describe_products(const struct air_x *x, const struct number_row *row, struct word p)
{
    struct air_x index = x[SECP_WORD + 1];
    for (uint32_t i = 2; i < NUMBER_WORDS; i++)
        index = x_add(index, x_times(x[SECP_WORD + i], i));
    for (uint32_t k = 0; k < 4; k++) {
        struct word words[4] = {number_at(x, PRODUCTS[k][0]), number_at(x, PRODUCTS[k][1]),
                                number_at(x, PRODUCTS[k][2]), p};
        say_product(k < 3 ? row->on : x[SECP_DOUBLE], x[SECP_TS], air_constant(x[0].air, 4 * k),
                    index, words);
    }
}

static struct air_x count(struct air_x sum, struct air_x x, int times)
{
    return times < 0 ? x_sub(sum, x_times(x, (uint32_t)-times))
                     : x_add(sum, x_times(x, (uint32_t)times));
}

/* A sum's limb, 0 for lo. */
static struct air_x sum_of(const struct air_x *x, uint32_t which, uint32_t limb)
{
    struct air_x adding = air_constant(x[0].air, 0), change = adding;
    for (uint32_t i = 0; i < SECP_NUMBERS; i++) {
        int add = SECP_TIMES[which][0][i], twice = SECP_TIMES[which][1][i];
        adding = count(adding, x[SECP_NUMBER + 2 * i + limb], add);
        change = count(change, x[SECP_NUMBER + 2 * i + limb], twice - add);
    }
    return x_add(adding, x_mul(x[SECP_DOUBLE], change));
}

/* A carry of -1, 0, 1, or the sum of two. */
static struct air_x carry_of(const struct air_x *x, uint32_t first, uint32_t which)
{
    struct air_x carry = x[first + which];
    air_zero("small carry", x_mul(carry, x_mul(x_minus(carry, 1), x_plus(carry, 1))));
    if (which >= SECP_WIDE)
        return carry;
    struct air_x more = x[first + SECP_SUMS + which];
    air_zero("small second carry", x_mul(more, x_mul(x_minus(more, 1), x_plus(more, 1))));
    return x_add(carry, more);
}

static void describe_sum(const struct air_x *x, const struct number_row *row, struct word p,
                         uint32_t which)
{
    struct air_x turns = x[SECP_TURNS + which], carry = carry_of(x, SECP_CARRY, which);
    struct air_x middle = carry_of(x, SECP_MIDDLE, which), out = air_next(x[SECP_CARRY + which]);

    if (which < SECP_WIDE)
        out = x_add(out, air_next(x[SECP_CARRY + SECP_SUMS + which]));
    air_zero("no carry to begin with", x_mul(carry, x_not(x_sub(row->on, x[SECP_WORD]))));
    air_equal("sum, lo", x_sub(x_add(sum_of(x, which, 0), carry), x_mul(turns, p.lo)),
              x_times(middle, 1u << 16));
    air_equal("sum, hi", x_sub(x_add(sum_of(x, which, 1), middle), x_mul(turns, p.hi)),
              x_times(out, 1u << 16));
}

/* x1 and x2, or y1 and 0, differ in a limb. */
static void describe_apart(const struct air_x *x, const struct number_row *row)
{
    struct word x1 = number_at(x, SECP_X1), x2 = number_at(x, SECP_X2);
    struct word y1 = number_at(x, SECP_Y1);
    struct air_x twice = x[SECP_DOUBLE], apart = x[SECP_APART];
    struct air_x lo = x_add(x_sub(x2.lo, x1.lo), x_mul(twice, y1.lo));
    struct air_x hi = x_add(x_sub(x2.hi, x1.hi), x_mul(twice, y1.hi));
    struct air_x shown = x_add(x_mul(lo, x[SECP_INVERSE]), x_mul(hi, x[SECP_INVERSE + 1]));

    air_zero("x2 = x1, lo", x_mul(twice, x_sub(x2.lo, x1.lo)));
    air_zero("x2 = x1, hi", x_mul(twice, x_sub(x2.hi, x1.hi)));
    air_zero("not apart to begin with", x_mul(apart, x_not(x_sub(row->on, x[SECP_WORD]))));
    air_equal("apart in the end", x_add(apart, shown), x_add(air_next(apart), row->last));
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const struct {
        uint16_t first, end;
        const char *name;
    } GROUPS[] = {{SECP_WORD, SECP_DOUBLE, "word"},
                  {SECP_DOUBLE, SECP_TS, "double"},
                  {SECP_TS, SECP_POINTER, "ts"},
                  {SECP_POINTER, SECP_CHECKED, "pointer limb"},
                  {SECP_CHECKED, SECP_AT, "checked limb"},
                  {SECP_AT, SECP_AT + 4, "before, gap"},
                  {SECP_AT + 4, SECP_NUMBER, "other's before, gap"},
                  {SECP_NUMBER, SECP_NUMBER + 12, "coordinate limb"},
                  {SECP_NUMBER + 12, SECP_LESS, "line's limb"},
                  {SECP_LESS, SECP_TURNS, "less"},
                  {SECP_TURNS, SECP_CARRY, "turns"},
                  {SECP_CARRY, SECP_MIDDLE, "carry"},
                  {SECP_MIDDLE, SECP_APART, "middle carry"},
                  {SECP_APART, SECP_INVERSE, "apart"},
                  {SECP_INVERSE, SECP_COLUMNS, "inverse"}};
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name,
                     (uint32_t)(GROUPS[i].end - GROUPS[i].first));
}

void prv_describe_secp(struct air *air)
{
    struct air_x x[SECP_COLUMNS];
    name_columns(air, x);
    struct number_row row = describe_place(x);
    struct word p = prime_at(x, &row);

    describe_constants(x, &row);
    describe_call(x, &row);
    describe_memory(x, &row);
    describe_products(x, &row, p);
    for (uint32_t i = 0; i < SECP_SUMS; i++)
        describe_sum(x, &row, p, i);
    for (uint32_t i = 0; i < SECP_COORDINATES; i++)
        say_less(&row, &x[SECP_LESS + LESS_COLUMNS * i], number_at(x, i), p);
    describe_apart(x, &row);
}

/* ---- recording */

static bool is_below_prime(const uint32_t *a)
{
    for (uint32_t i = NUMBER_WORDS; i-- > 0;) {
        if (a[i] != SECP_PRIME[i])
            return a[i] < SECP_PRIME[i];
    }
    return false;
}

/* Of a carry chain: the number's words, and what is left above them. */
static int64_t add_times(uint32_t *to, const uint32_t *x, int times)
{
    int64_t carry = 0;
    for (uint32_t i = 0; i < NUMBER_WORDS; i++) {
        carry += to[i] + times * (int64_t)x[i];
        to[i] = (uint32_t)carry;
        carry >>= 32;
    }
    return carry;
}

/* The one unknown number of a sum, which counts once there. */
static void solve(struct prv_secp_call *c, uint32_t which, enum prv_secp_number unknown)
{
    const int8_t *times = SECP_TIMES[which][c->doubles];
    uint32_t *out = c->numbers[unknown];
    int64_t over = 0;

    memset(out, 0, 4 * NUMBER_WORDS);
    for (uint32_t i = 0; i < SECP_NUMBERS; i++) {
        if (i != (uint32_t)unknown && times[i] != 0)
            over += add_times(out, c->numbers[i], -times[unknown] * times[i]);
    }
    while (over < 0)
        over += add_times(out, SECP_PRIME, 1);
    while (over > 0 || !is_below_prime(out))
        over += add_times(out, SECP_PRIME, -1);
}

static bool multiply(struct prv_secp_trace *t, struct prv_secp_call *c, uint32_t k)
{
    uint32_t(*n)[NUMBER_WORDS] = c->numbers;
    return prv_mulmod_product(t->products, n[PRODUCTS[k][2]], c->ts, 4 * k, n[PRODUCTS[k][0]],
                              n[PRODUCTS[k][1]], SECP_PRIME);
}

/* Everything that follows from the operands; false when mulmod's table is full. */
static bool work_out(struct prv_secp_trace *t, struct prv_secp_call *c)
{
    uint32_t inverse[NUMBER_WORDS];
    if (c->doubles && !multiply(t, c, 3))
        return false;
    solve(c, 0, SECP_RISE);
    solve(c, 2, SECP_RUN);
    td_secp_field_invert(inverse, c->numbers[SECP_RUN]);
    td_chip_u256_mulmod(c->numbers[SECP_SLOPE], inverse, c->numbers[SECP_RISE], SECP_PRIME);
    if (!multiply(t, c, 0) || !multiply(t, c, 1))
        return false;
    solve(c, 1, SECP_X3);
    solve(c, 3, SECP_BACK);
    if (!multiply(t, c, 2))
        return false;
    solve(c, 4, SECP_Y3);
    return true;
}

/* The operands; false when the emulator is about to refuse them. */
static bool read_points(struct prv_secp_call *c, const struct rv32_machine *m)
{
    static const uint32_t ZERO[NUMBER_WORDS];
    uint32_t(*n)[NUMBER_WORDS] = c->numbers;
    if (!prv_operand(n[SECP_X1], m, c->arguments[0], 2 * NUMBER_WORDS) ||
        !is_below_prime(n[SECP_X1]) || !is_below_prime(n[SECP_Y1]))
        return false;
    if (c->doubles) {
        memcpy(n[SECP_X2], n[SECP_X1], sizeof n[0]);
        return memcmp(n[SECP_Y1], ZERO, sizeof ZERO) != 0;
    }
    return prv_operand(n[SECP_X2], m, c->arguments[1], 2 * NUMBER_WORDS) &&
           is_below_prime(n[SECP_X2]) && is_below_prime(n[SECP_Y2]) &&
           memcmp(n[SECP_X1], n[SECP_X2], sizeof n[0]) != 0;
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_secp_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_secp_trace){.cap = rows_max / NUMBER_WORDS};
    t->products = PRV_CALL_MULMOD.start(rows_max, arena);
    t->calls = td_arena_get(arena, t->cap * sizeof *t->calls, 64);
    return t->products == NULL || t->calls == NULL ? NULL : t;
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_secp_trace *t = trace;
    struct prv_secp_call c = {.ts = ts, .doubles = m->x[17] == TD_CHIP_SECP_DOUBLE};

    if (m->x[17] != TD_CHIP_SECP_ADD && !c.doubles)
        return PRV_CALL_MULMOD.record(t->products, m, ts, rows, touch);
    for (uint32_t i = 0; i < 4; i++)
        c.arguments[i] = m->x[10 + i];
    if (!read_points(&c, m))
        return true;
    if (t->call_count == t->cap || !work_out(t, &c))
        return false;
    if (!c.doubles)
        prv_touch_words(touch, c.before[2], c.arguments[1], 2 * NUMBER_WORDS, ts + 4 + 1);
    prv_touch_words(touch, c.before[0], c.arguments[0], 2 * NUMBER_WORDS, ts + 4 + 3);
    t->calls[t->call_count++] = c;
    return true;
}

/* ---- filling */

struct filling {
    const struct prv_secp_trace *t;
    uint32_t *cells;
    size_t stride;
};

static void fill_call(void *ctx, size_t i)
{
    const struct filling *f = ctx;
    prv_secp_fill(f->cells + NUMBER_WORDS * i, f->stride, &f->t->calls[i]);
}

static void fill(const void *trace, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    struct filling f = {trace, cells, stride};
    if (table == 0)
        PRV_CALL_MULMOD.fill(f.t->products, 0, cells, stride, pool);
    else
        td_pool_run(pool, fill_call, &f, f.t->call_count);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    const struct prv_secp_trace *t = trace;
    return table == 0 ? PRV_CALL_MULMOD.rows(t->products, 0) : NUMBER_WORDS * t->call_count;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_secp_trace *t = trace;
    return table == 0 ? PRV_CALL_MULMOD.records(t->products, 0)
                      : (struct prv_records){t->calls, t->call_count, sizeof *t->calls};
}

const struct call_chip PRV_CALL_SECP = {
    .row_bytes =
        (sizeof(struct prv_mulmod_call) + sizeof(struct prv_secp_call)) / NUMBER_WORDS + 1u,
    .start = start,
    .record = record,
    .rows = rows_of,
    .records = records_of,
    .fill = fill};
