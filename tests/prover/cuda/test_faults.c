/* prover/cuda: the driver's binding, and what becomes of a proof when the device fails or lies.
 * Method: a stand-in for libcuda that fails at each call in turn; an emulator that damages each
 * download. */
#define _POSIX_C_SOURCE 200809L
#include <dlfcn.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/mem.h"
#include "prover/cuda/check.h"
#include "prover/cuda/device_internal.h"
#include "prover/cuda/driver.h"
#include "prover/cuda/driver_internal.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/libcuda.h"
#include "tests/prover/cuda/twins.h"
#include "tests/prover/run.h"
#if __has_include(<cuda.h>)
#include <cuda.h>
#endif

Test(gpu_driver, prototypes_are_those_of_cuda_h)
{
#ifdef CUDA_VERSION
#define TEXT(x) #x
#define EXPANDED(x) TEXT(x)
#define COMPARE(name, version, parameters)                                                         \
    cr_expect(__builtin_types_compatible_p(__typeof__(cu##name), unsigned parameters), #name);     \
    cr_expect(strcmp(EXPANDED(cu##name), "cu" #name #version) == 0, #name);
    GPU_CU_LIST(COMPARE)
    cr_expect_eq(GPU_CU_MAJOR, CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MAJOR);
    cr_expect_eq(GPU_CU_MINOR, CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MINOR);
    cr_expect_eq(GPU_CU_NON_BLOCKING, CU_STREAM_NON_BLOCKING);
    cr_expect_eq(GPU_CU_NO_MEMORY, CUDA_ERROR_OUT_OF_MEMORY);
    cr_expect_eq(GPU_CU_STUB, CUDA_ERROR_STUB_LIBRARY);
    cr_expect_eq(GPU_CU_NO_DEVICE, CUDA_ERROR_NO_DEVICE);
    cr_expect_eq(GPU_CU_BAD_DEVICE, CUDA_ERROR_INVALID_DEVICE);
    cr_expect_eq(GPU_CU_NOT_READY, CUDA_ERROR_NOT_READY);
#else
#ifdef __has_feature
#if __has_feature(address_sanitizer)
    cr_skip_test("no cuda.h under ASan: the ordinary build compares them");
#endif
#endif
    cr_skip_test("no cuda.h: this build is without the CUDA toolkit");
#endif
}

#ifdef GPU_FATBIN
extern const unsigned char GPU_FATBIN[];
#define FATBIN GPU_FATBIN
#else
static const uint64_t FATBIN[] = {STANDIN_FATBIN_MAGIC, 0};
#endif
static struct standin *standin;
static struct sample sample;
static struct twins t;
static struct gpu g;
static struct gpu_outcome outcome; /* of the last proof */

static enum td_error standin_open(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                                  char text[GPU_TEXT_BYTES])
{
    return gpu_driver_open_with(out, TD_STANDIN, FATBIN, ordinal, bytes_max, text);
}

static void set_up(void)
{
    void *library = dlopen(TD_STANDIN, RTLD_NOW);
    cr_assert_not_null(library, "%s", dlerror());
    standin = dlsym(library, "standin");
    sample_walk(&sample, 7, 100);
    twins_init(&t, &sample.machine, twins_set(PRV_SET_TEST_FINAL), sample.fixed, sample.main,
               sample.publics);
    /* As in a worker, the columns lie in the job's arena and are read there. */
    for (uint32_t c = 0; c < sample.machine.chip_count; c++) {
        const size_t bytes = gpu_bytes(sample.chips[c].main_count, sample.main[c].log_rows);
        sample.main[c].columns =
            memcpy(td_arena_get(&t.arena, bytes, 64), sample.main[c].columns, bytes);
    }
    t.trace.in_place = true;
}

static void tear_down(void)
{
    gpu_close(&g);
    twins_free(&t);
    sample_free(&sample);
}

TestSuite(gpu_faults, .init = set_up, .fini = tear_down);

/* Whatever is handed out must be the CPU's proof. */
static enum td_error prove(void)
{
    struct td_arena_mark mark = td_arena_mark(&t.arena);
    struct td_bytes proof;
    enum td_error err = gpu_prove(&g, &proof, &outcome, &t.program, &t.trace, &t.job);
    cr_assert(err == TD_OK ? twins_differ(&t, proof) == -1
                           : proof.len == 0 && t.arena.used == mark.used);
    td_arena_rewind(&t.arena, mark);
    return err;
}

static void expect_refused(enum td_error err, enum td_error expected, const char *text)
{
    cr_expect_eq(err, expected, "%s", text);
    cr_expect_not_null(strstr(g.text, text), "%s", g.text);
    cr_expect(g.port.self == NULL && standin->alive == 0);
}

Test(gpu_faults, what_is_missing_is_named)
{
    expect_refused(gpu_driver_open_with(&g.port, TD_STANDIN, NULL, 0, MIB, g.text),
                   TD_E_UNSUPPORTED, "built without CUDA");
    expect_refused(gpu_driver_open_with(&g.port, "libnone.so", FATBIN, 0, MIB, g.text),
                   TD_E_NOTFOUND, "no NVIDIA driver");
    expect_refused(gpu_driver_open_with(&g.port, "libm.so.6", FATBIN, 0, MIB, g.text),
                   TD_E_NOTFOUND, "lacks cu");
    expect_refused(gpu_driver_open_with(&g.port, TD_STANDIN, "no image", 0, MIB, g.text), TD_E_IO,
                   "cuModuleLoadData: CUDA error 200, unknown; the driver has CUDA 13.1");
    expect_refused(gpu_open(&g, standin_open, 2, MIB), TD_E_NOTFOUND, "invalid device ordinal");
    standin->no_device = true;
    expect_refused(gpu_open(&g, standin_open, 0, MIB), TD_E_NOTFOUND, "cuInit: CUDA error 100");
    standin->no_device = false;
    standin->free_bytes = 100 * MIB;
    expect_refused(gpu_open(&g, standin_open, 0, MIB), TD_E_IO, "only 100 of 81920 MiB");
    standin->major = 7;
    expect_refused(gpu_open(&g, standin_open, 1, MIB), TD_E_UNSUPPORTED,
                   "Stand-in 1, sm_70, CUDA 13.1 is too old");
}

Test(gpu_faults, the_arena_is_what_is_free)
{
    standin->free_bytes = 2048 * MIB;
    standin->snatched_bytes = 1536 * MIB;
    cr_assert_eq(gpu_open(&g, standin_open, 0, 8192 * MIB), TD_OK);
    cr_expect_eq(g.port.arena_bytes, 256 * MIB);
}

Test(gpu_faults, the_arena_grows_but_leaves_room_for_a_second_worker)
{
    /* Free beside the first arena of 13 MiB, the driver's 256 and 1024 for a second one; result. */
    static const uint64_t CASES[][2] = {{0, 13}, {13, 13}, {20, 20}, {500, 104}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        standin->free_bytes = (13 + 256 + 1024 + CASES[i][0]) * MIB;
        cr_assert(gpu_open(&g, standin_open, 0, 16 * MIB) == TD_OK && gpu_grow(&g) == TD_OK);
        cr_expect_eq(g.port.arena_bytes, CASES[i][1] * MIB, "case %zu", i);
        cr_expect_eq(prove(), TD_OK);
        gpu_close(&g);
    }
}

Test(gpu_driver, a_card_is_found_without_its_driver)
{
    static const char *const DEVICES[][2] = {
        {"0x8086\n", "0x030000\n"}, {"0x10de\n", "0x040300\n"}, {"0x10de\n", "0x030200\n"}};
    char folder[] = "/tmp/tandem-pci-XXXXXX", path[64];
    cr_assert_not_null(mkdtemp(folder));
    for (int i = 0; i < 3; i++) {
        cr_expect_not(gpu_card_is_listed(folder));
        (void)snprintf(path, sizeof path, "%s/%d", folder, i);
        cr_assert_eq(mkdir(path, 0700), 0);
        for (int k = 0; k < 2; k++) {
            const struct td_bytes line = td_bytes_of_text(DEVICES[i][k]);
            (void)snprintf(path, sizeof path, "%s/%d/%s", folder, i, k == 0 ? "vendor" : "class");
            cr_assert_eq(td_file_replace(path, 0600, &line, 1), 0);
        }
    }
    cr_expect(gpu_card_is_listed(folder));
    (void)td_folder_remove(folder);
}

Test(gpu_faults, any_call_may_fail)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    unsigned opening = standin->calls;
    cr_assert_eq(prove(), TD_OK, "%s", g.text);
    unsigned all = standin->calls;
    for (unsigned call = 1; call <= all; call += call < 70 || twins_long() ? 1 : 23) {
        gpu_close(&g);
        cr_assert_eq(standin->alive, 0);
        standin->calls = 0;
        standin->fail_at = call;
        enum td_error err = gpu_open(&g, standin_open, 0, MIB);
        if (call <= opening) {
            expect_refused(err, TD_E_IO, "injected fault");
            continue;
        }
        cr_assert_eq(prove(), TD_OK, "call %u: %s", call, g.text);
        cr_assert(outcome.counts.proofs == 1 && outcome.counts.failures == 1 &&
                  outcome.counts.fallbacks == 0);
        cr_assert_not_null(strstr(outcome.text, "injected fault"));
    }
}

Test(gpu_faults, any_download_may_be_wrong)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    cr_assert_eq(prove(), TD_OK);
    uint64_t downloads = emulator.downloads, nonces = 5, failures = 0;
    for (uint64_t i = 0; i < 2 * downloads; i++) {
        struct td_bytes proof;
        emulator = (struct emulator_settings){
            .damaged_from = i / 2, .damaged_end = i / 2 + 1, .damage = i % 2 ? 1 : 0x80000000u};
        cr_assert_eq(gpu_prove(&g, &proof, &outcome, &t.program, &t.trace, &t.job), TD_OK, "%s",
                     g.text);
        failures += outcome.counts.failures;
        cr_assert(outcome.counts.failures == 0 || twins_differ(&t, proof) == -1);
    }
    /* At one bit of work, a wrong nonce may be as good as the right one. */
    cr_expect_geq(failures, 2 * (downloads - nonces));
}

Test(gpu_faults, a_device_that_keeps_lying_is_left_alone)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    emulator = (struct emulator_settings){.damaged_end = UINT64_MAX, .damage = 1};
    cr_expect_eq(prove(), TD_E_IO);
    cr_expect(outcome.counts.failures == 2 && outcome.counts.fallbacks == 1);
    emulator.damage = 0;
    cr_expect_eq(prove(), TD_OK);
    emulator.damage = 1;
    for (uint32_t i = 0; i < GPU_STRIKES_MAX + 2; i++) {
        cr_expect_eq(prove(), TD_E_IO);
        cr_expect_eq(outcome.counts.failures, i < GPU_STRIKES_MAX ? 2 : 0);
        cr_expect_eq(outcome.counts.fallbacks, 1);
    }
    cr_expect(!gpu_is_usable(&g) && !g.lost);
    cr_expect_null(g.port.self);
}

Test(gpu_faults, too_little_memory_is_no_failure)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB / 8), TD_OK);
    cr_expect_eq(prove(), TD_E_LIMIT);
    cr_expect_not_null(strstr(outcome.text, "prover.mem_limit"));
    cr_expect(outcome.counts.failures == 0 && outcome.counts.fallbacks == 1 &&
              emulator.downloads == 0);
}

