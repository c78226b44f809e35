/* prover/machine/keccak: the table of keccakf.
 * Method: by itself, rows of honest calls must hold and hand on each byte once, rows of every lie
 * that its head comment speaks of must not, and no cell may change without being noticed.  In the
 * machine, a program that calls it must have a trace that balances. */
#include <criterion/criterion.h>

#include "base/core/keccak.h"
#include "prover/machine/keccak.h"
#include "tests/prover/one_call.h"
#include "tests/prover/one_table.h"

#define LOG_ROWS 13u /* three calls, and rows that are not used */
#define SAID_MAX (40u << LOG_ROWS)
#define STATE RV32_RAM_BASE

static struct one_table table;
static struct prv_keccak_call calls[4];
static struct prv_keccak_trace trace;

static void open_table(void)
{
    one_table_init(&table, "keccak", prv_describe_keccak, LOG_ROWS);
    trace = (struct prv_keccak_trace){.calls = calls, .cap = 3};
}

static void close_table(void)
{
    one_table_free(&table);
}

TestSuite(prover_keccak, .init = open_table, .fini = close_table);

static uint32_t *cell(uint32_t row, uint32_t column)
{
    return &table.cells[column * table.stride + row];
}

/* Record one more call, at another time than those before; `words` may be anything. */
static void record(uint32_t address, const uint32_t words[KECCAK_WORDS])
{
    uint32_t result[KECCAK_WORDS];
    uint64_t state[25];
    struct one_call c;

    one_call_open(&c, TD_CHIP_KECCAKF, (uint32_t[]){address, random_word(), 7, random_word()});
    memcpy(one_call_word(&c, address), words, 4 * KECCAK_WORDS);
    memcpy(state, words, sizeof state);
    one_call_record(&c, &PRV_CALL_KECCAK, &trace, result, KECCAK_WORDS);
    calls[trace.call_count - 1].ts += 4 * (1 + KECCAK_ROUNDS) * (trace.call_count - 1);
    td_keccak_f(state);
    cr_assert_arr_eq(result, state, sizeof state);
}

static void record_random(void)
{
    uint32_t words[KECCAK_WORDS];
    for (uint32_t i = 0; i < KECCAK_WORDS; i++)
        words[i] = random_word();
    record(STATE + 4 * (trace.call_count % 2), words);
}

static void fill(void)
{
    memset(table.cells, 0, KECCAK_COLUMNS * table.stride * sizeof *table.cells);
    PRV_CALL_KECCAK.fill(&trace, 0, table.cells, table.stride, NULL);
}

/* ---- the table's own bus */

struct said {
    uint32_t tuple[4], multiplicity, row;
};

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof((const struct said *)a)->tuple);
}

/* Is each byte taken as often as it is put?  In `off`, if not NULL, one that is not. */
static bool bytes_balance(struct said *off)
{
    static struct said all[SAID_MAX];
    struct air_row at;
    size_t count = 0;

    air_row_init(&at, &table.rows, table.frame);
    for (uint32_t row = 0; row < table.stride; row++) {
        const struct td_kb *say = table.said;
        air_row_load(&at, row);
        air_row_says(&at, table.said);
        for (uint32_t i = 0; i < table.chip.interaction_count; i++) {
            const struct air_interaction *what = &table.chip.interactions[i];
            if (what->bus == BUS_KECCAK && say->v != 0) {
                all[count] = (struct said){.multiplicity = say->v, .row = row};
                memcpy(all[count++].tuple, say + 1, sizeof all->tuple);
            }
            say += 1 + what->length;
        }
    }
    qsort(all, count, sizeof *all, compare);
    for (size_t i = 0, first = 0; i < count; first = i) {
        uint32_t sum = 0;
        for (; i < count && compare(&all[first], &all[i]) == 0; i++)
            sum = td_kb_raw_add(sum, all[i].multiplicity);
        if (sum != 0 && off != NULL)
            *off = all[first];
        if (sum != 0)
            return false;
    }
    return count > 0;
}

static void expect_honest(void)
{
    struct said off = {{0}, 0, 0};
    fill();
    cr_assert(one_table_holds(&table), "%s", table.fault);
    cr_assert(bytes_balance(&off), "row %u: time %u, kind %u, place %u, byte %u", off.row,
              off.tuple[0], off.tuple[1], off.tuple[2], off.tuple[3]);
    trace.call_count = 0;
}

