/* The parts that try the card by itself: whether it opens, and whether its kernels are right. */
#include <inttypes.h>

#include "cli/prover/check/check_internal.h"
#include "prover/cuda/check.h"
#include "prover/cuda/driver.h"

#define LEAST_BYTES (UINT64_C(2356) << 20) /* 2.3 GiB, for a final proof */
#define RATES_BYTES (UINT64_C(1) << 30)    /* with which gpu_measure has its full size */
#define IDLE_PERCENT 20.0                  /* a desktop takes less */
#define IDLE_SECONDS 3.0 /* after which NVML has forgotten a program that has just ended */

/* The inverse of gpu_arena_bytes. */
static uint64_t limit_for(uint64_t arena_bytes)
{
    return (arena_bytes / 13u + 1u) * 16u;
}

static void demand_idle(const struct check *k, const char *bus_id)
{
    const double until = check_seconds() + IDLE_SECONDS;
    struct check_busy opened, busy;
    check_busy_open(&opened, bus_id);
    do {
        busy = opened;
        check_busy_sample(&busy);
        check_nap();
    } while (check_busy_percent(&busy) >= IDLE_PERCENT && check_seconds() < until);
    if (check_busy_percent(&busy) >= IDLE_PERCENT)
        check_fail(k,
                   "GPU %" PRIu32 " is in use: another program keeps it %.0f %% busy, and "
                   "nvidia-smi shows which",
                   k->device, check_busy_percent(&busy));
}

void check_card(const struct check *k)
{
    const int64_t chosen = node_config_number(&k->c->cli.config, NODE_OPT_PROVER_DEVICE_MEMORY);
    const uint64_t needed = chosen != 0 ? (uint64_t)chosen : LEAST_BYTES;
    char bus_id[sizeof k->bus_id];
    struct gpu g;
    check_bus_id(bus_id, sizeof bus_id, k->device);
    demand_idle(k, bus_id);
    if (gpu_open(&g, gpu_driver_open, k->device, limit_for(needed)) != TD_OK)
        check_fail(k, "GPU %" PRIu32 " cannot be used: %s", k->device, g.text);
    if (g.port.arena_bytes < needed)
        check_fail(k,
                   "GPU %" PRIu32 " has too little memory: %" PRIu64
                   " MiB can be had, and %s %" PRIu64 "; nvidia-smi shows who has the rest",
                   k->device, g.port.arena_bytes >> 20,
                   chosen != 0 ? "prover.device_memory is" : "a final proof needs", needed >> 20);
    check_say(k, "GPU %" PRIu32 ": %s%s%s", k->device, g.port.name,
              bus_id[0] != '\0' ? ", at " : "", bus_id);
    check_record(k, json_pack("{ss ss}", "name", g.port.name, "busId", bus_id));
    gpu_close(&g);
}

/* ---- the kernels */

static void compare_launches(const struct check *k, struct gpu *g)
{
    struct gpu_verdicts verdicts = {.first = ""};
    uint64_t launches = 0, kernels = 0;
    const enum td_error err = gpu_check(g, &verdicts, true);
    for (enum gpu_kernel i = 0; i < GPU_KERNEL_COUNT; i++) {
        launches += verdicts.kernels[i].launches;
        kernels += verdicts.kernels[i].launches > 0;
        if (verdicts.kernels[i].wrong > 0)
            check_say(k, "%s: %" PRIu32 " of %" PRIu32 " launches are wrong",
                      gpu_kernel_info(i)->symbol, verdicts.kernels[i].wrong,
                      verdicts.kernels[i].launches);
    }
    if (err != TD_OK)
        check_fail(k, "%s", verdicts.first);
    check_say(k, "%" PRIu64 " launches of %" PRIu64 " kernels give the CPU's results", launches,
              kernels);
    check_record(
        k, json_pack("{sI sI}", "launches", (json_int_t)launches, "kernels", (json_int_t)kernels));
}

static void measure(const struct check *k, struct gpu *g)
{
    struct gpu_rates r;
    if (gpu_measure(g, &r) != TD_OK)
        check_fail(k, "%s", g->text);
    check_say(k, "memory      %8.1f GB/s", r.copy_bytes / 1e9);
    check_say(k, "field       %8.1f G products/s, %.1f G sums/s", r.products / 1e9, r.sums / 1e9);
    check_say(k, "transforms  %8.1f G elements/s at 2^%" PRIu32 " rows, %.0f %% of the roofline",
              r.ntt_elements / 1e9, r.log_rows, 100 * r.ntt_elements / gpu_ntt_roofline(&r));
    check_say(k, "Poseidon2   %8.1f M permutations/s, %.0f %% of the roofline",
              r.p2_permutations / 1e6, 100 * r.p2_permutations / gpu_p2_roofline(&r));
    check_say(k, "Keccak      %8.1f M permutations/s", r.keccak_permutations / 1e6);
    check_record(k, json_pack("{s{sf sf sf sf sf sf}}", "perSecond", "copyBytes", r.copy_bytes,
                              "products", r.products, "sums", r.sums, "nttElements", r.ntt_elements,
                              "poseidon2", r.p2_permutations, "keccak", r.keccak_permutations));
}

/* Launches are compared first, since that names every wrong kernel and not only the first. */
static void try_kernels(const struct check *k, gpu_open_fn *open)
{
    const uint64_t scaled = k->scale < 1 ? check_scaled(k, RATES_BYTES) : RATES_BYTES;
    const uint64_t limit = limit_for(scaled > GPU_CHECK_BYTES ? scaled : GPU_CHECK_BYTES);
    struct gpu g;
    if (gpu_open(&g, open, k->device, limit) != TD_OK)
        check_fail(k, "%s", g.text);
    compare_launches(k, &g);
    gpu_close(&g);
    if (gpu_open_checked(&g, open, NULL, k->device, limit) != TD_OK)
        check_fail(k, "%s", g.text);
    measure(k, &g);
    gpu_close(&g);
}

void check_fast_kernels(const struct check *k)
{
    try_kernels(k, gpu_driver_open);
}

void check_plain_kernels(const struct check *k)
{
    if (GPU_DRIVER_OPEN_PLAIN == NULL)
        check_skip(k, "this program was built without the plain kernels");
    try_kernels(k, GPU_DRIVER_OPEN_PLAIN);
}