static bool until(void *self, enum prv_stage stage, uint32_t part, uint32_t parts)
{
    (void)part;
    (void)parts;
    return stage < *(enum prv_stage *)self;
}

Test(gpu_faults, a_cancelled_proof_leaves_the_device_usable)
{
    static enum prv_stage stop;
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    t.job.progress = until;
    t.job.self = &stop;
    for (stop = 0; stop < PRV_STAGE_COUNT; stop++) {
        cr_expect_eq(prove(), TD_E_CANCELLED);
        cr_expect_eq(outcome.counts.failures + outcome.counts.fallbacks, 0);
    }
    cr_expect_eq(prove(), TD_OK);
    cr_expect(outcome.counts.failures == 0 && outcome.counts.fallbacks == 0);
}

static void expect_lost(const char *why)
{
    cr_expect_eq(prove(), TD_E_IO);
    cr_expect(g.lost && outcome.counts.failures == 1 && outcome.counts.fallbacks == 1);
    cr_expect_not_null(strstr(outcome.text, why), "%s", outcome.text);
    unsigned calls = standin->calls;
    cr_expect_eq(prove(), TD_E_IO);
    cr_expect_eq(standin->calls, calls);
}

Test(gpu_faults, a_device_that_hangs_is_lost)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    g.patience_ms = 5;
    standin->hangs = true;
    expect_lost("it hangs");
}