Test(prover_keccak, calls_hold)
{
    uint32_t zeros[KECCAK_WORDS] = {0}, ones[KECCAK_WORDS];
    memset(ones, 0xFF, sizeof ones);
    record(STATE, zeros);
    record(STATE + 4, ones);
    record_random();
    expect_honest();
}

Test(prover_keccak, single_bits_hold)
{
    for (uint32_t bit = 0; bit < 1600; bit += 97) {
        uint32_t words[KECCAK_WORDS] = {0};
        words[bit / 32] = UINT32_C(1) << bit % 32;
        record(STATE, words);
        expect_honest();
    }
}

/* ---- lies */

/* Rows of the first call: 50 words, then these. */
enum { CALL_ROW = KECCAK_WORDS, IOTA_ROWS, ROUNDS = IOTA_ROWS + KECCAK_ROUNDS };
/* Of a round's 88: five sheets, the parities, five planes. */
enum { EFFECT_ROWS = 40, PLANE_ROWS = 48, ROUND_ROWS = 88 };

static void expect_refused(const char *why)
{
    cr_expect(!one_table_holds(&table), "accepted: %s", why);
    cr_expect(strstr(table.fault, why) != NULL, "%s, but: %s", why, table.fault);
}

/* Each row holds by itself, but others lack a byte. */
static void expect_unbalanced(const char *what)
{
    cr_expect(one_table_holds(&table), "%s: %s", what, table.fault);
    cr_expect(!bytes_balance(NULL), "%s", what);
}

static void begin(void)
{
    trace.call_count = 0;
    record_random();
    fill();
}

static void clear_rows(uint32_t first, uint32_t count)
{
    for (uint32_t i = 0; i < count * KECCAK_COLUMNS; i++)
        *cell(first + i / KECCAK_COLUMNS, i % KECCAK_COLUMNS) = 0;
}

Test(prover_keccak, constants_are_the_rounds_own)
{
    begin();
    for (uint32_t i = 0; i < 8; i++) { /* those of the second round in the first */
        *cell(IOTA_ROWS, KECCAK_CONSTANTS + i) = *cell(IOTA_ROWS + 1, KECCAK_CONSTANTS + i);
        *cell(IOTA_ROWS, KECCAK_ADDED + i) = *cell(IOTA_ROWS + 1, KECCAK_ADDED + i);
    }
    expect_refused("constants");
    begin();
    *cell(IOTA_ROWS + 3, KECCAK_ADDED + 2) ^= 1;
    expect_refused("iota");
    begin();
    clear_rows(IOTA_ROWS + 23, 1);
    expect_refused("constants left");
    begin();
    clear_rows(IOTA_ROWS, KECCAK_ROUNDS);
    expect_refused("call has constants");
    begin();
    *cell(ROUNDS - 1 + ROUND_ROWS, KECCAK_CHI) = 0;
    *cell(ROUNDS - 1 + ROUND_ROWS, KECCAK_PLACE) = 0;
    *cell(ROUNDS - 1 + ROUND_ROWS, KECCAK_IOTA) = 1;
    expect_refused("constants follow");
}

Test(prover_keccak, iota_cannot_be_left_out)
{
    for (uint32_t byte = 0; byte < 16; byte++) {
        begin();
        uint32_t *raw = cell(ROUNDS + PLANE_ROWS + byte, KECCAK_RAW);
        *raw = !*raw;
        expect_refused(*raw ? "raw is iota's" : "iota's is raw");
    }
}

Test(prover_keccak, rows_cannot_be_left_out)
{
    begin();
    clear_rows(0, 1);
    expect_unbalanced("a word");
    begin();
    clear_rows(ROUNDS, 8);
    expect_unbalanced("a sheet");
    begin();
    clear_rows(ROUNDS + EFFECT_ROWS, 8);
    expect_unbalanced("an effect");
    begin();
    clear_rows(ROUNDS + PLANE_ROWS + 5, 1);
    expect_unbalanced("a byte of a plane");
    begin();
    clear_rows(ROUNDS, KECCAK_ROUNDS * ROUND_ROWS);
    expect_unbalanced("all rounds");
    begin();
    clear_rows(ROUNDS + 5, 1);
    expect_refused("still theta");
    begin();
    clear_rows(20, 1);
    expect_refused("word after word");
}

