/* prover/machine/mulmod: lies in both tables.  Each row is consistent in everything but its lie,
 * and must fail by the check that is there for it.  test_muladd.c has the honest calls. */
#include <criterion/criterion.h>

#include "prover/machine/mulmod_row.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

static struct one_table table;
static uint32_t w; /* words */

static bool open_table(void)
{
    one_table_init(&table, "mulmod",
                   w == MULMOD_WORDS ? prv_describe_mulmod : prv_describe_mulmod_wide, 1);
    return true;
}

#define FOR_BOTH_TABLES                                                                            \
    for (w = MULMOD_WORDS; w <= MULMOD_WIDE_WORDS && open_table(); one_table_free(&table), w += 4)

static uint32_t *cell(uint32_t column)
{
    return &table.cells[column * table.stride];
}

static void fill(const struct prv_mulmod_call *call)
{
    memset(table.cells, 0, table.chip.main_count * table.stride * sizeof *table.cells);
    prv_mulmod_fill(table.cells, table.stride, call, w);
}

/* The claim a b = q m + r. */
static struct prv_mulmod_call claim(uint32_t a, uint32_t b, uint32_t q, uint32_t m, uint32_t r)
{
    return (struct prv_mulmod_call){
        .ts = ONE_CALL_TS, .words = {{a}, {b}, {m}}, .quotient = {q}, .remainder = {r}};
}

static void expect_fault(const char *fault)
{
    cr_expect_not(one_table_holds(&table), "%u words: %s is not noticed", w, fault);
    cr_expect_not_null(strstr(table.fault, fault), "%u words: %s, not %s", w, table.fault, fault);
}

static void expect_claim(struct prv_mulmod_call call, const char *fault)
{
    fill(&call);
    if (fault == NULL)
        cr_expect(one_table_holds(&table), "%s", table.fault);
    else
        expect_fault(fault);
}

static struct prv_mulmod_call random_call(enum rv32_modular_kind kind)
{
    struct prv_mulmod_call c = {.ts = ONE_CALL_TS, .kind = kind};
    for (uint32_t i = 0; i < 4 * w; i++)
        c.words[i / w][i % w] = random_word();
    c.words[MULMOD_OF_OUT][w - 1] = 0;
    rv32_modular_divide((struct rv32_modular){w, kind}, c.remainder, c.quotient,
                        c.words[MULMOD_OF_A], c.words[MULMOD_OF_B], c.words[MULMOD_OF_OUT],
                        c.words[MULMOD_OF_M]);
    return c;
}

Test(prover_mulmod, results_are_canonical)
{
    FOR_BOTH_TABLES
    {
        expect_claim(claim(5, 6, 4, 7, 2), NULL);
        expect_claim(claim(5, 7, 4, 7, 7), "u16"); /* r = m */
        expect_claim(claim(5, 6, 3, 7, 9), "u16");
        *cell(MULMOD_DISTANCE) = 0;
        expect_fault("distance");
        *cell(MULMOD_MARK(w)) = 0;
        expect_fault("one mark");
        *cell(MULMOD_WRAPS) = 1;
        expect_fault("only 0 wraps");

        /* 0x10002 for 0x10005 - 3: the lower limb is less, the upper one is not equal. */
        expect_claim(claim(0x10005, 1, 1, 3, 0x10002), "u16");
        *cell(MULMOD_MARK(w)) = 1;
        *cell(MULMOD_MARK(w) + 1) = *cell(MULMOD_DISTANCE) = 0;
        expect_fault("equal above the mark");
    }
}

/* With 0 for 2^(32 words) taken as the number 0, any quotient would do. */
Test(prover_mulmod, modulus_zero_wraps)
{
    FOR_BOTH_TABLES
    {
        expect_claim(claim(5, 6, 0, 0, 30), NULL);
        expect_claim(claim(5, 6, 9, 0, 30), "a b = q m + r");
        *cell(MULMOD_WRAPS) = *cell(MULMOD_CARRY(w) + 2 * w) = 0;
        expect_fault("one mark");
    }
}

