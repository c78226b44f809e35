#include "prover/plonk/points.h"

#include <string.h>

#define FP_BYTES ((size_t)48)

static bool coordinate_decode(blst_fp *out, const uint8_t *bytes)
{
    uint8_t again[FP_BYTES];
    blst_fp_from_bendian(out, bytes);
    blst_bendian_from_fp(again, out);
    return memcmp(again, bytes, FP_BYTES) == 0;
}

void plonk_point_encode(uint8_t out[PLONK_POINT_BYTES], const blst_p1 *point)
{
    blst_p1_affine affine;
    blst_p1_to_affine(&affine, point);
    blst_bendian_from_fp(out, &affine.x);
    blst_bendian_from_fp(out + FP_BYTES, &affine.y);
}

bool plonk_point_decode(blst_p1 *out, const uint8_t bytes[PLONK_POINT_BYTES])
{
    blst_p1_affine affine;
    const bool x = coordinate_decode(&affine.x, bytes);
    const bool y = coordinate_decode(&affine.y, bytes + FP_BYTES);
    blst_p1_from_affine(out, &affine);
    return x && y && blst_p1_affine_on_curve(&affine) && blst_p1_affine_in_g1(&affine);
}

void plonk_g2_encode(uint8_t out[PLONK_G2_BYTES], const blst_p2_affine *point)
{
    for (size_t i = 0; i < 4; i++)
        blst_bendian_from_fp(out + i * FP_BYTES, &(i < 2 ? &point->x : &point->y)->fp[i % 2]);
}

bool plonk_g2_decode(blst_p2_affine *out, const uint8_t bytes[PLONK_G2_BYTES])
{
    for (size_t i = 0; i < 4; i++) {
        if (!coordinate_decode(&(i < 2 ? &out->x : &out->y)->fp[i % 2], bytes + i * FP_BYTES))
            return false;
    }
    return !blst_p2_affine_is_inf(out) && blst_p2_affine_on_curve(out) && blst_p2_affine_in_g2(out);
}

void plonk_point_add(blst_p1 *sum, const blst_p1 *point, blst_fr factor)
{
    blst_scalar scalar;
    blst_p1 product;
    blst_scalar_from_fr(&scalar, &factor);
    blst_p1_mult(&product, point, scalar.b, FR_BITS);
    blst_p1_add_or_double(sum, sum, &product);
}

bool plonk_is_tau_times(const blst_p1 *product, const blst_p2_affine *tau, const blst_p1 *point)
{
    blst_p1_affine affine;
    blst_fp12 left, right;
    if (blst_p1_is_inf(product) || blst_p1_is_inf(point))
        return blst_p1_is_inf(product) && blst_p1_is_inf(point);
    blst_p1_to_affine(&affine, point);
    blst_miller_loop(&left, tau, &affine);
    blst_p1_to_affine(&affine, product);
    blst_miller_loop(&right, blst_p2_affine_generator(), &affine);
    return blst_fp12_finalverify(&left, &right);
}
