/* Planning real runs on several threads.  The reference is node_graph_add_run, which executes each
 * run natively and plans it on the calling thread.  The linker routes native executions through a
 * counter, and lets a recovery go wrong. */
#include <criterion/criterion.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "base/host/secp.h"
#include "chain/batch/runs.h"
#include "cli/devtools/sample.h"
#include "executor/run.h"
#include "services/worker/claim.h"
#include "services/worker/graph.h"

#define RUNS 5u
#define TRANSFERS 2u
#define LONG_TRANSFERS 300u /* several segments */

static struct node_prover prover;
static struct node_aggregator aggregator;
static struct td_arena arena;
static uint8_t *elf;
static atomic_uint executions;
static size_t spoilt_in; /* so many recoveries on, one gives another key; 0: none does */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(node_claim_run) __real_node_claim_run, __wrap_node_claim_run;

enum td_error __wrap_node_claim_run(struct exec_statement *out, struct td_bytes witness)
{
    executions++;
    return __real_node_claim_run(out, witness);
}

typeof(td_secp_recover_many) __real_td_secp_recover_many, __wrap_td_secp_recover_many;

size_t __wrap_td_secp_recover_many(const struct td_secp *ctx, struct td_pool *pool,
                                   struct td_secp_signer *out, const struct td_secp_signed *items,
                                   size_t count)
{
    const size_t found = __real_td_secp_recover_many(ctx, pool, out, items, count);
    for (size_t i = 0; i < count && spoilt_in > 0; i++)
        out[i].xy[63] ^= --spoilt_in == 0;
    return found;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void begin(void)
{
    char text[NODE_PROVER_TEXT_BYTES];
    size_t len;
    elf = td_file_read(TD_GUEST, (size_t)64 << 20, &len);
    cr_assert_not_null(elf);
    cr_assert_eq(node_prover_init(&prover, td_bytes_of(elf, len), prv_set_get(PRV_SET_BASE), 0,
                                  PRV_BUDGET_BYTES_MIN, text),
                 TD_OK, "%s", text);
    cr_assert_eq(node_aggregator_init(&aggregator, &prover), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, (size_t)64 << 20), TD_OK);
}

static void end(void)
{
    td_mem_arena_free(&arena);
    node_aggregator_free(&aggregator);
    node_prover_free(&prover);
    free(elf);
}

TestSuite(graph, .init = begin, .fini = end);

struct planning {
    const struct td_bytes *runs;
    uint32_t count, read;
    struct td_hash digest; /* of all jobs' inputs and needs, in order */
    uint64_t jobs, segments;
    enum td_error err;
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
};

static enum td_error next(void *self, struct node_run *out, char text[NODE_PROVER_TEXT_BYTES])
{
    struct planning *p = self;
    (void)text;
    if (p->read == p->count)
        return TD_OK;
    const struct td_bytes run = p->runs[p->read];
    out->first = out->last = p->read++;
    out->witness = td_bytes_of(memcpy(malloc(run.len), run.ptr, run.len), run.len);
    return TD_OK;
}

static enum td_error add(void *self, uint64_t *id, const struct node_job *job,
                         struct td_bytes input, const uint64_t *needs,
                         char text[NODE_PROVER_TEXT_BYTES])
{
    struct planning *p = self;
    struct td_keccak sponge;
    (void)text;
    td_keccak_init(&sponge);
    td_keccak_update(&sponge, &p->digest, sizeof p->digest);
    td_keccak_update(&sponge, input.ptr, input.len);
    for (uint32_t i = 0; i < job->need_count; i++)
        td_keccak_update(&sponge, &needs[i], sizeof needs[i]);
    td_keccak_final(&sponge, &p->digest);
    *id = ++p->jobs;
    return TD_OK;
}

/* Without threads it makes the reference. */
static struct planning plan(const struct td_bytes *runs, uint32_t count, uint32_t threads)
{
    struct planning p = {.runs = runs, .count = count};
    struct node_graph g;
    uint64_t final;
    executions = 0;
    node_graph_init(&g, &aggregator, (struct node_graph_sink){add, &p}, prover.memory_bytes);
    if (threads > 0)
        p.err = node_graph_add_runs(&g, &p.failure, (struct node_run_source){next, &p}, threads,
                                    p.text);
    for (uint32_t i = 0; threads == 0 && i < count && p.err == TD_OK; i++)
        p.err = node_graph_add_run(&g, runs[i], p.text);
    if (p.err == TD_OK)
        p.err = node_graph_finish(&g, &final, p.text);
    p.segments = g.segments;
    return p;
}

