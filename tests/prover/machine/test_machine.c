/* prover/machine: every instruction at its edges, and what must not be provable.
 * Method: (1) programs of edge operands, each executed instruction compared with the manual as
 * isa.c has it, then the whole trace checked; (2) runs that the emulator must stop; (3) the rows
 * that somebody would write who had altered the emulator, to be refused by their table. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/machine/cpu.h"
#include "prover/machine/decode.h"
#include "tests/prover/isa.h"
#include "tests/prover/victim.h"

#define WORK_BYTES ((size_t)2 << 30)
#define BUFFER (RV32_RAM_BASE + 64u)

static const uint32_t EDGES[] = {0,      1,          0xFFFFFFFF, 0x80000000, 0x7FFFFFFF,
                                 31,     32,         0xFFFF,     0x00010000, 0x8000,
                                 0xFF80, 0xFFFF0000, 0xAAAA5555};
#define EDGE_COUNT (sizeof EDGES / sizeof EDGES[0])

/* ---- against the manual */

struct comparison {
    const struct rv32_machine *m;
    uint32_t executed[RV32_OP_COUNT];
};

static void compare_row(void *self, const struct rv32_row *row)
{
    struct comparison *c = self;
    const struct rv32_insn *insn = &row->insn;
    struct isa_operands in = {.pc = row->pc, .a = row->rs1, .b = row->rs2, .word = row->mem_before};
    struct isa_effect want;

    c->executed[insn->op]++;
    if (insn->op == RV32_ECALL)
        return;
    isa_execute(&want, insn, &in);
    cr_assert(want.legal, "%08x at %08x", row->word, row->pc);
    cr_assert_eq(row->next_pc, want.next_pc, "%s at %08x", rv32_op_name(insn->op), row->pc);
    if (isa_writes_rd(insn->op))
        cr_assert_eq(row->rd_after, insn->rd == 0 ? 0 : want.value,
                     "%s at %08x of %08x and %08x: %08x, not %08x", rv32_op_name(insn->op), row->pc,
                     row->rs1, row->rs2, row->rd_after, want.value);
    if (isa_loads(insn->op) || isa_stores(insn->op)) {
        cr_assert_eq(row->address, want.address);
        cr_assert_eq(row->mem_after, want.word, "%s at %08x", rv32_op_name(insn->op), row->pc);
    }
    cr_assert_eq(c->m->x[0], 0);
}

/* Run in the emulator, watched; then on the proof machine, checked. */
static void expect_good(const struct random_program *p, struct comparison *c)
{
    struct run run;
    struct air_fault fault;
    struct td_arena work;
    struct rv32_machine m;
    uint32_t input[64] = {0x80FF7F01, 0x00010203};

    *c = (struct comparison){.m = &m};
    cr_assert_eq(td_mem_arena_new(&work, WORK_BYTES), TD_OK);
    enum td_error err = run_words(&run, p->words, p->count, 64, td_bytes_of(input, sizeof input));
    cr_assert_eq(err, TD_OK, "at %08x", prv_planner_machine(run.planner)->pc);
    cr_expect(air_trace_check(&run_machine()->machine, run.fixed, run.trace.main, run.trace.publics,
                              &work, &fault),
              "%s", fault.text);

    void *memory = td_arena_get(&work, rv32_footprint(&run.program, 1u << 16), 64);
    memset(memory, 0, rv32_footprint(&run.program, 1u << 16));
    cr_assert_eq(rv32_init(&m, &run.program, memory, 1u << 16, (uint8_t *)input, sizeof input),
                 TD_OK);
    struct rv32_watch watch = {.self = c, .row = compare_row};
    cr_assert_eq(rv32_run_watched(&m, RV32_CLK_END, &watch), RV32_STOP_HALT);
    run_free(&run);
    td_mem_arena_free(&work);
}

static void emit_operands(struct random_program *p, uint32_t a, uint32_t b)
{
    random_emit_li(p, 1, a);
    random_emit_li(p, 2, b);
}

