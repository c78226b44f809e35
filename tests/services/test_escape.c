/* What `tandem escape` does next, and how it finds a round's entries. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/host/folder.h"
#include "executor/inbox.h"
#include "l1/calls/entries.h"
#include "l1/format/when.h"
#include "services/escape/proof.h"
#include "services/escape/stage.h"
#include "tests/l1/l1_fake.h"

static const struct node_escape_goal GOAL = {.requests = 5};

/* Request 4 waits behind two finalized batches. */
static struct node_escape_facts waiting(void)
{
    return (struct node_escape_facts){
        .now = 999,
        .chain = {.status = {.proven = 2, .finalized = 2}, .requests = 9, .overdue_at = 1000},
        .proven_requests = 4,
        .final_requests = 4};
}

#define EXPECT(stage) cr_expect_eq(node_escape_stage_of(&f, &GOAL), NODE_ESCAPE_##stage)

Test(escape, from_a_waiting_request_to_a_finalized_one)
{
    struct node_escape_facts f = waiting();
    EXPECT(NOT_OVERDUE);
    f.now = 1000;
    EXPECT(OPEN);
    f.chain.round_time = 1001;
    EXPECT(PROVE);
    f.chain.round_time = 0;
    f.chain.closed = true;
    f.chain.status.proven = 3;
    f.proven_requests = 5;
    f.final_at = 2000;
    EXPECT(NOT_FINAL); /* later requests are not this user's business */
    f.now = 2000;
    EXPECT(FINALIZE);
    f.chain.status.finalized = 3;
    f.final_requests = 5;
    EXPECT(REACHED);
}

Test(escape, unproven_batches_of_a_closed_era_stay_until_a_request_is_overdue)
{
    struct node_escape_facts f = waiting();
    f.chain.closed = f.chain.guarded = true;
    EXPECT(NOT_OVERDUE);
    f.now = 1000;
    EXPECT(OPEN);
}

Test(escape, a_closed_era_needs_no_overdue_request_for_the_next_round)
{
    struct node_escape_facts f = waiting();
    f.chain.closed = true;
    f.final_at = 5000;
    EXPECT(OPEN);
}

Test(escape, a_fault_freeze_stops_it)
{
    struct node_escape_facts f = waiting();
    f.now = 1000;
    f.chain.status.frozen = 1;
    EXPECT(FROZEN);
}

Test(escape, without_a_request_it_finalizes_what_is_proven)
{
    struct node_escape_facts f = waiting();
    f.chain.status.finalized = 1;
    f.final_at = 900;
    cr_expect_eq(node_escape_stage_of(&f, &(struct node_escape_goal){4, 2}), NODE_ESCAPE_FINALIZE);
    cr_expect_eq(node_escape_stage_of(&f, &(struct node_escape_goal){4, 0}), NODE_ESCAPE_REACHED);
}

Test(escape, it_says_until_when_it_waits)
{
    char text[NODE_ESCAPE_TEXT_BYTES];
    struct node_escape_facts f = waiting();
    f.chain.overdue_at = f.now + UINT64_C(4) * 86400u + 7200u;
    cr_expect_str_eq(
        node_escape_stage_text(text, NODE_ESCAPE_NOT_OVERDUE, &f),
        "waiting: request 4 is overdue at 1970-01-05 02:16:39 UTC (in 4 d 2 h), unless "
        "validators settle it first");
    cr_expect_str_eq(node_era_when(text, 3725, 0), "1970-01-01 01:02:05 UTC (in 1 h 2 min)");
    cr_expect_str_eq(node_era_when(text, 5, 9), "1970-01-01 00:00:05 UTC (in 0 s)");
}

static struct l1_fake fake;

static enum td_error read_entries(uint64_t from, uint64_t to)
{
    const struct l1_rpc_config config = {&(const char *){fake.url}, 1, 1, 20000};
    struct td_bytes entries[L1_FAKE_REQUESTS_MAX];
    struct node_l1_at at;
    char why[160];
    cr_assert_eq(l1_rpc_new(&at.rpc, &config, why), TD_OK);
    cr_assert_eq(l1_rpc_head(at.rpc, L1_LATEST, &at.head), TD_OK);
    const enum td_error err = node_l1_entries_read(&at, &(struct td_addr){{0}}, from, to, entries);
    for (uint64_t i = from; i < to && err == TD_OK; i++) {
        struct exec_inbox_op op;
        cr_assert_eq(exec_inbox_decode(&op, entries[i - from]), TD_OK);
        cr_expect(op.index == i && op.kind == i % 5u);
    }
    node_l1_entries_free(entries, to - from);
    l1_rpc_free(at.rpc);
    return err;
}

Test(escape, entries_are_found_in_old_and_in_crowded_blocks)
{
    l1_fake_start(&fake);
    fake.request_count = 100;
    for (uint32_t i = 0; i < fake.request_count; i++)
        fake.requests[i] = fake.height - (i < 10 ? 30000u - i : i < 90 ? 500u : 20u);
    fake.results_max = 40;
    cr_expect_eq(read_entries(3, 95), TD_OK);
    fake.logs_to = fake.height - 100u; /* the endpoint leaves the newest out */
    cr_expect_eq(read_entries(3, 95), TD_E_NOTFOUND);
    l1_fake_stop(&fake);
}

Test(escape, a_job_that_the_only_worker_has_failed_twice_is_offered_again)
{
    static struct prover_programs programs;
    struct node_escape_proof p = {.programs = &programs};
    struct l1_proof proof = {};
    struct store_error error;
    struct store_job job;
    uint64_t at_ms = 1;
    char folder[] = "/tmp/tandem-escape-XXXXXX", path[64];
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/jobs.db", folder);
    cr_assert_eq(store_jobs_open(&p.jobs, path, true, &error), TD_OK);
    cr_assert_eq(store_jobs_add(p.jobs, &(struct td_hash){{1}}, 1, td_bytes_of_text("input"), at_ms,
                                &p.job, &error),
                 TD_OK);
    for (; store_jobs_lease(p.jobs, "only", at_ms, 1000, 9, &job, &error) == TD_OK;
         at_ms += STORE_JOB_PAUSE_MAX_MS)
        cr_assert_eq(store_jobs_return(p.jobs, job.id, job.attempt, STORE_FAULT_MEMORY, "no room",
                                       9, at_ms, &error),
                     TD_OK);
    cr_expect_eq(node_escape_proof_poll(&p, &(struct node_l1_at){}, &(struct td_addr){}, &proof),
                 TD_E_BUSY);
    cr_expect_not_null(strstr(p.text, "no room"), "%s", p.text);
    cr_expect_eq(store_jobs_lease(p.jobs, "only", prover_now_ms(), 1000, 9, &job, &error), TD_OK);
    store_jobs_close(p.jobs);
    cr_expect_eq(td_folder_remove(folder), 0);
}
