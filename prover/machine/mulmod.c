/* The modular calls: a b = q m + r and r < m.  Where a call adds the product to what it overwrites,
 * r - old stands for r in the equation; where it subtracts, old - r.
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
 * The wide table is the same with twelve words: 48 products, |t_k| < 48 * 255^2 * 257 + 2^14, which
 * is below 0.38 p, and carries in [-2^14, 2^14), so that 2^16 |c| < 0.51 p.  It has no inner rows.
 *
 * `inner` products are another table's: their operands come by PRODUCT, not from memory, and a0's
 * limb is their place in its list.
 *
 * Why eight rows.  In one row the call would have about 940 cells, but 290 columns and 130 in the
 * extension, more than all other tables together, in every proof and every verifier.  Eight rows
 * carry b, m, the sum and u along: 1,900 cells, a transfer has 43 calls, and 148 + 18 columns. With
 * sixteen rows the extension's would be 10, but a segment's products would outgrow the table. */
#include "prover/machine/mulmod.h"

#define CARRY_OFFSET (1u << 13)

/* What a row knows of its place. */
struct place {
    uint32_t words;        /* of a number */
    struct air_x word;     /* 1 in the rows that have a word */
    struct air_x on;       /* 1 in these and in those for the quotient */
    struct air_x followed; /* by another word */
    struct air_x goes_on;  /* by another row of the same call */
};

static struct place describe_place(const struct air_x *x, uint32_t count)
{
    const struct air_x *words = &x[MULMOD_WORD];
    struct air_x more = x[MULMOD_MORE], next_more = air_next(more), last = words[count - 1];
    struct place p = {.words = count, .word = last, .followed = words[0]};

