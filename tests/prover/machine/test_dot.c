/* prover/machine/dot: the table of ext_dot and fri_fold.
 * Method: calls on random elements must give what the prover's own arithmetic and its FRI fold
 * give; by themselves their rows must hold, rows of every lie that the table's head comment speaks
 * of must not, and no cell may change without being noticed.  In the machine, a program of calls
 * must have a trace that balances. */
#include <criterion/criterion.h>

#include "prover/machine/dot.h"
#include "prover/stark/fold.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

#define OUT RV32_RAM_BASE
#define A (RV32_RAM_BASE + 64)
#define B (RV32_RAM_BASE + 2048)
#define ROWS 64u

static const uint32_t WORKS[] = {TD_EXT_VALUE, TD_EXT_GO_ON, TD_EXT_MUL, TD_EXT_ADD, TD_EXT_SUB};
#define WORK_COUNT (sizeof WORKS / sizeof WORKS[0])

static struct one_table table;
static struct prv_dot_row rows[ROWS];
static struct prv_dot_trace trace;

static void open_table(void)
{
    one_table_init(&table, "dot", prv_describe_dot, 6);
    trace = (struct prv_dot_trace){.rows = rows, .cap = ROWS};
}

static void close_table(void)
{
    one_table_free(&table);
}

TestSuite(prover_dot, .init = open_table, .fini = close_table);

/* Memory before the call. */
static uint32_t memory[BOX_RAM_BYTES / 4];

static struct prv_ext element_at(uint32_t address)
{
    struct prv_ext e;
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        e.c[i] = td_kb_of_u64(memory[(address - RV32_RAM_BASE) / 4 + i]);
    return e;
}

/* Record one more call on random words, and give its answer. */
static struct prv_ext record(enum td_chip number, uint32_t out, uint32_t a, uint32_t b, uint32_t a3)
{
    struct one_call c;
    struct prv_ext result;
    one_call_open(&c, number, (uint32_t[]){out, a, b, a3});
    for (uint32_t i = 0; i < BOX_RAM_BYTES / 4; i++)
        *one_call_word(&c, RV32_RAM_BASE + 4 * i) = memory[i] =
            i % 7 == 0 ? TD_KB_P - i % 2 : random_word();
    one_call_record(&c, &PRV_CALL_DOT, &trace, &result.c[0].v, PRV_EXT_DEGREE);
    return result;
}

static void fill(void)
{
    memset(table.cells, 0, DOT_COLUMNS * table.stride * sizeof *table.cells);
    PRV_CALL_DOT.fill(&trace, 0, table.cells, table.stride, NULL);
}

static uint32_t *cell(uint32_t row, uint32_t column)
{
    return &table.cells[column * table.stride + row];
}

static void expect_honest(struct prv_ext got, struct prv_ext want, const char *what, uint32_t n)
{
    cr_assert(prv_ext_eq(got, want), "%s %u", what, n);
    cr_assert(prv_ext_eq(rows[trace.row_count - 1].sum, want), "%s %u: its row", what, n);
    fill();
    cr_assert(one_table_holds(&table), "%s %u: %s", what, n, table.fault);
    trace.row_count = 0;
}

static void expect_refused(const char *why)
{
    cr_expect(!one_table_holds(&table), "accepted: %s", why);
    cr_expect(strstr(table.fault, why) != NULL, "%s, but: %s", why, table.fault);
}

/* ---- honest */

Test(prover_dot, polynomials_of_every_length)
{
    for (uint32_t n = 1; n <= 100; n++) {
        for (uint32_t go_on = 0; go_on < 2; go_on++) {
            struct prv_ext got =
                record(TD_CHIP_EXT_DOT, OUT, A, B, n + (go_on ? TD_EXT_GO_ON : TD_EXT_VALUE));
            struct prv_ext sum = {{{0}}}, power = prv_ext_of_u32(1), b = element_at(B);
            for (uint32_t i = 0; i < n; i++, power = prv_ext_mul(power, b))
                sum = prv_ext_add(sum, prv_ext_scale(power, element_at(A + 4 * i).c[0]));
            if (go_on)
                sum = prv_ext_add(sum, prv_ext_mul(power, element_at(OUT)));
            expect_honest(got, sum, "terms", n);
        }
    }
}

Test(prover_dot, sums_of_pairs)
{
    for (uint32_t i = 0; i < 90; i++) {
        uint32_t n = 1 + i / 3, work = WORKS[2 + i % 3];
        struct prv_ext got = record(TD_CHIP_EXT_DOT, OUT, A, B, n + work), sum = {{{0}}};
        for (uint32_t k = 0; k < n; k++) {
            struct prv_ext a = element_at(A + 20 * k), b = element_at(B + 20 * k);
            sum = prv_ext_add(sum, work == TD_EXT_MUL   ? prv_ext_mul(a, b)
                                   : work == TD_EXT_ADD ? prv_ext_add(a, b)
                                                        : prv_ext_sub(a, b));
        }
        expect_honest(got, sum, "pairs", n);
    }
}

