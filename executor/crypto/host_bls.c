/* BLS12-381 and the point evaluation on blst.  Its sums of multiples and its Miller loop never get
 * a point at infinity, which they do not all handle. */
#include <blst.h>

#include "base/core/assert.h"
#include "executor/crypto/curve_tables.h"
#include "executor/crypto/host.h"

#define PADDING 16u
#define NUMBER_BYTES 48u
#define ORDER_BITS 255u
/* Longer inputs are done in parts, which fit the stack. */
#define TERMS_MAX 512u
#define BUCKETS_MAX 128u
#define PAIRS_MAX 16u

/* The EIP and blst have the coordinates in one order.  All zero is infinity in both. */
union affine {
    blst_fp part[4];
    blst_fp2 element;
    blst_p1_affine g1;
    blst_p2_affine g2;
};

union point {
    blst_p2 g2;
    blst_p1 g1;
};

static bool decode(union affine *out, const uint8_t *in, uint32_t parts)
{
    static const uint8_t ZERO[PADDING];
    for (uint32_t i = 0; i < parts; i++, in += EXEC_BLS_ELEMENT_BYTES) {
        struct exec_number n;
        exec_number_decode(&n, in + PADDING, EXEC_MOD_WORDS);
        if (memcmp(in, ZERO, PADDING) != 0 ||
            !exec_number_below(n.w, EXEC_BLS12_381.g1.f.p->m.w, EXEC_MOD_WORDS))
            return false;
        blst_fp_from_uint32(&out->part[i], n.w);
    }
    return true;
}

static bool decode_point(union affine *out, const uint8_t *in, uint32_t degree)
{
    return decode(out, in, 2u * degree) &&
           (degree == 1 ? blst_p1_affine_on_curve(&out->g1) : blst_p2_affine_on_curve(&out->g2));
}

static bool is_infinity(const union affine *a, uint32_t degree)
{
    return degree == 1 ? blst_p1_affine_is_inf(&a->g1) : blst_p2_affine_is_inf(&a->g2);
}

static bool is_member(const union affine *a, uint32_t degree)
{
    return is_infinity(a, degree) ||
           (degree == 1 ? blst_p1_affine_in_g1(&a->g1) : blst_p2_affine_in_g2(&a->g2));
}

static bool decode_member(union affine *out, const uint8_t *in, uint32_t degree)
{
    return decode_point(out, in, degree) && is_member(out, degree);
}

static void encode_point(uint8_t *out, const union point *p, uint32_t degree)
{
    union affine a;
    if (degree == 1)
        blst_p1_to_affine(&a.g1, &p->g1);
    else
        blst_p2_to_affine(&a.g2, &p->g2);
    for (uint32_t i = 0; i < 2u * degree; i++, out += EXEC_BLS_ELEMENT_BYTES) {
        memset(out, 0, PADDING);
        blst_bendian_from_fp(out + PADDING, &a.part[i]);
    }
}

bool exec_host_bls_add(uint8_t *out, const uint8_t *in, uint32_t degree)
{
    union affine a, b;
    union point sum;
    if (!decode_point(&a, in, degree) ||
        !decode_point(&b, in + (size_t)degree * EXEC_BLS_POINT_BYTES, degree))
        return false;
    if (degree == 1) {
        blst_p1_from_affine(&sum.g1, &a.g1);
        blst_p1_add_or_double_affine(&sum.g1, &sum.g1, &b.g1);
    } else {
        blst_p2_from_affine(&sum.g2, &a.g2);
        blst_p2_add_or_double_affine(&sum.g2, &sum.g2, &b.g2);
    }
    encode_point(out, &sum, degree);
    return true;
}

