/* The running sum of a table's bus columns: prefix sums within tiles, the same of the tiles'
 * totals, then both together. */
#pragma once

#include "prover/cuda/field.cuh"

/* Runs of 16 words lie 17 apart: each thread's in another bank. */
GPU_FN uint32_t padded(uint32_t i)
{
    return i + i / 16;
}

/* Returns the run's total. */
GPU_FN uint32_t scan_run(uint32_t *run)
{
    uint32_t sum = 0;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 16; i++) {
        uint32_t x = run[i];
        run[i] = sum;
        sum = kb_add(sum, x);
    }
    return sum;
}

GPU_FN void scan(const struct gpu_scan *a, struct gpu_thread t)
{
    uint32_t *tile = GPU_AT(uint32_t, a->at) + t.y * a->rows + t.x * GPU_SCAN_TILE;
    uint32_t count = gpu_min(a->rows, GPU_SCAN_TILE);
    uint32_t *words = t.shared, *runs = words + 17 * 256, *top = runs + 17 * 16;
    if (t.phase == 0) {
        for (uint32_t i = t.id; i < GPU_SCAN_TILE; i += 256)
            words[padded(i)] = i < count ? tile[i] : 0;
    } else if (t.phase == 1) {
        runs[padded(t.id)] = scan_run(words + 17 * t.id);
    } else if (t.phase == 2 && t.id < 16) {
        top[t.id] = scan_run(runs + 17 * t.id);
    } else if (t.phase == 3 && t.id == 0) {
        GPU_AT(uint32_t, a->totals)[t.y * a->tiles + t.x] = scan_run(top);
    } else if (t.phase == 4) {
        for (uint32_t i = t.id; i < count; i += 256)
            tile[i] = kb_add(kb_add(words[padded(i)], runs[padded(i / 16)]), top[i / 256]);
    }
}

GPU_FN void running_sum(const struct gpu_running_sum *a, struct gpu_thread t)
{
    if (t.index >= a->rows)
        return;
    uint32_t *at = GPU_AT(uint32_t, a->at) + t.y * a->rows + t.index;
    uint32_t before = GPU_AT(const uint32_t, a->before)[t.y * a->tiles + t.index / GPU_SCAN_TILE];
    uint32_t share = kb_mul(GPU_AT(const uint32_t, a->sum)[t.y], a->one_over_rows);
    *at = kb_sub(kb_add(*at, before), kb_mul(share, kb_mont(t.index)));
}
