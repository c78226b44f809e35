/* The row that a sum of points becomes; C and CUDA at once (step.h). */
#pragma once

#include "executor/chips.h"
#include "prover/machine/secp.h"

#define SECP_TERMS (2 * SECP_BYTES)
#define SECP_MINUS_INVERSE 0xCACFu /* -1 / 977 modulo 2^16 */

PRV_ROW_FN void secp_below_prime(uint32_t *cells, size_t stride, uint32_t column,
                                 const uint32_t *number)
{
    int32_t carry = 0, room = 0;
    for (uint32_t k = 0; k < 3; k++) {
        carry = (limb_of(number, k) + (k == 0 ? 977 : k == 2) + carry) >> 16;
        put_cell(cells, stride, column + k, (uint32_t)carry);
    }
    if (carry == 0)
        return;
    for (uint32_t k = 3; k < SECP_LIMBS; k++)
        room += UINT16_MAX - limb_of(number, k);
    put_cell(cells, stride, column + 3, row_inverse((uint32_t)room));
}

/* Quotient and carries of a multiple of p, which is the sum of terms[j] 2^(8 j).  The division is
 * exact, so it runs from the lowest limb up.  The terms are zero afterwards. */
PRV_ROW_FN void secp_multiple(uint32_t *cells, size_t stride, uint32_t equation, int32_t *terms)
{
    uint32_t column = SECP_CARRY_OF(equation);
    int32_t carry = 0;
    PRV_ROW_ROLLED
    for (uint32_t k = 0; k < SECP_TERMS / 2; k++, terms += 2) {
        int32_t low = terms[0] + carry, high = terms[1];
        if (k <= SECP_LIMBS) {
            uint32_t limb = (uint32_t)low + 256u * (uint32_t)high;
            int32_t q = (int32_t)(limb * SECP_MINUS_INVERSE & UINT16_MAX);
            if (k == SECP_LIMBS)
                q -= q >> 15 << 16;
            else
                terms[SECP_BYTES] -= q;
            put_cell(cells, stride, SECP_QUOTIENT_OF(equation) + k, put_signed(q));
            low -= 47 * q;
            high += 4 * q;
            terms[4] += q;
        }
        if (equation == SECP_OF_SLOPE)
            put_cell(cells, stride, column++, put_signed(low / 256));
        carry = (low / 256 + high) / 256;
        if (k + 1 < SECP_TERMS / 2)
            put_cell(cells, stride, column++, put_signed(carry));
        terms[0] = terms[1] = 0;
    }
}

/* Adds `factor` times a number to the terms. */
PRV_ROW_FN void secp_add_limbs(int32_t *terms, const uint32_t *number, int32_t factor)
{
    PRV_ROW_ROLLED
    for (uint32_t k = 0; k < SECP_LIMBS; k++)
        terms[2 * (size_t)k] += factor * limb_of(number, k);
}

PRV_ROW_FN void secp_equations(uint32_t *cells, size_t stride, const struct prv_secp_call *c,
                               struct prv_limb_scratch *scratch)
{
    const bool doubles = c->number == TD_CHIP_SECP_DOUBLE;
    int16_t(*x)[SECP_BYTES] = (int16_t(*)[SECP_BYTES])scratch->bytes;
    int16_t *slope = x[3], *run = x[4], *back = x[5];
    int32_t *terms = cleared_terms(scratch), norm = 0;

    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 3; i++)
        put_bytes(cells, stride, SECP_BYTE + SECP_BYTES * i, x[i], c->numbers[i], NUMBER_WORDS, 0);
    put_bytes(cells, stride, SECP_SLOPE, slope, c->slope, NUMBER_WORDS, SECP_DIGIT_BIAS);
    for (uint32_t i = 0; i < SECP_BYTES; i++) {
        run[i] = (int16_t)(x[SECP_U][i] - (doubles ? 0 : x[SECP_X1][i]));
        back[i] = (int16_t)(x[SECP_X1][i] - x[SECP_X3][i]);
        norm += run[i] * run[i];
    }
    put_cell(cells, stride, SECP_NORM, (uint32_t)norm);
    put_cell(cells, stride, SECP_NORM_INVERSE, row_inverse((uint32_t)norm));

    add_products(terms, slope, run, SECP_BYTES, doubles ? 2 : 1);
    add_products(terms, x[SECP_X1], x[SECP_X1], SECP_BYTES, doubles ? -3 : 0);
    secp_add_limbs(terms, c->numbers[SECP_Y1], doubles ? 0 : 1);
    secp_add_limbs(terms, c->numbers[SECP_Y2], c->number == TD_CHIP_SECP_SUB_XY ? 1 : -1);
    secp_multiple(cells, stride, SECP_OF_SLOPE, terms);

    add_products(terms, slope, slope, SECP_BYTES, 1);
    secp_add_limbs(terms, c->numbers[SECP_X1], -1);
    secp_add_limbs(terms, c->numbers[doubles ? SECP_X1 : SECP_U], -1);
    secp_add_limbs(terms, c->numbers[SECP_X3], -1);
    secp_multiple(cells, stride, SECP_OF_X, terms);

    add_products(terms, slope, back, SECP_BYTES, 1);
    secp_add_limbs(terms, c->numbers[SECP_Y1], -1);
    secp_add_limbs(terms, c->numbers[SECP_Y3], -1);
    secp_multiple(cells, stride, SECP_OF_Y, terms);
}

/* Cells are zero before. */
PRV_ROW_FN void prv_secp_fill_with(uint32_t *cells, size_t stride, const struct prv_secp_call *c,
                                   struct prv_limb_scratch *scratch)
{
    const bool doubles = c->number == TD_CHIP_SECP_DOUBLE, split = c->number >= TD_CHIP_SECP_ADD_XY;

    put_cell(cells, stride, SECP_ON, 1);
    put_cell(cells, stride, SECP_DOUBLES, doubles);
    put_cell(cells, stride, SECP_SPLIT, split);
    put_cell(cells, stride, SECP_NEGATES, c->number == TD_CHIP_SECP_SUB_XY);
    put_cell(cells, stride, SECP_TS, c->ts);
    put_limbs(cells, stride, SECP_POINTER, c->arguments, 4);
    if (!doubles)
        put_cell(cells, stride, SECP_Y2_ADDRESS,
                 split ? c->arguments[2] : c->arguments[1] + SECP_BYTES);
    PRV_ROW_ROLLED
    for (uint32_t k = 0; k < (doubles ? 2u : 4u); k++)
        put_number_access(cells, stride, SECP_AT + SECP_LIMBS * k, c->ts + 4 + (k < 2 ? 3 : k - 1),
                          c->before[k], NUMBER_WORDS);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 3; i++)
        put_limbs(cells, stride, SECP_LIMB + SECP_LIMBS * i, c->numbers[SECP_Y1 + i], NUMBER_WORDS);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < SECP_NUMBERS; i++)
        secp_below_prime(cells, stride, SECP_BELOW + SECP_BELOW_COLUMNS * i, c->numbers[i]);
    secp_equations(cells, stride, c, scratch);
}

PRV_ROW_FN void prv_secp_fill(uint32_t *cells, size_t stride, const struct prv_secp_call *c)
{
    struct prv_limb_scratch scratch;
    prv_secp_fill_with(cells, stride, c, &scratch);
}
