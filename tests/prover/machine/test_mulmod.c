/* prover/machine/mulmod: the table of u256_mulmod.
 * Method: by itself, rows of honest calls must hold, rows of every lie that its head comment speaks
 * of must not, and no cell may change without being noticed.  In the machine, a program that calls
 * it on edges and random values must have a trace that balances. */
#include <criterion/criterion.h>

#include "prover/machine/mulmod_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

typedef uint32_t number[MULMOD_WORDS];

static const number EDGES[] = {
    {0},
    {1},
    {2},
    {0, 0, 0, 0, 0, 0, 0, 0x80000000},
    {0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF,
     0xFFFFFFFF},
    {0xFFFFFFFE, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF,
     0xFFFFFFFF},
    /* secp256k1's prime, and one less */
    {0xFFFFFC2F, 0xFFFFFFFE, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF,
     0xFFFFFFFF},
    {0xFFFFFC2E, 0xFFFFFFFE, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF,
     0xFFFFFFFF},
    {0x10000},
    {0, 1},
};
#define EDGE_COUNT (sizeof EDGES / sizeof EDGES[0])

/* Numbers of every length. */
static void random_number(number out)
{
    uint32_t words = random_word() % (MULMOD_WORDS + 1);
    for (uint32_t i = 0; i < MULMOD_WORDS; i++)
        out[i] = i < words ? random_word() : 0;
}

/* ---- calls without a run */

#define OUT RV32_RAM_BASE
#define AT(k) (RV32_RAM_BASE + 32u * (k))

/* Record a call with these values, out not overlapping them. */
static struct prv_mulmod_call record(const number a, const number b, const number m)
{
    const uint32_t *values[3] = {a, b, m};
    struct prv_mulmod_call call;
    struct prv_mulmod_trace t = {.calls = &call, .cap = 2 * MULMOD_WORDS, .words = MULMOD_WORDS};
    struct one_call c;

    one_call_open(&c, TD_CHIP_U256_MULMOD, (uint32_t[]){AT(0), AT(1), AT(2), AT(3)});
    for (uint32_t i = 0; i < 3; i++)
        memcpy(one_call_word(&c, AT(i + 1)), values[i], 32);
    one_call_record(&c, &PRV_CALL_MULMOD, &t, NULL, 0);
    cr_assert_eq(t.call_count, 1);
    return call;
}

static struct one_table table;

static void open_table(void)
{
    one_table_init(&table, "mulmod", prv_describe_mulmod, 6);
}

static void close_table(void)
{
    one_table_free(&table);
}

TestSuite(prover_mulmod, .init = open_table, .fini = close_table);

/* Rows of the call alone; later ones stay empty. */
static void fill(const struct prv_mulmod_call *call)
{
    memset(table.cells, 0, MULMOD_COLUMNS * table.stride * sizeof *table.cells);
    prv_mulmod_fill(table.cells, table.stride, call, MULMOD_WORDS);
}

static uint32_t *cell(uint32_t row, uint32_t column)
{
    return &table.cells[column * table.stride + row];
}

static void expect_honest(const number a, const number b, const number m)
{
    struct prv_mulmod_call call = record(a, b, m);
    number want;
    td_chip_u256_mulmod(want, a, b, m);
    cr_assert_arr_eq(call.remainder, want, sizeof want);
    fill(&call);
    cr_assert(one_table_holds(&table), "%s; a %08x.. b %08x.. m %08x..", table.fault, a[0], b[0],
              m[0]);
}

Test(prover_mulmod, edges_hold)
{
    for (size_t i = 0; i < EDGE_COUNT * EDGE_COUNT * EDGE_COUNT; i++) {
        const uint32_t *m = EDGES[i / EDGE_COUNT / EDGE_COUNT];
        if (m != EDGES[0])
            expect_honest(EDGES[i % EDGE_COUNT], EDGES[i / EDGE_COUNT % EDGE_COUNT], m);
    }
}

Test(prover_mulmod, random_values_hold)
{
    for (uint32_t i = 0; i < 2000; i++) {
        number a, b, m;
        random_number(a);
        random_number(b);
        random_number(m);
        m[0] |= 1;
        expect_honest(a, b, m);
    }
}

/* ---- lies */