static void emit_arithmetic(struct random_program *p)
{
    for (uint32_t funct3 = 0; funct3 < 8; funct3++) {
        random_emit(p, enc_r(0, funct3, 3, 1, 2));
        if (funct3 == 0 || funct3 == 5)
            random_emit(p, enc_r(0x20, funct3, 3, 1, 2));
        if (funct3 < 4)
            random_emit(p, enc_r(1, funct3, 3, 1, 2));
    }
    random_emit(p, enc_r(0, 0, 0, 1, 2)); /* x0 stays 0 */
    random_emit(p, enc_r(1, 1, 1, 1, 1)); /* all three the same */
}

/* Not taken or taken to the next instruction: to itself would never end. */
static void emit_branches(struct random_program *p)
{
    static const uint32_t FUNCT3[] = {0, 1, 4, 5, 6, 7};
    for (uint32_t i = 0; i < 6; i++) {
        random_emit(p, enc_b(FUNCT3[i], 1, 2, 8));
        random_emit(p, ENC_ADDI(4, 4, 1));
        random_emit(p, enc_b(FUNCT3[i], 1, 1, 4));
    }
    random_emit(p, enc_b(1, 1, 1, 0)); /* bne to itself, never taken */
}

static void emit_immediates(struct random_program *p)
{
    static const int32_t IMMEDIATES[] = {0, 1, -1, 2047, -2048, 31, 255};
    for (uint32_t funct3 = 0; funct3 < 8; funct3++) {
        for (uint32_t i = 0; i < 7; i++) {
            if (funct3 % 4 != 1)
                random_emit(p, enc_i(0x13, funct3, 3, 1, IMMEDIATES[i]));
        }
    }
    for (int32_t amount = 0; amount < 32; amount++) {
        random_emit(p, enc_i(0x13, 1, 3, 1, amount));
        random_emit(p, enc_i(0x13, 5, 3, 1, amount));
        random_emit(p, enc_i(0x13, 5, 3, 1, amount | 0x400));
    }
    random_emit(p, enc_i(0x13, 5, 0, 1, 3));
}

/* Each lane, with the offset on either side of a limb's carry. */
static void emit_memory(struct random_program *p)
{
    static const uint32_t LOADS[] = {0, 4, 1, 5, 2};
    for (int32_t lane = 0; lane < 4; lane++) {
        random_emit_li(p, 5, BUFFER + 2048);
        random_emit(p, enc_s(2, 5, 1, -2048));
        random_emit(p, enc_s(0, 5, 2, lane - 2048));
        if (lane % 2 == 0)
            random_emit(p, enc_s(1, 5, 2, lane - 2048));
        for (uint32_t i = 0; i < 5; i++) {
            if (lane % (i < 2 ? 1 : i < 4 ? 2 : 4) == 0)
                random_emit(p, ENC_LOAD(LOADS[i], i == 0 ? 5 : 3, 5, lane - 2048));
            random_emit_li(p, 5, BUFFER + 2048);
        }
        random_emit(p, ENC_LOAD(0, 0, 5, lane - 2048)); /* into x0 */
    }
}

static void emit_jumps(struct random_program *p)
{
    for (int32_t odd = 0; odd < 2; odd++) {
        random_emit(p, ENC_AUIPC(6, 0));
        random_emit(p, ENC_JALR(6, 6, 8 + odd)); /* the register is read before it is written */
        random_emit(p, ENC_AUIPC(6, 0x7FFFF000));
        random_emit(p, ENC_AUIPC(6, 0));
        random_emit(p, ENC_ADDI(6, 6, -2000));
        random_emit(p, ENC_JALR(0, 6, 2012 + odd));
        random_emit(p, enc_j(0, 8));
        random_emit(p, ENC_EBREAK);
        random_emit(p, enc_j(7, 4));
    }
    random_emit(p, ENC_LUI(7, 0xFFFFF000));
    random_emit(p, ENC_LUI(0, 0xFFFFF000));
}

