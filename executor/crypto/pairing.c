#include "executor/crypto/pairing.h"

void exec_pairing_psi(const struct exec_pairing_curve *c, struct exec_point *q)
{
    const struct exec_gf *f = &c->g2.f;
    struct exec_el factor;
    exec_gf_conjugate(f, &q->x);
    exec_gf_conjugate(f, &q->y);
    exec_gf_conjugate(f, &q->z);
    exec_gf_load(f, &factor, &c->psi_x);
    exec_gf_mul(f, &q->x, &q->x, &factor);
    exec_gf_load(f, &factor, &c->psi_y);
    exec_gf_mul(f, &q->y, &q->y, &factor);
}

/* Scott, "A note on group membership tests for G1, G2 and GT on BLS pairing-friendly curves". */
bool exec_pairing_in_g1(const struct exec_pairing_curve *c, const struct exec_point *p)
{
    struct exec_point sum = *p, image = *p;
    struct exec_el rise;
    union exec_residue beta;
    if (c->family == EXEC_PAIRING_BN) /* the curve has r points */
        return true;
    exec_curve_mul_digits(&c->g1, &sum, &c->u);
    exec_curve_mul_digits(&c->g1, &sum, &c->u);
    exec_mod_from_number(c->g1.f.p, &beta, &c->beta);
    exec_gf_mul_base(&c->g1.f, &image.x, &image.x, &beta);
    exec_curve_add(&c->g1, &sum, &image, &rise);
    return exec_curve_is_infinity(&c->g1, &sum);
}

/* BLS12: psi(q) = u q (Scott).  BN: (u + 1) q + psi(u q) + psi^2(u q) = psi^3(2 u q) (Dai, Lin,
 * Zhao, Zhou, "Fast subgroup membership testings for G1, G2 and GT on pairing-friendly curves"). */
bool exec_pairing_in_g2(const struct exec_pairing_curve *c, const struct exec_point *q)
{
    struct exec_point sum = *q, image = *q;
    struct exec_el rise;
    exec_curve_mul_digits(&c->g2, &sum, &c->u);
    if (c->family == EXEC_PAIRING_BN) {
        image = sum;
        exec_curve_add(&c->g2, &sum, q, &rise);
        for (uint32_t i = 0; i < 2u; i++) {
            exec_pairing_psi(c, &image);
            exec_curve_add(&c->g2, &sum, &image, &rise);
        }
        exec_curve_double(&c->g2, &image, &rise);
        exec_gf_negate(&c->g2.f, &image.y);
    }
    exec_pairing_psi(c, &image);
    exec_curve_add(&c->g2, &sum, &image, &rise);
    return exec_curve_is_infinity(&c->g2, &sum);
}

/* ---- the Miller loop */

/* Multiplies by the line that has just given pair->t, at the pair's point of G1.  It has the slope
 * rise / z and passes through -t; factors of smaller fields vanish in the final exponentiation. */
static void mul_line(const struct exec_pairing_curve *c, struct exec_el12 *value,
                     const struct exec_pairing_pair *pair, const struct exec_el *rise)
{
    const struct exec_gf *f = &c->g2.f;
    const bool divides = c->family == EXEC_PAIRING_BN;
    struct exec_el12 line;
    struct exec_el zz, *of_y = &line.c[divides ? 0 : 3], *of_x = &line.c[divides ? 1 : 2],
                       *constant = &line.c[divides ? 3 : 0];
    exec_gf_square(f, &zz, &pair->t.z);
    exec_gf_mul(f, of_y, &zz, &pair->t.z);
    exec_gf_mul_base(f, of_y, of_y, &pair->y);
    exec_gf_mul(f, of_x, &zz, rise);
    exec_gf_mul_base(f, of_x, of_x, &pair->minus_x);
    *constant = pair->t.y;
    exec_gf_mul_add(f, constant, rise, &pair->t.x);
    exec_gf12_mul(&c->gt, value, &line, divides ? 0x0bu : 0x0du);
}

/* t is never infinity nor q's opposite: q has order r, and no multiplier on the way is 0 modulo r.
 */
static void miller_loop(struct exec_pairing *s)
{
    const struct exec_pairing_curve *c = s->curve;
    struct exec_el12 value;
    struct exec_el rise;
    exec_gf12_one(&c->gt, &value);
    for (uint32_t i = 0; i < c->loop.count; i++) {
        if (i > 0)
            exec_gf12_square(&c->gt, &value);
        for (struct exec_pairing_pair *pair = s->pairs; pair < s->pairs + s->count; pair++) {
            exec_curve_double(&c->g2, &pair->t, &rise);
            mul_line(c, &value, pair, &rise);
            if (c->loop.digit[i] == 0)
                continue;
            exec_curve_add_signed(&c->g2, &pair->t, &pair->q, c->loop.digit[i], &rise);
            mul_line(c, &value, pair, &rise);
        }
    }
    for (uint32_t i = 0; i < 2u * s->count && c->family == EXEC_PAIRING_BN; i++) {
        struct exec_pairing_pair *pair = &s->pairs[i / 2u]; /* plus psi(q), minus psi^2(q) */
        exec_pairing_psi(c, &pair->q);
        exec_curve_add_signed(&c->g2, &pair->t, &pair->q, i % 2u == 0 ? 1 : -1, &rise);
        mul_line(c, &value, pair, &rise);
    }
    if (!s->empty)
        exec_gf12_mul(&c->gt, &value, &s->product, EXEC_GF12_DENSE);
    s->product = value;
    s->empty = false;
    s->count = 0;
}

