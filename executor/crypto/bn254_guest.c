/* bn254.h for a guest with chips, over the general curves of pairing.h.  Where additions are cheap,
 * bn254_curve.c and bn254_pairing.c are twice as fast; tests hold both to the same answers. */
#include "executor/crypto/bn254.h"
#include "executor/crypto/curve_tables.h"

#define ELEMENT_BYTES 32u

/* The imaginary part comes first. */
static bool decode_point(const struct exec_curve *c, struct exec_point *out, const uint8_t *in)
{
    for (struct exec_el *e = &out->x; e != NULL; e = e == &out->x ? &out->y : NULL) {
        for (uint32_t i = c->f.degree; i-- > 0; in += ELEMENT_BYTES) {
            if (!exec_mod_decode(c->f.p, &e->c[i], in))
                return false;
        }
    }
    return exec_curve_from_affine(c, out);
}

static enum exec_bn254_result encode_point(uint8_t *out, struct exec_point *p)
{
    exec_curve_to_affine(&EXEC_BN254.g1, p);
    exec_mod_encode(EXEC_BN254.g1.f.p, out, &p->x.c[0]);
    exec_mod_encode(EXEC_BN254.g1.f.p, out + ELEMENT_BYTES, &p->y.c[0]);
    return EXEC_BN254_OK;
}

enum exec_bn254_result exec_bn254_add(uint8_t out[EXEC_BN254_G1_BYTES],
                                      const uint8_t in[2 * EXEC_BN254_G1_BYTES])
{
    const struct exec_curve *c = &EXEC_BN254.g1;
    struct exec_point p, q;
    struct exec_el rise;
    if (!decode_point(c, &p, in) || !decode_point(c, &q, in + EXEC_BN254_G1_BYTES))
        return EXEC_BN254_INVALID;
    exec_curve_add(c, &p, &q, &rise);
    return encode_point(out, &p);
}

enum exec_bn254_result
exec_bn254_mul(uint8_t out[EXEC_BN254_G1_BYTES],
               const uint8_t in[EXEC_BN254_G1_BYTES + EXEC_BN254_SCALAR_BYTES])
{
    const uint8_t *scalar = in + EXEC_BN254_G1_BYTES;
    struct exec_point p, product;
    if (!decode_point(&EXEC_BN254.g1, &p, in))
        return EXEC_BN254_INVALID;
    exec_curve_infinity(&product);
    exec_curve_add_multiples(&EXEC_BN254.g1, &product, &p, &scalar, 1);
    return encode_point(out, &product);
}

enum exec_bn254_result exec_bn254_pairing(bool *one, const uint8_t *in, size_t pairs)
{
    struct exec_pairing product;
    struct exec_point p, q;
    *one = false;
    exec_pairing_begin(&product, &EXEC_BN254);
    for (; pairs > 0; pairs--, in += EXEC_BN254_PAIR_BYTES) {
        if (!decode_point(&EXEC_BN254.g1, &p, in) ||
            !decode_point(&EXEC_BN254.g2, &q, in + EXEC_BN254_G1_BYTES) ||
            !exec_pairing_in_g2(&EXEC_BN254, &q))
            return EXEC_BN254_INVALID;
        exec_pairing_add(&product, &p, &q);
    }
    *one = exec_pairing_is_one(&product);
    return EXEC_BN254_OK;
}
