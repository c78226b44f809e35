/* Kernels by themselves, on a matrix far larger than the device's cache. */
#include <stdio.h>

#include "base/host/clock.h"
#include "prover/cuda/device_internal.h"

#define WIDTH 60u /* four permutations of Poseidon2 a row, two of keccak */
#define TIMED_NS UINT64_C(50000000)
#define REPEATS_MAX 65536u

enum work { COPY, PRODUCTS, SUMS, NTT, POSEIDON2, KECCAK };

/* The arena holds the matrix, room for another, and twiddles. */
static void start(struct gpu *g, enum work work, uint32_t log_rows)
{
    uint64_t bytes = gpu_bytes(WIDTH, log_rows);
    struct gpu_matrix from = {g->port.arena, WIDTH, log_rows, 1}, to = from;
    to.at += bytes;
    switch (work) {
    case COPY:
        gpu_submit(&g->lane, (struct gpu_command){
                                 .verb = GPU_COPY, .to = to.at, .from = from.at, .bytes = bytes});
        break;
    case PRODUCTS:
    case SUMS:
        GPU_RUN(&g->lane, work == SUMS ? GPU_SUMS : GPU_PRODUCTS, (struct gpu_products){to.at},
                .threads = 1u << log_rows);
        break;
    case NTT:
        gpu_evaluate(&g->lane, to, from.at, to.at + bytes, 0);
        break;
    case POSEIDON2:
    case KECCAK:
        gpu_hash_leaves(&g->lane, work == KECCAK, to.at, 1u << log_rows,
                        (struct gpu_slice){.m = from}, 0);
        break;
    }
}

/* Repeats double until they take long enough; those before warm the device up. */
static double rows_per_second(struct gpu *g, enum work work, uint32_t log_rows)
{
    struct td_clock clock = td_clock_system();
    start(g, work, log_rows);
    for (uint64_t repeats = 1; gpu_finish(&g->lane); repeats *= 2) {
        uint64_t begun_ns = td_clock_mono_ns(&clock);
        for (uint64_t i = 0; i < repeats; i++)
            start(g, work, log_rows);
        bool good = gpu_finish(&g->lane);
        uint64_t ns = td_clock_mono_ns(&clock) - begun_ns;
        if (good && (ns >= TIMED_NS || repeats == REPEATS_MAX))
            return 1e9 * (double)(repeats << log_rows) / (double)ns;
    }
    return 0;
}

enum td_error gpu_measure(struct gpu *g, struct gpu_rates *out)
{
    uint32_t log = PRV_LOG_ROWS_MAX;
    while (gpu_bytes(2 * WIDTH + 1, log) > g->port.arena_bytes) {
        if (--log < PRV_LOG_ROWS_MIN) {
            snprintf(g->text, sizeof g->text, "too little memory to measure anything");
            return TD_E_LIMIT;
        }
    }
    /* As data too: constant words would draw less power, and run at a higher clock. */
    for (uint32_t i = 0; i < WIDTH; i++)
        gpu_make_twiddles(&g->lane, g->port.arena + gpu_bytes(i, log), log, 0, 2 + i, false);
    gpu_make_twiddles(&g->lane, g->port.arena + gpu_bytes(2 * WIDTH, log), log, 0, TD_KB_GENERATOR,
                      false);
    out->log_rows = log;
    out->copy_bytes = 8 * WIDTH * rows_per_second(g, COPY, log);
    out->products = GPU_PRODUCTS_EACH * rows_per_second(g, PRODUCTS, log);
    out->sums = GPU_PRODUCTS_EACH * rows_per_second(g, SUMS, log);
    out->ntt_elements = WIDTH * rows_per_second(g, NTT, log);
    out->ntt_bytes = (log > GPU_NTT_LOW_LOG ? 16 : 8) * out->ntt_elements;
    out->p2_permutations = 4 * rows_per_second(g, POSEIDON2, log);
    out->keccak_permutations = 2 * rows_per_second(g, KECCAK, log);
    return g->lane.failed ? TD_E_IO : TD_OK;
}

static double roofline(const struct gpu_rates *r, double products, double sums, double bytes)
{
    double multiplying = r->products / products, adding = r->sums / sums;
    double arithmetic = multiplying < adding ? multiplying : adding, memory = r->copy_bytes / bytes;
    return arithmetic < memory ? arithmetic : memory;
}

/* A butterfly, one product and two sums, serves two elements at each level. */
double gpu_ntt_roofline(const struct gpu_rates *r)
{
    return roofline(r, r->log_rows / 2.0, r->log_rows, r->ntt_bytes / r->ntt_elements);
}

/* 215 S-boxes with a constant each; 9 external layers; 23 internal ones on 15 elements and pairs
 * (poseidon2.cuh): their total, each one's sum with it, and a sum for each small factor. */
double gpu_p2_roofline(const struct gpu_rates *r)
{
    return roofline(r, 2 * 215, 215 + 9 * 110 + 23 * (14 + 15 + 14), 4 * TD_P2_RATE);
}
