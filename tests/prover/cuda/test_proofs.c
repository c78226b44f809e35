/* prover/cuda: whole proofs, byte for byte the CPU's.
 * Method: small machines under each set; every chip of the real machines on random cells, where no
 * constraint is zero and so none can be left out unseen; a real run from its execution log.  Each
 * in exactly the least memory, and with all extensions kept. */
#include <stdio.h>
#include <stdlib.h>

#include "base/host/mem.h"
#include "prover/circuit/keys.h"
#include "prover/cuda/check.h"
#include "prover/cuda/prove_internal.h"
#include "prover/machine/rows.h"
#include "prover/segment/catalogue.h"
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
    expect_same_in(t, plan.least_bytes);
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
    for (uint32_t i = 0; i < PRV_SET_COUNT; i++) {
        enum prv_set_id id = prv_set_at(i)->id;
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
    sample_walk(&s, twins_long() ? PRV_LOG_ROWS_MAX : 13, 5000);
    twins_init(&t, &s.machine, set, s.fixed, s.main, s.publics);
    expect_same_in(&t, ample_plan(&t).least_bytes);
    twins_free(&t);
    sample_free(&s);
}

/* ---- the real machines */

static struct prv_table random_table(struct td_arena *arena, uint32_t width, uint8_t log_rows)
{
    if (log_rows == PRV_ABSENT)
        return (struct prv_table){log_rows, NULL};
    uint32_t *cells = TD_ARENA_NEW(arena, uint32_t, (size_t)width << log_rows);
    twins_random(cells, (size_t)width << log_rows);
    return (struct prv_table){log_rows, cells};
}

/* heights: of the first tables, up to a 0; the others are as low as can be. */
static void expect_random(const struct prv_machine *machine, struct prv_set set,
                          const uint8_t *heights)
{
    struct prv_table fixed[AIR_CHIPS_MAX], main[AIR_CHIPS_MAX];
    struct td_kb publics[AIR_PUBLIC_MAX];
    struct td_arena arena;
    struct twins t;

    cr_assert_eq(td_mem_arena_new(&arena, 64 * MIB), TD_OK);
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        uint8_t log_rows = *heights != 0 ? *heights++ : PRV_LOG_ROWS_MIN;
        fixed[c] = random_table(&arena, machine->chips[c].fixed_count, log_rows);
        main[c] = random_table(&arena, machine->chips[c].main_count, log_rows);
    }
    for (uint32_t i = 0; i < AIR_PUBLIC_MAX; i++)
        twins_random(&publics[i].v, 1);
    twins_init(&t, machine, set, fixed, main, publics);
    expect_same(&t);
    td_mem_arena_free(&arena);
}

/* Each operation on each two kinds of operand, and each kind as a constraint by itself.  There are
 * more columns than the interpreter's cache has. */
static void describe_operands(struct air *air)
{
    enum { COLUMNS = 20, KINDS = 7 };
    struct air_x (*const operations[])(struct air_x, struct air_x) = {x_add, x_sub, x_mul};
    const struct air_x fixed = air_fixed(air, "f");
    struct air_x columns[COLUMNS];
    for (uint32_t i = 0; i < COLUMNS; i++)
        columns[i] = air_main(air, "c");
    for (uint32_t i = 0; i < 4 * KINDS * KINDS; i++) {
        const struct air_x column = columns[7 * i % COLUMNS], other = columns[3 * i % COLUMNS];
        const struct air_x kinds[KINDS] = {column,
                                           air_next(other),
                                           fixed,
                                           air_last(air),
                                           air_public(air, i % 2),
                                           air_constant(air, i + 2),
                                           x_sub(x_plus(other, i), column)};
        const struct air_x a = kinds[i / 4 % KINDS], b = kinds[i / 4 / KINDS];
        air_zero("operands", i % 4 < 3 ? operations[i % 4](a, b) : a);
    }
}

Test(gpu_proofs, operands_of_every_kind)
{
    struct td_arena scratch, arena;
    struct air_chip chip;
    const struct prv_machine machine = {
        .name = "operands", .chips = &chip, .chip_count = 1, .public_count = 2};
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, MIB), TD_OK);
    air_build(&chip, "operands", describe_operands, 1, &scratch, &arena);
    expect_random(&machine, twins_set(PRV_SET_TEST), (const uint8_t[]){0});
    td_mem_arena_free(&scratch);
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

