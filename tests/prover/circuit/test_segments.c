/* Leaves over the rv32 machine itself, where test_aggregate.c has a toy.
 * Method: a program that puts out its input, which is the digest of a statement about it, runs in
 * two segments.  Their leaves must hold and their spans must join to the statement's. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/circuit/aggregate.h"
#include "prover/segment/run_tree.h"
#include "tests/prover/run.h"

struct fixture {
    struct td_arena arena;
    struct prv_program guest;
    struct exec_statement statement;
    struct prv_leaf leaf;
};

/* Prove the run's latest segment, and check the leaf. */
static void expect_leaf(struct prv_span *span, struct fixture *f, const struct run *run)
{
    static struct prv_aggregation a;
    const struct td_arena_mark mark = td_arena_mark(&f->arena);
    const struct prv_job job = {.arena = &f->arena};
    struct prv_aggregation_params params = {.segment_machine = &run_machine()->machine,
                                            .shape_count = 1,
                                            .packed_set = f->guest.key.set,
                                            .log_rows = {{19, 13, 15}}};
    struct prv_table fixed[CIRCUIT_TABLES];
    struct prv_circuit_trace trace;
    struct td_p2_digest digest;
    struct air_fault fault = {""};
    struct td_bytes proof;

    memcpy(params.shapes[0], run->segment.log_rows, PRV_TABLE_COUNT);
    cr_assert_eq(prv_aggregation_init_with(&a, &params, &f->arena), TD_OK);
    a.whitelist = f->statement.whitelist; /* to a leaf W is any digest */
    f->leaf.first = run->planned.index == 0;
    f->leaf.publics = run->trace.publics;
    cr_assert_eq(prv_prove(&proof, &f->guest, run->trace.main, run->trace.publics, &job), TD_OK);
    cr_assert_eq(prv_circuit_fixed(fixed, &a, 0, &f->arena), TD_OK);
    cr_assert_eq(prv_leaf_trace(&trace, &a, 0, &f->guest.key, &f->leaf, proof, &f->arena, NULL, 0),
                 TD_OK, "%s", trace.why);
    cr_expect(
        air_trace_check(&a.machine.machine, fixed, trace.main, trace.publics.e, &f->arena, &fault),
        "%s", fault.text);
    cr_expect_null(prv_span_of_leaf(span, &a.whitelist, &f->guest.key.id, &f->leaf));
    prv_span_digest(&digest, span);
    cr_expect(td_p2_digest_eq(&digest, &trace.publics));
    td_arena_rewind(&f->arena, mark);
}

Test(prover_circuit_segments, leaves_of_a_real_run_span_its_statement)
{
    static struct random_program program;
    static struct fixture f = {
        .statement = {.whitelist = {{{7}}}, .chain = {{1}}, .before = {{2}}, .after = {{3}}}};
    const struct prv_job job = {.arena = &f.arena};
    struct prv_span spans[2], whole;
    struct td_p2_digest input = {{{0}}};
    struct run image, run;

    struct prv_set set = *prv_machine_set(NULL);
    set.queries = 4;
    set.log_rows_max = PRV_PROGRAM_LOG_ROWS;
    cr_assert_eq(td_mem_arena_new(&f.arena, (size_t)1 << 30), TD_OK);
    for (uint32_t i = 0; i < 10; i++)
        random_emit(&program, ENC_ADDI(5, 5, 1));
    run_emit_halt(&program, RV32_INPUT_BASE);
    run_open(&image, program.words, program.count, 0, td_bytes_of(&input, sizeof input), 0);
    cr_assert_eq(prv_program_init(&f.guest, &run_machine()->machine, &set, image.fixed, &job),
                 TD_OK);
    f.leaf = (struct prv_leaf){
        .chain = f.statement.chain, .before = f.statement.before, .after = f.statement.after};
    cr_assert_eq(prv_image_root(&f.leaf.image_root, &image.program), TD_OK);
    prv_program_digest(&f.statement.program, &f.guest.key.id, &f.leaf.image_root);
    exec_statement_digest(&input, &f.statement);

    run_open(&run, program.words, program.count, 0, td_bytes_of(&input, sizeof input), 10);
    for (uint32_t i = 0; i < 2; i++) {
        cr_assert_eq(run_next(&run), TD_OK);
        cr_assert_eq(run.planned.halted, i == 1);
        expect_leaf(&spans[i], &f, &run);
    }
    cr_expect_null(prv_span_join(&spans[0], &spans[0], &spans[1]));
    prv_span_of_statement(&whole, &f.statement);
    cr_expect_arr_eq(&spans[0], &whole, sizeof whole);
    run_free(&run);
    run_free(&image);
    td_mem_arena_free(&f.arena);
}
