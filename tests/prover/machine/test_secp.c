/* prover/machine/secp: the table of secp_add and secp_double.
 * Method: as for mulmod's (test_mulmod.c).  Coordinates need not be a point of the curve, for the
 * emulator neither, so that edges can be any numbers; lies are lines through small ones. */
#include <criterion/criterion.h>

#include "prover/machine/secp_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

typedef uint32_t number[NUMBER_WORDS];

static const number P = {0xFFFFFC2F, 0xFFFFFFFE, 0xFFFFFFFF, 0xFFFFFFFF,
                         0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF, 0xFFFFFFFF};
static const number ZERO;

/* y^2 = x^3 + 7 */
static const uint32_t GENERATOR[2 * NUMBER_WORDS] = {
    0x16F81798, 0x59F2815B, 0x2DCE28D9, 0x029BFCDB, 0xCE870B07, 0x55A06295, 0xF9DCBBAC, 0x79BE667E,
    0xFB10D4B8, 0x9C47D08F, 0xA6855419, 0xFD17B448, 0x0E1108A8, 0x5DA4FBFC, 0x26A3C465, 0x483ADA77};

/* v modulo p. */
static void small(number out, int v)
{
    memcpy(out, v < 0 ? P : ZERO, sizeof(number));
    out[0] += (uint32_t)v;
}

#define EDGE_COUNT 9u

/* Both ends, and where the prime's words and limbs end. */
static void edge(number out, uint32_t which)
{
    static const int8_t SMALL[] = {0, 1, 2, -1, -2};
    if (which < sizeof SMALL) {
        small(out, SMALL[which]);
        return;
    }
    memcpy(out, P, sizeof(number));
    if (which == 5)
        out[0] = 0xFFFF;
    else if (which == 6)
        out[1]--, out[0] = UINT32_MAX;
    else if (which == 7)
        out[NUMBER_WORDS - 1] = 0x7FFFFFFF;
    else
        out[2] = 0xFFFEFFFF;
}

/* ---- calls without a run */

#define TO RV32_RAM_BASE
#define FROM (RV32_RAM_BASE + 64u)

/* Record p + q, or 2 p where q is NULL; the products into `products`. */
static struct prv_secp_call record(const uint32_t *p, const uint32_t *q)
{
    static struct prv_mulmod_call calls[4];
    struct prv_mulmod_trace products = {
        .words = MULMOD_WORDS, .calls = calls, .cap = 4 * 2 * MULMOD_WORDS};
    struct prv_secp_call call;
    struct prv_secp_trace t = {.products = &products, .calls = &call, .cap = 1};
    uint32_t sum[2 * NUMBER_WORDS];
    struct one_call c;

    /* Doubling does not look at a1. */
    one_call_open(&c, q == NULL ? TD_CHIP_SECP_DOUBLE : TD_CHIP_SECP_ADD,
                  (uint32_t[]){TO, q == NULL ? 3 : FROM, 5, 0xFFFFFFFF});
    memcpy(one_call_word(&c, TO), p, sizeof sum);
    if (q != NULL)
        memcpy(one_call_word(&c, FROM), q, sizeof sum);
    one_call_record(&c, &PRV_CALL_SECP, &t, sum, 2 * NUMBER_WORDS);
    cr_assert_eq(t.call_count, 1);
    cr_assert_eq(products.call_count, q == NULL ? 4 : 3);
    cr_assert_arr_eq(call.numbers[SECP_X3], sum, sizeof sum);
    return call;
}

static struct one_table table;

static void open_table(void)
{
    one_table_init(&table, "secp", prv_describe_secp, 6);
}

static void close_table(void)
{
    one_table_free(&table);
}

TestSuite(prover_secp, .init = open_table, .fini = close_table);

static void fill(const struct prv_secp_call *call)
{
    memset(table.cells, 0, SECP_COLUMNS * table.stride * sizeof *table.cells);
    prv_secp_fill(table.cells, table.stride, call);
}

static uint32_t *cell(uint32_t row, uint32_t column)
{
    return &table.cells[column * table.stride + row];
}

static void expect_honest(const uint32_t *p, const uint32_t *q)
{
    struct prv_secp_call call = record(p, q);
    fill(&call);
    cr_assert(one_table_holds(&table), "%s; x1 %08x.. y1 %08x..", table.fault, p[0],
              p[NUMBER_WORDS]);
}

Test(prover_secp, edges_hold)
{
    uint32_t p[2 * NUMBER_WORDS], q[2 * NUMBER_WORDS];
    for (uint32_t i = 0; i < EDGE_COUNT * EDGE_COUNT; i++) {
        edge(p, i % EDGE_COUNT);
        edge(p + NUMBER_WORDS, i / EDGE_COUNT);
        if (memcmp(p + NUMBER_WORDS, ZERO, sizeof ZERO) != 0)
            expect_honest(p, NULL);
        for (uint32_t k = 0; k < EDGE_COUNT; k++) {
            edge(q, k);
            edge(q + NUMBER_WORDS, (i + k) % EDGE_COUNT);
            if (k != i % EDGE_COUNT)
                expect_honest(p, q);
        }
    }
}

