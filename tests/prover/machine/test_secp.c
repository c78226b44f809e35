/* prover/machine/secp.  Honest calls must agree with OpenSSL's arithmetic and their rows must hold;
 * a row that is consistent in everything but one lie must fail by the check that is there for it.
 * Coordinates need not be those of a point of the curve. */
#include <criterion/criterion.h>
#include <openssl/bn.h>

#include "prover/machine/secp_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

#define ONES 0xFFFFFFFF
#define AT(k) (RV32_RAM_BASE + SECP_BYTES * (k))

typedef uint32_t number[NUMBER_WORDS];

static const number PRIME = {0xFFFFFC2F, 0xFFFFFFFE, ONES, ONES, ONES, ONES, ONES, ONES};
static const number EDGES[] = {
    {0},
    {1},
    {0xFFFFFC2E, 0xFFFFFFFE, ONES, ONES, ONES, ONES, ONES, ONES},
    {ONES, 0xFFFFFFFD, ONES, ONES, ONES, ONES, ONES, ONES},
    {ONES, ONES, ONES, ONES, ONES, ONES, ONES, 0xFFFEFFFF},
    {0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F,
     0x7F7F7F7F},
    {0x7F7F7F80, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F, 0x7F7F7F7F,
     0x7F7F7F7F},
};
#define EDGE_COUNT (sizeof EDGES / sizeof EDGES[0])
static const enum td_chip CALLS[4] = {TD_CHIP_SECP_ADD, TD_CHIP_SECP_DOUBLE, TD_CHIP_SECP_ADD_XY,
                                      TD_CHIP_SECP_SUB_XY};

static struct one_table table;

static void open_table(void)
{
    one_table_init(&table, "secp", prv_describe_secp, 1);
}

static void close_table(void)
{
    one_table_free(&table);
}

TestSuite(prover_secp, .init = open_table, .fini = close_table);

static uint32_t *cell(uint32_t column)
{
    return &table.cells[column * table.stride];
}

static void fill(const struct prv_secp_call *call)
{
    memset(table.cells, 0, SECP_COLUMNS * table.stride * sizeof *table.cells);
    prv_secp_fill(table.cells, table.stride, call);
}

static void expect_fault(const char *fault)
{
    cr_expect_not(one_table_holds(&table), "%s is not noticed", fault);
    cr_expect_not_null(strstr(table.fault, fault), "%s, not %s", table.fault, fault);
}

static void expect_call(struct prv_secp_call call, const char *fault)
{
    fill(&call);
    if (fault == NULL)
        cr_expect(one_table_holds(&table), "%s", table.fault);
    else
        expect_fault(fault);
}

/* ---- honest calls; `in` is x1, y1, x2, y2 */

static void reference(uint32_t out[2 * NUMBER_WORDS], enum td_chip call, number in[4])
{
    BN_CTX *ctx = BN_CTX_new();
    BIGNUM *n[7], *p = BN_lebin2bn((const uint8_t *)PRIME, SECP_BYTES, NULL);
    for (uint32_t i = 0; i < 7; i++)
        n[i] = BN_lebin2bn((const uint8_t *)in[i % 4], SECP_BYTES, NULL);
    BIGNUM *x1 = n[0], *y1 = n[1], *x2 = n[2], *y2 = n[3], *h = n[4], *x = n[5], *y = n[6];
    BN_set_negative(y2, call == TD_CHIP_SECP_SUB_XY);
    if (call == TD_CHIP_SECP_DOUBLE)
        cr_assert(BN_copy(x2, x1) && BN_sqr(y, x1, ctx) && BN_mul_word(y, 3) && BN_add(x, y1, y1));
    else
        cr_assert(BN_sub(y, y2, y1) && BN_mod_sub(x, x2, x1, p, ctx));
    cr_assert(BN_mod_inverse(h, x, p, ctx) && BN_mod_mul(h, h, y, p, ctx));
    cr_assert(BN_sqr(x, h, ctx) && BN_sub(x, x, x1) && BN_mod_sub(x, x, x2, p, ctx));
    cr_assert(BN_sub(y, x1, x) && BN_mul(y, y, h, ctx) && BN_mod_sub(y, y, y1, p, ctx));
    cr_assert_gt(BN_bn2lebinpad(x, (uint8_t *)out, SECP_BYTES), 0);
    cr_assert_gt(BN_bn2lebinpad(y, (uint8_t *)(out + NUMBER_WORDS), SECP_BYTES), 0);
    for (uint32_t i = 0; i < 7; i++)
        BN_free(n[i]);
    BN_free(p);
    BN_CTX_free(ctx);
}

