/* The rows that a permutation of keccak becomes; C and CUDA at once (step.h). */
#pragma once

#include "prover/machine/keccak.h"

#define LANES KECCAK_LANES
#define BITS KECCAK_BITS
#define BYTES 8u  /* of a lane */
#define PLANE 5u  /* exponents: from y to y + 1, */
#define APART 30u /* and from x to x + 1 in B and the parities: more than all y are */

#define ROUND_TIME 4u
#define CONSTANT_COLUMNS 8u

/* By x and y.  Source: FIPS 202, 3.2.2. */
PRV_ROW_TABLE uint8_t RHO[LANES][LANES] = {{0, 36, 3, 41, 18},
                                           {1, 44, 10, 45, 2},
                                           {62, 6, 43, 15, 61},
                                           {28, 55, 25, 21, 56},
                                           {27, 20, 39, 8, 14}};

/* Those of a lane that iota may change. */
PRV_ROW_TABLE uint8_t IOTA_BYTES[4] = {0, 1, 3, 7};

PRV_ROW_FN uint32_t byte_place(uint32_t lane, uint32_t byte)
{
    return row_mul(row_pow(TD_KB_GENERATOR, lane), EIGHTH_ROOTS[byte % BYTES]);
}

PRV_ROW_FN uint32_t keccak_pi(uint32_t x, uint32_t y)
{
    return y + 5 * ((2 * x + 3 * y) % LANES);
}

PRV_ROW_FN uint32_t byte_at(uint64_t lane, uint32_t i)
{
    return (uint32_t)(lane >> 8 * (i % BYTES)) & UINT8_MAX;
}

/* A row while it is filled: each kind puts its own columns, and leaves here what all have. */
struct keccak_row {
    uint32_t *cells;
    size_t stride;
    const struct prv_keccak_call *call;
    uint32_t round, added;
    uint64_t in, out; /* five bytes taken, five put */
};

PRV_ROW_FN void keccak_put(const struct keccak_row *r, uint32_t column, uint32_t value)
{
    put_cell(r->cells, r->stride, column, value);
}

PRV_ROW_FN void keccak_bits(const struct keccak_row *r, uint32_t column, uint32_t byte)
{
    for (uint32_t i = 0; i < BITS; i++)
        keccak_put(r, column + i, byte >> i & 1u);
}

PRV_ROW_FN void keccak_pass(struct keccak_row *r, uint32_t j, uint64_t in, uint64_t out)
{
    r->in |= in << 8 * j;
    r->out |= out << 8 * j;
}

PRV_ROW_FN void keccak_word(struct keccak_row *r, uint32_t w)
{
    const struct prv_keccak_call *c = r->call;
    uint32_t at = c->ts + ROUND_TIME * (1 + KECCAK_ROUNDS) - 1, gap = at - c->before[w] - 1;
    r->in = (uint32_t)(c->states[KECCAK_ROUNDS][w / 2] >> 32 * (w % 2));
    r->out = (uint32_t)(c->states[0][w / 2] >> 32 * (w % 2));
    keccak_pass(r, 4, byte_at(gap, 0), 0);
    r->added = byte_at(gap, 1);
    keccak_put(r, KECCAK_WORD, 1);
    keccak_put(r, KECCAK_ADDRESS, c->arguments[0] + 4 * w);
    keccak_put(r, KECCAK_UPPER, w % 2);
    keccak_put(r, KECCAK_BEFORE, c->before[w]);
    keccak_put(r, KECCAK_WORD_PLACE, byte_place(w / 2, 4 * (w % 2)));
}

PRV_ROW_FN void keccak_arguments(struct keccak_row *r)
{
    const uint32_t *a = r->call->arguments;
    r->in = a[0] >> 16;
    keccak_put(r, KECCAK_CALL, 1);
    keccak_put(r, KECCAK_ADDRESS, a[0] + 4 * KECCAK_WORDS);
    keccak_put(r, KECCAK_WORD_PLACE, byte_place(KECCAK_WORDS / 2, 0));
    keccak_put(r, KECCAK_ARGUMENTS, a[0] & UINT16_MAX);
    for (uint32_t i = 1; i < 4; i++)
        put_word(r->cells, r->stride, KECCAK_ARGUMENTS + 2 * i - 1, a[i]);
}

/* It has the time of the round that follows. */
PRV_ROW_FN void keccak_iota(struct keccak_row *r, uint32_t round)
{
    const struct prv_keccak_call *c = r->call;
    for (uint32_t j = 0; j < 4; j++)
        keccak_pass(r, j, byte_at(c->rounds[round].raw, IOTA_BYTES[j]),
                    byte_at(c->states[round + 1][0], IOTA_BYTES[j]));
    r->round = round + 1;
    r->added = byte_at(c->constants[round], 0);
    keccak_put(r, KECCAK_IOTA, 1);
    for (uint32_t i = 0; i < CONSTANT_COLUMNS && round + i < KECCAK_ROUNDS; i++)
        keccak_put(r, KECCAK_CONSTANTS + i, c->constants[round + i]);
}

