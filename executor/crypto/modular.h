/* Residues modulo an odd number of 256 or 384 bits.
 *
 * 1. Operations accumulate into their first operand, because that is what one call of the proof
 *    machine does: with TD_CHIPS each is a call, and a residue is the number itself.  Otherwise it
 *    is in Montgomery form.  Either way it is below the modulus, so equal values are equal words.
 * 2. Operands may be the same object.  Words beyond the modulus's have no meaning.
 * 3. Nothing is constant-time: precompiles have no secrets. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "executor/chips.h"
#include "executor/crypto/limb.h"

#define EXEC_MOD_WORDS 12u
#define EXEC_MOD_FACTOR_MAX 12

/* A plain number, lowest word first. */
struct exec_number {
    uint32_t w[EXEC_MOD_WORDS];
};

union exec_residue {
    uint32_t w[EXEC_MOD_WORDS];
    exec_limb l[EXEC_MOD_WORDS * 32u / EXEC_LIMB_BITS];
};

struct exec_modulus {
    union exec_residue m;
    union exec_residue r_squared; /* 2^(64 words) mod m */
    uint64_t inverse;             /* -1 / m modulo 2^64 */
    uint32_t words;               /* 8 or 12 */
    enum td_chip mul, mul_add, mul_sub;
};

#ifdef TD_CHIPS

/* The numbers 0 to EXEC_MOD_FACTOR_MAX. */
extern const union exec_residue EXEC_MOD_SMALL[EXEC_MOD_FACTOR_MAX + 1];

#define EXEC_MOD_CALL(m, call, out, a, b)                                                          \
    td_chip_call((m)->call, (uintptr_t)(out), (uintptr_t)(a), (uintptr_t)(b), (uintptr_t)(m))
#define exec_mod_mul(m, out, a, b) EXEC_MOD_CALL(m, mul, out, a, b)
#define exec_mod_mul_add(m, out, a, b) EXEC_MOD_CALL(m, mul_add, out, a, b)
#define exec_mod_mul_sub(m, out, a, b) EXEC_MOD_CALL(m, mul_sub, out, a, b)

static inline void exec_mod_scale(const struct exec_modulus *m, union exec_residue *out,
                                  const union exec_residue *a, uint32_t k)
{
    exec_mod_mul(m, out, a, &EXEC_MOD_SMALL[k]);
}

static inline void exec_mod_add_scaled(const struct exec_modulus *m, union exec_residue *out,
                                       const union exec_residue *a, int32_t k)
{
    if (k < 0)
        exec_mod_mul_sub(m, out, a, &EXEC_MOD_SMALL[-k]);
    else
        exec_mod_mul_add(m, out, a, &EXEC_MOD_SMALL[k]);
}

#else

/* out = a b, out += a b, out -= a b */
void exec_mod_mul(const struct exec_modulus *m, union exec_residue *out,
                  const union exec_residue *a, const union exec_residue *b);
void exec_mod_mul_add(const struct exec_modulus *m, union exec_residue *out,
                      const union exec_residue *a, const union exec_residue *b);
void exec_mod_mul_sub(const struct exec_modulus *m, union exec_residue *out,
                      const union exec_residue *a, const union exec_residue *b);
/* out = k a, out += k a, for 0 < |k| <= EXEC_MOD_FACTOR_MAX */
void exec_mod_scale(const struct exec_modulus *m, union exec_residue *out,
                    const union exec_residue *a, uint32_t k);
void exec_mod_add_scaled(const struct exec_modulus *m, union exec_residue *out,
                         const union exec_residue *a, int32_t k);

#endif

bool exec_mod_is_zero(const struct exec_modulus *m, const union exec_residue *a);

/* The residue of any number of m->words words, and the number below m of a residue. */
void exec_mod_from_number(const struct exec_modulus *m, union exec_residue *out,
                          const struct exec_number *n);
void exec_mod_to_number(const struct exec_modulus *m, struct exec_number *out,
                        const union exec_residue *a);

/* Numbers from and to 4 * words big-endian bytes. */
void exec_number_decode(struct exec_number *out, const uint8_t *bytes, uint32_t words);
void exec_number_encode(uint8_t *bytes, const struct exec_number *n, uint32_t words);
bool exec_number_below(const uint32_t *a, const uint32_t *b, uint32_t words);

/* From 4 * m->words big-endian bytes.  False: the number is not below m; *out is its residue. */
bool exec_mod_decode(const struct exec_modulus *m, union exec_residue *out, const uint8_t *bytes);
void exec_mod_encode(const struct exec_modulus *m, uint8_t *bytes, const union exec_residue *a);

/* a^e for an exponent of m->words words. */
void exec_mod_pow(const struct exec_modulus *m, union exec_residue *out,
                  const union exec_residue *a, const struct exec_number *e);
/* 1 / a modulo a prime whose lowest word is at least 2; 0 for 0. */
void exec_mod_invert(const struct exec_modulus *m, union exec_residue *out,
                     const union exec_residue *a);
