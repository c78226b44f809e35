/* Sums and doublings on secp256k1, each in one row.  With the slope h, modulo p:
 *
 *     h (x2 - x1) = y2 - y1   or   h 2 y1 = 3 x1^2      h^2 = x1 + x2 + x3      h (x1 - x3) = y1 +
 * y3
 *
 * A doubling has x2 = x1; a subtraction has -y2 for y2.  Points need not lie on the curve.
 *
 * Soundness:
 *
 * 1. All digits are in range: bytes of x1, u and x3, limbs of y3 and the signed digits of h are
 *    checked here, limbs of y1 and y2 come from MEM.
 * 2. Each equation is stated in the integers, as  left - right = q p  with a quotient of 16 limbs
 *    and a signed one on top.  p = 2^256 - 2^32 - 4 * 2^8 + 47, so q p needs no products.  The
 * terms t_k of one weight and the carries satisfy  t_k + c_(k - 1) = 2^w c_k;  q's top limb is the
 * last carry.
 * 3. Nothing wraps in the field.  The last two equations have w = 16, |t_k| < 32 * 128 * 255 * 257
 * + 2^27 < 2^29 - 2^26 and carries in [-2^13, 2^13).  The first has terms too large for that, so w
 * = 8, -11.6 M < t_k < 3 M, and carries in [-50,000, 15,536).  Honest carries are in range.
 * 4. All six coordinates are below p: adding 2^32 + 977 carries out of the third limb only if the
 *    limbs above are not all 0xFFFF.  So the result is canonical.
 * 5. The run (x2 - x1, or y1) is not 0: the sum of the squares of its digits, below 2^21, has an
 *    inverse.  With 4 it is not 0 modulo p, so h is unique modulo p, and with it x3 and y3.  A sum
 * of points with equal x has no row.
 * 6. x2 and y2 are read at subs 1 and 2, and the first point is replaced at sub 3: operands may
 *    overlap. */
#include "prover/machine/secp.h"

#include "executor/chips.h"

#define TERMS (2 * SECP_BYTES)
#define BYTE_CARRY_OFFSET 50000u

/* The columns of a row, and its six numbers in limbs. */
struct row {
    struct air_x x[SECP_COLUMNS];
    struct air_x limbs[SECP_NUMBERS][SECP_LIMBS];
    struct air_x on, doubles, adds, zero;
};

static const struct air_x *bytes_of(const struct row *r, enum prv_secp_number number)
{
    return &r->x[SECP_BYTE + SECP_BYTES * number];
}

static void describe_call(const struct row *r)
{
    _Static_assert(TD_CHIP_SECP_DOUBLE == TD_CHIP_SECP_ADD + 1 &&
                       TD_CHIP_SECP_SUB_XY == TD_CHIP_SECP_ADD_XY + 1,
                   "as the number is made of the flags");
    const struct air_x *x = r->x;
    struct air_x split = x[SECP_SPLIT], negates = x[SECP_NEGATES];
    struct air_x number =
        x_add(x_add(r->doubles, negates), x_times(split, TD_CHIP_SECP_ADD_XY - TD_CHIP_SECP_ADD));
    struct air_x call[BUS_TUPLE_MAX] = {x_plus(number, TD_CHIP_SECP_ADD), x[SECP_TS],
                                        air_constant(split.air, 1)};

    air_boolean("on", r->on);
    air_boolean("doubles", r->doubles);
    air_boolean("adds", r->adds);
    air_boolean("split", split);
    air_boolean("negates", negates);
    air_zero("only sums are split", x_mul(split, x_not(r->adds)));
    air_zero("only split sums negate", x_mul(negates, x_not(split)));
    for (uint32_t i = 0; i < 8; i++)
        call[3 + i] = x[SECP_POINTER + i];
    air_say(split.air, BUS_CALL, x_sub(r->zero, r->on), call, BUS_TUPLE_MAX);
    say_pointer(r->on, word_at(x, SECP_POINTER));
    say_pointer(r->adds, word_at(x, SECP_POINTER + 2));
    say_pointer(split, word_at(x, SECP_POINTER + 4));
}

