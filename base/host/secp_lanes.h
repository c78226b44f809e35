/* Point arithmetic of secp256k1 in vector lanes: a shortcut for secp.c, which alone calls it (and
 * tests).  Variable-time, for public values only.  ADR 34 has the reasons.
 *
 * 1. It only ever says yes.  Whatever it does not confirm, be it a bad signature or a case that its
 *    incomplete formulas do not cover, is judged by libsecp256k1.
 * 2. Adding a point to itself or to its negative makes Z zero, and Z stays zero: no result is
 *    confirmed with it.
 * 3. A recovered key, or a table, is confirmed only if its points lie on the curve, which an error
 *    in the field arithmetic would not leave them on. */
#pragma once

#include <stddef.h>

#include "base/host/secp_scalar.h"

#define TD_SECP_LANES_MAX 8u

/* Affine, with coordinates below p. */
struct td_secp_point {
    struct td_u256 x, y;
};

/* A table of a point P with windows of `bits`: entry [i * HALF + d - 1] is d * 2^(bits * i) * P. */
#define TD_SECP_WINDOWS(bits) (256u / (bits) + 1u)
#define TD_SECP_HALF(bits) (1u << ((bits)-1u))
#define TD_SECP_GENERATOR_BITS 8u /* 264 KiB, once in a process */
#define TD_SECP_KEY_BITS 5u       /* 52 KiB for each key */

/* Q = u1 * G + u2 * R, where R has the coordinate x = r and a y of this parity. */
struct td_secp_recovery {
    struct td_u256 r, u1;
    struct td_scalar_halves u2;
    bool odd;
    bool confirmed;           /* out */
    struct td_secp_point key; /* out, if confirmed */
    struct td_u256 nonce_y;   /* likewise: of R */
};

/* Is x = r at u1 * G + u2 * P, and if `exact`, is y of this parity? */
struct td_secp_verification {
    const struct td_secp_point *table; /* of P, with TD_SECP_KEY_BITS */
    struct td_u256 r, u1, u2;
    bool exact, odd;
};

/* `generator` is the table of G, with TD_SECP_GENERATOR_BITS. */
struct td_secp_lanes {
    size_t width;
    /* One recovery in each lane; count is 1 to `width`, and all counts cost the same. */
    void (*recover)(const struct td_secp_point *generator, struct td_secp_recovery *items,
                    size_t count);
    /* Likewise, but it finds only `nonce_y`. */
    void (*nonces)(struct td_secp_recovery *items, size_t count);
    /* One signature, whose table entries are summed across the lanes. */
    bool (*confirm)(const struct td_secp_point *generator, const struct td_secp_verification *v);
    /* `width` signatures, one in each lane, which is faster for each; fills as many `confirmed`. */
    void (*confirm_all)(const struct td_secp_point *generator, const struct td_secp_verification *v,
                        bool *confirmed);
    /* Writes the table of `key`, with TD_SECP_KEY_BITS.  False: its entries are of no use. */
    bool (*tabulate)(struct td_secp_point *table, const struct td_secp_point *key);
};

/* x86-64 only, and only where the processor has the instructions. */
extern const struct td_secp_lanes td_secp_lanes_avx2, td_secp_lanes_avx512, td_secp_lanes_ifma;
