/* Fr, the scalar field of BLS12-381, with modulus r: blst's arithmetic, by value.  A blst_fr is in
 * Montgomery form and always reduced, so equal elements have equal bytes.  [prover] */
#pragma once

#include <blst.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"

#define FR_BYTES 32u
#define FR_BITS 255u
#define FR_GENERATOR 7u
#define FR_ZERO ((blst_fr){{0}})

/* An integer below 2^256, lowest word first. */
struct fr_integer {
    uint64_t w[4];
};

extern const struct fr_integer FR_MODULUS;
extern const blst_fr FR_ONE;

static inline blst_fr fr_add(blst_fr a, blst_fr b)
{
    blst_fr out;
    blst_fr_add(&out, &a, &b);
    return out;
}

static inline blst_fr fr_sub(blst_fr a, blst_fr b)
{
    blst_fr out;
    blst_fr_sub(&out, &a, &b);
    return out;
}

static inline blst_fr fr_mul(blst_fr a, blst_fr b)
{
    blst_fr out;
    blst_fr_mul(&out, &a, &b);
    return out;
}

static inline blst_fr fr_neg(blst_fr a)
{
    return fr_sub(FR_ZERO, a);
}

static inline bool fr_eq(blst_fr a, blst_fr b)
{
    return ((a.l[0] ^ b.l[0]) | (a.l[1] ^ b.l[1]) | (a.l[2] ^ b.l[2]) | (a.l[3] ^ b.l[3])) == 0;
}

blst_fr fr_of_u64(uint64_t value);
/* Modulo r. */
blst_fr fr_of_integer(struct fr_integer value);
struct fr_integer fr_to_integer(blst_fr a);
bool fr_is_canonical(struct fr_integer value);
/* `count` <= 32 bits from bit `first` on; zeros beyond the top. */
uint32_t fr_integer_bits(const struct fr_integer *value, uint32_t first, uint32_t count);
/* The length in bits of the element as an integer. */
uint32_t fr_bit_length(blst_fr a);

/* Big-endian.  False for r or more; *out is then the residue. */
bool fr_decode(blst_fr *out, const uint8_t bytes[FR_BYTES]);
void fr_encode(uint8_t out[FR_BYTES], blst_fr a);

blst_fr fr_power(blst_fr a, uint64_t exponent);
/* 2^exponent, for an exponent below 256. */
blst_fr fr_pow2(uint32_t exponent);
/* 0 for 0. */
blst_fr fr_inv(blst_fr a);
/* In place; one zero makes all of them zero.  scratch: [count] */
void fr_inv_many(blst_fr *values, size_t count, blst_fr *scratch);
/* 7^((r - 1) / 2^log), for log <= 32. */
blst_fr fr_root_of_unity(uint32_t log);
/* The polynomial at x; the lowest coefficient comes first. */
blst_fr fr_evaluate(const blst_fr *coefficients, size_t count, blst_fr x);