    for (uint32_t i = 0; i + 1 < count; i++) {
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
    if (p->words != MULMOD_WORDS) {
        air_zero("no inner rows", inner);
        air_zero("no first inner row", x[MULMOD_FIRST_INNER]);
        return;
    }
    air_boolean("inner", inner);
    air_zero("inner rows have a word", x_mul(inner, x_not(p->word)));
    air_zero("inner together", x_mul(p->followed, x_sub(air_next(inner), inner)));
    air_equal("first inner", x[MULMOD_FIRST_INNER], x_mul(inner, x[MULMOD_WORD]));
}

static void describe_kind(const struct air_x *x, const struct place *p)
{
    struct air_x keeps = x[MULMOD_KEEPS], subtracts = x[MULMOD_SUBTRACTS];
    air_boolean("keeps", keeps);
    air_boolean("subtracts", subtracts);
    air_zero("keeps a word of memory", x_mul(keeps, x_not(x_sub(p->word, x[MULMOD_INNER]))));
    air_zero("subtracts from what it keeps", x_mul(subtracts, x_not(keeps)));
    air_zero("keeps together", x_mul(p->followed, x_sub(air_next(keeps), keeps)));
    air_zero("subtracts together", x_mul(p->followed, x_sub(air_next(subtracts), subtracts)));
}

/* What all rows of a call have in common. */
static void describe_constants(const struct air_x *x, const struct place *p)
{
    for (uint32_t i = MULMOD_TS; i < MULMOD_CHECKED; i++)
        air_zero("one call", x_mul(p->goes_on, x_sub(air_next(x[i]), x[i])));
    for (uint32_t i = MULMOD_B_OF(p->words); i < MULMOD_SUM_OF(p->words); i++)
        air_zero("b and m stay", x_mul(p->goes_on, x_sub(air_next(x[i]), x[i])));
}

static struct word word_of_bytes(const struct air_x *b)
{
    return (struct word){x_add(b[0], x_times(b[1], 1u << 8)), x_add(b[2], x_times(b[3], 1u << 8))};
}

/* This row's word of b or m, byte by byte. */
static void describe_choice(const struct air_x *x, uint32_t words, uint32_t chosen, uint32_t all)
{
    for (uint32_t byte = 0; byte < 4; byte++) {
        struct air_x sum = air_constant(x[0].air, 0);
        for (uint32_t i = 0; i < words; i++)
            sum = x_add(sum, x_mul(x[MULMOD_WORD + i], x[all + 4 * i + byte]));
        air_equal("word of the row", x[chosen + byte], sum);
    }
}

static void describe_call(const struct air_x *x, const struct place *p)
{
    struct air *air = x[0].air;
    const uint32_t sets = p->words == MULMOD_WORDS ? TD_CHIP_U256_MULMOD : TD_CHIP_U384_MULMOD;
    const uint32_t adds = p->words == MULMOD_WORDS ? TD_CHIP_U256_MULADD : TD_CHIP_U384_MULADD;
    _Static_assert(TD_CHIP_U256_MULSUB == TD_CHIP_U256_MULADD + 1 &&
                       TD_CHIP_U384_MULSUB == TD_CHIP_U384_MULADD + 1,
                   "a subtraction follows its addition");
    struct air_x number = x_add(x_times(x[MULMOD_KEEPS], adds - sets), x[MULMOD_SUBTRACTS]);
    struct air_x call[BUS_TUPLE_MAX] = {x_plus(number, sets), x[MULMOD_TS], air_constant(air, 1)};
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

    for (uint32_t i = 2; i < p->words; i++)
        index = x_add(index, x_times(x[MULMOD_WORD + i], i));
    for (uint32_t k = 0; k < 4; k++) {
        struct word pointer = word_at(x, MULMOD_POINTER + 2u * MULMOD_ARGUMENT(k));
        struct word before = k == MULMOD_OF_OUT ? word_at(x, MULMOD_OLD) : now[k];
        say_access(x_sub(p->word, inner), SPACE_MEMORY,
                   x_add(word_value(pointer), x_times(index, 4)), x_plus(x[MULMOD_TS], 4 + k),
                   &x[MULMOD_AT + 2 * k], before, now[k]);
    }
    if (p->words == MULMOD_WORDS)
        say_product(x_sub(air_constant(x[0].air, 0), inner), x[MULMOD_TS], x[MULMOD_POINTER], index,
                    (struct word[]){now[MULMOD_OF_A], now[MULMOD_OF_B], now[MULMOD_OF_OUT],
                                    now[MULMOD_OF_M]});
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
static struct air_x total(const struct air_x *x, uint32_t words, uint32_t k)
{
    struct air_x sum = k < 2 * words ? x[MULMOD_SUM_OF(words) + k] : air_constant(x[0].air, 0);
    for (uint32_t byte = 2 * k; byte < 2 * k + 2; byte++) {
        for (uint32_t i = 0; i < 4; i++) {
            if (byte < i || byte - i >= 4 * words)
                continue;
            struct air_x ab = x_mul(x[MULMOD_A + i], x[MULMOD_B_OF(words) + byte - i]);
            struct air_x qm = x_mul(x[MULMOD_Q + i], x[MULMOD_M_OF(words) + byte - i]);
            sum = x_add(sum, x_times(x_sub(ab, qm), byte % 2 == 0 ? 1 : 1u << 8));
        }
    }
    return sum;
}

static void say_carry(const struct place *p, struct air_x carry)
{
    if (p->words == MULMOD_WORDS) {
        say_range(p->on, BUS_U14, x_plus(carry, CARRY_OFFSET));
        return;
    }
    say_range(p->on, BUS_U16, x_plus(carry, 2 * CARRY_OFFSET));
    say_range(p->on, BUS_U16, x_plus(carry, 6 * CARRY_OFFSET));
}

/* A limb of r, r - old or old - r. */
static struct air_x leaving(const struct air_x *x, uint32_t limb)
{
    struct air_x r = x[MULMOD_R + limb], old = x[MULMOD_OLD + limb];
    return x_add(x_sub(r, x_mul(x[MULMOD_KEEPS], old)),
                 x_mul(x[MULMOD_SUBTRACTS], x_times(x_sub(old, r), 2)));
}

static void describe_sum(const struct air_x *x, const struct place *p)
{
    const uint32_t words = p->words, upper = MULMOD_UPPER_OF(words);
    const struct air_x *carry = &x[MULMOD_CARRY], *later = &x[MULMOD_LATER_OF(words)];
    struct air_x ends = x_sub(p->on, p->goes_on);

    air_equal("low limb is r's", total(x, words, 0),
              x_add(leaving(x, 0), x_times(carry[0], 1u << 16)));
    air_equal("high limb is r's", x_add(total(x, words, 1), carry[0]),
              x_add(leaving(x, 1), x_times(carry[1], 1u << 16)));
    for (uint32_t k = 0; k < 2 * words; k++) {
        struct air_x left = total(x, words, k + 2), end;
        if (k == 0)
            left = x_add(left, carry[1]);
        air_equal("sum goes on", air_next(x[MULMOD_SUM_OF(words) + k]), x_mul(p->goes_on, left));
        end = k == 0 ? left : x_add(left, later[k - 1]);
        if (k < upper)
            end = x_sub(end, x_times(later[k], 1u << 16));
        air_zero("sum ends at zero", x_mul(ends, end));
    }
    for (uint32_t i = 0; i < upper; i++)
        air_zero("carries circle",
                 x_mul(p->goes_on, x_sub(air_next(later[i]), later[(i + 2) % upper])));
    for (uint32_t i = 0; i < 2; i++) {
        say_carry(p, carry[i]);
        say_carry(p, later[i]);
    }
}

static void name_columns(struct air *air, struct air_x *x, uint32_t words)
{
    const struct {
        uint32_t first, end;
        const char *name;
    } GROUPS[] = {{MULMOD_MORE, MULMOD_INNER, "more"},
                  {MULMOD_INNER, MULMOD_FIRST_INNER, "inner"},
                  {MULMOD_FIRST_INNER, MULMOD_KEEPS, "first inner"},
                  {MULMOD_KEEPS, MULMOD_SUBTRACTS, "keeps"},
                  {MULMOD_SUBTRACTS, MULMOD_TS, "subtracts"},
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
                  {MULMOD_DISTANCE, MULMOD_WORD, "distance"},
                  {MULMOD_WORD, MULMOD_B_OF(words), "word"},
                  {MULMOD_B_OF(words), MULMOD_M_OF(words), "b byte"},
                  {MULMOD_M_OF(words), MULMOD_SUM_OF(words), "m byte"},
                  {MULMOD_SUM_OF(words), MULMOD_LATER_OF(words), "sum"},
                  {MULMOD_LATER_OF(words), MULMOD_COLUMNS_OF(words), "later carry"}};
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name, GROUPS[i].end - GROUPS[i].first);
}

static void describe(struct air *air, uint32_t words)
{
    struct air_x x[MULMOD_COLUMNS_OF(MULMOD_WIDE_WORDS)];
    name_columns(air, x, words);
    struct place p = describe_place(x, words);

    describe_inner(x, &p);
    describe_kind(x, &p);
    describe_constants(x, &p);
    describe_choice(x, words, MULMOD_B_WORD, MULMOD_B_OF(words));
    describe_choice(x, words, MULMOD_M_WORD, MULMOD_M_OF(words));
    describe_call(x, &p);
    describe_memory(x, &p);
    describe_sum(x, &p);
    const struct number_row row = {p.word, p.followed, x[MULMOD_WORD + words - 1]};
    say_less(&row, &x[MULMOD_EQUAL], word_at(x, MULMOD_R), word_of_bytes(&x[MULMOD_M_WORD]));
}

void prv_describe_mulmod(struct air *air)
{
    describe(air, MULMOD_WORDS);
}

void prv_describe_mulmod_wide(struct air *air)
{
    describe(air, MULMOD_WIDE_WORDS);
}