/* Against the fold that prover and verifier share, at leaves all over a word. */
Test(prover_dot, folds_of_every_arity)
{
    for (uint32_t i = 0; i < 60; i++) {
        uint32_t log = 1 + i % 3, log_size = 10, leaf = random_word() % (1u << (log_size - log));
        struct prv_ext got = record(TD_CHIP_FRI_FOLD, OUT, A, B, log), values[8];
        uint32_t reversed = 0;
        for (uint32_t bit = 0; bit < log_size - log; bit++)
            reversed |= (leaf >> bit & 1) << (log_size - log - 1 - bit);
        struct td_kb x = td_kb_pow(prv_root_of_unity(log_size), reversed);
        for (uint32_t k = 0; k < 1u << log; k++)
            values[k] = element_at(A + 20 * k);
        struct prv_ext challenge = prv_ext_scale(element_at(B), x);
        expect_honest(got, prv_fold(values, log, td_kb_inv(x), challenge), "arity", log);
    }
}

/* out over a, over b, between them; a over b. */
Test(prover_dot, overlapping_operands_hold)
{
    for (uint32_t i = 0; i < 12 * WORK_COUNT; i++) {
        uint32_t at = A + 4 * (i / (uint32_t)WORK_COUNT), work = WORKS[i % WORK_COUNT];
        uint32_t n = work < TD_EXT_MUL ? 11 : 2;
        record(TD_CHIP_EXT_DOT, at, A, A + 20, work + n);
        record(TD_CHIP_EXT_DOT, A, A, A, work + n);
        record(TD_CHIP_EXT_DOT, A + 20, at, A, work + n);
        record(TD_CHIP_FRI_FOLD, at, A, A + 12, 1 + i % 3);
        fill();
        cr_assert(one_table_holds(&table), "%u: %s", i, table.fault);
        trace.row_count = 0;
    }
}

/* ---- lies */

/* Where each call begins. */
enum { VALUE = 0, MUL = 8, ADD = 11, SUB = 13, FOLD = 15, FOLD_1 = 25, END = 28 };

static void record_all(void)
{
    record(TD_CHIP_EXT_DOT, OUT, A, B, TD_EXT_VALUE + 9);
    record(TD_CHIP_EXT_DOT, OUT, A, B, TD_EXT_GO_ON + 9);
    record(TD_CHIP_EXT_DOT, OUT, A, B, TD_EXT_MUL + 2);
    record(TD_CHIP_EXT_DOT, OUT, A, B, TD_EXT_ADD + 1);
    record(TD_CHIP_EXT_DOT, OUT, A, B, TD_EXT_SUB + 1);
    record(TD_CHIP_FRI_FOLD, OUT, A, B, 3);
    record(TD_CHIP_FRI_FOLD, OUT, A, B, 2);
    record(TD_CHIP_FRI_FOLD, OUT, A, B, 1);
    cr_assert_eq(trace.row_count, END);
    fill();
    cr_assert(one_table_holds(&table), "%s", table.fault);
}

