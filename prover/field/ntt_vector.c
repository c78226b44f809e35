/* Transforms in vectors; compiled once for each instruction set.
 *
 *     forward:  layers inside a vector ─▶ between vectors of a block ─▶ strips across blocks
 *     inverse:  the same backwards
 *
 * A block fits the first-level cache, and all blocks have the same twiddles.  A strip is 16 words
 * of every block, copied together because their distance would keep them out of the cache; its
 * lanes are transforms of their own, on cosets one step apart.  So a column passes through the
 * cache twice, whatever its size, and no twiddle comes from memory. */
#include <string.h>

#include "prover/field/lanes.h"
#include "prover/field/ntt_internal.h"

#define STRIP PRV_NTT_STRIP

/* a - b in (0, 2p): a factor need not be canonical. */
LANE_INLINE vec difference(vec a, vec b)
{
    return v_sub_raw(v_add_raw(a, v_set(TD_KB_P)), b);
}

#if LANES == 8
/* Shoup's product with a known factor takes four multiplications, where Montgomery's takes six. */
struct twiddle {
    vec plain, ratio, ratio_odd; /* w and floor(w 2^32 / p) */
};

LANE_INLINE vec low_product(vec a, vec b)
{
    __asm__("" : "+x"(b)); /* or a constant factor becomes shifts and sums */
    return _mm256_mullo_epi32(a, b);
}

/* From the Montgomery form m of w, which is not 0: w 2^32 = ratio p + m. */
LANE_INLINE struct twiddle twiddle_of(vec m)
{
    const vec p = v_set(TD_KB_P), ratio = low_product(m, v_set(TD_KB_MONT_NEG_INV));
    const vec below = v_highs(v_mul_64(ratio, p), v_mul_64(v_high(ratio), p));
    return (struct twiddle){v_add_raw(below, v_set(1)), ratio, v_high(ratio)};
}

/* a w, for any words a.  The quotient is at most 1 short. */
LANE_INLINE vec twiddled(vec a, struct twiddle w)
{
    const vec quotient = v_highs(v_mul_64(a, w.ratio), v_mul_64(v_high(a), w.ratio_odd));
    const vec t = v_sub_raw(low_product(a, w.plain), low_product(quotient, v_set(TD_KB_P)));
    return v_min(t, v_sub_raw(t, v_set(TD_KB_P)));
}
#else
struct twiddle {
    vec even, odd;
};

LANE_INLINE struct twiddle twiddle_of(vec m)
{
    return (struct twiddle){m, v_high(m)};
}

LANE_INLINE vec twiddled(vec a, struct twiddle w)
{
    return v_reduce(v_mul_64(a, w.even), v_mul_64(v_high(a), w.odd));
}
#endif

/* ---- layers between vectors: row i of a matrix is the vector at x + i pitch, and so are twiddles
 */

static inline void one_forward(uint32_t *x, size_t rows, size_t pitch, const uint32_t *table)
{
    const struct twiddle w = twiddle_of(v_load(table + pitch));
    for (uint32_t *at = x; at < x + rows * pitch; at += 2 * pitch) {
        vec a = v_load(at), b = twiddled(v_load(at + pitch), w);
        v_store(at, v_add(a, b));
        v_store(at + pitch, v_sub(a, b));
    }
}

/* Butterflies 2m rows wide, then 4m. */
static inline void two_forward(uint32_t *x, size_t rows, size_t pitch, size_t m,
                               const uint32_t *table)
{
    size_t far = m * pitch;
    for (size_t k = 0; k < m; k++) {
        const uint32_t *w = table + k * pitch;
        const struct twiddle w1 = twiddle_of(v_load(w + far)), w2 = twiddle_of(v_load(w + 2 * far)),
                             w3 = twiddle_of(v_load(w + 3 * far));
        for (uint32_t *at = x + k * pitch; at < x + rows * pitch; at += 4 * far) {
            vec a = v_load(at), b = twiddled(v_load(at + far), w1);
            vec c = v_load(at + 2 * far), d = twiddled(v_load(at + 3 * far), w1);
            vec low = v_add(a, b), high = v_sub(a, b);
            vec low_2 = twiddled(v_add_raw(c, d), w2), high_2 = twiddled(difference(c, d), w3);
            v_store(at, v_add(low, low_2));
            v_store(at + far, v_add(high, high_2));
            v_store(at + 2 * far, v_sub(low, low_2));
            v_store(at + 3 * far, v_sub(high, high_2));
        }
    }
}