Test(prover_machine, every_instruction_at_its_edges)
{
    static struct random_program p;
    struct comparison c;
    for (uint32_t i = 0; i < EDGE_COUNT; i++) {
        emit_operands(&p, EDGES[i], EDGES[i]);
        emit_immediates(&p);
        for (uint32_t k = 0; k < EDGE_COUNT; k++) {
            emit_operands(&p, EDGES[i], EDGES[k]);
            emit_branches(&p);
            emit_arithmetic(&p);
        }
        emit_operands(&p, EDGES[i], EDGES[(i + 5) % EDGE_COUNT]);
        emit_memory(&p);
    }
    emit_jumps(&p);
    run_emit_halt(&p, RV32_RAM_BASE);
    expect_good(&p, &c);
    for (uint32_t op = RV32_LUI; op < RV32_EBREAK; op++)
        cr_expect_gt(c.executed[op], 0, "%s", rv32_op_name(op));
}

Test(prover_machine, random_programs_follow_the_manual)
{
    static struct random_program p;
    struct comparison c;
    for (uint64_t seed = 100; seed < 104; seed++) {
        random_build(&p, seed, 1000, RV32_RAM_BASE);
        run_emit_halt(&p, RV32_RAM_BASE);
        expect_good(&p, &c);
    }
}

/* ---- runs that stop */

struct stopped {
    const char *name;
    uint32_t words[6];
    enum rv32_stop stop;
};

/* x5 = 0x20000000, the input, and x6 = 0x40000000, no address, before each. */
static const struct stopped STOPPED[] = {
    {"div", {0x0220C0B3}, RV32_STOP_ILLEGAL},
    {"fence", {0x0000000F}, RV32_STOP_ILLEGAL},
    {"csrr", {0xC0002573}, RV32_STOP_ILLEGAL},
    {"a compressed instruction", {0x00000001}, RV32_STOP_ILLEGAL},
    {"zeros", {0}, RV32_STOP_ILLEGAL},
    {"slli by 32", {0x02009093}, RV32_STOP_ILLEGAL},
    {"ebreak", {ENC_EBREAK}, RV32_STOP_BREAK},
    {"lw on a half", {0x0022A083}, RV32_STOP_LOAD_ALIGN},
    {"lh on a byte", {0x00129083}, RV32_STOP_LOAD_ALIGN},
    {"sw on a half", {0x0012A123}, RV32_STOP_STORE_ALIGN},
    {"sh on a byte", {0x001290A3}, RV32_STOP_STORE_ALIGN},
    {"lw at 2^30", {0x00032083}, RV32_STOP_LOAD},
    {"lb below 2^30, behind the input", {0xFFF30083}, RV32_STOP_LOAD},
    {"sb at 2^30", {0x00130023}, RV32_STOP_STORE},
    {"lw of nothing", {0x00002083}, RV32_STOP_LOAD},
    {"jalr to a half", {0x00228067}, RV32_STOP_PC_ALIGN},
    {"jalr out of the text", {0x00028067}, RV32_STOP_PC},
    {"jal out of the text", {0x7FDFF06F}, RV32_STOP_PC},
    {"call 3", {0x00300893, ENC_ECALL}, RV32_STOP_CALL},
    {"call 21", {0x01500893, ENC_ECALL}, RV32_STOP_CALL},
};

Test(prover_machine, runs_that_stop_have_no_trace)
{
    static struct random_program p;
    uint32_t input[4] = {0};
    for (size_t i = 0; i < sizeof STOPPED / sizeof STOPPED[0]; i++) {
        const struct stopped *s = &STOPPED[i];
        struct run run;
        p.count = 0;
        random_emit_li(&p, 5, RV32_INPUT_BASE);
        random_emit_li(&p, 6, UINT32_C(1) << 30);
        for (uint32_t k = 0; k < 6; k++)
            random_emit(&p, s->words[k] == 0 && i > 4 ? ENC_NOP : s->words[k]);
        run_emit_halt(&p, RV32_RAM_BASE);
        enum td_error err = run_words(&run, p.words, p.count, 64, td_bytes_of(input, sizeof input));
        cr_expect_eq(err, TD_E_MALFORMED, "%s: %s", s->name, td_error_text(err));
        enum rv32_stop stop = prv_planner_machine(run.planner)->stop;
        cr_expect_eq(stop, s->stop, "%s: %s", s->name, rv32_stop_text(stop));
        run_free(&run);
    }
}

