/* The quintic extension of KoalaBear, F_p[X] / (X^5 + X^2 - 1): where every challenge of a proof
 * lives.  155 bits; X^5 + X^2 - 1 is irreducible (test_ext shows it by Ben-Or's test).
 *
 *     X^5 = 1 - X^2     X^6 = X - X^3     X^7 = X^2 - X^4     X^8 = X^3 + X^2 - 1
 *
 * 1. Coefficients are canonical, least power first; so are they in proofs.
 * 2. Freestanding.  Speed on many values at once is prover/field/lanes_ext.h's. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/core/field.h"

#define PRV_EXT_DEGREE 5u

struct prv_ext {
    struct td_kb c[PRV_EXT_DEGREE];
};

static inline struct prv_ext prv_ext_of(struct td_kb a)
{
    return (struct prv_ext){{a}};
}

static inline struct prv_ext prv_ext_of_u32(uint32_t a)
{
    return (struct prv_ext){{{.v = a}}};
}

static inline struct prv_ext prv_ext_add(struct prv_ext a, struct prv_ext b)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = td_kb_add(a.c[i], b.c[i]);
    return a;
}

static inline struct prv_ext prv_ext_sub(struct prv_ext a, struct prv_ext b)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = td_kb_sub(a.c[i], b.c[i]);
    return a;
}

struct prv_ext prv_ext_mul(struct prv_ext a, struct prv_ext b);

/* a * s for s in F_p: five multiplications instead of 25. */
struct prv_ext prv_ext_scale(struct prv_ext a, struct td_kb s);

static inline struct prv_ext prv_ext_neg(struct prv_ext a)
{
    return prv_ext_sub((struct prv_ext){{{0}}}, a);
}

static inline bool prv_ext_eq(struct prv_ext a, struct prv_ext b)
{
    uint32_t differ = 0;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        differ |= a.c[i].v ^ b.c[i].v;
    return differ == 0;
}

static inline bool prv_ext_is_zero(struct prv_ext a)
{
    return a.c[0].v == 0 && (a.c[1].v | a.c[2].v | a.c[3].v | a.c[4].v) == 0;
}

/* In F_p itself; no challenge may be, since domains lie there. */
static inline bool prv_ext_is_base(struct prv_ext a)
{
    return (a.c[1].v | a.c[2].v | a.c[3].v | a.c[4].v) == 0;
}

struct prv_ext prv_ext_pow(struct prv_ext a, uint64_t e);

/* 1/a; that of 0 is 0, as in the base field.  Solves the 5x5 system a * x = 1: about 100
 * multiplications and five base inversions. */
struct prv_ext prv_ext_inv(struct prv_ext a);

/* Invert count values in place with one inversion; zeros stay zero.  scratch: count values. */
void prv_ext_inv_many(struct prv_ext *values, size_t count, struct prv_ext *scratch);

/* prv_ext_inner: *out = sum of a[i] b[i], i < count.
 * prv_ext_value: *out = sum of a[i] b^i, i < count, for powers = 1, b, b^2, .. */
void prv_ext_inner(struct prv_ext *out, const struct prv_ext *a, const struct prv_ext *b,
                   uint32_t count);
void prv_ext_value(struct prv_ext *out, const struct td_kb *a, const struct prv_ext *powers,
                   uint32_t count);