Test(prover_secp, points_and_random_numbers_hold)
{
    uint32_t p[2 * NUMBER_WORDS], q[2 * NUMBER_WORDS];
    memcpy(p, GENERATOR, sizeof p);
    for (uint32_t i = 0; i < 100; i++) {
        expect_honest(p, NULL);
        td_chip_secp_double(p);
        expect_honest(p, GENERATOR);
        td_chip_secp_add(p, GENERATOR);
        for (uint32_t k = 0; k < 2 * NUMBER_WORDS; k++)
            q[k] = random_word() >> 1;
        expect_honest(q, p);
    }
}

/* ---- lies */

static void expect_refused(const char *why)
{
    cr_expect(!one_table_holds(&table), "accepted: %s", why);
    cr_expect(strstr(table.fault, why) != NULL, "%s, but: %s", why, table.fault);
}

/* Small numbers for which all sums and products are right. */
static struct prv_secp_call line(bool doubles, const int8_t numbers[SECP_NUMBERS])
{
    struct prv_secp_call call = record(GENERATOR, doubles ? NULL : (uint32_t[16]){1, [8] = 1});
    for (uint32_t i = 0; i < SECP_NUMBERS; i++)
        small(call.numbers[i], numbers[i]);
    return call;
}

/* Were it taken, any slope would do. */
Test(prover_secp, equal_x)
{
    struct prv_secp_call call = line(false, (int8_t[]){0, 3, 0, 3, 1, -4, 1, 0, 0, 1, -1, -1});
    fill(&call);
    expect_refused("apart in the end");
    memcpy(call.numbers[SECP_RUN], P, sizeof P); /* also 0 */
    fill(&call);
    expect_refused("apart in the end");
    *cell(0, SECP_INVERSE) = *cell(5, SECP_INVERSE + 1) = 1;
    expect_refused("apart in the end");
    *cell(0, SECP_APART) = 1;
    for (uint32_t row = 1; row < NUMBER_WORDS; row++)
        *cell(row, SECP_APART) = 1;
    expect_refused("not apart to begin with");
    /* The same point with another name for x. */
    memcpy(call.numbers[SECP_X2], P, sizeof P);
    fill(&call);
    expect_refused("in u16");
}

Test(prover_secp, doubling_with_y_zero)
{
    struct prv_secp_call call = line(true, (int8_t[]){0, 0, 0, 0, 1, -1, 1, 0, 0, 1, -1, -1});
    fill(&call);
    expect_refused("apart in the end");
}

/* Each coordinate with p added, where all sums hold as well. */
Test(prover_secp, coordinates_above_the_prime)
{
    static const struct {
        int8_t line[SECP_NUMBERS];
        uint8_t small[3], count;
    } LINES[] = {
        {{-6, -18, 2, -10, 5, 7, 1, 8, 8, 1, -11, -11}, {SECP_X2, SECP_X3, SECP_Y3}, 3},
        {{2, 10, -6, 18, 5, -7, -1, -8, 8, 1, -3, 3}, {SECP_X1, SECP_Y1}, 2},
        {{-6, -2, 2, 6, 5, -9, 1, 8, 8, 1, -11, -11}, {SECP_Y2}, 1},
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        struct prv_secp_call call = line(false, LINES[i].line);
        fill(&call);
        cr_assert(one_table_holds(&table), "line %zu, %s", i, table.fault);
        for (uint32_t k = 0; k < LINES[i].count; k++) {
            uint32_t which = LINES[i].small[k];
            struct prv_secp_call lie = call;
            memcpy(lie.numbers[which], P, sizeof P);
            lie.numbers[which][0] += call.numbers[which][0];
            fill(&lie);
            expect_refused("in u16");
        }
    }
}

/* A number that does not belong to the line, with the carries that fit it best. */
Test(prover_secp, numbers_off_by_one)
{
    for (uint32_t doubles = 0; doubles < 2; doubles++) {
        struct prv_secp_call call = record(GENERATOR, doubles ? NULL : (uint32_t[16]){5, [8] = 6});
        for (uint32_t i = 0; i < SECP_NUMBERS; i++) {
            if (i == SECP_SLOPE)
                continue; /* mulmod's to refuse */
            for (uint32_t word = 0; word < NUMBER_WORDS; word++) {
                struct prv_secp_call lie = call;
                lie.numbers[i][word] ^= 1;
                fill(&lie);
                cr_expect(!one_table_holds(&table), "number %u, word %u", i, word);
            }
        }
    }
}

