/* The rows of both of Poseidon2's tables; C and CUDA at once (step.h). */
#pragma once

#include "prover/machine/poseidon2.h"

PRV_ROW_FN void p2_words(uint32_t *cells, size_t stride, const struct prv_p2_row *row)
{
    for (uint32_t k = 0; k < row->count; k++) {
        put_word(cells, stride, P2_WORD + 2 * k, row->words[k]);
        put_cell(cells, stride, P2_TOP + k, row->words[k] == TD_KB_P - 1);
        put_access(cells, stride, P2_AT + 2 * k, row->ts + 1, row->before[k]);
        if (k > 0 && !row->path)
            put_cell(cells, stride, P2_HAS + k - 1, 1);
    }
}

/* What the row's permutation is given. */
PRV_ROW_FN void prv_p2_input(uint32_t s[TD_P2_WIDTH], const struct prv_p2_row *row)
{
    bool is_right = (row->index & 1) != 0;
    const uint32_t *left = is_right ? row->words : row->carried;
    const uint32_t *right = is_right ? row->carried : row->words;
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++) {
        if (row->path)
            s[i] = i < TD_P2_DIGEST ? left[i] : i < 2 * TD_P2_DIGEST ? right[i - TD_P2_DIGEST] : 0;
        else if (i < TD_P2_RATE)
            s[i] = i < row->count ? row->words[i] : 0;
        else
            s[i] = row->carried[(i - TD_P2_RATE + P2_FIXED_INPUTS) % P2_CAPACITY];
    }
    if (row->path)
        s[2 * TD_P2_DIGEST] = TD_P2_STATE_NODE;
}

/* All but the S-boxes; s from prv_p2_input. */
PRV_ROW_FN void prv_p2_fill_inputs(uint32_t *cells, size_t stride, const struct prv_p2_row *row,
                                   const uint32_t s[TD_P2_WIDTH])
{
    put_cell(cells, stride, row->path ? P2_PATH : P2_ABSORB, 1);
    put_cell(cells, stride, P2_FIRST, row->first);
    put_cell(cells, stride, row->path ? P2_WALKED : P2_ABSORBED, row->last);
    put_cell(cells, stride, P2_TS, row->ts);
    put_cell(cells, stride, P2_ADDRESS, row->address);
    put_cell(cells, stride, P2_ROWS, row->rows);
    put_cell(cells, stride, P2_INDEX, row->index);
    put_cell(cells, stride, P2_RIGHT, row->path ? row->index & 1 : 1);
    p2_words(cells, stride, row);
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        put_cell(cells, stride, P2_CARRIED + i, row->carried[i]);
        put_cell(cells, stride, P2_LEFT + i, s[i]);
    }
    PRV_ROW_UNROLLED
    for (uint32_t i = TD_P2_DIGEST; i < TD_P2_RATE; i++) {
        if (row->path)
            put_cell(cells, stride, P2_WORD + 2 * i, s[i]);
    }
    for (uint32_t i = 0; i < P2_FIXED_INPUTS && !row->path; i++)
        put_cell(cells, stride, P2_TAIL + i, row->carried[i]);
    if (row->path) {
        uint32_t half = row->index >> 1;
        put_cell(cells, stride, P2_AT + 2 * P2_FLAGS, row_sub(row->ts, half));
        put_cell(cells, stride, P2_AT + 2 * P2_FLAGS + 1, half & UINT16_MAX);
    }
}

PRV_ROW_FN void prv_p2_call_fill(uint32_t *cells, size_t stride, const struct prv_p2_call_row *row)
{
    uint32_t count = row->part == 2 ? TD_P2_RATE - TD_P2_DIGEST : TD_P2_DIGEST;
    uint32_t end = row->ts + 4 * row->rows + 3;
    bool reads = row->part == 0 || row->part == 3;

    put_cell(cells, stride, (uint32_t)P2C_PATH + row->part, 1);
    put_cell(cells, stride, P2C_TS, row->ts);
    put_cell(cells, stride, P2C_ROWS, row->rows);
    put_cell(cells, stride, P2C_ADDRESS, row->address);
    if (row->part < 2) {
        put_cell(cells, stride, P2C_LOW, row->arguments[0] & UINT16_MAX);
        for (uint32_t i = 0; i < 3; i++)
            put_word(cells, stride, P2C_ARGUMENTS + 2 * i, row->arguments[1 + i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        put_word(cells, stride, P2C_WAS + 2 * i, row->was[i]);
        put_word(cells, stride, P2C_NOW + 2 * i, row->now[i]);
        put_cell(cells, stride, P2C_WAS_TOP + i, reads && row->was[i] == TD_KB_P - 1);
        put_cell(cells, stride, P2C_NOW_TOP + i, row->now[i] == TD_KB_P - 1);
        put_access(cells, stride, P2C_AT + 2 * i, end, row->before[i]);
    }
}
