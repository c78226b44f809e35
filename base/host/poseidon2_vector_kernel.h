/* Poseidon2 on vectors of Montgomery words, written once over a handful of operations that the
 * including file has defined for its width:
 *
 *     vec, LANES                    LANES words of 32 bits
 *     v_set(u32), v_load, v_store   the same in every lane; any address
 *     v_add, v_sub, v_min, v_max, v_and, v_mul, v_shl(x, n), v_shr(x, n), v_sar(x, n)
 *                                   word by word, modulo 2^32; min and max of unsigned words, sar
 *                                   of signed ones
 *     v_pick(x, t)                  word x mod LANES of t
 *     v_mul64, v_sub64              on 64-bit lanes; factors are their lower words, signed
 *     v_down(x)                     upper words in the lower places; the upper ones do not matter
 *     v_join(a, b)                  upper words of a in the lower places, of b in the upper ones
 *
 * Words are canonical (< p) between the steps unless said otherwise: x - p wraps to something large
 * exactly when x < p, so an unsigned minimum is the conditional subtraction.  Sources as in
 * base/core/poseidon2.c. */
#pragma once

#include "base/core/poseidon2_tables.h"
#include "base/host/poseidon2_vector_internal.h"

#define P2_FULL_HALF 4u
#define P2_CUBES (LANES / 4u) /* side by side: as many as the registers hold */
#define P2_INLINE static inline __attribute__((always_inline))

/* ---- sums */

/* x < 2p */
P2_INLINE vec drop(vec x)
{
    return v_min(x, v_sub(x, v_set(TD_KB_P)));
}

/* x in [-p, p) */
P2_INLINE vec lift(vec x)
{
    return v_min(x, v_add(x, v_set(TD_KB_P)));
}

P2_INLINE vec add_mod(vec a, vec b)
{
    return drop(v_add(a, b));
}

P2_INLINE vec sub_mod(vec a, vec b)
{
    return lift(v_sub(a, b));
}

/* ---- products: Montgomery's reduction with signs, which needs no correction between two of them.
 * x - q p with q = x / p mod 2^32 is divisible by 2^32; for |x| <= p^2 the quotient is in (-p, p),
 * since |q p| <= 2^31 p. */

P2_INLINE vec quotient_times_p(vec x)
{
    return v_mul64(v_mul64(x, v_set(0u - TD_KB_MONT_NEG_INV)), v_set(TD_KB_P));
}

P2_INLINE vec mul_mod(vec a, vec b)
{
    vec even = v_mul64(a, b), odd = v_mul64(v_down(a), v_down(b));
    return lift(v_join(v_sub64(even, quotient_times_p(even)), v_sub64(odd, quotient_times_p(odd))));
}

/* x[0 .. n) in [-p, p] to their cubes in (-p, p).  Side by side, since each waits most of
 * the time for its products. */
P2_INLINE void cubes(vec *x, unsigned n)
{
    vec part[8], y[8], q[8];
    for (unsigned i = 0; i < n; i++) {
        part[i] = x[i];
        part[i + n] = v_down(x[i]);
    }
    for (unsigned i = 0; i < 2 * n; i++)
        y[i] = v_mul64(part[i], part[i]);
    for (unsigned i = 0; i < 2 * n; i++)
        q[i] = quotient_times_p(y[i]);
    for (unsigned i = 0; i < 2 * n; i++)
        y[i] = v_mul64(v_down(v_sub64(y[i], q[i])), part[i]);
    for (unsigned i = 0; i < 2 * n; i++)
        q[i] = quotient_times_p(y[i]);
    for (unsigned i = 0; i < n; i++)
        x[i] = v_join(v_sub64(y[i], q[i]), v_sub64(y[i + n], q[i + n]));
}

/* ---- full rounds */

/* M4 = circ(2, 3, 1, 1) on four elements. */
P2_INLINE void mix_four(vec s[4])
{
    vec a = add_mod(s[0], s[1]), b = add_mod(s[2], s[3]);
    vec sum = add_mod(a, b);
    vec x = add_mod(sum, s[1]), y = add_mod(sum, s[3]);
    vec d0 = add_mod(s[0], s[0]), d2 = add_mod(s[2], s[2]);
    s[0] = add_mod(x, a);
    s[1] = add_mod(x, d2);
    s[2] = add_mod(y, b);
    s[3] = add_mod(y, d0);
}

