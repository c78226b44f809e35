/* Work that the proof machine does in one call instead of thousands of instructions.  [prover]
 *
 * 1. Natively, and in a guest built without TD_CHIPS, each is plain C with the same result.
 * 2. With TD_CHIPS each is one ecall (a7 = number, pointers word aligned); the machine's tables
 *    constrain the result, so nothing needs checking afterwards.
 * 3. secp_add with equal x and either with the point at infinity is unprovable: callers branch. */
#pragma once

#include <stdint.h>

#include "base/core/poseidon2.h"

enum td_chip {
    TD_CHIP_HALT = 0,
    TD_CHIP_P2_ABSORB = 1,
    TD_CHIP_P2_PATH = 2,
    /* 3 and 4 are no calls */
    TD_CHIP_U256_MULMOD = 5,
    TD_CHIP_KECCAKF = 6,
    TD_CHIP_SECP_ADD = 7,
    TD_CHIP_SECP_DOUBLE = 8,
    TD_CHIP_U256_MULADD = 9,
    TD_CHIP_U256_MULSUB = 10,
    TD_CHIP_U384_MULMOD = 11,
    TD_CHIP_U384_MULADD = 12,
    TD_CHIP_U384_MULSUB = 13,
    TD_CHIP_U256_MULDIV = 14,
    TD_CHIP_SECP_ADD_XY = 15,
    TD_CHIP_SECP_SUB_XY = 16,
    /* not in the base machine */
    TD_CHIP_EVM_RUN = 17,
    TD_CHIP_BYTES_COPY = 18,
    TD_CHIP_BYTES_CLEAR = 19,
    TD_CHIP_BYTES_XOR = 20,
};

#define TD_CHIP_BYTES_MAX 960u /* of one call */

#ifdef TD_CHIPS
/* Operands for the modular calls, where a modulus of 0 stands for 2^256. */
extern const uint32_t TD_CHIP_ZERO[8], TD_CHIP_ONE[8];
#endif

#if defined(TD_CHIPS) && defined(__riscv)
/* One call: a7 is the number, a0 .. a3 the arguments; the machine writes memory only. */
static inline void td_chip_call(enum td_chip chip, uintptr_t a, uintptr_t b, uintptr_t c,
                                uintptr_t d)
{
    register uintptr_t a0 __asm__("a0") = a;
    register uintptr_t a1 __asm__("a1") = b;
    register uintptr_t a2 __asm__("a2") = c;
    register uintptr_t a3 __asm__("a3") = d;
    register uintptr_t a7 __asm__("a7") = (uintptr_t)chip;
    __asm__ volatile("ecall" : : "r"(a0), "r"(a1), "r"(a2), "r"(a3), "r"(a7) : "memory");
}

/* The same for calls that read fewer arguments: the other registers stay as they are. */
static inline void td_chip_call_3(enum td_chip chip, uintptr_t a, uintptr_t b, uintptr_t c)
{
    register uintptr_t a0 __asm__("a0") = a;
    register uintptr_t a1 __asm__("a1") = b;
    register uintptr_t a2 __asm__("a2") = c;
    register uintptr_t a7 __asm__("a7") = (uintptr_t)chip;
    __asm__ volatile("ecall" : : "r"(a0), "r"(a1), "r"(a2), "r"(a7) : "memory");
}

static inline void td_chip_call_1(enum td_chip chip, uintptr_t a)
{
    register uintptr_t a0 __asm__("a0") = a;
    register uintptr_t a7 __asm__("a7") = (uintptr_t)chip;
    __asm__ volatile("ecall" : : "r"(a0), "r"(a7) : "memory");
}
#elif defined(TD_CHIPS)
/* Tests that compile the guest's code natively define it. */
void td_chip_call(enum td_chip chip, uintptr_t a, uintptr_t b, uintptr_t c, uintptr_t d);
#endif

/* keccak-f[1600] on 25 lanes. */
void td_chip_keccakf(uint64_t s[25]);
/* Absorb `count` words (blocks of 15 overwrite s[0..14], the last zero-padded, a permutation
 * after each block); s as in td_p2_sponge.  count > 0.  What s[0..14] held does not matter: a
 * single block may lie there.  The machine takes 63 blocks a call: longer data are split. */
#define TD_CHIP_ABSORB_WORDS_MAX (63u * TD_P2_RATE)
void td_chip_p2_absorb(struct td_kb s[24], const struct td_kb *data, uint32_t count);
/* Walk `levels` siblings (nine words each) up from digest, bit i of index = 1: it is the right
 * child.  index < 2^30.  Nodes are tagged TD_P2_STATE_NODE. */
void td_chip_p2_path(struct td_kb digest[9], const struct td_kb *siblings, uint32_t index,
                     uint32_t levels);
/* a * b mod m, little-endian 32-bit words, m != 0, out < m. */
void td_chip_u256_mulmod(uint32_t out[8], const uint32_t a[8], const uint32_t b[8],
                         const uint32_t m[8]);
/* Affine secp256k1 points x, y as 8 + 8 little-endian words; p += q, p = 2p. */
void td_chip_secp_add(uint32_t p[16], const uint32_t q[16]);
void td_chip_secp_double(uint32_t p[16]);

#ifndef TD_CHIPS
/* No call of the machine, but what any of its calls on points does to p, for operands that it
 * accepts; also gives the slope of the line.  A doubling does not read q. */
void td_secp_step(enum td_chip call, uint32_t p[16], const uint32_t q[16], uint32_t slope[8]);

#define TD_SECP_STEPS_MAX 32u

struct td_secp_operands {
    enum td_chip call;
    uint32_t p[16], q[16], slope[8];
};

/* td_secp_step for 1 to TD_SECP_STEPS_MAX of them, with one inversion in all. */
void td_secp_steps(struct td_secp_operands *steps, uint32_t count);
#endif
