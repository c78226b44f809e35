#include "executor/rv32/modular.h"

#include "base/core/memory.h"
#include "executor/chips.h"

#define WORDS RV32_MODULAR_WORDS_MAX

bool rv32_modular_of_call(struct rv32_modular *out, uint32_t number)
{
    static const struct rv32_modular CALLS[] = {[TD_CHIP_U256_MULMOD] = {8, RV32_MODULAR_SET},
                                                [TD_CHIP_U256_MULADD] = {8, RV32_MODULAR_ADD},
                                                [TD_CHIP_U256_MULSUB] = {8, RV32_MODULAR_SUB},
                                                [TD_CHIP_U384_MULMOD] = {12, RV32_MODULAR_SET},
                                                [TD_CHIP_U384_MULADD] = {12, RV32_MODULAR_ADD},
                                                [TD_CHIP_U384_MULSUB] = {12, RV32_MODULAR_SUB}};
    *out = CALLS[number < sizeof CALLS / sizeof CALLS[0] ? number : 0];
    return out->words != 0;
}

static uint32_t length(const uint32_t *a, uint32_t words)
{
    while (words > 0 && a[words - 1u] == 0)
        words--;
    return words;
}

/* out = a - b; returns the borrow. */
static bool subtract(uint32_t *out, const uint32_t *a, const uint32_t *b, uint32_t words)
{
    uint64_t borrow = 0;
    for (uint32_t i = 0; i < words; i++) {
        const uint64_t difference = (uint64_t)a[i] - b[i] - borrow;
        out[i] = (uint32_t)difference;
        borrow = difference >> 63;
    }
    return borrow != 0;
}

bool rv32_modular_accepts(struct rv32_modular op, const uint32_t *old, const uint32_t *m)
{
    uint32_t unused[WORDS];
    return op.kind == RV32_MODULAR_SUB ? subtract(unused, old, m, op.words)
                                       : length(m, op.words) > 0;
}

/* sum += k a; returns the word that is carried out. */
static uint32_t add_multiple(uint32_t *sum, const uint32_t *a, uint32_t k, uint32_t words)
{
    uint64_t carry = 0;
    for (uint32_t i = 0; i < words; i++) {
        carry += (uint64_t)a[i] * k + sum[i];
        sum[i] = (uint32_t)carry;
        carry >>= 32;
    }
    return (uint32_t)carry;
}

/* u[0 .. words] -= k v; returns whether that went below zero. */
static bool subtract_multiple(uint32_t *u, const uint32_t *v, uint32_t k, uint32_t words)
{
    uint64_t owed = 0;
    for (uint32_t i = 0; i <= words; i++) {
        owed += i < words ? (uint64_t)v[i] * k : 0;
        const uint32_t low = (uint32_t)owed;
        owed = (owed >> 32) + (u[i] < low);
        u[i] -= low;
    }
    return owed != 0;
}

/* Knuth's algorithm D, on u of 2 * words words and a zero word above. */
static void divide(uint32_t *r, uint32_t *q, uint32_t *u, const uint32_t *m, uint32_t words)
{
    const uint32_t n = length(m, words), shift = (uint32_t)__builtin_clz(m[n - 1u]);
    uint32_t v[WORDS];
    for (uint32_t i = n; i-- > 0;)
        v[i] = (uint32_t)(((uint64_t)m[i] << 32 | (i > 0 ? m[i - 1u] : 0)) << shift >> 32);
    for (uint32_t i = 2u * words + 1u; i-- > 0;)
        u[i] = (uint32_t)(((uint64_t)u[i] << 32 | (i > 0 ? u[i - 1u] : 0)) << shift >> 32);
    memset(q, 0, sizeof *q * 2u * words);
    for (uint32_t j = 2u * words - n + 1u; j-- > 0;) {
        const uint64_t guess = ((uint64_t)u[j + n] << 32 | u[j + n - 1u]) / v[n - 1u];
        q[j] = guess > UINT32_MAX ? UINT32_MAX : (uint32_t)guess; /* at most two too large */
        for (bool negative = subtract_multiple(u + j, v, q[j], n); negative; q[j]--) {
            const uint32_t carry = add_multiple(u + j, v, 1, n);
            u[j + n] += carry;
            negative = carry == 0 || u[j + n] != 0;
        }
    }
    for (uint32_t i = 0; i < words; i++)
        r[i] = i < n ? (uint32_t)(((uint64_t)u[i + 1u] << 32 | u[i]) >> shift) : 0;
}

void rv32_modular_divide(struct rv32_modular op, uint32_t *r, uint32_t *q, const uint32_t *a,
                         const uint32_t *b, const uint32_t *old, const uint32_t *m)
{
    uint32_t u[2u * WORDS + 1u] = {0};
    if (op.kind == RV32_MODULAR_ADD)
        memcpy(u, old, sizeof *u * op.words);
    else if (op.kind == RV32_MODULAR_SUB)
        (void)subtract(u, m, old, op.words);
    for (uint32_t i = 0; i < op.words; i++)
        u[i + op.words] = add_multiple(u + i, a, b[i], op.words);
    divide(r, q, u, m, op.words);
    if (op.kind != RV32_MODULAR_SUB)
        return;
    if (length(r, op.words) > 0) { /* so far a b + m - old = q m + r */
        (void)subtract(r, m, r, op.words);
        return;
    }
    for (uint32_t i = 0; q[i]-- == 0; i++)
        continue;
}
