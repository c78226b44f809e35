/* prover/machine/record: its own loop, and calls on points that wait for each other.
 * Method: seeded programs are planned, which is a metered run, and recorded twice.  The reference
 * is the watched loop, which performs each call at once and hashes for itself. */
#include <criterion/criterion.h>

#include "prover/machine/record.h"
#include "prover/machine/secp.h"
#include "tests/prover/victim.h"

#define POINTS 40u /* more than can wait */
#define POINT_BYTES 64u
#define PERIOD_CLOCKS (1u << (REFRESH_LOG_PERIOD - 2))

static struct random_program program;
static uint32_t input[VICTIM_INPUT_WORDS];

static void expect_equal_steps(const struct prv_recorder *r, enum prv_riscv_table table)
{
    for (uint32_t i = 0; i < r[0].rows[table]; i++) {
        struct prv_step fast = r[0].steps[table][i];
        if (table == PRV_TABLE_ADDI) /* it has no address, and that of an auipc differs */
            fast.address = r[1].steps[table][i].address;
        cr_assert_arr_eq(&fast, &r[1].steps[table][i], sizeof fast, "table %u, row %u", table, i);
    }
}

/* Of the next segment. */
static void expect_equal_logs(struct run *run)
{
    static struct prv_recorder r[2];
    char text[PRV_TRACE_TEXT_BYTES] = "";
    const struct td_arena_mark mark = td_arena_mark(&run->arena);

    cr_assert_eq(run_next(run), TD_OK);
    cr_expect_arr_eq(run->trace.publics, run->planned.publics, sizeof run->trace.publics);
    for (uint32_t i = 0; i < 2; i++) {
        r[i] = (struct prv_recorder){.machine = run_machine(), .text = text, .is_plain = i == 1};
        cr_assert(prv_record_check(&r[i], &run->program, &run->segment) == TD_OK &&
                      prv_record(&r[i], &run->program, &run->segment, &run->arena) == TD_OK,
                  "%s", text);
    }
    const uint32_t *rows = r[0].rows;
    cr_assert_arr_eq(rows, r[1].rows, sizeof r[0].rows);
    cr_expect_arr_eq(r[0].lines, r[1].lines, rows[PRV_TABLE_LINE] * sizeof *r[0].lines);
    cr_expect_arr_eq(r[0].refreshes, r[1].refreshes,
                     rows[PRV_TABLE_REFRESH] * sizeof *r[0].refreshes);
    cr_expect_arr_eq(prv_answers_records(&r[0].answers, PRV_TABLE_SECP).at,
                     prv_answers_records(&r[1].answers, PRV_TABLE_SECP).at,
                     rows[PRV_TABLE_SECP] * sizeof(struct prv_secp_call));
    for (uint32_t t = PRV_TABLE_ALU; t < PRV_TABLE_COUNT; t = prv_next_kind(t)) {
        if (prv_table_has_steps(t))
            expect_equal_steps(r, t);
    }
    td_arena_rewind(&run->arena, mark);
}

/* Returns the run's clocks. */
static uint64_t expect_equal_run(uint32_t segment_clocks)
{
    struct run run;
    uint64_t clocks = 0;
    run_open(&run, program.words, program.count, 64, td_bytes_of(input, sizeof input),
             segment_clocks);
    do {
        expect_equal_logs(&run);
        clocks += run.planned.cycles;
    } while (!run.planned.halted);
    run_free(&run);
    return clocks;
}

Test(prover_record, every_instruction_and_call_is_logged_as_by_the_watched_loop)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        victim_program(&program, input, seed, 9000, 2);
        cr_expect_gt(expect_equal_run(seed == 1 ? PERIOD_CLOCKS + 1 : 0), PERIOD_CLOCKS);
    }
}

/* Mostly one of the points, and at times the halves of two. */
static uint32_t some_point(void)
{
    const uint32_t skew = random_below(&program, 8) == 0 ? 4 * random_below(&program, 16) : 0;
    return RV32_RAM_BASE + POINT_BYTES * random_below(&program, POINTS - 1) + skew;
}

/* A call takes any coordinates, as long as the two x differ. */
static void emit_call(enum td_chip call, uint32_t to, uint32_t from)
{
    random_emit_li(&program, 10, to);
    random_emit_li(&program, 11, from == to ? from + 4 : from);
    random_emit_li(&program, 12, random_below(&program, 4) == 0 ? some_point() : from);
    random_emit_li(&program, 13, some_point());
    random_emit_li(&program, 17, call);
    random_emit(&program, ENC_ECALL);
}

static void emit_access(void)
{
    random_emit_li(&program, 5, some_point() + 4 * random_below(&program, 16));
    random_emit(&program,
                random_below(&program, 2) == 0 ? ENC_LOAD(2, 6, 5, 0) : enc_s(0, 5, 6, 1));
}

Test(prover_record, calls_on_points_that_wait_change_nothing)
{
    static const enum td_chip CALLS[] = {TD_CHIP_SECP_ADD, TD_CHIP_SECP_ADD_XY, TD_CHIP_SECP_SUB_XY,
                                         TD_CHIP_SECP_DOUBLE};
    for (uint64_t seed = 1; seed <= 4; seed++) {
        program = (struct random_program){.state = seed};
        for (uint32_t i = 0; i < VICTIM_INPUT_WORDS; i++)
            input[i] = random_next(&program.state);
        for (uint32_t i = 0; i < POINTS * POINT_BYTES / 4; i++) {
            random_emit_li(&program, 5, RV32_RAM_BASE + 4 * i);
            random_emit_li(&program, 6, random_next(&program.state));
            random_emit(&program, enc_s(2, 5, 6, 0));
        }
        for (uint32_t i = 0; i < POINTS; i++) {
            random_emit_li(&program, 10, RV32_RAM_BASE + POINT_BYTES * i);
            random_emit_li(&program, 11, RV32_INPUT_BASE);
            random_emit_li(&program, 17, TD_CHIP_SECP_ADD);
            random_emit(&program, ENC_ECALL);
        }
        for (uint32_t i = 0; i < 1500; i++) {
            const uint32_t what = random_below(&program, 32);
            const uint32_t to = some_point(), from = what < 10 ? some_point() : RV32_INPUT_BASE;
            if (what < 4)
                emit_access();
            else
                emit_call(what == 4 ? TD_CHIP_U256_MULMOD : CALLS[what % 4], to, from);
        }
        run_emit_halt(&program, RV32_RAM_BASE);
        cr_expect_gt(expect_equal_run(seed == 1 ? 3001 : 0), PERIOD_CLOCKS);
    }
}
