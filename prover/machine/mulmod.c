/* The modular calls, each in one row:  a b = q m + r  and  r < m.
 *
 * Where a call adds the product to what it overwrites, r - old stands for r in the equation; where
 * it subtracts, old - r.  A division writes the lower half of q in place of r.  The quotient is a
 * witness of the row; it has twice the length of m, so any a and b will do.
 *
 * Soundness, for numbers of n bytes (32 or 48):
 *
 * 1. Bytes of a, b, m and q and limbs of r are range-checked here; limbs of old come from MEM.
 * 2. Let t_k be the terms of a b - q m - r of weight 2^(16 k), with those of weight 2^(16 k + 8)
 *    times 2^8.  The row states  t_k + c_(k - 1) = 2^16 c_k  for k < n, with no carry into the
 *    first limb and none out of the last.  The terms of q m beyond are not negative, and their sum,
 *    below 2^27, is stated to be 0.  If all this holds in the integers, so does the equation.
 * 3. Nothing wraps in the field.  Where a limb has at most 32 products of either weight, |t_k| <=
 *    32 * 255^2 * 257 + 2^17 < 2^29 and its carry is checked to lie in [-2^13, 2^13).  The upper
 *    limbs of the wide table have up to 48, |t_k| < 0.38 p, and carries in [-2^14, 2^14).  Either
 *    way |t_k + c_(k - 1) - 2^16 c_k| < 0.89 p, and honest carries are in range.
 * 4. r < m: exactly one limb is marked; there m - r - 1 has 16 bits, and all limbs above are equal.
 *    That fails for m = 0, which needs the flag `wraps` instead; the flag in turn needs m = 0.  The
 *    modulus is then 2^(8 n), above any r.  So q and r are unique.
 * 5. Operands are read at subs 0 to 2 and the result is written at sub 3: they may overlap. */
#include "prover/machine/mulmod.h"

#define LIMBS_MAX (2 * MULMOD_WIDE_WORDS)
#define SHORT_CARRY_TERMS 32u

static void describe_call(const struct air_x *x, uint32_t words)
{
    const bool narrow = words == MULMOD_WORDS;
    const uint32_t sets = narrow ? TD_CHIP_U256_MULMOD : TD_CHIP_U384_MULMOD;
    const uint32_t adds = narrow ? TD_CHIP_U256_MULADD : TD_CHIP_U384_MULADD;
    _Static_assert(TD_CHIP_U256_MULSUB == TD_CHIP_U256_MULADD + 1 &&
                       TD_CHIP_U384_MULSUB == TD_CHIP_U384_MULADD + 1,
                   "a subtraction follows its addition");
    struct air_x on = x[MULMOD_ON], keeps = x[MULMOD_KEEPS], subtracts = x[MULMOD_SUBTRACTS];
    struct air_x zero = air_constant(on.air, 0), divides = narrow ? x[MULMOD_DIVIDES(words)] : zero;
    struct air_x number = x_add(x_add(x_times(keeps, adds - sets), subtracts),
                                x_times(divides, TD_CHIP_U256_MULDIV - sets));
    struct air_x call[BUS_TUPLE_MAX] = {x_plus(number, sets), x[MULMOD_TS],
                                        air_constant(on.air, 1)};

    air_boolean("on", on);
    air_boolean("keeps", keeps);
    air_boolean("subtracts", subtracts);
    air_zero("subtracts from the kept", x_mul(subtracts, x_not(keeps)));
    if (narrow) {
        air_boolean("divides", divides);
        air_zero("a division keeps none", x_mul(divides, keeps));
    }
    for (uint32_t i = 0; i < 8; i++)
        call[3 + i] = x[MULMOD_POINTER + i];
    air_say(on.air, BUS_CALL, x_sub(zero, on), call, BUS_TUPLE_MAX);
    for (uint32_t i = 0; i < 8; i += 2)
        say_pointer(on, word_at(x, MULMOD_POINTER + i));
}

/* The limbs that are written: r's, or q's in a division. */
static const struct air_x *describe_result(const struct air_x *x, uint32_t words)
{
    const struct air_x *r = &x[MULMOD_R(words)], *out = &x[MULMOD_OUT(words)];
    struct air_x q[LIMBS_MAX];
    if (words != MULMOD_WORDS)
        return r;
    x_limbs_of_bytes(q, &x[MULMOD_Q(words)], 2 * words);
    for (uint32_t k = 0; k < 2 * words; k++)
        air_equal("result", out[k],
                  x_add(r[k], x_mul(x[MULMOD_DIVIDES(words)], x_sub(q[k], r[k]))));
    return out;
}

static void describe_memory(const struct air_x *x, uint32_t words)
{
    const struct air_x *result = describe_result(x, words);
    struct air_x on = x[MULMOD_ON], read[LIMBS_MAX];

    say_bytes(on, &x[MULMOD_A(words)], MULMOD_R(words) - MULMOD_A(words));
    say_limbs(on, &x[MULMOD_R(words)], 2 * words);
    for (uint32_t k = 0; k < 4; k++) {
        const bool writes = k == MULMOD_OF_OUT;
        if (!writes)
            x_limbs_of_bytes(read, &x[MULMOD_A(words) + 4 * words * k], 2 * words);
        say_number(on, word_value(word_at(x, MULMOD_POINTER + 2 * MULMOD_ARGUMENT(k))),
                   x_plus(x[MULMOD_TS], 4 + k), &x[MULMOD_AT + 2 * words * k],
                   writes ? &x[MULMOD_OLD(words)] : read, writes ? result : read, words);
    }
}