static const struct prv_machine *base_machine(void)
{
    static struct prv_riscv riscv;
    riscv = *run_machine();
    prv_riscv_drop_user_mode(&riscv);
    return &riscv.machine;
}

Test(gpu_proofs, every_chip_on_random_cells)
{
    static const uint8_t EIGHT[] = {13, 12, 11, 10, 8, 9, 7, 0}, THREE[] = {7, 6, 8, 0};
    struct prv_machine first = *base_machine();
    struct prv_set packed = twins_set(PRV_SET_PACKED);
    uint8_t heights[PRV_TABLE_COUNT + 1] = {9, 11, 10, 7};

    first.chip_count = sizeof EIGHT; /* the others would only repeat the packed proof */
    expect_random(&first, twins_set(PRV_SET_BASE), EIGHT);
    packed.log_rows_max = 11;
    heights[PRV_TABLE_SECP] = 8; /* so wide that the least memory takes it in strips */
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        if (heights[t] == 0)
            heights[t] =
                prv_table_is_copy(t) && t + 1 < PRV_TABLE_COUNT ? PRV_ABSENT : PRV_LOG_ROWS_MIN;
    }
    expect_random(&run_machine()->machine, packed, heights);
    expect_random(circuit_machine(), twins_set(PRV_SET_RECURSION), THREE);
    expect_random(circuit_machine(), twins_set(twins_long() ? PRV_SET_FINAL : PRV_SET_TEST_FINAL),
                  THREE);
}

Test(gpu_kernels, the_hash_table_expands_to_the_cells_of_the_cpu)
{
    static uint32_t cells[HASH_COLUMNS][64], got[HASH_COLUMNS][64];
    struct gpu g;
    twins_random(cells[0], (size_t)HASH_CUBE * 64);
    twins_open(&g, sizeof cells);
    gpu_upload(&g.lane, g.port.arena, cells, sizeof cells);
    gpu_expand_hashes(&g.lane, (struct gpu_matrix){g.port.arena, HASH_COLUMNS, 6, 1});
    cr_assert(gpu_download(&g.lane, got, g.port.arena, sizeof got), "%s", g.text);
    for (uint32_t row = 0; row < 64; row++) {
        uint32_t state[TD_P2_WIDTH];
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
            state[i] = cells[HASH_STATE + i][row];
        prv_p2_cubes((uint32_t *)cells + (size_t)HASH_CUBE * 64 + row, 64, state);
    }
    cr_expect_arr_eq(got, cells, sizeof got);
    gpu_close(&g);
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
    run_soil(&run.arena, 32 * MIB);
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    twins_open(&g, 128 * MIB);
    for (uint32_t c = PRV_TABLE_LINE; c < PRV_TABLE_COUNT; c++) {
        if (!prv_table_is_logged(c) || c >= PRV_TABLE_COPIES)
            continue;
        const struct air_chip *chip = &run_machine()->chips[c];
        struct gpu_trace tables = {trace.main, trace.publics, &log, trace.rows, false, false};
        struct gpu_matrix m = {g.port.arena + gpu_log_bytes(&tables, c), chip->main_count,
                               trace.main[c].log_rows, 1};
        cr_assert(trace.rows[c] > 0 && trace.main[c].columns == NULL, "%s", chip->name);
        size_t bytes = gpu_bytes(m.width, m.log_rows);
        uint32_t *got = malloc(bytes);
        gpu_expand_table(&g.lane, m, &tables, c, g.port.arena);
        cr_assert(gpu_download(&g.lane, got, m.at, bytes), "%s", g.text);
        cr_expect(memcmp(got, run.trace.main[c].columns, bytes) == 0, "%s", chip->name);
        free(got);
    }
    gpu_close(&g);
    run_free(&run);
}

