/* The rows that a sum of points becomes; C and CUDA at once (step.h). */
#pragma once

#include "prover/machine/secp.h"

#define SECP_COORDINATES 6u

/* 2^256 - 2^32 - 977, least significant word first (SEC 2, secp256k1). */
PRV_ROW_TABLE uint32_t SECP_PRIME[NUMBER_WORDS] = {0xFFFFFC2F, 0xFFFFFFFE, 0xFFFFFFFF, 0xFFFFFFFF,
                                                   0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF};

/* What is 0 modulo p, and not below 0: how often each number counts, when adding and doubling. */
/* clang-format off */
PRV_ROW_TABLE int8_t SECP_TIMES[SECP_SUMS][2][SECP_NUMBERS] = {
   /* x1  y1  x2  y2  x3  y3  slope  run  rise  square  back  drop */
    {{ 0,  1,  0, -1,  0,  0,     0,   0,    1,      0,    0,    0},
     { 0,  0,  0,  3,  0,  0,     0,   0,   -1,      0,    0,    0}},
    {{ 1,  0,  1,  0,  1,  0,     0,   0,    0,     -1,    0,    0},
     { 1,  0,  1,  0,  1,  0,     0,   0,    0,     -1,    0,    0}},
    {{ 1,  0, -1,  0,  0,  0,     0,   1,    0,      0,    0,    0},
     { 0,  2,  0,  0,  0,  0,     0,  -1,    0,      0,    0,    0}},
    {{-1,  0,  0,  0,  1,  0,     0,   0,    0,      0,    1,    0},
     {-1,  0,  0,  0,  1,  0,     0,   0,    0,      0,    1,    0}},
    {{ 0,  1,  0,  0,  0,  1,     0,   0,    0,      0,    0,   -1},
     { 0,  1,  0,  0,  0,  1,     0,   0,    0,      0,    0,   -1}},
};
/* clang-format on */

PRV_ROW_FN int64_t limb_of(const uint32_t *words, uint32_t i)
{
    return words[i / 2] >> i % 2 * 16 & UINT16_MAX;
}

PRV_ROW_FN void put_carry(uint32_t *cells, size_t stride, uint32_t first, uint32_t which,
                          int64_t carry)
{
    int64_t more = carry / 2; /* of 2 and -2 half */
    put_cell(cells, stride, first + which, put_signed(carry - more));
    if (which < SECP_WIDE)
        put_cell(cells, stride, first + SECP_SUMS + which, put_signed(more));
}

/* The carries of a sum that is `turns` times p; false when it is not. */
PRV_ROW_FN bool secp_carries(uint32_t *cells, size_t stride, const struct prv_secp_call *c,
                             uint32_t which, uint32_t turns)
{
    int64_t carry = 0, rest = 0;
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 2 * NUMBER_WORDS; i++) {
        put_carry(cells + i / 2, stride, i % 2 == 0 ? SECP_CARRY : SECP_MIDDLE, which, carry);
        put_cell(cells + i / 2, stride, SECP_TURNS + which, turns);
        carry -= turns * limb_of(SECP_PRIME, i);
        for (uint32_t k = 0; k < SECP_NUMBERS; k++)
            carry += SECP_TIMES[which][c->doubles][k] * limb_of(c->numbers[k], i);
        rest |= carry & UINT16_MAX;
        carry >>= 16;
    }
    return carry == 0 && rest == 0;
}

/* The first limb that differs. */
PRV_ROW_FN void secp_apart(uint32_t *cells, size_t stride, const struct prv_secp_call *c)
{
    const uint32_t *a = c->numbers[c->doubles ? SECP_Y1 : SECP_X2];
    int64_t gap;
    uint32_t i = 0;
    PRV_ROW_ROLLED
    for (;; i++) {
        gap = limb_of(a, i) - (c->doubles ? 0 : limb_of(c->numbers[SECP_X1], i));
        if (gap != 0 || i == 2 * NUMBER_WORDS - 1)
            break;
    }
    put_cell(cells + i / 2, stride, SECP_INVERSE + i % 2, row_inverse(put_signed(gap)));
    for (i = i / 2 + 1; i < NUMBER_WORDS; i++)
        put_cell(cells + i, stride, SECP_APART, 1);
}

PRV_ROW_FN void secp_word(uint32_t *cells, size_t stride, const struct prv_secp_call *c, uint32_t i)
{
    uint32_t pointer = c->arguments[i / 2 % 2];
    put_cell(cells, stride, SECP_WORD + i, 1);
    put_cell(cells, stride, SECP_DOUBLE, c->doubles);
    put_cell(cells, stride, SECP_TS, c->ts);
    for (uint32_t k = 0; k < 4; k++)
        put_word(cells, stride, SECP_POINTER + 2 * k, c->arguments[k]);
    if (i < (c->doubles ? 2 : 4))
        put_cell(cells, stride, SECP_CHECKED,
                 i % 2 == 0 ? (pointer & UINT16_MAX) / 4 : pointer >> 16);
    for (uint32_t k = 0; k < (c->doubles ? 2 : 4); k++)
        put_access(cells, stride, SECP_AT + 2 * k, c->ts + 4 + (k < 2 ? 3 : 1), c->before[k][i]);
    for (uint32_t k = 0; k < SECP_NUMBERS; k++)
        put_word(cells, stride, SECP_NUMBER + 2 * k, c->numbers[k][i]);
}

/* Fill the eight rows of a call; cells are zero before. */
PRV_ROW_FN void prv_secp_fill(uint32_t *cells, size_t stride, const struct prv_secp_call *c)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < NUMBER_WORDS; i++)
        secp_word(cells + i, stride, c, i);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < SECP_COORDINATES; i++)
        put_less(cells, stride, SECP_LESS + LESS_COLUMNS * i, c->numbers[i], SECP_PRIME,
                 NUMBER_WORDS);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < SECP_SUMS; i++) {
        PRV_ROW_ROLLED
        for (uint32_t turns = 0; turns < 3; turns++) {
            if (secp_carries(cells, stride, c, i, turns))
                break;
        }
    }
    secp_apart(cells, stride, c);
}
