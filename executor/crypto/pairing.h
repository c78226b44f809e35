/* Whether a product of optimal ate pairings is 1, on a BN or a BLS12 curve (Vercauteren 2010).
 *
 * G1 lies on a curve over F_p, G2 on its twist over F_p2.  Both have the prime order r. */
#pragma once

#include "executor/crypto/gf12.h"

/* BN: a twist by division and u > 0.  BLS12: a twist by multiplication and u < 0. */
enum exec_pairing_family { EXEC_PAIRING_BN, EXEC_PAIRING_BLS12 };

struct exec_pairing_curve {
    enum exec_pairing_family family;
    struct exec_curve g1, g2;
    struct exec_gf12 gt;
    struct exec_digits u, loop;           /* |u|; the Miller loop's length */
    struct exec_el_constant psi_x, psi_y; /* psi(x, y) = (psi_x x^p, psi_y y^p) */
    struct exec_number beta;              /* BLS12: (beta x, y) = -u^2 (x, y) on G1 */
};

/* The endomorphism psi of the twist, which is the multiplication by p on G2. */
void exec_pairing_psi(const struct exec_pairing_curve *c, struct exec_point *q);
/* Whether a point of the curve, or of the twist, has order r or 1. */
bool exec_pairing_in_g1(const struct exec_pairing_curve *c, const struct exec_point *p);
bool exec_pairing_in_g2(const struct exec_pairing_curve *c, const struct exec_point *q);

#define EXEC_PAIRING_GROUP 8u /* pairs that share a loop's squarings */

/* A product being collected: 9 KiB. */
struct exec_pairing {
    const struct exec_pairing_curve *curve;
    struct exec_el12 product; /* of the groups before */
    bool empty;               /* no pair so far has counted */
    uint32_t count;
    struct exec_pairing_pair {
        union exec_residue minus_x, y; /* of the point of G1 */
        struct exec_point q, t;
    } pairs[EXEC_PAIRING_GROUP];
};

void exec_pairing_begin(struct exec_pairing *s, const struct exec_pairing_curve *curve);
/* p of G1 with z = 1 or 0, and q of G2. */
void exec_pairing_add(struct exec_pairing *s, const struct exec_point *p,
                      const struct exec_point *q);
bool exec_pairing_is_one(struct exec_pairing *s);
