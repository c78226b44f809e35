/* prover/circuit: a proof's verifier as tables.
 * Method: a small run's proof is checked by a circuit; its tables must satisfy the trace checker
 * when the proof is valid and not when any word of it is changed.  Then a circuit of a few dozen
 * rows that has every kind of row: no cell of it may be changed, but for those that nothing reads.
 */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/circuit/verify.h"
#include "prover/stark/verify.h"
#include "tests/prover/child.h"

#define ROOM ((size_t)4 << 30) /* address space */
#define CHANGES 48u

struct fixture {
    struct circuit_machine machine;
    struct td_arena arena, scratch;
};

static void fixture_init(struct fixture *f)
{
    cr_assert_eq(td_mem_arena_new(&f->arena, ROOM), TD_OK);
    cr_assert_eq(td_mem_arena_new(&f->scratch, ROOM), TD_OK);
    circuit_machine_init(&f->machine, &f->scratch, &f->arena);
}

static void fixture_free(struct fixture *f)
{
    td_mem_arena_free(&f->arena);
    td_mem_arena_free(&f->scratch);
}

static void publics_of(const struct circuit *c, struct td_kb publics[CIRCUIT_PUBLICS])
{
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        publics[i] = circuit_value(c, CIRCUIT_PUBLIC + i / PRV_EXT_DEGREE).c[i % PRV_EXT_DEGREE];
}

/* ---- a whole verifier */

/* Do the tables of this proof's circuit hold?  Its fixed columns are the circuit's own. */
static bool holds(struct fixture *f, const struct child *child, const struct prv_final *final,
                  struct td_bytes proof, struct air_fault *fault)
{
    struct td_arena_mark mark = td_arena_mark(&f->arena);
    struct td_kb publics[CIRCUIT_PUBLICS];
    struct prv_table main[CIRCUIT_TABLES];
    struct circuit c;
    cr_assert(circuit_init(&c, &f->arena));
    cr_assert(checker_run(&c, &child->program.key, child->log_rows, child->run.trace.publics, proof,
                          &f->arena));
    cr_assert_eq(circuit_main(main, &c, &f->arena), TD_OK);
    publics_of(&c, publics);
    bool good =
        air_trace_check(&f->machine.machine, final->fixed, main, publics, &f->scratch, fault);
    td_arena_rewind(&f->arena, mark);
    return good;
}

static void expect_final_proof(const struct child *child, const struct prv_final *final)
{
    struct td_kb publics[CIRCUIT_PUBLICS];
    struct prv_program program;
    struct td_arena arena, scratch;
    struct td_bytes proof;
    cr_assert_eq(td_mem_arena_new(&arena, ROOM), TD_OK);
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    struct prv_job job = {.arena = &arena};
    cr_assert_eq(prv_program_init(&program, &final->machine.machine,
                                  prv_set_get(PRV_SET_TEST_FINAL), final->fixed, &job),
                 TD_OK);
    cr_assert_eq(prv_final_prove(&proof, publics, final, &program, child->run.trace.publics,
                                 child->proof, &job),
                 TD_OK);
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        cr_expect_eq(publics[i].v, child->run.trace.output[i] % TD_KB_P, "word %u", i);
    cr_expect_eq(prv_verify(&program.key, publics, proof, &scratch), PRV_VALID);
    publics[8] = td_kb_add(publics[8], (struct td_kb){1});
    cr_expect_eq(prv_verify(&program.key, publics, proof, &scratch), PRV_OTHER_PUBLIC);
    td_mem_arena_free(&arena);
    td_mem_arena_free(&scratch);
}

/* One bit of a word, from behind the header to the end. */
static void expect_changes_to_break(struct fixture *f, const struct child *child,
                                    const struct prv_final *final)
{
    const size_t words = child->proof.len / 4, header = 2 + 9 + 1 + 18 + PRV_TABLE_COUNT;
    uint8_t *changed = malloc(child->proof.len);
    struct air_fault fault;
    for (uint32_t i = 0; i < CHANGES; i++) {
        /* Half of them among what is said before the queries, which is a tenth. */
        size_t span = i % 2 == 0 ? words - header : (words - header) / 10;
        size_t at = 4 * (header + (size_t)i * span / CHANGES + i % 5);
        memcpy(changed, child->proof.ptr, child->proof.len);
        changed[at] ^= 1;
        cr_expect_not(holds(f, child, final, td_bytes_of(changed, child->proof.len), &fault),
                      "word %zu", at / 4);
    }
    free(changed);
}

