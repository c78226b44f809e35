/* u256_mulmod: a b = q m + r and r < m.
 *
 * A call takes eight rows, one for each word of its operands, lowest first.  Row i adds a_i b - q_i
 * m to a running sum, takes r_i off, and shifts the sum down by one word, which must be zero by
 * then:
 *
 *     sum = 0      2^32 sum' = sum + a_i b - q_i m - r_i      sum = 0 after the last row
 *
 * The sum is sixteen columns of weight 2^(16 k), neither normalised nor range-checked: each holds
 * what the products left there, which is small by itself.  Only what leaves at the bottom carries:
 *
 *     t_0 - r_lo = 2^16 c_0        t_1 + c_0 - r_hi = 2^16 c_1        sum'_k = t_(k + 2), + c_1 at
 * 0
 *
 * and after the last row the columns together are zero: sum'_k + u_k = 2^16 u_(k + 1), where the
 * fifteen carries u have circled through the rows before, two of them range-checked in each.
 *
 * Where a quotient is longer than eight words (a or b above m), `more` rows follow, without memory,
 * one for each further word of q.
 *
 * Nothing wraps.  To a column of weight 2^(16 k) belong at most 32 products of bytes of weight
 * 2^(16 k) and as many of weight 2^(16 k + 8): |t_k| <= 32 * 255^2 * 257 + 2^13 < 2^29, a and q
 * having opposite signs.  A carry c is in [-2^13, 2^13), so that |t + c - r - 2^16 c'| < 2^29 +
 * 2^29
 * + 2^17 < p: zero in the field is zero.  An honest carry is at most |t| / 2^16 + 2 < 2^13.
 *
 * `inner` products are another table's: their operands come by PRODUCT, not from memory, and a0's
 * limb is their place in its list.
 *
 * Why eight rows.  In one row the call would have about 940 cells, but 290 columns and 130 in the
 * extension, more than all other tables together, in every proof and every verifier.  Eight rows
 * carry b, m, the sum and u along: 1,900 cells, a transfer has 43 calls, and 148 + 18 columns. With
 * sixteen rows the extension's would be 10, but a segment's products would outgrow the table. */
#include "prover/machine/mulmod.h"

#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/machine/mulmod_row.h"

#define CARRY_OFFSET (1u << 13)

/* Register of each operand, a0 = 0. */
static const uint8_t ARGUMENT[4] = {1, 2, 3, 0};

/* What a row knows of its place. */
struct place {
    struct air_x word;     /* 1 in the first eight rows */
    struct air_x on;       /* 1 in these and in those for the quotient */
    struct air_x followed; /* by another word */
    struct air_x goes_on;  /* by another row of the same call */
};

static struct place describe_place(const struct air_x *x)
{
    const struct air_x *words = &x[MULMOD_WORD];
    struct air_x more = x[MULMOD_MORE], next_more = air_next(more), last = words[MULMOD_WORDS - 1];
    struct place p = {.word = last, .followed = words[0]};

    for (uint32_t i = 0; i + 1 < MULMOD_WORDS; i++) {
        air_equal("word after word", air_next(words[i + 1]), words[i]);
        p.word = x_add(p.word, words[i]);
        p.followed = i == 0 ? words[0] : x_add(p.followed, words[i]);
    }
    p.on = x_add(p.word, more);
    p.goes_on = x_add(p.followed, next_more);
    air_boolean("first word", words[0]);
    air_boolean("more", more);
    air_boolean("one row at a time", p.on);
    air_zero("more after the last", x_mul(next_more, x_sub(x_not(last), more)));
    return p;
}

/* Who asks: an ecall, or another table. */
static void describe_inner(const struct air_x *x, const struct place *p)
{
    struct air_x inner = x[MULMOD_INNER];
    air_boolean("inner", inner);
    air_zero("inner rows have a word", x_mul(inner, x_not(p->word)));
    air_zero("inner together", x_mul(p->followed, x_sub(air_next(inner), inner)));
    air_equal("first inner", x[MULMOD_FIRST_INNER], x_mul(inner, x[MULMOD_WORD]));
}

