/* prover/circuit/verify.h: both back ends and the C verifier accept the same proofs.
 * Method: proofs of the toy machine, honest, changed word by word, and made by provers that cheat
 * in one step and are consistent in all others, so that exactly one check can catch each. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/circuit/verify.h"
#include "prover/stark/verify.h"
#include "prover/wrap/wrap.h"
#include "tests/prover/circuit/toy.h"
#include "tests/prover/hostile/hostile.h"
#include "tests/prover/mutate.h"
#include "tests/prover/wrap/rows.h"

static const uint8_t LOG_ROWS[CIRCUIT_TABLES] = {13, 9, 11};

struct fixture {
    struct toy toy;
    struct circuit_machine machine;
    struct prv_program program;
    struct prv_key key; /* that the verifiers have */
    struct td_kb publics[PRV_PUBLIC_COUNT];
    struct prv_table fixed[TOY_SHAPE_COUNT][CIRCUIT_TABLES];
    struct air_fault fault;
    void (*misstate)(struct circuit_layout *layout); /* or NULL */
};

/* A verifier has the height of the fixed table from its key. */
static void set_heights(uint8_t out[TOY_TABLES], const struct fixture *f, const uint8_t *heights)
{
    memcpy(out, heights, TOY_TABLES);
    out[TOY_PROGRAM] = f->key.fixed_log_rows[TOY_PROGRAM];
}

static enum td_error build_for(struct circuit *c, struct fixture *f, const uint8_t *shape,
                               struct td_bytes proof)
{
    const bool blank = proof.ptr == NULL;
    uint8_t heights[TOY_TABLES];
    set_heights(heights, f, shape);
    struct circuit_child child = {
        .machine = f->key.machine, .set = f->key.set, .log_rows = heights, .proof = proof};
    cr_assert(circuit_init(c, LOG_ROWS, &f->toy.arena));
    c->blank = blank;
    if (!blank && f->key.tape != NULL)
        c->tape = *f->key.tape;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        child.fixed_root[i] = circuit_base(c, (struct td_kb){blank ? 0 : f->key.fixed_root.w[i]});
    for (uint32_t i = 0; i < PRV_PUBLIC_COUNT; i++)
        child.publics[i] = circuit_base(c, (struct td_kb){blank ? 0 : f->publics[i].v});
    circuit_key_id(c, &child);
    if (child.set->widths != NULL) {
        struct circuit_layout layout;
        circuit_layout_of(&layout, &child);
        if (f->misstate != NULL)
            f->misstate(&layout);
        circuit_verify_packed(c, &child, &layout, &f->toy.arena);
    } else {
        circuit_verify(c, &child, &f->toy.arena);
    }
    circuit_publish(c, child.key_id);
    return circuit_close(c);
}

static void build(struct circuit *c, struct fixture *f, uint32_t shape, struct td_bytes proof)
{
    cr_assert_eq(build_for(c, f, TOY_SHAPES[shape], proof), TD_OK);
}

/* Fixed columns come from circuits without values. */
static void set_fixed(struct prv_table out[CIRCUIT_TABLES], struct fixture *f, const uint8_t *shape)
{
    struct circuit c;
    cr_assert_eq(build_for(&c, f, shape, (struct td_bytes){0}), TD_OK);
    cr_assert(circuit_tables_new(out, LOG_ROWS, PRV_FIXED, &f->toy.arena));
    cr_assert(circuit_fixed(out, &c, &f->toy.arena));
}

static void fixture_init(struct fixture *f, enum prv_set_id id)
{
    struct td_arena scratch;
    f->misstate = NULL;
    toy_init(&f->toy);
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    circuit_machine_init(&f->machine, &scratch, &f->toy.arena);
    td_mem_arena_free(&scratch);
    for (uint32_t i = 0; i < PRV_PUBLIC_COUNT; i++)
        f->publics[i].v = i == PRV_PUBLIC_HALTED ? 0 : 100 + i;
    toy_program(&f->program, &f->toy, prv_set_get(id), 1);
    f->key = f->program.key;
    for (uint32_t shape = 0; shape < TOY_SHAPE_COUNT && f->key.set->hash != PRV_HASH_FR; shape++)
        set_fixed(f->fixed[shape], f, TOY_SHAPES[shape]);
}