Test(prover_circuit, checks_a_proof_and_every_word_of_it)
{
    struct fixture f;
    struct child child;
    struct prv_final final;
    struct air_fault fault = {""};
    fixture_init(&f);
    child_init(&child, getenv("TD_GUEST_HELLO"));
    struct prv_job job = {.arena = &f.arena};
    cr_assert_eq(prv_final_init(&final, &child.program.key, child.log_rows, &job), TD_OK);
    cr_assert(holds(&f, &child, &final, child.proof, &fault), "%s", fault.text);
    expect_changes_to_break(&f, &child, &final);
    expect_final_proof(&child, &final);
    child_free(&child);
    fixture_free(&f);
}

/* ---- every cell */

static void make_hashes(struct circuit *c, const uint32_t wires[CIRCUIT_SEATS])
{
    struct td_kb node[TD_P2_DIGEST], sibling[TD_P2_DIGEST] = {{7}, {8}, {9}};
    uint32_t parts[PRV_EXT_DEGREE], root = circuit_digest(c), inner = circuit_digest(c);
    circuit_absorb(c, wires, false, TD_P2_ROW_LEAF, 30, root);
    circuit_absorb(c, wires, true, 0, 5, 0);
    uint32_t drawn = circuit_drawn(c);
    for (uint32_t i = 0; i < CIRCUIT_SEATS; i++)
        circuit_split(c, drawn + i, parts);
    circuit_climb(c, c->one, sibling);
    circuit_climb(c, c->zero, sibling);
    memcpy(node, c->last, sizeof node);
    circuit_is_digest(c, inner);
    circuit_hash_row(c, TD_P2_ROW_LEAF, wires, 15);
    circuit_join_right(c, inner, node);
    /* A digest that two rows end in. */
    uint32_t end = circuit_digest(c);
    circuit_is_digest(c, end);
    circuit_hash_row(c, TD_P2_ROW_LEAF, wires, 15);
    circuit_join_right(c, inner, node);
    circuit_is_digest(c, end);
    (void)root;
}

static void make_small(struct circuit *c)
{
    uint32_t words[2 * PRV_EXT_DEGREE], bits[CIRCUIT_BITS];
    c->values[CIRCUIT_PUBLIC] = (struct prv_ext){{{1}, {2}, {3}, {4}, {TD_KB_P - 1}}};
    c->values[CIRCUIT_PUBLIC + 1] = (struct prv_ext){{{6}, {7}, {8}, {9}}};
    circuit_split(c, CIRCUIT_PUBLIC, words);
    circuit_split(c, CIRCUIT_PUBLIC + 1, words + PRV_EXT_DEGREE);
    circuit_bits(c, words[4], bits);
    uint32_t a = circuit_join(c, words, 4), b = circuit_join(c, words + 3, 5);
    uint32_t q = circuit_div(c, a, b), chosen = circuit_choose(c, bits[0], a, q);
    circuit_equal(c, circuit_mul(c, q, b), a);
    circuit_set_point(c, circuit_sub(c, b, chosen));
    const uint32_t rows[] = {a, b, q, a};
    circuit_equal(c, circuit_weigh(c, rows, 4), circuit_weigh(c, rows, 4));
    circuit_equal(c, circuit_weigh(c, rows, 1), circuit_weigh(c, rows + 3, 1));
    make_hashes(c, rows);
    circuit_close(c);
}

/* Of a sponge's row it does not matter on which side a node would have been. */
static bool is_free(const struct circuit *c, uint32_t table, uint32_t column, uint32_t row)
{
    return table == CIRCUIT_HASH && column == HASH_RIGHT &&
           (row >= c->counts[table] || !c->hashes[row].node);
}