/* What all rows of a call have in common. */
static void describe_constants(const struct air_x *x, const struct place *p)
{
    for (uint32_t i = MULMOD_TS; i < MULMOD_CHECKED; i++)
        air_zero("one call", x_mul(p->goes_on, x_sub(air_next(x[i]), x[i])));
    for (uint32_t i = MULMOD_B; i < MULMOD_SUM; i++)
        air_zero("b and m stay", x_mul(p->goes_on, x_sub(air_next(x[i]), x[i])));
}

static struct word word_of_bytes(const struct air_x *b)
{
    return (struct word){x_add(b[0], x_times(b[1], 1u << 8)), x_add(b[2], x_times(b[3], 1u << 8))};
}

/* This row's word of b or m, byte by byte. */
static void describe_choice(const struct air_x *x, uint32_t chosen, uint32_t all)
{
    for (uint32_t byte = 0; byte < 4; byte++) {
        struct air_x sum = air_constant(x[0].air, 0);
        for (uint32_t i = 0; i < MULMOD_WORDS; i++)
            sum = x_add(sum, x_mul(x[MULMOD_WORD + i], x[all + 4 * i + byte]));
        air_equal("word of the row", x[chosen + byte], sum);
    }
}

static void describe_call(const struct air_x *x, const struct place *p)
{
    struct air *air = x[0].air;
    struct air_x call[BUS_TUPLE_MAX] = {air_constant(air, TD_CHIP_U256_MULMOD), x[MULMOD_TS],
                                        air_constant(air, 1)};
    struct air_x checked = air_constant(air, 0);

    for (uint32_t i = 0; i < 8; i++) {
        struct air_x limb = x[MULMOD_POINTER + i];
        call[3 + i] = limb;
        /* Aligned and below 2^30: a limb in each row. */
        checked =
            x_add(checked, x_mul(x[MULMOD_WORD + i], i % 2 == 0 ? x_shift_down(limb, 2) : limb));
    }
    air_say(air, BUS_CALL, x_sub(x[MULMOD_FIRST_INNER], x[MULMOD_WORD]), call, BUS_TUPLE_MAX);
    air_equal("checked limb", x[MULMOD_CHECKED], checked);
    say_range(p->word, BUS_U14, x[MULMOD_CHECKED]);
}

void say_product(struct air_x on, struct air_x ts, struct air_x place, struct air_x index,
                 const struct word words[4])
{
    struct air_x tuple[BUS_TUPLE_MAX] = {ts, place, index};
    for (uint32_t i = 0; i < 4; i++) {
        tuple[3 + 2 * i] = words[i].lo;
        tuple[4 + 2 * i] = words[i].hi;
    }
    air_say(on.air, BUS_PRODUCT, on, tuple, BUS_TUPLE_MAX);
}

static void describe_memory(const struct air_x *x, const struct place *p)
{
    struct word now[4] = {word_of_bytes(&x[MULMOD_A]), word_of_bytes(&x[MULMOD_B_WORD]),
                          word_of_bytes(&x[MULMOD_M_WORD]), word_at(x, MULMOD_R)};
    struct air_x index = x[MULMOD_WORD + 1], inner = x[MULMOD_INNER];

    for (uint32_t i = 2; i < MULMOD_WORDS; i++)
        index = x_add(index, x_times(x[MULMOD_WORD + i], i));
    for (uint32_t k = 0; k < 4; k++) {
        struct word pointer = word_at(x, MULMOD_POINTER + 2u * ARGUMENT[k]);
        struct word before = k == MULMOD_OF_OUT ? word_at(x, MULMOD_OLD) : now[k];
        say_access(x_sub(p->word, inner), SPACE_MEMORY,
                   x_add(word_value(pointer), x_times(index, 4)), x_plus(x[MULMOD_TS], 4 + k),
                   &x[MULMOD_AT + 2 * k], before, now[k]);
    }
    say_product(
        x_sub(air_constant(x[0].air, 0), inner), x[MULMOD_TS], x[MULMOD_POINTER], index,
        (struct word[]){now[MULMOD_OF_A], now[MULMOD_OF_B], now[MULMOD_OF_OUT], now[MULMOD_OF_M]});
    for (uint32_t i = 0; i < 4; i += 2) {
        say_pair(p->word, x[MULMOD_A + i], x[MULMOD_A + i + 1]);
        say_pair(p->word, x[MULMOD_B_WORD + i], x[MULMOD_B_WORD + i + 1]);
        say_pair(p->word, x[MULMOD_M_WORD + i], x[MULMOD_M_WORD + i + 1]);
        say_pair(p->on, x[MULMOD_Q + i], x[MULMOD_Q + i + 1]);
        say_range(p->word, BUS_U16, x[MULMOD_R + i / 2]);
    }
    for (uint32_t i = 0; i < 4; i++)
        air_zero("a has eight words", x_mul(x[MULMOD_MORE], x[MULMOD_A + i]));
    air_zero("r has eight words, lo", x_mul(x[MULMOD_MORE], x[MULMOD_R]));
    air_zero("r has eight words, hi", x_mul(x[MULMOD_MORE], x[MULMOD_R + 1]));
}

