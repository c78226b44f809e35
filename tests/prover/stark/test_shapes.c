/* prover/stark: tables of all heights beside each other, and queries that meet.
 * Method: a machine whose buses and fixed columns need not be in its tallest tables is proven in
 * every arrangement of heights, with one query, a few, and so many that opened rows lie side by
 * side; then every opened word is changed in turn. */
#include <criterion/criterion.h>

#include "base/host/mem.h"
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

static struct prv_set set_of(uint32_t id, uint8_t queries, uint8_t part_queries)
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
    const struct prv_set sets[] = {set_of(PRV_SET_TEST, 1, 1), set_of(PRV_SET_TEST, 160, 160),
                                   set_of(PRV_SET_TEST_FINAL, 160, 23)};
    for (uint32_t i = 0; i < 64; i++) {
        const uint8_t log_rows[HEIGHTS] = {LOGS[i & 3], LOGS[i >> 2 & 3], LOGS[i >> 4]};
        expect_valid(log_rows, &sets[i % 3]);
    }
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
