#include "executor/crypto/bls12_381.h"

#include "base/core/memory.h"
#include "executor/crypto/curve_map.h"

#define PADDING 16u

static const struct exec_curve *curve_of(uint32_t degree)
{
    return degree == 1 ? &EXEC_BLS12_381.g1 : &EXEC_BLS12_381.g2;
}

static bool decode_element(const struct exec_gf *f, struct exec_el *out, const uint8_t *in)
{
    static const uint8_t ZERO[PADDING];
    for (uint32_t i = 0; i < f->degree; i++, in += EXEC_BLS_ELEMENT_BYTES) {
        if (memcmp(in, ZERO, PADDING) != 0 || !exec_mod_decode(f->p, &out->c[i], in + PADDING))
            return false;
    }
    return true;
}

static bool decode_point(struct exec_point *out, const uint8_t *in, uint32_t degree)
{
    const struct exec_curve *c = curve_of(degree);
    return decode_element(&c->f, &out->x, in) &&
           decode_element(&c->f, &out->y, in + (size_t)degree * EXEC_BLS_ELEMENT_BYTES) &&
           exec_curve_from_affine(c, out);
}

static bool decode_member(struct exec_point *out, const uint8_t *in, uint32_t degree)
{
    return decode_point(out, in, degree) &&
           (degree == 1 ? exec_pairing_in_g1(&EXEC_BLS12_381, out)
                        : exec_pairing_in_g2(&EXEC_BLS12_381, out));
}

static void encode_point(uint8_t *out, struct exec_point *p, uint32_t degree)
{
    const struct exec_curve *c = curve_of(degree);
    exec_curve_to_affine(c, p);
    for (uint32_t i = 0; i < 2u * degree; i++, out += EXEC_BLS_ELEMENT_BYTES) {
        memset(out, 0, PADDING);
        exec_mod_encode(c->f.p, out + PADDING, i < degree ? &p->x.c[i] : &p->y.c[i - degree]);
    }
}

bool exec_bls_add(uint8_t *out, const uint8_t *in, uint32_t degree)
{
    struct exec_point p, q;
    struct exec_el rise;
    if (!decode_point(&p, in, degree) ||
        !decode_point(&q, in + (size_t)degree * EXEC_BLS_POINT_BYTES, degree))
        return false;
    exec_curve_add(curve_of(degree), &p, &q, &rise);
    encode_point(out, &p, degree);
    return true;
}

bool exec_bls_msm(uint8_t *out, const uint8_t *in, size_t terms, uint32_t degree)
{
    struct exec_point sum, points[EXEC_CURVE_TERMS_MAX];
    const uint8_t *scalars[EXEC_CURVE_TERMS_MAX];
    uint32_t count = 0;
    exec_curve_infinity(&sum);
    while (terms-- > 0) {
        if (!decode_member(&points[count], in, degree))
            return false;
        scalars[count] = in + (size_t)degree * EXEC_BLS_POINT_BYTES;
        in = scalars[count++] + EXEC_BLS_SCALAR_BYTES;
        if (count == EXEC_CURVE_TERMS_MAX || terms == 0) {
            exec_curve_add_multiples(curve_of(degree), &sum, points, scalars, count);
            count = 0;
        }
    }
    encode_point(out, &sum, degree);
    return true;
}

bool exec_bls_pairing(bool *one, const uint8_t *in, size_t pairs)
{
    struct exec_pairing product;
    struct exec_point p, q;
    exec_pairing_begin(&product, &EXEC_BLS12_381);
    for (; pairs > 0; pairs--, in += (size_t)EXEC_BLS_PAIR_BYTES) {
        if (!decode_member(&p, in, 1) || !decode_member(&q, in + EXEC_BLS_POINT_BYTES, 2))
            return false;
        exec_pairing_add(&product, &p, &q);
    }
    *one = exec_pairing_is_one(&product);
    return true;
}

/* RFC 9380, section 8.8: times 1 - u on G1; (u^2 - u - 1) p + (u - 1) psi(p) + psi^2(2 p) on G2. */
static void clear_cofactor(struct exec_point *p, uint32_t degree)
{
    const struct exec_pairing_curve *bls = &EXEC_BLS12_381;
    const struct exec_curve *c = curve_of(degree);
    struct exec_point first = *p, image = *p;
    struct exec_el rise;
    exec_curve_mul_digits(c, p, &bls->u);
    exec_curve_add(c, p, &first, &rise); /* (1 - u) p */
    if (degree == 1)
        return;
    exec_curve_double(c, &image, &rise);
    exec_pairing_psi(bls, &image);
    exec_curve_add_signed(c, &image, p, -1, &rise);
    exec_pairing_psi(bls, &image);
    exec_curve_mul_digits(c, p, &bls->u);
    exec_curve_add_signed(c, p, &first, -1, &rise);
    exec_curve_add(c, p, &image, &rise);
}

bool exec_bls_map(uint8_t *out, const uint8_t *in, uint32_t degree)
{
    const struct exec_gf *f = &curve_of(degree)->f;
    struct exec_point p;
    struct exec_el u;
    if (!decode_element(f, &u, in))
        return false;
    exec_curve_map(f, degree == 1 ? &EXEC_BLS12_381_MAP_G1 : &EXEC_BLS12_381_MAP_G2, &p, &u);
    clear_cofactor(&p, degree);
    encode_point(out, &p, degree);
    return true;
}