static void add_multiples(union point *sum, const union affine *points, const blst_scalar *scalars,
                          size_t count, uint32_t degree)
{
    limb_t buckets[sizeof(blst_fp2) / sizeof(limb_t) * 4u * BUCKETS_MAX];
    const blst_p1_affine *g1[TERMS_MAX];
    const blst_p2_affine *g2[TERMS_MAX];
    const byte *factors[TERMS_MAX];
    union point part;
    TD_ASSERT(blst_p2s_mult_pippenger_scratch_sizeof(TERMS_MAX) <= sizeof buckets);
    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++) {
        g1[i] = &points[i].g1;
        g2[i] = &points[i].g2;
        factors[i] = scalars[i].b;
    }
    if (degree == 1) {
        blst_p1s_mult_pippenger(&part.g1, g1, count, factors, ORDER_BITS, buckets);
        blst_p1_add_or_double(&sum->g1, &sum->g1, &part.g1);
    } else {
        blst_p2s_mult_pippenger(&part.g2, g2, count, factors, ORDER_BITS, buckets);
        blst_p2_add_or_double(&sum->g2, &sum->g2, &part.g2);
    }
}

bool exec_host_bls_msm(uint8_t *out, const uint8_t *in, size_t terms, uint32_t degree)
{
    union affine points[TERMS_MAX];
    blst_scalar scalars[TERMS_MAX];
    union point sum = {0};
    while (terms > 0) {
        size_t count = 0;
        for (; terms > 0 && count < TERMS_MAX; terms--, in += EXEC_BLS_SCALAR_BYTES) {
            if (!decode_member(&points[count], in, degree))
                return false;
            in += (size_t)degree * EXEC_BLS_POINT_BYTES;
            /* Reduced, since only then blst uses the endomorphism; false for 0. */
            if (blst_scalar_from_be_bytes(&scalars[count], in, EXEC_BLS_SCALAR_BYTES) &&
                !is_infinity(&points[count], degree))
                count++;
        }
        add_multiples(&sum, points, scalars, count, degree);
    }
    encode_point(out, &sum, degree);
    return true;
}

static void multiply_loops(blst_fp12 *product, const union affine *p, const union affine *q,
                           size_t pairs)
{
    const blst_p1_affine *g1[PAIRS_MAX];
    const blst_p2_affine *g2[PAIRS_MAX];
    blst_fp12 part;
    size_t count = 0;
    for (size_t i = 0; i < pairs; i++) {
        g1[count] = &p[i].g1;
        g2[count] = &q[i].g2;
        count += !is_infinity(&p[i], 1) && !is_infinity(&q[i], 2);
    }
    if (count == 0)
        return;
    blst_miller_loop_n(&part, g2, g1, count);
    blst_fp12_mul(product, product, &part);
}

static bool ends_as_one(blst_fp12 *product)
{
    blst_final_exp(product, product);
    return blst_fp12_is_one(product);
}

bool exec_host_bls_pairing(bool *one, const uint8_t *in, size_t pairs)
{
    union affine p[PAIRS_MAX], q[PAIRS_MAX];
    blst_fp12 product = *blst_fp12_one();
    while (pairs > 0) {
        size_t count = 0;
        for (; pairs > 0 && count < PAIRS_MAX;
             pairs--, count++, in += (size_t)EXEC_BLS_PAIR_BYTES) {
            if (!decode_member(&p[count], in, 1) ||
                !decode_member(&q[count], in + EXEC_BLS_POINT_BYTES, 2))
                return false;
        }
        multiply_loops(&product, p, q, count);
    }
    *one = ends_as_one(&product);
    return true;
}

bool exec_host_bls_map(uint8_t *out, const uint8_t *in, uint32_t degree)
{
    union affine u;
    union point p;
    if (!decode(&u, in, degree))
        return false;
    if (degree == 1)
        blst_map_to_g1(&p.g1, &u.part[0], NULL);
    else
        blst_map_to_g2(&p.g2, &u.element, NULL);
    encode_point(out, &p, degree);
    return true;
}

/* ---- e(commitment + z proof - y G1, -G2) e(proof, tau G2) = 1 */

#define CURVE_X UINT64_C(0xd201000000010000)
#define LINES 68u /* of a Miller loop: 63 tangents, and a chord for each lower bit set in x */

