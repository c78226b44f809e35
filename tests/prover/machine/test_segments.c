/* prover/machine: the trace of a segment.
 * Method: (1) a program with every instruction and call, cut after each instruction: the segments
 * must link up and end as the uncut run does, with the roots of the planner's own tree; (2) rows in
 * second copies; (3) damaged segments, each with its error. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/machine/rows.h"
#include "prover/segment/run_tree.h"
#include "tests/prover/victim.h"

static struct random_program program;
static uint32_t input[VICTIM_INPUT_WORDS];

static void open_victim(struct run *run, uint32_t units, uint32_t clocks)
{
    victim_program(&program, input, 9, units, 2);
    run_open(run, program.words, program.count, 64, td_bytes_of(input, sizeof input), clocks);
}

static void expect_checked(const struct run *run, const struct prv_riscv_trace *trace)
{
    struct td_arena scratch;
    struct air_fault fault;
    cr_assert_eq(td_mem_arena_new(&scratch, (size_t)1 << 30), TD_OK);
    cr_expect(air_trace_check(&run_machine()->machine, run->fixed, trace->main, trace->publics,
                              &scratch, &fault),
              "segment %u: %s", run->planned.index, fault.text);
    td_mem_arena_free(&scratch);
}

/* ---- cuts */

/* Has the trace rows in a table that no segment before had any in? */
static bool is_novel(uint32_t *seen, const struct prv_riscv_trace *trace)
{
    uint32_t before = *seen;
    for (uint32_t t = 0; t < PRV_TABLE_KINDS; t++)
        *seen |= (uint32_t)(trace->rows[t] > 0) << t;
    return *seen != before;
}

Test(prover_segments, cutting_after_every_instruction_changes_nothing)
{
    struct run whole, run;
    struct td_kb before[PRV_PUBLIC_COUNT];
    struct td_p2_digest image_root;
    uint32_t seen = 0;

    open_victim(&whole, 0, 0);
    cr_assert_eq(run_next(&whole), TD_OK);
    cr_assert_eq(prv_image_root(&image_root, &whole.program), TD_OK);
    cr_expect_arr_eq(whole.trace.publics + PRV_PUBLIC_LOW_IN, &image_root, sizeof image_root);
    before[PRV_PUBLIC_PC_OUT].v = RV32_IMAGE_BASE;
    memcpy(before + PRV_PUBLIC_LOW_OUT, whole.trace.publics + PRV_PUBLIC_LOW_IN,
           2 * sizeof image_root);

    open_victim(&run, 0, 1);
    struct td_arena_mark mark = td_arena_mark(&run.arena);
    do {
        td_arena_rewind(&run.arena, mark);
        cr_assert_eq(run_next(&run), TD_OK);
        const struct td_kb *publics = run.trace.publics;
        cr_assert_arr_eq(publics, run.planned.publics, sizeof before, "%u", run.planned.index);
        cr_assert_eq(publics[PRV_PUBLIC_PC_IN].v, before[PRV_PUBLIC_PC_OUT].v);
        cr_assert_arr_eq(publics + PRV_PUBLIC_LOW_IN, before + PRV_PUBLIC_LOW_OUT,
                         2 * sizeof image_root);
        if (is_novel(&seen, &run.trace))
            expect_checked(&run, &run.trace);
        memcpy(before, publics, sizeof before);
    } while (!run.planned.halted);

    uint32_t of_guest = whole.trace.rows[PRV_TABLE_ECALL] + whole.trace.rows[PRV_TABLE_ENTER];
    for (uint32_t t = PRV_TABLE_ALU; t < PRV_TABLE_KINDS; t++)
        of_guest += whole.trace.rows[t];
    cr_expect_eq(run.planned.index + 1, of_guest);
    cr_expect_eq(seen, (1u << PRV_TABLE_KINDS) - (1u << PRV_TABLE_HALT));
    cr_expect_arr_eq(before + PRV_PUBLIC_LOW_OUT, whole.trace.publics + PRV_PUBLIC_LOW_OUT,
                     (PRV_PUBLIC_COUNT - PRV_PUBLIC_LOW_OUT) * sizeof *before);
    run_free(&run);
    run_free(&whole);
}