/* t_k: the sum before the row, and the row's products of weight 2^(16 k) and 2^(16 k + 8). */
static struct air_x total(const struct air_x *x, uint32_t k)
{
    struct air_x sum = k < SUM_LIMBS ? x[MULMOD_SUM + k] : air_constant(x[0].air, 0);
    for (uint32_t byte = 2 * k; byte < 2 * k + 2; byte++) {
        for (uint32_t i = 0; i < 4; i++) {
            if (byte < i || byte - i >= 4 * MULMOD_WORDS)
                continue;
            struct air_x ab = x_mul(x[MULMOD_A + i], x[MULMOD_B + byte - i]);
            struct air_x qm = x_mul(x[MULMOD_Q + i], x[MULMOD_M + byte - i]);
            sum = x_add(sum, x_times(x_sub(ab, qm), byte % 2 == 0 ? 1 : 1u << 8));
        }
    }
    return sum;
}

static void say_carry(struct air_x on, struct air_x carry)
{
    say_range(on, BUS_U14, x_plus(carry, CARRY_OFFSET));
}

static void describe_sum(const struct air_x *x, const struct place *p)
{
    const struct air_x *carry = &x[MULMOD_CARRY], *later = &x[MULMOD_LATER];
    struct air_x ends = x_sub(p->on, p->goes_on);

    air_equal("low limb is r's", total(x, 0), x_add(x[MULMOD_R], x_times(carry[0], 1u << 16)));
    air_equal("high limb is r's", x_add(total(x, 1), carry[0]),
              x_add(x[MULMOD_R + 1], x_times(carry[1], 1u << 16)));
    for (uint32_t k = 0; k < SUM_LIMBS; k++) {
        struct air_x left = total(x, k + 2), end;
        if (k == 0)
            left = x_add(left, carry[1]);
        air_equal("sum goes on", air_next(x[MULMOD_SUM + k]), x_mul(p->goes_on, left));
        end = k == 0 ? left : x_add(left, later[k - 1]);
        if (k < MULMOD_UPPER)
            end = x_sub(end, x_times(later[k], 1u << 16));
        air_zero("sum ends at zero", x_mul(ends, end));
    }
    for (uint32_t i = 0; i < MULMOD_UPPER; i++)
        air_zero("carries circle",
                 x_mul(p->goes_on, x_sub(air_next(later[i]), later[(i + 2) % MULMOD_UPPER])));
    for (uint32_t i = 0; i < 2; i++) {
        say_carry(p->on, carry[i]);
        say_carry(p->on, later[i]);
    }
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const struct {
        uint16_t first, end;
        const char *name;
    } GROUPS[] = {{MULMOD_WORD, MULMOD_MORE, "word"},
                  {MULMOD_MORE, MULMOD_INNER, "more"},
                  {MULMOD_INNER, MULMOD_FIRST_INNER, "inner"},
                  {MULMOD_FIRST_INNER, MULMOD_TS, "first inner"},
                  {MULMOD_TS, MULMOD_POINTER, "ts"},
                  {MULMOD_POINTER, MULMOD_CHECKED, "pointer limb"},
                  {MULMOD_CHECKED, MULMOD_AT, "checked limb"},
                  {MULMOD_AT, MULMOD_A, "before, gap"},
                  {MULMOD_A, MULMOD_Q, "a byte"},
                  {MULMOD_Q, MULMOD_B_WORD, "q byte"},
                  {MULMOD_B_WORD, MULMOD_M_WORD, "b's word, byte"},
                  {MULMOD_M_WORD, MULMOD_R, "m's word, byte"},
                  {MULMOD_R, MULMOD_OLD, "r limb"},
                  {MULMOD_OLD, MULMOD_CARRY, "old limb"},
                  {MULMOD_CARRY, MULMOD_EQUAL, "carry"},
                  {MULMOD_EQUAL, MULMOD_LESS, "equal above"},
                  {MULMOD_LESS, MULMOD_DISTANCE, "less in limb"},
                  {MULMOD_DISTANCE, MULMOD_B, "distance"},
                  {MULMOD_B, MULMOD_M, "b byte"},
                  {MULMOD_M, MULMOD_SUM, "m byte"},
                  {MULMOD_SUM, MULMOD_LATER, "sum"},
                  {MULMOD_LATER, MULMOD_COLUMNS, "later carry"}};
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name,
                     (uint32_t)(GROUPS[i].end - GROUPS[i].first));
}