/* ---- rows of an altered emulator */

/* An instruction of the program below, executed with other values. */
struct lie {
    const char *name;
    enum prv_riscv_table table;
    bool good; /* honest: the table must take the row */
    uint32_t a;
    uint32_t then[4]; /* how much later than just before, by sub, a value was written */
};

/* So early that it is 2^29 ago. */
#define NEVER (TD_KB_P - (UINT32_C(1) << 29))

static const struct lie LIES[] = {
    {"lw", PRV_TABLE_WORD, true, RV32_INPUT_BASE, {0}},
    {"lw below 2^30", PRV_TABLE_WORD, true, 0x3FFFFFF8, {0}},
    {"lw at 2^30", PRV_TABLE_WORD, false, 0x3FFFFFFC, {0}},
    {"lw at 2^32 - 4", PRV_TABLE_WORD, false, 0xFFFFFFF8, {0}},
    {"lw at p and more", PRV_TABLE_WORD, false, TD_KB_P + RV32_RAM_BASE, {0}},
    {"lw on a half", PRV_TABLE_WORD, false, RV32_INPUT_BASE + 2, {0}},
    {"lw on a byte", PRV_TABLE_WORD, false, RV32_INPUT_BASE + 1, {0}},
    {"a register written as it is read", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {1}},
    {"a register written after it is read", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {1000}},
    {"memory written after it is read", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {0, 0, 4}},
    {"a register written before the next", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {0, 0, 0, 1}},
    {"a register as old as 2^29", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {NEVER}},
    {"a register as old as 2^16", PRV_TABLE_WORD, true, RV32_INPUT_BASE, {TD_KB_P - UINT16_MAX}},
    {"a register that is older",
     PRV_TABLE_WORD,
     false,
     RV32_INPUT_BASE,
     {TD_KB_P - UINT16_MAX - 1}},
    {"memory as old as 2^29", PRV_TABLE_WORD, false, RV32_INPUT_BASE, {0, 0, NEVER}},
    {"lh", PRV_TABLE_SUBWORD, true, RV32_INPUT_BASE + 2, {0}},
    {"lh on a byte", PRV_TABLE_SUBWORD, false, RV32_INPUT_BASE + 1, {0}},
    {"lh at 2^30", PRV_TABLE_SUBWORD, false, 0x3FFFFFFC, {0}},
    {"lh at 2^31", PRV_TABLE_SUBWORD, false, 0x80000000, {0}},
    {"lh of what comes later", PRV_TABLE_SUBWORD, false, RV32_INPUT_BASE, {0, 0, 8}},
    {"jalr", PRV_TABLE_JUMP, true, RV32_IMAGE_BASE, {0}},
    {"jalr, odd", PRV_TABLE_JUMP, true, RV32_IMAGE_BASE + 1, {0}},
    {"jalr to a half", PRV_TABLE_JUMP, false, RV32_IMAGE_BASE + 2, {0}},
    {"jalr to p more", PRV_TABLE_JUMP, false, TD_KB_P + RV32_IMAGE_BASE, {0}},
    {"jalr to 2 p more", PRV_TABLE_JUMP, false, 2 * TD_KB_P + RV32_IMAGE_BASE, {0}},
    {"jalr to 2^32 - 8", PRV_TABLE_JUMP, false, 0xFFFFFFF0, {0}},
};

/* The only row of its table in the program: the chip, the instruction and where it stands. */
struct liable {
    const struct cpu_chip *chip;
    uint32_t word, index;
};

