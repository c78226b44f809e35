/* The modular calls that accumulate, and the table for twelve words; OpenSSL says what is right. */
#include <criterion/criterion.h>
#include <openssl/bn.h>

#include "prover/machine/mulmod_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

#define WORDS MULMOD_WIDE_WORDS
#define AT(k) (RV32_RAM_BASE + 4u * WORDS * (k))

enum { OLD, A, B, M };

static const enum td_chip CALLS[] = {TD_CHIP_U256_MULMOD, TD_CHIP_U256_MULADD, TD_CHIP_U256_MULSUB,
                                     TD_CHIP_U384_MULMOD, TD_CHIP_U384_MULADD, TD_CHIP_U384_MULSUB};

static struct one_table table;
static struct rv32_modular op;
static enum td_chip number;
static uint32_t in[4][WORDS];

static void open_table(enum td_chip call)
{
    number = call;
    cr_assert(rv32_modular_of_call(&op, call));
    one_table_init(&table, "mulmod",
                   op.words == WORDS ? prv_describe_mulmod_wide : prv_describe_mulmod, 5);
}

/* Words of all ones, zeros and high bits reach the largest carries and the division's corrections.
 */
static void choose_operands(void)
{
    static const uint32_t EDGES[] = {0, 1, 0x7fffffff, 0x80000000, 0xfffffffe, 0xffffffff};
    for (uint32_t k = 0; k < 4; k++) {
        const uint32_t style = random_word() % 4;
        const uint32_t words = random_word() % 2 ? op.words : random_word() % (op.words + 1);
        for (uint32_t i = 0; i < op.words; i++)
            in[k][i] = i >= words   ? 0
                       : style == 0 ? UINT32_MAX
                       : style == 1 ? random_word()
                                    : EDGES[random_word() % 6];
    }
}

static void reference(uint32_t *out)
{
    BN_CTX *ctx = BN_CTX_new();
    BIGNUM *n[4];
    for (uint32_t k = 0; k < 4; k++)
        n[k] = BN_lebin2bn((const uint8_t *)in[k], (int)(4 * op.words), NULL);
    if (op.kind == RV32_MODULAR_SET)
        BN_zero(n[OLD]);
    cr_assert(BN_mul(n[A], n[A], n[B], ctx));
    cr_assert(
        (op.kind == RV32_MODULAR_SUB ? BN_mod_sub : BN_mod_add)(n[OLD], n[OLD], n[A], n[M], ctx));
    cr_assert_gt(BN_bn2lebinpad(n[OLD], (uint8_t *)out, (int)(4 * op.words)), 0);
    for (uint32_t k = 0; k < 4; k++)
        BN_free(n[k]);
    BN_CTX_free(ctx);
}

/* The next random call that the emulator performs. */
static struct prv_mulmod_call next_call(void)
{
    struct prv_mulmod_call call;
    struct prv_mulmod_trace t = {.calls = &call, .cap = 2 * WORDS, .words = op.words};
    struct one_call c;
    uint32_t got[WORDS], want[WORDS];
    do
        choose_operands();
    while (!rv32_modular_accepts(op, in[OLD], in[M]));
    one_call_open(&c, number, (uint32_t[]){AT(OLD), AT(A), AT(B), AT(M)});
    for (uint32_t k = 0; k < 4; k++)
        memcpy(one_call_word(&c, AT(k)), in[k], sizeof in[k]);
    const uint32_t rows = prv_mulmod_rows(&c.box.m);
    one_call_record(&c, &PRV_CALL_MULMOD_WIDE, &t, got, op.words);
    reference(want);
    cr_assert_eq(t.call_count, 1);
    cr_assert_eq(call.rows, rows);
    cr_assert_arr_eq(got, want, sizeof got[0] * op.words);
    cr_assert_arr_eq(call.remainder, want, sizeof got[0] * op.words);
    return call;
}

static void fill(const struct prv_mulmod_call *call)
{
    memset(table.cells, 0, table.chip.main_count * table.stride * sizeof *table.cells);
    prv_mulmod_fill(table.cells, table.stride, call, op.words);
}

static uint32_t *cell(uint32_t row, uint32_t column)
{
    return &table.cells[column * table.stride + row];
}

#define FOR_EACH_CALL                                                                              \
    for (size_t call_ = 0; call_ < 6 && (open_table(CALLS[call_]), true);                          \
         one_table_free(&table), call_++)

Test(prover_muladd, honest_calls_hold_and_agree_with_openssl)
{
    FOR_EACH_CALL
    {
        for (uint32_t i = 0; i < 400; i++) {
            const struct prv_mulmod_call call = next_call();
            fill(&call);
            cr_assert(one_table_holds(&table), "call %u: %s", number, table.fault);
        }
    }
}

Test(prover_muladd, a_subtraction_from_the_modulus_is_refused)
{
    const uint32_t m[WORDS] = {5, 7}, below[WORDS] = {4, 7}, zero[WORDS] = {0};
    cr_expect(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_SUB}, below, m));
    cr_expect_not(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_SUB}, m, m));
    cr_expect(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_ADD}, m, m));
    cr_expect_not(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_ADD}, m, zero));
}