void prv_describe_mulmod(struct air *air)
{
    struct air_x x[MULMOD_COLUMNS];
    name_columns(air, x);
    struct place p = describe_place(x);

    describe_inner(x, &p);
    describe_constants(x, &p);
    describe_choice(x, MULMOD_B_WORD, MULMOD_B);
    describe_choice(x, MULMOD_M_WORD, MULMOD_M);
    describe_call(x, &p);
    describe_memory(x, &p);
    describe_sum(x, &p);
    const struct number_row row = {p.word, p.followed, x[MULMOD_WORD + MULMOD_WORDS - 1]};
    say_less(&row, &x[MULMOD_EQUAL], word_at(x, MULMOD_R), word_of_bytes(&x[MULMOD_M_WORD]));
}

/* ---- recording */

static void multiply(uint32_t out[2 * MULMOD_WORDS], const uint32_t *a, const uint32_t *b)
{
    memset(out, 0, 2 * MULMOD_WORDS * sizeof *out);
    for (uint32_t i = 0; i < MULMOD_WORDS; i++) {
        uint64_t carry = 0;
        for (uint32_t k = 0; k < MULMOD_WORDS; k++) {
            carry += (uint64_t)a[i] * b[k] + out[i + k];
            out[i + k] = (uint32_t)carry;
            carry >>= 32;
        }
        out[i + MULMOD_WORDS] = (uint32_t)carry;
    }
}

/* from -= times m, modulo 2^(32 count) */
static void subtract(uint32_t *from, uint32_t count, const uint32_t m[MULMOD_WORDS], uint32_t times)
{
    uint64_t owed = 0;
    for (uint32_t i = 0; i < count; i++) {
        owed += i < MULMOD_WORDS ? (uint64_t)times * m[i] : 0;
        uint32_t low = (uint32_t)owed;
        owed = (owed >> 32) + (from[i] < low);
        from[i] -= low;
    }
}

static void halve(uint32_t *words, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        words[i] = words[i] >> 1 | (i + 1 < count ? words[i + 1] << 31 : 0);
}

/* Less its remainder, the product is a multiple of m != 0, and is divided from the lowest word up.
 * Source: Jebelean, "An algorithm for exact division" (1993). */
