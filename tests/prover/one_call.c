#include "tests/prover/one_call.h"

#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "executor/rv32/calls.h"
#include "prover/air/check.h"
#include "prover/machine/secp.h"
#include "tests/prover/run.h"

enum { A0 = 10, A7 = 17 };

void one_call_open(struct one_call *c, enum td_chip number, const uint32_t arguments[4])
{
    const uint32_t word = ENC_ECALL;
    box_open(&c->box, &word, 1);
    for (uint32_t i = 0; i < 4; i++)
        c->box.m.x[A0 + i] = arguments[i];
    c->box.m.x[A7] = (uint32_t)number;
    for (size_t i = 0; i < sizeof c->times / sizeof c->times[0]; i++)
        c->times[i] = 3;
}

uint32_t *one_call_word(struct one_call *c, uint32_t address)
{
    return (uint32_t *)(void *)(c->box.m.ram + (address - RV32_RAM_BASE));
}

static void touch(void *self, uint32_t *before, uint32_t address, uint32_t count, uint32_t ts)
{
    uint32_t *times = &((struct one_call *)self)->times[(address - RV32_RAM_BASE) / 4];
    for (uint32_t i = 0; i < count; i++) {
        before[i] = times[i];
        times[i] = ts;
    }
}

void one_call_record(struct one_call *c, const struct call_chip *chip, void *trace,
                     uint32_t *result, uint32_t result_words)
{
    const struct prv_touch touches = {c, touch};
    uint32_t rows = rv32_call_rows(&c->box.m);
    cr_assert_gt(rows, 0, "%s", rv32_stop_text(c->box.m.stop));
    cr_assert(chip->record(trace, &c->box.m, ONE_CALL_TS, rows, &touches));
    cr_assert(rv32_call_run(&c->box.m, NULL, &rows), "%s", rv32_stop_text(c->box.m.stop));
    if (chip == &PRV_CALL_SECP)
        prv_secp_finish(trace, &c->box.m);
    if (result != NULL)
        memcpy(result, one_call_word(c, c->box.m.x[A0]), 4 * result_words);
    box_close(&c->box);
}

static void add_constant(struct call_program *p, uint32_t rd, uint32_t v)
{
    cr_assert_lt(p->count + 3, sizeof p->words / sizeof p->words[0]);
    enc_li(p->words + p->count, rd, v);
    p->count += 2;
}

void call_program_add(struct call_program *p, enum td_chip number, const uint32_t arguments[4])
{
    for (uint32_t i = 0; i < 4; i++)
        add_constant(p, A0 + i, arguments[i]);
    add_constant(p, A7, (uint32_t)number);
    p->words[p->count++] = ENC_ECALL;
}

void call_program_expect_balance(struct call_program *p, uint32_t output, struct td_bytes input,
                                 uint32_t rows[PRV_TABLE_COUNT])
{
    struct td_arena scratch;
    struct run run;
    struct air_fault fault = {""};

    call_program_add(p, TD_CHIP_HALT, (uint32_t[]){output, 0, 0, 0});
    cr_assert_eq(td_mem_arena_new(&scratch, (size_t)4 << 30), TD_OK);
    enum td_error err = run_words(&run, p->words, p->count, 0, input);
    cr_assert_eq(err, TD_OK, "%s: %s", td_error_text(err),
                 rv32_stop_text(prv_planner_machine(run.planner)->stop));
    cr_expect(air_trace_check(&run_machine()->machine, run.fixed, run.trace.main, run.trace.publics,
                              &scratch, &fault),
              "%s", fault.text);
    memcpy(rows, run.trace.rows, sizeof run.trace.rows);
    run_free(&run);
    td_mem_arena_free(&scratch);
}

uint32_t random_word(void)
{
    static uint64_t state = 5;
    state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (uint32_t)(state >> 32);
}