/* What is written must be in range, whatever carries say: nobody has checked it before. */
Test(prover_secp, limbs_out_of_range)
{
    struct prv_secp_call call = record(GENERATOR, (uint32_t[16]){5, [8] = 6});
    for (uint32_t k = 0; k < 2; k++) {
        uint32_t by_range = 0;
        for (uint32_t row = 0; row < NUMBER_WORDS; row++) {
            fill(&call);
            *cell(row, SECP_NUMBER + 2 * (SECP_X3 + k)) += 1u << 16;
            *cell(row, SECP_NUMBER + 2 * (SECP_X3 + k) + 1) -= 1;
            for (uint32_t sum = k == 0 ? 1 : 4; sum < 5; sum += 2) {
                uint32_t *carry = cell(row, SECP_MIDDLE + sum);
                *carry = td_kb_raw_add(*carry, 1);
            }
            cr_expect(!one_table_holds_at(&table, row));
            by_range += strstr(table.fault, "in u16") != NULL;
        }
        cr_expect_gt(by_range, 0);
    }
}

Test(prover_secp, operands_read_after_the_output)
{
    struct prv_secp_call call = record(GENERATOR, (uint32_t[16]){5, [8] = 6});
    for (uint32_t k = 0; k < 4; k++) {
        struct prv_secp_call lie = call;
        for (uint32_t i = 0; i < NUMBER_WORDS; i++)
            lie.before[k][i] = call.ts + 7;
        fill(&lie);
        expect_refused("in u13");
    }
}

Test(prover_secp, pointers)
{
    static const uint32_t BAD[] = {FROM + 1,   FROM + 2,   FROM + 3,
                                   0x40000000, 0x80000000, TD_KB_P + FROM};
    struct prv_secp_call call = record(GENERATOR, (uint32_t[16]){5, [8] = 6});
    for (uint32_t i = 0; i < 2 * sizeof BAD / sizeof BAD[0]; i++) {
        struct prv_secp_call lie = call;
        lie.arguments[i % 2] = BAD[i / 2];
        fill(&lie);
        for (uint32_t row = 0; row < 4; row += 2) {
            struct td_kb low = {.v = lie.arguments[row / 2] & UINT16_MAX};
            *cell(row, SECP_CHECKED) = td_kb_mul(low, td_kb_inv((struct td_kb){.v = 4})).v;
        }
        expect_refused("in u14");
    }
}

/* ---- every cell */

Test(prover_secp, no_cell_may_change)
{
    static const uint32_t CHANGES[] = {1, TD_KB_P - 1, 1u << 16, TD_KB_P / 2, 2};
    struct prv_secp_call adds = record(GENERATOR, (uint32_t[16]){5, 1, 1, 1, 1, 1, 1, 1, 6});
    struct prv_secp_call doubles = record(GENERATOR, NULL);
    fill(&adds);
    prv_secp_fill(table.cells + NUMBER_WORDS, table.stride, &doubles);
    cr_assert(one_table_holds(&table), "%s", table.fault);
    for (uint32_t i = 0; i < 2 * NUMBER_WORDS * SECP_COLUMNS; i++) {
        uint32_t row = i / SECP_COLUMNS, column = i % SECP_COLUMNS, was = *cell(row, column);
        uint64_t story = one_table_story(&table, row);
        if (row >= NUMBER_WORDS && column >= SECP_AT + 4 && column < SECP_NUMBER)
            continue; /* doubling has no other point */
        for (size_t k = 0; k < sizeof CHANGES / sizeof CHANGES[0]; k++) {
            *cell(row, column) = td_kb_raw_add(was, CHANGES[k]);
            bool noticed =
                !one_table_holds_at(&table, row) || one_table_story(&table, row) != story;
            cr_expect(noticed, "row %u, %s + %u", row, table.chip.column_names[column], CHANGES[k]);
        }
        *cell(row, column) = was;
    }
}

/* ---- in the machine */

/* Sums over their own operands and over half of them; what is put out depends on all of them. */
Test(prover_secp, a_run_with_calls_balances)
{
    enum { POINTS = 30, POINT = 2 * NUMBER_WORDS };
    static struct call_program p;
    static uint32_t input[POINTS * POINT];
    uint32_t rows[PRV_TABLE_COUNT];

    for (uint32_t i = 0; i < POINTS; i++) {
        const uint32_t at = RV32_INPUT_BASE + 4 * POINT * i;
        for (uint32_t k = 0; k < POINT; k++)
            input[POINT * i + k] = random_word() >> 1;
        call_program_add(&p, TD_CHIP_SECP_DOUBLE, (uint32_t[]){at, 1, 2, 3});
        if (i == 0)
            continue;
        call_program_add(&p, TD_CHIP_SECP_ADD, (uint32_t[]){at, at - 4 * POINT, 2, 3});
        call_program_add(&p, TD_CHIP_SECP_ADD, (uint32_t[]){at, at - 2 * POINT, 2, 3});
        call_program_add(&p, TD_CHIP_U256_MULMOD, (uint32_t[]){RV32_RAM_BASE, at, at, at + 32});
    }
    call_program_expect_balance(&p, RV32_INPUT_BASE + 4 * POINT * (POINTS - 1),
                                td_bytes_of(input, sizeof input), rows);
    cr_expect_eq(rows[PRV_TABLE_SECP], NUMBER_WORDS * (3 * POINTS - 2));
}
