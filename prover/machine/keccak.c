/* Keccak-f[1600], a round to a row.  Source: FIPS 202, 3.2.
 *
 * Bits are signs, so that an exclusive or is a product; unused rows have zeros instead.  A row
 * holds the state T after theta, and the sheets' parities C before and P after it:
 *
 *     P[x][z] = C[x][z] C[x - 1][z] C[x + 1][z - 1]     so C P is what theta adds to sheet x
 *     P[x][z] = the product of T[x][y][z] over y        the five signs' sum, less P, is 0 or ±4
 *     input   = T C P                                   in limbs of 16 bits
 *     output  = iota(chi(pi(rho(T))))                   in limbs; rho and pi only choose columns
 *
 * Why a row is a round.  T and C are signs, so P is.  The input's parity is P (C P)^5 = C.  So C P
 * is what theta adds to this input, and T is theta of it.  Limbs are sums of 16 bits: they are in
 * range, and equal limbs have equal bits.
 *
 * Why a permutation has 24 rounds, in order.  On every row, the last included, flag n + 1 of the
 * next row is flag n of this one.  Flag 0 and the flags' sum are 0 or 1.  So flags come only in
 * runs from 0 to 23.  Within a run the time stays and each output is the next input.  Round 0 takes
 * the ten parts of a state; round 23 puts the result.  Calls are 100 apart in time, so ten
 * consecutive keys are those of one call. */
#include "prover/machine/keccak.h"

#include "base/core/keccak.h"
#include "prover/machine/keccak_row.h"

#define LIMB_BITS 16u
#define LANE_LIMBS (KECCAK_BITS / LIMB_BITS)

static struct air_x sign_at(const struct air_x *x, uint32_t group, uint32_t lane, uint32_t bit)
{
    return x[group + KECCAK_BITS * lane + bit % KECCAK_BITS];
}

/* `scale` times 16 signs, the lowest first, are those of the limb. */
static void describe_limb(const char *name, const struct air_x *x, struct air_x limb,
                          const struct air_x signs[LIMB_BITS], uint32_t scale)
{
    struct air_x sum = signs[LIMB_BITS - 1];
    for (uint32_t i = LIMB_BITS - 1; i-- > 0;)
        sum = x_add(x_add(sum, sum), signs[i]);
    air_equal(name, x_add(sum, x_times(limb, 2 * scale)),
              x_times(x[KECCAK_ON], UINT16_MAX * scale));
}

static void describe_order(const struct air_x *x)
{
    const struct air_x *round = &x[KECCAK_ROUND];
    struct air_x sum = round[0], goes_on = x_sub(x[KECCAK_ON], round[KECCAK_ROUNDS - 1]);

    air_boolean("on", x[KECCAK_ON]);
    air_boolean("first round", round[0]);
    for (uint32_t n = 1; n < KECCAK_ROUNDS; n++) {
        air_equal("next round", air_next(round[n]), round[n - 1]);
        sum = x_add(sum, round[n]);
    }
    air_equal("one round", x[KECCAK_ON], sum);
    air_zero("one call", x_mul(goes_on, x_sub(air_next(x[KECCAK_TS]), x[KECCAK_TS])));
    for (uint32_t i = 0; i < KECCAK_LIMBS; i++)
        air_zero("output is next input",
                 x_mul(goes_on, x_sub(air_next(x[KECCAK_INPUT + i]), x[KECCAK_OUTPUT + i])));
}

/* Bit z of sheet `sheet`; returns what theta adds there. */
static struct air_x describe_parity(const struct air_x *x, uint32_t sheet, uint32_t z)
{
    struct air_x before = sign_at(x, KECCAK_PARITY, sheet, z);
    struct air_x after = sign_at(x, KECCAK_THETA_PARITY, sheet, z);
    struct air_x left = sign_at(x, KECCAK_PARITY, (sheet + 4) % KECCAK_SIDE, z);
    struct air_x right = sign_at(x, KECCAK_PARITY, (sheet + 1) % KECCAK_SIDE, z + KECCAK_BITS - 1);
    struct air_x sum = after;

    air_equal("sign", x_mul(before, before), x[KECCAK_ON]);
    air_equal("theta", after, x_mul(x_mul(left, right), before));
    for (uint32_t y = 0; y < KECCAK_SIDE; y++) {
        struct air_x sign = sign_at(x, KECCAK_THETA, sheet + KECCAK_SIDE * y, z);
        air_equal("sign", x_mul(sign, sign), x[KECCAK_ON]);
        sum = x_sub(sum, sign);
    }
    air_zero("parity", x_mul(sum, x_minus(x_mul(sum, sum), 16)));
    return x_mul(before, after);
}