/* terms[j], j < 8 words: those of a b - q m of weight 2^(8 j). */
static void describe_terms(struct air_x *terms, const struct air_x *x, uint32_t words)
{
    const uint32_t n = 4 * words;
    const struct air_x *q = &x[MULMOD_Q(words)], *m = &x[MULMOD_M(words)];
    struct air_x wraps = x[MULMOD_WRAPS], zero = air_constant(wraps.air, 0);
    struct air_x low[2 * NUMBER_BYTES_MAX], beyond = zero, top_of_m = wraps;

    x_convolve(terms, &x[MULMOD_A(words)], &x[MULMOD_B(words)], n);
    x_convolve(low, q, m, n);
    terms[2 * n - 1] = zero;
    for (uint32_t j = 0; j < 2 * n - 1; j++)
        terms[j] = x_sub(terms[j], low[j]);
    for (uint32_t i = 0; i < n; i++) {
        terms[n + i] = x_sub(terms[n + i], x_mul(wraps, q[i]));
        for (uint32_t j = 0; j <= i; j++)
            terms[n + i] = x_sub(terms[n + i], x_mul(q[n + j], m[i - j]));
        beyond = x_add(beyond, x_mul(q[n + i], top_of_m));
        top_of_m = x_add(top_of_m, m[n - 1 - i]);
    }
    air_zero("q m is too long", beyond);
    air_zero("only 0 wraps", x_mul(wraps, x_sub(top_of_m, wraps)));
}

/* The carry out of limb k. */
static void say_carry(struct air_x on, struct air_x carry, uint32_t k, uint32_t words)
{
    /* q is twice as long as m, so q m has all its terms in the upper limbs too. */
    if (4 * words <= SHORT_CARRY_TERMS || 2 * k + 2 <= SHORT_CARRY_TERMS) {
        say_range(on, BUS_U14, x_plus(carry, CARRY_OFFSET));
        return;
    }
    say_range(on, BUS_U16, x_plus(carry, 2 * CARRY_OFFSET));
    say_range(on, BUS_U16, x_plus(carry, 6 * CARRY_OFFSET));
}

static void describe_equation(const struct air_x *x, uint32_t words)
{
    const struct air_x *r = &x[MULMOD_R(words)], *old = &x[MULMOD_OLD(words)];
    struct air_x on = x[MULMOD_ON], zero = air_constant(on.air, 0), carry = zero;
    struct air_x sign = x_not(x_times(x[MULMOD_SUBTRACTS], 2));
    struct air_x terms[2 * NUMBER_BYTES_MAX], limbs[NUMBER_BYTES_MAX];

    describe_terms(terms, x, words);
    x_limbs_of_bytes(limbs, terms, 4 * words);
    for (uint32_t k = 0; k < 4 * words; k++) {
        struct air_x sum = x_add(limbs[k], carry);
        if (k < 2 * words)
            sum = x_sub(sum, x_mul(sign, x_sub(r[k], x_mul(x[MULMOD_KEEPS], old[k]))));
        carry = k + 1 < 4 * words ? x[MULMOD_CARRY(words) + k] : zero;
        air_equal("a b = q m + r", sum, x_times(carry, 1u << 16));
        if (k + 1 < 4 * words)
            say_carry(on, carry, k, words);
    }
}

static void describe_less(const struct air_x *x, uint32_t words)
{
    struct air_x on = x[MULMOD_ON], marks = air_constant(on.air, 0), distance = marks;
    struct air_x m[LIMBS_MAX];

    x_limbs_of_bytes(m, &x[MULMOD_M(words)], 2 * words);
    for (uint32_t k = 0; k < 2 * words; k++) {
        struct air_x mark = x[MULMOD_MARK(words) + k], gap = x_sub(m[k], x[MULMOD_R(words) + k]);
        air_boolean("mark", mark);
        if (k > 0)
            air_zero("equal above the mark", x_mul(marks, gap));
        marks = x_add(marks, mark);
        distance = x_add(distance, x_mul(mark, gap));
    }
    air_boolean("wraps", x[MULMOD_WRAPS]);
    air_equal("one mark", x_add(marks, x[MULMOD_WRAPS]), on);
    air_equal("distance", x[MULMOD_DISTANCE], x_sub(distance, marks));
    say_range(on, BUS_U16, x[MULMOD_DISTANCE]);
}

static void describe(struct air *air, uint32_t words)
{
    const struct column_group groups[] = {{MULMOD_ON, "on"},
                                          {MULMOD_KEEPS, "keeps"},
                                          {MULMOD_SUBTRACTS, "subtracts"},
                                          {MULMOD_WRAPS, "wraps"},
                                          {MULMOD_TS, "ts"},
                                          {MULMOD_POINTER, "pointer limb"},
                                          {MULMOD_DISTANCE, "distance"},
                                          {MULMOD_AT, "before, gap"},
                                          {MULMOD_A(words), "a byte"},
                                          {MULMOD_B(words), "b byte"},
                                          {MULMOD_M(words), "m byte"},
                                          {MULMOD_Q(words), "q byte"},
                                          {MULMOD_R(words), "r limb"},
                                          {MULMOD_OLD(words), "old limb"},
                                          {MULMOD_MARK(words), "mark"},
                                          {MULMOD_CARRY(words), "carry"},
                                          {MULMOD_DIVIDES(words), "divides"},
                                          {MULMOD_OUT(words), "result limb"},
                                          {MULMOD_COLUMNS(words), NULL}};
    struct air_x x[MULMOD_COLUMNS(MULMOD_WIDE_WORDS)];

    air_groups(air, x, groups);
    describe_call(x, words);
    describe_memory(x, words);
    describe_equation(x, words);
    describe_less(x, words);
}

void prv_describe_mulmod(struct air *air)
{
    describe(air, MULMOD_WORDS);
}

void prv_describe_mulmod_wide(struct air *air)
{
    describe(air, MULMOD_WIDE_WORDS);
}
