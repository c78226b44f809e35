/* Sums of products in lanes, reduced once, and with them the extension: an element is five vectors.
 * [prover]
 *
 * 1. A product of canonical words is below p^2, and 2^32 p is a little more than 2 p^2.  So four
 *    products fit 64 bits; w_fold brings up to four, or what was folded and two more, below 2^32 p.
 * 2. As everywhere in lanes.h, a product counts 2^-32: one factor is in Montgomery form where the
 *    result shall be plain. */
#pragma once

#include "prover/field/ext.h"
#include "prover/field/lanes.h"

#define WIDE_FOLD ((uint64_t)TD_KB_P << 32)

#if LANES > 1
struct wide {
    vec even, odd; /* 64-bit lanes */
};

/* For x < 2^33 p.  Only the upper word changes, so a minimum of words does it. */
LANE_INLINE vec v_fold_64(vec x)
{
    return v_min(x, v_sub_raw(x, v_set_64(WIDE_FOLD)));
}

LANE_INLINE struct wide w_mul(vec a, vec b)
{
    return (struct wide){v_mul_64(a, b), v_mul_64(v_high(a), v_high(b))};
}

/* s the same in every lane. */
LANE_INLINE struct wide w_scale(vec a, vec s)
{
    return (struct wide){v_mul_64(a, s), v_mul_64(v_high(a), s)};
}

LANE_INLINE struct wide w_add(struct wide a, struct wide b)
{
    return (struct wide){v_add_64(a.even, b.even), v_add_64(a.odd, b.odd)};
}

LANE_INLINE struct wide w_fold(struct wide a)
{
    return (struct wide){v_fold_64(a.even), v_fold_64(a.odd)};
}

/* Of what is below 2^32 p. */
LANE_INLINE vec w_reduce(struct wide a)
{
    return v_reduce(a.even, a.odd);
}
#else
struct wide {
    uint64_t x;
};

LANE_INLINE struct wide w_mul(vec a, vec b)
{
    return (struct wide){(uint64_t)a * b};
}

LANE_INLINE struct wide w_scale(vec a, vec s)
{
    return w_mul(a, s);
}

LANE_INLINE struct wide w_add(struct wide a, struct wide b)
{
    return (struct wide){a.x + b.x};
}

LANE_INLINE struct wide w_fold(struct wide a)
{
    return (struct wide){a.x >= WIDE_FOLD ? a.x - WIDE_FOLD : a.x};
}

LANE_INLINE vec w_reduce(struct wide a)
{
    return td_kb_mont_reduce(a.x);
}
#endif

/* ---- the extension */

struct vec_ext {
    vec c[PRV_EXT_DEGREE];
};

/* Coefficients lie `pitch` words apart. */
LANE_INLINE struct vec_ext ve_load(const uint32_t *from, size_t pitch)
{
    struct vec_ext a;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = v_load(from + i * pitch);
    return a;
}

LANE_INLINE void ve_store(uint32_t *to, size_t pitch, struct vec_ext a)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        v_store(to + i * pitch, a.c[i]);
}

LANE_INLINE struct vec_ext ve_set(const struct prv_ext *a)
{
    struct vec_ext r;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        r.c[i] = v_set(a->c[i].v);
    return r;
}

LANE_INLINE struct vec_ext ve_add(struct vec_ext a, struct vec_ext b)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = v_add(a.c[i], b.c[i]);
    return a;
}

LANE_INLINE struct vec_ext ve_sub(struct vec_ext a, struct vec_ext b)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = v_sub(a.c[i], b.c[i]);
    return a;
}

/* Five sums, before reduction. */
struct wide_ext {
    struct wide c[PRV_EXT_DEGREE];
};

/* a b, with room for one more product; 25 products.  Row i of the table is b X^i. */
LANE_INLINE struct wide_ext we_mul(struct vec_ext a, struct vec_ext b)
{
    const vec *y = b.c;
    vec k = v_sub(y[1], y[4]), l = v_sub(y[0], y[3]), m = v_sub(y[4], y[2]), n = v_sub(y[3], k);
    const vec x[PRV_EXT_DEGREE][PRV_EXT_DEGREE] = {{y[0], y[1], y[2], y[3], y[4]},
                                                   {y[4], y[0], k, y[2], y[3]},
                                                   {y[3], y[4], l, k, y[2]},
                                                   {y[2], y[3], m, l, k},
                                                   {k, y[2], n, m, l}};
    struct wide_ext r;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
        struct wide two = w_add(w_mul(a.c[0], x[0][i]), w_mul(a.c[1], x[1][i]));
        struct wide more = w_add(w_mul(a.c[2], x[2][i]), w_mul(a.c[3], x[3][i]));
        r.c[i] = w_add(w_fold(w_add(two, more)), w_mul(a.c[4], x[4][i]));
    }
    return r;
}

/* sum + a s, for a base value s; takes the room that we_mul leaves. */
LANE_INLINE struct wide_ext we_add_scaled(struct wide_ext sum, struct vec_ext a, vec s)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        sum.c[i] = w_add(sum.c[i], w_mul(a.c[i], s));
    return sum;
}

LANE_INLINE struct vec_ext we_reduce(struct wide_ext a)
{
    struct vec_ext r;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        r.c[i] = w_reduce(w_fold(a.c[i]));
    return r;
}

LANE_INLINE struct vec_ext ve_mul(struct vec_ext a, struct vec_ext b)
{
    return we_reduce(we_mul(a, b));
}
