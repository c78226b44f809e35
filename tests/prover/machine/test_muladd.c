/* Honest modular calls: OpenSSL says what is right, and their rows must hold.  test_mulmod.c has
 * the lies. */
#include <criterion/criterion.h>
#include <openssl/bn.h>

#include "prover/machine/mulmod_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

#define WORDS MULMOD_WIDE_WORDS
#define AT(k) (RV32_RAM_BASE + 4u * WORDS * (k))

enum { OLD, A, B, M };

static const enum td_chip CALLS[] = {TD_CHIP_U256_MULMOD, TD_CHIP_U256_MULADD, TD_CHIP_U256_MULSUB,
                                     TD_CHIP_U384_MULMOD, TD_CHIP_U384_MULADD, TD_CHIP_U384_MULSUB,
                                     TD_CHIP_U256_MULDIV};

static struct one_table table;
static struct rv32_modular op;
static enum td_chip number;
static uint32_t in[4][WORDS];

static void open_table(enum td_chip call)
{
    number = call;
    cr_assert(rv32_modular_of_call(&op, call));
    one_table_init(&table, "mulmod",
                   op.words == WORDS ? prv_describe_mulmod_wide : prv_describe_mulmod, 1);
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
    const int bits = (int)(32 * op.words);
    if (op.kind == RV32_MODULAR_SET)
        BN_zero(n[OLD]);
    if (BN_is_zero(n[M]))
        cr_assert(BN_set_bit(n[M], bits));
    cr_assert(BN_mul(n[A], n[A], n[B], ctx));
    if (op.kind == RV32_MODULAR_DIV)
        cr_assert(BN_div(n[OLD], NULL, n[A], n[M], ctx) &&
                  (BN_num_bits(n[OLD]) <= bits || BN_mask_bits(n[OLD], bits)));
    else
        cr_assert((op.kind == RV32_MODULAR_SUB ? BN_mod_sub : BN_mod_add)(n[OLD], n[OLD], n[A],
                                                                          n[M], ctx));
    cr_assert_gt(BN_bn2lebinpad(n[OLD], (uint8_t *)out, (int)(4 * op.words)), 0);
    for (uint32_t k = 0; k < 4; k++)
        BN_free(n[k]);
    BN_CTX_free(ctx);
}

/* The next random call that the emulator performs. */
static struct prv_mulmod_call next_call(void)
{
    struct prv_mulmod_call call;
    struct prv_mulmod_trace t = {.calls = &call, .cap = 1, .words = op.words};
    struct one_call c;
    uint32_t got[WORDS], want[WORDS];
    do
        choose_operands();
    while (!rv32_modular_accepts(op, in[OLD], in[M]));
    one_call_open(&c, number, (uint32_t[]){AT(OLD), AT(A), AT(B), AT(M)});
    for (uint32_t k = 0; k < 4; k++)
        memcpy(one_call_word(&c, AT(k)), in[k], sizeof in[k]);
    one_call_record(&c, &PRV_CALL_MULMOD_WIDE, &t, got, op.words);
    reference(want);
    cr_assert_eq(t.call_count, 1);
    cr_assert_arr_eq(got, want, sizeof got[0] * op.words);
    cr_assert_arr_eq(op.kind == RV32_MODULAR_DIV ? call.quotient : call.remainder, want,
                     sizeof got[0] * op.words);
    return call;
}

static void fill(const struct prv_mulmod_call *call)
{
    memset(table.cells, 0, table.chip.main_count * table.stride * sizeof *table.cells);
    prv_mulmod_fill(table.cells, table.stride, call, op.words);
}

Test(prover_muladd, honest_calls_hold_and_agree_with_openssl)
{
    for (size_t k = 0; k < sizeof CALLS / sizeof CALLS[0]; k++) {
        open_table(CALLS[k]);
        for (uint32_t i = 0; i < 600; i++) {
            const struct prv_mulmod_call call = next_call();
            fill(&call);
            cr_assert(one_table_holds(&table), "call %u: %s", number, table.fault);
        }
        one_table_free(&table);
    }
}

Test(prover_muladd, a_subtraction_from_the_modulus_is_refused)
{
    const uint32_t m[WORDS] = {5, 7}, below[WORDS] = {4, 7}, zero[WORDS] = {0};
    cr_expect(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_SUB}, below, m));
    cr_expect_not(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_SUB}, m, m));
    cr_expect(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_ADD}, m, m));
    cr_expect(rv32_modular_accepts((struct rv32_modular){WORDS, RV32_MODULAR_SUB}, m, zero));
}

/* Every call, with operands that overlap wholly, in part and not at all. */
Test(prover_muladd, a_run_with_calls_balances)
{
    enum { ROUNDS = 20, KINDS = sizeof CALLS / sizeof CALLS[0] };
    static struct call_program p;
    static uint32_t input[ROUNDS * KINDS][4][WORDS];
    uint32_t rows[PRV_TABLE_COUNT];

    for (uint32_t i = 0; i < ROUNDS * KINDS; i++) {
        const uint32_t at = RV32_INPUT_BASE + (uint32_t)sizeof in * i, step = sizeof in[0];
        const uint32_t a = i % 3 == 0 ? at : i % 3 == 1 ? at + 4 : at + step;
        cr_assert(rv32_modular_of_call(&op, CALLS[i % KINDS]));
        do
            choose_operands();
        while (!rv32_modular_accepts(op, in[OLD], in[M]));
        memcpy(input[i], in, sizeof in);
        call_program_add(
            &p, CALLS[i % KINDS],
            (uint32_t[]){at, a, i % 4 == 0 ? at + 3 * step : at + 2 * step, at + 3 * step});
    }
    call_program_expect_balance(&p, RV32_INPUT_BASE, td_bytes_of(input, sizeof input), rows);
    cr_expect_eq(rows[PRV_TABLE_MULMOD], 4 * ROUNDS);
    cr_expect_eq(rows[PRV_TABLE_MULMOD_WIDE], 3 * ROUNDS);
}