/* Put a row of the first plane elsewhere, as a prover would. */
static void move_plane(uint32_t row, struct td_kb here)
{
    static const uint8_t RAW[] = {0, 1, 3, 7};
    struct td_kb distance[2] = {{1}, {1}};
    for (uint32_t i = 0; i < 4; i++) {
        struct td_kb raw = {*cell(ROUNDS + PLANE_ROWS + RAW[i], KECCAK_PLACE)};
        distance[i / 2] = td_kb_mul(distance[i / 2], td_kb_sub(here, raw));
    }
    struct td_kb both = td_kb_mul(distance[0], distance[1]);
    *cell(row, KECCAK_PLACE) = here.v;
    *cell(row, KECCAK_DISTANCE) = distance[0].v;
    *cell(row, KECCAK_DISTANCE + 1) = distance[1].v;
    *cell(row, KECCAK_DISTANCE + 2) = both.v;
    *cell(row, KECCAK_DISTANCE + 3) = td_kb_inv(both).v;
}

/* Places are free for chi; what is there decides. */
Test(prover_keccak, planes_elsewhere)
{
    static const uint32_t FACTORS[] = {TD_KB_GENERATOR, 243, TD_KB_P - 1};
    for (uint32_t i = 0; i < 3; i++) {
        begin();
        uint32_t row = ROUNDS + PLANE_ROWS + 2;
        struct td_kb here = {*cell(row, KECCAK_PLACE)};
        move_plane(row, td_kb_mul(here, (struct td_kb){FACTORS[i]}));
        expect_unbalanced("a plane elsewhere");
    }
}

/* The last byte of a sheet needs the first one's part. */
Test(prover_keccak, parts_of_another_byte)
{
    begin();
    for (uint32_t row = ROUNDS; row < ROUNDS + 8; row++)
        *cell(row, KECCAK_FIRST + 1) += 16; /* 2^4 at least: rho by 36 */
    *cell(ROUNDS + 7, KECCAK_REST + 1) = td_kb_raw_add(*cell(ROUNDS + 7, KECCAK_REST + 1), 16);
    expect_refused("kept from the first");
    begin();
    *cell(ROUNDS + 7, KECCAK_FIRST + 1) += 16;
    *cell(ROUNDS + 7, KECCAK_REST + 1) = td_kb_raw_add(*cell(ROUNDS + 7, KECCAK_REST + 1), 16);
    expect_refused("kept");
}

/* Other numbers than 0 and 1, with what follows from them put right. */
Test(prover_keccak, bits_that_are_none)
{
    static const uint32_t ROWS[] = {
        3, CALL_ROW, IOTA_ROWS, ROUNDS, ROUNDS + EFFECT_ROWS, ROUNDS + PLANE_ROWS};
    begin();
    for (uint32_t i = 0; i < 6 * (KECCAK_PART - KECCAK_BIT); i++) {
        uint32_t *bit = cell(ROWS[i % 6], KECCAK_BIT + i / 6), was = *bit;
        *bit = 2;
        expect_refused("bit");
        *bit = was;
    }
    for (uint32_t i = 0; i < 12 * (KECCAK_RAW + 1); i++) {
        uint32_t row = ROWS[i % 6], flag = i / 12, *at = cell(row, flag), was = *at;
        *at = i % 12 < 6 ? 2 : TD_KB_P - 1;
        cr_expect(!one_table_holds_at(&table, row) && strstr(table.fault, "flag") != NULL,
                  "row %u, %s: %s", row, table.chip.column_names[flag], table.fault);
        *at = was;
    }
}

Test(prover_keccak, rows_that_are_not_used)
{
    for (uint32_t flag = KECCAK_THETA; flag <= KECCAK_GOES_ON; flag++) {
        begin();
        *cell(KECCAK_ROWS + 9, flag) = 1;
        bool refused = !one_table_holds(&table) || !bytes_balance(NULL);
        cr_expect(refused, "%s", table.chip.column_names[flag]);
    }
}

/* Two sheets in one row would mix their rotations. */
Test(prover_keccak, two_sheets_at_once)
{
    begin();
    for (uint32_t i = 1; i < KECCAK_LANES; i++) {
        *cell(ROUNDS, KECCAK_SHEET) = 5;
        *cell(ROUNDS, KECCAK_SHEET + i) = TD_KB_P - 4;
        expect_refused("one sheet");
        *cell(ROUNDS, KECCAK_SHEET + i) = 0;
    }
}