/* A product for another table. */
static struct prv_mulmod_call inner(const number a, const number b, const number m)
{
    struct prv_mulmod_call call;
    struct prv_mulmod_trace t = {.calls = &call, .cap = 2 * MULMOD_WORDS, .words = MULMOD_WORDS};
    number r, want;
    cr_assert(prv_mulmod_product(&t, r, ONE_CALL_TS, 8, a, b, m));
    td_chip_u256_mulmod(want, a, b, m);
    cr_assert_arr_eq(r, want, sizeof want);
    return call;
}

/* The last constraint or lookup that speaks against it. */
static void expect_refused(const char *why)
{
    cr_expect(!one_table_holds(&table), "accepted: %s", why);
    cr_expect(strstr(table.fault, why) != NULL, "%s, but: %s", why, table.fault);
}

static void add(uint32_t *to, const uint32_t *x, uint32_t words, int sign)
{
    int64_t carry = 0;
    for (uint32_t i = 0; i < words; i++) {
        carry += (int64_t)to[i] + sign * (int64_t)x[i];
        to[i] = (uint32_t)carry;
        carry >>= 32;
    }
}

static const number P = {0xFFFFFC2F, 0x7FFFFFFE, 5, 6, 7, 8, 9, 0x0FFFFFFF};
static const number X = {3, 1, 4, 1, 5, 9, 2, 6}, Y = {2, 7, 1, 8, 2, 8, 1, 8};

/* r + m with the quotient one less: the product is right, so r < m must refuse it, whichever limb
 * is marked. */
Test(prover_mulmod, remainders_above_the_modulus)
{
    static const uint32_t ONE[2 * MULMOD_WORDS] = {1};
    struct prv_mulmod_call call = record(X, Y, P);
    add(call.remainder, P, MULMOD_WORDS, 1);
    add(call.quotient, ONE, 2 * MULMOD_WORDS, -1);
    for (uint32_t limb = 0; limb <= 2 * MULMOD_WORDS; limb++) {
        fill(&call);
        for (uint32_t i = 0; i < MULMOD_WORDS; i++) {
            uint32_t r = call.remainder[i], m = P[i];
            int64_t lo = (int64_t)(m & UINT16_MAX) - (r & UINT16_MAX) - 1;
            int64_t hi = (int64_t)(m >> 16) - (r >> 16) - 1, d = limb % 2 ? hi : lo;
            *cell(i, MULMOD_EQUAL) = i > limb / 2;
            *cell(i, MULMOD_LESS) = limb == 2 * i;
            *cell(i, MULMOD_LESS + 1) = limb == 2 * i + 1;
            *cell(i, MULMOD_DISTANCE) = i == limb / 2 ? (uint32_t)(d < 0 ? d + TD_KB_P : d) : 0;
        }
        cr_expect(!one_table_holds(&table), "limb %u", limb);
    }
    /* r = m itself */
    call = record(P, Y, P);
    memcpy(call.remainder, P, sizeof P);
    add(call.quotient, ONE, 2 * MULMOD_WORDS, -1);
    fill(&call);
    expect_refused("in u16");
}

Test(prover_mulmod, quotients_off_by_one)
{
    static const uint32_t ONE[2 * MULMOD_WORDS] = {1};
    struct prv_mulmod_call call = record(X, Y, P);
    add(call.quotient, ONE, 2 * MULMOD_WORDS, 1);
    fill(&call);
    expect_refused("low limb is r's");
    add(call.remainder, P, MULMOD_WORDS, -1); /* r - m, below zero: 2^256 more */
    fill(&call);
    expect_refused("sum ends at zero");
}

/* The remainder with the field's prime added: in the field all is well, and the first carry has
 * 2^-16 less, 0x7F00 too much for its range. */
Test(prover_mulmod, carries_out_of_range)
{
    struct prv_mulmod_call call = record(X, EDGES[1], P); /* r = X */
    fill(&call);
    *cell(0, MULMOD_R) += 1;
    *cell(0, MULMOD_R + 1) += 0x7F00;
    *cell(0, MULMOD_CARRY) = td_kb_raw_add(*cell(0, MULMOD_CARRY), 0x7F00);
    expect_refused("in u14");
}