static bool holds(struct fixture *f, uint32_t shape, struct td_bytes proof)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    bool good;
    f->fault.text[0] = '\0';
    if (f->key.set->hash == PRV_HASH_FR) {
        const struct plonk_builder b = rows_of_wrap(&f->key, TOY_SHAPES[shape], f->publics,
                                                    f->publics, proof, NULL, &f->toy.arena);
        good = rows_broken(&b) == 0;
    } else {
        struct circuit c;
        build(&c, f, shape, proof);
        good = toy_holds(&f->machine, &c, f->fixed[shape], &f->toy.arena, &f->fault);
    }
    td_arena_rewind(&f->toy.arena, mark);
    return good;
}

static enum prv_verdict verdict_of(struct fixture *f, struct td_bytes proof)
{
    return prv_verify(&f->key, f->publics, proof, &f->toy.arena);
}

static void expect_verdict(struct fixture *f, uint32_t shape, struct td_bytes proof,
                           enum prv_verdict verdict)
{
    const enum prv_verdict got = verdict_of(f, proof);
    cr_expect_eq(got, verdict, "%s, not %s", prv_verdict_text(got), prv_verdict_text(verdict));
    cr_expect_eq(holds(f, shape, proof), verdict == PRV_VALID, "%s: %s", prv_verdict_text(verdict),
                 f->fault.text);
}

static struct td_bytes prove(struct fixture *f, uint32_t shape, enum toy_fault fault)
{
    return toy_prove(&f->toy, &f->program, shape, f->publics, fault);
}

static void accepts_each_shape_under_its_key_and_public_values(enum prv_set_id id)
{
    struct fixture f;
    struct prv_program other;
    fixture_init(&f, id);
    toy_program(&other, &f.toy, f.key.set, 2);
    for (uint32_t shape = 0; shape < TOY_SHAPE_COUNT; shape++) {
        struct td_bytes proof = prove(&f, shape, TOY_HONEST);
        expect_verdict(&f, shape, proof, PRV_VALID);
        cr_expect(circuit_proof_has_shape(proof, &f.toy.machine, TOY_SHAPES[shape]));
        cr_expect_not(circuit_proof_has_shape(proof, &f.toy.machine, TOY_SHAPES[1 - shape]));
        cr_expect_eq(holds(&f, 1 - shape, proof), id == PRV_SET_TEST_PACKED);

        f.publics[PRV_PUBLIC_COUNT - 1].v++;
        expect_verdict(&f, shape, proof, PRV_OTHER_PUBLIC);
        f.publics[PRV_PUBLIC_COUNT - 1].v--;
        f.key = other.key;
        expect_verdict(&f, shape, proof, PRV_OTHER_KEY);
        /* Another program's tables under this one's id. */
        f.key = f.program.key;
        struct prv_program disguised = other;
        disguised.key.id = f.key.id;
        expect_verdict(&f, shape, toy_prove(&f.toy, &disguised, shape, f.publics, TOY_HONEST),
                       PRV_BAD_TREE);
    }
    toy_free(&f.toy);
}

/* The whole tape is used, and one that is cut short does no harm. */
static void takes_its_hashes_from_a_tape(enum prv_set_id id)
{
    struct fixture f;
    fixture_init(&f, id);
    for (uint32_t shape = 0; shape < TOY_SHAPE_COUNT; shape++) {
        const struct td_bytes proof = prove(&f, shape, TOY_HONEST);
        struct prv_tape tape = prv_tape_new(PRV_TAPE_BYTES);
        struct circuit c;
        f.key.tape = &tape;
        expect_verdict(&f, shape, proof, PRV_VALID);
        build(&c, &f, shape, proof);
        cr_expect(tape.count > 0 && c.tape.count == 0, "%zu of %zu", c.tape.count, tape.count);

        tape.words[tape.count - 1].v ^= 1;
        cr_expect_not(holds(&f, shape, proof), "the last query's last root");
        for (const size_t all = tape.count; tape.cap > 0;) {
            tape = (struct prv_tape){.words = tape.words,
                                     .cap = (tape.cap < all ? tape.cap : all) * 2 / 3};
            expect_verdict(&f, shape, proof, PRV_VALID);
        }
        tape.cap = PRV_TAPE_BYTES / sizeof *tape.words;
        cr_expect_neq(verdict_of(&f, td_bytes_of(proof.ptr, proof.len - 4)), PRV_VALID);
        cr_expect_eq(tape.count, 0);
        prv_tape_free(&tape);
    }
    toy_free(&f.toy);
}