/* Theta and rho of byte q of sheet x. */
PRV_ROW_FN void keccak_sheet(struct keccak_row *r, uint32_t x, uint32_t q)
{
    const struct prv_keccak_round *round = &r->call->rounds[r->round];
    for (uint32_t y = 0; y < LANES; y++) {
        uint64_t a = r->call->states[r->round][x + 5 * y], lane = a ^ round->effect[x];
        uint32_t v = RHO[x][y] % BITS;
        keccak_pass(r, y, byte_at(a, q),
                    byte_at(round->b[keccak_pi(x, y)], q + RHO[x][y] / BITS + 1));
        keccak_put(r, KECCAK_PART + y, (uint8_t)(byte_at(lane, q) << v));
        keccak_put(r, KECCAK_FIRST + y, (uint8_t)(byte_at(lane, 0) << v));
    }
    r->added = byte_at(round->effect[x], q);
    keccak_put(r, KECCAK_THETA, 1);
    keccak_put(r, KECCAK_GOES_ON, q + 1 < BYTES);
    keccak_put(r, KECCAK_SHEET + x, byte_place(0, q));
}

PRV_ROW_FN void keccak_effect(struct keccak_row *r, uint32_t i)
{
    const struct prv_keccak_round *round = &r->call->rounds[r->round];
    uint32_t q = BYTES - i; /* 0, 7, 6, .. 1 */
    for (uint32_t j = 0; j < LANES; j++) {
        uint64_t parity = round->parity[j];
        keccak_pass(r, j, byte_at(parity, q), byte_at(round->effect[j], q));
        r->added |= byte_at(parity, q - 1) >> 7 << j;
        keccak_put(r, KECCAK_PART + j, byte_at(parity, q) >> 7);
        keccak_put(r, KECCAK_FIRST + j, byte_at(parity, 0) >> 7);
    }
    keccak_put(r, KECCAK_EFFECT, 1);
    keccak_put(r, KECCAK_GOES_ON, i + 1 < BYTES);
    keccak_put(r, KECCAK_PLACE, byte_place(0, q));
}

/* Chi of byte q of plane y. */
PRV_ROW_FN void keccak_plane(struct keccak_row *r, uint32_t y, uint32_t q)
{
    const struct prv_keccak_round *round = &r->call->rounds[r->round];
    uint32_t here = byte_place(PLANE * y, q), both = 1;
    for (uint32_t j = 0; j < LANES; j++) {
        uint64_t lane = j + y == 0 ? round->raw : r->call->states[r->round + 1][j + 5 * y];
        keccak_pass(r, j, byte_at(round->b[j + 5 * y], q), byte_at(lane, q));
    }
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t distance = row_mul(row_sub(here, EIGHTH_ROOTS[IOTA_BYTES[2 * i]]),
                                    row_sub(here, EIGHTH_ROOTS[IOTA_BYTES[2 * i + 1]]));
        keccak_put(r, KECCAK_DISTANCE + i, distance);
        both = row_mul(both, distance);
    }
    keccak_put(r, KECCAK_DISTANCE + 2, both);
    keccak_put(r, KECCAK_DISTANCE + 3, row_inverse(both));
    keccak_put(r, KECCAK_RAW, both == 0);
    keccak_put(r, KECCAK_CHI, 1);
    keccak_put(r, KECCAK_PLACE, here);
}

/* Row i of all rounds: eight for each of five sheets, the effect, and five planes. */
PRV_ROW_FN void keccak_in_round(struct keccak_row *r, uint32_t i)
{
    uint32_t group = i / BYTES % (2 * LANES + 1);
    r->round = i / BYTES / (2 * LANES + 1);
    if (group < LANES)
        keccak_sheet(r, group, i % BYTES);
    else if (group == LANES)
        keccak_effect(r, i % BYTES);
    else
        keccak_plane(r, group - LANES - 1, i % BYTES);
}

/* Fill one of a call's KECCAK_ROWS; `cells` is that row, zero before. */
PRV_ROW_FN void prv_keccak_fill(uint32_t *cells, size_t stride, const struct prv_keccak_call *call,
                                uint32_t row)
{
    struct keccak_row r = {cells, stride, call, 0, 0, 0, 0};
    uint32_t parity = 0;

    if (row < KECCAK_WORDS)
        keccak_word(&r, row);
    else if (row == KECCAK_WORDS)
        keccak_arguments(&r);
    else if (row <= KECCAK_WORDS + KECCAK_ROUNDS)
        keccak_iota(&r, row - KECCAK_WORDS - 1);
    else
        keccak_in_round(&r, row - KECCAK_WORDS - 1 - KECCAK_ROUNDS);
    keccak_put(&r, KECCAK_TS, call->ts + ROUND_TIME * r.round);
    PRV_ROW_ROLLED
    for (uint32_t j = 0; j < LANES; j++) {
        uint32_t in = byte_at(r.in, j);
        uint32_t mixed = in ^ (~byte_at(r.in, (j + 1) % LANES) & byte_at(r.in, (j + 2) % LANES));
        parity ^= in;
        keccak_bits(&r, KECCAK_BIT + BITS * j, in);
        keccak_put(&r, KECCAK_MIXED + j, mixed);
        keccak_put(&r, KECCAK_REST + j, row_sub(byte_at(r.out, j), mixed));
    }
    keccak_bits(&r, KECCAK_PARITY, parity);
    keccak_bits(&r, KECCAK_ADDED, r.added);
}