/* circ(2 M4, M4, ..) without its last step: s[i] += column[i % 4], which what follows does. */
P2_INLINE void mix(vec s[TD_P2_WIDTH], vec column[4])
{
    mix_four(s);
    vec sum[4] = {s[0], s[1], s[2], s[3]};
    for (unsigned c = 4; c < TD_P2_WIDTH; c += 4) {
        mix_four(s + c);
        for (unsigned i = 0; i < 4; i++)
            sum[i] = add_mod(sum[i], s[c + i]);
    }
    memcpy(column, sum, sizeof sum);
}

P2_INLINE void add_columns(vec s[TD_P2_WIDTH], const vec column[4])
{
    for (unsigned i = 0; i < TD_P2_WIDTH; i++)
        s[i] = add_mod(s[i], column[i % 4]);
}

/* Four of them.  Sums with columns are brought into [-p, 0) instead of [0, p), so that a constant
 * can be added and the result cubed as it is. */
P2_INLINE void full_rounds(vec s[TD_P2_WIDTH], vec column[4], const uint32_t *constants)
{
    const vec p = v_set(TD_KB_P);
    for (unsigned round = 0; round < P2_FULL_HALF; round++, constants += TD_P2_WIDTH) {
        for (unsigned i = 0; i < 4; i++)
            column[i] = v_sub(column[i], p);
        for (unsigned c = 0; c < TD_P2_WIDTH; c += P2_CUBES) {
            vec x[P2_CUBES];
            for (unsigned i = 0; i < P2_CUBES; i++) {
                vec t = v_add(s[c + i], column[(c + i) % 4]);
                x[i] = v_add(v_max(t, v_sub(t, p)), v_set(constants[c + i]));
            }
            cubes(x, P2_CUBES);
            for (unsigned i = 0; i < P2_CUBES; i++)
                s[c + i] = lift(x[i]);
        }
        mix(s, column);
    }
}

/* ---- partial rounds.  Only element 0 is cubed; then every element i becomes S + v_i s_i, S the
 * sum of all and v = -2, 1, 2, 1/2, 3, 4, -1/2, -3, -4, then 2^-k and -2^-k.  Nine pairs (a, b)
 * have v_a = -v_b = v.  For half their sum h and half their difference g this step is
 *
 *     h' = S + v g,  g' = v h    and so    h'' = S' + v^2 h
 *
 * which costs one product for two elements, needs g at the ends only, and the sum needs 2 h. */

#define PAIRS 9u

static const uint8_t PAIR[PAIRS][2] = {{3, 6},   {4, 7},   {5, 8},   {9, 16}, {11, 17},
                                       {12, 18}, {13, 19}, {14, 20}, {15, 23}};
#define HALF 0x00FFFFFFu /* 1 / 2 in Montgomery form; so is 1 / 2v: */
static const uint32_t PAIR_INVERSE[PAIRS] = {0x01FFFFFE, 0x00555555, 0x20000000,
                                             0x01FFFEFE, 0x07FFFFF8, 0x0FFFFFF0,
                                             0x1FFFFFE0, 0x3FFFFFC0, 0x06FDFBF8};

struct partial {
    vec first;                               /* element 0, its constant added, in (-p, p) */
    vec one, two, quarter, minus_7, minus_9; /* 1, 2, 10, 21, 22: v = 1, 2, 2^-2, -2^-7, -2^-9 */
    vec half[2][PAIRS]; /* h of this round and of the one before; [round % 2] is this one's */
};

/* x / 2^k in (-p, x / 2^k]: x = hi 2^k + lo, and 1 / 2^k = -(p - 1) / 2^k for k <= 24. */
P2_INLINE vec shrink(vec x, unsigned k)
{
    vec low = v_mul(v_and(x, v_set((1u << k) - 1u)), v_set(td_p2_factors.low[k]));
    return v_sub(v_sar(x, k), low);
}

/* x / 4 = floor(x / 4) + (a value that depends on x mod 4) */
P2_INLINE vec quarter(vec x)
{
    static const uint32_t REST[16] = {
        0, 0x5F400001, 0x3F800001, 0x1FC00001, 0, 0x5F400001, 0x3F800001, 0x1FC00001,
        0, 0x5F400001, 0x3F800001, 0x1FC00001, 0, 0x5F400001, 0x3F800001, 0x1FC00001};
    return v_add(v_shr(x, 2), v_pick(x, v_load(REST)));
}

/* 2^k x for k <= 6: the bits from 2^31 on count 2^24 - 1 each. */
P2_INLINE vec grow(vec x, unsigned k)
{
    return drop(v_add(v_shl(x, k), v_mul(v_shr(x, 31 - k), v_set(td_p2_factors.carry))));
}

