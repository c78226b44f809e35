/* The arithmetic of executor/u256.h as inline functions, for the interpreter's hot opcodes.
 *
 * 1. Two forms of one algorithm: 64-bit limbs where the compiler has a 128-bit product, 32-bit
 * limbs otherwise (the guest, and tests built with TD_PORTABLE_ONLY).
 * 2. Every result may overlay any operand. */
#pragma once

#include "base/core/memory.h"
#include "executor/u256.h"

#if defined(__SIZEOF_INT128__) && !defined(TD_PORTABLE_ONLY)
#define EXEC_U256_FAST 1
__extension__ typedef unsigned __int128 exec_dlimb;
typedef uint64_t exec_limb;
#define EXEC_LIMB_BITS 64u
#define EXEC_LIMBS 4u
#else
#define EXEC_U256_FAST 0
typedef uint64_t exec_dlimb;
typedef uint32_t exec_limb;
#define EXEC_LIMB_BITS 32u
#define EXEC_LIMBS 8u
#endif

static inline void exec_u256_limbs(exec_limb out[EXEC_LIMBS], const struct exec_u256 *a)
{
    for (unsigned i = 0; i < EXEC_LIMBS; i++)
        out[i] = (exec_limb)(a->w[i * EXEC_LIMB_BITS / 64u] >> (i * EXEC_LIMB_BITS % 64u));
}

static inline void exec_u256_of_limbs(struct exec_u256 *out, const exec_limb in[EXEC_LIMBS])
{
#if EXEC_U256_FAST
    for (unsigned i = 0; i < 4; i++)
        out->w[i] = in[i];
#else
    for (unsigned i = 0; i < 4; i++)
        out->w[i] = (uint64_t)in[2 * i] | (uint64_t)in[2 * i + 1] << 32;
#endif
}

/* *out = a + b + carry; returns the carry out (0 or 1). */
static inline unsigned char exec_limb_add(unsigned char carry, exec_limb a, exec_limb b,
                                          exec_limb *out)
{
#if EXEC_U256_FAST && defined(__x86_64__)
    unsigned long long r;
    unsigned char c = __builtin_ia32_addcarryx_u64(carry, a, b, &r);
    *out = r;
    return c;
#else
    exec_limb t = a + b;
    exec_limb r = t + carry;
    *out = r;
    return (unsigned char)((t < a) | (r < t));
#endif
}

static inline unsigned char exec_limb_sub(unsigned char borrow, exec_limb a, exec_limb b,
                                          exec_limb *out)
{
#if EXEC_U256_FAST && defined(__x86_64__)
    unsigned long long r;
#ifdef __clang__
    unsigned char c = __builtin_ia32_subborrow_u64(borrow, a, b, &r);
#else
    unsigned char c = __builtin_ia32_sbb_u64(borrow, a, b, &r);
#endif
    *out = r;
    return c;
#else
    exec_limb t = a - b;
    exec_limb r = t - borrow;
    *out = r;
    return (unsigned char)((a < b) | (t < borrow));
#endif
}

/* Returns the low limb of a b. */
static inline exec_limb exec_limb_mul(exec_limb a, exec_limb b, exec_limb *high)
{
#if EXEC_U256_FAST && defined(__x86_64__)
    exec_limb above;
    __asm__("mulq %2" : "+a"(a), "=d"(above) : "rm"(b) : "cc");
    *high = above;
    return a;
#else
    *high = (exec_limb)((exec_dlimb)a * b >> EXEC_LIMB_BITS);
    return a * b;
#endif
}

static inline bool exec_u256_inline_add(struct exec_u256 *out, const struct exec_u256 *a,
                                        const struct exec_u256 *b)
{
    exec_limb x[EXEC_LIMBS], y[EXEC_LIMBS];
    unsigned char carry = 0;
    exec_u256_limbs(x, a);
    exec_u256_limbs(y, b);
    for (unsigned i = 0; i < EXEC_LIMBS; i++)
        carry = exec_limb_add(carry, x[i], y[i], &x[i]);
    exec_u256_of_limbs(out, x);
    return carry != 0;
}