Test(prover_circuit_verify, takes_its_hashes_from_a_tape)
{
    takes_its_hashes_from_a_tape(PRV_SET_TEST);
    takes_its_hashes_from_a_tape(PRV_SET_TEST_PACKED);
}

/* Either of the edge's multiplicities may be zero. */
static void accepts_a_halt(enum prv_set_id id)
{
    struct fixture f;
    fixture_init(&f, id);
    f.publics[PRV_PUBLIC_HALTED].v = 1;
    f.publics[PRV_PUBLIC_TS_OUT].v = 0;
    expect_verdict(&f, 0, prove(&f, 0, TOY_HONEST), PRV_VALID);
    toy_free(&f.toy);
}

/* The circuit has key, public values and heights from elsewhere, and reads no byte behind the end.
 */
static void agrees_on_changed_proofs(enum prv_set_id id)
{
    const uint32_t changes = id == PRV_SET_TEST_OUTER ? 40 : 100, mutants = 2 * changes / 5;
    const size_t header = (size_t)4 * (2 + TD_P2_DIGEST + 1 + PRV_PUBLIC_COUNT + TOY_TABLES);
    uint32_t random = 1, refused = 0;
    struct fixture f;
    fixture_init(&f, id);
    const struct td_bytes proof = prove(&f, 1, TOY_HONEST),
                          other = prove(&f, 1, TOY_BREAKS_BALANCE);
    const size_t room = 2 * proof.len + 1024, words = (proof.len - header) / 4;
    uint8_t *changed = td_arena_get(&f.toy.arena, room, 4);

    for (uint32_t i = 0; i < changes + mutants; i++) {
        size_t len = proof.len;
        uint16_t draws[4];
        for (uint32_t k = 0; k < 4; k++)
            draws[k] = (uint16_t)((random = random * 1664525u + 1013904223u) >> 16);
        memcpy(changed, proof.ptr, len);
        if (i < changes) {
            changed[header + 4 * (words * i / changes + i % 5)] ^= 1;
        } else {
            const struct edit edit = {(uint8_t)i, (uint8_t)(draws[0] % 12), draws[1], draws[2],
                                      draws[3]};
            len = mutate(changed, room, proof, other, &edit, 1);
            memcpy(changed, proof.ptr, header);
        }
        const struct td_bytes mutant = td_bytes_of(changed, len < proof.len ? len : proof.len);
        const enum prv_verdict verdict = verdict_of(&f, mutant);
        cr_expect_eq(holds(&f, 1, mutant), verdict == PRV_VALID, "mutant %u: %s", i,
                     prv_verdict_text(verdict));
        refused += verdict != PRV_VALID;
    }
    cr_expect_gt(refused, changes + mutants / 2);
    toy_free(&f.toy);
}

Test(prover_circuit_verify, as_a_circuit)
{
    accepts_each_shape_under_its_key_and_public_values(PRV_SET_TEST);
    accepts_a_halt(PRV_SET_TEST);
    agrees_on_changed_proofs(PRV_SET_TEST);
}

Test(prover_circuit_verify, as_a_wrap)
{
    accepts_each_shape_under_its_key_and_public_values(PRV_SET_TEST_OUTER);
    accepts_a_halt(PRV_SET_TEST_OUTER);
    agrees_on_changed_proofs(PRV_SET_TEST_OUTER);
}

/* ---- packed proofs */

Test(prover_circuit_verify, packed)
{
    accepts_each_shape_under_its_key_and_public_values(PRV_SET_TEST_PACKED);
    accepts_a_halt(PRV_SET_TEST_PACKED);
    agrees_on_changed_proofs(PRV_SET_TEST_PACKED);
}

static bool commit_lean(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root)
{
    ((struct prv_cpu *)p->self)->keeps_extension = false;
    return PRV_CPU_STAGES.commit(p, tree, root);
}