/* A cell or two, and the statement that must speak first. */
static const struct {
    uint16_t cells[3][3]; /* row, column, value */
    const char *why;
} SPOILT[] = {
    {{{VALUE, DOT_VALUE, 2}}, "flag"},
    {{{VALUE, DOT_FIRST, 2}}, "flag"},
    {{{VALUE, DOT_GO_ON, 1}}, "one flag"},
    {{{MUL, DOT_FIRST, 0}}, "first or goes on"},
    {{{VALUE + 1, DOT_FIRST, 1}}, "first or goes on"},
    {{{END, DOT_OUT, 1}, {END, DOT_FIRST, 1}}, "not first"},
    {{{MUL + 1, DOT_MUL, 0}, {MUL + 1, DOT_ADD, 1}}, "same again, or out"},
    {{{VALUE + 1, DOT_EIGHT, 0}, {VALUE + 1, DOT_MUL, 1}}, "values follow"},
    {{{VALUE + 2, DOT_ONE, 0}, {VALUE + 2, DOT_MUL, 1}}, "values, or out"},
    {{{FOLD + 2, DOT_PAIR + 4, 0}, {FOLD + 2, DOT_PAIR + 5, 1}}, "pair after pair"},
    {{{FOLD_1 + 1, DOT_PAIR, 0}, {FOLD_1 + 1, DOT_ONE, 1}}, "pairs follow"},
    {{{FOLD_1 + 2, DOT_OUT, 0}, {FOLD_1 + 2, DOT_ONE, 1}}, "out follows"},
    {{{VALUE + 1, DOT_COUNT, 8}}, "terms left"},
    {{{VALUE + 3, DOT_COUNT, 1}, {VALUE + 2, DOT_COUNT, 2}, {VALUE + 1, DOT_COUNT, 10}},
     "terms left"},
    {{{FOLD + 5, DOT_COUNT, 1}}, "no terms left"},
    {{{FOLD, DOT_COUNT, 2}}, "log arity"},
    {{{MUL + 1, DOT_TS, 5}}, "time"},
    {{{MUL, DOT_ROWS, 2}}, "rows left"},
    {{{MUL + 1, DOT_HELD, 4}}, "held"},
    {{{VALUE + 1, DOT_HELD, 4}}, "out is held"},
    {{{MUL + 1, DOT_ADDRESS, 4}}, "next words of a"},
    {{{MUL + 1, DOT_ADDRESS + 1, 4}}, "next words of b"},
    {{{VALUE + 2, DOT_ADDRESS, 4}}, "next words of a"},
    {{{FOLD + 3, DOT_ADDRESS, 4}}, "next words of a"},
    {{{VALUE + 1, DOT_ADDRESS, 4}}, "last terms"},
    {{{FOLD + 1, DOT_ADDRESS, 4}}, "first values"},
    {{{VALUE + 1, DOT_ADDRESS + 1, 4}}, "b's words follow a's"},
    {{{MUL + 2, DOT_ADDRESS, 4}}, "out"},
    {{{MUL + 2, DOT_ADDRESS + 1, 4}}, "out, before"},
    {{{VALUE, DOT_TOP, 4}}, "a0 is read"},
    {{{VALUE, DOT_TOP + 2, 4}}, "a1 is held"},
    {{{MUL, DOT_TOP, 4}}, "a0 is held"},
    {{{MUL, DOT_TOP + 2, 4}}, "a1 is read"},
};

Test(prover_dot, every_statement_speaks)
{
    record_all();
    for (size_t i = 0; i < sizeof SPOILT / sizeof SPOILT[0]; i++) {
        fill();
        for (uint32_t k = 0; k < 3; k++) {
            const uint16_t *change = SPOILT[i].cells[k];
            if (k == 0 || change[1] != 0)
                *cell(change[0], change[1]) = change[2];
        }
        expect_refused(SPOILT[i].why);
    }
}

/* Each coefficient of each element that is computed. */
Test(prover_dot, wrong_values)
{
    static const struct {
        uint16_t row, column;
        const char *why;
    } LIES[] = {{VALUE + 1, DOT_SQUARE, "square"},
                {VALUE + 1, DOT_FOURTH, "fourth power"},
                {VALUE + 1, DOT_SIXTH, "sixth power"},
                {VALUE + 1, DOT_NEXT, "eight terms"},
                {FOLD + 1, DOT_FOLDED, "folded pair"},
                {MUL + 1, DOT_SUM, "sum"},
                {ADD, DOT_SUM, "sum"}};
    record_all();
    for (uint32_t i = 0; i < PRV_EXT_DEGREE * sizeof LIES / sizeof LIES[0]; i++) {
        uint32_t *at = cell(LIES[i / 5].row, LIES[i / 5].column + i % 5);
        uint32_t was = *at;
        *at = td_kb_raw_add(was, 1);
        expect_refused(LIES[i / 5].why);
        *at = was;
    }
}

/* A lie in one row, and all that follows from it. */
static void go_on(uint32_t from)
{
    for (uint32_t i = from; i + 1 < trace.row_count && rows[i].what != DOT_OUT; i++) {
        rows[i + 1].sum = prv_dot_next(&rows[i]);
        if (rows[i + 1].what == DOT_OUT)
            memcpy(rows[i + 1].words, rows[i + 1].sum.c, sizeof rows[i].sum.c);
    }
    fill();
}

/* A sum that does not begin at zero, and a point that is not b, in a trace without other faults. */
Test(prover_dot, sums_and_points_from_nowhere)
{
    record_all();
    rows[MUL].sum.c[3].v = 1;
    go_on(MUL);
    expect_refused("sum");
    rows[MUL].sum.c[3].v = 0;
    go_on(MUL);
    rows[VALUE + 1].point.c[0] = td_kb_add(rows[VALUE + 1].point.c[0], (struct td_kb){.v = 1});
    go_on(VALUE + 1);
    expect_refused("point is read");
    rows[VALUE + 1].point = rows[VALUE + 2].point;
    rows[VALUE + 2].point.c[4] = td_kb_add(rows[VALUE + 2].point.c[4], (struct td_kb){.v = 1});
    go_on(VALUE + 1);
    expect_refused("point stays");
}