static void expect_equal_jobs(uint32_t count, uint32_t transfers)
{
    static const uint32_t THREADS[] = {1, 2, 16};
    struct td_bytes runs[RUNS];
    cr_assert_eq(node_sample_runs(runs, count, transfers, EXEC_VERSION_MAX, &arena), TD_OK);
    const struct planning reference = plan(runs, count, 0);
    cr_assert_eq(reference.err, TD_OK, "%s", reference.text);
    cr_expect_eq(reference.segments > count, transfers == LONG_TRANSFERS);
    for (size_t i = 0; i < sizeof THREADS / sizeof THREADS[0]; i++) {
        const struct planning p = plan(runs, count, THREADS[i]);
        cr_assert_eq(p.err, TD_OK, "%s", p.text);
        cr_expect(td_hash_eq(&p.digest, &reference.digest), "%u threads", THREADS[i]);
        cr_expect_eq(executions, 1);
    }
}

Test(graph, any_number_of_threads_gives_the_same_jobs_and_executes_one_run)
{
    expect_equal_jobs(RUNS, TRANSFERS);
    expect_equal_jobs(2, LONG_TRANSFERS);
}

Test(graph, a_native_execution_checks_every_claimed_key)
{
    const uint32_t transfers = 70; /* more than are recovered at once */
    struct exec_statement plain, statement;
    struct td_arena memory;
    struct td_bytes run;
    cr_assert_eq(node_sample_runs(&run, 1, transfers, EXEC_VERSION_MAX, &arena), TD_OK);
    const uint32_t *words = (const void *)run.ptr;
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
    cr_assert_eq(exec_run(&plain, words + 1, words[0] / 4, &memory), TD_OK);
    td_mem_arena_free(&memory);
    cr_assert_eq(node_claim_run(&statement, run), TD_OK);
    cr_expect_arr_eq(&statement, &plain, sizeof plain);
    for (uint32_t spoilt = 1; spoilt <= transfers; spoilt++) {
        spoilt_in = spoilt;
        cr_expect_eq(node_claim_run(&statement, run), TD_E_MALFORMED, "key %u", spoilt);
    }
}

/* Returns a copy in which the first block's witness is damaged. */
static struct td_bytes changed(struct td_bytes run)
{
    uint32_t *words = memcpy(td_arena_get(&arena, run.len, 4), run.ptr, run.len);
    struct exec_run_start start;
    size_t start_words;
    cr_assert_eq(exec_run_get_start(&start, &start_words, words + 1, words[0] / 4), TD_OK);
    words[1 + start_words + 1] ^= 1;
    return td_bytes_of(words, run.len);
}

static struct td_bytes for_a_beneficiary(struct td_bytes run)
{
    struct td_bytes own = td_bytes_of(memcpy(malloc(run.len), run.ptr, run.len), run.len);
    cr_assert_eq(node_runs_set_beneficiary(&own, &(struct td_addr){{1}}), TD_OK);
    run = td_bytes_of(memcpy(td_arena_get(&arena, own.len, 4), own.ptr, own.len), own.len);
    free((void *)(uintptr_t)own.ptr);
    return run;
}

Test(graph, a_wrong_run_or_successor_is_named_and_gets_no_last_job)
{
    struct td_bytes r[RUNS];
    cr_assert_eq(node_sample_runs(r, RUNS, TRANSFERS, EXEC_VERSION_MAX, &arena), TD_OK);
    const struct td_bytes cut = td_bytes_of(r[1].ptr, 8), damaged = changed(r[1]);
    const struct {
        struct td_bytes runs[3];
        enum td_error err;
        uint32_t failed; /* each run before it has its one job, and no other has any */
        const char *text;
    } cases[] = {
        {{r[0], r[1], r[3]}, TD_E_RANGE, 1, "the next run does not begin where this one ends"},
        {{r[0], r[0], r[1]}, TD_E_RANGE, 0, "the next run does not begin where this one ends"},
        {{r[0], for_a_beneficiary(r[1]), r[2]}, TD_E_RANGE, 1, "where the one before it ends"},
        {{r[0], damaged, r[2]}, TD_E_MALFORMED, 1, "not a witness"},
        {{r[0], damaged, r[3]}, TD_E_MALFORMED, 1, "not a witness"},
        {{r[0], cut, r[2]}, TD_E_MALFORMED, 1, "not a witness"},
        {{r[0], r[1], changed(r[2])}, TD_E_MALFORMED, 2, "not a witness"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct planning p = plan(cases[i].runs, 3, 3);
        cr_expect_eq(p.err, cases[i].err, "case %zu: %s", i, p.text);
        cr_expect_not_null(strstr(p.text, cases[i].text), "case %zu: %s", i, p.text);
        cr_expect(p.failure.first == cases[i].failed && p.jobs == cases[i].failed, "case %zu", i);
    }

    /* This guest is another than the one that the statement names, so its output is wrong. */
    aggregator.program.e[0].v ^= 1;
    const struct planning p = plan(r, 2, 2);
    cr_expect(p.err == TD_E_MALFORMED && p.failure.first == 0 && p.jobs == 0);
    cr_expect_not_null(strstr(p.text, "the guest image is not of this build"), "%s", p.text);
}
