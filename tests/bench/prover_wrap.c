/* The wrap's kernels on each path, and its MSM beside blst's own, in turns on the same threads.
 *
 *     bench_prover_wrap [LOG_POINTS [THREADS]]      20, and all cores */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/mem.h"
#include "prover/bls/msm.h"
#include "prover/bls/ntt.h"
#include "prover/bls/poseidon2.h"
#include "prover/wrap/wrap.h"
#include "tests/bench/timing.h"

#define SPONGES 16384u

static struct plonk_setup setup;
static blst_scalar *scalars;
static blst_p1 parts[TD_POOL_THREADS_MAX + 1];
static size_t count, threads;

static void peer_slice(void *ctx, size_t slice, void *scratch)
{
    const size_t first = count * slice / threads, end = count * (slice + 1) / threads;
    (void)ctx;
    blst_p1s_mult_pippenger(&parts[slice], (const blst_p1_affine *[]){setup.powers + first, NULL},
                            end - first, (const uint8_t *[]){scalars[first].b, NULL}, FR_BITS,
                            scratch);
}

/* CPU seconds since the last call. */
static double lap(void)
{
    static uint64_t last;
    const uint64_t before = last;
    last = bench_now_ns(BENCH_PROCESS);
    return (double)(last - before) / 1e9;
}

int main(int argc, char **argv)
{
    static struct fr_sponge sponges[SPONGES];
    const uint32_t log = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : WRAP_LOG_ROWS;
    struct td_arena arena;
    count = (size_t)1 << log;
    threads = argc > 2 ? strtoul(argv[2], NULL, 10) : (size_t)sysconf(_SC_NPROCESSORS_ONLN);
    struct bls_work work = {PRV_PLAIN, td_pool_new(threads - 1), &arena};
    TD_ASSERT(td_mem_arena_new(&arena, WRAP_ARENA_BYTES) == TD_OK && work.pool != NULL);
    td_mem_arena_dense(&arena);
    uint8_t *bytes = td_arena_get(&arena, plonk_setup_bytes(log), 64);
    const struct td_bytes file = td_bytes_of(bytes, plonk_setup_bytes(log));
    TD_ASSERT(plonk_setup_write(bytes, log, &work) &&
              plonk_setup_header(&setup, file, log) == TD_OK &&
              plonk_setup_read(&setup, file, &work) == TD_OK);
    blst_fr *elements = TD_ARENA_NEW(&arena, blst_fr, 2 * count), x = fr_p2_constants()[0];
    scalars = TD_ARENA_NEW(&arena, blst_scalar, count);
    for (size_t i = 0; i < count; i++) {
        elements[i] = x = fr_add(fr_mul(x, x), FR_ONE);
        blst_scalar_from_fr(&scalars[i], &x);
    }

    bench_head();
    lap();
    TD_ASSERT(bls_work_run(&work, peer_slice, NULL, threads,
                           blst_p1s_mult_pippenger_scratch_sizeof(count)));
    const double peer = lap();
    for (size_t i = 1; i < threads; i++)
        blst_p1_add_or_double(&parts[0], &parts[0], &parts[i]);
    printf("2^%u elements on %zu threads, CPU time; blst's MSM takes %.2f s\n", log, threads, peer);
    for (; work.path <= prv_path_best(); work.path++) {
        blst_p1 sum;
        TD_ASSERT(g1_msm(&sum, setup.powers, elements, count, &work) &&
                  blst_p1_is_equal(&sum, &parts[0]));
        const double msm = lap();
        TD_ASSERT(fr_ntt_forward(elements + count, elements, log, x, &work));
        const double transform = lap();
        fr_p2_permute(work.path, sponges, SPONGES);
        printf("%-7s MSM %.2f s, %.2f of blst's; transform %.3f s; Poseidon2 %.2f us\n",
               prv_path_name(work.path), msm, msm / peer, transform, 1e6 * lap() / SPONGES);
    }
    td_pool_free(work.pool);
    return 0;
}