static inline bool exec_u256_inline_sub(struct exec_u256 *out, const struct exec_u256 *a,
                                        const struct exec_u256 *b)
{
    exec_limb x[EXEC_LIMBS], y[EXEC_LIMBS];
    unsigned char borrow = 0;
    exec_u256_limbs(x, a);
    exec_u256_limbs(y, b);
    for (unsigned i = 0; i < EXEC_LIMBS; i++)
        borrow = exec_limb_sub(borrow, x[i], y[i], &x[i]);
    exec_u256_of_limbs(out, x);
    return borrow != 0;
}

/* The low 256 bits of the product, row by row. */
static inline void exec_u256_inline_mul(struct exec_u256 *out, const struct exec_u256 *a,
                                        const struct exec_u256 *b)
{
    exec_limb x[EXEC_LIMBS], y[EXEC_LIMBS], r[EXEC_LIMBS] = {0};
    exec_u256_limbs(x, a);
    exec_u256_limbs(y, b);
    for (unsigned i = 0; i < EXEC_LIMBS; i++) {
        exec_limb carry = 0;
        if (!EXEC_U256_FAST && x[i] == 0) /* eight short limbs; most factors have two or three */
            continue;
        for (unsigned j = 0; i + j < EXEC_LIMBS; j++) {
            exec_dlimb t = (exec_dlimb)x[i] * y[j] + r[i + j] + carry;
            r[i + j] = (exec_limb)t;
            carry = (exec_limb)(t >> EXEC_LIMB_BITS);
        }
    }
    exec_u256_of_limbs(out, r);
}

static inline bool exec_u256_inline_lt(const struct exec_u256 *a, const struct exec_u256 *b)
{
    for (unsigned i = 3; i > 0; i--)
        if (a->w[i] != b->w[i])
            return a->w[i] < b->w[i];
    return a->w[0] < b->w[0];
}

static inline bool exec_u256_inline_slt(const struct exec_u256 *a, const struct exec_u256 *b)
{
    uint64_t sign_a = a->w[3] >> 63;
    uint64_t sign_b = b->w[3] >> 63;
    return sign_a != sign_b ? sign_a > sign_b : exec_u256_inline_lt(a, b);
}

/* ---- opcodes, with the stack's top as the first operand */

static inline uint64_t exec_u256_inline_byte(const struct exec_u256 *index,
                                             const struct exec_u256 *a)
{
    const uint64_t at = exec_u256_u64_or_max(index);
    return at < 32u ? a->w[3u - at / 8u] >> (56u - 8u * (at % 8u)) & 0xffu : 0;
}

/* 64 bits of high:low, from bit `at` on, which is below 64. */
static inline uint64_t exec_funnel(uint64_t high, uint64_t low, uint64_t at)
{
#if EXEC_U256_FAST && defined(__x86_64__)
    __asm__("shrd %%cl, %1, %0" : "+r"(low) : "r"(high), "c"(at) : "cc");
    return low;
#else
    return low >> at | high << 1 << (63u - at);
#endif
}

static inline __attribute__((always_inline)) void
exec_u256_inline_shl(struct exec_u256 *out, const struct exec_u256 *count,
                     const struct exec_u256 *a)
{
    /* Whole limbs to the left, one too many, and then back to the right. */
    const uint64_t less = exec_u256_u64_or_max(count) - 1u, back = ~less % 64u;
    uint64_t w0 = a->w[0], w1 = a->w[1], w2 = a->w[2], w3 = a->w[3];
    if (less >= 255u) {
        *out = less == UINT64_MAX ? *a : exec_u256_of(0);
        return;
    }
    if (less & 128u)
        w3 = w1, w2 = w0, w1 = w0 = 0;
    if (less & 64u)
        w3 = w2, w2 = w1, w1 = w0, w0 = 0;
    *out = (struct exec_u256){{exec_funnel(w0, 0, back), exec_funnel(w1, w0, back),
                               exec_funnel(w2, w1, back), exec_funnel(w3, w2, back)}};
}