/* Of -G2 and tau G2; constant once main begins. */
static blst_fp6 kzg_lines[2][LINES];

__attribute__((constructor)) static void make_kzg_lines(void)
{
    blst_p2_affine tau;
    for (uint32_t i = 0; i < 2; i++) {
        blst_fp_from_uint32(&tau.x.fp[i], EXEC_KZG_TAU.x.c[i].w);
        blst_fp_from_uint32(&tau.y.fp[i], EXEC_KZG_TAU.y.c[i].w);
    }
    blst_precompute_lines(kzg_lines[0], &BLS12_381_NEG_G2);
    blst_precompute_lines(kzg_lines[1], &tau);
}

/* blst's lines leave out the factors -2 x and 2 y of the point. */
static void multiply_line(blst_fp12 *product, blst_fp6 line, const union affine *p)
{
    if (is_infinity(p, 1))
        return;
    for (uint32_t i = 0; i < 2; i++) {
        blst_fp factor, *coefficient = line.fp2[1u + i].fp;
        blst_fp_add(&factor, &p->part[i], &p->part[i]);
        blst_fp_cneg(&factor, &factor, i == 0);
        blst_fp_mul(&coefficient[0], &coefficient[0], &factor);
        blst_fp_mul(&coefficient[1], &coefficient[1], &factor);
    }
    blst_fp12_mul_by_xy00z0(product, product, &line);
}

/* Both loops share their squarings.  The sign of x would only invert the product. */
static bool kzg_pairings_cancel(const union affine p[2])
{
    blst_fp12 product = *blst_fp12_one();
    uint64_t line = 0;
    for (uint32_t bit = 63; bit-- > 0;) {
        blst_fp12_sqr(&product, &product);
        for (const uint64_t last = line + (CURVE_X >> bit & 1u); line <= last; line++) {
            multiply_line(&product, kzg_lines[0][line], &p[0]);
            multiply_line(&product, kzg_lines[1][line], &p[1]);
        }
    }
    TD_ASSERT(line == LINES);
    return ends_as_one(&product);
}

static bool decompress(union affine *out, const uint8_t in[NUMBER_BYTES])
{
    return blst_p1_uncompress(&out->g1, in) == BLST_SUCCESS && is_member(out, 1);
}

bool exec_host_kzg_evaluate(uint8_t out[EXEC_KZG_OUTPUT_BYTES],
                            const uint8_t in[EXEC_KZG_INPUT_BYTES])
{
    enum { AT_Z = 32, AT_Y = 64, AT_COMMITMENT = 96, AT_PROOF = 144 };
    union affine p[3] = {[2].g1 = BLS12_381_NEG_G1};
    union point sum;
    blst_scalar zy[2];
    uint8_t hash[EXEC_SHA256_BYTES];
    exec_host_sha256(hash, in + AT_COMMITMENT, NUMBER_BYTES);
    hash[0] = 1; /* its version */
    blst_scalar_from_bendian(&zy[0], in + AT_Z);
    blst_scalar_from_bendian(&zy[1], in + AT_Y);
    if (memcmp(hash, in, sizeof hash) != 0 || !blst_scalar_fr_check(&zy[0]) ||
        !blst_scalar_fr_check(&zy[1]) || !decompress(&p[0], in + AT_COMMITMENT) ||
        !decompress(&p[1], in + AT_PROOF))
        return false;
    blst_p1_from_affine(&sum.g1, &p[0].g1);
    const size_t skip = is_infinity(&p[1], 1);
    add_multiples(&sum, p + 1 + skip, zy + skip, 2u - skip, 1);
    blst_p1_to_affine(&p[0].g1, &sum.g1);
    if (!kzg_pairings_cancel(p))
        return false;
    exec_number_encode(out, &(struct exec_number){{4096}}, 8); /* the elements of a blob */
    exec_number_encode(out + EXEC_BLS_SCALAR_BYTES, &EXEC_BLS12_381_ORDER, 8);
    return true;
}
