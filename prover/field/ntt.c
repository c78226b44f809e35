#include "prover/field/ntt.h"

#include <string.h>

#include "prover/field/ntt_internal.h"

static struct td_kb generator(uint32_t log)
{
    return td_kb_pow((struct td_kb){.v = TD_KB_GENERATOR}, (TD_KB_P - 1) >> log);
}

/* ---- tables */

/* Place m + k, for m a power of two and k < m, is x_k of the butterflies 2m wide. */
static void whole_table(uint32_t *table, uint32_t log, struct td_kb w, struct td_kb shift)
{
    table[0] = 0;
    for (uint32_t m = (UINT32_C(1) << log) / 2; m > 0; m /= 2) {
        uint32_t step = td_kb_to_mont(w), x = td_kb_to_mont(shift);
        for (uint32_t k = 0; k < m; k++, x = td_kb_mont_mul(x, step))
            table[m + k] = x;
        w = td_kb_mul(w, w);
        shift = td_kb_mul(shift, shift);
    }
}

/* Butterflies 2m blocks wide take x_k = shift w^k, squared as often as 2m doubles to `rows`, at k =
 * lane + i block. */
static void strip_table(uint32_t *table, uint32_t log_block, uint32_t log_rows, struct td_kb w,
                        struct td_kb shift)
{
    uint32_t *steps = table + ((size_t)PRV_NTT_STRIP << log_rows);
    memset(table, 0, PRV_NTT_STRIP * sizeof *table);
    for (uint32_t log = log_rows; log-- > 0;) {
        size_t m = (size_t)1 << log;
        uint32_t by_row = td_kb_to_mont(td_kb_pow(w, UINT64_C(1) << log_block));
        uint32_t by_lane = td_kb_to_mont(w), first = td_kb_to_mont(shift);
        for (size_t i = m; i < 2 * m; i++, first = td_kb_mont_mul(first, by_row)) {
            uint32_t x = first;
            for (size_t lane = 0; lane < PRV_NTT_STRIP; lane++, x = td_kb_mont_mul(x, by_lane))
                table[i * PRV_NTT_STRIP + lane] = x;
        }
        steps[log] = td_kb_to_mont(td_kb_pow(w, PRV_NTT_STRIP));
        w = td_kb_mul(w, w);
        shift = td_kb_mul(shift, shift);
    }
}

void prv_ntt_table_by(enum prv_path path, uint32_t *table, uint32_t log, struct td_kb shift,
                      bool inverse)
{
    struct td_kb w = generator(log);
    uint32_t log_block = path == PRV_PLAIN ? log : prv_ntt_log_block(log);
    if (inverse) {
        w = td_kb_inv(w);
        shift = td_kb_inv(shift);
    }
    if (log_block < log)
        strip_table(table + ((size_t)1 << log_block), log_block, log - log_block, w, shift);
    uint64_t power = UINT64_C(1) << (log - log_block);
    whole_table(table, log_block, td_kb_pow(w, power), td_kb_pow(shift, power));
}

/* ---- the plain path, and what the others are measured against */

static void forward(uint32_t *column, uint32_t log, const uint32_t *table)
{
    size_t size = (size_t)1 << log;
    for (size_t m = 1; m < size; m *= 2) {
        for (uint32_t *block = column; block < column + size; block += 2 * m) {
            for (size_t k = 0; k < m; k++) {
                uint32_t a = block[k], b = td_kb_mont_mul(block[m + k], table[m + k]);
                block[k] = td_kb_raw_add(a, b);
                block[m + k] = td_kb_raw_sub(a, b);
            }
        }
    }
}

static void inverse(uint32_t *column, uint32_t log, const uint32_t *table)
{
    size_t size = (size_t)1 << log;
    for (size_t m = size / 2; m > 0; m /= 2) {
        for (uint32_t *block = column; block < column + size; block += 2 * m) {
            for (size_t k = 0; k < m; k++) {
                uint32_t a = block[k], b = block[m + k];
                block[k] = td_kb_raw_add(a, b);
                block[m + k] = td_kb_mont_mul(td_kb_raw_sub(a, b), table[m + k]);
            }
        }
    }
    uint32_t share = td_kb_to_mont(td_kb_inv((struct td_kb){.v = (uint32_t)size}));
    for (size_t k = 0; k < size; k++)
        column[k] = td_kb_mont_mul(column[k], share);
}

/* ---- choice */

/* Vectors take squares of themselves: 64 words for 8 lanes, 256 for 16. */
#define AVX2_LOG_MIN 6u
#define AVX512_LOG_MIN 8u

void prv_ntt_forward_by(enum prv_path path, uint32_t *to, const uint32_t *from, uint32_t log,
                        const uint32_t *table)
{
#if defined(__x86_64__)
    if (path == PRV_AVX512 && log >= AVX512_LOG_MIN) {
        prv_ntt_forward_avx512(to, from, log, table);
        return;
    }
    if (path != PRV_PLAIN && log >= AVX2_LOG_MIN) {
        prv_ntt_forward_avx2(to, from, log, table);
        return;
    }
#else
    (void)path;
#endif
    if (to != from)
        memcpy(to, from, sizeof *to << log);
    forward(to, log, table);
}

void prv_ntt_inverse_by(enum prv_path path, uint32_t *to, const uint32_t *from, uint32_t log,
                        const uint32_t *table)
{
#if defined(__x86_64__)
    if (path == PRV_AVX512 && log >= AVX512_LOG_MIN) {
        prv_ntt_inverse_avx512(to, from, log, table);
        return;
    }
    if (path != PRV_PLAIN && log >= AVX2_LOG_MIN) {
        prv_ntt_inverse_avx2(to, from, log, table);
        return;
    }
#else
    (void)path;
#endif
    if (to != from)
        memcpy(to, from, sizeof *to << log);
    inverse(to, log, table);
}

void prv_ntt_table(uint32_t *table, uint32_t log, struct td_kb shift, bool inverse)
{
    prv_ntt_table_by(prv_path_best(), table, log, shift, inverse);
}

void prv_ntt_forward(uint32_t *to, const uint32_t *from, uint32_t log, const uint32_t *table)
{
    prv_ntt_forward_by(prv_path_best(), to, from, log, table);
}

void prv_ntt_inverse(uint32_t *to, const uint32_t *from, uint32_t log, const uint32_t *table)
{
    prv_ntt_inverse_by(prv_path_best(), to, from, log, table);
}