Test(prover_keccak, pointers)
{
    static const uint32_t BAD[] = {0x40000000, 0x80000000, STATE + TD_KB_P, UINT32_MAX - 3};
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++) {
        begin();
        calls[0].arguments[0] = BAD[i];
        fill();
        for (uint32_t w = 0; w <= KECCAK_WORDS; w++) /* as an element of the field */
            *cell(w, KECCAK_ADDRESS) = (uint32_t)((BAD[i] + (uint64_t)4 * w) % TD_KB_P);
        expect_refused("pointer below 2^30");
    }
}

/* A witness in which what is read is what the call itself wrote. */
Test(prover_keccak, words_written_later)
{
    begin();
    calls[0].before[7] = ONE_CALL_TS + 4 * (1 + KECCAK_ROUNDS) - 1;
    fill();
    expect_refused("in u13");
}

/* All of them, one lane further. */
Test(prover_keccak, words_out_of_place)
{
    begin();
    for (uint32_t w = 0; w <= KECCAK_WORDS; w++) {
        struct td_kb here = {.v = *cell(w, KECCAK_WORD_PLACE)};
        *cell(w, KECCAK_WORD_PLACE) = td_kb_mul(here, (struct td_kb){.v = TD_KB_GENERATOR}).v;
    }
    expect_refused("all words");
}

/* ---- every statement: one cell that is wrong, and the row that must say so, in these words */

enum { WORD = 3, EFFECT = ROUNDS + EFFECT_ROWS, PLANE = ROUNDS + PLANE_ROWS };

static const struct {
    uint16_t row, column, asked;
    const char *why;
} SPOILT[] = {
    {PLANE, KECCAK_EFFECT, PLANE, "does one thing"},
    {PLANE, KECCAK_SHEET, PLANE, "sheets are theta's"},
    {IOTA_ROWS, KECCAK_PLACE, IOTA_ROWS, "no place"},
    {PLANE, KECCAK_WORD_PLACE, PLANE, "no word's place"},
    {IOTA_ROWS, KECCAK_RAW, IOTA_ROWS, "raw is chi's"},
    {PLANE, KECCAK_PARITY, PLANE, "parity"},
    {PLANE, KECCAK_MIXED, PLANE, "chi"},
    {PLANE, KECCAK_GOES_ON, PLANE, "goes on as what"},
    {ROUNDS + 1, KECCAK_THETA, ROUNDS, "still theta"},
    {ROUNDS + 1, KECCAK_EFFECT, ROUNDS, "still effect"},
    {ROUNDS + 1, KECCAK_TS, ROUNDS, "one round"},
    {ROUNDS + 1, KECCAK_SHEET, ROUNDS, "next byte"},
    {ROUNDS + 1, KECCAK_FIRST, ROUNDS, "kept"},
    {ROUNDS, KECCAK_FIRST, ROUNDS - 1, "kept from the first"},
    {EFFECT + 1, KECCAK_PLACE, EFFECT, "byte before"},
    {ROUNDS, KECCAK_SHEET, ROUNDS - 1, "first byte"},
    {ROUNDS + 7, KECCAK_SHEET, ROUNDS + 7, "last byte"},
    {ROUNDS, KECCAK_PART, ROUNDS, "part"},
    {ROUNDS, KECCAK_REST, ROUNDS, "rho"},
    {EFFECT, KECCAK_REST, EFFECT, "effect"},
    {EFFECT, KECCAK_PART, EFFECT, "top bit"},
    {EFFECT, KECCAK_ADDED, EFFECT, "top bit before"},
    {PLANE, KECCAK_REST, PLANE, "chi hands on chi"},
    {PLANE, KECCAK_DISTANCE, PLANE, "distance"},
    {PLANE, KECCAK_DISTANCE + 2, PLANE, "distances"},
    {PLANE, KECCAK_RAW, PLANE, "iota's is raw"},
    {PLANE + 2, KECCAK_RAW, PLANE + 2, "raw is iota's"},
    {IOTA_ROWS, KECCAK_REST, IOTA_ROWS, "iota"},
    {PLANE + 1, KECCAK_IOTA, PLANE, "constants follow"},
    {IOTA_ROWS, KECCAK_IOTA, CALL_ROW, "call has constants"},
    {IOTA_ROWS, KECCAK_TS, CALL_ROW, "next round"},
    {IOTA_ROWS, KECCAK_CONSTANTS, CALL_ROW, "constants"},
    {IOTA_ROWS + 1, KECCAK_CONSTANTS, IOTA_ROWS, "constants left"},
    {WORD + 1, KECCAK_WORD, WORD, "word after word"},
    {WORD + 1, KECCAK_TS, WORD, "one call"},
    {WORD + 1, KECCAK_ADDRESS, WORD, "next address"},
    {WORD + 1, KECCAK_UPPER, WORD, "next half"},
    {WORD + 1, KECCAK_WORD_PLACE, WORD, "next place"},
    {CALL_ROW, KECCAK_WORD_PLACE, CALL_ROW, "all words"},
    {CALL_ROW, KECCAK_UPPER, CALL_ROW, "whole lanes"},
    {CALL_ROW, KECCAK_ARGUMENTS, CALL_ROW, "pointer below 2^30"},
    /* with tests of their own */
    {0, 0, 0, "flag"},
    {0, 0, 0, "bit"},
    {0, 0, 0, "one sheet"},
};