Test(prover_circuit_verify, one_circuit_takes_any_heights_and_little_memory_gives_the_same_proof)
{
    struct prv_stages lean = PRV_CPU_STAGES;
    struct td_rng rng;
    struct fixture f;
    lean.commit = commit_lean;
    fixture_init(&f, PRV_SET_TEST_PACKED);
    td_rng_init(&rng, 1);
    for (uint32_t done = 0; done < 24;) {
        uint8_t heights[TOY_TABLES] = {TOY_SHAPES[0][TOY_PROGRAM]};
        struct prv_shape shape;
        for (uint32_t t = TOY_ECHO; t < TOY_TABLES; t++) {
            const bool absent = t != TOY_SQUARES + 1 && td_rng_below(&rng, 4) == 0;
            heights[t] = (uint8_t)(absent ? PRV_ABSENT : PRV_LOG_ROWS_MIN + td_rng_below(&rng, 8));
        }
        if (!prv_shape_init(&shape, &f.key, heights))
            continue;
        const struct td_bytes proof =
            toy_prove_by(&PRV_CPU_STAGES, &f.toy, &f.program, heights, f.publics, TOY_HONEST);
        expect_verdict(&f, 0, proof, PRV_VALID);
        cr_expect(td_bytes_eq(
            proof, toy_prove_by(&lean, &f.toy, &f.program, heights, f.publics, TOY_HONEST)));
        done++;
    }
    toy_free(&f.toy);
}

static enum cheat {
    OPENING,
    SWAPPED,
    ABSENT_OPENING,
    ABSENT_SUM,
    VALUES,
    WRONG_Q,
    BEYOND,
    UNUSED,
    CHEATS
} cheat;

static const struct prv_block *block_of(const struct prv_prover *p, uint32_t chip,
                                        enum prv_tree tree)
{
    const struct prv_block *b = p->packed.blocks;
    while (b->chip != chip || b->tree != tree)
        b++;
    return b;
}

static bool commit_cheating(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root)
{
    struct prv_commitment *c = &((struct prv_cpu *)p->self)->trees[tree];
    cr_assert(PRV_CPU_STAGES.commit(p, tree, root));
    if (cheat == ABSENT_SUM && tree == PRV_BUS) /* cancels TOY_BREAKS_BALANCE */
        p->sums[TOY_TABLES - 1] = prv_ext_inv(prv_ext_sub(prv_ext_of_u32(TOY_BUS), p->bus_base));
    if (cheat == UNUSED && tree == PRV_MAIN) {
        memmove(c->packed.columns + 1, c->packed.columns,
                c->packed.used++ * sizeof *c->packed.columns);
        p->shape.packed[tree]++;
        cr_assert(prv_commit(c, p->job));
        *root = c->nodes[1];
    }
    return true;
}

/* No constraint reads these openings. */
static bool open_cheating(struct prv_prover *p)
{
    cr_assert(prv_open(p));
    struct prv_ext *at =
        p->opened + 1 +
        block_of(p, cheat == ABSENT_OPENING ? TOY_SQUARES : TOY_WIDE, PRV_MAIN)->openings[1];
    const struct prv_ext first = at[0];
    if (cheat == OPENING || cheat == ABSENT_OPENING)
        at[0] = prv_ext_add(first, prv_ext_of_u32(1));
    if (cheat == SWAPPED) {
        at[0] = at[1];
        at[1] = first;
    }
    return true;
}

/* values[0] + x values[1] stays. */
static void tilt(struct prv_ext *values, struct prv_ext x, uint32_t by)
{
    values[0] = prv_ext_add(values[0], prv_ext_scale(x, (struct td_kb){by}));
    values[1] = prv_ext_sub(values[1], prv_ext_of_u32(by));
}

/* Each keeps the equation of Q.  BEYOND keeps FRI's sum too, if values beyond a block count. */
static void tilt_values(const struct prv_prover *p, uint32_t by)
{
    const struct prv_block *low = block_of(p, TOY_WIDE, PRV_QUOTIENT);
    if (cheat == VALUES || cheat == BEYOND)
        tilt(p->packed.values + block_of(p, TOY_SQUARES, PRV_QUOTIENT)->value, p->packed.b, by);
    if (cheat == BEYOND)
        tilt(p->packed.values + low->value + low->count, p->packed.b, TD_KB_P - by);
    if (cheat == WRONG_Q)
        tilt(p->packed.values + p->shape.values, (struct prv_ext){{{0}, {1}}}, by);
}

