/* executor/rv32/units.h: its weights are those of the machine's tables as they are.
 * Method: a program that makes every call many times; after each one, the rows that it added. */
#include <criterion/criterion.h>

#include "executor/rv32/units.h"
#include "prover/machine/mulmod.h"
#include "tests/prover/victim.h"

#define CALLS 40u

struct seen {
    uint64_t units;
    uint64_t calls[RV32_CALL_COUNT];
    uint32_t rows[PRV_TABLE_COUNT];
    double loosest[RV32_CALL_COUNT]; /* weight over what it has to cover, the least of all calls */
};

/* Cells and rows of the tables that answer calls, in units: the larger. */
static double worth(const struct seen *s, const uint32_t rows[PRV_TABLE_COUNT])
{
    double cells = 0, most = 0;
    for (uint32_t t = PRV_TABLE_MULMOD; t <= PRV_TABLE_KECCAK; t++) {
        const struct air_chip *chip = &run_machine()->chips[t];
        double more = rows[t] - s->rows[t];
        double room = (double)RV32_PROOF_UNITS / (1u << RV32_PROOF_LOG_ROWS);
        cells += more * (chip->main_count + air_bus_width(chip));
        most = more * room > most ? more * room : most;
    }
    return cells / RV32_UNIT_CELLS > most ? cells / RV32_UNIT_CELLS : most;
}

static void on_row(void *self, const struct rv32_machine *m, const struct rv32_row *row,
                   const uint32_t rows[PRV_TABLE_COUNT])
{
    struct seen *s = self;
    uint64_t units = rv32_call_units(m);
    (void)row;
    for (uint32_t n = 1; n < RV32_CALL_COUNT; n++) {
        /* Quotients of more than eight words take more rows; no guest's moduli are so short. */
        bool is_long = n == TD_CHIP_U256_MULMOD &&
                       rows[PRV_TABLE_MULMOD] - s->rows[PRV_TABLE_MULMOD] > MULMOD_WORDS;
        if (m->calls[n] == s->calls[n] || is_long)
            continue;
        double factor = (double)(units - s->units) / worth(s, rows);
        if (s->loosest[n] == 0 || factor < s->loosest[n])
            s->loosest[n] = factor;
    }
    s->units = units;
    memcpy(s->calls, m->calls, sizeof s->calls);
    memcpy(s->rows, rows, sizeof s->rows);
}

Test(prover_units, every_call_weighs_what_its_rows_are_worth)
{
    static struct random_program p;
    static uint8_t elf[BOX_ELF_BYTES];
    static uint32_t input[VICTIM_INPUT_WORDS];
    static struct seen seen;
    struct prv_riscv_watch watch = {&seen, on_row};
    struct prv_riscv_trace trace;
    struct rv32_program program;

    victim_program(&p, input, 1, 1, CALLS);
    size_t len = box_elf(elf, p.words, p.count, 64, 0);
    cr_assert_eq(rv32_program_decode(&program, td_bytes_of(elf, len)), RV32_LOADED);
    cr_assert_eq(prv_riscv_count(&trace, &program, td_bytes_of(input, sizeof input), 20, &watch),
                 TD_OK);
    for (uint32_t n = 1; n < RV32_CALL_COUNT; n++) {
        cr_expect_eq(seen.calls[n], CALLS);
        cr_expect_geq(seen.loosest[n], 1, "call %u weighs %.3f of what it costs", n,
                      seen.loosest[n]);
        /* Nor much more, but for the calls that share another's weight. */
        cr_expect(seen.loosest[n] < 1.2 || n == TD_CHIP_EXT_DOT || n == TD_CHIP_FRI_FOLD,
                  "call %u weighs %.3f times what it costs", n, seen.loosest[n]);
    }
}

/* What prices are made from is what will be proven. */
Test(prover_units, counted_rows_are_those_of_the_trace)
{
    static struct random_program p;
    static uint32_t input[VICTIM_INPUT_WORDS];
    struct td_bytes bytes = td_bytes_of(input, sizeof input);
    struct prv_riscv_trace counted;
    struct run run;
    victim_program(&p, input, 2, 1500, 10);
    cr_assert_eq(run_words(&run, p.words, p.count, 64, bytes), TD_OK);
    cr_assert_eq(prv_riscv_count(&counted, &run.program, bytes, 20, NULL), TD_OK);
    cr_expect_eq(counted.cycles, run.trace.cycles);
    cr_expect_arr_eq(counted.output, run.trace.output, sizeof counted.output);
    for (uint32_t t = PRV_TABLE_MEMORY; t < PRV_TABLE_COUNT; t++) {
        cr_expect_gt(counted.rows[t], 0, "%s", run_machine()->chips[t].name);
        cr_expect_eq(counted.rows[t], run.trace.rows[t], "%s", run_machine()->chips[t].name);
    }
    run_free(&run);
}

Test(prover_units, a_proof_has_the_rows_that_the_units_say)
{
    cr_expect_eq(RV32_PROOF_LOG_ROWS, prv_set_get(PRV_SET_BASE)->log_rows_max);
}
