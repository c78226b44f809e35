/* prover/cuda: whole proofs, byte for byte the CPU's.
 * Method: small machines under each set; every chip of the real machines on random cells, where no
 * constraint is zero and so none can be left out unseen; a real run from its execution log.  Each
 * in exactly the least memory, and with all extensions kept. */
#include <stdlib.h>

#include "base/host/mem.h"
#include "prover/circuit/tables.h"
#include "prover/cuda/prove_internal.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/twins.h"
#include "tests/prover/victim.h"

static void expect_same_in(struct twins *t, uint64_t arena_bytes)
{
    struct td_bytes proof;
    struct gpu g;
    twins_open(&g, arena_bytes);
    cr_assert_eq(gpu_attempt(&g, &proof, &t->program, &t->trace, &t->job), TD_OK, "%s", g.text);
    cr_expect_eq(twins_differ(t, proof), -1, "set %s in %zu bytes: differs from byte %ld on",
                 t->set.name, (size_t)arena_bytes, twins_differ(t, proof));
    gpu_close(&g);
}

static struct gpu_plan plan_of(const struct prv_key *key, const uint8_t *log_rows,
                               uint64_t arena_bytes)
{
    struct prv_shape shape;
    struct gpu_plan plan;
    cr_assert(prv_shape_lay_out(&shape, key->machine, key->set, log_rows));
    bool fits = gpu_plan_init(&plan, key, &shape, 0, MIB, arena_bytes);
    cr_assert_eq(fits, plan.least_bytes <= arena_bytes);
    cr_assert_leq(plan.bytes, arena_bytes);
    return plan;
}

static struct gpu_plan ample_plan(const struct twins *t)
{
    uint8_t log_rows[AIR_CHIPS_MAX] = {0};
    for (uint32_t c = 0; c < t->program.key.machine->chip_count; c++)
        log_rows[c] = t->trace.main[c].log_rows;
    return plan_of(&t->program.key, log_rows, MIB * MIB);
}

static void expect_same(struct twins *t)
{
    struct gpu_plan plan = ample_plan(t);
    emulator.eager_transfers = true;
    expect_same_in(t, plan.least_bytes);
    emulator.eager_transfers = false;
    expect_same_in(t, plan.bytes);
    twins_free(t);
}

static void expect_sample(struct sample *s, enum prv_set_id id)
{
    struct twins t;
    twins_init(&t, &s->machine, twins_set(id), s->fixed, s->main, s->publics);
    expect_same(&t);
    sample_free(s);
}

Test(gpu_proofs, small_machines_under_each_set)
{
    struct sample s;
    for (enum prv_set_id id = PRV_SET_BASE; id <= PRV_SET_FINAL; id++) {
        sample_walk(&s, id == PRV_SET_FINAL ? 7 : 11, 100);
        expect_sample(&s, id);
    }
}

Test(gpu_proofs, without_buses_or_folds)
{
    struct sample s;
    sample_fibonacci(&s, PRV_LOG_ROWS_MIN);
    expect_sample(&s, PRV_SET_TEST);
    sample_fibonacci(&s, 10);
    expect_sample(&s, PRV_SET_TEST_FINAL);
}

Test(gpu_proofs, a_tall_table)
{
    struct prv_set set = twins_set(PRV_SET_BASE);
    struct sample s;
    struct twins t;
    set.log_blowup = 1;
    sample_walk(&s, twins_long() ? PRV_LOG_ROWS_MAX : 13, 5000);
    twins_init(&t, &s.machine, set, s.fixed, s.main, s.publics);
    expect_same_in(&t, ample_plan(&t).least_bytes);
    twins_free(&t);
    sample_free(&s);
}

/* ---- the real machines */

static struct prv_table random_table(struct td_arena *arena, uint32_t width, uint8_t log_rows)
{
    uint32_t *cells = TD_ARENA_NEW(arena, uint32_t, (size_t)width << log_rows);
    twins_random(cells, (size_t)width << log_rows);
    return (struct prv_table){log_rows, cells};
}

static void expect_random(const struct prv_machine *machine, enum prv_set_id id)
{
    static const uint8_t HEIGHTS[] = {7, 6, 8, 6, 6, 10};
    struct prv_table fixed[AIR_CHIPS_MAX], main[AIR_CHIPS_MAX];
    struct td_kb publics[AIR_PUBLIC_MAX];
    struct td_arena arena;
    struct twins t;

    cr_assert_eq(td_mem_arena_new(&arena, 64 * MIB), TD_OK);
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        uint8_t log_rows = c < sizeof HEIGHTS ? HEIGHTS[c] : PRV_LOG_ROWS_MIN;
        fixed[c] = random_table(&arena, machine->chips[c].fixed_count, log_rows);
        main[c] = random_table(&arena, machine->chips[c].main_count, log_rows);
    }
    for (uint32_t i = 0; i < AIR_PUBLIC_MAX; i++)
        twins_random(&publics[i].v, 1);
    twins_init(&t, machine, twins_set(id), fixed, main, publics);
    expect_same(&t);
    td_mem_arena_free(&arena);
}

static const struct prv_machine *circuit_machine(void)
{
    static struct circuit_machine circuit;
    static struct td_arena scratch, arena;
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, 64 * MIB), TD_OK);
    circuit_machine_init(&circuit, &scratch, &arena);
    return &circuit.machine;
}

Test(gpu_proofs, every_chip_on_random_cells)
{
    expect_random(&run_machine()->machine, PRV_SET_BASE);
    expect_random(&run_machine()->machine, PRV_SET_TEST_RECURSION);
    expect_random(circuit_machine(), twins_long() ? PRV_SET_FINAL : PRV_SET_TEST_FINAL);
}

/* A program with every instruction and call.  Where a table has a second copy, all rows but 64 lie
 * there. */
