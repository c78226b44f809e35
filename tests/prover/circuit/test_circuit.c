/* prover/circuit: the machine's tables and the gadgets that circuits are made of.
 * Method: circuits of a few dozen rows go to the trace checker.  In one that has every kind of row
 * no cell may be changed, but for those that nothing reads; forged witnesses are consistent but for
 * the one rule that must catch them. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/host/mem.h"
#include "tests/prover/circuit/toy.h"

static const uint8_t LOG_ROWS[CIRCUIT_TABLES] = {8, 6, 6};

struct fixture {
    struct circuit_machine machine;
    struct td_arena arena;
    struct circuit c;
    struct air_fault fault;
    uint32_t words[CIRCUIT_PUBLICS]; /* wires of the public values */
};

static void fixture_init(struct fixture *f)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&f->arena, (size_t)256 << 20), TD_OK);
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    circuit_machine_init(&f->machine, &scratch, &f->arena);
    td_mem_arena_free(&scratch);
}

/* A new circuit whose public values are `first`, 2, 3, .. */
static struct circuit *begin(struct fixture *f, uint32_t first)
{
    cr_assert(circuit_init(&f->c, LOG_ROWS, &f->arena));
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        f->words[i] = circuit_base(&f->c, (struct td_kb){i == 0 ? first : i + 1});
    circuit_publish(&f->c, f->words);
    return &f->c;
}

static bool holds(struct fixture *f)
{
    cr_assert_eq(circuit_close(&f->c), TD_OK);
    f->fault.text[0] = '\0';
    return toy_holds(&f->machine, &f->c, NULL, &f->arena, &f->fault);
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
}

static void make_small(struct circuit *c, const uint32_t *words)
{
    uint32_t bits[CIRCUIT_BITS];
    circuit_bits(c, words[0], bits);
    uint32_t a = circuit_join(c, words, 4), b = circuit_join(c, words + 3, 5);
    uint32_t q = circuit_div(c, a, b), chosen = circuit_choose(c, bits[0], a, q);
    circuit_equal(c, circuit_mul(c, q, b), a);
    const uint32_t rows[] = {a, b, q, a}, points[] = {circuit_sub(c, b, chosen), q};
    for (uint32_t i = 0; i < 2; i++) {
        circuit_set_point(c, points[i]);
        uint32_t all = circuit_weigh(c, rows, 4);
        circuit_equal(c, all, circuit_weigh(c, rows, 4));
        uint32_t one = circuit_weigh(c, rows, 1);
        circuit_equal(c, one, circuit_weigh(c, rows + 3, 1));
    }
    make_hashes(c, rows);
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
    struct prv_table fixed[CIRCUIT_TABLES], main[CIRCUIT_TABLES];
    struct td_kb publics[CIRCUIT_PUBLICS];
    struct fixture f;
    uint32_t changed = 0;
    fixture_init(&f);
    struct circuit *c = begin(&f, TD_KB_P - 1);
    make_small(c, f.words);
    cr_assert(holds(&f), "%s", f.fault.text);
    cr_assert(circuit_tables_new(fixed, LOG_ROWS, PRV_FIXED, &f.arena));
    cr_assert(circuit_tables_new(main, LOG_ROWS, PRV_MAIN, &f.arena));
    cr_assert(circuit_fixed(fixed, c, &f.arena));
    circuit_main(main, c, NULL);
    circuit_publics(publics, c);
    const struct prv_machine *machine = &f.machine.machine;
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        for (uint32_t column = 0; column < machine->chips[t].main_count; column++) {
            /* The cubes of one permutation are those of all. */
            uint32_t step = t == CIRCUIT_HASH && column >= HASH_CUBE ? 5 : 1;
            for (uint32_t row = 0; row < c->counts[t]; row += step) {
                uint32_t *cell = main[t].columns + ((size_t)column << main[t].log_rows) + row;
                uint32_t old = *cell;
                *cell = td_kb_raw_add(old, BY[changed++ % 3]);
                bool good = air_trace_check(machine, fixed, main, publics, &f.arena, &f.fault);
                cr_expect_eq(good, is_free(c, t, column, row), "table %u, column %u, row %u", t,
                             column, row);
                *cell = old;
            }
        }
    }
    cr_expect_gt(changed, 3000, "%u cells", changed);
    td_mem_arena_free(&f.arena);
}

/* ---- the point of weighing */

/* All sums and results anew, each row at the point that it names. */
static void weigh_again(struct circuit *c)
{
    struct prv_ext sum = prv_ext_of_u32(0);
    for (uint32_t i = 0; i < c->counts[CIRCUIT_WEIGHING]; i++) {
        struct circuit_weighing *row = &c->weighings[i];
        row->sum = sum;
        if (row->result != 0)
            c->values[row->result] = sum;
        sum = row->first ? prv_ext_of_u32(0) : sum;
        for (uint32_t k = PRV_EXT_DEGREE; k-- > 0;) {
            sum = prv_ext_mul(sum, c->values[row->point]);
            sum.c[0] = td_kb_add(sum.c[0], c->values[row->row].c[k]);
        }
    }
    c->sum = sum;
}