static void describe_memory(const struct row *r)
{
    const struct air_x *x = r->x, *at = &x[SECP_AT];
    const struct air_x(*n)[SECP_LIMBS] = r->limbs;
    struct air_x first = word_value(word_at(x, SECP_POINTER)), ts = x_plus(x[SECP_TS], 4);
    struct air_x second = word_value(word_at(x, SECP_POINTER + 2));
    struct air_x third = word_value(word_at(x, SECP_POINTER + 4));

    air_equal("address of y2", x[SECP_Y2_ADDRESS],
              x_add(x_mul(x_sub(r->adds, x[SECP_SPLIT]), x_plus(second, SECP_BYTES)),
                    x_mul(x[SECP_SPLIT], third)));
    say_number(r->on, first, x_plus(ts, 3), at, n[SECP_X1], n[SECP_X3], NUMBER_WORDS);
    say_number(r->on, x_plus(first, SECP_BYTES), x_plus(ts, 3), at + SECP_LIMBS, n[SECP_Y1],
               n[SECP_Y3], NUMBER_WORDS);
    say_number(r->adds, second, x_plus(ts, 1), &x[SECP_AT + 2 * SECP_LIMBS], n[SECP_U], n[SECP_U],
               NUMBER_WORDS);
    say_number(r->adds, x[SECP_Y2_ADDRESS], x_plus(ts, 2), &x[SECP_AT + 3 * SECP_LIMBS], n[SECP_Y2],
               n[SECP_Y2], NUMBER_WORDS);
    for (uint32_t k = 0; k < SECP_LIMBS; k++) {
        air_zero("a doubling has u = y1", x_mul(r->doubles, x_sub(n[SECP_U][k], n[SECP_Y1][k])));
        air_zero("a doubling has no y2", x_mul(r->doubles, n[SECP_Y2][k]));
    }
    say_bytes(r->on, &x[SECP_BYTE], 3 * SECP_BYTES);
    say_limbs(r->on, n[SECP_Y3], SECP_LIMBS);
    for (uint32_t i = SECP_SLOPE; i < SECP_SLOPE + SECP_BYTES; i += 2)
        say_pair(r->on, x_plus(x[i], SECP_DIGIT_BIAS), x_plus(x[i + 1], SECP_DIGIT_BIAS));
}

static void describe_below_prime(const struct row *r, enum prv_secp_number number)
{
    static const uint32_t COMPLEMENT[3] = {977, 0, 1}; /* limbs of 2^256 - p */
    const struct air_x *limbs = r->limbs[number];
    const struct air_x *own = &r->x[SECP_BELOW + SECP_BELOW_COLUMNS * number];
    struct air_x carry = r->zero, room = air_constant(carry.air, (SECP_LIMBS - 3) * UINT16_MAX);

    for (uint32_t k = 0; k < 3; k++) {
        struct air_x sum = x_add(x_plus(limbs[k], COMPLEMENT[k]), carry);
        carry = own[k];
        air_boolean("carry towards p", carry);
        say_range(r->on, BUS_U16, x_sub(sum, x_times(carry, 1u << 16)));
    }
    for (uint32_t k = 3; k < SECP_LIMBS; k++)
        room = x_sub(room, limbs[k]);
    air_equal("below p", x_mul(room, own[3]), carry);
}

/* The sum of terms[j] 2^(8 j) is a multiple of p.  Changes the terms. */
static void describe_multiple(const struct row *r, enum prv_secp_equation equation,
                              struct air_x terms[TERMS])
{
    static const char *const NAMES[SECP_EQUATIONS] = {"slope", "x of the result",
                                                      "y of the result"};
    const struct air_x *q = &r->x[SECP_QUOTIENT_OF(equation)];
    const uint32_t count = SECP_CARRIES(equation);
    const bool by_bytes = equation == SECP_OF_SLOPE;
    struct air_x carry = r->zero;

    for (size_t k = 0; k <= SECP_LIMBS; k++) {
        terms[2 * k] = x_sub(terms[2 * k], x_times(q[k], 47));
        terms[2 * k + 1] = x_add(terms[2 * k + 1], x_times(q[k], 4));
        terms[2 * k + 4] = x_add(terms[2 * k + 4], q[k]);
        if (k < SECP_LIMBS)
            terms[2 * k + SECP_BYTES] = x_sub(terms[2 * k + SECP_BYTES], q[k]);
    }
    say_limbs(r->on, q, SECP_LIMBS);
    say_range(r->on, BUS_U14, x_plus(q[SECP_LIMBS], CARRY_OFFSET));
    if (!by_bytes)
        x_limbs_of_bytes(terms, terms, TERMS / 2);
    for (uint32_t k = 0; k <= count; k++) {
        struct air_x sum = x_add(terms[k], carry);
        carry = k < count ? r->x[SECP_CARRY_OF(equation) + k] : q[SECP_LIMBS];
        air_equal(NAMES[equation], sum, x_times(carry, by_bytes ? 1u << 8 : 1u << 16));
        if (k < count)
            say_range(r->on, by_bytes ? BUS_U16 : BUS_U14,
                      x_plus(carry, by_bytes ? BYTE_CARRY_OFFSET : CARRY_OFFSET));
    }
}