void exec_pairing_begin(struct exec_pairing *s, const struct exec_pairing_curve *curve)
{
    s->curve = curve;
    s->empty = true;
    s->count = 0;
}

void exec_pairing_add(struct exec_pairing *s, const struct exec_point *p,
                      const struct exec_point *q)
{
    const struct exec_pairing_curve *c = s->curve;
    if (exec_curve_is_infinity(&c->g1, p) || exec_curve_is_infinity(&c->g2, q))
        return;
    struct exec_pairing_pair *pair = &s->pairs[s->count++];
    pair->minus_x = p->x.c[0];
    exec_mod_add_scaled(c->g1.f.p, &pair->minus_x, &pair->minus_x, -2);
    pair->y = p->y.c[0];
    pair->q = pair->t = *q;
    if (s->count == EXEC_PAIRING_GROUP)
        miller_loop(s);
}

/* ---- the final exponentiation, to a multiple of (p^12 - 1) / r that is prime to r */

/* a *= b^(p^frobenius), or its inverse; b is of the cyclotomic subgroup. */
static void mul_image(const struct exec_gf12 *t, struct exec_el12 *a, const struct exec_el12 *b,
                      uint32_t frobenius, bool inverse)
{
    struct exec_el12 image = *b;
    if (frobenius > 0)
        exec_gf12_frobenius(t, &image, frobenius);
    if (inverse)
        exec_gf12_conjugate(t, &image);
    exec_gf12_mul(t, a, &image, EXEC_GF12_DENSE);
}

/* With a = 12 u^3 + 6 u^2 + 6 u and b = a - 2 u, the exponent is (a + 6 u^2 + 1) + b p + a p^2 +
 * (b - 1) p^3 (Fuentes-Castaneda, Knapp, Rodriguez-Henriquez 2011). */
static void hard_part_bn(const struct exec_pairing_curve *c, struct exec_el12 *f)
{
    const struct exec_gf12 *t = &c->gt;
    struct exec_el12 u2 = *f, u6, uu6, a, b;
    exec_gf12_cyclotomic_pow(t, &u2, &c->u);
    exec_gf12_cyclotomic_square(t, &u2);
    u6 = u2;
    exec_gf12_cyclotomic_square(t, &u6);
    mul_image(t, &u6, &u2, 0, false);
    uu6 = u6;
    exec_gf12_cyclotomic_pow(t, &uu6, &c->u);
    a = uu6;
    exec_gf12_cyclotomic_square(t, &a);
    exec_gf12_cyclotomic_pow(t, &a, &c->u);
    mul_image(t, &a, &uu6, 0, false);
    mul_image(t, &a, &u6, 0, false);
    b = a;
    mul_image(t, &b, &u2, 0, true);
    mul_image(t, f, f, 3, true);
    mul_image(t, f, &a, 0, false);
    mul_image(t, f, &uu6, 0, false);
    mul_image(t, f, &b, 1, false);
    mul_image(t, f, &a, 2, false);
    mul_image(t, f, &b, 3, false);
}

/* (u - 1)^2 (u + p) (u^2 + p^2 - 1) + 3 (Hayashida, Hayasaka, Teruya 2020), with u = -|u|. */
static void hard_part_bls12(const struct exec_pairing_curve *c, struct exec_el12 *f)
{
    const struct exec_gf12 *t = &c->gt;
    struct exec_el12 a = *f, before;
    for (uint32_t i = 0; i < 2u; i++) {
        before = a;
        exec_gf12_cyclotomic_pow(t, &a, &c->u);
        mul_image(t, &a, &before, 0, false);
    }
    before = a;
    exec_gf12_cyclotomic_pow(t, &a, &c->u);
    exec_gf12_conjugate(t, &a);
    mul_image(t, &a, &before, 1, false);
    before = a;
    exec_gf12_cyclotomic_pow(t, &a, &c->u);
    exec_gf12_cyclotomic_pow(t, &a, &c->u);
    mul_image(t, &a, &before, 2, false);
    mul_image(t, &a, &before, 0, true);
    mul_image(t, &a, f, 0, false);
    exec_gf12_cyclotomic_square(t, f);
    mul_image(t, f, &a, 0, false);
}

bool exec_pairing_is_one(struct exec_pairing *s)
{
    const struct exec_pairing_curve *c = s->curve;
    if (s->count > 0)
        miller_loop(s);
    if (s->empty)
        return true;
    struct exec_el12 f = s->product;
    exec_gf12_invert(&c->gt, &f);
    exec_gf12_conjugate(&c->gt, &s->product);
    exec_gf12_mul(&c->gt, &f, &s->product, EXEC_GF12_DENSE);
    mul_image(&c->gt, &f, &f, 2, false);
    if (c->family == EXEC_PAIRING_BN)
        hard_part_bn(c, &f);
    else
        hard_part_bls12(c, &f);
    return exec_gf12_is_one(&c->gt, &f);
}