/* Rows 0 to 3 are one child's, from 4 on another's; 0 and 4 load their points. */
Test(prover_circuit, a_child_is_weighed_at_its_own_point)
{
    static const struct {
        uint32_t first, end; /* rows that take the first child's point */
        const char *caught;
    } CASES[] = {
        {0, 0, NULL}, {4, 64, "point is loaded"}, {5, 64, "point stays"}, {6, 7, "point stays"}};
    struct fixture f;
    fixture_init(&f);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct circuit *c = begin(&f, 1);
        uint32_t points[2];
        for (uint32_t child = 0; child < 2; child++) {
            points[child] = circuit_join(c, f.words + child, PRV_EXT_DEGREE);
            circuit_set_point(c, points[child]);
            circuit_weigh(c, f.words, 3);
        }
        cr_assert_eq(circuit_close(c), TD_OK);
        for (uint32_t row = CASES[i].first; row < CASES[i].end && row < c->counts[CIRCUIT_WEIGHING];
             row++)
            c->weighings[row].point = points[0];
        c->point = c->weighings[c->counts[CIRCUIT_WEIGHING] - 1].point;
        weigh_again(c);
        cr_expect_eq(holds(&f), CASES[i].caught == NULL, "case %zu: %s", i, f.fault.text);
        if (CASES[i].caught != NULL)
            cr_expect_not_null(strstr(f.fault.text, CASES[i].caught), "%s", f.fault.text);
    }
    td_mem_arena_free(&f.arena);
}

/* ---- gadgets */

/* A number above p has the bits of another one: only those below it are taken. */
Test(prover_circuit, an_element_has_one_pair_of_limbs)
{
    static const uint32_t VALUES[] = {0,           1,          (1u << 24) - 2, (1u << 24) - 1,
                                      TD_KB_P - 2, TD_KB_P - 1};
    struct fixture f;
    fixture_init(&f);
    for (size_t i = 0; i < sizeof VALUES / sizeof VALUES[0]; i++) {
        uint32_t limbs[2];
        struct circuit *c = begin(&f, VALUES[i]);
        circuit_limbs(c, f.words[0], limbs);
        cr_expect_eq(circuit_value(c, limbs[0]).c[0].v, VALUES[i] & UINT16_MAX);
        cr_expect_eq(circuit_value(c, limbs[1]).c[0].v, VALUES[i] >> 16);
        cr_expect(holds(&f), "%s", f.fault.text);
        /* The same with the bits of VALUES[i] + p, where those are 31. */
        c = begin(&f, VALUES[i]);
        c->values[f.words[0]] = prv_ext_of_u32(VALUES[i] + TD_KB_P);
        circuit_limbs(c, f.words[0], limbs);
        c->values[f.words[0]] = prv_ext_of_u32(VALUES[i]);
        cr_expect_not(holds(&f), "%u + p", VALUES[i]);
    }
    td_mem_arena_free(&f.arena);
}

/* A denominator of the edge is zero once in 2^155 proofs, so the gadget stands for the edge. */
Test(prover_circuit, zero_over_zero_has_no_witness)
{
    struct fixture f;
    fixture_init(&f);
    struct circuit *c = begin(&f, 1);
    uint32_t sum = circuit_add_fraction(c, f.words[1], c->zero, f.words[2]);
    cr_expect(prv_ext_eq(circuit_value(c, sum), prv_ext_of_u32(2)));
    cr_expect(holds(&f), "%s", f.fault.text);

    /* A plain quotient would be the prover's to choose. */
    c = begin(&f, 1);
    c->values[circuit_div(c, c->zero, c->zero)] = prv_ext_of_u32(77);
    cr_expect(holds(&f), "%s", f.fault.text);

    for (uint32_t chosen = 0; chosen < 2; chosen++) {
        c = begin(&f, 1);
        const uint32_t first = c->wire_count;
        circuit_add_fraction(c, c->zero, c->zero, c->zero);
        c->values[first] = prv_ext_of_u32(77 * chosen);
        cr_expect_not(holds(&f));
    }
    td_mem_arena_free(&f.arena);
}

Test(prover_circuit, too_many_rows_are_an_error)
{
    struct fixture f;
    fixture_init(&f);
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        struct circuit *c = begin(&f, 1);
        circuit_set_point(c, c->one);
        /* So many that the wires run out too. */
        for (uint32_t i = 0; i < 2 * c->wire_max; i++) {
            if (t == CIRCUIT_RELATION) {
                circuit_add(c, c->one, c->one);
            } else if (t == CIRCUIT_WEIGHING) {
                circuit_weigh(c, f.words, 1);
            } else {
                circuit_hash_row(c, TD_P2_ROW_LEAF, f.words, 5);
                circuit_drawn(c);
            }
        }
        cr_expect_eq(circuit_close(c), TD_E_LIMIT);
        cr_expect_eq(c->counts[t], (1u << LOG_ROWS[t]) - 2);
    }
    td_mem_arena_free(&f.arena);
}