static inline __attribute__((always_inline)) void
exec_u256_inline_right(struct exec_u256 *out, const struct exec_u256 *count,
                       const struct exec_u256 *a, uint64_t fill)
{
    const uint64_t bits = exec_u256_u64_or_max(count), at = bits % 64u;
    uint64_t w0 = a->w[0], w1 = a->w[1], w2 = a->w[2], w3 = a->w[3];
    if (bits >= 256u) {
        *out = (struct exec_u256){{fill, fill, fill, fill}};
        return;
    }
    if (bits & 128u)
        w0 = w2, w1 = w3, w2 = w3 = fill;
    if (bits & 64u)
        w0 = w1, w1 = w2, w2 = w3, w3 = fill;
    *out = (struct exec_u256){{exec_funnel(w1, w0, at), exec_funnel(w2, w1, at),
                               exec_funnel(w3, w2, at), exec_funnel(fill, w3, at)}};
}
#define exec_u256_inline_shr(out, count, a) exec_u256_inline_right(out, count, a, 0)
#define exec_u256_inline_sar(out, count, a)                                                        \
    exec_u256_inline_right(out, count, a, 0 - ((a)->w[3] >> 63))

static inline void exec_u256_inline_sign_extend(struct exec_u256 *out,
                                                const struct exec_u256 *index,
                                                const struct exec_u256 *a)
{
    const uint64_t any = exec_u256_u64_or_max(index), at = any < 31u ? any : 31u;
    const uint64_t limb = at / 8u, unused = 56u - 8u * (at % 8u);
    /* Branches, since an opcode's index is mostly constant, and loads wait for computed stores. */
#pragma GCC unroll 4
    for (unsigned i = 0; i < 4; i++) {
        if (i == limb) {
            const int64_t top = (int64_t)(a->w[i] << unused) >> unused;
            for (unsigned k = 0; k < 4; k++)
                out->w[k] = k < i ? a->w[k] : (uint64_t)(k == i ? top : top >> 63);
        }
    }
}

/* Big-endian loads and stores at any address. */
static inline uint64_t exec_load_be64(const uint8_t *p)
{
#if defined(__x86_64__) || defined(__aarch64__)
    uint64_t v;
    memcpy(&v, p, sizeof v);
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    v = __builtin_bswap64(v);
#endif
    return v;
#else
    uint32_t hi = (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
    uint32_t lo = (uint32_t)p[4] << 24 | (uint32_t)p[5] << 16 | (uint32_t)p[6] << 8 | p[7];
    return (uint64_t)hi << 32 | lo;
#endif
}

static inline void exec_store_be64(uint8_t *p, uint64_t v)
{
#if defined(__x86_64__) || defined(__aarch64__)
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    v = __builtin_bswap64(v);
#endif
    memcpy(p, &v, sizeof v);
#else
    uint32_t half[2] = {(uint32_t)(v >> 32), (uint32_t)v};
    for (unsigned i = 0; i < 2; i++) {
        p[4 * i] = (uint8_t)(half[i] >> 24);
        p[4 * i + 1] = (uint8_t)(half[i] >> 16);
        p[4 * i + 2] = (uint8_t)(half[i] >> 8);
        p[4 * i + 3] = (uint8_t)half[i];
    }
#endif
}

#if !__STDC_HOSTED__
/* `n` bytes in the opposite order.  In the guest a load and a store for each is the cheapest way;
 * `volatile` keeps the compiler from gathering them into words. */
static inline __attribute__((always_inline)) void exec_reverse_bytes(void *to, const void *from,
                                                                     unsigned n)
{
#pragma GCC unroll 32
    for (unsigned i = 0; i < n; i++)
        ((volatile uint8_t *)to)[i] = ((const uint8_t *)from)[n - 1u - i];
}
#endif

/* The two below convert between places that do not overlap. */
static inline __attribute__((always_inline)) void exec_u256_inline_from_be32(struct exec_u256 *out,
                                                                             const uint8_t p[32])
{
#if !__STDC_HOSTED__
    exec_reverse_bytes(out, p, 32);
#else
    out->w[3] = exec_load_be64(p);
    out->w[2] = exec_load_be64(p + 8);
    out->w[1] = exec_load_be64(p + 16);
    out->w[0] = exec_load_be64(p + 24);
#endif
}

static inline __attribute__((always_inline)) void
exec_u256_inline_to_be32(uint8_t p[32], const struct exec_u256 *a)
{
#if !__STDC_HOSTED__
    exec_reverse_bytes(p, a, 32);
#else
    exec_store_be64(p, a->w[3]);
    exec_store_be64(p + 8, a->w[2]);
    exec_store_be64(p + 16, a->w[1]);
    exec_store_be64(p + 24, a->w[0]);
#endif
}