Test(gpu_faults, a_device_that_refuses_the_process_is_lost)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    t.trace.in_place = false; /* so that the second call is a launch */
    standin->sticky = true;
    standin->fail_at = standin->calls + 2;
    expect_lost("td_twiddles: CUDA error 719");
}

/* ---- uploads without a copy; a proof has two regions */

static uint64_t table_bytes(void)
{
    uint64_t bytes = 0;
    for (uint32_t c = 0; c < sample.machine.chip_count; c++)
        bytes += gpu_bytes(sample.chips[c].fixed_count + sample.chips[c].main_count,
                           sample.main[c].log_rows);
    return bytes;
}

Test(gpu_faults, regions_stay_until_they_grow_or_are_forgotten)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    const unsigned handles = standin->alive;
    cr_expect(prove() == TD_OK && prove() == TD_OK && standin->registrations == 2);
    cr_assert_not_null(td_arena_get(&t.arena, MIB, 64));
    cr_expect(prove() == TD_OK && standin->registrations == 3 && standin->alive == handles + 2);
    gpu_forget(&g, &t.arena);
    cr_expect_eq(standin->alive, handles + 1);
    cr_expect(prove() == TD_OK && standin->registrations == 4 && outcome.counts.failures == 0);
    cr_expect_str_empty(outcome.why_copied);
    gpu_close(&g);
    cr_expect_eq(standin->alive, 0);
}