LANE_INLINE void between_forward(uint32_t *x, size_t rows, size_t pitch, const uint32_t *table)
{
    size_t m = 1;
    if (__builtin_ctzll(rows) & 1) {
        one_forward(x, rows, pitch, table);
        m = 2;
    }
    for (; m < rows; m *= 4)
        two_forward(x, rows, pitch, m, table);
}

static inline void one_inverse(uint32_t *x, size_t rows, size_t pitch, const uint32_t *table)
{
    const struct twiddle w = twiddle_of(v_load(table + pitch));
    for (uint32_t *at = x; at < x + rows * pitch; at += 2 * pitch) {
        vec a = v_load(at), b = v_load(at + pitch);
        v_store(at, v_add(a, b));
        v_store(at + pitch, twiddled(difference(a, b), w));
    }
}

static inline void two_inverse(uint32_t *x, size_t rows, size_t pitch, size_t m,
                               const uint32_t *table)
{
    size_t far = m * pitch;
    for (size_t k = 0; k < m; k++) {
        const uint32_t *w = table + k * pitch;
        const struct twiddle w1 = twiddle_of(v_load(w + far)), w2 = twiddle_of(v_load(w + 2 * far)),
                             w3 = twiddle_of(v_load(w + 3 * far));
        for (uint32_t *at = x + k * pitch; at < x + rows * pitch; at += 4 * far) {
            vec a = v_load(at), b = v_load(at + far);
            vec c = v_load(at + 2 * far), d = v_load(at + 3 * far);
            vec low = v_add(a, c), high = v_add(b, d);
            vec low_2 = twiddled(difference(a, c), w2), high_2 = twiddled(difference(b, d), w3);
            v_store(at, v_add(low, high));
            v_store(at + far, twiddled(difference(low, high), w1));
            v_store(at + 2 * far, v_add(low_2, high_2));
            v_store(at + 3 * far, twiddled(difference(low_2, high_2), w1));
        }
    }
}

LANE_INLINE void between_inverse(uint32_t *x, size_t rows, size_t pitch, const uint32_t *table)
{
    size_t m = rows / 4;
    for (; m > 0; m /= 4)
        two_inverse(x, rows, pitch, m, table);
    if (__builtin_ctzll(rows) & 1)
        one_inverse(x, rows, pitch, table);
}

/* ---- layers inside vectors: transposed, they are layers between vectors */

LANE_INLINE void transpose(vec x[LANES])
{
#if LANES == 8 /* moves between the halves of a vector are slow, so they come once */
    vec y[LANES], z[LANES];
    for (unsigned i = 0; i < LANES; i += 2) {
        y[i] = _mm256_unpacklo_epi32(x[i], x[i + 1]);
        y[i + 1] = _mm256_unpackhi_epi32(x[i], x[i + 1]);
    }
    for (unsigned i = 0; i < LANES; i += 2) {
        const unsigned from = (i & 4) + i / 2 % 2;
        z[i] = _mm256_unpacklo_epi64(y[from], y[from + 2]);
        z[i + 1] = _mm256_unpackhi_epi64(y[from], y[from + 2]);
    }
    for (unsigned i = 0; i < LANES / 2; i++) {
        x[i] = _mm256_permute2x128_si256(z[i], z[i + 4], 0x20);
        x[i + 4] = _mm256_permute2x128_si256(z[i], z[i + 4], 0x31);
    }
#else
#pragma GCC unroll 4
    for (unsigned round = 1; round < LANES; round *= 2) {
        vec y[LANES];
#pragma GCC unroll 8
        for (unsigned i = 0; i < LANES / 2; i++) {
            y[2 * i] = v_zip_low(x[i], x[i + LANES / 2]);
            y[2 * i + 1] = v_zip_high(x[i], x[i + LANES / 2]);
        }
#pragma GCC unroll 16
        for (unsigned i = 0; i < LANES; i++)
            x[i] = y[i];
    }
#endif
}

/* The table's first words, each in all lanes; `first` takes the place that is unused. */
static void spread_twiddles(struct twiddle w[LANES], const uint32_t *table, uint32_t first)
{
    for (unsigned i = 0; i < LANES; i++)
        w[i] = twiddle_of(v_set(i == 0 ? first : table[i]));
}

