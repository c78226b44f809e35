/* The rows that a permutation of keccak becomes; C and CUDA at once (step.h).
 *
 * Every lane is computed from the record by itself, so that a GPU's thread needs no array. */
#pragma once

#include "prover/machine/keccak.h"

#define KECCAK_SIGN_LANES (KECCAK_LANES + 2u * KECCAK_SIDE) /* from KECCAK_THETA on */

/* By lane.  Source: FIPS 202, 3.2.2. */
PRV_ROW_TABLE uint8_t KECCAK_RHO[KECCAK_LANES] = {
    0, 1, 62, 28, 27, 36, 44, 6, 55, 20, 3, 10, 43, 25, 39, 41, 45, 15, 21, 8, 18, 2, 61, 56, 14};

/* The lane that pi moves to the place `ahead` to the right of `lane`, in its plane. */
PRV_ROW_FN uint32_t keccak_source(uint32_t lane, uint32_t ahead)
{
    uint32_t x = (lane + ahead) % KECCAK_SIDE, y = lane / KECCAK_SIDE;
    return (x + 3 * y) % KECCAK_SIDE + KECCAK_SIDE * x;
}

PRV_ROW_FN uint64_t rotate_lane(uint64_t lane, uint32_t by)
{
    return lane << by | lane >> 1 >> (KECCAK_BITS - 1 - by);
}

PRV_ROW_FN uint64_t keccak_parity(const struct prv_keccak_round *r, uint32_t x)
{
    const uint64_t *a = r->input + x % KECCAK_SIDE;
    return a[0] ^ a[5] ^ a[10] ^ a[15] ^ a[20];
}

/* What theta adds to sheet x, or to the sheet of lane x. */
PRV_ROW_FN uint64_t keccak_added(const struct prv_keccak_round *r, uint32_t x)
{
    uint64_t right = keccak_parity(r, x + 1);
    return keccak_parity(r, x + 4) ^ (right + right + (right >> (KECCAK_BITS - 1)));
}

/* Lane i of the columns of signs. */
PRV_ROW_FN uint64_t keccak_sign_lane(const struct prv_keccak_round *r, uint32_t i)
{
    if (i < KECCAK_LANES)
        return r->input[i] ^ keccak_added(r, i);
    return keccak_parity(r, i) ^ (i < KECCAK_LANES + KECCAK_SIDE ? 0 : keccak_added(r, i));
}

PRV_ROW_FN uint64_t keccak_moved(const struct prv_keccak_round *r, uint32_t lane, uint32_t ahead)
{
    uint32_t from = keccak_source(lane, ahead);
    return rotate_lane(r->input[from] ^ keccak_added(r, from), KECCAK_RHO[from]);
}

PRV_ROW_FN uint64_t keccak_output(const struct prv_keccak_round *r, uint32_t lane)
{
    uint64_t chi =
        keccak_moved(r, lane, 0) ^ (~keccak_moved(r, lane, 1) & keccak_moved(r, lane, 2));
    return lane == 0 ? chi ^ r->constant : chi;
}

PRV_ROW_FN uint32_t keccak_sign(uint64_t lane, uint32_t bit)
{
    return 1 + ((uint32_t)(lane >> bit) & 1) * (TD_KB_P - 2);
}

PRV_ROW_FN void put_lane(uint32_t *cells, size_t stride, uint32_t column, uint64_t lane)
{
    put_word(cells, stride, column, (uint32_t)lane);
    put_word(cells, stride, column + 2, (uint32_t)(lane >> 32));
}

/* `cells` is the round's row, zero before.  The CPU fills the same cells by columns. */
PRV_ROW_FN void prv_keccak_fill(uint32_t *cells, size_t stride, const struct prv_keccak_round *r)
{
    put_cell(cells, stride, KECCAK_ON, 1);
    put_cell(cells, stride, KECCAK_TS, r->ts);
    put_cell(cells, stride, KECCAK_ROUND + r->number, 1);
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < KECCAK_SIGN_LANES; i++) {
        uint64_t lane = keccak_sign_lane(r, i);
        PRV_ROW_ROLLED
        for (uint32_t z = 0; z < KECCAK_BITS; z++)
            put_cell(cells, stride, KECCAK_THETA + KECCAK_BITS * i + z, keccak_sign(lane, z));
    }
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < KECCAK_LANES; i++) {
        uint64_t lane = keccak_output(r, i);
        put_lane(cells, stride, KECCAK_INPUT + 4 * i, r->input[i]);
        put_lane(cells, stride, KECCAK_OUTPUT + 4 * i, lane);
        PRV_ROW_ROLLED
        for (uint32_t k = 0; k < KECCAK_IOTA_BITS && i == 0; k++)
            put_cell(cells, stride, KECCAK_CHI + k, keccak_sign(lane ^ r->constant, (1u << k) - 1));
    }
}

PRV_ROW_FN void prv_keccak_call_fill(uint32_t *cells, size_t stride,
                                     const struct prv_keccak_part *part)
{
    put_cell(cells, stride, KECCAK_CALL_ON, 1);
    put_cell(cells, stride, KECCAK_CALL_FIRST, part->number == 0);
    put_cell(cells, stride, KECCAK_CALL_LAST, part->number == KECCAK_PARTS - 1);
    put_cell(cells, stride, KECCAK_CALL_PART, part->number);
    put_cell(cells, stride, KECCAK_CALL_TS, part->ts);
    for (uint32_t i = 0; i < (part->number == 0 ? 4 : 1); i++)
        put_word(cells, stride, KECCAK_CALL_POINTER + 2 * i, part->arguments[i]);
    for (uint32_t i = 0; i < KECCAK_PART_WORDS; i++) {
        put_word(cells, stride, KECCAK_CALL_OLD + 2 * i, part->input[i]);
        put_word(cells, stride, KECCAK_CALL_NEW + 2 * i, part->output[i]);
        put_access(cells, stride, KECCAK_CALL_AT + 2 * i, part->ts + KECCAK_ACCESS_TIME,
                   part->before[i]);
    }
}