static const struct liable LIABLE[PRV_TABLE_COUNT] = {
    [PRV_TABLE_WORD] = {&PRV_WORD, 0x0040A183, 2},       /* lw x3, 4(x1) */
    [PRV_TABLE_SUBWORD] = {&PRV_SUBWORD, 0x00409183, 3}, /* lh x3, 4(x1) */
    [PRV_TABLE_JUMP] = {&PRV_JUMP, 0x008081E7, 5},       /* jalr x3, 8(x1), behind an auipc */
};

static void tell(struct prv_step *s, const struct lie *lie)
{
    const struct liable *l = &LIABLE[lie->table];
    struct rv32_insn insn;
    rv32_decode(&insn, l->word);
    prv_decode(s, &insn, BOX_TEXT + 4 * l->index);
    s->ts = 400;
    s->a = lie->a;
    s->b = s->imm;
    s->address = lie->a + (uint32_t)insn.imm;
    s->mem_before = s->mem_after = 0x12345678;
    s->rd_after = lie->table == PRV_TABLE_WORD   ? s->mem_before
                  : lie->table == PRV_TABLE_JUMP ? s->pc + 4
                  : (s->address & 2) != 0        ? 0x1234
                                                 : 0x5678;
    for (uint32_t sub = 0; sub < 4; sub++)
        s->before[sub] = td_kb_raw_add(s->ts + sub - 1, lie->then[sub]);
}

/* Memory has only words below 2^30, and the program table only words, too. */
static bool may_find_partners(const struct sayings *said)
{
    for (const struct saying *s = said->at; s < said->at + said->count; s++) {
        uint32_t address = s->bus == BUS_MEM ? s->tuple[1] : s->tuple[0];
        if (address % 4 != 0 || address >> 30 != 0)
            return false;
    }
    return true;
}

Test(prover_machine, rows_of_an_altered_emulator_are_refused)
{
    static struct random_program p;
    static struct victim v;
    static struct sayings said;
    static const uint32_t FIRST[1] = {0};
    uint32_t input[4] = {0};

    random_emit_li(&p, 1, RV32_INPUT_BASE);
    random_emit(&p, LIABLE[PRV_TABLE_WORD].word);
    random_emit(&p, LIABLE[PRV_TABLE_SUBWORD].word);
    random_emit(&p, ENC_AUIPC(1, 0));
    random_emit(&p, LIABLE[PRV_TABLE_JUMP].word);
    random_emit(&p, ENC_NOP);
    run_emit_halt(&p, RV32_RAM_BASE);
    victim_init_words(&v, p.words, p.count, td_bytes_of(input, sizeof input));
    for (size_t i = 0; i < sizeof LIES / sizeof LIES[0]; i++) {
        const struct lie *lie = &LIES[i];
        const struct cpu_chip *chip = LIABLE[lie->table].chip;
        struct prv_step step;
        tell(&step, lie);
        for (uint32_t column = 0; column < chip->columns; column++)
            *victim_cell(&v, lie->table, column, 0) = 0;
        chip->fill(victim_cell(&v, lie->table, 0, 0),
                   (size_t)1 << v.run.trace.main[lie->table].log_rows, &step);
        enum judgement judgement = judge_rows(&v.judge, lie->table, FIRST, 1, &said);
        cr_expect_eq(judgement == JUDGE_SAME && may_find_partners(&said), lie->good, "%s",
                     lie->name);
    }
    victim_free(&v);
}

/* No check limits the clock: heights do.  A row takes one clk, and of a call's each is a row of the
 * table that performs it. */
Test(prover_machine, no_proof_is_long_enough_for_time_to_wrap)
{
    cr_expect_lt((uint64_t)PRV_BASE_TABLES << PRV_LOG_ROWS_MAX, RV32_CLK_END);
    cr_expect_lt((uint64_t)RV32_JUMP_COUNT * AIR_CHIPS_MAX << prv_machine_set(NULL)->log_rows_max,
                 RV32_CLK_END);
}