static void inside_forward(uint32_t *to, const uint32_t *from, const struct twiddle *w)
{
    vec x[LANES];
#pragma GCC unroll 16
    for (unsigned i = 0; i < LANES; i++)
        x[i] = v_load(from + i * LANES);
    transpose(x);
#pragma GCC unroll 4
    for (unsigned m = 1; m < LANES; m *= 2) {
#pragma GCC unroll 8
        for (unsigned i = 0; i < LANES / 2; i++) {
            unsigned k = i % m, at = 2 * (i - k) + k;
            vec a = x[at], b = twiddled(x[at + m], w[m + k]);
            x[at] = v_add(a, b);
            x[at + m] = v_sub(a, b);
        }
    }
    transpose(x);
#pragma GCC unroll 16
    for (unsigned i = 0; i < LANES; i++)
        v_store(to + i * LANES, x[i]);
}

/* w[0] scales the results. */
static void inside_inverse(uint32_t *x_io, const struct twiddle *w)
{
    vec x[LANES];
#pragma GCC unroll 16
    for (unsigned i = 0; i < LANES; i++)
        x[i] = v_load(x_io + i * LANES);
    transpose(x);
#pragma GCC unroll 4
    for (unsigned m = LANES / 2; m > 0; m /= 2) {
#pragma GCC unroll 8
        for (unsigned i = 0; i < LANES / 2; i++) {
            unsigned k = i % m, at = 2 * (i - k) + k;
            vec a = x[at], b = x[at + m];
            x[at] = v_add(a, b);
            x[at + m] = twiddled(difference(a, b), w[m + k]);
        }
    }
    transpose(x);
#pragma GCC unroll 16
    for (unsigned i = 0; i < LANES; i++)
        v_store(x_io + i * LANES, twiddled(x[i], w[0]));
}

/* ---- strips */

struct strips {
    uint32_t x[PRV_NTT_ROWS_MAX * STRIP], table[PRV_NTT_ROWS_MAX * STRIP];
};

/* From one strip's twiddles to the next one's. */
static void advance(struct strips *s, size_t rows, const uint32_t *steps)
{
    for (size_t m = 1; m < rows; m *= 2, steps++) {
        vec step = v_set(*steps);
        for (size_t i = m * STRIP; i < 2 * m * STRIP; i += LANES)
            v_store(s->table + i, v_scale(v_load(s->table + i), step));
    }
}

LANE_INLINE void strips(uint32_t *to, const uint32_t *from, size_t rows, size_t pitch,
                        const uint32_t *table, bool inverse)
{
    _Alignas(64) struct strips s;
    memcpy(s.table, table, rows * STRIP * sizeof *table);
    for (size_t k = 0; k < pitch; k += STRIP) {
        for (size_t i = 0; i < rows; i++) {
            for (size_t lane = 0; lane < STRIP; lane += LANES)
                v_store(s.x + i * STRIP + lane, v_load(from + i * pitch + k + lane));
        }
        for (size_t lane = 0; lane < STRIP; lane += LANES) {
            if (inverse)
                between_inverse(s.x + lane, rows, STRIP, s.table + lane);
            else
                between_forward(s.x + lane, rows, STRIP, s.table + lane);
        }
        for (size_t i = 0; i < rows; i++) {
            for (size_t lane = 0; lane < STRIP; lane += LANES)
                v_store(to + i * pitch + k + lane, v_load(s.x + i * STRIP + lane));
        }
        advance(&s, rows, table + rows * STRIP);
    }
}

/* ---- columns */

void LANE_NAME(prv_ntt_forward)(uint32_t *to, const uint32_t *from, uint32_t log,
                                const uint32_t *table)
{
    size_t size = (size_t)1 << log, block = (size_t)1 << prv_ntt_log_block(log);
    struct twiddle w[LANES];
    spread_twiddles(w, table, 1);
    for (size_t at = 0; at < size; at += block) {
        for (size_t i = at; i < at + block; i += (size_t)LANES * LANES)
            inside_forward(to + i, from + i, w);
        between_forward(to + at, block / LANES, LANES, table);
    }
    if (block < size)
        strips(to, to, size / block, block, table + block, false);
}

void LANE_NAME(prv_ntt_inverse)(uint32_t *to, const uint32_t *from, uint32_t log,
                                const uint32_t *table)
{
    size_t size = (size_t)1 << log, block = (size_t)1 << prv_ntt_log_block(log);
    struct twiddle w[LANES];
    spread_twiddles(w, table, td_kb_to_mont(td_kb_inv((struct td_kb){.v = (uint32_t)size})));
    if (block < size)
        strips(to, from, size / block, block, table + block, true);
    else if (to != from)
        memcpy(to, from, size * sizeof *to);
    for (size_t at = 0; at < size; at += block) {
        between_inverse(to + at, block / LANES, LANES, table);
        for (size_t i = at; i < at + block; i += (size_t)LANES * LANES)
            inside_inverse(to + i, w);
    }
}
