/* Curves y^2 = x^3 + a x + b with a = 0 or -3, over F_p or F_p2, in Jacobian coordinates:
 * (x, y, z) stands for (x / z^2, y / z^3), and any point with z = 0 for infinity.
 *
 * Every function takes any points of the curve, equal and opposite ones and infinity included. */
#pragma once

#include "executor/crypto/gf.h"

struct exec_curve {
    struct exec_gf f;
    bool a_is_minus_3;
    struct exec_el_constant b;
};

struct exec_point {
    struct exec_el x, y, z;
};

/* A public multiplier in signed binary: its digits after the leading 1, the highest first. */
struct exec_digits {
    uint32_t count;
    int8_t digit[68];
};

void exec_curve_infinity(struct exec_point *p);
bool exec_curve_is_infinity(const struct exec_curve *c, const struct exec_point *p);

/* x^3 + a x + b; out is not x. */
void exec_curve_rhs(const struct exec_curve *c, struct exec_el *out, const struct exec_el *x);
/* Completes a point whose x and y are set; (0, 0) is infinity.  False: it is not on the curve. */
bool exec_curve_from_affine(const struct exec_curve *c, struct exec_point *p);
/* Makes x and y the affine coordinates, (0, 0) for infinity; z loses its meaning. */
void exec_curve_to_affine(const struct exec_curve *c, struct exec_point *p);

/* p = 2 p; p += q, which is another object.  *rise over the new z is the slope of the line that
 * was drawn, provided that no operand and no result is infinity. */
void exec_curve_double(const struct exec_curve *c, struct exec_point *p, struct exec_el *rise);
void exec_curve_add(const struct exec_curve *c, struct exec_point *p, const struct exec_point *q,
                    struct exec_el *rise);
/* p += q or p -= q, by the sign of `sign`. */
void exec_curve_add_signed(const struct exec_curve *c, struct exec_point *p,
                           const struct exec_point *q, int sign, struct exec_el *rise);

/* p = k p */
void exec_curve_mul_digits(const struct exec_curve *c, struct exec_point *p,
                           const struct exec_digits *k);

/* sum += the sum of scalars[i] points[i], for big-endian scalars of 32 bytes, with shared
 * doublings (Straus).  Needs 20 KiB of stack. */
#define EXEC_CURVE_TERMS_MAX 4u
void exec_curve_add_multiples(const struct exec_curve *c, struct exec_point *sum,
                              const struct exec_point *points, const uint8_t *const *scalars,
                              uint32_t count);