static struct prv_secp_call record(enum td_chip number_of_call, number in[4])
{
    struct prv_secp_call call;
    struct prv_secp_trace t = {.calls = &call, .cap = 1};
    struct one_call c;
    uint32_t got[2 * NUMBER_WORDS], want[2 * NUMBER_WORDS];
    const uint32_t y2 = number_of_call == TD_CHIP_SECP_ADD ? AT(3) : AT(5);

    one_call_open(&c, number_of_call, (uint32_t[]){AT(0), AT(2), AT(5), 7});
    for (uint32_t i = 0; i < 4; i++)
        memcpy(one_call_word(&c, i < 3 ? AT(i) : y2), in[i], SECP_BYTES);
    one_call_record(&c, &PRV_CALL_SECP, &t, got, 2 * NUMBER_WORDS);
    reference(want, number_of_call, in);
    cr_assert_eq(t.call_count, 1);
    cr_assert_arr_eq(got, want, sizeof want);
    return call;
}

static struct prv_secp_call random_call(enum td_chip call)
{
    number in[4];
    for (uint32_t i = 0; i < 4 * NUMBER_WORDS; i++)
        in[i / NUMBER_WORDS][i % NUMBER_WORDS] = random_word();
    return record(call, in);
}

Test(prover_secp, edges_hold)
{
    for (size_t i = 0; i < EDGE_COUNT * EDGE_COUNT * EDGE_COUNT * EDGE_COUNT; i++) {
        number in[4];
        for (size_t k = 0, rest = i; k < 4; k++, rest /= EDGE_COUNT)
            memcpy(in[k], EDGES[rest % EDGE_COUNT], SECP_BYTES);
        if (memcmp(in[0], in[2], SECP_BYTES) != 0)
            expect_call(record(i % 2 == 0 ? TD_CHIP_SECP_ADD : TD_CHIP_SECP_SUB_XY, in), NULL);
        if (i >= EDGE_COUNT && i < EDGE_COUNT * EDGE_COUNT)
            expect_call(record(TD_CHIP_SECP_DOUBLE, in), NULL);
    }
}

Test(prover_secp, random_values_hold)
{
    for (uint32_t i = 0; i < 600; i++)
        expect_call(random_call(CALLS[i % 4]), NULL);
}

/* ---- lies */

static void add(number to, const number x)
{
    uint64_t carry = 0;
    for (uint32_t i = 0; i < NUMBER_WORDS; i++, carry >>= 32) {
        carry += (uint64_t)to[i] + x[i];
        to[i] = (uint32_t)carry;
    }
}

/* A call of small numbers, in the order of enum prv_secp_number; a negative one is p less. */
static struct prv_secp_call line(enum td_chip call, int slope, const int numbers[SECP_NUMBERS])
{
    struct prv_secp_call c = {.ts = ONE_CALL_TS, .number = call};
    memset(c.slope, SECP_DIGIT_BIAS, sizeof c.slope);
    c.slope[0] += (uint32_t)slope;
    for (uint32_t i = 0; i < SECP_NUMBERS; i++) {
        if (numbers[i] < 0)
            memcpy(c.numbers[i], PRIME, SECP_BYTES);
        c.numbers[i][0] += (uint32_t)numbers[i];
    }
    return c;
}

