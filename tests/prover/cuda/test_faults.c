/* prover/cuda: the driver's binding, and what becomes of a proof when the device fails or lies.
 * Method: a stand-in for libcuda that fails at each call in turn; an emulator that damages each
 * download. */
#include <dlfcn.h>
#include <stdlib.h>

#include "prover/cuda/driver.h"
#include "prover/cuda/driver_internal.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/libcuda.h"
#include "tests/prover/cuda/twins.h"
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
    cr_expect_eq(GPU_CU_NO_TIMING, CU_EVENT_DISABLE_TIMING);
#else
    cr_skip_test("no cuda.h: this build is without the CUDA toolkit");
#endif
}

static const uint64_t FATBIN[] = {STANDIN_FATBIN_MAGIC};
static struct standin *standin;
static struct sample sample;
static struct twins t;
static struct gpu g;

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
    enum td_error err = gpu_prove(&g, &proof, &t.program, &t.trace, &t.job);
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
                   "cuModuleLoadData: CUDA error 200");
    expect_refused(gpu_open(&g, standin_open, 2, MIB), TD_E_IO, "invalid device ordinal");
    standin->free_bytes = 100 * MIB;
    expect_refused(gpu_open(&g, standin_open, 0, MIB), TD_E_IO, "only 100 of 81920 MiB");
    standin->major = 7;
    expect_refused(gpu_open(&g, standin_open, 1, MIB), TD_E_IO,
                   "Stand-in 1, sm_70, CUDA 13.1 is too old");
}

Test(gpu_faults, the_arena_is_what_is_free)
{
    standin->free_bytes = 512 * MIB;
    cr_assert_eq(gpu_open(&g, standin_open, 0, 8192 * MIB), TD_OK);
    cr_expect_eq(g.port.arena_bytes, 256 * MIB);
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
        cr_assert(g.counts.proofs == 1 && g.counts.failures == 1 && g.counts.fallbacks == 0);
        cr_assert_not_null(strstr(g.text, "injected fault"));
    }
}

Test(gpu_faults, any_download_may_be_wrong)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    cr_assert_eq(prove(), TD_OK);
    uint64_t downloads = emulator.downloads, nonces = 5;
    for (uint64_t i = 0; i < 2 * downloads; i++) {
        struct td_bytes proof;
        uint64_t failures = g.counts.failures;
        emulator = (struct emulator_settings){
            .damaged_from = i / 2, .damaged_end = i / 2 + 1, .damage = i % 2 ? 1 : 0x80000000u};
        cr_assert_eq(gpu_prove(&g, &proof, &t.program, &t.trace, &t.job), TD_OK, "%s", g.text);
        cr_assert(g.counts.failures == failures || twins_differ(&t, proof) == -1);
    }
    /* At one bit of work, a wrong nonce may be as good as the right one. */
    cr_expect_geq(g.counts.failures, 2 * (downloads - nonces));
}

Test(gpu_faults, a_device_that_keeps_lying_is_left_alone)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB), TD_OK);
    emulator = (struct emulator_settings){.damaged_end = UINT64_MAX, .damage = 1};
    cr_expect_eq(prove(), TD_E_IO);
    cr_expect(g.counts.failures == 2 && g.counts.fallbacks == 1);
    emulator.damage = 0;
    cr_expect_eq(prove(), TD_OK);
    emulator.damage = 1;
    for (uint32_t i = 0; i < GPU_STRIKES_MAX + 2; i++)
        cr_expect_eq(prove(), TD_E_IO);
    cr_expect_eq(g.counts.failures, 2 + 2 * GPU_STRIKES_MAX);
    cr_expect_eq(g.counts.fallbacks, 3 + GPU_STRIKES_MAX);
    cr_expect_null(g.port.self);
}

Test(gpu_faults, too_little_memory_is_no_failure)
{
    cr_assert_eq(gpu_open(&g, emulator_open, 0, MIB / 8), TD_OK);
    cr_expect_eq(prove(), TD_E_LIMIT);
    cr_expect_not_null(strstr(g.text, "prover.mem_limit"));
    cr_expect(g.counts.failures == 0 && g.counts.fallbacks == 1 && emulator.downloads == 0);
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
    emulator.eager_transfers = true;
    t.job.progress = until;
    t.job.self = &stop;
    for (stop = 0; stop < PRV_STAGE_COUNT; stop++)
        cr_expect_eq(prove(), TD_E_CANCELLED);
    cr_expect_eq(prove(), TD_OK);
    cr_expect(g.counts.failures == 0 && g.counts.fallbacks == 0);
}