/* One limb of each lane of a sheet: few values are alive at once. */
static void describe_input(const struct air_x *x, uint32_t sheet, uint32_t limb)
{
    struct air_x added[LIMB_BITS], signs[LIMB_BITS];
    for (uint32_t i = 0; i < LIMB_BITS; i++)
        added[i] = describe_parity(x, sheet, LIMB_BITS * limb + i);
    for (uint32_t lane = sheet; lane < KECCAK_LANES; lane += KECCAK_SIDE) {
        for (uint32_t i = 0; i < LIMB_BITS; i++)
            signs[i] = x_mul(added[i], sign_at(x, KECCAK_THETA, lane, LIMB_BITS * limb + i));
        describe_limb("input", x, x[KECCAK_INPUT + LANE_LIMBS * lane + limb], signs, 1);
    }
}

/* Twice the sign of a bit after chi. */
static struct air_x chi(const struct air_x *x, uint32_t lane, uint32_t z)
{
    struct air_x s[3];
    for (uint32_t i = 0; i < 3; i++) {
        uint32_t from = keccak_source(lane, i);
        s[i] = sign_at(x, KECCAK_THETA, from, z + KECCAK_BITS - KECCAK_RHO[from]);
    }
    return x_add(x_mul(s[0], x_sub(x_add(x_mul(s[1], s[2]), s[2]), s[1])), s[0]);
}

/* The same after iota, of bit 2^k - 1 of the first lane.  Chi has degree 3, and needs a column. */
static struct air_x iota(const struct air_x *x, uint32_t k)
{
    const uint32_t z = (1u << k) - 1;
    struct air_x twice = x_times(x[KECCAK_CHI + k], 2), constant = air_constant(x->air, 0);
    for (uint32_t n = 0; n < KECCAK_ROUNDS; n++) {
        if ((TD_KECCAK_ROUND_CONSTANTS[n] >> z & 1) != 0)
            constant = x_add(constant, x[KECCAK_ROUND + n]);
    }
    air_equal("chi", twice, chi(x, 0, z));
    return x_mul(twice, x_not(x_times(constant, 2)));
}

static void describe_output(const struct air_x *x, uint32_t lane, uint32_t limb)
{
    struct air_x signs[LIMB_BITS];
    for (uint32_t i = 0, z = LIMB_BITS * limb; i < LIMB_BITS; i++, z++) {
        bool has_constant = lane == 0 && (z & (z + 1)) == 0;
        signs[i] = has_constant ? iota(x, (uint32_t)__builtin_ctz(z + 1)) : chi(x, lane, z);
    }
    describe_limb("output", x, x[KECCAK_OUTPUT + LANE_LIMBS * lane + limb], signs, 2);
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const char *const NAMES[KECCAK_ROUND] = {"on", "ts"};
    static const char *const PLANES[KECCAK_SIDE] = {"plane 0, bit", "plane 1, bit", "plane 2, bit",
                                                    "plane 3, bit", "plane 4, bit"};
    const uint32_t plane = KECCAK_SIDE * KECCAK_BITS;

    air_mains(air, x, NAMES, KECCAK_ROUND);
    air_numbered(air, x + KECCAK_ROUND, "round", KECCAK_ROUNDS);
    for (size_t y = 0; y < KECCAK_SIDE; y++)
        air_numbered(air, x + KECCAK_THETA + plane * y, PLANES[y], plane);
    air_numbered(air, x + KECCAK_PARITY, "parity", plane);
    air_numbered(air, x + KECCAK_THETA_PARITY, "parity after", plane);
    air_numbered(air, x + KECCAK_INPUT, "input", KECCAK_LIMBS);
    air_numbered(air, x + KECCAK_OUTPUT, "output", KECCAK_LIMBS);
    air_numbered(air, x + KECCAK_CHI, "chi", KECCAK_IOTA_BITS);
}

void prv_describe_keccak(struct air *air)
{
    struct air_x x[KECCAK_COLUMNS];
    name_columns(air, x);

    describe_order(x);
    for (uint32_t i = 0; i < KECCAK_SIDE * LANE_LIMBS; i++)
        describe_input(x, i / LANE_LIMBS, i % LANE_LIMBS);
    for (uint32_t i = 0; i < KECCAK_LIMBS; i++)
        describe_output(x, i / LANE_LIMBS, i % LANE_LIMBS);

    struct air_x takes = x_sub(air_constant(air, 0), x[KECCAK_ROUND]);
    for (uint32_t part = 0; part < KECCAK_PARTS; part++) {
        const uint32_t limb = 2 * KECCAK_PART_WORDS * part;
        struct air_x key = x_plus(x[KECCAK_TS], part);
        say_keccak_part(takes, BUS_KECCAK_IN, key, &x[KECCAK_INPUT + limb]);
        say_keccak_part(x[KECCAK_ROUND + KECCAK_ROUNDS - 1], BUS_KECCAK_OUT, key,
                        &x[KECCAK_OUTPUT + limb]);
    }
}