Test(prover_keccak, every_statement_is_needed)
{
    begin();
    for (size_t i = 0; i < sizeof SPOILT / sizeof SPOILT[0] - 3; i++) {
        uint32_t column = SPOILT[i].column, *at = cell(SPOILT[i].row, column), was = *at;
        bool bit = column < KECCAK_TS || (column >= KECCAK_BIT && column < KECCAK_PART);
        *at = bit ? !was : was + 1;
        cr_expect(!one_table_holds_at(&table, SPOILT[i].asked), "accepted: %s", SPOILT[i].why);
        const char *said = strstr(table.fault, ": ");
        cr_expect(said != NULL && strcmp(said + 2, SPOILT[i].why) == 0, "%s, but: %s",
                  SPOILT[i].why, table.fault);
        *at = was;
    }
    for (uint32_t i = 0; i < table.chip.own_constraints; i++) {
        bool known = false;
        for (size_t k = 0; k < sizeof SPOILT / sizeof SPOILT[0] && !known; k++)
            known = strcmp(table.chip.constraint_names[i], SPOILT[k].why) == 0;
        cr_expect(known, "no test spoils: %s", table.chip.constraint_names[i]);
    }
}

/* ---- every cell */

/* Columns that mean nothing in a row of that kind; 0 has no inverse. */
static bool is_unused(uint32_t row, uint32_t column)
{
    bool part = column >= KECCAK_PART && column < KECCAK_MIXED;
    bool added = column >= KECCAK_ADDED && column < KECCAK_PART;
    if (row < CALL_ROW)
        return (part && column > KECCAK_BEFORE) || column == KECCAK_REST + 4;
    if (row == CALL_ROW)
        return added || column == KECCAK_FIRST + 4 || column >= KECCAK_REST;
    if (row < ROUNDS)
        return column == KECCAK_FIRST + 3 || column == KECCAK_FIRST + 4 ||
               column == KECCAK_REST + 4;
    uint32_t at = (row - ROUNDS) % ROUND_ROWS;
    if (at >= PLANE_ROWS)
        return added || (part && column > KECCAK_DISTANCE + 3 - *cell(row, KECCAK_RAW));
    return at >= EFFECT_ROWS && column >= KECCAK_ADDED + 5 && added;
}

Test(prover_keccak, no_cell_may_change)
{
    static const uint32_t CHANGES[] = {1, TD_KB_P - 1, 1u << 16, TD_KB_P / 2, 1u << 8};
    begin();
    for (uint32_t i = 0; i < (ROUNDS + ROUND_ROWS) * KECCAK_COLUMNS; i++) {
        uint32_t row = i / KECCAK_COLUMNS, column = i % KECCAK_COLUMNS, was = *cell(row, column);
        uint64_t story = one_table_story(&table, row);
        if (is_unused(row, column))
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

/* ---- in the machine */

/* States that overlap, anywhere in memory and in the input. */
Test(prover_keccak, a_run_with_calls_balances)
{
    static struct call_program p;
    static uint32_t input[100];
    uint32_t rows[PRV_TABLE_COUNT];

    for (uint32_t i = 0; i < 100; i++)
        input[i] = random_word();
    for (uint32_t i = 0; i < 5; i++)
        call_program_add(&p, TD_CHIP_KECCAKF, (uint32_t[]){RV32_INPUT_BASE + 36 * i, i, i, i});
    call_program_add(&p, TD_CHIP_KECCAKF, (uint32_t[]){STATE, 0, 0, 0});
    call_program_expect_balance(&p, RV32_INPUT_BASE + 144, td_bytes_of(input, sizeof input), rows);
    cr_expect_eq(rows[PRV_TABLE_KECCAK], 6 * KECCAK_ROWS);
}
