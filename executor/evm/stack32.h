/* Stack operations of the guest's interpreter, on 32-bit limbs in place.  A branch costs the guest
 * what any other instruction does, so carries and comparisons branch instead of computing flags.
 *
 * `sp` is the top of the stack.  A function with two operands leaves its result in sp[-1] and may
 * use sp[0] as scratch space. */
#pragma once

#include "executor/u256.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "limb i of a word lies at byte 4 i");

typedef uint32_t __attribute__((may_alias)) exec_limb32;

#define EXEC_STACK32_INLINE static inline __attribute__((always_inline))

EXEC_STACK32_INLINE exec_limb32 *exec_limbs32(struct exec_u256 *x)
{
    return (exec_limb32 *)(void *)x;
}

/* Two chains of code, one without a carry and one with it; each limb may change over. */
/* clang-format off */
#define EXEC_CARRY_CHAINS(PLAIN, CARRIED)                                                          \
    PLAIN(0, 1)                                                                                    \
    PLAIN(1, 2)                                                                                    \
    plain_2: PLAIN(2, 3)                                                                           \
    plain_3: PLAIN(3, 4)                                                                           \
    plain_4: PLAIN(4, 5)                                                                           \
    plain_5: PLAIN(5, 6)                                                                           \
    plain_6: PLAIN(6, 7)                                                                           \
    goto plain_7;                                                                                  \
    carried_1: CARRIED(1, 2)                                                                       \
    carried_2: CARRIED(2, 3)                                                                       \
    carried_3: CARRIED(3, 4)                                                                       \
    carried_4: CARRIED(4, 5)                                                                       \
    carried_5: CARRIED(5, 6)                                                                       \
    carried_6: CARRIED(6, 7)
/* clang-format on */

/* sp[0] + sp[-1] */
EXEC_STACK32_INLINE void exec_stack32_add(struct exec_u256 *sp)
{
    const exec_limb32 *a = exec_limbs32(sp);
    exec_limb32 *b = exec_limbs32(sp - 1);
#define PLAIN(i, next)                                                                             \
    if ((b[i] += a[i]) < a[i])                                                                     \
        goto carried_##next;
#define CARRIED(i, next)                                                                           \
    if ((b[i] += a[i] + 1u) > a[i])                                                                \
        goto plain_##next;
    EXEC_CARRY_CHAINS(PLAIN, CARRIED)
#undef PLAIN
#undef CARRIED
carried_7:
    b[7]++;
plain_7:
    b[7] += a[7];
}

/* sp[0] - sp[-1] */
EXEC_STACK32_INLINE void exec_stack32_sub(struct exec_u256 *sp)
{
    const exec_limb32 *a = exec_limbs32(sp);
    exec_limb32 *b = exec_limbs32(sp - 1);
#define PLAIN(i, next)                                                                             \
    if ((b[i] = a[i] - b[i]) > a[i])                                                               \
        goto carried_##next;
#define CARRIED(i, next)                                                                           \
    if ((b[i] = a[i] - b[i] - 1u) < a[i])                                                          \
        goto plain_##next;
    EXEC_CARRY_CHAINS(PLAIN, CARRIED)
#undef PLAIN
#undef CARRIED
carried_7:
    b[7]++;
plain_7:
    b[7] = a[7] - b[7];
}

/* x < y, as numbers without a sign or in two's complement. */
EXEC_STACK32_INLINE bool exec_stack32_less(struct exec_u256 *x, struct exec_u256 *y, bool is_signed)
{
    const exec_limb32 *a = exec_limbs32(x), *b = exec_limbs32(y);
    if (a[7] != b[7])
        return is_signed ? (int32_t)a[7] < (int32_t)b[7] : a[7] < b[7];
#pragma GCC unroll 6
    for (unsigned i = 6; i > 0; i--) {
        if (a[i] != b[i])
            return a[i] < b[i];
    }
    return a[0] < b[0];
}

/* The value, or UINT32_MAX when it does not fit. */
EXEC_STACK32_INLINE uint32_t exec_stack32_u32_or_max(struct exec_u256 *x)
{
    return __builtin_expect(exec_u256_zero_from(x, 1), 1) ? exec_limbs32(x)[0] : UINT32_MAX;
}

EXEC_STACK32_INLINE void exec_stack32_fill(exec_limb32 *to, uint32_t limb)
{
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        to[i] = limb;
}

/* sp[-1] << sp[0]: the limbs that are shifted out land in sp[0]. */
EXEC_STACK32_INLINE void exec_stack32_shl(struct exec_u256 *sp)
{
    const uint32_t bits = exec_stack32_u32_or_max(sp), up = bits % 32u;
    exec_limb32 *a = exec_limbs32(sp - 1);
    uint32_t x[8];
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        x[i] = a[i];
    exec_stack32_fill(a, 0);
    if (bits >= 256u)
        return;
    if (up != 0) {
#pragma GCC unroll 7
        for (unsigned i = 7; i > 0; i--)
            x[i] = x[i] << up | x[i - 1] >> (32u - up);
        x[0] <<= up;
    }
    a += bits / 32u;
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        a[i] = x[i];
}

/* sp[-1] >> sp[0]: the limbs that are shifted in come from sp[0]. */
EXEC_STACK32_INLINE void exec_stack32_shr(struct exec_u256 *sp, bool is_signed)
{
    const uint32_t bits = exec_stack32_u32_or_max(sp), down = bits % 32u;
    exec_limb32 *a = exec_limbs32(sp - 1);
    const uint32_t fill = is_signed ? 0u - (a[7] >> 31) : 0;
    if (bits >= 256u) {
        exec_stack32_fill(a, fill);
        return;
    }
    exec_stack32_fill(exec_limbs32(sp), fill);
    const exec_limb32 *from = a + bits / 32u;
    uint32_t x[9];
#pragma GCC unroll 9
    for (unsigned i = 0; i < 9; i++)
        x[i] = from[i];
    if (down != 0) {
#pragma GCC unroll 8
        for (unsigned i = 0; i < 8; i++)
            x[i] = x[i] >> down | x[i + 1] << (32u - down);
    }
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        a[i] = x[i];
}

/* sp[-1] with the sign of its byte sp[0]; the sign's limbs run on into sp[0]. */
EXEC_STACK32_INLINE void exec_stack32_sign_extend(struct exec_u256 *sp)
{
    const uint32_t byte = exec_stack32_u32_or_max(sp), unused = 24u - 8u * (byte % 4u);
    if (byte >= 31u)
        return;
    exec_limb32 *a = exec_limbs32(sp - 1) + byte / 4u;
    const int32_t top = (int32_t)(*a << unused) >> unused;
    *a = (uint32_t)top;
    exec_stack32_fill(a + 1, (uint32_t)(top >> 31));
}