static bool open_packed_cheating(struct prv_prover *p)
{
    cr_assert(prv_open_packed(p));
    tilt_values(p, 1);
    return true;
}

static bool deep_honestly(struct prv_prover *p)
{
    tilt_values(p, TD_KB_P - 1);
    return PRV_CPU_STAGES.deep(p);
}

static void read_an_unused_column(struct circuit_layout *layout)
{
    layout->omitted[PRV_MAIN]--;
}

Test(prover_circuit_verify, each_check_of_packing_catches_its_cheat)
{
    static const enum prv_verdict VERDICTS[CHEATS] = {
        PRV_BAD_PACKING, PRV_BAD_PACKING, PRV_BAD_PACKING, PRV_BAD_BALANCE,
        PRV_BAD_FOLD,    PRV_BAD_FOLD,    PRV_BAD_PACKING, PRV_BAD_TREE};
    struct prv_stages stages = PRV_CPU_STAGES;
    struct fixture f;
    stages.commit = commit_cheating;
    stages.open = open_cheating;
    stages.open_packed = open_packed_cheating;
    stages.deep = deep_honestly;
    fixture_init(&f, PRV_SET_TEST_PACKED);
    for (cheat = 0; cheat < CHEATS; cheat++) {
        f.misstate = cheat == UNUSED ? read_an_unused_column : NULL;
        expect_verdict(&f, 0,
                       toy_prove_by(&stages, &f.toy, &f.program, TOY_SHAPES[cheat >= VALUES],
                                    f.publics,
                                    cheat == ABSENT_SUM ? TOY_BREAKS_BALANCE : TOY_HONEST),
                       VERDICTS[cheat]);
    }
    toy_free(&f.toy);
}

Test(prover_circuit_verify, a_packed_proof_has_the_tables_that_its_key_demands)
{
    struct fixture f;
    fixture_init(&f, PRV_SET_TEST_PACKED);
    struct td_bytes proof = prove(&f, 0, TOY_HONEST);
    f.toy.chips[TOY_SQUARES].public_count = 1;
    for (uint32_t fixed = 0; fixed < 2; fixed++) {
        struct circuit c;
        cr_expect_eq(verdict_of(&f, proof), PRV_BAD_HEIGHTS);
        build(&c, &f, 1, proof);
        cr_expect_not(toy_holds(&f.machine, &c, NULL, &f.toy.arena, &f.fault), "%u", fixed);
        f.key.fixed_log_rows[TOY_PROGRAM]++;
        prv_key_seal(&f.key);
        f.program.key.id = f.key.id;
        f.toy.chips[TOY_SQUARES].public_count = 0;
        proof = prove(&f, 0, TOY_HONEST);
    }
    toy_free(&f.toy);
}

static void set_two_flags(struct circuit_layout *layout)
{
    layout->flags[TOY_WIDE][0].v = 1;
}

static void blend_flags(struct circuit_layout *layout)
{
    layout->flags[TOY_WIDE][0].v = layout->flags[TOY_WIDE][2].v = TD_KB_P - 1;
    layout->flags[TOY_WIDE][1].v = 2;
}

/* No prover is consistent with such heights, so these tests look for the rows that refuse them:
 * flags that are none, or bits that must be 0. */
static uint32_t broken_rows(struct fixture *f, struct td_bytes proof, bool flags)
{
    struct circuit c;
    uint32_t count = 0;
    build(&c, f, 0, proof);
    for (uint32_t i = 0; i < c.counts[CIRCUIT_RELATION]; i++) {
        const uint32_t *w = c.relations[i].wires, a = c.values[w[0]].c[0].v;
        count += flags ? w[1] == w[0] && w[3] == w[0] && a > 1
                       : w[1] == c.one && w[3] == c.zero && a == 1;
    }
    return count;
}

