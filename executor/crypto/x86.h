/* Residues of four 64-bit limbs, lowest first, in x86-64 assembly: compilers lose the carry flag
 * between limbs.  Operands are below the odd modulus m, and so are results, which may overlay them.
 * Whatever multiplies needs exec_x86_has_mulx(). */
#pragma once

#include <stdbool.h>

#include "executor/crypto/limb.h"

#if defined(__x86_64__) && EXEC_LIMB_BITS == 64
#define EXEC_X86 1
#define EXEC_X86_INLINE static inline __attribute__((always_inline))

#define EXEC_X86_LIMBS(t)                                                                          \
    [t0] "+&r"((t).l0), [t1] "+&r"((t).l1), [t2] "+&r"((t).l2), [t3] "+&r"((t).l3),                \
        [t4] "+&r"((t).l4)
#define EXEC_X86_READS(limbs) [a] "r"(limbs), "m"(*(const uint64_t(*)[4])(limbs))
#define EXEC_X86_CHAIN(first, next)                                                                \
    first " (%[a]), %[t0];" next " 8(%[a]), %[t1];" next " 16(%[a]), %[t2];" next                  \
          " 24(%[a]), %[t3];" next " $0, %[t4];"
/* The even products, then the odd ones: each is one chain of carries. */
#define EXEC_X86_ROW(carry)                                                                        \
    "mulx (%[a]), %[lo], %[hi]; add %[lo], %[t0]; adc %[hi], %[t1];"                               \
    "mulx 16(%[a]), %[lo], %[hi]; adc %[lo], %[t2]; adc %[hi], %[t3]; adc $0, %[t4];" carry        \
    "mulx 8(%[a]), %[lo], %[hi]; add %[lo], %[t1]; adc %[hi], %[t2];"                              \
    "mulx 24(%[a]), %[lo], %[hi]; adc %[lo], %[t3]; adc %[hi], %[t4];" carry

/* Members, because an array would not stay in registers. */
struct exec_x86_sum {
    uint64_t l0, l1, l2, l3, l4, l5;
};

EXEC_X86_INLINE bool exec_x86_has_mulx(void)
{
    return __builtin_cpu_supports("bmi2");
}

/* t += a x.  Unless `wide`, the sum must fit five limbs. */
EXEC_X86_INLINE void exec_x86_row(struct exec_x86_sum *t, const uint64_t *a, uint64_t x, bool wide)
{
    uint64_t lo, hi;
    if (wide)
        __asm__(EXEC_X86_ROW("adc $0, %[t5];")
                : EXEC_X86_LIMBS(*t), [t5] "+&r"(t->l5), [lo] "=&r"(lo), [hi] "=&r"(hi)
                : EXEC_X86_READS(a), "d"(x)
                : "cc");
    else
        __asm__(EXEC_X86_ROW("")
                : EXEC_X86_LIMBS(*t), [lo] "=&r"(lo), [hi] "=&r"(hi)
                : EXEC_X86_READS(a), "d"(x)
                : "cc");
}

/* t /= 2^64 modulo m, where `inverse` is -1/m modulo 2^64. */
EXEC_X86_INLINE void exec_x86_shift(struct exec_x86_sum *t, const uint64_t *m, uint64_t inverse,
                                    bool wide)
{
    exec_x86_row(t, m, t->l0 * inverse, wide);
    *t = (struct exec_x86_sum){t->l1, t->l2, t->l3, t->l4, t->l5, 0};
}

#define EXEC_X86_CHOOSE(out, t, m, chain, move)                                                    \
    struct exec_x86_sum s = (t);                                                                   \
    __asm__(chain move " %[u0], %[t0];" move " %[u1], %[t1];" move " %[u2], %[t2];" move           \
                       " %[u3], %[t3]"                                                             \
            : EXEC_X86_LIMBS(s)                                                                    \
            : EXEC_X86_READS(m), [u0] "r"((t).l0), [u1] "r"((t).l1), [u2] "r"((t).l2),             \
              [u3] "r"((t).l3)                                                                     \
            : "cc");                                                                               \
    (out)[0] = s.l0, (out)[1] = s.l1, (out)[2] = s.l2, (out)[3] = s.l3

/* For t below 2 m. */
EXEC_X86_INLINE void exec_x86_reduce(uint64_t *out, struct exec_x86_sum t, const uint64_t *m)
{
    EXEC_X86_CHOOSE(out, t, m, EXEC_X86_CHAIN("sub", "sbb"), "cmovc");
}

EXEC_X86_INLINE void exec_x86_add(uint64_t *out, const uint64_t *a, const uint64_t *b,
                                  const uint64_t *m)
{
    struct exec_x86_sum t = {a[0], a[1], a[2], a[3], 0, 0};
    __asm__(EXEC_X86_CHAIN("add", "adc") : EXEC_X86_LIMBS(t) : EXEC_X86_READS(b) : "cc");
    exec_x86_reduce(out, t, m);
}

EXEC_X86_INLINE void exec_x86_sub(uint64_t *out, const uint64_t *a, const uint64_t *b,
                                  const uint64_t *m)
{
    struct exec_x86_sum t = {a[0], a[1], a[2], a[3], 0, 0};
    __asm__(EXEC_X86_CHAIN("sub", "sbb") : EXEC_X86_LIMBS(t) : EXEC_X86_READS(b) : "cc");
    EXEC_X86_CHOOSE(out, t, m, EXEC_X86_CHAIN("add", "adc"), "cmovnc");
}

/* a b / 2^256, for any a b below 2^256 m.  Unless `wide`, a + m must be below 2^256. */
EXEC_X86_INLINE void exec_x86_mul(uint64_t *out, const uint64_t *a, const uint64_t *b,
                                  const uint64_t *m, uint64_t inverse, bool wide)
{
    struct exec_x86_sum t = {0};
#pragma GCC unroll 4
    for (unsigned i = 0; i < 4; i++) {
        exec_x86_row(&t, a, b[i], wide);
        exec_x86_shift(&t, m, inverse, wide);
    }
    exec_x86_reduce(out, t, m);
}

/* t += a x + carry over four limbs of any value; returns the fifth. */
EXEC_X86_INLINE uint64_t exec_x86_mac(uint64_t *t, const uint64_t *a, uint64_t x, uint64_t carry)
{
    struct exec_x86_sum s;
    uint64_t lo;
    __asm__("mulx (%[a]), %[t0], %[t1]; mulx 8(%[a]), %[lo], %[t2]; add %[c], %[t0];"
            "adc %[lo], %[t1]; mulx 16(%[a]), %[lo], %[t3]; adc %[lo], %[t2];"
            "mulx 24(%[a]), %[lo], %[t4]; adc %[lo], %[t3]; adc $0, %[t4]"
            : [t0] "=&r"(s.l0), [t1] "=&r"(s.l1), [t2] "=&r"(s.l2), [t3] "=&r"(s.l3),
              [t4] "=&r"(s.l4), [lo] "=&r"(lo)
            : EXEC_X86_READS(a), "d"(x), [c] "r"(carry)
            : "cc");
    __asm__(EXEC_X86_CHAIN("add", "adc") : EXEC_X86_LIMBS(s) : EXEC_X86_READS(t) : "cc");
    t[0] = s.l0, t[1] = s.l1, t[2] = s.l2, t[3] = s.l3;
    return s.l4;
}

#else
#define EXEC_X86 0
#endif
