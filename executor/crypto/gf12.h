/* F_p12 = F_p2[w], w^6 = xi = k + i, where pairings take their values.  Results replace the first
 * operand. */
#pragma once

#include "executor/crypto/curve.h"

struct exec_gf12 {
    struct exec_gf f;              /* F_p2 */
    uint32_t xi_real;              /* k */
    struct exec_el_constant gamma; /* xi^((p - 1) / 6), so that w^p = gamma w */
};

/* The sum of c[k] w^k. */
struct exec_el12 {
    struct exec_el c[6];
};

#define EXEC_GF12_DENSE 0x3fu

void exec_gf12_one(const struct exec_gf12 *t, struct exec_el12 *a);
bool exec_gf12_is_one(const struct exec_gf12 *t, const struct exec_el12 *a);

/* a *= b, of which only the coefficients with a bit in `mask` are read; the others count as 0.
 * b may be a. */
void exec_gf12_mul(const struct exec_gf12 *t, struct exec_el12 *a, const struct exec_el12 *b,
                   uint32_t mask);
void exec_gf12_square(const struct exec_gf12 *t, struct exec_el12 *a);
/* a^p, `times` times over; a^(p^6), the inverse in the cyclotomic subgroup; 1 / a for a != 0. */
void exec_gf12_frobenius(const struct exec_gf12 *t, struct exec_el12 *a, uint32_t times);
void exec_gf12_conjugate(const struct exec_gf12 *t, struct exec_el12 *a);
void exec_gf12_invert(const struct exec_gf12 *t, struct exec_el12 *a);

/* a^2 and a^k in the cyclotomic subgroup, of order p^4 - p^2 + 1 (Granger, Scott 2010). */
void exec_gf12_cyclotomic_square(const struct exec_gf12 *t, struct exec_el12 *a);
void exec_gf12_cyclotomic_pow(const struct exec_gf12 *t, struct exec_el12 *a,
                              const struct exec_digits *k);