Test(gpu_faults, a_refused_region_is_copied_and_said_once)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    standin->lockable_bytes = 0;
    cr_expect(prove() == TD_OK && outcome.counts.failures == 0);
    cr_expect_not_null(strstr(outcome.why_copied, "cuMemHostRegister: CUDA error 2"));
    cr_expect(prove() == TD_OK && standin->registrations == 2);
    cr_expect_str_empty(outcome.why_copied);

    gpu_forget(&g, &t.arena);
    standin->lockable_bytes = t.arena.used;
    cr_expect(prove() == TD_OK && standin->registrations == 3);
    cr_assert_not_null(td_arena_get(&t.arena, MIB, 64)); /* it is refused as it grows */
    cr_expect(prove() == TD_OK && standin->registrations == 4 && outcome.counts.failures == 0);
    gpu_close(&g);
    cr_expect_eq(standin->alive, 0);
}

Test(gpu_faults, no_upload_outlasts_a_proof_that_ends_early)
{
    const size_t cap = t.arena.cap;
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    for (t.arena.cap = t.arena.used; emulator.downloads == 0; t.arena.cap += 64) {
        cr_assert_eq(prove(), TD_E_NOMEM);
        gpu_forget(&g, &t.arena); /* the emulator aborts if an upload is left */
    }
    t.arena.cap = cap;
    emulator.in_place_bytes = 0;
    cr_expect_eq(prove(), TD_OK);
    cr_expect_eq(emulator.in_place_bytes, table_bytes());
}

/* ---- the self-check; the emulator stands for the plain kernels */

static enum td_error open_checked(gpu_open_fn *plain)
{
    return gpu_open_checked(&g, standin_open, plain, 0, 2 * GPU_CHECK_BYTES);
}

Test(gpu_faults, a_wrong_kernel_is_named_and_the_plain_ones_take_over)
{
    setenv("TD_STANDIN_IDLE", "td_p2_grind", 1);
    cr_assert_eq(open_checked(emulator_open), TD_OK, "%s", g.text);
    cr_expect_str_eq(g.why_plain, "kernel td_p2_grind differs from the CPU");
    cr_expect(prove() == TD_OK && standin->alive == 0);
}

Test(gpu_faults, a_device_is_refused_when_no_kernels_pass)
{
    setenv("TD_STANDIN_IDLE", "td_lookups", 1);
    expect_refused(open_checked(standin_open), TD_E_IO, "kernel td_lookups differs");
    setenv("TD_STANDIN_FAULT", "td_intt_low", 1);
    expect_refused(open_checked(standin_open), TD_E_IO, "kernel td_intt_low fails");
}

Test(gpu_faults, only_the_wrong_kernel_is_blamed)
{
    struct gpu_verdicts v = {0};
    setenv("TD_STANDIN_IDLE", "td_split", 1);
    cr_assert_eq(gpu_open(&g, standin_open, 0, 2 * GPU_CHECK_BYTES), TD_OK);
    cr_expect_eq(gpu_check(&g, &v, false), TD_E_IO);
    for (enum gpu_kernel k = 0; k < GPU_KERNEL_COUNT; k++)
        cr_expect_eq(v.kernels[k].wrong > 0, k == GPU_SPLIT, "%s", gpu_kernel_info(k)->symbol);
}

