/* Poseidon2 on vectors of Montgomery words, written once over a handful of operations that the
 * including file has defined for its width:
 *
 *     vec, LANES                    LANES words of 32 bits
 *     v_set(u32), v_load, v_store   the same in every lane; any address
 *     v_add, v_sub, v_min, v_and, v_mul, v_shl(x, n), v_shr(x, n)
 *                                   word by word, unsigned, modulo 2^32
 *     v_pick(x, t)                  word x mod 4 of the array t
 *     v_mul64, v_sub64              on 64-bit lanes; factors are their lower words, signed
 *     v_down(x)                     upper words in the lower places; the upper ones do not matter
 *     v_join(a, b)                  upper words of a in the lower places, of b in the upper ones
 *     v_uppers(a, b)                the same, but fixed pairs of lanes may be exchanged
 *     v_add16, v_mean16, v_high16, v_high16u
 *                                   on 16-bit lanes: sum; unsigned mean, rounded up; upper half of
 *                                   the signed and of the unsigned product
 *     v_join16(a, b)                as v_join, of the halves of words
 *     v_pin(x)                      a hint to compute x here and not later
 *
 * 1. A state's words are signed, in (-p, p), before and after the permutation.
 * 2. Long sums are reduced once, by Barrett's method: they are computed modulo 2^32, and beside
 * that roughly, in 16 bits, which gives the quotient.
 * 3. Each step is done for several states in turn, since one alone waits for its own results.
 *
 * Sources as in base/core/poseidon2.c. */
#pragma once

#include "base/core/poseidon2_tables.h"
#include "base/host/poseidon2_vector_internal.h"

#define P2_FULL_HALF 4u
#define P2_FULL (2u * P2_FULL_HALF)
#define P2_STATES (TD_P2_SLICE_ROWS / LANES) /* the most at a time */
#define P2_CUBES 3u                          /* side by side: as many as the registers hold */
#define P2_APART static __attribute__((noinline))
#define P2_INLINE static inline __attribute__((always_inline))

/* ---- sums: x - p wraps to something large exactly when x < p, so an unsigned minimum is the
 * conditional subtraction */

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
 * x - q p with q = x / p mod 2^32 is divisible by 2^32; for |x| < 2^31 p the quotient is in (-p,
 * p), since |q p| <= 2^31 p. */

/* Hidden, or a product with it would become several slower instructions. */
P2_INLINE vec modulus(void)
{
    return v_set(td_p2_factors.p);
}

/* Of 64-bit lanes; the results are their upper words. */
P2_INLINE vec reduce(vec x)
{
    return v_sub64(x, v_mul64(v_mul64(x, v_set(0u - TD_KB_MONT_NEG_INV)), modulus()));
}

/* Any signed word times a canonical one, in (-p, p). */
P2_INLINE vec times(vec x, uint32_t factor)
{
    return v_join(reduce(v_mul64(x, v_set(factor))), reduce(v_mul64(v_down(x), v_set(factor))));
}

/* Pinned, so that the compiler does not finish one product before it begins the next. */
#define P2_EACH(to, value)                                                                         \
    for (size_t i = 0; i < 2 * n; i++) {                                                           \
        (to)[i] = (value);                                                                         \
        v_pin((to)[i]);                                                                            \
    }

/* The cubes, in (-p, p), of x[0], x[4] .. in [-p, p]: of even and of odd words, as upper words. */
P2_INLINE void cubes(vec *y, const vec *x, size_t n)
{
    vec part[2 * P2_CUBES], q[2 * P2_CUBES];
    for (size_t i = 0; i < 2 * n; i++)
        part[i] = i % 2 == 0 ? x[i / 2 * 4] : v_down(x[i / 2 * 4]);
#pragma GCC unroll 2
    for (unsigned power = 2; power <= 3; power++) {
        P2_EACH(y, v_mul64(power == 2 ? part[i] : v_down(y[i]), part[i]))
        P2_EACH(q, v_mul64(y[i], v_set(0u - TD_KB_MONT_NEG_INV)))
        P2_EACH(q, v_mul64(q[i], modulus()))
        P2_EACH(y, v_sub64(y[i], q[i]))
    }
}

/* x - q p, modulo 2^32 */
P2_INLINE vec less(vec x, vec q)
{
    return v_sub(x, v_mul(q, modulus()));
}

/* ---- full rounds.  The matrix circ(2 M4, M4, ..) adds to each element the sum of its column,
 * which is every fourth element, and then applies M4 = circ(2, 3, 1, 1) to each four.
 *
 * Estimates count p / 512; those of elements i and i + SIDE share a word.  A row of the matrix adds
 * up to 49, so a result's estimate is at most 3 too large and 58 too small, its constant included.
 * With BIAS p in each column it lies between 6 and 107 times 512, which fits 16 bits. */