/* Bytes of q whose products with m lie above the equation's limbs. */
Test(prover_mulmod, quotients_that_are_too_long)
{
    FOR_BOTH_TABLES
    {
        for (uint32_t i = 0; i < 4 * w; i++) {
            struct prv_mulmod_call c = claim(0, 0, 0, 0, 0);
            const uint32_t at = 4 * w - i; /* of m's only byte; i = 0: m wraps */
            if (i > 0)
                c.words[MULMOD_OF_M][at / 4] = 1u << at % 4 * 8;
            expect_claim(c, NULL);
            c.quotient[w + i / 4] = 1u << i % 4 * 8;
            expect_claim(c, "q m is too long");
        }
    }
}

/* 0 * 0 = P 2^(16 k), for the field's prime P = 0x7F000001: every constraint holds, and only carry
 * k is out of range. */
Test(prover_mulmod, each_carry_is_range_checked)
{
    FOR_BOTH_TABLES
    {
        for (uint32_t k = 0; k + 1 < 4 * w; k++) {
            struct prv_mulmod_call c = claim(0, 0, 0, 0, 0);
            for (uint32_t i = k; i < k + 2; i++) {
                uint32_t *word = i < 2 * w ? &c.remainder[i / 2] : &c.quotient[i / 2 - w];
                *word |= (i == k ? 1 : TD_KB_P >> 16) << i % 2 * 16;
            }
            fill(&c);
            for (uint32_t i = 0; i + 1 < 4 * w; i++)
                *cell(MULMOD_CARRY(w) + i) = i == k ? TD_KB_P >> 16 : 0;
            expect_fault(w == MULMOD_WORDS || k < 16 ? "in u14" : "in u16");
        }
    }
}

Test(prover_mulmod, each_digit_is_range_checked)
{
    FOR_BOTH_TABLES
    {
        for (uint32_t column = MULMOD_A(w); column < MULMOD_OLD(w); column++) {
            expect_claim(claim(0, 0, 0, 0, 0), NULL);
            *cell(column) = column < MULMOD_R(w) ? 1u << 8 : 1u << 16;
            cr_expect_not(one_table_in_range(&table, 0), "column %u", column);
        }
    }
}

Test(prover_mulmod, pointers_and_times)
{
    FOR_BOTH_TABLES
    {
        for (uint32_t k = 0; k < 4; k++) {
            struct prv_mulmod_call c = claim(5, 6, 4, 7, 2);
            c.arguments[k] = 2;
            expect_claim(c, "in u14");
            c.arguments[k] = 1u << 30;
            expect_claim(c, "in u14");
            for (uint32_t i = 0; i < w; i++) {
                c = claim(5, 6, 4, 7, 2);
                c.before[k][i] = ONE_CALL_TS + 3 + k;
                expect_claim(c, NULL);
                c.before[k][i]++;
                expect_claim(c, "in u1");
            }
        }
    }
}

/* Flags whose sum would be the number of another call. */
Test(prover_mulmod, flags_name_one_call)
{
    FOR_BOTH_TABLES
    {
        expect_claim(claim(0, 0, 0, 7, 0), NULL);
        *cell(MULMOD_SUBTRACTS) = 1;
        expect_fault("subtracts from the kept");
        *cell(MULMOD_KEEPS) = 1;
        cr_expect(one_table_holds(&table), "%s", table.fault);
        *cell(MULMOD_SUBTRACTS) = 2;
        expect_fault("subtracts");
        *cell(MULMOD_SUBTRACTS) = 0;
        if (w == MULMOD_WORDS) {
            *cell(MULMOD_DIVIDES(w)) = 1;
            expect_fault("a division keeps none");
        }
    }
}

Test(prover_mulmod, no_cell_may_change)
{
    FOR_BOTH_TABLES
    {
        for (uint32_t kind = 0; kind < (w == MULMOD_WORDS ? 4u : 3u); kind++) {
            expect_claim(random_call(kind), NULL);
            const uint64_t story = one_table_story(&table, 0);
            for (uint32_t column = 0; column < table.chip.main_count; column++) {
                const uint32_t was = *cell(column);
                *cell(column) = td_kb_raw_add(was, 1);
                cr_expect(!one_table_holds(&table) || one_table_story(&table, 0) != story, "%s",
                          table.chip.column_names[column]);
                *cell(column) = was;
            }
        }
    }
}