Test(prover_circuit_verify, heights_are_one_flag_each_fit_the_trees_and_precede_the_roots)
{
    struct fixture f;
    fixture_init(&f, PRV_SET_TEST_PACKED);
    const struct td_bytes proof = prove(&f, 1, TOY_HONEST);
    uint8_t *heights = (uint8_t *)proof.ptr + (size_t)4 * (2 + TD_P2_DIGEST + 1 + PRV_PUBLIC_COUNT);
    f.misstate = set_two_flags;
    cr_expect_eq(broken_rows(&f, proof, true), 1);
    f.misstate = blend_flags;
    cr_expect_eq(broken_rows(&f, proof, true), 3);
    f.misstate = NULL;
    heights[(size_t)4 * TOY_WIDE]++;
    cr_expect(verdict_of(&f, proof) != PRV_VALID && !holds(&f, 0, proof));
    cr_expect_lt(broken_rows(&f, proof, false), 8, "at most the proofs of work");
    for (size_t t = TOY_SQUARES; t < TOY_TABLES; t++)
        heights[4 * t] = f.key.set->log_rows_max;
    expect_verdict(&f, 0, proof, PRV_BAD_HEIGHTS);
    cr_expect_geq(broken_rows(&f, proof, false), 18, "the high bits of p less a little");
    toy_free(&f.toy);
}

/* ---- each equality has a forgery (tests/prover/hostile) */

/* Set in the suite checked-long: all lies, and all heights of set J itself. */
static bool is_thorough(void)
{
    return getenv("TD_THOROUGH") != NULL;
}

/* A key that refuses the heights may leave no verifier to build. */
static bool has_verifier(enum td_error error, const struct hostile_proof *p)
{
    cr_assert(error == TD_OK || (error == TD_E_RANGE && p->verdict == PRV_BAD_HEIGHTS), "%s",
              p->name);
    return error == TD_OK;
}

static bool wrap_accepts(struct fixture *f, const struct hostile_proof *p)
{
    uint8_t heights[TOY_TABLES];
    set_heights(heights, f, p->heights);
    const struct plonk_builder b =
        rows_of_wrap(&f->key, heights, f->publics, f->publics, p->bytes, NULL, &f->toy.arena);
    return has_verifier(b.error, p) && rows_broken(&b) == 0;
}

static bool circuit_accepts(struct fixture *f, const struct hostile_proof *p)
{
    /* The verifier of packed proofs is built for a shape that is not theirs. */
    const uint8_t *shape = f->key.set->widths != NULL ? TOY_SHAPES[1] : p->heights;
    const bool other_key = p->verdict == PRV_BAD_HEIGHTS;
    struct circuit c;
    if (p->verdict == PRV_VALID)
        set_fixed(f->fixed[0], f, shape);
    return has_verifier(build_for(&c, f, shape, p->bytes), p) &&
           toy_holds(&f->machine, &c, other_key ? NULL : f->fixed[0], &f->toy.arena, &f->fault);
}

static void expect_native_verdict(void *self, const struct hostile_proof *p)
{
    struct fixture *f = self;
    f->key = p->key;
    memcpy(f->publics, p->publics, sizeof f->publics);
    const bool accepted =
        p->key.set->hash == PRV_HASH_FR ? wrap_accepts(f, p) : circuit_accepts(f, p);
    cr_expect_eq(accepted, p->verdict == PRV_VALID, "set %s: %s", p->key.set->name, p->name);
}

static struct hostile_job job_of(struct fixture *f, const struct prv_set *set,
                                 const uint8_t *heights)
{
    return (struct hostile_job){.toy = &f->toy,
                                .set = set,
                                .heights = heights,
                                .every_lie = is_thorough(),
                                .visit = expect_native_verdict,
                                .self = f};
}

static void refuses_each_forgery(enum prv_set_id id)
{
    struct fixture f;
    fixture_init(&f, id);
    struct hostile_job job = job_of(&f, prv_set_get(id), HOSTILE_HEIGHTS);
    const char *objection = hostile_visit(&job);
    cr_expect_null(objection, "%s", objection);
    toy_free(&f.toy);
}

Test(prover_hostile, set_b)
{
    refuses_each_forgery(PRV_SET_TEST);
}

Test(prover_hostile, set_s)
{
    refuses_each_forgery(PRV_SET_TEST_RECURSION);
}

Test(prover_hostile, set_j)
{
    refuses_each_forgery(PRV_SET_TEST_PACKED);
}