Test(gpu_faults, the_plain_kernels_follow_a_proof_that_failed_twice)
{
    cr_assert_eq(open_checked(emulator_open), TD_OK, "%s", g.text);
    cr_expect_str_empty(g.why_plain);
    setenv("TD_STANDIN_IDLE", "td_split", 1);
    cr_expect(prove() == TD_E_IO && outcome.turned_plain);
    cr_expect(prove() == TD_OK && outcome.counts.failures == 0);
}

Test(gpu_faults, a_wrong_proof_names_the_kernel_that_expands_the_log)
{
    static struct random_program halts;
    struct prv_riscv_log log;
    struct run run;

    run_emit_halt(&halts, BOX_DATA);
    cr_assert_eq(run_words(&run, halts.words, halts.count, 64, (struct td_bytes){0}), TD_OK);
    cr_assert_eq(run_trace(&run, &run.trace, &log), TD_OK);
    for (uint32_t c = 0; c <= PRV_TABLE_HALT;
         c++) /* quick, since the proof is to be wrong anyway */
        run.fixed[c].log_rows = run.trace.main[c].log_rows = PRV_LOG_ROWS_MIN;
    t.set = twins_set(PRV_SET_TEST);
    t.trace =
        (struct gpu_trace){run.trace.main, run.trace.publics, &log, run.trace.rows, true, false};
    cr_assert_eq(prv_program_init(&t.program, &run_machine()->machine, &t.set, run.fixed, &t.job),
                 TD_OK);
    setenv("TD_STANDIN_IDLE", "td_expand", 1);
    cr_assert_eq(gpu_open(&g, standin_open, 0, 64 * MIB), TD_OK);
    cr_expect_eq(prove(), TD_E_IO);
    cr_expect_str_eq(outcome.text, "its proof is wrong (kernel td_expand differs from the CPU)");
    run_free(&run);
}

static void expect_launch_refused(struct gpu_size size, const char *why)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    gpu_run(&g.lane, GPU_P2_NODES, &(struct gpu_nodes){0}, sizeof(struct gpu_nodes), size);
    cr_expect(g.lane.failed && strstr(g.text, why) != NULL, "%s", g.text);
    gpu_close(&g);
}

Test(gpu_faults, launches_have_a_real_drivers_limits)
{
    expect_launch_refused((struct gpu_size){.blocks = 1u << 31}, "error 1,");
    expect_launch_refused((struct gpu_size){.blocks = 1, .y = 65536}, "error 1,");
    expect_launch_refused((struct gpu_size){.blocks = 1, .shared_words = GPU_SHARED_WORDS_MAX + 1},
                          "error 1,");
#ifdef GPU_FATBIN
    standin->block_registers = TD_P2_WIDTH * gpu_kernel_info(GPU_P2_NODES)->threads;
    expect_launch_refused((struct gpu_size){.blocks = 1}, "error 701,");
#endif
}

struct tally {
    atomic_uint same, failures;
};

static void prove_beside(void *ctx, size_t index)
{
    struct tally *tally = ctx;
    struct gpu_outcome own;
    struct td_arena arena;
    struct td_bytes proof;
    (void)index;
    if (td_mem_arena_new(&arena, 64 * MIB) == TD_OK &&
        gpu_prove(&g, &proof, &own, &t.program, &t.trace, &(struct prv_job){.arena = &arena}) ==
            TD_OK) {
        tally->same += twins_differ(&t, proof) == -1;
        tally->failures += (unsigned)own.counts.failures;
    }
    td_mem_arena_free(&arena);
}

Test(gpu_faults, threads_share_a_device_and_a_fault_costs_one_attempt)
{
    struct td_pool *pool = td_pool_new(3);
    struct tally tally = {0};
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    standin->fail_at = 5000;
    td_pool_run(pool, prove_beside, &tally, 32);
    td_pool_free(pool);
    cr_expect(tally.same == 32 && tally.failures == 1);
}

