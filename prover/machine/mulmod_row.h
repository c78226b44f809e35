/* The rows that a product becomes; C and CUDA at once (step.h).  `words` is 8 or 12, and a
 * constant where these functions are called. */
#pragma once

#include "prover/machine/mulmod.h"

PRV_ROW_FN uint32_t byte_of(const uint32_t *words, uint32_t i)
{
    return words[i / 4] >> i % 4 * 8 & UINT8_MAX;
}

PRV_ROW_FN void put_bytes(uint32_t *cells, size_t stride, uint32_t column, const uint32_t *words,
                          uint32_t count)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 4 * count; i++)
        put_cell(cells, stride, column + i, byte_of(words, i));
}

/* What all rows have. */
PRV_ROW_FN void mulmod_constants(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                                 uint32_t words)
{
    put_cell(cells, stride, MULMOD_TS, c->ts);
    for (uint32_t i = 0; i < 4; i++)
        put_word(cells, stride, MULMOD_POINTER + 2 * i, c->arguments[i]);
    put_bytes(cells, stride, MULMOD_B_OF(words), c->words[MULMOD_OF_B], words);
    put_bytes(cells, stride, MULMOD_M_OF(words), c->words[MULMOD_OF_M], words);
}

/* Word i of everything in memory. */
PRV_ROW_FN void mulmod_word(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                            uint32_t i)
{
    uint32_t pointer = i < 8 ? c->arguments[i / 2] : 0;
    put_cell(cells, stride, MULMOD_WORD + i, 1);
    put_cell(cells, stride, MULMOD_INNER, c->is_inner);
    put_cell(cells, stride, MULMOD_FIRST_INNER, c->is_inner && i == 0);
    put_cell(cells, stride, MULMOD_KEEPS, c->kind != RV32_MODULAR_SET);
    put_cell(cells, stride, MULMOD_SUBTRACTS, c->kind == RV32_MODULAR_SUB);
    put_cell(cells, stride, MULMOD_CHECKED,
             i % 2 == 0 ? (pointer & UINT16_MAX) / 4 : pointer >> 16);
    put_bytes(cells, stride, MULMOD_A, &c->words[MULMOD_OF_A][i], 1);
    put_bytes(cells, stride, MULMOD_B_WORD, &c->words[MULMOD_OF_B][i], 1);
    put_bytes(cells, stride, MULMOD_M_WORD, &c->words[MULMOD_OF_M][i], 1);
    put_word(cells, stride, MULMOD_OLD, c->words[MULMOD_OF_OUT][i]);
    put_word(cells, stride, MULMOD_R, c->remainder[i]);
    for (uint32_t k = 0; k < 4 && !c->is_inner; k++)
        put_access(cells, stride, MULMOD_AT + 2 * k, c->ts + 4 + k, c->before[k][i]);
}

/* Add the row's products to the sum, and shift it.  A limb gets at most 48 products of bytes and
 * 48 times 2^8, and so stays below 2^30. */
PRV_ROW_FN void mulmod_sum(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                           uint32_t words, uint32_t i, int32_t *sum)
{
    uint32_t a = i < words ? c->words[MULMOD_OF_A][i] : 0, q = c->quotient[i];
    uint32_t r = i < words ? c->remainder[i] : 0;
    uint32_t old = i < words && c->kind != RV32_MODULAR_SET ? c->words[MULMOD_OF_OUT][i] : 0;
    int32_t sign = c->kind == RV32_MODULAR_SUB ? -1 : 1;

    PRV_ROW_UNROLLED
    for (uint32_t k = 0; k < 2 * words; k++)
        put_cell(cells, stride, MULMOD_SUM_OF(words) + k, put_signed(sum[k]));
    PRV_ROW_UNROLLED
    for (uint32_t k = 0; k < 4 * words; k++) {
        PRV_ROW_UNROLLED
        for (uint32_t j = 0; j < 4; j++) {
            int32_t ab = (int32_t)(byte_of(&a, j) * byte_of(c->words[MULMOD_OF_B], k));
            int32_t qm = (int32_t)(byte_of(&q, j) * byte_of(c->words[MULMOD_OF_M], k));
            sum[(j + k) / 2] += (ab - qm) * ((j + k) % 2 == 0 ? 1 : 1 << 8);
        }
    }
    int32_t c0 =
        (sum[0] - sign * ((int32_t)(r & UINT16_MAX) - (int32_t)(old & UINT16_MAX))) / (1 << 16);
    int32_t c1 = (sum[1] + c0 - sign * ((int32_t)(r >> 16) - (int32_t)(old >> 16))) / (1 << 16);
    put_bytes(cells, stride, MULMOD_Q, &c->quotient[i], 1);
    put_cell(cells, stride, MULMOD_CARRY, put_signed(c0));
    put_cell(cells, stride, MULMOD_CARRY + 1, put_signed(c1));
    PRV_ROW_UNROLLED
    for (uint32_t k = 0; k < 2 * words; k++)
        sum[k] = sum[k + 2];
    sum[0] += c1;
    sum[2 * words] = sum[2 * words + 1] = 0;
}

/* Fill the rows of a call; `cells` is the table's first row, zero before. */
PRV_ROW_FN void prv_mulmod_fill(uint32_t *cells, size_t stride, const struct prv_mulmod_call *c,
                                uint32_t words)
{
    int32_t sum[2 * MULMOD_WIDE_WORDS + 2] = {0}, carry = 0;

    cells += c->row;
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < c->rows; i++) {
        mulmod_constants(cells + i, stride, c, words);
        if (i < words)
            mulmod_word(cells + i, stride, c, i);
        else
            put_cell(cells + i, stride, MULMOD_MORE, 1);
        mulmod_sum(cells + i, stride, c, words, i, sum);
    }
    put_less(cells, stride, MULMOD_EQUAL, c->remainder, c->words[MULMOD_OF_M], words);
    /* Carry k stands at place k of the last row, two places further in each row before. */
    PRV_ROW_UNROLLED
    for (uint32_t k = 0; k < MULMOD_UPPER_OF(words); k++) {
        carry = (sum[k] + carry) / (1 << 16);
        PRV_ROW_ROLLED
        for (uint32_t back = 0; back < c->rows; back++)
            put_cell(cells + c->rows - 1 - back, stride,
                     MULMOD_LATER_OF(words) + (k + 2 * back) % MULMOD_UPPER_OF(words),
                     put_signed(carry));
    }
}