/* Rows that are right for one kind of call, under the flags of another from some row on. */
Test(prover_muladd, the_kind_holds_for_the_whole_call)
{
    FOR_EACH_CALL
    {
        struct prv_mulmod_call call = next_call();
        memset(call.words[MULMOD_OF_A], 0, sizeof call.words[0]); /* any flags fit these sums */
        memset(call.words[MULMOD_OF_OUT], 0, sizeof call.words[0]);
        memset(call.quotient, 0, sizeof call.quotient);
        memset(call.remainder, 0, sizeof call.remainder);
        for (uint32_t i = 0; i < 2 * op.words; i++) {
            fill(&call);
            cr_assert(one_table_holds(&table), "%s", table.fault);
            const uint64_t story = one_table_story(&table, 0);
            for (uint32_t row = i / 2; row < op.words; row++)
                *cell(row, i % 2 == 0 ? MULMOD_KEEPS : MULMOD_SUBTRACTS) ^= 1;
            cr_expect(!one_table_holds(&table) || one_table_story(&table, 0) != story,
                      "call %u, %u", number, i);
        }
    }
}

/* r + m, with the quotient that makes the equation hold. */
Test(prover_muladd, results_are_canonical)
{
    FOR_EACH_CALL
    {
        for (uint32_t done = 0; done < 20;) {
            struct prv_mulmod_call call = next_call();
            uint64_t carry = 0;
            for (uint32_t i = 0; i < op.words; i++, carry >>= 32)
                call.remainder[i] = (uint32_t)(carry += (uint64_t)call.remainder[i] + in[M][i]);
            if (carry != 0 || call.quotient[0] == 0 || call.quotient[0] == UINT32_MAX)
                continue;
            call.quotient[0] += op.kind == RV32_MODULAR_SUB ? 1 : UINT32_MAX;
            fill(&call);
            cr_expect_not(one_table_holds(&table));
            cr_expect_not_null(strstr(table.fault, "in u16"), "%s", table.fault);
            done++;
        }
    }
}

/* Whether the row looks up a number that has more than 16 bits, whatever its constraints say. */
static bool exceeds_u16(uint32_t row)
{
    (void)one_table_story(&table, row);
    const struct td_kb *say = table.said;
    for (uint32_t i = 0; i < table.chip.interaction_count; i++) {
        if (table.chip.interactions[i].bus == BUS_U16 && say[0].v != 0 && say[1].v > UINT16_MAX)
            return true;
        say += 1 + table.chip.interactions[i].length;
    }
    return false;
}

Test(prover_muladd, wide_carries_have_fifteen_bits)
{
    static const int32_t CARRIES[] = {-(1 << 14) - 1, -(1 << 14), (1 << 14) - 1, 1 << 14};
    open_table(TD_CHIP_U384_MULADD);
    const struct prv_mulmod_call call = next_call();
    const uint32_t upper = MULMOD_UPPER_OF(WORDS);
    for (uint32_t i = 0; i < 4 * (2 + upper); i++) {
        const uint32_t k = i / 4, value = put_signed(CARRIES[i % 4]);
        bool refused = false;
        fill(&call);
        if (k >= upper)
            *cell(3, MULMOD_CARRY + k - upper) = value;
        for (uint32_t back = 0; k < upper && back < call.rows; back++)
            *cell(call.rows - 1 - back, MULMOD_LATER_OF(WORDS) + (k + 2 * back) % upper) = value;
        for (uint32_t row = 0; row < call.rows; row++)
            refused = refused || exceeds_u16(row);
        cr_expect_eq(refused, i % 4 == 0 || i % 4 == 3, "carry %u", k);
    }
    one_table_free(&table);
}

Test(prover_muladd, no_cell_may_change)
{
    FOR_EACH_CALL
    {
        struct prv_mulmod_call call;
        do
            call = next_call();
        while (call.rows != op.words + 1);
        fill(&call);
        for (uint32_t i = 0; i < call.rows * table.chip.main_count; i++) {
            const uint32_t row = i / table.chip.main_count, column = i % table.chip.main_count;
            const uint32_t was = *cell(row, column);
            const uint64_t story = one_table_story(&table, row);
            if (row == op.words && ((column >= MULMOD_AT && column < MULMOD_A) ||
                                    column == MULMOD_OLD || column == MULMOD_OLD + 1))
                continue; /* a row for the quotient has no memory */
            *cell(row, column) = td_kb_raw_add(was, i % 2 == 0 ? 1 : TD_KB_P - 1);
            cr_expect(!one_table_holds_at(&table, row) || one_table_story(&table, row) != story,
                      "call %u, row %u, %s", number, row, table.chip.column_names[column]);
            *cell(row, column) = was;
        }
    }
}

Test(prover_muladd, a_run_with_overlapping_operands_balances)
{
    static struct call_program p;
    static uint32_t input[3 * WORDS];
    uint32_t rows[PRV_TABLE_COUNT];
    const uint32_t a = RV32_INPUT_BASE, b = a + 4 * WORDS, m = b + 4 * WORDS;
    for (uint32_t i = 0; i < 3 * WORDS; i++)
        input[i] = random_word();
    for (uint32_t i = 0; i < 18; i++)
        call_program_add(&p, CALLS[i % 6],
                         (uint32_t[]){AT(0), i < 6 ? a : AT(0), i < 12 ? b : AT(0), m});
    call_program_expect_balance(&p, AT(0), td_bytes_of(input, sizeof input), rows);
    cr_expect_geq(rows[PRV_TABLE_MULMOD_WIDE], 9 * WORDS);
}