Test(gpu_check, each_kernel_of_a_proof_is_compared)
{
    struct gpu_verdicts v = {0};
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct run run;
    struct gpu g;

    run_everything(&run, 200, 21);
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    const struct gpu_trace tables = {trace.main, trace.publics, &log, trace.rows, false, false};
    twins_open(&g, GPU_CHECK_BYTES);
    cr_expect_eq(gpu_check(&g, &v, true), TD_OK, "%s", v.first);
    cr_expect_eq(gpu_check_log(&g, &v, &run_machine()->machine, &tables), TD_OK, "%s", v.first);
    printf("%s\n", g.port.name);
    for (enum gpu_kernel k = 0; k < GPU_SUMS; k++) {
        const char *symbol = gpu_kernel_info(k)->symbol;
        printf("%-18s %-8s %4u launches %10.3f ms\n", symbol,
               v.kernels[k].wrong > 0      ? "WRONG"
               : v.kernels[k].launches > 0 ? "same"
                                           : "not run",
               v.kernels[k].launches, (double)v.kernels[k].time_ns / 1e6);
        cr_expect_gt(v.kernels[k].launches, 0, "%s", symbol);
    }
    gpu_close(&g);
    run_free(&run);
}

Test(gpu_proofs, a_run_from_its_log)
{
    struct prv_set set = twins_set(twins_long() ? PRV_SET_PACKED : PRV_SET_BASE);
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct twins t;
    struct run run;

#ifdef __SANITIZE_ADDRESS__
    if (!twins_long())
        cr_skip_test("half a minute under ASan; TD_GPU_LONG=1 runs it");
#endif
    if (!twins_long()) /* the emulator is slow at hashing, most of all with Poseidon2 */
        set.hash = PRV_HASH_KECCAK;
    run_everything(&run, 0, 2);
    twins_init(&t, &run_machine()->machine, set, run.fixed, run.trace.main, run.trace.publics);
    run_soil(&t.arena, 32 * MIB);
    cr_assert_eq(prv_segment_trace(&trace, &log, run_machine(), &run.program, run.fixed,
                                   &run.segment, NULL, &t.arena),
                 TD_OK);
    cr_assert(trace.rows[PRV_TABLE_ADDI_2] > 0 && trace.rows[PRV_TABLE_JUMP_2] == 0);
    for (uint32_t c = PRV_TABLE_LINE; c < PRV_TABLE_KINDS; c++)
        cr_assert(trace.rows[c] > 0 && trace.main[c].columns == NULL, "table %u", c);
    t.trace = (struct gpu_trace){trace.main, trace.publics, &log, trace.rows, true, false};
    expect_same_in(&t, ample_plan(&t).bytes);
    twins_free(&t);
    run_free(&run);
}

/* ---- memory: the table of docs/internals/gpu.md, in tenths of a GiB */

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
    uint8_t segment[PRV_TABLE_COUNT];
    cr_expect_eq(gpu_arena_bytes(16384 * MIB), 13312 * MIB);
    expect_plans(circuit_machine(), PRV_SET_BASE, (uint8_t[]){19, 19, 18},
                 (uint64_t[]){8, 27, 27, 27});
    expect_plans(circuit_machine(), PRV_SET_RECURSION, (uint8_t[]){17, 15, 16},
                 (uint64_t[]){8, 36, 36, 36});
    expect_plans(circuit_machine(), PRV_SET_FINAL, (uint8_t[]){15, 14, 14},
                 (uint64_t[]){23, 62, 109, 109});
    for (enum prv_riscv_table t = 0; t < PRV_TABLE_COUNT; t++)
        segment[t] = prv_fixed_log_rows(t) != PRV_ABSENT          ? prv_fixed_log_rows(t)
                     : t >= PRV_TABLE_MULMOD && t < PRV_TABLE_ALU ? 12
                     : t < PRV_TABLE_KINDS                        ? 18
                                                                  : PRV_ABSENT;
    segment[PRV_TABLE_ADDI] = segment[PRV_TABLE_WORD] = 21;
    expect_plans(base_machine(), PRV_SET_BASE, segment, (uint64_t[]){34, 64, 94, 94});
}

static void expect_to_fit(const struct prv_machine *machine, const struct prv_set *set,
                          const uint8_t *log_rows, uint64_t limit_bytes)
{
    struct prv_key key = {.machine = machine, .set = set};
    struct gpu_plan plan = plan_of(&key, log_rows, gpu_arena_bytes(limit_bytes));
    cr_expect_gt(plan.bytes, 0, "set %s: %u MiB at a limit of %u", set->name,
                 (unsigned)(plan.least_bytes >> 20), (unsigned)(limit_bytes >> 20));
}

