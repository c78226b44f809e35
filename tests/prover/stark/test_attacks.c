/* prover/stark: what a malicious prover may try, one test or one line of a table each.
 * Method: proofs of small machines, made wrong on purpose; the verifier must refuse each, and where
 * a rule of its own is what stops them, the same proof passes without that rule. */
#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "prover/stark/verify_internal.h"
#include "tests/prover/samples.h"

#define PROOF_BYTES ((size_t)1 << 28)

struct proven {
    struct td_arena arena;
    struct prv_program program;
    struct td_bytes proof;
};

static void prove_under(struct proven *out, const struct sample *s,
                        const struct prv_machine *machine, const struct prv_set *set)
{
    struct prv_job job = {.arena = &out->arena};
    cr_assert_eq(td_mem_arena_new(&out->arena, PROOF_BYTES), TD_OK);
    cr_assert_eq(prv_program_init(&out->program, machine, set, s->fixed, &job), TD_OK);
    cr_assert_eq(prv_prove(&out->proof, &out->program, s->main, s->publics, &job), TD_OK);
}

static void prove(struct proven *out, const struct sample *s, const struct prv_machine *machine,
                  uint32_t set)
{
    prove_under(out, s, machine, prv_set_get(set));
}

static enum prv_verdict verdict_of(const struct prv_key *key, const struct td_kb *publics,
                                   struct td_bytes proof)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    enum prv_verdict verdict = prv_verify(key, publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    return verdict;
}

/* ---- the file: words changed after the fact */

/* Where a proof's items are, in words; the set asks for work everywhere. */
struct places {
    size_t publics, heights, main_root, bus_work, bus_root, sums, quotient_root, point_work;
    size_t openings, batch_work, folds, last, query_work, rows, end;
};

static struct places places_of(const struct proven *p)
{
    const struct prv_key *key = &p->program.key;
    struct prv_shape shape;
    struct prv_rounds rounds;
    struct places at = {.publics = 2 + TD_P2_DIGEST + 1};
    uint8_t log_rows[AIR_CHIPS_MAX];

    at.heights = at.publics + key->machine->public_count;
    for (uint32_t i = 0; i < key->machine->chip_count; i++)
        log_rows[i] = p->proof.ptr[4 * (at.heights + i)];
    cr_assert(prv_shape_init(&shape, key, log_rows));
    prv_rounds_init(&rounds, &shape, key->set->log_blowup);
    at.main_root = at.heights + key->machine->chip_count;
    at.bus_work = at.main_root + PRV_DIGEST_WORDS;
    at.bus_root = at.bus_work + 2;
    at.sums = at.bus_root + PRV_DIGEST_WORDS;
    at.quotient_root = at.sums + PRV_EXT_DEGREE * (size_t)key->machine->chip_count;
    at.point_work = at.quotient_root + PRV_DIGEST_WORDS;
    at.openings = at.point_work + 2;
    at.batch_work = at.openings + PRV_EXT_DEGREE * (size_t)shape.opened;
    at.folds = at.batch_work + 2;
    at.last = at.folds + rounds.count * (PRV_DIGEST_WORDS + 2);
    at.query_work = at.last + (PRV_EXT_DEGREE << PRV_LOG_FINAL);
    at.rows = at.query_work + 2;
    at.end = p->proof.len / 4;
    return at;
}

static uint32_t *word_at(const struct proven *p, size_t word)
{
    return (uint32_t *)(uintptr_t)p->proof.ptr + word;
}

#define REFUSED PRV_VERDICT_COUNT /* for one reason or another */

struct change {
    const char *what;
    size_t at;
    uint32_t to; /* what the word becomes; */
    size_t with; /* or, if not 0, `count` words that it changes places with */
    size_t count;
    enum prv_verdict expected;
};

static void exchange(const struct proven *p, const struct change *c)
{
    for (size_t i = 0; i < c->count; i++) {
        uint32_t kept = *word_at(p, c->at + i);
        *word_at(p, c->at + i) = *word_at(p, c->with + i);
        *word_at(p, c->with + i) = kept;
    }
}