static void divide(struct prv_mulmod_call *c)
{
    const uint32_t *a = c->words[MULMOD_OF_A], *b = c->words[MULMOD_OF_B];
    uint32_t product[2 * MULMOD_WORDS], m[MULMOD_WORDS], inverse = 1;

    memcpy(m, c->words[MULMOD_OF_M], sizeof m);
    td_chip_u256_mulmod(c->remainder, a, b, m);
    multiply(product, a, b);
    subtract(product, 2 * MULMOD_WORDS, c->remainder, 1);
    while (m[0] % 2 == 0) {
        halve(m, MULMOD_WORDS);
        halve(product, 2 * MULMOD_WORDS);
    }
    for (uint32_t bits = 1; bits < 32; bits *= 2) /* Newton's, for 1 / m modulo 2^32 */
        inverse *= 2 - m[0] * inverse;
    for (uint32_t i = 0; i < 2 * MULMOD_WORDS; i++) {
        c->quotient[i] = product[i] * inverse;
        subtract(product + i, 2 * MULMOD_WORDS - i, m, c->quotient[i]);
    }
    c->rows = MULMOD_WORDS;
    for (uint32_t i = MULMOD_WORDS; i < 2 * MULMOD_WORDS; i++)
        c->rows = c->quotient[i] != 0 ? i + 1 : c->rows;
}

/* The operands of the call that m is about to run; false when the emulator will refuse them. */
static bool read_operands(struct prv_mulmod_call *c, const struct rv32_machine *m)
{
    static const uint32_t ZERO[MULMOD_WORDS];
    for (uint32_t i = 0; i < 4; i++)
        c->arguments[i] = m->x[10 + i];
    for (uint32_t k = 0; k < 4; k++) {
        if (!prv_operand(c->words[k], m, c->arguments[ARGUMENT[k]], MULMOD_WORDS))
            return false;
    }
    return memcmp(c->words[MULMOD_OF_M], ZERO, sizeof ZERO) != 0;
}

uint32_t prv_mulmod_rows(const struct rv32_machine *m)
{
    struct prv_mulmod_call c;
    if (!read_operands(&c, m))
        return 0;
    /* With a factor below the modulus, the quotient is below the other one. */
    uint32_t top = c.words[MULMOD_OF_M][MULMOD_WORDS - 1];
    if (c.words[MULMOD_OF_A][MULMOD_WORDS - 1] < top ||
        c.words[MULMOD_OF_B][MULMOD_WORDS - 1] < top)
        return MULMOD_WORDS;
    divide(&c);
    return c.rows;
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_mulmod_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_mulmod_trace){.cap = rows_max};
    t->calls = td_arena_get(arena, rows_max / MULMOD_WORDS * sizeof *t->calls, 64);
    return t->calls == NULL ? NULL : t;
}

/* Work it out and keep it; false when the table is full. */
static bool add(struct prv_mulmod_trace *t, struct prv_mulmod_call *c)
{
    divide(c);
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

    if (!read_operands(&c, m))
        return true;
    for (uint32_t k = 0; k < 4; k++)
        prv_touch_words(touch, c.before[k], c.arguments[ARGUMENT[k]], MULMOD_WORDS, ts + 4 + k);
    return add(t, &c);
}

bool prv_mulmod_product(struct prv_mulmod_trace *t, uint32_t r[MULMOD_WORDS], uint32_t ts,
                        uint32_t place, const uint32_t a[MULMOD_WORDS],
                        const uint32_t b[MULMOD_WORDS], const uint32_t m[MULMOD_WORDS])
{
    struct prv_mulmod_call c = {.ts = ts, .is_inner = true, .arguments = {place}};
    memcpy(c.words[MULMOD_OF_A], a, sizeof c.words[0]);
    memcpy(c.words[MULMOD_OF_B], b, sizeof c.words[0]);
    memcpy(c.words[MULMOD_OF_M], m, sizeof c.words[0]);
    if (!add(t, &c))
        return false;
    memcpy(r, c.remainder, sizeof c.remainder);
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
    prv_mulmod_fill(f->cells, f->stride, &f->t->calls[i]);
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
                                              sizeof(struct prv_mulmod_call) / MULMOD_WORDS,
                                          .start = start,
                                          .record = record,
                                          .rows = rows_of,
                                          .records = records_of,
                                          .fill = fill};