Test(prover_hostile, set_o)
{
    refuses_each_forgery(PRV_SET_TEST_OUTER);
}

/* Whoever fills a circuit may also leave a false path halfway, and go on with the true one's
 * hashes. Where a lower height's rows are hashed in, only the number of a digest ties the two
 * halves. */
Test(prover_hostile, a_path_cannot_be_spliced)
{
    struct hostile_proof honest, forged;
    struct circuit spliced, astray;
    struct fixture f;
    uint32_t splices = 0;

    fixture_init(&f, PRV_SET_TEST);
    lie_prove(&honest, &f.toy, &f.program, HOSTILE_HEIGHTS, (struct lie){LIE_NONE, 0, 0});
    lie_prove(&forged, &f.toy, &f.program, HOSTILE_HEIGHTS, (struct lie){LIE_SIBLING, PRV_MAIN, 0});
    cr_assert_eq(build_for(&spliced, &f, HOSTILE_HEIGHTS, honest.bytes), TD_OK);
    cr_assert_eq(build_for(&astray, &f, HOSTILE_HEIGHTS, forged.bytes), TD_OK);
    cr_assert(toy_holds(&f.machine, &spliced, NULL, &f.toy.arena, &f.fault), "%s", f.fault.text);
    for (uint32_t i = 0; i < spliced.counts[CIRCUIT_HASH]; i++) {
        struct circuit_hash *row = &spliced.hashes[i];
        if (memcmp(row->state, astray.hashes[i].state, sizeof row->state) == 0 &&
            memcmp(row->before, astray.hashes[i].before, sizeof row->before) == 0)
            continue;
        *row = astray.hashes[i];
        cr_expect_not(toy_holds(&f.machine, &spliced, NULL, &f.toy.arena, &f.fault),
                      "behind row %u", i);
        splices++;
    }
    cr_expect_gt(splices, HOSTILE_HEIGHTS[TOY_SQUARES], "one for each level at least");
    toy_free(&f.toy);
}

#define PADDING 77777u

static uint32_t padded; /* values in the last proof */

static bool open_padded(struct prv_prover *p)
{
    cr_assert(prv_open_packed(p));
    padded = 0;
    for (uint32_t i = 0; i < p->packed.block_count; i++) {
        const struct prv_block *b = &p->packed.blocks[i];
        for (uint32_t j = b->count; j < b->width; j++, padded++)
            p->packed.values[b->value + j] = prv_ext_of_u32(PADDING);
    }
    return true;
}

/* The circuit weighs padding in Q's equation and in FRI, where the native verifier skips it.  So a
 * proof that only this check refuses there breaks more rows here.  Look for the check's own. */
static void expect_a_row_for_each_padding(struct fixture *f, const struct prv_set *set,
                                          const uint8_t *heights)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    struct prv_stages stages = PRV_CPU_STAGES;
    struct circuit c;
    uint32_t rows = 0;

    stages.open_packed = open_padded;
    toy_program(&f->program, &f->toy, set, 1);
    f->key = f->program.key;
    build(&c, f, 1, toy_prove_by(&stages, &f->toy, &f->program, heights, f->publics, TOY_HONEST));
    for (uint32_t i = 0; i < c.counts[CIRCUIT_RELATION]; i++) {
        const uint32_t *w = c.relations[i].wires;
        rows += c.values[w[0]].c[0].v == 1 && c.values[w[1]].c[0].v == PADDING && w[3] == c.zero;
    }
    cr_expect_eq(rows, padded, "height %u: %u rows for %u values", heights[TOY_WIDE], rows, padded);
    td_arena_rewind(&f->toy.arena, mark);
}

/* The wide table reads all three selectors, and has more columns than most options pack into one.
 */