static void expect_refused(const struct proven *p, const struct sample *s, const struct change *c)
{
    uint32_t kept = *word_at(p, c->at);
    if (c->with != 0)
        exchange(p, c);
    else
        *word_at(p, c->at) = c->to;
    enum prv_verdict verdict = verdict_of(&p->program.key, s->publics, p->proof);
    cr_expect(c->expected == REFUSED ? verdict != PRV_VALID : verdict == c->expected, "%s: %s",
              c->what, prv_verdict_text(verdict));
    if (c->with != 0)
        exchange(p, c);
    else
        *word_at(p, c->at) = kept;
}

Test(prover_attacks, changed_files_are_refused)
{
    struct sample s;
    struct proven p;
    sample_walk(&s, 7, 100);
    prove(&p, &s, &s.machine, PRV_SET_TEST);
    struct places at = places_of(&p);
    size_t row = PRV_EXT_DEGREE, node = PRV_DIGEST_WORDS, walk = at.heights, allowed = walk + 1;
    const struct change CHANGES[] = {
        {"version 2", 1, (uint32_t)PRV_SET_TEST << 16 | 2, 0, 0, PRV_NOT_A_PROOF},
        {"another set", 1, PRV_SET_BASE << 16 | 1, 0, 0, PRV_OTHER_SET},
        {"no set", 1, 77 << 16 | 1, 0, 0, PRV_OTHER_SET},
        {"another key", 2, 1, 0, 0, PRV_OTHER_KEY},
        {"a public value less", at.publics - 1, 2, 0, 0, PRV_OTHER_PUBLIC},
        {"millions of public values", at.publics - 1, 1 << 30, 0, 0, PRV_NOT_A_PROOF},
        {"other public values", at.publics, 6, 0, 0, PRV_OTHER_PUBLIC},
        {"public values in another order", at.publics, 0, at.publics + 1, 1, PRV_OTHER_PUBLIC},
        {"a fixed table is absent", allowed, PRV_ABSENT, 0, 0, PRV_BAD_HEIGHTS},
        {"a fixed table is higher", allowed, 7, 0, 0, PRV_BAD_HEIGHTS},
        {"a table is too low", walk, PRV_LOG_ROWS_MIN - 1, 0, 0, PRV_BAD_HEIGHTS},
        {"a table is too high", walk, PRV_LOG_ROWS_MAX + 1, 0, 0, PRV_BAD_HEIGHTS},
        {"a height that is none", walk, 254, 0, 0, PRV_BAD_HEIGHTS},
        {"a height of more than a byte", walk, 0x107, 0, 0, PRV_BAD_HEIGHTS},
        {"another height", walk, 8, 0, 0, REFUSED},
        {"a table is absent", walk, PRV_ABSENT, 0, 0, REFUSED},
        {"roots of trace and buses", at.main_root, 0, at.bus_root, node, REFUSED},
        {"roots of buses and quotients", at.bus_root, 0, at.quotient_root, node, REFUSED},
        {"the tables' sums", at.sums, 0, at.sums + row, row, REFUSED},
        {"two openings", at.openings, 0, at.openings + row, row, REFUSED},
        {"roots of two folds", at.folds, 0, at.folds + node + 2, node, REFUSED},
        {"last coefficients", at.last, 0, at.last + row, row, REFUSED},
        {"another nonce", at.query_work, *word_at(&p, at.query_work) + 1, 0, 0, REFUSED},
        {"a nonce of 61 bits", at.query_work + 1, 1 << 28, 0, 0, PRV_BAD_WORK},
        /* One fixed column: its rows stand alone, one to a query. */
        {"two opened rows", at.rows, 0, at.rows + 1, 1, PRV_BAD_TREE},
        {"a row and a sibling", at.rows, 0, at.end - 1, 1, PRV_BAD_TREE}};
    for (size_t i = 0; i < sizeof CHANGES / sizeof CHANGES[0]; i++)
        expect_refused(&p, &s, &CHANGES[i]);
    /* One element has one encoding. */
    for (size_t i = at.main_root; i < at.end; i++) {
        const struct change again = {
            "an element plus p", i, *word_at(&p, i) + TD_KB_P, 0, 0, REFUSED};
        expect_refused(&p, &s, &again);
    }
    cr_expect_eq(verdict_of(&p.program.key, s.publics, p.proof), PRV_VALID);
    td_mem_arena_free(&p.arena);
    sample_free(&s);
}