/* h'' = S' + v^2 h.  Where v^2 = 2^-k with k >= 8 one correction is enough: the result is below
 * p + p / (2^k - 1).  Those excesses add up to 11.0 million; in the sum of a round they count
 * twice, and 2^32 - 2p = 33.5 million is what additions have to spare. */
P2_INLINE void pairs_step(vec h[PAIRS], vec sum)
{
    h[0] = add_mod(quarter(h[0]), sum);
    h[1] = add_mod(add_mod(grow(h[1], 3), h[1]), sum);
    h[2] = add_mod(grow(h[2], 4), sum);
    h[3] = lift(v_add(shrink(h[3], 16), sum));
    h[4] = add_mod(lift(shrink(h[4], 6)), sum);
    h[5] = lift(v_add(shrink(h[5], 8), sum));
    h[6] = lift(v_add(shrink(h[6], 10), sum));
    h[7] = lift(v_add(shrink(h[7], 12), sum));
    h[8] = lift(v_add(shrink(shrink(h[8], 24), 24), sum));
}

/* The sum of all elements but the first. */
P2_INLINE vec sum_of_rest(const struct partial *s, const vec h[PAIRS])
{
    vec a = add_mod(h[0], h[1]), b = add_mod(h[2], h[3]);
    vec c = add_mod(h[4], h[5]), d = add_mod(h[6], h[7]);
    vec e = add_mod(h[8], h[8]), f = add_mod(s->one, s->two), g = add_mod(s->quarter, s->minus_7);
    a = add_mod(add_mod(a, b), add_mod(c, d));
    e = add_mod(add_mod(e, s->minus_9), add_mod(f, g));
    return drop(add_mod(add_mod(a, a), e));
}

/* `constant` is the next round's. */
P2_INLINE void partial_round(struct partial *s, unsigned parity, uint32_t constant)
{
    vec rest = sum_of_rest(s, s->half[parity]);
    vec cubed = s->first;
    cubes(&cubed, 1);
    cubed = lift(cubed);
    vec sum = add_mod(rest, cubed);
    s->first = v_sub(add_mod(rest, v_set(constant)), cubed); /* S - 2 cubed */
    s->one = add_mod(s->one, sum);
    s->two = add_mod(add_mod(s->two, s->two), sum);
    s->quarter = add_mod(quarter(s->quarter), sum);
    s->minus_7 = sub_mod(sum, lift(shrink(s->minus_7, 7)));
    s->minus_9 = sub_mod(sum, lift(shrink(s->minus_9, 9)));
    pairs_step(s->half[parity ^ 1u], sum);
}

_Static_assert(TD_P2_PARTIAL_24 % 2 == 1, "the last partial round has parity 0");

P2_INLINE void partial_rounds(vec s[TD_P2_WIDTH])
{
    struct partial p = {.first = add_mod(s[0], v_set(TD_P2_PART_24[0])),
                        .one = s[1],
                        .two = s[2],
                        .quarter = s[10],
                        .minus_7 = s[21],
                        .minus_9 = s[22]};
    for (unsigned i = 0; i < PAIRS; i++) {
        vec a = s[PAIR[i][0]], b = s[PAIR[i][1]];
        p.half[0][i] = mul_mod(add_mod(a, b), v_set(HALF));
        p.half[1][i] = mul_mod(sub_mod(a, b), v_set(PAIR_INVERSE[i])); /* as if h = g / v before */
    }
    for (unsigned round = 0; round + 1 < TD_P2_PARTIAL_24; round += 2) {
        partial_round(&p, 0, TD_P2_PART_24[round + 1]);
        partial_round(&p, 1, TD_P2_PART_24[round + 2]);
    }
    partial_round(&p, 0, 0);
    s[0] = lift(p.first);
    s[1] = p.one;
    s[2] = p.two;
    s[10] = p.quarter;
    s[21] = p.minus_7;
    s[22] = p.minus_9;
    for (unsigned i = 0; i < PAIRS; i++) {
        vec h = drop(p.half[1][i]);
        vec g = mul_mod(drop(p.half[0][i]), v_set(TD_P2_DIAG_24[PAIR[i][0]]));
        s[PAIR[i][0]] = add_mod(h, g);
        s[PAIR[i][1]] = sub_mod(h, g);
    }
}

static __attribute__((noinline)) void permute(vec s[TD_P2_WIDTH])
{
    vec column[4];
    mix(s, column);
    full_rounds(s, column, TD_P2_FULL_24);
    add_columns(s, column);
    partial_rounds(s);
    for (unsigned i = 0; i < 4; i++)
        column[i] = v_set(0);
    full_rounds(s, column, TD_P2_FULL_24 + P2_FULL_HALF * TD_P2_WIDTH);
    add_columns(s, column);
}
