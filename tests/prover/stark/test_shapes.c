/* prover/stark: tables of all heights beside each other, and queries that meet.
 * Method: a machine whose buses and fixed columns need not be in its tallest tables is proven in
 * every arrangement of heights, with one query, a few, and so many that opened rows lie side by
 * side; then every opened word is changed in turn. */
#include <criterion/criterion.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "prover/stark/memory.h"
#include "prover/stark/verify.h"
#include "tests/prover/samples.h"

#define PROOF_BYTES ((size_t)1 << 28)
#define HEIGHTS 3u

enum { CLOCK, WALK, ALLOWED_NUMBERS, CLOCK_TOO, CHIPS };

/* Two clocks around a walk. */
struct timed {
    struct sample walk;
    struct prv_machine machine;
    struct air_chip chips[CHIPS];
    struct prv_table fixed[CHIPS], main[CHIPS];
    struct sample clock;
};

static void set_clock(struct timed *t, uint32_t chip, uint8_t log_rows)
{
    uint32_t *time = TD_ARENA_NEW(&t->walk.arena, uint32_t, (size_t)1 << log_rows);
    cr_assert_not_null(time);
    for (uint32_t i = 0; i < 1u << log_rows; i++)
        time[i] = i;
    t->chips[chip] = t->clock.chips[0];
    t->main[chip] = (struct prv_table){log_rows, time};
    t->fixed[chip] = t->clock.fixed[0];
}

static void timed_init(struct timed *t, const uint8_t log_rows[HEIGHTS])
{
    sample_walk(&t->walk, log_rows[1], 50);
    sample_idle(&t->clock, true);
    for (uint32_t i = 0; i < 2; i++) {
        t->chips[WALK + i] = t->walk.chips[i];
        t->fixed[WALK + i] = t->walk.fixed[i];
        t->main[WALK + i] = t->walk.main[i];
    }
    set_clock(t, CLOCK, log_rows[0]);
    set_clock(t, CLOCK_TOO, log_rows[2]);
    t->machine = t->walk.machine;
    t->machine.chips = t->chips;
    t->machine.chip_count = CHIPS;
    t->machine.edge = &t->walk.edge;
    prv_machine_digest(&t->machine.digest, &t->machine);
}

static void timed_free(struct timed *t)
{
    sample_free(&t->clock);
    sample_free(&t->walk);
}

static struct prv_set set_of(uint32_t id, uint16_t queries, uint16_t part_queries)
{
    struct prv_set set = *prv_set_get(id);
    set.queries = queries;
    set.part_queries = part_queries;
    return set;
}

static struct td_bytes prove(struct prv_program *program, const struct timed *t,
                             const struct prv_set *set, struct td_arena *arena)
{
    struct prv_job job = {.arena = arena};
    struct td_bytes proof;
    cr_assert_eq(prv_program_init(program, &t->machine, set, t->fixed, &job), TD_OK);
    cr_assert_eq(prv_prove(&proof, program, t->main, t->walk.publics, &job), TD_OK);
    return proof;
}

static void expect_valid(const uint8_t log_rows[HEIGHTS], const struct prv_set *set)
{
    struct timed t;
    struct td_arena arena;
    struct prv_program program;
    timed_init(&t, log_rows);
    cr_assert_eq(td_mem_arena_new(&arena, PROOF_BYTES), TD_OK);
    struct td_bytes proof = prove(&program, &t, set, &arena);
    enum prv_verdict verdict = prv_verify(&program.key, t.walk.publics, proof, &arena);
    cr_expect_eq(verdict, PRV_VALID, "2^%u, 2^%u, 2^%u rows, %u queries: %s", log_rows[0],
                 log_rows[1], log_rows[2], set->queries, prv_verdict_text(verdict));
    td_mem_arena_free(&arena);
    timed_free(&t);
}

Test(prover_shapes, every_arrangement_of_heights_is_proven)
{
    static const uint8_t LOGS[] = {PRV_LOG_ROWS_MIN, 7, 8, 11};
    const struct prv_set sets[] = {set_of(PRV_SET_TEST, 1, 1),
                                   set_of(PRV_SET_TEST, PRV_QUERIES_MAX, PRV_QUERIES_MAX),
                                   set_of(PRV_SET_TEST_FINAL, 160, 23)};
    for (uint32_t i = 0; i < 64; i++) {
        const uint8_t log_rows[HEIGHTS] = {LOGS[i & 3], LOGS[i >> 2 & 3], LOGS[i >> 4]};
        expect_valid(log_rows, &sets[i % 3]);
    }
}