Test(prover_attacks, a_proof_has_one_length)
{
    struct sample s;
    struct proven p;
    sample_walk(&s, 6, 60);
    prove(&p, &s, &s.machine, PRV_SET_TEST);
    for (size_t len = 0; len < p.proof.len; len++) {
        enum prv_verdict verdict =
            verdict_of(&p.program.key, s.publics, td_bytes_of(p.proof.ptr, len));
        cr_assert_neq(verdict, PRV_VALID, "the first %zu bytes", len);
    }
    uint8_t *longer = td_arena_get(&p.arena, p.proof.len + 64, 4);
    memcpy(longer, p.proof.ptr, p.proof.len);
    memset(longer + p.proof.len, 0, 64);
    for (size_t more = 1; more <= 64; more++)
        cr_expect_eq(verdict_of(&p.program.key, s.publics, td_bytes_of(longer, p.proof.len + more)),
                     PRV_TRAILING);
    /* A last polynomial with a coefficient more. */
    size_t at = 4 * places_of(&p).query_work;
    memcpy(longer + at + 20, p.proof.ptr + at, p.proof.len - at);
    cr_expect_neq(verdict_of(&p.program.key, s.publics, td_bytes_of(longer, p.proof.len + 20)),
                  PRV_VALID);
    td_mem_arena_free(&p.arena);
    sample_free(&s);
}

/* ---- the transcript */

/* The challenge that is drawn right after an item, as the verifier's memory shows it afterwards;
 * zero where a proof of work failed before. */
struct item {
    const char *what;
    size_t from, to; /* words */
    size_t challenge, size;
};

#define CHALLENGE(member) offsetof(struct prv_verifier, member), sizeof(struct prv_ext)

static void expect_new_challenge(const struct proven *p, const struct sample *s,
                                 const struct item *item, const struct prv_verifier *honest)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    enum prv_verdict verdict = prv_verify(&p->program.key, s->publics, p->proof, &scratch);
    cr_expect_neq(verdict, PRV_VALID);
    cr_expect(memcmp(scratch.base + item->challenge, (const uint8_t *)honest + item->challenge,
                     item->size) != 0,
              "%s: the next challenge is the same", item->what);
    td_mem_arena_free(&scratch);
}

Test(prover_attacks, every_item_decides_the_next_challenge)
{
    struct sample s;
    struct proven p;
    struct td_arena scratch;
    sample_walk(&s, 7, 100);
    prove(&p, &s, &s.machine, PRV_SET_TEST);
    struct places at = places_of(&p);
    size_t fold = PRV_DIGEST_WORDS + 2;
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    cr_assert_eq(prv_verify(&p.program.key, s.publics, p.proof, &scratch), PRV_VALID);
    const struct prv_verifier *honest = (const struct prv_verifier *)(const void *)scratch.base;
    const struct item ITEMS[] = {
        {"heights", at.heights, at.heights + 1, CHALLENGE(gamma)},
        {"root of the trace", at.main_root, at.bus_work, CHALLENGE(gamma)},
        {"nonce before the buses", at.bus_work, at.bus_root, CHALLENGE(gamma)},
        {"root of the buses", at.bus_root, at.sums, CHALLENGE(alpha)},
        {"sums of the tables", at.sums, at.quotient_root, CHALLENGE(alpha)},
        {"root of the quotients", at.quotient_root, at.point_work, CHALLENGE(z)},
        {"nonce before the point", at.point_work, at.openings, CHALLENGE(z)},
        {"openings", at.openings, at.batch_work, CHALLENGE(batch)},
        {"nonce before batching", at.batch_work, at.folds, CHALLENGE(batch)},
        {"first fold", at.folds, at.folds + fold, CHALLENGE(betas)},
        {"last polynomial", at.last, at.query_work, offsetof(struct prv_verifier, indices),
         sizeof honest->indices},
        {"nonce before the queries", at.query_work, at.rows, offsetof(struct prv_verifier, indices),
         sizeof honest->indices}};
    for (size_t i = 0; i < sizeof ITEMS / sizeof ITEMS[0]; i++) {
        for (size_t word = ITEMS[i].from; word < ITEMS[i].to; word++) {
            *word_at(&p, word) ^= 1;
            expect_new_challenge(&p, &s, &ITEMS[i], honest);
            *word_at(&p, word) ^= 1;
        }
    }
    /* What the verifier is told must be in it as well. */
    const struct item publics = {"public values", 0, 0, CHALLENGE(gamma)};
    *word_at(&p, at.publics) = s.publics[0].v ^= 1;
    expect_new_challenge(&p, &s, &publics, honest);
    *word_at(&p, at.publics) = s.publics[0].v ^= 1;
    const struct item key = {"key", 0, 0, CHALLENGE(gamma)};
    *word_at(&p, 2) = p.program.key.id.e[0].v ^= 1;
    expect_new_challenge(&p, &s, &key, honest);
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&p.arena);
    sample_free(&s);
}