static void *prove_until_cancelled(void *result)
{
    static enum prv_stage at_once;
    struct td_bytes proof;
    struct prv_job job = {.arena = &t.arena, .progress = until, .self = &at_once};
    *(atomic_int *)result = (int)gpu_prove(&g, &proof, &outcome, &t.program, &t.trace, &job);
    return NULL;
}

Test(gpu_faults, who_waits_shows_life_as_long_as_the_device_does)
{
    atomic_int result = -1;
    pthread_t waiter;
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    cr_assert_eq(prove(), TD_OK);
    cr_expect_geq(g.leases.steps, PRV_STAGE_COUNT);
    struct gpu_lease whole = {.bytes = GPU_WHOLE_DEVICE};
    gpu_lease_take(&g.leases, &whole, NULL);
    cr_assert_eq(pthread_create(&waiter, NULL, prove_until_cancelled, &result), 0);
    poll(NULL, 0, 1500);
    cr_expect_eq(result, -1, "a sign of life behind a device that is stuck");
    for (uint32_t i = 0; i < 3000 && result == -1; i++, g.leases.steps++)
        poll(NULL, 0, 10);
    cr_expect_eq(result, TD_E_CANCELLED);
    gpu_lease_end(&g.leases, &whole);
    pthread_join(waiter, NULL);
    cr_expect_eq(outcome.counts.failures + outcome.counts.fallbacks, 0);
}

/* ---- proofs side by side */

struct intruder {
    pthread_t thread;
    enum td_error err;
    struct gpu_outcome outcome;
};

/* Its public values differ, so that it would spoil a proof whose memory or lane it shared. */
static void *intrude(void *self)
{
    struct intruder *i = self;
    const struct td_kb publics[AIR_PUBLIC_MAX] = {{5}, {6}, {7}};
    enum prv_stage stop = PRV_STAGE_QUERY;
    struct td_arena arena;
    struct td_bytes proof;
    i->err = td_mem_arena_new(&arena, 64 * MIB);
    if (i->err == TD_OK)
        i->err = gpu_prove(&g, &proof, &i->outcome, &t.program,
                           &(struct gpu_trace){.main = t.trace.main, .publics = publics},
                           &(struct prv_job){.arena = &arena, .progress = until, .self = &stop});
    td_mem_arena_free(&arena);
    return NULL;
}

static bool let_another_prove(void *count, enum prv_stage, uint32_t, uint32_t)
{
    struct intruder i;
    intrude(&i);
    *(uint32_t *)count += i.err == TD_E_CANCELLED && i.outcome.peak_bytes > 0;
    return true;
}

Test(gpu_faults, another_proof_runs_beside_each_stage)
{
    uint32_t count = 0;
    cr_assert_eq(gpu_open(&g, emulator_open, 0, 32 * MIB), TD_OK);
    t.job.progress = let_another_prove;
    t.job.self = &count;
    cr_expect(prove() == TD_OK && outcome.counts.failures == 0, "%s", outcome.text);
    cr_expect_geq(count, PRV_STAGE_COUNT);
}

static void await_waiters(uint32_t count)
{
    for (uint32_t seen = 0; seen < count; poll(NULL, 0, 1)) {
        pthread_mutex_lock(&g.leases.lock);
        seen = 0;
        for (const struct gpu_lease *l = g.leases.waiting; l != NULL; l = l->next)
            seen++;
        pthread_mutex_unlock(&g.leases.lock);
    }
}

/* The intruder meets the fault, and waits for the whole device while this proof still has a lease.
 */
static bool let_another_fail(void *self, enum prv_stage stage, uint32_t, uint32_t)
{
    struct intruder *i = self;
    if (stage != PRV_STAGE_BUS || standin->fail_at != 0)
        return true;
    standin->fail_at = standin->calls + 1;
    cr_assert_eq(pthread_create(&i->thread, NULL, intrude, i), 0);
    await_waiters(1);
    return true;
}

Test(gpu_faults, a_fault_that_ends_two_proofs_counts_once)
{
    struct intruder i;
    cr_assert_eq(gpu_open(&g, standin_open, 0, 32 * MIB), TD_OK);
    t.job.progress = let_another_fail;
    t.job.self = &i;
    cr_expect_eq(prove(), TD_OK, "%s", outcome.text);
    pthread_join(i.thread, NULL);
    cr_expect_eq(i.err, TD_E_CANCELLED);
    cr_expect(outcome.counts.failures + i.outcome.counts.failures == 1 && g.closings == 1);
}

