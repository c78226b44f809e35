/* The transforms of prover/field/ntt.h in two passes over memory.  Level l pairs the words whose
 * places differ in bit l; a thread does four or five levels in registers, then the block exchanges
 * words through shared memory, padded so that no two lanes of a warp meet in a bank.
 *
 *     bit of a place   20 .. 17   16 .. 12   11 .. 8   7 .. 4    3 .. 0
 *     low pass         block      block      round 2   round 1   round 0
 *     middle pass      block, but for 17 .. 12, which are one round; it serves up to 2^18 rows
 *     high pass        round 1    round 0    block     block     lanes: 64 bytes side by side
 *
 * A matrix is one array here.  Levels from log_rows on are left out, so that a block takes several
 * short columns and all strides are constants.  The inverse goes the same way backwards. */
#pragma once

#include "prover/cuda/field.cuh"

GPU_FN void twiddles(const struct gpu_twiddles *a, struct gpu_thread t)
{
    uint32_t rows = 1u << a->log_rows, m = rows / 2, power = 1;
    if (t.index >= rows)
        return;
    for (; m > t.index; m /= 2)
        power *= 2;
    uint32_t place = (t.index - m) << a->log_cosets | gpu_reverse(t.y, a->log_cosets);
    GPU_AT(uint32_t, a->out)
    [t.y * rows + t.index] = kb_pow(kb_mul(a->shift, kb_pow(a->root, place)), power);
}

/* The point of a row, from the coset's table. */
GPU_FN uint32_t coset_point(uint64_t table, uint32_t log_rows, uint32_t row)
{
    uint32_t half = 1u << (log_rows - 1), x = GPU_AT(const uint32_t, table)[row | half];
    return row < half ? x : kb_sub(0, x);
}

/* A block's part of the matrix. */
struct tile {
    const uint32_t *from, *table;
    uint32_t *to;
    uint32_t words;              /* before the matrix ends */
    uint32_t log_rows, log_kept; /* the levels end and begin there */
    bool inverse;
};

GPU_FN struct tile tile_of(const struct gpu_ntt *a, uint32_t coset, uint32_t index, uint32_t log,
                           bool inverse)
{
    uint64_t first = (uint64_t)index << log, left = a->words - first;
    struct tile tile = {GPU_AT(const uint32_t, a->from) + coset * a->from_pitch + first,
                        GPU_AT(const uint32_t, a->table) + coset * a->table_pitch,
                        GPU_AT(uint32_t, a->to) + coset * a->to_pitch + first,
                        left >> log != 0 ? 1u << log : (uint32_t)left,
                        a->log_rows,
                        0,
                        inverse};
    return tile;
}

/* Levels first .. first + levels - 1, where v[j] is the word at place + (j << first). */
GPU_FN void butterflies(uint32_t *v, const struct tile *tile, uint32_t place, uint32_t first,
                        uint32_t levels)
{
    const uint32_t *table = tile->table + (place & ((1u << first) - 1));
    GPU_UNROLLED
    for (uint32_t step = 0; step < levels; step++) {
        uint32_t level = tile->inverse ? levels - 1 - step : step, m = 1u << level;
        if (first + level >= tile->log_rows || first + level < tile->log_kept)
            continue;
        GPU_UNROLLED
        for (uint32_t i = 0; i < 1u << (levels - 1); i++) {
            uint32_t k = i & (m - 1), j = 2 * i - k, w = table[(m + k) << first];
            uint32_t x = v[j], y = tile->inverse ? v[j + m] : kb_mul(v[j + m], w);
            v[j] = kb_add_on_adder(x, y);
            v[j + m] = tile->inverse ? kb_mul(x + TD_KB_P - y, w) : kb_drop(x - y - KB_MINUS_P);
        }
    }
}

GPU_FN void tile_load(uint32_t *v, const struct tile *tile, uint32_t place, uint32_t first,
                      uint32_t count)
{
    const uint32_t *from = tile->from + place;
    GPU_UNROLLED
    for (uint32_t j = 0; j < count; j++)
        v[j] = place + (j << first) < tile->words ? from[j << first] : 0;
}

GPU_FN void tile_store(const uint32_t *v, const struct tile *tile, uint32_t place, uint32_t first,
                       uint32_t count)
{
    uint32_t *to = tile->to + place;
    GPU_UNROLLED
    for (uint32_t j = 0; j < count; j++) {
        if (place + (j << first) < tile->words)
            to[j << first] = v[j];
    }
}

GPU_FN void shared_load(uint32_t *v, const uint32_t *at, uint32_t stride, uint32_t count)
{
    GPU_UNROLLED
    for (uint32_t j = 0; j < count; j++)
        v[j] = at[j * stride];
}

GPU_FN void shared_store(const uint32_t *v, uint32_t *at, uint32_t stride, uint32_t count)
{
    GPU_UNROLLED
    for (uint32_t j = 0; j < count; j++)
        at[j * stride] = v[j];
}

/* ---- the low pass: one half of shared memory for each of its two exchanges */

GPU_FN void ntt_low(const struct gpu_ntt *a, struct gpu_thread t)
{
    struct tile tile = tile_of(a, t.y, t.x, GPU_NTT_LOW_LOG, false);
    uint32_t v[16], middle = t.id / 16 * 272 + t.id % 16;
    uint32_t *second = t.shared + GPU_NTT_LOW_SHARED / 2;
    if (t.phase == 0) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++) {
            struct quad q = {{0}};
            if (16 * t.id < tile.words)
                q = ((const struct quad *)tile.from)[4 * t.id + i];
            GPU_UNROLLED
            for (uint32_t k = 0; k < 4; k++)
                v[4 * i + k] = q.w[k];
        }
        butterflies(v, &tile, 0, 0, 4);
        shared_store(v, t.shared + 17 * t.id, 1, 16);
    } else if (t.phase == 1) {
        shared_load(v, t.shared + middle, 17, 16);
        butterflies(v, &tile, t.id, 4, 4);
        shared_store(v, second + middle, 16, 16);
    } else {
        shared_load(v, second + t.id, 272, 16);
        butterflies(v, &tile, t.id, 8, 4);
        tile_store(v, &tile, t.id, 8, 16);
    }
}

