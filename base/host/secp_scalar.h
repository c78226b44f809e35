/* Numbers modulo n, the order of secp256k1, for secp_lanes.h.  Variable-time: public values only.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* 256 bits, least significant word first.  As a scalar it is below n. */
struct td_u256 {
    uint64_t w[4];
};

struct td_u256 td_u256_from_be(const uint8_t bytes[32]);
void td_u256_to_be(uint8_t out[32], const struct td_u256 *a);

/* Whether 0 < a < n. */
bool td_scalar_in_range(const struct td_u256 *a);
/* Any 256 bits modulo n. */
struct td_u256 td_scalar_reduce(struct td_u256 a);
struct td_u256 td_scalar_negate(const struct td_u256 *a);
struct td_u256 td_scalar_mul(const struct td_u256 *a, const struct td_u256 *b);
/* a != 0.  Source: B. Kaliski, "The Montgomery inverse and its applications" (1995). */
struct td_u256 td_scalar_inverse(const struct td_u256 *a);

/* k = ±magnitude[0] ± magnitude[1] * lambda (mod n), where lambda * (x, y) = (beta * x, y).  The
 * magnitudes are below 2^129.  Source: Gallant, Lambert, Vanstone, "Faster point multiplication on
 * elliptic curves with efficient endomorphisms" (2001), section 4. */
struct td_scalar_halves {
    struct td_u256 magnitude[2];
    bool negative[2];
};
struct td_scalar_halves td_scalar_split(const struct td_u256 *k);

/* Digit `index` of k in Booth's signed form: k = sum of digit * 2^(bits * index), and
 * |digit| <= 2^(bits - 1).  A number of b bits has b / bits + 1 digits.  bits: 2 to 16. */
static inline int td_scalar_digit(const struct td_u256 *k, unsigned index, unsigned bits)
{
    const unsigned at = index * bits - 1u; /* the bit below the digit's own */
    uint64_t window = k->w[0] << 1;
    if (index > 0) {
        window = at < 256 ? k->w[at / 64] >> at % 64 : 0;
        if (at < 192 && at % 64 != 0)
            window |= k->w[at / 64 + 1] << (64 - at % 64);
    }
    window &= (UINT64_C(2) << bits) - 1u;
    return (int)((window + 1u) >> 1) - (int)(window >> bits << bits);
}
