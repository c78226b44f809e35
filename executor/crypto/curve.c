#include "executor/crypto/curve.h"

#include "base/core/assert.h"
#include "base/core/memory.h"

#define SCALAR_NIBBLES 64u

void exec_curve_infinity(struct exec_point *p)
{
    memset(p, 0, sizeof *p);
}

bool exec_curve_is_infinity(const struct exec_curve *c, const struct exec_point *p)
{
    return exec_gf_is_zero(&c->f, &p->z);
}

void exec_curve_rhs(const struct exec_curve *c, struct exec_el *out, const struct exec_el *x)
{
    struct exec_el xx;
    exec_gf_load(&c->f, out, &c->b);
    exec_gf_square(&c->f, &xx, x);
    exec_gf_mul_add(&c->f, out, &xx, x);
    if (c->a_is_minus_3)
        exec_gf_add_scaled(&c->f, out, x, -3);
}

bool exec_curve_from_affine(const struct exec_curve *c, struct exec_point *p)
{
    struct exec_el error;
    if (exec_gf_is_zero(&c->f, &p->x) && exec_gf_is_zero(&c->f, &p->y)) {
        exec_curve_infinity(p);
        return true;
    }
    exec_gf_one(&c->f, &p->z);
    exec_curve_rhs(c, &error, &p->x);
    exec_gf_mul_sub(&c->f, &error, &p->y, &p->y);
    return exec_gf_is_zero(&c->f, &error);
}

void exec_curve_to_affine(const struct exec_curve *c, struct exec_point *p)
{
    const struct exec_gf *f = &c->f;
    struct exec_el power;
    exec_gf_invert(f, &p->z, &p->z);
    exec_gf_square(f, &power, &p->z);
    exec_gf_mul(f, &p->x, &p->x, &power);
    exec_gf_mul(f, &power, &power, &p->z);
    exec_gf_mul(f, &p->y, &p->y, &power);
}

void exec_curve_double(const struct exec_curve *c, struct exec_point *p, struct exec_el *rise)
{
    const struct exec_gf field = c->f, *f = &field; /* a copy stays in registers */
    struct exec_el t, yy2, s;
    exec_gf_square(f, rise, &p->x);
    if (c->a_is_minus_3) {
        exec_gf_square(f, &t, &p->z);
        exec_gf_mul_sub(f, rise, &t, &t);
    }
    exec_gf_scale(f, rise, rise, 3);
    exec_gf_scale(f, &t, &p->y, 2);
    exec_gf_mul(f, &p->z, &p->z, &t);
    exec_gf_mul(f, &yy2, &t, &p->y);
    exec_gf_scale(f, &t, &yy2, 2);
    exec_gf_mul(f, &s, &t, &p->x); /* 4 x y^2 */
    exec_gf_square(f, &p->x, rise);
    exec_gf_add_scaled(f, &p->x, &s, -2);
    exec_gf_add_scaled(f, &s, &p->x, -1);
    exec_gf_mul(f, &p->y, rise, &s);
    exec_gf_mul_sub(f, &p->y, &t, &yy2); /* 8 y^4 */
}

void exec_curve_add(const struct exec_curve *c, struct exec_point *p, const struct exec_point *q,
                    struct exec_el *rise)
{
    const struct exec_gf field = c->f, *f = &field; /* a copy stays in registers */
    struct exec_el t, u, s, run;
    if (exec_curve_is_infinity(c, q))
        return;
    if (exec_curve_is_infinity(c, p)) {
        *p = *q;
        return;
    }
    exec_gf_square(f, &t, &q->z);
    exec_gf_mul(f, &u, &p->x, &t);
    exec_gf_mul(f, &run, &t, &q->z);
    exec_gf_mul(f, &s, &p->y, &run);
    exec_gf_square(f, &t, &p->z);
    exec_gf_mul(f, &run, &t, &p->z);
    exec_gf_mul(f, rise, &q->y, &run);
    exec_gf_add_scaled(f, rise, &s, -1);
    exec_gf_mul(f, &run, &q->x, &t);
    exec_gf_add_scaled(f, &run, &u, -1);
    if (exec_gf_is_zero(f, &run) && exec_gf_is_zero(f, rise)) {
        exec_curve_double(c, p, rise);
        return;
    }
    exec_gf_mul(f, &t, &p->z, &q->z);
    exec_gf_mul(f, &p->z, &t, &run); /* zero for opposite points */
    exec_gf_square(f, &t, &run);
    exec_gf_mul(f, &u, &u, &t);
    exec_gf_mul(f, &run, &run, &t);
    exec_gf_square(f, &p->x, rise);
    exec_gf_add_scaled(f, &p->x, &run, -1);
    exec_gf_add_scaled(f, &p->x, &u, -2);
    exec_gf_add_scaled(f, &u, &p->x, -1);
    exec_gf_mul(f, &p->y, rise, &u);
    exec_gf_mul_sub(f, &p->y, &s, &run);
}

void exec_curve_add_signed(const struct exec_curve *c, struct exec_point *p,
                           const struct exec_point *q, int sign, struct exec_el *rise)
{
    if (sign > 0) {
        exec_curve_add(c, p, q, rise);
        return;
    }
    struct exec_point opposite = *q;
    exec_gf_negate(&c->f, &opposite.y);
    exec_curve_add(c, p, &opposite, rise);
}

void exec_curve_mul_digits(const struct exec_curve *c, struct exec_point *p,
                           const struct exec_digits *k)
{
    const struct exec_point base = *p;
    struct exec_el rise;
    for (uint32_t i = 0; i < k->count; i++) {
        exec_curve_double(c, p, &rise);
        if (k->digit[i] != 0)
            exec_curve_add_signed(c, p, &base, k->digit[i], &rise);
    }
}

void exec_curve_add_multiples(const struct exec_curve *c, struct exec_point *sum,
                              const struct exec_point *points, const uint8_t *const *scalars,
                              uint32_t count)
{
    struct exec_point multiples[EXEC_CURVE_TERMS_MAX][15], total;
    struct exec_el rise;
    TD_ASSERT(count <= EXEC_CURVE_TERMS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        multiples[i][0] = points[i];
        for (uint32_t k = 2; k <= 15u; k++) {
            struct exec_point *multiple = &multiples[i][k - 1u];
            *multiple = multiples[i][k % 2u == 0 ? k / 2u - 1u : k - 2u];
            if (k % 2u == 0)
                exec_curve_double(c, multiple, &rise);
            else
                exec_curve_add(c, multiple, &points[i], &rise);
        }
    }
    exec_curve_infinity(&total);
    for (uint32_t at = 0; at < SCALAR_NIBBLES; at++) {
        for (uint32_t k = exec_curve_is_infinity(c, &total) ? 0u : 4u; k > 0; k--)
            exec_curve_double(c, &total, &rise);
        for (uint32_t i = 0; i < count; i++) {
            const uint32_t nibble = (uint32_t)scalars[i][at / 2u] >> (at % 2u == 0 ? 4u : 0u) & 15u;
            if (nibble != 0)
                exec_curve_add(c, &total, &multiples[i][nibble - 1u], &rise);
        }
    }
    exec_curve_add(c, sum, &total, &rise);
}