/* No proof is left to the CPU at these limits.  At others one may be: a device keeps whole trees,
 * which are large beside a few tall columns. */
Test(gpu_plan, shapes_fit_the_limits_that_admit_them)
{
    static const uint64_t LIMITS_GIB[] = {3, 5, 6, 7, 8, 10};
    const struct prv_machine *riscv = base_machine();
    for (uint32_t i = 0; i < PRV_CATALOGUE_COUNT; i++) {
        uint8_t log_rows[PRV_TABLE_COUNT];
        prv_catalogue_shape(log_rows, i);
        for (size_t k = 0; k < sizeof LIMITS_GIB / sizeof LIMITS_GIB[0]; k++) {
            if (prv_catalogue_bytes(riscv, log_rows) <= LIMITS_GIB[k] << 30)
                expect_to_fit(riscv, prv_set_get(PRV_SET_BASE), log_rows, LIMITS_GIB[k] << 30);
        }
    }
    struct prv_aggregation_params circuits;
    prv_aggregation_params_init(&circuits, riscv);
    for (uint32_t i = 0; i <= PRV_LAYER_FINAL; i++)
        expect_to_fit(circuit_machine(), circuits.sets[i], circuits.log_rows[i],
                      PRV_BUDGET_BYTES_MIN);
}

/* At the least limit that admits these heights, if any does, and with every row in use. */
static bool expect_to_fit_if_admitted(const uint8_t *log_rows, struct prv_riscv_log *log)
{
    const struct prv_key key = {.machine = &run_machine()->machine, .set = prv_machine_set(NULL)};
    uint64_t limit = prv_catalogue_bytes(key.machine, log_rows), log_bytes = 0;
    struct prv_shape shape;
    struct gpu_plan plan;

    if (limit > PRV_BUDGET_BYTES_MAX)
        return false;
    limit = limit > PRV_BUDGET_BYTES_MIN ? limit : PRV_BUDGET_BYTES_MIN;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        log->tables[t].each_bytes = log->tables[prv_table_kind(t)].each_bytes;
        log->tables[t].count = prv_table_room(prv_table_kind(t), log_rows[t]);
        const uint64_t own = gpu_log_bytes(&(struct gpu_trace){.log = log}, t);
        log_bytes = own > log_bytes ? own : log_bytes;
    }
    cr_assert(prv_shape_lay_out(&shape, key.machine, key.set, log_rows));
    cr_assert(gpu_plan_init(&plan, &key, &shape, log_bytes, MIB, gpu_arena_bytes(limit)),
              "%u MiB at a limit of %u", (unsigned)(plan.least_bytes >> 20),
              (unsigned)(limit >> 20));
    return true;
}

/* The device needs the most beside the CPU where one table sets the size of the scratch, and all
 * others are nearly all padding.  Those then grow, one after the other. */
Test(gpu_plan, free_heights_fit_every_limit_that_admits_them)
{
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct run run;
    uint32_t admitted = 0;

    run_everything(&run, 2000, 21);
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    for (uint32_t kind = 0; kind < PRV_TABLE_COUNT; kind = prv_next_kind(kind)) {
        for (uint8_t tall = 15; tall <= PRV_SLOT_LOG_ROWS && prv_fixed_log_rows(kind) == PRV_ABSENT;
             tall++) {
            uint8_t log_rows[PRV_TABLE_COUNT];
            for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
                log_rows[t] =
                    prv_fixed_log_rows(t) != PRV_ABSENT ? prv_fixed_log_rows(t) : PRV_LOG_ROWS_MIN;
            for (uint32_t t = kind; t < PRV_TABLE_COUNT; t++) {
                if (prv_fixed_log_rows(t) == PRV_ABSENT)
                    log_rows[t] = prv_table_kind(t) == kind ? tall : tall - 3;
                admitted += expect_to_fit_if_admitted(log_rows, &log);
            }
        }
    }
    cr_expect_gt(admitted, 1000);
    run_free(&run);
}