Test(prover_circuit, no_cell_may_be_changed)
{
    static const uint32_t BY[] = {1, 1u << 16, TD_KB_P / 2};
    static const uint32_t COLUMNS[] = {RELATION_COLUMNS, WEIGHING_COLUMNS, HASH_COLUMNS};
    struct prv_table fixed[CIRCUIT_TABLES], main[CIRCUIT_TABLES];
    struct td_kb publics[CIRCUIT_PUBLICS];
    struct air_fault fault = {""};
    struct fixture f;
    struct circuit c;
    uint32_t changed = 0;
    fixture_init(&f);
    cr_assert(circuit_init(&c, &f.arena));
    make_small(&c);
    cr_assert_eq(circuit_fixed(fixed, &c, &f.arena), TD_OK);
    cr_assert_eq(circuit_main(main, &c, &f.arena), TD_OK);
    publics_of(&c, publics);
    const struct prv_machine *machine = &f.machine.machine;
    cr_assert(air_trace_check(machine, fixed, main, publics, &f.scratch, &fault), "%s", fault.text);
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        for (uint32_t column = 0; column < COLUMNS[t]; column++) {
            /* The cubes of one permutation are those of all. */
            uint32_t step = t == CIRCUIT_HASH && column >= HASH_CUBE ? 5 : 1;
            for (uint32_t row = 0; row < c.counts[t]; row += step) {
                uint32_t *cell = main[t].columns + ((size_t)column << main[t].log_rows) + row;
                uint32_t old = *cell;
                *cell = td_kb_raw_add(old, BY[changed++ % 3]);
                bool good = air_trace_check(machine, fixed, main, publics, &f.scratch, &fault);
                cr_expect_eq(good, is_free(&c, t, column, row), "table %u, column %u, row %u", t,
                             column, row);
                *cell = old;
            }
        }
    }
    cr_expect_gt(changed, 3000, "%u cells", changed);
    fixture_free(&f);
}

/* ---- parts */

/* A number above p has the bits of another one: only those below it are taken. */
Test(prover_circuit, an_element_has_one_set_of_bits)
{
    struct fixture f;
    fixture_init(&f);
    static const uint32_t VALUES[] = {0,           1,          (1u << 24) - 2, (1u << 24) - 1,
                                      TD_KB_P - 2, TD_KB_P - 1};
    for (size_t i = 0; i < sizeof VALUES / sizeof VALUES[0]; i++) {
        struct prv_table fixed[CIRCUIT_TABLES], main[CIRCUIT_TABLES];
        struct td_kb publics[CIRCUIT_PUBLICS] = {{VALUES[i]}};
        struct air_fault fault = {""};
        struct circuit c;
        uint32_t words[2 * PRV_EXT_DEGREE], bits[CIRCUIT_BITS], sum = 0;
        cr_assert(circuit_init(&c, &f.arena));
        c.values[CIRCUIT_PUBLIC] = prv_ext_of_u32(VALUES[i]);
        circuit_split(&c, CIRCUIT_PUBLIC, words);
        circuit_split(&c, CIRCUIT_PUBLIC + 1, words + PRV_EXT_DEGREE);
        circuit_bits(&c, words[0], bits);
        circuit_set_point(&c, c.one);
        for (uint32_t k = 0; k < CIRCUIT_BITS; k++)
            sum |= circuit_value(&c, bits[k]).c[0].v << k;
        cr_expect_eq(sum, VALUES[i]);
        cr_assert_eq(circuit_fixed(fixed, &c, &f.arena), TD_OK);
        cr_assert_eq(circuit_main(main, &c, &f.arena), TD_OK);
        cr_expect(air_trace_check(&f.machine.machine, fixed, main, publics, &f.scratch, &fault),
                  "%s", fault.text);
        /* The same with the bits of VALUES[i] + p, where those are 31. */
        struct circuit other;
        cr_assert(circuit_init(&other, &f.arena));
        other.values[CIRCUIT_PUBLIC] = prv_ext_of_u32(VALUES[i]);
        circuit_split(&other, CIRCUIT_PUBLIC, words);
        circuit_split(&other, CIRCUIT_PUBLIC + 1, words + PRV_EXT_DEGREE);
        other.values[words[0]] = prv_ext_of_u32(VALUES[i] + TD_KB_P);
        circuit_bits(&other, words[0], bits);
        other.values[words[0]] = prv_ext_of_u32(VALUES[i]);
        circuit_set_point(&other, other.one);
        cr_assert_eq(circuit_main(main, &other, &f.arena), TD_OK);
        cr_expect_not(air_trace_check(&f.machine.machine, fixed, main, publics, &f.scratch, &fault),
                      "%u + p", VALUES[i]);
    }
    fixture_free(&f);
}