Test(prover_hostile, every_height_option)
{
    struct fixture f;
    struct prv_set set = *prv_set_get(PRV_SET_TEST_PACKED);
    uint8_t heights[TOY_TABLES];

    fixture_init(&f, PRV_SET_TEST_PACKED);
    if (is_thorough()) {
        set.log_rows_max = prv_set_get(PRV_SET_PACKED)->log_rows_max;
        set.heights = prv_set_get(PRV_SET_PACKED)->heights;
    }
    memcpy(heights, HOSTILE_HEIGHTS, sizeof heights);
    for (uint8_t log = PRV_LOG_ROWS_MIN; log <= set.log_rows_max + 1; log++) {
        heights[TOY_WIDE] = log <= set.log_rows_max ? log : PRV_ABSENT;
        struct hostile_job job = job_of(&f, &set, heights);
        job.every_lie = false;
        const char *objection = hostile_visit_table(&job, TOY_WIDE);
        cr_expect_null(objection, "height %u: %s", heights[TOY_WIDE], objection);
        expect_a_row_for_each_padding(&f, &set, heights);
    }
    toy_free(&f.toy);
}

/* ---- the wrap */

/* Adds to all copies of a cell; returns what their rows, and those before them, then break. */
static uint32_t shift_cell(const struct plonk_builder *b, uint32_t first, blst_fr by)
{
    uint32_t at = first, broken = 0;
    do {
        blst_fr *value = &b->table.columns[PLONK_W0 + at % PLONK_WIRES][at / PLONK_WIRES];
        *value = fr_add(*value, by);
    } while ((at = b->copies[at]) != first);
    do {
        const uint32_t row = at / PLONK_WIRES;
        broken = rows_broken_at(b, row) | (row > 0 ? rows_broken_at(b, row - 1) : 0);
    } while (broken == 0 && (at = b->copies[at]) != first);
    return broken;
}

Test(prover_circuit_verify, a_wrap_has_no_free_cell)
{
    struct fixture f;
    uint32_t tried = 0, supplied = 0;
    fixture_init(&f, PRV_SET_TEST_OUTER);
    const struct plonk_builder b = rows_of_wrap(&f.key, TOY_SHAPES[0], f.publics, f.publics,
                                                prove(&f, 0, TOY_HONEST), &supplied, &f.toy.arena);
    const uint32_t chosen = rows_free_cells(&b, &f.toy.arena);
    cr_expect_eq(chosen, supplied, "%u, not %u", chosen, supplied);
    for (uint32_t at = 0; at < b.row * PLONK_WIRES; at++) {
        const uint32_t wire = at % PLONK_WIRES, row = at / PLONK_WIRES;
        const bool unused = b.copies[at] == at &&
                            fr_eq(b.table.columns[PLONK_W0 + wire][row], FR_ZERO) &&
                            fr_eq(b.table.columns[PLONK_Q0 + wire][row], FR_ZERO);
        if (unused || b.copies[at] < at) /* each cycle of copies rises once */
            continue;
        if (shift_cell(&b, at, FR_ONE) == 0 || shift_cell(&b, at, fr_neg(FR_ONE)) != 0)
            cr_assert_fail("wire %u of row %u", wire, row);
        tried++;
    }
    cr_expect_gt(tried, b.row);
    toy_free(&f.toy);
}

/* The wrap's key must differ wherever the proof's does, or the prover could choose that. */
Test(prover_circuit_verify, a_wrap_binds_its_statement_and_key)
{
    enum { HONEST = TD_P2_DIGEST, OTHER_ROOT, OTHER_ID };
    struct fixture f;
    uint64_t honest = 0;
    fixture_init(&f, PRV_SET_TEST_OUTER);
    const struct td_bytes proof = prove(&f, 0, TOY_HONEST);
    const struct td_arena_mark mark = td_arena_mark(&f.toy.arena);
    for (uint32_t change = 0; change <= OTHER_ID; change++) {
        struct td_kb statement[TD_P2_DIGEST];
        struct prv_key key = f.key;
        for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
            statement[i].v = f.publics[i].v + (i == change);
        key.fixed_root.w[0] ^= change == OTHER_ROOT;
        key.id.e[0].v ^= change == OTHER_ID;
        const struct plonk_builder b =
            rows_of_wrap(&key, TOY_SHAPES[0], f.publics, statement, proof, NULL, &f.toy.arena);
        cr_expect_eq(rows_broken(&b) == 0, change == HONEST, "change %u", change);
        if (change == HONEST)
            honest = wrap_checksum(&b.table);
        cr_expect(change <= HONEST || wrap_checksum(&b.table) != honest, "change %u", change);
        td_arena_rewind(&f.toy.arena, mark);
    }
    toy_free(&f.toy);
}