static void *note_closings(void *out)
{
    struct gpu_lease lease = {.bytes = 32 * MIB};
    gpu_lease_take(&g.leases, &lease, NULL);
    *(uint32_t *)out = g.closings;
    gpu_lease_end(&g.leases, &lease);
    return NULL;
}

struct heir {
    pthread_t thread;
    uint32_t closings;
};

static bool fail_before_an_heir(void *self, enum prv_stage stage, uint32_t, uint32_t)
{
    struct heir *h = self;
    if (stage != PRV_STAGE_BUS || standin->fail_at != 0)
        return true;
    cr_assert_eq(pthread_create(&h->thread, NULL, note_closings, &h->closings), 0);
    await_waiters(1);
    standin->fail_at = standin->calls + 1;
    return true;
}

Test(gpu_faults, a_failed_lanes_memory_is_leased_again_only_after_a_drain)
{
    cr_assert_eq(gpu_open(&g, standin_open, 0, 32 * MIB), TD_OK);
    t.job.progress = fail_before_an_heir;
    for (uint32_t round = 1; round <= 20; round++) {
        struct heir h;
        t.job.self = &h;
        standin->fail_at = 0;
        cr_assert_eq(prove(), TD_OK, "%s", outcome.text);
        pthread_join(h.thread, NULL);
        cr_assert_eq(h.closings, round);
    }
}

static void *forget_arena(void *done)
{
    gpu_forget(&g, &t.arena);
    *(atomic_bool *)done = true;
    return NULL;
}

Test(gpu_faults, memory_is_not_unregistered_beside_a_proof_that_might_hang)
{
    struct gpu_lease running = {.bytes = 256};
    atomic_bool done = false;
    pthread_t thread;
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    cr_assert_eq(prove(), TD_OK);
    gpu_lease_take(&g.leases, &running, NULL);
    cr_assert_eq(pthread_create(&thread, NULL, forget_arena, &done), 0);
    poll(NULL, 0, 100);
    cr_expect_not(done);
    gpu_lease_end(&g.leases, &running);
    pthread_join(thread, NULL);
    cr_expect_eq(g.region_count, 1);
}

/* During the second attempt, as if a proof on another lane had failed twice. */
static bool give_up_the_kernels(void *, enum prv_stage stage, uint32_t, uint32_t)
{
    if (stage == PRV_STAGE_QUERY && outcome.counts.failures == 1) {
        g.open = emulator_open;
        unsetenv("TD_STANDIN_IDLE");
    }
    return true;
}

Test(gpu_faults, a_wrong_proof_of_kernels_that_are_given_up_is_no_strike)
{
    setenv("TD_STANDIN_IDLE", "td_split", 1);
    cr_assert_eq(gpu_open(&g, standin_open, 0, MIB), TD_OK);
    t.job.progress = give_up_the_kernels;
    cr_expect(prove() == TD_OK && outcome.counts.failures == 1, "%s", outcome.text);
}

Test(gpu_faults, threads_wait_for_memory_and_for_lanes)
{
    struct td_pool *pool = td_pool_new(GPU_LANES + 2);
    cr_assert_eq(gpu_open(&g, emulator_open, 0, 32 * MIB), TD_OK);
    cr_assert_eq(prove(), TD_OK);
    const uint64_t bytes = outcome.peak_bytes;
    for (uint64_t halves = 1; halves < 4 * GPU_LANES; halves = 2 * halves + 1) {
        struct tally tally = {0};
        gpu_close(&g);
        twins_open(&g, bytes * (halves + 1) / 2 - 256);
        td_pool_run(pool, prove_beside, &tally, 2 * GPU_LANES);
        cr_expect(tally.same == 2 * GPU_LANES && tally.failures == 0);
    }
    td_pool_free(pool);
}

Test(gpu_faults, kernels_are_timed_until_that_ends)
{
    struct gpu_times times = {0};
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    gpu_time_kernels(&g, &times);
    cr_assert_eq(prove(), TD_OK);
    const uint64_t launches = times.kernels[GPU_KECCAK_LEAVES].launches;
    cr_expect(launches >= 3 && times.kernels[GPU_P2_LEAVES].launches == 0);
    gpu_time_kernels(&g, NULL);
    cr_expect(prove() == TD_OK && times.kernels[GPU_KECCAK_LEAVES].launches == launches);
}