/* Any slope fits a point and itself, and any tangent fits (0, 0). */
Test(prover_secp, a_run_of_zero_is_unprovable)
{
    for (uint32_t k = 0; k < 4; k++) {
        struct prv_secp_call c = line(CALLS[k], 2, (int[]){0, 0, 4, 0, 0, -8});
        expect_call(c, "the run is not 0");
        *cell(SECP_NORM) = *cell(SECP_NORM_INVERSE) = 1;
        expect_fault("norm of the run");
        /* The same with p for 0. */
        add(c.numbers[SECP_U], PRIME);
        if (CALLS[k] == TD_CHIP_SECP_DOUBLE) {
            expect_call(c, "a doubling has u = y1");
            add(c.numbers[SECP_Y1], PRIME);
        }
        expect_call(c, "below p");
    }
}

Test(prover_secp, coordinates_are_canonical)
{
    const struct prv_secp_call honest = line(TD_CHIP_SECP_ADD, -3, (int[]){0, 1, 8, 24, 21, 0});
    expect_call(honest, NULL);
    for (uint32_t i = 0; i < SECP_NUMBERS; i++) {
        struct prv_secp_call c = honest;
        const uint32_t own = SECP_BELOW + SECP_BELOW_COLUMNS * i;
        add(c.numbers[i], PRIME);
        expect_call(c, "below p");
        for (uint32_t k = 3; k-- > 0;) { /* with the carries denied */
            *cell(own + k) = 0;
            expect_fault("in u16");
        }
    }
}

Test(prover_secp, wrong_results)
{
    static const char *const FAULTS[] = {"slope", "x of the result", "y of the result"};
    for (uint32_t i = 0; i < 4 * 3 * NUMBER_WORDS; i++) {
        struct prv_secp_call c = random_call(CALLS[i % 4]);
        const uint32_t which = i / 4 % 3;
        (which == 0 ? c.slope : c.numbers[which == 1 ? SECP_X3 : SECP_Y3])[i / 12] ^= 1;
        expect_call(c, FAULTS[which]);
    }
    expect_call(random_call(TD_CHIP_SECP_SUB_XY), NULL);
    *cell(SECP_NEGATES) = 0;
    expect_fault("slope");
}

/* One number is off by P 2^(16 k), for the field's prime P = 0x7F000001.  With a slope of 0 it is
 * part of one equation, which still holds in the field; only carries are out of range. */
Test(prover_secp, carries_out_of_range)
{
    const struct prv_secp_call honest = line(TD_CHIP_SECP_ADD, 0, (int[]){1, -1, 0, 0, 0, 0});
    const uint32_t high = TD_KB_P >> 16;
    for (uint32_t i = 0; i < SECP_EQUATIONS * (SECP_LIMBS - 1); i++) {
        const uint32_t equation = i % SECP_EQUATIONS, k = i / SECP_EQUATIONS;
        uint32_t carry = SECP_CARRY_OF(equation) + k;
        expect_call(honest, NULL);
        if (equation == SECP_OF_X) {
            *cell(SECP_BYTE + SECP_BYTES * SECP_X3 + 2 * k) = 1;
            *cell(SECP_BYTE + SECP_BYTES * SECP_X3 + 2 * k + 3) = high >> 8;
        } else {
            const uint32_t limb = SECP_LIMB + SECP_LIMBS * (equation == SECP_OF_Y ? 2 : 1) + k;
            *cell(limb) = 1;
            *cell(limb + 1) = high;
        }
        if (equation == SECP_OF_SLOPE) {
            carry += k;
            *cell(carry++) = high << 8;
        }
        *cell(carry) = td_kb_raw_add(*cell(carry), high);
        expect_fault(equation == SECP_OF_SLOPE ? "in u16" : "in u14");
    }
}

