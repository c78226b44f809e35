#include "executor/crypto/p256.h"

#include "executor/crypto/curve_tables.h"

enum { AT_DIGEST = 0, AT_R = 32, AT_S = 64, AT_X = 96, AT_Y = 128 };

static bool decode_nonzero(union exec_residue *out, const uint8_t *in)
{
    return exec_mod_decode(&EXEC_P256_ORDER, out, in) && !exec_mod_is_zero(&EXEC_P256_ORDER, out);
}

bool exec_p256_verify(const uint8_t in[EXEC_P256_INPUT_BYTES])
{
    const struct exec_curve *c = &EXEC_P256;
    const struct exec_modulus *n = &EXEC_P256_ORDER;
    struct exec_point points[2], sum;
    union exec_residue r, s, t;
    struct exec_number x;
    uint8_t factors[2][32];
    if (!decode_nonzero(&r, in + AT_R) || !decode_nonzero(&s, in + AT_S) ||
        !exec_mod_decode(c->f.p, &points[1].x.c[0], in + AT_X) ||
        !exec_mod_decode(c->f.p, &points[1].y.c[0], in + AT_Y) ||
        !exec_curve_from_affine(c, &points[1]) || exec_curve_is_infinity(c, &points[1]))
        return false;
    exec_mod_invert(n, &s, &s);
    (void)exec_mod_decode(n, &t, in + AT_DIGEST); /* a digest may exceed n */
    exec_mod_mul(n, &t, &t, &s);
    exec_mod_encode(n, factors[0], &t);
    exec_mod_mul(n, &t, &r, &s);
    exec_mod_encode(n, factors[1], &t);
    exec_gf_load(&c->f, &points[0].x, &EXEC_P256_G.x);
    exec_gf_load(&c->f, &points[0].y, &EXEC_P256_G.y);
    exec_gf_one(&c->f, &points[0].z);
    exec_curve_infinity(&sum);
    exec_curve_add_multiples(c, &sum, points, (const uint8_t *const[]){factors[0], factors[1]}, 2);
    exec_curve_to_affine(c, &sum); /* infinity gives x = 0, which is no r */
    exec_mod_to_number(c->f.p, &x, &sum.x.c[0]);
    exec_mod_from_number(n, &t, &x);
    exec_mod_add_scaled(n, &t, &r, -1);
    return exec_mod_is_zero(n, &t);
}