/* ---- memory */

/* In an arena of just this size; *peak is what it took. */
static enum td_error prove_in(struct td_hash *digest, size_t *peak, const uint8_t log_rows[HEIGHTS],
                              const struct prv_set *set, size_t bytes)
{
    struct timed t;
    struct td_arena keep, arena;
    struct prv_program program;
    struct td_bytes proof;
    timed_init(&t, log_rows);
    cr_assert_eq(td_mem_arena_new(&keep, PROOF_BYTES), TD_OK);
    struct prv_job job = {.arena = &keep, .spends_main = true};
    cr_assert_eq(prv_program_init(&program, &t.machine, set, t.fixed, &job), TD_OK);
    td_arena_init(&arena, td_arena_get(&keep, bytes, 64), bytes);
    job.arena = &arena;
    enum td_error err = prv_prove(&proof, &program, t.main, t.walk.publics, &job);
    if (err == TD_OK) {
        cr_expect_eq(prv_verify(&program.key, t.walk.publics, proof, &keep), PRV_VALID);
        td_keccak256(digest, proof.ptr, proof.len);
    }
    *peak = arena.peak;
    td_mem_arena_free(&keep);
    timed_free(&t);
    return err;
}

static void expect_memory(const uint8_t log_rows[HEIGHTS], const struct prv_set *set)
{
    const size_t slack = (size_t)1 << 20;
    struct prv_memory m;
    struct td_hash fast, lean;
    struct timed t;
    size_t peak;
    timed_init(&t, log_rows);
    cr_assert(prv_memory_of(
        &m, &t.machine, set,
        (uint8_t[]){log_rows[0], log_rows[1], t.main[ALLOWED_NUMBERS].log_rows, log_rows[2]}));
    timed_free(&t);
    cr_expect(set->log_blowup == 1 ? m.lean < m.fast : m.lean == m.fast);
    cr_assert_eq(prove_in(&fast, &peak, log_rows, set, m.fast), TD_OK);
    cr_expect_gt(peak + slack, m.fast, "%zu of %zu", peak, m.fast);
    cr_assert_eq(prove_in(&lean, &peak, log_rows, set, m.lean), TD_OK);
    cr_expect_gt(peak + slack, m.lean, "%zu of %zu", peak, m.lean);
    cr_expect_arr_eq(&fast, &lean, sizeof fast);
    for (size_t eighths = 1; eighths < 8; eighths += 2)
        cr_expect_eq(prove_in(&lean, &peak, log_rows, set, peak / 8 * eighths + peak / 16),
                     TD_E_NOMEM);
}

Test(prover_shapes, the_same_proof_in_the_memory_that_is_computed)
{
    struct prv_set high = set_of(PRV_SET_TEST_RECURSION, 20, 1);
    high.log_blowup = 3;
    expect_memory((const uint8_t[]){14, 15, 11}, prv_set_get(PRV_SET_TEST));
    expect_memory((const uint8_t[]){13, 14, 6}, prv_set_get(PRV_SET_TEST_FINAL));
    expect_memory((const uint8_t[]){14, 12, 13}, &high);
    high = *prv_set_get(PRV_SET_TEST_PACKED);
    high.log_rows_max = 14;
    expect_memory((const uint8_t[]){13, 14, 6}, &high);
}

/* ---- as many tables, heights and columns as a set allows */

#define WIDE_TABLES 40u
#define WIDE 230u /* and ten of the quotient */

static void describe_wide(struct air *air)
{
    air_boolean("flag", air_main(air, "flag"));
    for (uint32_t i = 1; i < WIDE; i++)
        air_main(air, "any");
}

