/* prover/wrap against a prover who changes what he supplies, and computes all else from that. */
#include "prover/wrap/backend.h"

#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "prover/circuit/verify_internal.h"
#include "prover/wrap/wrap.h"
#include "tests/prover/wrap/rows.h"

#define GATE 1u
#define KINDS (WRAP_DIGEST + 1)

/* Adds deltas[i] to supplied value first + i of a kind. */
struct cheat {
    enum wrap_advice kind;
    uint32_t first;
    blst_fr deltas[4];
};

struct outcome {
    uint32_t broken, counts[KINDS];
    struct prv_ext quotient;
    uint32_t position;
    blst_fr word; /* that was drawn from */
    const struct cheat *cheats;
};

static struct td_p2_digest statement = {
    {{0}, {TD_KB_P - 1}, {77}, {1}, {1 << 30}, {5}, {6}, {7}, {8}}};
static struct td_arena arena;
static struct circuit c;
static struct checker v;

static blst_fr advise(void *self, enum wrap_advice kind, blst_fr value)
{
    struct outcome *o = self;
    const uint32_t index = o->counts[kind]++;
    for (const struct cheat *cheat = o->cheats; cheat < o->cheats + 2; cheat++) {
        if (cheat->kind == kind && index - cheat->first < 4)
            value = fr_add(value, cheat->deltas[index - cheat->first]);
    }
    return value;
}

static void begin(void)
{
    struct plonk_table table;
    if (arena.base == NULL)
        cr_assert_eq(td_mem_arena_new(&arena, 4 << 20), TD_OK);
    td_arena_reset(&arena);
    cr_assert(plonk_table_init(&table, 10, &arena));
    cr_assert(wrap_circuit_init(&c, &table, 8, &statement, &arena));
    v.c = &c;
    v.said = false;
}

/* A quotient and a position that follow from the statement, by every kind of gadget. */
static struct outcome run(struct cheat one, struct cheat other)
{
    struct outcome o = {.cheats = (const struct cheat[]){one, other}};
    uint32_t elements[CIRCUIT_PUBLICS], bits[CIRCUIT_BITS], wires[2];
    begin();
    c.integers.cheat = advise;
    c.integers.self = &o;
    for (size_t i = 0; i < CIRCUIT_PUBLICS; i++)
        elements[i] = circuit_base(&c, statement.e[i]);
    circuit_publish(&c, elements);
    wires[0] = circuit_join(&c, elements, 5);
    wires[1] = circuit_join(&c, elements + 5, 4);
    checker_say(&v, wires, CIRCUIT_PUBLICS);
    o.word = c.integers.rows.cells[c.transcript[0]].value;
    const uint32_t drawn = checker_draw(&v);
    circuit_bits(&c, drawn, bits);
    for (uint32_t i = 0; i < CIRCUIT_BITS; i++)
        o.position |= circuit_value(&c, bits[i]).c[0].v << i;
    uint32_t x = circuit_sub_mul(&c, drawn, wires[0], wires[1]);
    for (size_t i = 0; i < 2; i++)
        x = circuit_mul(&c, x, x);
    o.quotient = circuit_value(&c, circuit_div(&c, x, wires[0]));
    o.broken = rows_broken(&c.integers.rows);
    o.cheats = NULL;
    return o;
}

static const struct cheat NONE;

Test(prover_wrap, no_single_choice_changes_a_result)
{
    const struct outcome honest = run(NONE, NONE);
    const blst_fr deltas[] = {FR_ONE, fr_neg(FR_ONE), fr_of_u64(TD_KB_P)};
    uint32_t harmless = 0;
    cr_assert_eq(honest.broken, 0);
    for (enum wrap_advice kind = 0; kind < WRAP_DIGEST; kind++) {
        cr_expect_gt(honest.counts[kind], 0);
        for (uint32_t i = 0; i < 3 * honest.counts[kind]; i++) {
            const struct outcome o = run((struct cheat){kind, i / 3, {deltas[i % 3]}}, NONE);
            harmless += o.broken == 0;
            cr_expect(o.broken != 0 || (i % 3 == 2 && o.position == honest.position &&
                                        prv_ext_eq(o.quotient, honest.quotient)),
                      "kind %d, change %u", kind, i);
        }
    }
    cr_expect_gt(harmless, 5, "y + p is the same residue");
}

