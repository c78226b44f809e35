/* The row that a modular call becomes; C and CUDA at once (step.h).  `words` is 8 or 12. */
#pragma once

#include "prover/machine/mulmod.h"

/* The columns of r < m.  Returns whether m is 0. */
PRV_ROW_FN bool mulmod_less(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                            uint32_t words)
{
    const uint32_t *m = c->words[MULMOD_OF_M];
    uint32_t any = 0, top = 2 * words - 1;

    for (uint32_t i = 0; i < words; i++)
        any |= m[i];
    put_cell(cells, stride, MULMOD_WRAPS, any == 0);
    if (any == 0)
        return true;
    while (top > 0 && limb_of(m, top) == limb_of(c->remainder, top))
        top--;
    put_cell(cells, stride, MULMOD_MARK(words) + top, 1);
    put_cell(cells, stride, MULMOD_DISTANCE,
             put_signed(limb_of(m, top) - limb_of(c->remainder, top) - 1));
    return false;
}

/* The bytes of the factors, and the carries. */
PRV_ROW_FN void mulmod_equation(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                                uint32_t words, bool wraps, struct prv_limb_scratch *scratch)
{
    const uint32_t n = 4 * words;
    const bool keeps = c->kind == RV32_MODULAR_ADD || c->kind == RV32_MODULAR_SUB;
    int16_t *a = scratch->bytes, *b = a + n, *m = b + n, *q = m + n;
    int32_t *terms = cleared_terms(scratch), carry = 0;

    put_bytes(cells, stride, MULMOD_A(words), a, c->words[MULMOD_OF_A], words, 0);
    put_bytes(cells, stride, MULMOD_B(words), b, c->words[MULMOD_OF_B], words, 0);
    put_bytes(cells, stride, MULMOD_M(words), m, c->words[MULMOD_OF_M], words, 0);
    put_bytes(cells, stride, MULMOD_Q(words), q, c->quotient, 2 * words, 0);
    add_products(terms, b, a, n, 1);
    add_products(terms, q, m, n, -1);
    add_products(terms + n, q + n, m, n, -1);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < n && wraps; i++)
        terms[n + i] -= q[i];
    PRV_ROW_ROLLED
    for (uint32_t k = 0; k + 1 < n; k++) {
        int32_t rest = 0;
        if (k < 2 * words)
            rest = limb_of(c->remainder, k) - (keeps ? limb_of(c->words[MULMOD_OF_OUT], k) : 0);
        carry += terms[2 * (size_t)k] + 256 * terms[2 * k + 1];
        carry = (c->kind == RV32_MODULAR_SUB ? carry + rest : carry - rest) / (1 << 16);
        put_cell(cells, stride, MULMOD_CARRY(words) + k, put_signed(carry));
    }
}

/* Cells are zero before. */
PRV_ROW_FN void prv_mulmod_fill_with(uint32_t *cells, size_t stride,
                                     const struct prv_mulmod_call *c, uint32_t words,
                                     struct prv_limb_scratch *scratch)
{
    const bool divides = c->kind == RV32_MODULAR_DIV;

    put_cell(cells, stride, MULMOD_ON, 1);
    put_cell(cells, stride, MULMOD_KEEPS, c->kind != RV32_MODULAR_SET && !divides);
    put_cell(cells, stride, MULMOD_SUBTRACTS, c->kind == RV32_MODULAR_SUB);
    put_cell(cells, stride, MULMOD_TS, c->ts);
    put_limbs(cells, stride, MULMOD_POINTER, c->arguments, 4);
    PRV_ROW_ROLLED
    for (uint32_t k = 0; k < 4; k++)
        put_number_access(cells, stride, MULMOD_AT + 2 * words * k, c->ts + 4 + k, c->before[k],
                          words);
    put_limbs(cells, stride, MULMOD_R(words), c->remainder, words);
    put_limbs(cells, stride, MULMOD_OLD(words), c->words[MULMOD_OF_OUT], words);
    mulmod_equation(cells, stride, c, words, mulmod_less(cells, stride, c, words), scratch);
    if (words != MULMOD_WORDS)
        return;
    put_cell(cells, stride, MULMOD_DIVIDES(words), divides);
    put_limbs(cells, stride, MULMOD_OUT(words), divides ? c->quotient : c->remainder, words);
}

PRV_ROW_FN void prv_mulmod_fill(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                                uint32_t words)
{
    struct prv_limb_scratch scratch;
    prv_mulmod_fill_with(cells, stride, c, words, &scratch);
}