Test(prover_segments, register_32_is_carried_over)
{
    struct run run;
    program.count = 0;
    random_emit(&program, ENC_ADDI(0, 0, 5));
    random_emit(&program, ENC_ADDI(0, 0, 7));
    run_emit_halt(&program, RV32_RAM_BASE);
    run_open(&run, program.words, program.count, 0, td_bytes_of(NULL, 0), 1);
    cr_assert_eq(run_next(&run), TD_OK);
    cr_assert_eq(run_next(&run), TD_OK);
    cr_expect_eq(run.segment.lines[0].words[0], 0);
    cr_expect_eq(run.segment.lines[PRV_REGISTER_LINES - 1].words[0], 5);
    expect_checked(&run, &run.trace);
    run_free(&run);
}

/* ---- shapes */

Test(prover_segments, second_copies_take_what_the_first_have_no_room_for)
{
    struct prv_riscv_trace trace;
    struct run run;

    open_victim(&run, 3000, 0);
    cr_assert_eq(run_next(&run), TD_OK);
    for (uint32_t t = PRV_TABLE_ALU; prv_table_has_second(t); t++) {
        run.segment.log_rows[t + PRV_TABLE_SECOND] = run.segment.log_rows[t];
        run.segment.log_rows[t] = t == PRV_TABLE_SHIFT ? PRV_ABSENT : PRV_LOG_ROWS_MIN;
    }
    cr_assert_eq(run_trace(&run, &trace, NULL), TD_OK, "%s", trace.text);
    for (uint32_t t = PRV_TABLE_ALU; prv_table_has_second(t); t++) {
        cr_expect_eq(trace.rows[t], t == PRV_TABLE_SHIFT ? 0 : 1u << PRV_LOG_ROWS_MIN, "table %u",
                     t);
        cr_expect_eq(trace.rows[t] + trace.rows[t + PRV_TABLE_SECOND], run.trace.rows[t]);
    }
    expect_checked(&run, &trace);
    run_free(&run);
}

Test(prover_segments, tables_without_rows_hold)
{
    struct prv_riscv_trace trace;
    struct run run;
    open_victim(&run, 0, 1);
    cr_assert_eq(run_next(&run), TD_OK);
    memset(run.segment.log_rows + PRV_TABLE_ECALL, 8, PRV_TABLE_COUNT - PRV_TABLE_ECALL);
    cr_assert_eq(run_trace(&run, &trace, NULL), TD_OK, "%s", trace.text);
    expect_checked(&run, &trace);
    run_free(&run);
}

Test(prover_segments, the_tallest_shape_keeps_every_bus_below_p)
{
    struct prv_key key = {.machine = &run_machine()->machine, .set = prv_set_get(PRV_SET_BASE)};
    uint8_t log_rows[PRV_TABLE_COUNT];
    struct prv_shape shape;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        key.fixed_log_rows[t] = prv_fixed_log_rows(t);
        log_rows[t] =
            t < PRV_BASE_TABLES && t > PRV_TABLE_HALT ? PRV_LOG_ROWS_MAX : prv_fixed_log_rows(t);
    }
    cr_expect(prv_shape_init(&shape, &key, log_rows));
    /* Its constraints hold `halted` to 0 or 1, so no key may leave it out. */
    key.fixed_log_rows[PRV_TABLE_HALT] = log_rows[PRV_TABLE_HALT] = PRV_ABSENT;
    cr_expect(!prv_shape_init(&shape, &key, log_rows));
}

Test(prover_segments, a_text_beyond_the_program_table_is_refused)
{
    struct rv32_program p = {.entry = RV32_IMAGE_BASE, .text_words = 1u << PRV_PROGRAM_LOG_ROWS};
    struct prv_table fixed[PRV_TABLE_COUNT];
    cr_expect_null(prv_riscv_refusal(&p));
    p.text_words++;
    cr_expect_not_null(strstr(prv_riscv_refusal(&p), "131,072 instructions"));
    cr_expect_eq(prv_riscv_load(fixed, &p, NULL), TD_E_RANGE);
    p = (struct rv32_program){.entry = RV32_IMAGE_BASE + 4, .text_words = 2};
    cr_expect_not_null(strstr(prv_riscv_refusal(&p), "entry point"));
}

/* ---- memory */