/* A carry above the product's half, in whichever row it is checked. */
Test(prover_mulmod, later_carries_out_of_range)
{
    struct prv_mulmod_call call = record(EDGES[4], EDGES[4], EDGES[5]);
    for (uint32_t k = 0; k < MULMOD_UPPER; k++) {
        fill(&call);
        for (uint32_t back = 0; back < call.rows; back++)
            *cell(call.rows - 1 - back, MULMOD_LATER + (k + 2 * back) % MULMOD_UPPER) = 1u << 13;
        /* What the constraint at the end says is not the point: only lookups may refuse. */
        bool refused = false;
        for (uint32_t row = 0; row < call.rows; row++) {
            one_table_holds_at(&table, row);
            refused = refused || strstr(table.fault, "in u14") != NULL;
        }
        cr_expect(refused, "carry %u", k);
    }
}

Test(prover_mulmod, modulus_zero)
{
    struct prv_mulmod_call call = record(EDGES[0], Y, P);
    memset(call.words[MULMOD_OF_M], 0, sizeof(number));
    fill(&call); /* 0 b = q 0 + 0 */
    expect_refused("in u16");
    for (uint32_t i = 0; i < MULMOD_WORDS; i++)
        *cell(i, MULMOD_LESS) = *cell(i, MULMOD_DISTANCE) = *cell(i, MULMOD_EQUAL) = 0;
    expect_refused("less in one limb");
}

/* A product of the table's next call must not begin with what the one before left. */
Test(prover_mulmod, calls_follow_each_other)
{
    struct prv_mulmod_call call = record(EDGES[4], EDGES[4], EDGES[1]), next = record(X, Y, P);
    cr_assert_eq(call.rows, 16);
    next.row = call.rows;
    fill(&call);
    prv_mulmod_fill(table.cells, table.stride, &next, MULMOD_WORDS);
    cr_assert(one_table_holds(&table), "%s", table.fault);
    *cell(call.rows, MULMOD_SUM) = 1;
    expect_refused("sum goes on");
}

/* out lies over a: a witness in which a is what the call wrote there. */
Test(prover_mulmod, operands_read_after_the_output)
{
    struct prv_mulmod_call call = record(X, Y, P);
    for (uint32_t k = 0; k < 3; k++) {
        struct prv_mulmod_call lie = call;
        lie.arguments[0] = lie.arguments[1 + k];
        for (uint32_t i = 0; i < MULMOD_WORDS; i++)
            lie.before[k][i] = call.ts + 7;
        fill(&lie);
        expect_refused("in u13");
    }
}

Test(prover_mulmod, pointers)
{
    static const uint32_t BAD[] = {AT(5) + 1, AT(5) + 2, AT(5) + 3, 0x40000000, 0x80000000,
                                   /* the same element of the field as a good address */
                                   TD_KB_P + AT(5)};
    struct prv_mulmod_call call = record(X, Y, P);
    for (uint32_t i = 0; i < 4 * sizeof BAD / sizeof BAD[0]; i++) {
        struct prv_mulmod_call lie = call;
        lie.arguments[i % 4] = BAD[i / 4];
        fill(&lie);
        /* (x - r) / 4 is no small number when 4 does not divide. */
        for (uint32_t row = 0; row < MULMOD_WORDS; row += 2) {
            struct td_kb low = {.v = lie.arguments[row / 2] & UINT16_MAX};
            *cell(row, MULMOD_CHECKED) = td_kb_mul(low, td_kb_inv((struct td_kb){.v = 4})).v;
        }
        expect_refused("in u14");
    }
}

/* ---- every cell */

static bool is_unused(uint32_t row, uint32_t column)
{
    /* A row for the quotient has no memory, nor has an inner product: what it would have read means
     * nothing. */
    return row >= MULMOD_WORDS && ((column >= MULMOD_AT && column < MULMOD_A) ||
                                   column == MULMOD_OLD || column == MULMOD_OLD + 1);
}

