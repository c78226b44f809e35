/* Long numbers as polynomials in 2^8: what the tables mulmod and secp share.  [prover]
 *
 * A number that is multiplied has a column for each byte; any other has one for each limb of 16
 * bits.  The lowest comes first. */
#pragma once

#include "prover/machine/calls.h"

#define NUMBER_WORDS 8u
#define NUMBER_BYTES_MAX 48u
#define CARRY_OFFSET (1u << 13) /* a carry in [-2^13, 2^13) plus this has 14 bits */

/* Where a row's products are worked out: on the CPU's stack, but in a GPU's global memory, because
 * its threads have no arrays of their own.  It may hold anything before. */
struct prv_limb_scratch {
    int32_t terms[3 * NUMBER_BYTES_MAX];
    int16_t bytes[5 * NUMBER_BYTES_MAX];
};

PRV_ROW_FN int32_t *cleared_terms(struct prv_limb_scratch *scratch)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 3 * NUMBER_BYTES_MAX; i++)
        scratch->terms[i] = 0;
    return scratch->terms;
}

/* Consecutive columns "name 0", "name 1", ..., up to the first of the next group. */
struct column_group {
    uint32_t first;
    const char *name; /* NULL ends the list; `first` is then the number of columns */
};

void air_groups(struct air *air, struct air_x *out, const struct column_group *groups);

/* out[k] = the sum of a[i] b[k - i], for k < 2 count - 1.  count: a multiple of 4, at most
 * NUMBER_BYTES_MAX. */
void x_convolve(struct air_x *out, const struct air_x *a, const struct air_x *b, uint32_t count);

/* limbs[k] = bytes[2 k] + 2^8 bytes[2 k + 1], for k < count. */
void x_limbs_of_bytes(struct air_x *limbs, const struct air_x *bytes, uint32_t count);

/* Range checks of `count` columns; for bytes, count is even. */
void say_bytes(struct air_x on, const struct air_x *bytes, uint32_t count);
void say_limbs(struct air_x on, const struct air_x *limbs, uint32_t count);

/* Accesses to `words` consecutive words of memory.  columns: two for each word, as for say_access;
 * before, after: limbs. */
void say_number(struct air_x on, struct air_x address, struct air_x ts, const struct air_x *columns,
                const struct air_x *before, const struct air_x *after, uint32_t words);

/* ---- filling; C and CUDA at once (step.h) */

PRV_ROW_FN int32_t limb_of(const uint32_t *words, uint32_t i)
{
    return (int32_t)(words[i / 2] >> i % 2 * 16 & UINT16_MAX);
}

PRV_ROW_FN void put_limbs(uint32_t *cells, size_t stride, uint32_t column, const uint32_t *words,
                          uint32_t count)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < count; i++)
        put_word(cells, stride, column + 2 * i, words[i]);
}

/* The bytes of `count` words, less `bias` each, into their columns and into `bytes`. */
PRV_ROW_FN void put_bytes(uint32_t *cells, size_t stride, uint32_t column, int16_t *bytes,
                          const uint32_t *words, uint32_t count, int32_t bias)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < 4 * count; i++) {
        bytes[i] = (int16_t)((int32_t)(words[i / 4] >> i % 4 * 8 & UINT8_MAX) - bias);
        put_cell(cells, stride, column + i, put_signed(bytes[i]));
    }
}

PRV_ROW_FN void put_number_access(uint32_t *cells, size_t stride, uint32_t column, uint32_t ts,
                                  const uint32_t *before, uint32_t words)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < words; i++)
        put_access(cells, stride, column + 2 * i, ts, before[i]);
}

/* sum[i + j] += factor a[i] b[j] for i, j < count, a multiple of 16; |factor a[i]| < 2^15.  The
 * inner loop has a fixed length and 16-bit factors, so that compilers vectorize it. */
PRV_ROW_FN void add_products(int32_t *sum, const int16_t *a, const int16_t *b, uint32_t count,
                             int32_t factor)
{
    PRV_ROW_ROLLED
    for (uint32_t i = 0; i < count; i++) {
        const int16_t scaled = (int16_t)(factor * a[i]);
        int32_t *to = sum + i;
        PRV_ROW_ROLLED
        for (const int16_t *from = b; from < b + count && scaled != 0; from += 16, to += 16) {
            for (size_t j = 0; j < 16; j++)
                to[j] += scaled * from[j];
        }
    }
}