#define SIDE (TD_P2_WIDTH / 2u)
#define BIAS 8u
#define ROUNDING (256u + 27u) /* half of p, and the middle of the error */
#define BOTH_HALVES 0x10001u

struct layer {
    vec column[4], rough_column[4], rough[SIDE];
};

/* Of words in (-p, p); 1032 is 2^41 / p. */
P2_INLINE vec estimates(vec a, vec b)
{
    return v_high16(v_join16(a, b), v_set(1032u * BOTH_HALVES));
}

/* Cubing may exchange lanes, alike in all elements; the next round exchanges them back. */
P2_INLINE void sum_columns(struct layer *l, vec s[TD_P2_WIDTH], bool cubed)
{
#pragma GCC unroll 1
    for (size_t i = 0; i < 4; i++) {
        vec sum = v_set(BIAS * TD_KB_P), rough = v_set(0), y[2 * P2_CUBES];
#pragma GCC unroll 2
        for (size_t side = 0; side < 2; side++) {
            if (!cubed)
                break;
            cubes(y, s + i + side * SIDE, P2_CUBES);
            for (size_t k = 0; k < P2_CUBES; k++)
                s[i + side * SIDE + 4 * k] = v_uppers(y[2 * k], y[2 * k + 1]);
        }
        for (size_t k = 0; k < SIDE; k += 4) {
            const vec a = s[i + k], b = s[i + k + SIDE];
            l->rough[i + k] = estimates(a, b);
            rough = v_add16(rough, estimates(a, b));
            sum = v_add(sum, v_add(a, b));
        }
        l->column[i] = sum;
        l->rough_column[i] = v_add16(rough, v_join16(rough, v_shl(rough, 16)));
    }
}

P2_INLINE vec plus(vec a, vec b, bool rough)
{
    return rough ? v_add16(a, b) : v_add(a, b);
}

/* M4 (in + column) + constants */
P2_INLINE void mix_four(vec out[4], const vec *in, const vec column[4], const uint32_t *constants,
                        bool rough)
{
    vec s[4];
    for (unsigned i = 0; i < 4; i++)
        s[i] = plus(in[i], column[i], rough);
    vec a = plus(s[0], s[1], rough), b = plus(s[2], s[3], rough), sum = plus(a, b, rough);
    vec x = plus(sum, s[1], rough), y = plus(sum, s[3], rough);
    out[0] = plus(x, a, rough);
    out[1] = plus(x, plus(s[2], s[2], rough), rough);
    out[2] = plus(y, b, rough);
    out[3] = plus(y, plus(s[0], s[0], rough), rough);
    for (unsigned i = 0; i < 4; i++)
        out[i] = plus(out[i], v_set(constants[i]), rough);
}

/* The rest of the matrix, and canonical constants.  Results are within 0.57 p of zero. */
P2_APART void mix(vec (*s)[TD_P2_WIDTH], const struct layer *l, size_t n, const uint32_t *constants)
{
    uint32_t rough_constants[SIDE];
    for (unsigned i = 0; i < SIDE; i++)
        rough_constants[i] = (constants[i] >> 22 | constants[i + SIDE] >> 22 << 16) +
                             (7 * BIAS * 512 + ROUNDING) * BOTH_HALVES;
    for (size_t k = 0; k < n; k++) {
#pragma GCC unroll 1
        for (size_t c = 0; c < SIDE; c += 4) {
            vec rough[4], x[4], *low = s[k] + c, *high = low + SIDE;
            mix_four(rough, l[k].rough + c, l[k].rough_column, rough_constants + c, true);
            mix_four(x, low, l[k].column, constants + c, false);
            for (size_t i = 0; i < 4; i++)
                low[i] = less(x[i], v_high16u(rough[i], v_set(1u << 7)));
            mix_four(x, high, l[k].column, constants + SIDE + c, false);
            for (size_t i = 0; i < 4; i++)
                high[i] = less(x[i], v_shr(rough[i], 25));
        }
    }
}

/* ---- partial rounds.  Only element 0 is cubed; then every element i becomes S + v_i s_i, S the
 * sum of all and v = -2, 1, 2, 1/2, 3, 4, -1/2, -3, -4, then 2^-k and -2^-k.  Nine pairs (a, b)
 * have v_a = -v_b = v.  For half their sum h and half their difference g this step is
 *
 *     h' = S + v g,  g' = v h    and so    h'' = S' + v^2 h
 *
 * which costs one product for two elements, needs g at the ends only, and the sum needs 2 h.
 *
 * Words are unsigned here: single elements and the first h below 2p, the other h below p + 2^31. */

