/* prover/machine/refresh: registers that lie idle.
 * Method: runs that end around the table's periods; then traces with rows added or left out, in
 * which every value that is put is also taken, so that only a range check can object. */
#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/machine/memory.h"
#include "prover/machine/refresh.h"
#include "tests/prover/victim.h"

#define PERIOD_CLOCKS (1u << (REFRESH_LOG_PERIOD - 2))
#define PERIODS_MAX (1u << 13)
#define IDLE 20u /* a register that no instruction names */

/* x6 is set, lies idle during `turns` turns of two instructions, and is read. */
static void emit_wait(struct random_program *p, uint32_t turns)
{
    p->count = 0;
    random_emit_li(p, 6, 0x12345678);
    random_emit_li(p, 5, turns);
    random_emit(p, ENC_ADDI(5, 5, -1));
    random_emit(p, enc_b(1, 5, 0, -4));
    random_emit(p, ENC_ADDI(0, 6, 1));
    run_emit_halt(p, RV32_RAM_BASE);
}

/* "" when the trace is accepted. */
static struct air_fault fault_of(const struct run *run)
{
    struct air_fault fault = {""};
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, (size_t)4 << 30), TD_OK);
    if (air_trace_check(&run_machine()->machine, run->fixed, run->trace.main, run->trace.publics,
                        &scratch, &fault))
        fault.text[0] = '\0';
    td_mem_arena_free(&scratch);
    return fault;
}

Test(prover_refresh, every_period_that_begins_has_its_rows)
{
    static const uint32_t CASES[][2] = {
        {PERIOD_CLOCKS - 1, 1}, {PERIOD_CLOCKS, 2}, {2 * PERIOD_CLOCKS + 9, 3}};
    static struct random_program p;
    emit_wait(&p, PERIOD_CLOCKS);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct run run;
        run_open(&run, p.words, p.count, 0, td_bytes_of("", 0), CASES[i][0]);
        cr_assert_eq(run_next(&run), TD_OK);
        cr_expect_eq(run.segment.clocks, CASES[i][0]);
        cr_expect_eq(run.trace.rows[PRV_TABLE_REFRESH], REGISTERS * CASES[i][1]);
        cr_expect_eq(run.planned.rows[PRV_TABLE_REFRESH], REGISTERS * CASES[i][1]);
        const struct air_fault fault = fault_of(&run);
        cr_expect_str_empty(fault.text, "%s", fault.text);
        run_free(&run);
    }
}

/* ---- forged */

static struct victim v;
static uint32_t used;

static uint32_t *cell(uint32_t column, uint32_t row)
{
    return victim_cell(&v, PRV_TABLE_REFRESH, column, row);
}

static void open_victim(void)
{
    static struct random_program p;
    emit_wait(&p, 1);
    victim_init_words(&v, p.words, p.count, td_bytes_of("", 0));
    v.run.segment.log_rows[PRV_TABLE_REFRESH] = 14;
    cr_assert_eq(run_trace(&v.run, &v.run.trace, NULL), TD_OK);
    judge_init(&v.judge, run_machine(), v.run.fixed, &v.run.trace, &v.run.program, &v.run.arena);
    used = v.run.trace.rows[PRV_TABLE_REFRESH];
}

/* One more row for the idle register, after its others; its line takes what that puts. */
static void append(uint32_t period)
{
    uint32_t *last =
        victim_cell(&v, PRV_TABLE_LINE, LINE_LAST + IDLE % PRV_LINE_WORDS, IDLE / PRV_LINE_WORDS);
    *cell(REFRESH_ON, used) = 1;
    *cell(REFRESH_REGISTER, used) = IDLE;
    *cell(REFRESH_PERIOD, used) = period;
    *cell(REFRESH_BEFORE, used) = *last;
    *last = prv_refresh_time(period);
    victim_count(&v, PRV_TABLE_REFRESH, used++, 1);
}

/* The last row asks for a number that `bus` does not have, and nothing else is wrong. */
static void expect_refused(enum prv_bus bus)
{
    static struct sayings said;
    uint32_t unlisted = 0;
    judge_listen(&v.judge, PRV_TABLE_REFRESH, used - 1, &said);
    for (uint32_t i = 0; i < said.count; i++) {
        if (!judge_is_listed(&v.judge, &said.at[i]))
            unlisted |= 1u << said.at[i].bus;
    }
    cr_expect_eq(unlisted, 1u << bus);
    const struct air_fault fault = fault_of(&v.run);
    cr_expect(strstr(fault.text, "refresh") != NULL, "%s", fault.text);
    victim_free(&v);
}

Test(prover_refresh, the_new_time_is_later_by_at_most_a_period)
{
    static const uint32_t AFTER_THE_SECOND[] = {1, 2, 4};
    for (size_t i = 0; i < sizeof AFTER_THE_SECOND / sizeof AFTER_THE_SECOND[0]; i++) {
        open_victim();
        append(1);
        append(2);
        append(AFTER_THE_SECOND[i]);
        expect_refused(BUS_U16);
    }
}

Test(prover_refresh, the_new_time_is_below_2_29)
{
    open_victim();
    for (uint32_t period = 1; period < PERIODS_MAX; period++)
        append(period);
    const struct air_fault fault = fault_of(&v.run);
    cr_expect_str_empty(fault.text, "%s", fault.text);
    append(PERIODS_MAX);
    expect_refused(BUS_U13);
}