Test(prover_segments, garbage_in_the_arena_changes_no_cell)
{
    struct prv_riscv_trace trace;
    struct run run;

    open_victim(&run, 3000, 0);
    const size_t before = run.arena.used;
    cr_assert_eq(run_next(&run), TD_OK);
    run_soil(&run.arena, run.arena.peak - before);
    cr_assert_eq(run_trace(&run, &trace, NULL), TD_OK, "%s", trace.text);
    cr_expect_arr_eq(trace.publics, run.trace.publics, sizeof trace.publics);
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t = prv_next_kind(t)) {
        const struct air_chip *chip = &run_machine()->chips[t];
        cr_assert(t < PRV_TABLE_HALT || trace.rows[t] > 0, "%s", chip->name);
        cr_expect(memcmp(trace.main[t].columns, run.trace.main[t].columns,
                         sizeof(uint32_t) * chip->main_count << trace.main[t].log_rows) == 0,
                  "%s", chip->name);
    }
    run_free(&run);
}

/* Down from what it takes: the tree's rows, the log, and then the columns find no room. */
Test(prover_segments, an_arena_of_any_size_gives_a_trace_or_an_error)
{
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
    struct run run;

    open_victim(&run, 0, 0);
    cr_assert_eq(run_next(&run), TD_OK);
    const struct td_arena whole = run.arena;
    cr_assert_eq(run_trace(&run, &trace, &log), TD_OK);
    const size_t needed = run.arena.used - whole.used;
    for (size_t lack = 1; lack < needed; lack += lack / 2 + 1) {
        td_arena_init(&run.arena, whole.base + whole.used, needed - lack);
        cr_assert_eq(run_trace(&run, &trace, &log), TD_E_NOMEM, "%zu", lack);
    }
    run.arena = whole;
    run_free(&run);
}

/* ---- damage */

struct damaged {
    struct run run;
    struct prv_segment honest;
    struct prv_line lines[400];
    struct td_p2_digest kept[400];
    struct td_arena_mark mark;
};

static struct prv_segment *mend(struct damaged *d)
{
    struct prv_segment *s = &d->run.segment;
    *s = d->honest;
    cr_assert(s->line_count < 400 && s->kept_count < 400);
    s->lines = memcpy(d->lines, s->lines, s->line_count * sizeof *s->lines);
    s->kept = memcpy(d->kept, s->kept, s->kept_count * sizeof *s->kept);
    td_arena_rewind(&d->run.arena, d->mark);
    return s;
}

static void open_damaged(struct damaged *d)
{
    open_victim(&d->run, 0, 0);
    cr_assert_eq(run_next(&d->run), TD_OK);
    d->honest = d->run.segment;
    d->mark = td_arena_mark(&d->run.arena);
    mend(d);
}

static void expect_refused(struct damaged *d, enum td_error error, const char *text)
{
    struct prv_riscv_trace trace;
    cr_expect_eq(run_trace(&d->run, &trace, NULL), error, "%s, but: %s", text, trace.text);
    cr_expect_not_null(strstr(trace.text, text), "%s, but: %s", text, trace.text);
    mend(d);
}

/* Between the registers and RAM. */
static void insert_line(struct damaged *d, uint32_t address)
{
    struct prv_line *at = d->lines + PRV_REGISTER_LINES;
    memmove(at + 1, at, (d->run.segment.line_count++ - PRV_REGISTER_LINES) * sizeof *at);
    *at = (struct prv_line){.number = address / PRV_LINE_BYTES};
}

Test(prover_segments, damaged_numbers_are_named)
{
    static struct damaged d;
    struct prv_segment *s = &d.run.segment;
    open_damaged(&d);

    s->log_rows[PRV_TABLE_ALU] = PRV_LOG_ROWS_MAX + 1;
    expect_refused(&d, TD_E_MALFORMED, "table alu cannot have 2^22 rows");
    s->log_rows[PRV_TABLE_WORD_2] = PRV_LOG_ROWS_MIN - 1;
    expect_refused(&d, TD_E_MALFORMED, "table word 2 cannot have");
    s->log_rows[PRV_TABLE_HALT] = PRV_ABSENT;
    expect_refused(&d, TD_E_MALFORMED, "table halt cannot have");
    for (uint32_t t = PRV_TABLE_ECALL; t < PRV_TABLE_KINDS; t++) {
        char text[40];
        snprintf(text, sizeof text, "has for table %s", run_machine()->chips[t].name);
        s->log_rows[t] = PRV_ABSENT;
        expect_refused(&d, TD_E_LIMIT, text);
    }
    s->clocks = UINT32_MAX;
    expect_refused(&d, TD_E_LIMIT, "more than its shape has rows");
    s->clocks++;
    expect_refused(&d, TD_E_MALFORMED, "behind the halt");
    s->clocks--;
    expect_refused(&d, TD_E_MALFORMED, "inside the call");
    for (uint32_t i = 0; i < 3; i++) {
        s->pc_in += (uint32_t[]){2, 0u - 4, 4 * d.run.program.text_words}[i];
        expect_refused(&d, TD_E_MALFORMED, "no instruction");
    }
    s->input_bytes = RV32_INPUT_BYTES_MAX + 4;
    expect_refused(&d, TD_E_MALFORMED, "no run has an input");
    s->input_bytes = 4;
    expect_refused(&d, TD_E_MALFORMED, "unmapped");
    s->pc_in += 8; /* x1 does not point to the input */
    expect_refused(&d, TD_E_MALFORMED, "the segment traps: load from an unmapped address");
    run_free(&d.run);
}