#define PAIRS 9u

static const uint8_t PAIR[PAIRS][2] = {{3, 6},   {4, 7},   {5, 8},   {9, 16}, {11, 17},
                                       {12, 18}, {13, 19}, {14, 20}, {15, 23}};
/* 1 / 2v in Montgomery form */
static const uint32_t PAIR_INVERSE[PAIRS] = {0x01FFFFFE, 0x00555555, 0x20000000,
                                             0x01FFFEFE, 0x07FFFFF8, 0x0FFFFFF0,
                                             0x1FFFFFE0, 0x3FFFFFC0, 0x06FDFBF8};

struct partial {
    vec first;                               /* element 0, its constant added, in (-p, p) */
    vec cubed, rest;                         /* its cube and the sum of the others, canonical */
    vec one, two, quarter, minus_7, minus_9; /* 1, 2, 10, 21, 22: v = 1, 2, 2^-2, -2^-7, -2^-9 */
    vec half[2][PAIRS]; /* h of this round and of the one before; [round % 2] is this one's */
};

/* x / 2^k in (-p, x / 2^k]: x = hi 2^k + lo, and 1 / 2^k = -(p - 1) / 2^k for k <= 24. */
P2_INLINE vec shrink(vec x, unsigned k)
{
    vec low = v_mul(v_and(x, v_set((1u << k) - 1u)), v_set(td_p2_factors.low[k]));
    return v_sub(v_shr(x, k), low);
}

/* x / 2^k = floor(x / 2^k) + (a value that depends on x mod 4), for k = 1 or 2; canonical if x is.
 */
P2_INLINE vec halve(vec x, unsigned k)
{
    static const uint32_t REST[2][4] = {{0, 0x3F800001, 0, 0x3F800001},
                                        {0, 0x5F400001, 0x3F800001, 0x1FC00001}};
    return v_add(v_shr(x, k), v_pick(x, REST[k - 1]));
}

/* The floor of what is less than n x / p by at most 1 / 200, for n <= 32. */
P2_INLINE vec quotient(vec x, uint32_t n)
{
    return v_shr(v_high16u(x, v_set((uint32_t)(((uint64_t)n << 41) / TD_KB_P) << 16)), 25);
}

/* h'' = S' + v^2 h; `above` is S' + p. */
P2_INLINE void pairs_step(vec h[PAIRS], vec sum, vec above)
{
    h[0] = v_add(halve(drop(h[0]), 2), sum);
    h[1] = v_add(less(v_add(v_shl(h[1], 3), h[1]), quotient(h[1], 9)), sum);
    h[2] = v_add(less(v_shl(h[2], 4), quotient(h[2], 16)), sum);
    h[3] = v_add(shrink(h[3], 16), above);
    h[4] = v_add(lift(shrink(h[4], 6)), sum);
    h[5] = v_add(shrink(h[5], 8), above);
    h[6] = v_add(shrink(h[6], 10), above);
    h[7] = v_add(shrink(h[7], 12), above);
    h[8] = v_add(shrink(v_add(shrink(h[8], 24), v_set(TD_KB_P)), 24), above);
}

struct total {
    vec sum;  /* modulo 2^32 */
    vec mean; /* in the upper 16 bits */
};

P2_INLINE struct total merge(struct total a, struct total b)
{
    return (struct total){v_add(a.sum, b.sum), v_mean16(a.mean, b.mean)};
}

P2_INLINE struct total total_of(vec a, vec b)
{
    return merge((struct total){a, a}, (struct total){b, b});
}

/* The sum of all elements but the first.  The mean is over 32 places, of which nine are zero, and
 * its error counts less than p / 100; the quotient is rounded to the nearest. */
P2_INLINE vec sum_of_rest(const struct partial *s, const vec h[PAIRS])
{
    struct total a = merge(merge(total_of(h[0], h[1]), total_of(h[2], h[3])),
                           merge(total_of(h[4], h[5]), total_of(h[6], h[7])));
    struct total b =
        merge(merge(total_of(s->one, s->two), total_of(s->quarter, s->minus_7)),
              merge(total_of(s->minus_9, v_set(0)), (struct total){v_add(h[8], h[8]), h[8]}));
    vec mean = v_mean16(a.mean, v_shr(b.mean, 1));
    return lift(
        less(v_add(v_add(a.sum, a.sum), b.sum), quotient(v_add(mean, v_set(TD_KB_P / 64)), 32)));
}