/* Poseidon2's rate holds what is drawn next. */
Test(prover_attacks, challenges_from_the_base_field_are_refused)
{
    struct prv_transcript t;
    struct prv_ext x;
    prv_transcript_init(&t, false);
    t.s[0].v = 12345;
    cr_expect_not(prv_transcript_draw_ext(&t, &x));
    t.s[9].v = 1;
    cr_expect(prv_transcript_draw_ext(&t, &x));
}

/* ---- parameters */

/* The forger's proof is made with less than the set asks for, and says otherwise. */
static void expect_too_weak(const struct prv_set *set, const struct prv_set *weak, const char *what,
                            enum prv_verdict expected)
{
    struct sample s;
    struct proven p;
    sample_walk(&s, 8, 200);
    prove_under(&p, &s, &s.machine, weak);
    struct prv_key key = p.program.key;
    key.set = set;
    enum prv_verdict verdict = verdict_of(&key, s.publics, p.proof);
    cr_expect(expected == REFUSED ? verdict != PRV_VALID : verdict == expected, "%s: %s", what,
              prv_verdict_text(verdict));
    td_mem_arena_free(&p.arena);
    sample_free(&s);
}

Test(prover_attacks, weaker_parameters_are_refused)
{
    const struct prv_set *set = prv_set_get(PRV_SET_BASE);
    struct prv_set queries = *set, bus = *set, batch = *set, query = *set;
    struct prv_set rate = *prv_set_get(PRV_SET_TEST_RECURSION);
    queries.queries = 260;
    rate.log_blowup = 1;
    bus.pow_bus = batch.pow_batch = query.pow_query = 1;
    expect_too_weak(set, &queries, "260 queries", PRV_BAD_WORD);
    expect_too_weak(prv_set_get(PRV_SET_TEST_RECURSION), &rate, "rate", REFUSED);
    expect_too_weak(set, &bus, "work for the buses", PRV_BAD_WORK);
    expect_too_weak(set, &batch, "for batching", PRV_BAD_WORK);
    expect_too_weak(set, &query, "for the queries", PRV_BAD_WORK);
}

/* Only other sets ask for work before the point and the folds. */
Test(prover_attacks, weaker_work_is_refused_everywhere)
{
    struct prv_set set = *prv_set_get(PRV_SET_BASE);
    set.pow_point = set.pow_fold = 12;
    struct prv_set point = set, fold = set;
    point.pow_point = fold.pow_fold = 1;
    expect_too_weak(&set, &point, "for the point", PRV_BAD_WORK);
    expect_too_weak(&set, &fold, "for a fold", PRV_BAD_WORK);
}

Test(prover_attacks, no_more_heights_than_the_set_allows)
{
    struct sample s;
    sample_idle(&s, true);
    struct air_chip chips[9];
    const struct prv_machine machine = {.chips = chips, .chip_count = 9};
    struct prv_key key = {.machine = &machine, .set = prv_set_get(PRV_SET_BASE)};
    struct prv_shape shape;
    for (size_t i = 0; i < 9; i++)
        chips[i] = s.chips[0];
    memset(key.fixed_log_rows, PRV_ABSENT, sizeof key.fixed_log_rows);
    cr_expect(prv_shape_init(&shape, &key, (const uint8_t[]){6, 7, 8, 9, 10, 11, 12, 13, 13}));
    cr_expect_not(prv_shape_init(&shape, &key, (const uint8_t[]){6, 7, 8, 9, 10, 11, 12, 13, 14}));
    key.set = prv_set_get(PRV_SET_FINAL);
    cr_expect(prv_shape_init(&shape, &key, (const uint8_t[]){6, 7, 8, 9, 9, 9, 9, 9, 9}));
    cr_expect_not(prv_shape_init(&shape, &key, (const uint8_t[]){6, 7, 8, 9, 10, 9, 9, 9, 9}));
    sample_free(&s);
}

