/* Sums of multiples of points, as a guest with chips works them out.
 *
 * Scalars are split as x + y lambda, and all parts share their doublings (Straus).  A part's digits
 * are the nibbles of part + 0x88..8, less 8 each; for the generator they are the bytes of part +
 * 0x80..80, less 128.  So whatever a hint holds, every digit is in range and the digits add up to
 * the part.  A negative digit is a subtraction, and lambda (x, y) = (beta x, y) is a second x in
 * the table: no point is copied or negated on the way. */
#pragma once

#include "executor/crypto/secp_point.h"

#define EXEC_SECP_TERMS_MAX 2u
#define EXEC_SECP_G_MULTIPLES 128u

/* A point, and the x of lambda times it. */
struct exec_secp_multiple {
    struct exec_point p;
    struct exec_fe lambda_x;
};

/* 1 .. 128 times G, and times 2^64 G.  Generated (gen/secp_tables.py). */
extern const struct exec_secp_multiple EXEC_SECP_MULTIPLES[2][EXEC_SECP_G_MULTIPLES];

struct exec_secp_term {
    const struct exec_point *point; /* on the curve */
    const struct exec_secp_split *scalar;
    bool subtracted;
};

/* *out = of_g G plus `count` terms, at most EXEC_SECP_TERMS_MAX.  Scalars may have any content.
 * False, with *out unspecified, when the sum is infinity. */
bool exec_secp_sum(struct exec_point *out, const struct exec_secp_split *of_g,
                   const struct exec_secp_term *terms, uint32_t count);
