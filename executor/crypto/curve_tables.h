/* The constants of bn254, BLS12-381 and P-256.  gen/curve_tables.py derives and checks them. */
#pragma once

#include "executor/crypto/pairing.h"

struct exec_affine_constant {
    struct exec_el_constant x, y;
};

/* Lowest coefficient first. */
struct exec_polynomial {
    uint32_t count;
    const struct exec_el_constant *coefficients;
};

/* RFC 9380, section 6.6.3: the simplified SWU map to y^2 = x^3 + a x + b, then the isogeny
 * (x, y) -> (x_numerator / denominator^2, y y_numerator / denominator^3). */
struct exec_curve_map {
    struct exec_el_constant a, b, z;
    struct exec_el_constant minus_b_over_a, b_over_za;
    struct exec_polynomial x_numerator, y_numerator, denominator;
};

extern const struct exec_pairing_curve EXEC_BN254, EXEC_BLS12_381;
extern const struct exec_number EXEC_BLS12_381_ORDER;
extern const struct exec_affine_constant EXEC_BLS12_381_G1, EXEC_BLS12_381_G2;
extern const struct exec_curve_map EXEC_BLS12_381_MAP_G1, EXEC_BLS12_381_MAP_G2;
/* tau times G2's generator, from Ethereum's KZG ceremony. */
extern const struct exec_affine_constant EXEC_KZG_TAU;

extern const struct exec_curve EXEC_P256;
extern const struct exec_modulus EXEC_P256_ORDER;
extern const struct exec_affine_constant EXEC_P256_G;