/* p = 1016 * 2^21 + 1: that many values on a bus, and something said p times is as if never said.
 */
Test(prover_attacks, counts_cannot_wrap)
{
    static struct air_interaction said[1017];
    const struct air_chip chip = {.main_count = 1,
                                  .bus_count = 1,
                                  .interactions = said,
                                  .interaction_count = 1016},
                          edge = {.interactions = said, .interaction_count = 1};
    struct prv_machine machine = {.chips = &chip, .chip_count = 1};
    struct prv_key key = {.machine = &machine, .set = prv_set_get(PRV_SET_BASE)};
    struct prv_shape shape;
    memset(key.fixed_log_rows, PRV_ABSENT, sizeof key.fixed_log_rows);
    cr_expect(prv_shape_init(&shape, &key, (const uint8_t[]){21}));
    struct air_chip more = chip;
    more.interaction_count++;
    machine.chips = &more;
    cr_expect_not(prv_shape_init(&shape, &key, (const uint8_t[]){21}));
    machine.chips = &chip;
    machine.edge = &edge;
    cr_expect_not(prv_shape_init(&shape, &key, (const uint8_t[]){21}));
}

/* ---- the trace */

enum { WALK, ALLOWED_NUMBERS };
enum { ON, STEP, VALUE, ADDED, CUBE };

struct cell {
    uint32_t chip, column, row, plus;
};

/* walk's constraints hold in each, unless it is said: only the buses know. */
static const struct {
    const char *what;
    struct cell cells[5];
    enum prv_verdict expected;
} TRACES[] = {
    {"a count is off by one", {{ALLOWED_NUMBERS, 0, 7, 1}}, PRV_BAD_BALANCE},
    {"a count moves to another number",
     {{ALLOWED_NUMBERS, 0, 7, 1}, {ALLOWED_NUMBERS, 0, 8, TD_KB_P - 1}},
     PRV_BAD_BALANCE},
    {"a step is left out", {{WALK, ON, 50, TD_KB_P - 1}}, PRV_BAD_BALANCE},
    /* Row 100 is unused; a copy of the first step: value 5, nothing added. */
    {"a step is there twice",
     {{WALK, ON, 100, 1}, {WALK, VALUE, 100, 5}, {ALLOWED_NUMBERS, 0, 0, 1}},
     PRV_BAD_BALANCE},
    {"a state appears from nowhere",
     {{WALK, ON, 100, 1}, {WALK, STEP, 100, 100}, {ALLOWED_NUMBERS, 0, 0, 1}},
     PRV_BAD_BALANCE},
    {"a step counts twice", {{WALK, ON, 50, 1}}, PRV_BAD_CONSTRAINTS},
    {"a cube is wrong", {{WALK, CUBE, 50, 1}}, PRV_BAD_CONSTRAINTS},
};

Test(prover_attacks, wrong_traces_are_refused)
{
    for (size_t i = 0; i < sizeof TRACES / sizeof TRACES[0]; i++) {
        struct sample s;
        struct proven p;
        sample_walk(&s, 7, 100);
        for (size_t k = 0; k < 5 && TRACES[i].cells[k].plus != 0; k++) {
            const struct cell *cell = &TRACES[i].cells[k];
            uint32_t *at = sample_column(&s, cell->chip, cell->column) + cell->row;
            *at = td_kb_raw_add(*at, cell->plus);
        }
        prove(&p, &s, &s.machine, PRV_SET_TEST);
        enum prv_verdict verdict = verdict_of(&p.program.key, s.publics, p.proof);
        cr_expect_eq(verdict, TRACES[i].expected, "%s: %s", TRACES[i].what,
                     prv_verdict_text(verdict));
        td_mem_arena_free(&p.arena);
        sample_free(&s);
    }
}

/* ---- statement */