/* `constant` is the next round's. */
P2_INLINE void partial_round(struct partial *s, unsigned parity, uint32_t constant)
{
    const vec rest = s->rest, cubed = s->cubed;
    vec sum = add_mod(rest, cubed), above = v_add(sum, v_set(TD_KB_P));
    s->first = v_sub(add_mod(rest, v_set(constant)), cubed); /* S - 2 cubed */
    s->one = v_add(drop(s->one), sum);
    s->two = v_add(add_mod(drop(s->two), drop(s->two)), sum);
    s->quarter = v_add(halve(drop(s->quarter), 2), sum);
    s->minus_7 = v_sub(above, lift(shrink(s->minus_7, 7)));
    s->minus_9 = v_sub(above, lift(shrink(s->minus_9, 9)));
    pairs_step(s->half[parity ^ 1u], sum, above);
}

P2_INLINE void partial_begin(struct partial *p, const vec s[TD_P2_WIDTH])
{
    p->first = add_mod(lift(s[0]), v_set(TD_P2_PART_24[0]));
    p->one = lift(s[1]);
    p->two = lift(s[2]);
    p->quarter = lift(s[10]);
    p->minus_7 = lift(s[21]);
    p->minus_9 = lift(s[22]);
#pragma GCC unroll 9
    for (unsigned i = 0; i < PAIRS; i++) {
        vec a = lift(s[PAIR[i][0]]), b = lift(s[PAIR[i][1]]);
        p->half[0][i] = halve(v_add(a, b), 1);
        p->half[1][i] = lift(times(v_sub(a, b), PAIR_INVERSE[i])); /* as if h = g / v before */
    }
}

/* A canonical element, with its constant for the full round that follows. */
P2_INLINE void partial_put(vec s[TD_P2_WIDTH], unsigned i, vec x)
{
    s[i] = v_add(x, v_set(TD_P2_FULL_24[P2_FULL_HALF * TD_P2_WIDTH + i] - TD_KB_P));
}

_Static_assert(TD_P2_PARTIAL_24 % 2 == 1, "the last partial round has parity 0");

P2_INLINE void partial_end(vec s[TD_P2_WIDTH], const struct partial *p)
{
    partial_put(s, 0, lift(p->first));
    partial_put(s, 1, drop(p->one));
    partial_put(s, 2, drop(p->two));
    partial_put(s, 10, drop(p->quarter));
    partial_put(s, 21, drop(p->minus_7));
    partial_put(s, 22, drop(p->minus_9));
#pragma GCC unroll 9
    for (unsigned i = 0; i < PAIRS; i++) {
        vec h = drop(drop(p->half[1][i]));
        vec g = lift(times(v_sub(p->half[0][i], v_set(TD_KB_P)), TD_P2_DIAG_24[PAIR[i][0]]));
        partial_put(s, PAIR[i][0], add_mod(h, g));
        partial_put(s, PAIR[i][1], sub_mod(h, g));
    }
}

P2_APART void partial_rounds(vec (*s)[TD_P2_WIDTH], size_t n)
{
    struct partial p[P2_STATES];
    for (size_t k = 0; k < n; k++)
        partial_begin(&p[k], s[k]);
    for (unsigned round = 0; round < TD_P2_PARTIAL_24; round++) {
        const uint32_t next = round + 1 < TD_P2_PARTIAL_24 ? TD_P2_PART_24[round + 1] : 0;
#pragma GCC unroll 1
        for (size_t k = 0; k < n; k++) {
            vec y[2];
            cubes(y, &p[k].first, 1);
            p[k].cubed = lift(v_join(y[0], y[1]));
            p[k].rest = sum_of_rest(&p[k], p[k].half[round % 2]);
        }
#pragma GCC unroll 1
        for (size_t k = 0; k < n; k++)
            partial_round(&p[k], round % 2, next);
    }
    for (size_t k = 0; k < n; k++)
        partial_end(s[k], &p[k]);
}

/* ---- the permutation of n <= P2_STATES states */

/* One of the P2_FULL full rounds, and what else comes before it. */
P2_APART void permute_round(vec (*s)[TD_P2_WIDTH], size_t n, size_t round)
{
    static const uint32_t NONE[TD_P2_WIDTH] = {0};
    struct layer l[P2_STATES];
    if (n == 0)
        return;
    if (round == 0) {
        for (size_t k = 0; k < n; k++)
            sum_columns(&l[k], s[k], false);
        mix(s, l, n, TD_P2_FULL_24);
    }
    if (round == P2_FULL_HALF)
        partial_rounds(s, n);
    for (size_t k = 0; k < n; k++)
        sum_columns(&l[k], s[k], true);
    mix(s, l, n,
        (round + 1) % P2_FULL_HALF == 0 ? NONE : TD_P2_FULL_24 + (round + 1) * TD_P2_WIDTH);
}
