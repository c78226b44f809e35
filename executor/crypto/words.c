#include "executor/crypto/words.h"

uint32_t exec_words_length(const uint32_t *a, uint32_t count)
{
    while (count > 0 && a[count - 1u] == 0)
        count--;
    return count;
}

bool exec_words_subtract(uint32_t *out, const uint32_t *a, const uint32_t *b, uint32_t count)
{
    uint32_t borrow = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t partial = a[i] - b[i], next = (a[i] < b[i]) | (partial < borrow);
        out[i] = partial - borrow;
        borrow = next;
    }
    return borrow != 0;
}

uint32_t exec_words_add_multiple(uint32_t *sum, const uint32_t *a, uint32_t k, uint32_t count)
{
    uint64_t carry = 0;
    for (uint32_t i = 0; i < count; i++) {
        carry += (uint64_t)a[i] * k + sum[i];
        sum[i] = (uint32_t)carry;
        carry >>= 32;
    }
    return (uint32_t)carry;
}

/* u[0 .. n] -= k v; returns whether that went below zero. */
static bool subtract_multiple(uint32_t *u, const uint32_t *v, uint32_t k, uint32_t n)
{
    uint32_t owed = 0;
    for (uint32_t i = 0; i < n; i++) {
        const uint64_t taken = (uint64_t)v[i] * k + owed;
        owed = (uint32_t)(taken >> 32) + (u[i] < (uint32_t)taken);
        u[i] -= (uint32_t)taken;
    }
    const bool negative = u[n] < owed;
    u[n] -= owed;
    return negative;
}

/* The word at `high` of a number that is shifted left by fewer than 32 bits. */
static uint32_t shifted(uint32_t high, uint32_t low, uint32_t bits)
{
    return high << bits | low >> 1 >> (31u - bits);
}

void exec_words_divide(uint32_t *q, uint32_t *u, uint32_t count, const uint32_t *m, uint32_t n,
                       uint32_t *scratch)
{
    const uint32_t bits = (uint32_t)__builtin_clz(m[n - 1u]);
    uint32_t *v = scratch;
    u[count] = 0;
    for (uint32_t i = n; i-- > 0;)
        v[i] = shifted(m[i], i > 0 ? m[i - 1u] : 0, bits);
    for (uint32_t i = count + 1u; i-- > 0;)
        u[i] = shifted(u[i], i > 0 ? u[i - 1u] : 0, bits);
    for (uint32_t j = count - n + 1u; j-- > 0;) {
        const uint64_t guess = ((uint64_t)u[j + n] << 32 | u[j + n - 1u]) / v[n - 1u];
        q[j] = guess > UINT32_MAX ? UINT32_MAX : (uint32_t)guess; /* at most two too large */
        for (bool negative = subtract_multiple(u + j, v, q[j], n); negative; q[j]--) {
            const uint32_t carry = exec_words_add_multiple(u + j, v, 1, n);
            u[j + n] += carry;
            negative = carry == 0 || u[j + n] != 0;
        }
    }
    for (uint32_t i = 0; i < n; i++)
        u[i] = u[i] >> bits | u[i + 1u] << 1 << (31u - bits);
}