static void run_everything(struct run *run, uint32_t units, uint32_t calls)
{
    static struct random_program p;
    static uint32_t words[VICTIM_INPUT_WORDS];
    struct td_bytes input = td_bytes_of(words, sizeof words);
    victim_program(&p, words, 7, units, calls);
    words[VICTIM_INPUT_WORDS - 1] = UINT32_MAX; /* a coordinate that begins as the prime does */
    cr_assert_eq(run_words(run, p.words, p.count, 64, input), TD_OK);
    for (uint32_t c = PRV_TABLE_ALU; prv_table_has_second(c); c++) {
        run->segment.log_rows[c + PRV_TABLE_SECOND] = run->segment.log_rows[c];
        run->segment.log_rows[c] = PRV_LOG_ROWS_MIN;
    }
    cr_assert_eq(run_trace(run, &run->trace, NULL), TD_OK);
}

Test(gpu_kernels, the_log_expands_to_the_cells_of_the_cpu)
{
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct run run;
    struct gpu g;

    run_everything(&run, 2000, 21);
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    twins_open(&g, 128 * MIB);
    for (uint32_t c = PRV_TABLE_LINE; c < PRV_TABLE_COUNT; c++) {
        const struct air_chip *chip = &run_machine()->chips[c];
        struct gpu_trace tables = {trace.main, trace.publics, &log, trace.rows};
        struct gpu_matrix m = {g.port.arena + gpu_log_bytes(&tables, c), chip->main_count,
                               trace.main[c].log_rows, 1};
        cr_assert(trace.rows[c] > 0 && trace.main[c].columns == NULL, "%s", chip->name);
        size_t bytes = gpu_bytes(m.width, m.log_rows);
        uint32_t *got = malloc(bytes);
        gpu_expand_table(&g, m, &tables, c, g.port.arena);
        cr_assert(gpu_download(&g, got, m.at, bytes), "%s", g.text);
        cr_expect(memcmp(got, run.trace.main[c].columns, bytes) == 0, "%s", chip->name);
        free(got);
    }
    gpu_close(&g);
    td_mem_arena_free(&log.memory);
    run_free(&run);
}

Test(gpu_proofs, a_run_from_its_log)
{
    struct prv_set set = twins_set(PRV_SET_BASE);
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct twins t;
    struct run run;

#ifdef __SANITIZE_ADDRESS__
    if (!twins_long())
        cr_skip_test("half a minute under ASan; TD_GPU_LONG=1 runs it");
#endif
    run_everything(&run, 0, 2);
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    cr_assert(trace.rows[PRV_TABLE_ALU_2] > 0 && trace.rows[PRV_TABLE_JUMP_2] == 0);
    for (uint32_t c = PRV_TABLE_LINE; c < PRV_TABLE_KINDS; c++)
        cr_assert(trace.rows[c] > 0 && trace.main[c].columns == NULL, "table %u", c);
    twins_init(&t, &run_machine()->machine, set, run.fixed, run.trace.main, run.trace.publics);
    t.trace = (struct gpu_trace){trace.main, trace.publics, &log, trace.rows};
    emulator.eager_transfers = true;
    expect_same_in(&t, ample_plan(&t).bytes);
    td_mem_arena_free(&log.memory);
    twins_free(&t);
    run_free(&run);
}

/* ---- memory: the table of docs/prover.md, in tenths of a GiB; 0: does not fit */

static void expect_plans(const struct prv_machine *machine, enum prv_set_id id,
                         const uint8_t *log_rows, const uint64_t tenths[4])
{
    struct prv_key key = {.machine = machine, .set = prv_set_get(id)};
    for (uint64_t i = 0; i < 4; i++) {
        struct gpu_plan plan = plan_of(&key, log_rows, gpu_arena_bytes(8192 * MIB * i));
        uint64_t got = (10 * (i == 0 ? plan.least_bytes : plan.bytes) + 512 * MIB) >> 30;
        cr_expect_eq(got, tenths[i], "set %s, %u GiB: %u", key.set->name, 8 * (unsigned)i,
                     (unsigned)got);
    }
}

Test(gpu_plan, profiles_of_8_16_and_24_gib)
{
    const struct prv_machine *riscv = &run_machine()->machine;
    uint8_t segment[PRV_TABLE_COUNT];

    cr_expect_eq(gpu_arena_bytes(16384 * MIB), 13312 * MIB);
    expect_plans(circuit_machine(), PRV_SET_FINAL, (uint8_t[]){16, 16, 15},
                 (uint64_t[]){46, 64, 127, 192});
    const uint8_t no = PRV_ABSENT; /* as `tandem prover bench` prints them */
    const uint8_t join[] = {17, 17, 17, 17, 17, 21, 17, no, no, 17, 17,
                            19, no, 20, 17, 19, 17, 17, 20, 17, 17};
    const uint8_t block[] = {17, 17, 17, 17, 17, 17, 14, 18, 17, 14, 14,
                             no, 20, 20, 17, 18, 17, 17, 20, 17, 14};
    expect_plans(riscv, PRV_SET_BASE, block, (uint64_t[]){38, 65, 121, 121});
    expect_plans(riscv, PRV_SET_BASE, join, (uint64_t[]){58, 65, 129, 171});
    memset(segment, 18, sizeof segment);
    segment[PRV_TABLE_ALU] = segment[PRV_TABLE_WORD] = 21;
    expect_plans(riscv, PRV_SET_BASE, segment, (uint64_t[]){66, 0, 126, 184});
    memset(segment + PRV_TABLE_ALU, 21, PRV_TABLE_COUNT - PRV_TABLE_ALU);
    expect_plans(riscv, PRV_SET_BASE, segment, (uint64_t[]){112, 0, 130, 180});
}
