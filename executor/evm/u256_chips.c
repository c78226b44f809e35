/* Products, quotients and remainders of executor/u256.h in a guest with chips: each is one call of
 * the machine's modular table, for which a modulus of 0 stands for 2^256. */
#include "executor/u256.h"

#ifdef TD_CHIPS

#include "executor/chips.h"

static inline __attribute__((always_inline)) void call(enum td_chip chip, struct exec_u256 *out,
                                                       const void *a, const void *b, const void *m)
{
    td_chip_call(chip, (uintptr_t)out, (uintptr_t)a, (uintptr_t)b, (uintptr_t)m);
}

/* The same where the EVM gives 0 for a modulus of 0. */
static inline __attribute__((always_inline)) void call_or_zero(enum td_chip chip,
                                                               struct exec_u256 *out, const void *a,
                                                               const void *b,
                                                               const struct exec_u256 *m)
{
    if (exec_u256_is_zero(m))
        *out = exec_u256_of(0);
    else
        call(chip, out, a, b, m);
}

void exec_u256_mul(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    call(TD_CHIP_U256_MULMOD, out, a, b, TD_CHIP_ZERO);
}

bool exec_u256_mul_checked(struct exec_u256 *out, const struct exec_u256 *a,
                           const struct exec_u256 *b)
{
    struct exec_u256 high;
    call(TD_CHIP_U256_MULDIV, &high, a, b, TD_CHIP_ZERO);
    call(TD_CHIP_U256_MULMOD, out, a, b, TD_CHIP_ZERO);
    return !exec_u256_is_zero(&high);
}

void exec_u256_div(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    call_or_zero(TD_CHIP_U256_MULDIV, out, a, TD_CHIP_ONE, b);
}

void exec_u256_mod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    call_or_zero(TD_CHIP_U256_MULMOD, out, a, TD_CHIP_ONE, b);
}

void exec_u256_mulmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    call_or_zero(TD_CHIP_U256_MULMOD, out, a, b, m);
}

void exec_u256_addmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    struct exec_u256 sum = *a;
    call_or_zero(TD_CHIP_U256_MULADD, &sum, b, TD_CHIP_ONE, m);
    *out = sum;
}

/* Square and multiply, from the exponent's highest bit down. */
void exec_u256_exp(struct exec_u256 *out, const struct exec_u256 *base,
                   const struct exec_u256 *exponent)
{
    const uint8_t *bytes = (const uint8_t *)exponent->w;
    uint32_t left = exec_u256_byte_length(exponent), bit = 0x80;
    if (left-- == 0) {
        *out = exec_u256_of(1);
        return;
    }
    struct exec_u256 result = *base;
    while ((bytes[left] & bit) == 0)
        bit >>= 1;
    for (bit >>= 1;; bit = 0x80) {
        for (const uint32_t byte = bytes[left]; bit != 0; bit >>= 1) {
            exec_u256_mul(&result, &result, &result);
            if ((byte & bit) != 0)
                exec_u256_mul(&result, &result, base);
        }
        if (left-- == 0)
            break;
    }
    *out = result;
}

#endif