Test(prover_segments, damaged_lines_and_digests_are_named)
{
    static struct damaged d;
    struct prv_segment *s = &d.run.segment;
    struct prv_riscv_trace trace;
    open_damaged(&d);

    d.lines[20] = d.lines[19];
    expect_refused(&d, TD_E_MALFORMED, "line 20 is out of order");
    d.lines[s->line_count - 1].number = PRV_TREE_LINES;
    expect_refused(&d, TD_E_MALFORMED, "out of order or of range");
    s->line_count = 0;
    expect_refused(&d, TD_E_MALFORMED, "lacks a line of the registers");
    d.lines[PRV_REGISTER_LINES - 1].number++;
    expect_refused(&d, TD_E_MALFORMED, "lacks a line of the registers");
    d.lines[0].words[0] = 1;
    expect_refused(&d, TD_E_MALFORMED, "x0 is not zero");
    s->line_count--;
    expect_refused(&d, TD_E_MALFORMED, "lacks its line");
    insert_line(&d, 0x8000);
    expect_refused(&d, TD_E_MALFORMED, "0x00008000, which is unmapped");
    insert_line(&d, BOX_TEXT);
    expect_refused(&d, TD_E_MALFORMED, "of another program");
    s->kept_count--;
    expect_refused(&d, TD_E_MALFORMED, "kept nodes; its lines need");
    d.kept[3].e[8].v = TD_KB_P;
    expect_refused(&d, TD_E_MALFORMED, "kept node 3 is no digest");

    size_t cap = d.run.arena.cap;
    d.run.arena.cap = d.run.arena.used + (1u << 20);
    expect_refused(&d, TD_E_NOMEM, "too little memory");
    d.run.arena.cap = cap;

    /* What makes sense is another segment. */
    d.kept[3].e[0].v ^= 1;
    cr_assert_eq(run_trace(&d.run, &trace, NULL), TD_OK, "%s", trace.text);
    cr_expect_arr_neq(trace.publics + PRV_PUBLIC_LOW_IN, d.run.trace.publics + PRV_PUBLIC_LOW_IN,
                      2 * sizeof(struct td_p2_digest));
    run_free(&d.run);
}

/* Whatever the words are, operands of calls among them, there is a trace or an error. */
Test(prover_segments, random_damage_aborts_nothing)
{
    static struct damaged d;
    uint64_t random = 1;
    uint32_t refused = 0, traced = 0;
    open_damaged(&d);
    for (uint32_t i = 0; i < 200; i++) {
        struct prv_segment *s = mend(&d);
        struct prv_riscv_trace trace;
        if (i % 2 == 0) {
            s->pc_in += 4 * (random_next(&random) % d.run.program.text_words);
            s->clocks = random_next(&random) % 40;
        }
        for (uint32_t k = 0; k < 8; k++) {
            struct prv_line *line = &d.lines[1 + random_next(&random) % (s->line_count - 1)];
            line->words[k % PRV_LINE_WORDS] = random_next(&random) >> random_next(&random) % 32;
        }
        enum td_error err = run_trace(&d.run, &trace, NULL);
        cr_assert_eq(err == TD_OK, trace.text[0] == '\0', "%s", trace.text);
        *(err == TD_OK ? &traced : &refused) += 1;
    }
    cr_expect(refused > 10 && traced > 10, "%u refused, %u traced", refused, traced);
    run_free(&d.run);
}