/* What is written is the sum, as canonical words. */
Test(prover_dot, words_written)
{
    record_all();
    for (uint32_t i = 0; i < 2 * PRV_EXT_DEGREE; i++) {
        uint32_t word = i / 2, row = ADD + 1, v = i % 2 == 0 ? 5 : 1u << 16;
        rows[row].words[word] ^= 1;
        fill();
        expect_refused("sum is written");
        rows[ADD].words[word] = v;
        rows[ADD].words[PRV_EXT_DEGREE + word] = 0;
        go_on(ADD);
        cr_assert_eq(rows[row].words[word], v);
        for (uint32_t top = 0; top < 2; top++) {
            put_word(table.cells + row, table.stride, DOT_WORD + 2 * word, v + TD_KB_P);
            *cell(row, DOT_TOP + word) = top;
            cr_expect(!one_table_holds(&table));
            cr_expect(strstr(table.fault, "below p") != NULL ||
                          strstr(table.fault, "in top") != NULL,
                      "%s", table.fault);
        }
    }
}

/* A witness in which what is read is what the call wrote there at its end; and an old value of
 * `out` from later than its writing. */
Test(prover_dot, operands_read_after_the_output)
{
    record_all();
    for (uint32_t row = 0; row < trace.row_count; row++) {
        for (uint32_t i = 0; i < DOT_SLOTS; i++) {
            uint32_t was = rows[row].before[i];
            if ((rows[row].taken >> i & 1) == 0)
                continue;
            rows[row].before[i] = rows[row].ts + 4 * (rows[row].rows - 1) + 3;
            fill();
            expect_refused("in u13");
            rows[row].before[i] = was;
        }
    }
}

/* A pointer with p added is the same element of the field. */
Test(prover_dot, pointers_are_below_2_30)
{
    record_all();
    for (uint32_t i = 0; i < 3; i++) {
        fill();
        if (i < 2)
            put_word(table.cells, table.stride, DOT_TOP + 2 * i, (i == 0 ? OUT : A) + TD_KB_P);
        else /* a2's upper limb follows from the lower one */
            *cell(0, DOT_TOP + 4) = (B + TD_KB_P) & UINT16_MAX;
        expect_refused("in u14");
    }
}

/* ---- every cell */

/* Words that the row does not take, limbs that it has no pointer or new word for; a fold's pairs
 * are not counted. */
static bool is_unused(const struct prv_dot_row *row, uint32_t column)
{
    if (column == DOT_COUNT)
        return row->what >= DOT_PAIR && row->what < DOT_OUT;
    if (column >= DOT_AT && column < DOT_TOP)
        return (row->taken >> (column - DOT_AT) / 2 & 1) == 0;
    if (column >= DOT_WORD && column < DOT_AT)
        return row->what != DOT_OUT && (row->taken >> (column - DOT_WORD) / 2 & 1) == 0;
    return column >= DOT_TOP && column < DOT_SUM && !row->first && row->what != DOT_OUT;
}

Test(prover_dot, no_cell_may_change)
{
    static const uint32_t CHANGES[] = {1, TD_KB_P - 1, 1u << 16, TD_KB_P / 2, 1u << 8};
    record_all();
    for (uint32_t i = 0; i < trace.row_count * DOT_COLUMNS; i++) {
        uint32_t row = i / DOT_COLUMNS, column = i % DOT_COLUMNS, was = *cell(row, column);
        uint64_t story = one_table_story(&table, row);
        for (size_t k = 0; k < 5 && !is_unused(&rows[row], column); k++) {
            *cell(row, column) = td_kb_raw_add(was, CHANGES[k]);
            bool noticed =
                !one_table_holds_at(&table, row) || one_table_story(&table, row) != story;
            cr_expect(noticed, "row %u, %s + %u", row, table.chip.column_names[column], CHANGES[k]);
        }
        *cell(row, column) = was;
    }
}

/* ---- in the machine */

Test(prover_dot, a_run_with_calls_balances)
{
    static struct call_program p;
    static uint32_t input[1000];
    uint32_t used[PRV_TABLE_COUNT];

    for (uint32_t i = 0; i < 1000; i++)
        input[i] = random_word();
    for (uint32_t i = 0; i < 200; i++) {
        uint32_t at[3], work = WORKS[i % WORK_COUNT], n = 1 + random_word() % 40;
        for (uint32_t k = 0; k < 3; k++)
            at[k] = (random_word() % 2 ? RV32_INPUT_BASE : RV32_RAM_BASE) + random_word() % 700 * 4;
        if (i % 4 == 0)
            call_program_add(&p, TD_CHIP_FRI_FOLD, (uint32_t[]){at[0], at[1], at[2], 1 + n % 3});
        else
            call_program_add(&p, TD_CHIP_EXT_DOT, (uint32_t[]){at[0], at[1], at[2], work + n});
    }
    call_program_expect_balance(&p, RV32_RAM_BASE + 200, td_bytes_of(input, sizeof input), used);
    cr_expect_gt(used[PRV_TABLE_DOT], 1000);
}