Test(prover_wrap, what_holds_modulo_r_alone_breaks_a_range)
{
    const blst_fr minus = fr_neg(FR_ONE);
    const struct cheat cheats[] = {
        {WRAP_REMAINDER, 1, {FR_ONE}},
        {WRAP_REMAINDER, 1, {fr_of_u64(UINT64_C(3) * TD_KB_P)}},
        {WRAP_WORD, CIRCUIT_PUBLICS, {FR_ONE}}, /* of the quotient */
        {WRAP_WORD, 2, {fr_pow2(32), minus}},   /* spills into its neighbour */
        {WRAP_CHUNK, 1, {fr_pow2(64), minus}},
    };
    for (size_t i = 0; i < sizeof cheats / sizeof cheats[0]; i++)
        cr_expect_eq(run(cheats[i], NONE).broken, ROWS_RANGE, "cheat %zu", i);
    const blst_fr flip = run(NONE, NONE).position % 2 == 0 ? FR_ONE : minus;
    const struct cheat rest = {WRAP_REST, 0, {fr_neg(fr_mul(flip, fr_inv(fr_pow2(32))))}};
    cr_expect_eq(run((struct cheat){WRAP_BIT, 0, {flip}}, rest).broken, ROWS_RANGE);
}

Test(prover_wrap, a_draw_of_x_plus_r_breaks_a_range)
{
    const struct outcome honest = run(NONE, NONE);
    const struct fr_integer x = fr_to_integer(honest.word);
    struct cheat cheat = {.kind = WRAP_CHUNK};
    bool carry = false;
    for (size_t i = 0; i < 4; i++) {
        uint64_t chunk;
        carry = __builtin_add_overflow(x.w[i], FR_MODULUS.w[i] + carry, &chunk);
        cheat.deltas[i] = fr_sub(fr_of_u64(chunk), fr_of_u64(x.w[i]));
    }
    const struct outcome o = run(cheat, NONE);
    cr_expect(o.broken == ROWS_RANGE && o.position != honest.position);
    /* With a slack that is in range. */
    cr_expect_eq(run(cheat, (struct cheat){WRAP_SLACK, 0, {cheat.deltas[3]}}).broken, GATE);
}

Test(prover_wrap, a_side_of_2_breaks_a_gate)
{
    const uint32_t position = run(NONE, NONE).position;
    uint32_t bit = 0;
    while ((position >> bit & 3) != 2)
        bit++;
    const struct outcome o =
        run((struct cheat){WRAP_BIT, bit, {fr_of_u64(2), fr_neg(FR_ONE)}}, NONE);
    cr_expect(o.broken == GATE && o.position == position);
}

Test(prover_wrap, the_builder_refuses_what_its_rows_would_not_bind)
{
    const struct prv_ext zero = {{{0}}};
    uint32_t bits[CIRCUIT_BITS];
    for (uint32_t misuse = 0; misuse < 6; misuse++) {
        begin();
        const uint32_t wire = wrap_wire_supplied(&c, zero, 5), base = circuit_base(&c, zero.c[0]);
        const uint32_t product = circuit_mul(&c, wire, wire);
        circuit_hash_row(&c, TD_P2_ROW_LEAF, &wire, 5);
        cr_assert_eq(c.integers.rows.error, TD_OK);
        if (misuse == 0) /* a word behind the end */
            circuit_hash_row(&c, TD_P2_ROW_LEAF, &wire, 4);
        if (misuse == 1)
            circuit_hash_row(&c, TD_P2_ROW_LEAF, &product, 5);
        if (misuse == 2)
            circuit_bits(&c, base, bits);
        if (misuse == 3)
            circuit_climb(&c, base, statement.e);
        if (misuse == 4)
            circuit_add(&c, circuit_digest(&c), base);
        for (uint32_t i = 0; misuse == 5 && i < 100; i++)
            circuit_hash_row(&c, TD_P2_ROW_LEAF, &wire, 5);
        cr_expect_eq(plonk_builder_close(&c.integers.rows), misuse == 5 ? TD_E_LIMIT : TD_E_RANGE,
                     "misuse %u", misuse);
    }
}

Test(prover_wrap, values_do_not_reach_the_fixed_columns)
{
    uint64_t sums[2];
    for (size_t i = 0; i < 2; i++, statement = (struct td_p2_digest){{{0}}}) {
        run(NONE, NONE);
        cr_assert_eq(plonk_builder_close(&c.integers.rows), TD_OK);
        sums[i] = wrap_checksum(&c.integers.rows.table);
    }
    cr_expect_eq(sums[0], sums[1]);
}

Test(prover_wrap, equality_has_every_coordinate)
{
    for (size_t i = 0; i < PRV_EXT_DEGREE; i++) {
        struct prv_ext value = {{{0}}};
        value.c[i].v = 1;
        begin();
        circuit_equal(&c, wrap_wire_supplied(&c, value, PRV_EXT_DEGREE), c.zero);
        cr_expect_neq(rows_broken(&c.integers.rows), 0, "coordinate %zu", i);
    }
}

Test(prover_wrap, a_top_chunk_that_equals_that_of_r_is_refused)
{
    for (uint64_t below = 0; below < 2; below++) {
        begin();
        v.next = 0;
        c.transcript[0] = plonk_cell(
            &c.integers.rows, fr_of_integer((struct fr_integer){{[3] = FR_MODULUS.w[3] - below}}));
        checker_draw(&v);
        cr_expect_eq(rows_broken(&c.integers.rows), below == 0 ? ROWS_RANGE : 0);
    }
}
