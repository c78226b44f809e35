#include "prover/field/ext.h"

/* Column j of the matrix of x -> a x is a X^j. */
static struct prv_ext times_x(struct prv_ext a)
{
    return (struct prv_ext){{a.c[4], a.c[0], td_kb_sub(a.c[1], a.c[4]), a.c[2], a.c[3]}};
}

/* The same modulo p, at most 2^57. */
static uint64_t fold(uint64_t x)
{
    return (x & UINT32_MAX) + (x >> 32) * ((UINT64_C(1) << 32) % TD_KB_P);
}

static struct td_kb reduce(uint64_t x)
{
    return (struct td_kb){.v = (uint32_t)(x % TD_KB_P)};
}

/* Four products and something folded are below 2^64. The coefficients of X^5 to X^8 return by the
 * rules of ext.h. */
struct prv_ext prv_ext_mul(struct prv_ext a, struct prv_ext b)
{
    uint64_t t[2 * PRV_EXT_DEGREE - 1] = {0};
#pragma GCC unroll 5
    for (unsigned j = 0; j < PRV_EXT_DEGREE; j++) {
        if (j == 4)
            t[4] = fold(t[4]);
#pragma GCC unroll 5
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            t[i + j] += (uint64_t)a.c[j].v * b.c[i].v;
    }
    const uint64_t above = (uint64_t)TD_KB_P << 27; /* all that is folded */
    const uint64_t t5 = fold(t[5]), t6 = fold(t[6]), t7 = fold(t[7]), t8 = fold(t[8]);
    return (struct prv_ext){{reduce(t[0] + t5 + above - t8), reduce(t[1] + t6),
                             reduce(t[2] + t7 + t8 + above - t5),
                             reduce(fold(t[3]) + t8 + above - t6), reduce(t[4] + above - t7)}};
}

struct prv_ext prv_ext_scale(struct prv_ext a, struct td_kb s)
{
    uint32_t mont = td_kb_to_mont(s);
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = td_kb_mont_mul(a.c[i].v, mont);
    return a;
}

struct prv_ext prv_ext_pow(struct prv_ext a, uint64_t e)
{
    struct prv_ext result = prv_ext_of_u32(1);
    for (; e != 0; e >>= 1) {
        if (e & 1)
            result = prv_ext_mul(result, a);
        a = prv_ext_mul(a, a);
    }
    return result;
}

/* Gaussian elimination on [a | 1]; the matrix is regular because a field has no zero divisors. */
struct prv_ext prv_ext_inv(struct prv_ext a)
{
    struct td_kb m[PRV_EXT_DEGREE][PRV_EXT_DEGREE + 1] = {{{0}}};
    if (prv_ext_is_base(a))
        return prv_ext_of(td_kb_inv(a.c[0]));
    for (unsigned j = 0; j < PRV_EXT_DEGREE; j++, a = times_x(a)) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            m[i][j] = a.c[i];
    }
    m[0][PRV_EXT_DEGREE].v = 1;

    for (unsigned col = 0; col < PRV_EXT_DEGREE; col++) {
        unsigned pivot = col;
        while (m[pivot][col].v == 0)
            pivot++;
        struct td_kb scale = td_kb_inv(m[pivot][col]);
        for (unsigned j = col; j <= PRV_EXT_DEGREE; j++) {
            struct td_kb v = td_kb_mul(m[pivot][j], scale);
            m[pivot][j] = m[col][j];
            m[col][j] = v;
        }
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
            struct td_kb factor = m[i][col];
            if (i == col || factor.v == 0)
                continue;
            for (unsigned j = col; j <= PRV_EXT_DEGREE; j++)
                m[i][j] = td_kb_sub(m[i][j], td_kb_mul(factor, m[col][j]));
        }
    }
    struct prv_ext out;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        out.c[i] = m[i][PRV_EXT_DEGREE];
    return out;
}

/* Montgomery's trick: scratch[i] is the product of all non-zero values up to i. */
void prv_ext_inv_many(struct prv_ext *values, size_t count, struct prv_ext *scratch)
{
    const struct prv_ext one = prv_ext_of_u32(1);
    struct prv_ext product = one;
    for (size_t i = 0; i < count; i++) {
        if (!prv_ext_is_zero(values[i]))
            product = prv_ext_mul(product, values[i]);
        scratch[i] = product;
    }
    struct prv_ext rest = prv_ext_inv(product); /* 1 / scratch[i] */
    for (size_t i = count; i-- > 0;) {
        struct prv_ext value = values[i];
        if (prv_ext_is_zero(value))
            continue;
        values[i] = prv_ext_mul(rest, i > 0 ? scratch[i - 1] : one);
        rest = prv_ext_mul(rest, value);
    }
}

void prv_ext_inner(struct prv_ext *out, const struct prv_ext *a, const struct prv_ext *b,
                   uint32_t count)
{
    struct prv_ext sum = {{{0}}};
    for (uint32_t i = 0; i < count; i++)
        sum = prv_ext_add(sum, prv_ext_mul(a[i], b[i]));
    *out = sum;
}

void prv_ext_value(struct prv_ext *out, const struct td_kb *a, const struct prv_ext *powers,
                   uint32_t count)
{
    uint64_t acc[PRV_EXT_DEGREE] = {0};
    for (uint32_t k = 0; k < count; k++) {
#pragma GCC unroll 5
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            acc[i] = (k % 4 == 0 ? fold(acc[i]) : acc[i]) + (uint64_t)powers[k].c[i].v * a[k].v;
    }
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        out->c[i] = reduce(acc[i]);
}