Test(prover_shapes, forty_tables_of_eight_heights_and_9600_columns)
{
    static struct air_chip chips[WIDE_TABLES];
    struct prv_table fixed[WIDE_TABLES] = {{0}}, main[WIDE_TABLES];
    struct prv_machine machine = {.chips = chips, .chip_count = WIDE_TABLES};
    struct prv_program program;
    struct td_arena arena, scratch;
    struct td_bytes proof;

    cr_assert_eq(td_mem_arena_new(&arena, PROOF_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    air_build(&chips[0], "wide", describe_wide, 1, &scratch, &arena);
    for (uint32_t c = 0; c < WIDE_TABLES; c++) {
        const uint8_t log = (uint8_t)(PRV_LOG_ROWS_MIN + (c < PRV_HEIGHTS_MAX ? c : 0));
        chips[c] = chips[0];
        main[c] = (struct prv_table){log, TD_ARENA_NEW(&arena, uint32_t, (size_t)WIDE << log)};
        for (uint32_t i = 0; i < WIDE << log; i++)
            main[c].columns[i] = i >> log == 0 ? i % 2 : (i + c) * UINT32_C(0x9E3779B1) % TD_KB_P;
    }
    prv_machine_digest(&machine.digest, &machine);
    struct prv_job job = {.arena = &arena};
    const struct td_kb none = {0};
    cr_assert_eq(prv_program_init(&program, &machine, prv_set_get(PRV_SET_TEST), fixed, &job),
                 TD_OK);
    cr_assert_eq(prv_prove(&proof, &program, main, &none, &job), TD_OK);
    td_mem_arena_free(&scratch);
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    cr_expect_eq(prv_verify(&program.key, &none, proof, &scratch), PRV_VALID);

    /* Set F's challenges tell fewer groups of columns apart. */
    struct prv_set few = *program.key.set;
    few.batches = prv_set_get(PRV_SET_FINAL)->batches;
    program.key.set = &few;
    cr_expect_eq(prv_verify(&program.key, &none, proof, &scratch), PRV_BAD_HEIGHTS);
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
}

static void describe_quiet(struct air *air)
{
    struct air_x x[8];
    air_fixed(air, "zero");
    for (uint32_t i = 0; i < 8; i++)
        x[i] = air_main(air, "any");
    air_say(air, 1, x[2], &x[5], 1);
}

Test(prover_shapes, the_same_proof_when_tables_are_extended_in_place)
{
    enum { TABLES = 2, LOG = 7, CELLS = 8 << LOG };
    static uint32_t cells[TABLES][CELLS], zeros[1 << LOG];
    struct air_chip chips[TABLES];
    const struct prv_table fixed[] = {{LOG, zeros}, {LOG, zeros}};
    const struct prv_table main[] = {{LOG, cells[1]}, {LOG, cells[0]}};
    struct prv_machine machine = {.chips = chips, .chip_count = TABLES};
    struct td_arena arena, scratch;
    struct prv_job job = {.arena = &arena};
    struct prv_program program;
    struct td_bytes kept, spent;

    cr_assert_eq(td_mem_arena_new(&arena, PROOF_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    air_build(&chips[0], "quiet", describe_quiet, 1, &scratch, &arena);
    chips[1] = chips[0];
    for (uint32_t i = 0; i < TABLES * CELLS; i++)
        cells[i / CELLS][i % CELLS] = i * i;
    cr_assert_eq(
        prv_program_init(&program, &machine, prv_set_get(PRV_SET_TEST_PACKED), fixed, &job), TD_OK);
    cr_assert_eq(prv_prove(&kept, &program, main, &(struct td_kb){0}, &job), TD_OK);
    job.spends_main = true;
    cr_assert_eq(prv_prove(&spent, &program, main, &(struct td_kb){0}, &job), TD_OK);
    cr_expect(cells[0][0] != 0, "not in place");
    cr_expect(kept.len == spent.len && memcmp(kept.ptr, spent.ptr, kept.len) == 0);
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
}

/* Rows and siblings are the end of a proof; what is before them, test_attacks changes. */
static void expect_opened_words_to_matter(const struct prv_set *set)
{
    struct timed t;
    struct td_arena arena;
    struct prv_program program;
    struct prv_cut cut;
    timed_init(&t, (const uint8_t[]){7, 6, 8});
    cr_assert_eq(td_mem_arena_new(&arena, PROOF_BYTES), TD_OK);
    struct td_bytes proof = prove(&program, &t, set, &arena);
    cr_assert_eq(prv_verify_cut(&cut, &program.key, t.walk.publics, proof, &arena), PRV_VALID);
    for (size_t at = cut.header; at < proof.len; at += 4) {
        uint8_t *byte = (uint8_t *)(uintptr_t)proof.ptr + at;
        *byte ^= 1;
        cr_assert_neq(prv_verify(&program.key, t.walk.publics, proof, &arena), PRV_VALID,
                      "byte %zu of %zu", at, proof.len);
        *byte ^= 1;
    }
    td_mem_arena_free(&arena);
    timed_free(&t);
}

Test(prover_shapes, every_opened_word_matters_where_queries_meet)
{
    const struct prv_set sets[] = {set_of(PRV_SET_TEST, 12, 12), set_of(PRV_SET_TEST_FINAL, 8, 4)};
    expect_opened_words_to_matter(&sets[0]);
    expect_opened_words_to_matter(&sets[1]);
}
