#include "executor/rv32/modular.h"

#include "base/core/memory.h"
#include "executor/chips.h"
#include "executor/crypto/words.h"

#define WORDS RV32_MODULAR_WORDS_MAX

bool rv32_modular_of_call(struct rv32_modular *out, uint32_t number)
{
    static const struct rv32_modular CALLS[] = {[TD_CHIP_U256_MULMOD] = {8, RV32_MODULAR_SET},
                                                [TD_CHIP_U256_MULADD] = {8, RV32_MODULAR_ADD},
                                                [TD_CHIP_U256_MULSUB] = {8, RV32_MODULAR_SUB},
                                                [TD_CHIP_U384_MULMOD] = {12, RV32_MODULAR_SET},
                                                [TD_CHIP_U384_MULADD] = {12, RV32_MODULAR_ADD},
                                                [TD_CHIP_U384_MULSUB] = {12, RV32_MODULAR_SUB},
                                                [TD_CHIP_U256_MULDIV] = {8, RV32_MODULAR_DIV}};
    *out = CALLS[number < sizeof CALLS / sizeof CALLS[0] ? number : 0];
    return out->words != 0;
}

bool rv32_modular_accepts(struct rv32_modular op, const uint32_t *old, const uint32_t *m)
{
    uint32_t unused[WORDS];
    return op.kind != RV32_MODULAR_SUB || exec_words_subtract(unused, old, m, op.words) ||
           exec_words_length(m, op.words) == 0;
}

/* u is a b, or a b + old for an addition; the modulus is 2^(32 words). */
static void wrap(struct rv32_modular op, uint32_t *r, uint32_t *q, const uint32_t *u,
                 const uint32_t *old)
{
    memcpy(q, u + op.words, sizeof *q * op.words);
    memcpy(r, u, sizeof *r * op.words);
    if (op.kind != RV32_MODULAR_SUB || !exec_words_subtract(r, old, u, op.words))
        return;
    for (uint32_t i = 0; ++q[i] == 0; i++)
        continue;
}

void rv32_modular_divide(struct rv32_modular op, uint32_t *r, uint32_t *q, const uint32_t *a,
                         const uint32_t *b, const uint32_t *old, const uint32_t *m)
{
    uint32_t u[2u * WORDS + 1u] = {0};
    const uint32_t length = exec_words_length(m, op.words);
    if (op.kind == RV32_MODULAR_ADD)
        memcpy(u, old, sizeof *u * op.words);
    else if (op.kind == RV32_MODULAR_SUB && length > 0)
        (void)exec_words_subtract(u, m, old, op.words);
    for (uint32_t i = 0; i < op.words; i++)
        u[i + op.words] = exec_words_add_multiple(u + i, a, b[i], op.words);
    memset(q, 0, sizeof *q * 2u * op.words);
    if (length == 0) {
        wrap(op, r, q, u, old);
        return;
    }
    exec_words_divide(q, u, 2u * op.words, m, length, r);
    memcpy(r, u, sizeof *r * op.words);
    if (op.kind != RV32_MODULAR_SUB)
        return;
    if (exec_words_length(r, op.words) > 0) { /* so far a b + m - old = q m + r */
        (void)exec_words_subtract(r, m, r, op.words);
        return;
    }
    for (uint32_t i = 0; q[i]-- == 0; i++)
        continue;
}
