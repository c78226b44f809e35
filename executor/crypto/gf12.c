#include "executor/crypto/gf12.h"

#include "base/core/memory.h"

/* out = xi a; out is not a. */
static void mul_xi(const struct exec_gf12 *t, struct exec_el *out, const struct exec_el *a)
{
    exec_gf_scale(&t->f, out, a, t->xi_real);
    exec_mod_add_scaled(t->f.p, &out->c[0], &a->c[1], -1);
    exec_mod_add_scaled(t->f.p, &out->c[1], &a->c[0], 1);
}

void exec_gf12_one(const struct exec_gf12 *t, struct exec_el12 *a)
{
    memset(a, 0, sizeof *a);
    exec_gf_one(&t->f, &a->c[0]);
}

bool exec_gf12_is_one(const struct exec_gf12 *t, const struct exec_el12 *a)
{
    struct exec_el error;
    exec_gf_one(&t->f, &error);
    exec_gf_add_scaled(&t->f, &error, &a->c[0], -1);
    for (uint32_t k = 1; k < 6u; k++) {
        if (!exec_gf_is_zero(&t->f, &a->c[k]))
            return false;
    }
    return exec_gf_is_zero(&t->f, &error);
}

/* *sum = a b for the first term of a sum, else += a b. */
static inline void term(const struct exec_gf *f, struct exec_el *sum, bool first,
                        const struct exec_el *a, const struct exec_el *b)
{
    if (first)
        exec_gf2_mul(f->p, sum, a, b);
    else
        exec_gf2_mul_add(f->p, sum, a, b);
}

void exec_gf12_mul(const struct exec_gf12 *t, struct exec_el12 *a, const struct exec_el12 *b,
                   uint32_t mask)
{
    struct exec_el12 product;
    struct exec_el wrapped;
    bool first = true;
    for (uint32_t j = 0; j < 6u; j++) {
        if ((mask >> j & 1u) == 0)
            continue;
        if (j > 0)
            mul_xi(t, &wrapped, &b->c[j]);
        for (uint32_t i = 0; i < 6u; i++) {
            if (i + j < 6u)
                term(&t->f, &product.c[i + j], first, &a->c[i], &b->c[j]);
            else
                term(&t->f, &product.c[i + j - 6u], first, &a->c[i], &wrapped);
        }
        first = false;
    }
    *a = product;
}

void exec_gf12_square(const struct exec_gf12 *t, struct exec_el12 *a)
{
    struct exec_el12 square;
    struct exec_el twice, wrapped[6];
    for (uint32_t j = 3; j < 6u; j++)
        mul_xi(t, &wrapped[j], &a->c[j]);
    for (uint32_t i = 0; i < 6u; i++) {
        if (i < 5u)
            exec_gf_scale(&t->f, &twice, &a->c[i], 2);
        for (uint32_t j = i; j < 6u; j++) {
            const struct exec_el *left = i == j ? &a->c[i] : &twice;
            if (i + j < 6u)
                term(&t->f, &square.c[i + j], i == 0, left, &a->c[j]);
            else
                exec_gf_mul_add(&t->f, &square.c[i + j - 6u], left, &wrapped[j]);
        }
    }
    *a = square;
}

void exec_gf12_frobenius(const struct exec_gf12 *t, struct exec_el12 *a, uint32_t times)
{
    struct exec_el gamma, power;
    exec_gf_load(&t->f, &gamma, &t->gamma);
    exec_gf_one(&t->f, &power);
    for (uint32_t k = 0; k < 6u; k++) {
        for (uint32_t i = 0; i < times; i++) {
            exec_gf_conjugate(&t->f, &a->c[k]);
            exec_gf_mul(&t->f, &a->c[k], &a->c[k], &power);
        }
        exec_gf_mul(&t->f, &power, &power, &gamma);
    }
}

void exec_gf12_conjugate(const struct exec_gf12 *t, struct exec_el12 *a)
{
    for (uint32_t k = 1; k < 6u; k += 2u)
        exec_gf_negate(&t->f, &a->c[k]);
}

/* The product of a's other five conjugates over F_p2, divided by the product of all six. */
void exec_gf12_invert(const struct exec_gf12 *t, struct exec_el12 *a)
{
    const uint32_t even = 0x15u;
    struct exec_el12 norm = *a, conjugate;
    exec_gf12_conjugate(t, a);
    exec_gf12_mul(t, &norm, a, EXEC_GF12_DENSE); /* of F_p6 */
    conjugate = norm;
    for (uint32_t i = 0; i < 2u; i++) {
        exec_gf12_frobenius(t, &conjugate, 2);
        exec_gf12_mul(t, a, &conjugate, even);
        exec_gf12_mul(t, &norm, &conjugate, even);
    }
    exec_gf_invert(&t->f, &norm.c[0], &norm.c[0]);
    exec_gf12_mul(t, a, &norm, 1u);
}

/* With s = w^3, a is the sum of (c[k] + c[k + 3] s) w^k for k < 3; the square of such a pair is
 * real[k] + 2 cross[k] s. */
void exec_gf12_cyclotomic_square(const struct exec_gf12 *t, struct exec_el12 *a)
{
    const struct exec_gf *f = &t->f;
    struct exec_el real[3], cross[3], wrapped;
    for (uint32_t k = 0; k < 3u; k++) {
        mul_xi(t, &wrapped, &a->c[k + 3u]);
        exec_gf_mul(f, &real[k], &a->c[k], &a->c[k]);
        exec_gf_mul_add(f, &real[k], &wrapped, &a->c[k + 3u]);
        exec_gf_mul(f, &cross[k], &a->c[k], k == 2 ? &wrapped : &a->c[k + 3u]);
    }
    for (uint32_t k = 0; k < 3u; k++) {
        struct exec_el *even = &a->c[(size_t)2 * k], *odd = &a->c[k == 2 ? 1u : 2u * k + 3u];
        exec_gf_add_scaled(f, even, even, -3);
        exec_gf_add_scaled(f, even, &real[k], 3);
        exec_gf_scale(f, odd, odd, 2);
        exec_gf_add_scaled(f, odd, &cross[k], 6);
    }
}

void exec_gf12_cyclotomic_pow(const struct exec_gf12 *t, struct exec_el12 *a,
                              const struct exec_digits *k)
{
    struct exec_el12 base = *a, inverse = *a;
    exec_gf12_conjugate(t, &inverse);
    for (uint32_t i = 0; i < k->count; i++) {
        exec_gf12_cyclotomic_square(t, a);
        if (k->digit[i] != 0)
            exec_gf12_mul(t, a, k->digit[i] > 0 ? &base : &inverse, EXEC_GF12_DENSE);
    }
}