GPU_FN void intt_low(const struct gpu_ntt *a, struct gpu_thread t)
{
    struct tile tile = tile_of(a, t.y, t.x, GPU_NTT_LOW_LOG, true);
    uint32_t v[16], middle = t.id / 16 * 272 + t.id % 16;
    uint32_t *second = t.shared + GPU_NTT_LOW_SHARED / 2;
    if (t.phase == 0) {
        tile_load(v, &tile, t.id, 8, 16);
        butterflies(v, &tile, t.id, 8, 4);
        shared_store(v, second + t.id, 272, 16);
    } else if (t.phase == 1) {
        shared_load(v, second + middle, 16, 16);
        butterflies(v, &tile, t.id, 4, 4);
        shared_store(v, t.shared + middle, 17, 16);
    } else if (16 * t.id < tile.words) {
        shared_load(v, t.shared + 17 * t.id, 1, 16);
        butterflies(v, &tile, 0, 0, 4);
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++) {
            struct quad q;
            GPU_UNROLLED
            for (uint32_t k = 0; k < 4; k++)
                q.w[k] = kb_mul(v[4 * i + k], a->scale);
            ((struct quad *)tile.to)[4 * t.id + i] = q;
        }
    }
}

/* ---- the middle pass: no exchange, and whole lines of the cache */

GPU_FN void middle_round(const struct gpu_ntt *a, const struct tile *tile, uint32_t place)
{
    uint32_t v[64];
    tile_load(v, tile, place, 12, 64);
    butterflies(v, tile, place, 12, 6);
    if (tile->log_kept != 0) {
        GPU_UNROLLED
        for (uint32_t j = 0; j < 64; j++)
            v[j] = kb_mul(v[j], a->scale);
    }
    tile_store(v, tile, place, 12, 64);
}

/* The first branch is the second with constants, which spare it a quarter of the instructions. */
GPU_FN void middle(const struct gpu_ntt *a, struct gpu_thread t, bool inverse)
{
    struct tile tile = tile_of(a, t.y, t.index >> GPU_NTT_LOW_LOG, GPU_NTT_MIDDLE_LOG, inverse);
    const uint32_t place = t.index % (1u << GPU_NTT_LOW_LOG);
    tile.log_kept = inverse ? a->log_kept : 0;
    if (tile.log_rows == GPU_NTT_MIDDLE_LOG) {
        tile.log_rows = GPU_NTT_MIDDLE_LOG;
        tile.words = 1u << GPU_NTT_MIDDLE_LOG;
        middle_round(a, &tile, place);
    } else {
        tile.log_kept = 0;
        middle_round(a, &tile, place);
    }
}

GPU_FN void ntt_middle(const struct gpu_ntt *a, struct gpu_thread t)
{
    middle(a, t, false);
}

GPU_FN void intt_middle(const struct gpu_ntt *a, struct gpu_thread t)
{
    middle(a, t, true);
}

/* ---- the high pass: up to 2^17 rows its round 0 is all, and needs no exchange */

GPU_FN void high_round_0(const struct tile *tile, struct gpu_thread t)
{
    uint32_t v[32], place = t.id / 16 << 17 | t.x % GPU_NTT_STRIPS * 16 | t.id % 16;
    uint32_t *shared = t.shared + t.id / 16 * 528 + t.id % 16;
    bool exchanges = tile->log_rows > 17;
    if (!exchanges && place >= tile->words)
        return;
    if (exchanges && tile->inverse)
        shared_load(v, shared, 16, 32);
    else
        tile_load(v, tile, place, 12, 32);
    butterflies(v, tile, place, 12, 5);
    if (exchanges && !tile->inverse)
        shared_store(v, shared, 16, 32);
    else
        tile_store(v, tile, place, 12, 32);
}

GPU_FN void high_round_1(const struct tile *tile, struct gpu_thread t)
{
    GPU_ROLLED
    for (uint32_t id = t.id; id < 512 && tile->log_rows > 17; id += 256) {
        uint32_t v[16], place = id / 16 << 12 | t.x % GPU_NTT_STRIPS * 16 | id % 16;
        if (tile->inverse)
            tile_load(v, tile, place, 17, 16);
        else
            shared_load(v, t.shared + id, 528, 16);
        butterflies(v, tile, place, 17, 4);
        if (tile->inverse)
            shared_store(v, t.shared + id, 528, 16);
        else
            tile_store(v, tile, place, 17, 16);
    }
}

GPU_FN void ntt_high(const struct gpu_ntt *a, struct gpu_thread t)
{
    struct tile tile = tile_of(a, t.y, t.x / GPU_NTT_STRIPS, GPU_NTT_HIGH_LOG, false);
    if (t.phase == 0)
        high_round_0(&tile, t);
    else
        high_round_1(&tile, t);
}

GPU_FN void intt_high(const struct gpu_ntt *a, struct gpu_thread t)
{
    struct tile tile = tile_of(a, t.y, t.x / GPU_NTT_STRIPS, GPU_NTT_HIGH_LOG, true);
    if (t.phase == 0)
        high_round_1(&tile, t);
    else
        high_round_0(&tile, t);
}