Test(prover_secp, each_digit_and_carry_is_range_checked)
{
    expect_call(line(TD_CHIP_SECP_ADD, 0, (int[]){1, -1, 0, 0, 0, 0}), NULL);
    for (uint32_t column = SECP_BYTE; column < SECP_COLUMNS; column++) {
        const uint32_t was = *cell(column);
        const bool is_short = column >= SECP_CARRY_OF(SECP_OF_X);
        if ((column >= SECP_LIMB && column < SECP_LIMB + 2 * SECP_LIMBS) || /* from MEM */
            (column >= SECP_BELOW && column < SECP_QUOTIENT))
            continue;
        *cell(column) = column < SECP_LIMB                            ? 256
                        : column >= SECP_SLOPE && column < SECP_BELOW ? 128
                        : is_short                                    ? 1u << 13
                                                                      : 1u << 16;
        cr_expect_not(one_table_in_range(&table, 0), "%s", table.chip.column_names[column]);
        *cell(column) = was;
    }
}

Test(prover_secp, pointers_times_and_flags)
{
    const struct prv_secp_call honest = random_call(TD_CHIP_SECP_ADD_XY);
    for (uint32_t i = 0; i < 6; i++) {
        struct prv_secp_call c = honest;
        c.arguments[i / 2] += i % 2 == 0 ? 2 : 1u << 30;
        expect_call(c, "in u14");
    }
    for (uint32_t i = 0; i < 4 * NUMBER_WORDS; i++) {
        struct prv_secp_call c = honest;
        const uint32_t k = i / NUMBER_WORDS;
        c.before[k][i % NUMBER_WORDS] = ONE_CALL_TS + 4 + (k < 2 ? 3 : k - 1);
        expect_call(c, "in u1");
    }
    expect_call(random_call(TD_CHIP_SECP_SUB_XY), NULL);
    *cell(SECP_SPLIT) = 0; /* would answer a doubling */
    expect_fault("only split sums negate");
    expect_call(random_call(TD_CHIP_SECP_DOUBLE), NULL);
    *cell(SECP_SPLIT) = 1; /* would answer a subtraction */
    expect_fault("only sums are split");
}

Test(prover_secp, no_cell_may_change)
{
    for (uint32_t k = 0; k < 4; k++) {
        expect_call(random_call(CALLS[k]), NULL);
        const uint64_t story = one_table_story(&table, 0);
        for (uint32_t column = 0; column < SECP_COLUMNS; column++) {
            const uint32_t was = *cell(column);
            if (CALLS[k] == TD_CHIP_SECP_DOUBLE && column >= SECP_AT + 2 * SECP_LIMBS &&
                column < SECP_BYTE)
                continue; /* there is no other point */
            *cell(column) = td_kb_raw_add(was, 1);
            cr_expect(!one_table_holds(&table) || one_table_story(&table, 0) != story, "%s",
                      table.chip.column_names[column]);
            *cell(column) = was;
        }
    }
}

/* Operands overlap each other and the result. */
Test(prover_secp, a_run_with_calls_balances)
{
    enum { ROUNDS = 40 };
    static struct call_program p;
    static uint32_t input[5 * NUMBER_WORDS];
    uint32_t rows[PRV_TABLE_COUNT];

    for (size_t i = 0; i < sizeof input / sizeof input[0]; i++)
        input[i] = random_word();
    for (uint32_t i = 0; i < 4 * ROUNDS; i++) {
        const uint32_t at = RV32_INPUT_BASE;
        call_program_add(&p, CALLS[i % 4],
                         (uint32_t[]){at, at + 4 + 4 * (i % 23), at + 4 * (i % 21), i});
    }
    call_program_expect_balance(&p, RV32_INPUT_BASE, td_bytes_of(input, sizeof input), rows);
    cr_expect_eq(rows[PRV_TABLE_SECP], 4 * ROUNDS);
    cr_expect_eq(rows[PRV_TABLE_MULMOD], 0);
}