/* Add 64 wherever 63 was added, as a program would allow that has 64 in its table. */
static void walk_past(struct sample *s, uint32_t steps)
{
    const uint32_t cube = 64 * 64 * 64, more = cube - 63 * 63 * 63;
    uint32_t ahead = 0;
    *(uint32_t *)(uintptr_t)(s->fixed[ALLOWED_NUMBERS].columns + 63) = 64;
    for (uint32_t i = 0; i < steps; i++) {
        uint32_t *value = sample_column(s, WALK, VALUE) + i;
        *value = td_kb_raw_add(*value, ahead);
        if (sample_column(s, WALK, ADDED)[i] != 63)
            continue;
        sample_column(s, WALK, ADDED)[i] = 64;
        sample_column(s, WALK, CUBE)[i] = cube;
        ahead += more;
    }
    s->publics[2].v = td_kb_raw_add(s->publics[2].v, ahead);
}

/* Under its own name the proof is good; under that of the honest program only the tree of fixed
 * columns tells. */
Test(prover_attacks, another_program_is_not_this_one)
{
    struct sample s, other;
    struct proven honest, p;
    sample_walk(&s, 7, 100);
    sample_walk(&other, 7, 100);
    walk_past(&other, 100);
    prove(&honest, &s, &s.machine, PRV_SET_TEST);
    prove(&p, &other, &other.machine, PRV_SET_TEST);
    cr_expect_eq(verdict_of(&p.program.key, other.publics, p.proof), PRV_VALID);
    cr_expect_eq(verdict_of(&honest.program.key, other.publics, p.proof), PRV_OTHER_KEY);

    struct prv_job job = {.arena = &p.arena};
    p.program.key.id = honest.program.key.id;
    cr_assert_eq(prv_prove(&p.proof, &p.program, other.main, other.publics, &job), TD_OK);
    enum prv_verdict verdict = verdict_of(&honest.program.key, other.publics, p.proof);
    cr_expect_eq(verdict, PRV_BAD_TREE, "%s", prv_verdict_text(verdict));
    td_mem_arena_free(&p.arena);
    td_mem_arena_free(&honest.arena);
    sample_free(&other);
    sample_free(&s);
}

/* The walk's own edge, which also wants the number of steps to be 0 or 1. */
static void describe_strict_edge(struct air *air)
{
    struct air_x one = air_constant(air, 1), none = air_constant(air, 0),
                 steps = air_public(air, 1);
    air_boolean("steps", steps);
    air_say(air, 1, one, (struct air_x[]){none, air_public(air, 0)}, 2);
    air_say(air, 1, x_sub(none, one), (struct air_x[]){steps, air_public(air, 2)}, 2);
}

Test(prover_attacks, constraints_of_the_edge_bind_public_values)
{
    for (uint32_t steps = 1; steps <= 2; steps++) {
        struct sample s;
        struct proven p;
        sample_walk(&s, 6, steps);
        struct td_arena scratch;
        cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
        air_build(&s.edge, "edge", describe_strict_edge, 2, &scratch, &s.arena);
        td_mem_arena_free(&scratch);
        prv_machine_digest(&s.machine.digest, &s.machine);
        prove(&p, &s, &s.machine, PRV_SET_TEST);
        cr_expect_eq(verdict_of(&p.program.key, s.publics, p.proof),
                     steps == 1 ? PRV_VALID : PRV_BAD_CONSTRAINTS);
        td_mem_arena_free(&p.arena);
        sample_free(&s);
    }
}

/* Without the table that would say so, no public value is shown to be right.  The forger's machine
 * has the same digest, but lacks what would stop an honest prover. */
Test(prover_attacks, tables_that_bind_public_values_cannot_be_left_out)
{
    for (unsigned hops = 0; hops < 2; hops++) {
        struct sample s;
        struct proven p;
        sample_idle(&s, hops == 1);
        struct prv_machine careless = s.machine;
        struct air_chip chips[2] = {s.chips[0], s.chips[1]};
        chips[1].public_count = 0;
        careless.chips = chips;
        careless.edge = NULL;
        s.publics[0].v = 12345;
        prove(&p, &s, &careless, PRV_SET_TEST);
        struct prv_key key = p.program.key;
        key.machine = &s.machine;
        enum prv_verdict verdict = verdict_of(&key, s.publics, p.proof);
        cr_expect_eq(verdict, PRV_BAD_HEIGHTS, "hops %u: %s", hops, prv_verdict_text(verdict));
        td_mem_arena_free(&p.arena);
        sample_free(&s);
    }
}