Test(prover_mulmod, no_cell_may_change)
{
    static const uint32_t CHANGES[] = {1, TD_KB_P - 1, 1u << 16, TD_KB_P / 2, 1u << 8};
    struct prv_mulmod_call call = record(EDGES[4], X, EDGES[8]), next = record(X, Y, P);
    struct prv_mulmod_call last = inner(X, Y, P);
    next.row = call.rows;
    last.row = next.row + next.rows;
    fill(&call);
    prv_mulmod_fill(table.cells, table.stride, &next, MULMOD_WORDS);
    prv_mulmod_fill(table.cells, table.stride, &last, MULMOD_WORDS);
    cr_assert(one_table_holds(&table), "%s", table.fault);
    cr_assert_gt(call.rows, MULMOD_WORDS);
    for (uint32_t i = 0; i < (last.row + last.rows) * MULMOD_COLUMNS; i++) {
        uint32_t row = i / MULMOD_COLUMNS, column = i % MULMOD_COLUMNS, was = *cell(row, column);
        uint64_t story = one_table_story(&table, row);
        if ((row < call.rows || row >= last.row) && is_unused(row, column))
            continue;
        for (size_t k = 0; k < sizeof CHANGES / sizeof CHANGES[0]; k++) {
            *cell(row, column) = td_kb_raw_add(was, CHANGES[k]);
            bool noticed =
                !one_table_holds_at(&table, row) || one_table_story(&table, row) != story;
            cr_expect(noticed, "row %u, %s + %u", row, table.chip.column_names[column], CHANGES[k]);
        }
        *cell(row, column) = was;
    }
}

/* Nor may an ecall's product do without memory, nor another table's do with another answer. */
Test(prover_mulmod, inner_products)
{
    struct prv_mulmod_call call = record(X, Y, P), other = inner(X, Y, P);
    fill(&call);
    for (uint32_t row = 0; row < MULMOD_WORDS; row++)
        *cell(row, MULMOD_INNER) = 1;
    expect_refused("first inner");
    for (uint32_t row = 4; row < MULMOD_WORDS; row++) {
        fill(&call);
        for (uint32_t i = row; i < MULMOD_WORDS; i++)
            *cell(i, MULMOD_INNER) = 1;
        expect_refused("inner together");
    }
    call = record(EDGES[4], EDGES[4], EDGES[5]);
    fill(&call);
    cr_assert_gt(call.rows, MULMOD_WORDS);
    *cell(MULMOD_WORDS, MULMOD_INNER) = 1;
    expect_refused("inner rows have a word");

    fill(&other);
    cr_assert(one_table_holds(&table), "%s", table.fault);
    for (uint32_t i = 0; i < MULMOD_WORDS; i++) {
        struct prv_mulmod_call lie = other;
        lie.remainder[i] ^= 1;
        fill(&lie);
        cr_expect(!one_table_holds(&table), "word %u", i);
    }
}

/* ---- in the machine */

/* Triples from the input, products chained through overlapping operands; what is put out depends on
 * all of them. */
Test(prover_mulmod, a_run_with_calls_balances)
{
    enum { TRIPLES = 100 };
    static struct call_program p;
    static number input[3 * TRIPLES];
    uint32_t rows[PRV_TABLE_COUNT];

    for (uint32_t i = 0; i < TRIPLES; i++) {
        const uint32_t at = RV32_INPUT_BASE + 96 * i;
        for (uint32_t k = 0; k < 3; k++) {
            random_number(input[3 * i + k]);
            if (random_word() % 4 == 0)
                memcpy(input[3 * i + k], EDGES[1 + random_word() % (EDGE_COUNT - 1)],
                       sizeof(number));
        }
        input[3 * i + 2][0] |= 1;
        /* a <- a b, RAM <- RAM a mod m, and over its own modulus every third time: it may be zero
         * then. */
        call_program_add(&p, TD_CHIP_U256_MULMOD, (uint32_t[]){at, at, at + 32, at + 64});
        call_program_add(&p, TD_CHIP_U256_MULMOD,
                         (uint32_t[]){i % 3 == 0 ? at + 64 : OUT, at, OUT, at + 64});
        if (i % 3 != 0)
            call_program_add(&p, TD_CHIP_U256_MULMOD, (uint32_t[]){OUT, OUT, at + 32, at + 64});
    }
    call_program_expect_balance(&p, OUT, td_bytes_of(input, sizeof input), rows);
    cr_expect_gt(rows[PRV_TABLE_MULMOD], MULMOD_WORDS * 2 * TRIPLES);
}