static void describe_slope(const struct row *r)
{
    const struct air_x *x1 = bytes_of(r, SECP_X1), *u = bytes_of(r, SECP_U);
    struct air_x run[SECP_BYTES], terms[TERMS], square[TERMS];
    struct air_x of_y2 = x_sub(r->adds, x_times(r->x[SECP_NEGATES], 2));
    struct air_x thrice = x_times(r->doubles, 3), of_sum = r->zero, of_doubling = r->zero;

    for (uint32_t i = 0; i < SECP_BYTES; i++) {
        struct air_x difference = x_sub(u[i], x1[i]);
        run[i] = x_add(difference, x_mul(r->doubles, x_add(u[i], x1[i])));
        of_sum = x_add(of_sum, x_mul(difference, difference));
        of_doubling = x_add(of_doubling, x_mul(u[i], u[i]));
    }
    air_equal("norm of the run", r->x[SECP_NORM],
              x_add(x_mul(r->adds, of_sum), x_mul(r->doubles, of_doubling)));
    air_equal("the run is not 0", x_mul(r->x[SECP_NORM], r->x[SECP_NORM_INVERSE]), r->on);
    x_convolve(terms, &r->x[SECP_SLOPE], run, SECP_BYTES);
    x_convolve(square, x1, x1, SECP_BYTES);
    for (uint32_t j = 0; j < TERMS - 1; j++)
        terms[j] = x_sub(terms[j], x_mul(thrice, square[j]));
    terms[TERMS - 1] = r->zero;
    for (size_t k = 0; k < SECP_LIMBS; k++)
        terms[2 * k] = x_add(terms[2 * k], x_sub(x_mul(r->adds, r->limbs[SECP_Y1][k]),
                                                 x_mul(of_y2, r->limbs[SECP_Y2][k])));
    describe_multiple(r, SECP_OF_SLOPE, terms);
}

static void describe_result(const struct row *r)
{
    const struct air_x *slope = &r->x[SECP_SLOPE];
    const struct air_x(*n)[SECP_LIMBS] = r->limbs;
    struct air_x back[SECP_BYTES], of_x[TERMS], of_y[TERMS];

    for (uint32_t i = 0; i < SECP_BYTES; i++)
        back[i] = x_sub(bytes_of(r, SECP_X1)[i], bytes_of(r, SECP_X3)[i]);
    x_convolve(of_x, slope, slope, SECP_BYTES);
    x_convolve(of_y, slope, back, SECP_BYTES);
    of_x[TERMS - 1] = of_y[TERMS - 1] = r->zero;
    for (size_t k = 0; k < SECP_LIMBS; k++) {
        struct air_x x2 = x_add(x_mul(r->adds, n[SECP_U][k]), x_mul(r->doubles, n[SECP_X1][k]));
        of_x[2 * k] = x_sub(of_x[2 * k], x_add(x_add(n[SECP_X1][k], x2), n[SECP_X3][k]));
        of_y[2 * k] = x_sub(of_y[2 * k], x_add(n[SECP_Y1][k], n[SECP_Y3][k]));
    }
    describe_multiple(r, SECP_OF_X, of_x);
    describe_multiple(r, SECP_OF_Y, of_y);
}

void prv_describe_secp(struct air *air)
{
    static const struct column_group GROUPS[] = {{SECP_ON, "on"},
                                                 {SECP_DOUBLES, "doubles"},
                                                 {SECP_SPLIT, "split"},
                                                 {SECP_NEGATES, "negates"},
                                                 {SECP_TS, "ts"},
                                                 {SECP_POINTER, "pointer limb"},
                                                 {SECP_Y2_ADDRESS, "address of y2"},
                                                 {SECP_NORM, "norm"},
                                                 {SECP_NORM_INVERSE, "inverse of the norm"},
                                                 {SECP_AT, "before, gap"},
                                                 {SECP_AT + 2 * SECP_LIMBS, "other's before, gap"},
                                                 {SECP_BYTE, "x byte"},
                                                 {SECP_LIMB, "y limb"},
                                                 {SECP_SLOPE, "slope digit"},
                                                 {SECP_BELOW, "below p"},
                                                 {SECP_QUOTIENT, "quotient limb"},
                                                 {SECP_CARRY, "carry"},
                                                 {SECP_COLUMNS, NULL}};
    struct row r;

    air_groups(air, r.x, GROUPS);
    r.on = r.x[SECP_ON];
    r.doubles = r.x[SECP_DOUBLES];
    r.adds = x_sub(r.on, r.doubles);
    r.zero = air_constant(air, 0);
    for (uint32_t i = 0; i < 3; i++) {
        x_limbs_of_bytes(r.limbs[SECP_X1 + i], bytes_of(&r, SECP_X1 + i), SECP_LIMBS);
        for (uint32_t k = 0; k < SECP_LIMBS; k++)
            r.limbs[SECP_Y1 + i][k] = r.x[SECP_LIMB + SECP_LIMBS * i + k];
    }
    describe_call(&r);
    describe_memory(&r);
    for (uint32_t i = 0; i < SECP_NUMBERS; i++)
        describe_below_prime(&r, i);
    describe_slope(&r);
    describe_result(&r);
}
