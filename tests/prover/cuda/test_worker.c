/* services/worker with a GPU: the memory that threads keep, and who makes room for the CPU.
 * Method: a small machine on the emulator; commitments that only claim their size. */
#include "base/host/mem.h"
#include "prover/cuda/device_internal.h"
#include "services/worker/aggregator.h"
#include "services/worker/prover_device.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/twins.h"

#define SOILED_BYTES (2 * MIB) /* more than a proof of the sample takes on the host */
#define GARBAGE 0xA5u

static struct sample sample;
static struct twins t;
static struct gpu g;
static struct node_prover prover;
static bool found_garbage;  /* in the last trace's memory */
static uint64_t room_bytes; /* asked for so far */

static void set_up(void)
{
    sample_walk(&sample, 7, 100);
    twins_init(&t, &sample.machine, twins_set(PRV_SET_BASE), sample.fixed, sample.main,
               sample.publics);
    cr_assert_eq(gpu_open(&g, emulator_open, 0, 4 * MIB), TD_OK);
    prover = (struct node_prover){.memory_bytes = 64 * MIB, .gpu = &g};
}

static void tear_down(void)
{
    node_prover_free(&prover);
    node_prover_rest();
    gpu_close(&g);
    twins_free(&t);
    sample_free(&sample);
}

TestSuite(gpu_worker, .init = set_up, .fini = tear_down);

static enum td_error trace(void *self, struct node_trace *out, const struct prv_job *job,
                           bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    (void)self;
    (void)text;
    if (for_gpu)
        found_garbage = job->arena->base[SOILED_BYTES - 1] == GARBAGE;
    memset(job->arena->base, GARBAGE, SOILED_BYTES);
    for (uint32_t c = 0; c < sample.machine.chip_count; c++) {
        const size_t bytes = gpu_bytes(sample.chips[c].main_count, sample.main[c].log_rows);
        out->main[c].log_rows = sample.main[c].log_rows;
        out->main[c].columns =
            memcpy(td_arena_get(job->arena, bytes, 64), sample.main[c].columns, bytes);
    }
    memcpy(out->publics, sample.publics, sizeof sample.publics);
    return TD_OK;
}

static void make_room(void *self, uint64_t bytes)
{
    (void)self;
    room_bytes += bytes;
}

/* Whoever makes it, it must be the CPU's proof. */
static struct gpu_counts prove(void)
{
    const struct node_task task = {
        .program = &t.program, .trace = trace, .room = {make_room, NULL, 7}};
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof proof;
    cr_assert_eq(node_prover_prove_task(&proof, &prover, &task, NULL, text), TD_OK, "%s", text);
    cr_assert_eq(twins_differ(&t, td_bytes_of(proof.bytes, proof.len)), -1);
    const struct gpu_counts counts = proof.gpu.counts;
    node_proof_free(&proof);
    return counts;
}

Test(gpu_worker, memory_is_kept_and_registered_until_the_prover_rests)
{
    cr_expect(prove().proofs == 1 && !found_garbage && emulator.registrations == 2);
    node_prover_idle();
    cr_expect(prove().proofs == 1 && found_garbage && emulator.registrations == 2);
    node_prover_rest();
    cr_expect_eq(g.region_count, 1, "only the fixed columns are left");
    cr_expect(prove().proofs == 1 && !found_garbage && emulator.registrations == 3);
    cr_expect_eq(room_bytes, 0);
}

Test(gpu_worker, a_proof_that_falls_back_gets_room_and_gives_its_memory_up)
{
    emulator = (struct emulator_settings){.damaged_end = UINT64_MAX, .damage = 1};
    cr_expect(prove().fallbacks == 1 && room_bytes == 7);
    emulator.damage = 0;
    cr_expect(prove().proofs == 1 && !found_garbage && room_bytes == 7);
    prover.gpu = NULL;
    cr_expect(prove().proofs == 0 && room_bytes == 14);
}

/* A join without children gets as far as its trace. */
static void begin_a_join(struct node_aggregator *a)
{
    const struct node_circuit_input in = {.circuit = PRV_CIRCUIT_JOIN};
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof proof;
    uint32_t bad_child;
    cr_assert_eq(node_aggregator_prove(&proof, &bad_child, a, &in, NULL, text), TD_E_RANGE);
    cr_assert_not_null(strstr(text, "children"), "%s", text);
}

Test(gpu_worker, only_a_proof_on_the_cpu_evicts_circuits)
{
    static struct node_aggregator a;
    struct td_arena *leaf = &a.commitments[0].memory,
                    *join = &a.commitments[PRV_CIRCUIT_JOIN].memory;
    struct td_arena scratch;

    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&prover.keep, 64 * MIB), TD_OK);
    prv_riscv_init(&prover.riscv, &scratch, &prover.keep);
    td_mem_arena_free(&scratch);
    prover.memory_bytes = PRV_BUDGET_BYTES_MIN;
    cr_assert_eq(node_aggregator_init(&a, &prover), TD_OK);
    cr_assert(td_mem_arena_new(leaf, MIB) == TD_OK && td_mem_arena_new(join, MIB) == TD_OK);
    join->used = MIB;
    leaf->used = prover.memory_bytes - 64 * MIB;
    gpu_region_add(&g, leaf->base, MIB, g.text);

    begin_a_join(&a);
    cr_expect_not_null(leaf->base);
    node_aggregator_make_room(&a, prover.memory_bytes / 2);
    cr_expect(leaf->base == NULL && g.region_count == 0);

    cr_assert_eq(td_mem_arena_new(leaf, MIB), TD_OK);
    leaf->used = prover.memory_bytes - 64 * MIB;
    prover.gpu = NULL;
    begin_a_join(&a);
    cr_expect(leaf->base == NULL && join->base != NULL);
    node_aggregator_free(&a);
}

Test(gpu_worker, proofs_in_flight_follow_cores_and_memory)
{
    /* Cores, GiB, devices; proofs at a limit of 8 GiB. */
    static const uint32_t CASES[][4] = {{16, 64, 1, 16}, {64, 512, 1, 16}, {24, 128, 2, 12},
                                        {2, 64, 1, 2},   {16, 12, 1, 6},   {32, 24, 2, 6},
                                        {16, 4, 1, 1},   {2, 64, 4, 1}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const struct td_limits host = {CASES[i][1] * MIB * 1024, CASES[i][0]};
        cr_expect_eq(prover_in_flight_for(host, 8192 * MIB, CASES[i][2]), CASES[i][3], "case %zu",
                     i);
    }
}
