/* node/watch/watch.h on the endpoints that operators have: limited, busy, pruned, lagging.
 * Method: the watcher is stepped against l1_fake.h on a virtual clock; what is counted is requests,
 * and virtual seconds. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/file.h"
#include "executor/inbox.h"
#include "node/watch/position.h"
#include "node/watch/watch.h"
#include "tests/l1/l1_fake.h"

#define DAY_S 86400u
#define YEAR_BLOCKS (365u * DAY_S / 12u)
#define TICK_MS 125u
#define STEPS_MAX 20000u /* at one instant */
#define ERROR(code, text) "{\"error\":{\"code\":" #code ",\"message\":\"" text "\"}}"

static struct l1_fake fake;
static struct node_l1_watch *watch;
static const struct node_shell_l1 *l1;
static struct td_log logger;
static char logged[1u << 16], folder[64], position[128];

static void on_line(void *ctx, const char *line, size_t len)
{
    const size_t at = strlen(logged);
    (void)ctx;
    (void)snprintf(logged + at, sizeof logged - at, "%.*s", (int)len, line);
}

static void set_up(void)
{
    l1_fake_start(&fake);
    td_log_init(&logger, TD_LOG_INFO, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){on_line, NULL});
    (void)snprintf(folder, sizeof folder, "/tmp/tandem-l1-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
    (void)snprintf(position, sizeof position, "%s/" NODE_L1_POSITION_FILE, folder);
}

static void tear_down(void)
{
    node_l1_watch_free(watch);
    l1_fake_stop(&fake);
    unlink(position);
    rmdir(folder);
}

TestSuite(l1_endpoints, .init = set_up, .fini = tear_down);

static struct l1_rpc *connect_rpc(uint32_t timeout_ms)
{
    const char *const urls[] = {fake.url};
    struct l1_rpc *rpc;
    char why[160];
    const struct l1_rpc_config config = {.urls = urls, .count = 1, .timeout_ms = timeout_ms};
    cr_assert_eq(l1_rpc_new(&rpc, &config, why), TD_OK);
    return rpc;
}

/* Starts or restarts a node whose chain has taken `consumed` requests. */
static void start(uint64_t consumed)
{
    node_l1_watch_free(watch);
    const struct node_l1_watch_config config = {.rpc = connect_rpc(20000),
                                                .final = L1_FINALIZED,
                                                .chain_id = 1,
                                                .folder = folder,
                                                .clock = td_clock_of_virtual(&fake.clock),
                                                .stepped = true,
                                                .log = &logger};
    cr_assert_eq(node_l1_watch_new(&watch, &config), TD_OK);
    l1 = node_l1_watch_shell(watch);
    l1->consumed(l1->ctx, consumed);
    fake.calls = fake.log_calls = fake.widest = 0;
    fake.oldest = UINT64_MAX;
    logged[0] = '\0';
}

/* All that the watcher does without sleeping. */
static void at_once(void)
{
    for (uint32_t steps = 0; node_l1_watch_step(watch); steps++)
        cr_assert_lt(steps, STEPS_MAX, "it never rests");
}

static void run_for(uint64_t seconds)
{
    for (uint64_t ms = 0; ms < seconds * 1000u; ms += TICK_MS) {
        td_clock_virtual_add(&fake.clock, TICK_MS * UINT64_C(1000000));
        at_once();
    }
}

static void add_request(uint64_t block)
{
    fake.requests[fake.request_count++] = block;
}

static bool has_requests(uint32_t from)
{
    struct td_bytes e;
    for (uint32_t i = from; i < fake.request_count; i++)
        if (!l1->entry(l1->ctx, i, &e) || e.ptr[EXEC_INBOX_HEADER_BYTES] != i)
            return false;
    return true;
}

static uint64_t newest(void)
{
    struct bft_origin o;
    return l1->newest(l1->ctx, UINT64_MAX, &o) ? o.number : 0;
}

static const char *cause(void)
{
    struct node_l1_reading r;
    l1->reading(l1->ctx, &r);
    return r.cause != NULL ? r.cause : "none";
}

static void expect_reported(const char *wanted)
{
    char line[64];
    (void)snprintf(line, sizeof line, "cause=%s ", wanted);
    cr_expect_str_eq(cause(), wanted);
    cr_expect(strstr(logged, "code=T1404") != NULL && strstr(logged, line) != NULL, "%s", logged);
}

static void expect_recovered(void)
{
    cr_expect_str_eq(cause(), "none");
    cr_expect_not_null(strstr(logged, "reading L1 again"));
    cr_expect_null(strstr(logged, "T1403"));
}

/* ---- old blocks and restarts */

Test(l1_endpoints, no_old_block_and_no_base_fee_is_needed)
{
    fake.history_from = fake.height - 200u;
    fake.state_depth = 128;
    fake.no_base_fee = true;
    add_request(fake.height - 100u);
    start(0);
    at_once();
    cr_expect(has_requests(0));
    cr_expect_eq(newest(), l1_fake_final(&fake));
    cr_expect_str_empty(logged);
}

Test(l1_endpoints, a_search_without_a_position_ends_at_the_deployment)
{
    fake.deployed = fake.height - 100000u;
    fake.state_depth = 128;
    fake.logs_to = fake.deployed;
    add_request(fake.deployed + 5u);
    start(0);
    at_once();
    cr_expect_geq(fake.oldest, fake.deployed - L1_PAGE_BLOCKS_MAX);
    fake.logs_to = 0;
    run_for(2);
    cr_expect(has_requests(0));
}

Test(l1_endpoints, requests_of_every_kind_are_found_however_long_before_the_genesis)
{
    struct td_bytes e;
    fake.deployed = fake.height - YEAR_BLOCKS;
    fake.state_depth = 128;
    for (uint32_t i = 0; i < 5; i++)
        add_request(fake.deployed + i);
    start(0);
    at_once();
    cr_assert(has_requests(0));
    for (uint32_t kind = 0; kind < 5; kind++)
        cr_expect(l1->entry(l1->ctx, kind, &e) && e.ptr[1 + sizeof(uint64_t)] == kind);
    cr_expect_str_empty(logged);
}

Test(l1_endpoints, a_restart_after_a_year_without_requests_reads_only_the_head)
{
    add_request(fake.deployed + 1u);
    fake.range_max = 10;
    start(1);
    at_once();
    fake.height += YEAR_BLOCKS;
    start(1);
    at_once();
    cr_expect_eq(newest(), l1_fake_final(&fake));
    cr_expect_eq(fake.oldest, newest());
    cr_expect_lt(fake.calls, 10);
}

Test(l1_endpoints, requests_of_a_year_are_found_without_sleeping)
{
    static const struct {
        uint32_t range, states, calls;
    } CASES[] = {{10, 0, 500}, {10000, 128, 1000}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const uint32_t before = fake.request_count;
        start(before);
        at_once();
        add_request(fake.height + 1u);
        add_request(fake.height + YEAR_BLOCKS / 3u);
        add_request(fake.height + YEAR_BLOCKS - 100u);
        fake.height += YEAR_BLOCKS;
        fake.range_max = CASES[i].range;
        fake.state_depth = CASES[i].states;
        start(before);
        at_once();
        cr_expect(has_requests(before), "case %zu", i);
        cr_expect_lt(fake.calls, CASES[i].calls, "case %zu: %lu", i, (unsigned long)fake.calls);
    }
}

Test(l1_endpoints, the_stored_position_leads_to_the_oldest_request_not_taken)
{
    fake.state_depth = 128;
    add_request(fake.height - 900000u);
    add_request(fake.height - 500000u);
    start(0);
    at_once();
    l1->consumed(l1->ctx, 1);
    start(1);
    at_once();
    cr_expect(has_requests(1));
    cr_expect_eq(fake.oldest, fake.requests[1] - 1u);
    cr_expect_lt(fake.log_calls, 3);
    start(0); /* the database was restored from a backup */
    at_once();
    cr_expect(has_requests(0));
}

Test(l1_endpoints, a_position_that_is_damaged_foreign_or_pruned_is_done_without)
{
    const struct td_bytes junk = td_bytes_of_text("{\"index\":");
    fake.state_depth = 128;
    for (uint32_t i = 0; i < 3; i++) {
        start(i);
        at_once();
        node_l1_watch_free(watch);
        watch = NULL;
        if (i == 0)
            cr_assert_eq(td_file_replace(position, 0600, &junk, 1), 0);
        fake.fork += i == 1 ? 1u : 0u;
        add_request(i == 2 ? fake.height + 90000u : fake.height - 1000u);
        fake.history_from = i == 2 ? fake.height + 80000u : 0;
        fake.height += 100000u;
        start(i);
        at_once();
        cr_expect(has_requests(i), "case %u", i);
        cr_expect_str_empty(logged);
    }
}

Test(l1_endpoints, a_position_that_cannot_be_stored_is_logged)
{
    cr_assert_eq(rmdir(folder), 0);
    start(0);
    at_once();
    cr_expect_not_null(strstr(logged, "code=T1405"));
    cr_expect_str_eq(cause(), "none");
}

/* ---- limits of eth_getLogs */

Test(l1_endpoints, the_range_narrows_whatever_carries_the_limit)
{
    static const struct {
        int status;
        const char *body;
    } CASES[] = {{200, ERROR(-32005, "limit exceeded")},
                 {400, ERROR(-32600, "at most 3 blocks in one query")},
                 {403, "{\"error\":\"upgrade your plan\"}"},
                 {413, "<html>Too Large</html>"},
                 {429, ERROR(-32005, "block range too wide")},
                 {500, ""},
                 {503, "upstream gave up"},
                 {504, ""}};
    fake.range_max = 3;
    fake.state_depth = 128;
    add_request(l1_fake_final(&fake) - 40u);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        fake.limit_status = CASES[i].status;
        fake.limit_body = CASES[i].body;
        start(0);
        at_once();
        cr_expect(has_requests(0), "status %d", CASES[i].status);
        cr_expect_gt(fake.log_calls, 10, "from L1_PAGE_BLOCKS down");
        cr_expect_str_empty(logged);
        unlink(position);
    }
}

Test(l1_endpoints, the_range_widens_behind_a_dense_stretch)
{
    fake.results_max = 2;
    fake.state_depth = 128;
    start(0);
    at_once();
    for (uint32_t i = 0; i < 40; i++)
        add_request(fake.height + i);
    add_request(fake.height + 400000u);
    fake.height += 900000u;
    start(0);
    at_once();
    cr_expect(has_requests(0));
    cr_expect_eq(fake.widest, L1_PAGE_BLOCKS_MAX);
}

Test(l1_endpoints, one_block_with_more_results_than_allowed)
{
    for (uint32_t i = 0; i < 50; i++)
        add_request(fake.height - 100u);
    fake.results_max = 5;
    start(0);
    at_once();
    cr_expect(has_requests(0), "refused");
    fake.results_max = 0;
    fake.results_cut = 5;
    start(0);
    run_for(9);
    cr_expect(has_requests(0), "cut without an error");
}

/* ---- lagging and load-balanced endpoints */

Test(l1_endpoints, logs_cut_at_a_lagging_backends_head_are_read_again)
{
    fake.epoch = 1;
    start(0);
    at_once();
    fake.logs_to = fake.height;
    add_request(fake.height + 1u);
    run_for(36 + 60);
    cr_expect_not(has_requests(0));
    expect_reported("missing_logs");
    run_for(1800);
    cr_expect_lt(fake.calls, 1900u * 50000u / DAY_S, "%lu", (unsigned long)fake.calls);
    fake.logs_to = 0;
    run_for(17);
    cr_expect(has_requests(0));
    expect_recovered();
}

Test(l1_endpoints, a_missing_block_and_a_head_that_goes_back_contradict_nothing)
{
    start(0);
    run_for(1);
    const uint64_t first = newest();
    fake.final_most = first - 64u;
    run_for(30);
    cr_expect_eq(newest(), first);
    fake.final_most = 0;
    fake.null_blocks = UINT32_MAX;
    run_for(400);
    cr_expect_gt(newest(), first);
    cr_expect_str_empty(logged);
}

Test(l1_endpoints, another_hash_is_a_contradiction_that_stays_visible)
{
    fake.epoch = 1;
    start(0);
    run_for(30);
    const uint64_t last = newest();
    fake.fork++;
    run_for(60);
    cr_expect_not_null(strstr(logged, "code=T1403"));
    cr_expect_str_eq(cause(), "contradicted");
    cr_expect_eq(newest(), last);
}

Test(l1_endpoints, a_block_that_a_leader_names_is_looked_up_at_once)
{
    fake.epoch = 1;
    start(0);
    run_for(120);
    struct bft_origin named;
    cr_assert(l1->newest(l1->ctx, UINT64_MAX, &named));
    for (uint64_t seen = named.number; newest() == seen;)
        run_for(1);
    run_for(4);
    fake.height++;
    named = (struct bft_origin){.number = l1_fake_final(&fake)};
    cr_expect_eq(l1->is(l1->ctx, &named), NODE_L1_LATER);
    at_once();
    cr_expect_eq(l1->is(l1->ctx, &named), NODE_L1_NO, "its hash is not zero");
}

Test(l1_endpoints, an_endpoint_that_takes_no_block_hash_gets_the_number)
{
    fake.no_hash_parameter = true;
    start(0);
    at_once();
    cr_expect_eq(newest(), l1_fake_final(&fake));
}

Test(l1_endpoints, an_empty_answer_is_no_origin_once_the_chain_has_had_one)
{
    struct bft_origin zero;
    const uint64_t deployed = fake.deployed, final = l1_fake_final(&fake);
    add_request(final - 5u);
    fake.deployed = UINT64_MAX; /* every call returns no bytes */
    start(0);
    at_once();
    cr_assert(l1->newest(l1->ctx, UINT64_MAX, &zero) && zero.deposit_count == 0);
    l1->started(l1->ctx, final - 1000u); /* as a node does that catches up */
    cr_expect_eq(l1->is(l1->ctx, &zero), NODE_L1_LATER);

    start(0);
    cr_expect_neq(access(position, F_OK), 0, "silence settles no position");
    l1->started(l1->ctx, final - 1000u);
    run_for(20);
    cr_expect_eq(l1->is(l1->ctx, &zero), NODE_L1_LATER);
    cr_expect_eq(newest(), 0);
    expect_reported("behind");
    fake.deployed = deployed;
    run_for(40);
    cr_expect(has_requests(0));
}

Test(l1_endpoints, requests_are_read_while_the_final_state_is_gone)
{
    fake.state_depth = 128;
    fake.final_most = fake.height - 200u;
    add_request(fake.final_most - 3u);
    start(0);
    run_for(59);
    cr_expect(has_requests(0));
    expect_reported("not_finalizing");
    fake.final_most = 0;
    run_for(13);
    cr_expect_eq(newest(), l1_fake_final(&fake));
    expect_recovered();
}

/* ---- whatever keeps it from reading shows within a minute */

Test(l1_endpoints, refusals_are_reported_and_got_over)
{
    static const struct {
        const char *method, *body, *cause;
    } CASES[] = {{"getLogs", ERROR(-32601, "Method not found"), "unsupported"},
                 {"getLogs", ERROR(-32000, "log indexing is in progress"), "behind"},
                 {"call", ERROR(-32000, "World state unavailable"), "pruned"},
                 {"getBlock", ERROR(-32000, "finalized block not found"), "behind"},
                 {"getBlock", ERROR(-32603, "Internal error"), "other"}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        l1_fake_refuse(&fake, CASES[i].method, UINT32_MAX, 200, CASES[i].body);
        start(0);
        run_for(20);
        expect_reported(CASES[i].cause);
        fake.refusals = 0;
        run_for(20);
        expect_recovered();
    }
}

Test(l1_endpoints, no_finalized_block_yet)
{
    fake.no_final = true;
    start(0);
    run_for(20);
    expect_reported("behind");
    cr_expect_not_null(strstr(logged, "no finalized block yet"));
    fake.no_final = false;
    run_for(13);
    expect_recovered();
}

Test(l1_endpoints, an_endpoint_that_stands_still)
{
    start(0);
    run_for(600);
    cr_expect_str_empty(logged);
    fake.head_most = l1_fake_head(&fake);
    run_for(60);
    expect_reported("stale");
    fake.head_most = 0;
    run_for(16);
    expect_recovered();
}

Test(l1_endpoints, a_rate_limit_is_waited_out_within_the_request)
{
    struct l1_rpc *rpc = connect_rpc(20000);
    struct l1_head head;
    l1_fake_refuse(&fake, "", 1, 429, "slow down");
    cr_expect_eq(l1_rpc_head(rpc, L1_LATEST, &head), TD_OK);
    l1_fake_refuse(&fake, "", 1, 200, ERROR(-32005, "project ID request rate exceeded"));
    cr_expect_eq(l1_rpc_head(rpc, L1_LATEST, &head), TD_OK);
    l1_fake_refuse(&fake, "", 2, 200, ERROR(-32000, "header not found"));
    cr_expect_eq(l1_rpc_block(rpc, fake.height, &head), TD_OK);
    cr_expect_eq(fake.calls, 7);
    l1_rpc_free(rpc);
}

Test(l1_endpoints, retry_after_is_obeyed_and_reported)
{
    fake.refusal_headers = "Retry-After: 120\r\n";
    l1_fake_refuse(&fake, "", 1, 429, "");
    start(0);
    run_for(59);
    cr_expect_eq(fake.calls, 1);
    expect_reported("busy");
}

/* ---- the idle node */

Test(l1_endpoints, an_idle_node_leaves_more_than_half_of_50000_requests_a_day_to_settle)
{
    for (fake.epoch = 1; fake.epoch <= 32; fake.epoch *= 32) {
        start(0);
        run_for(3600);
        cr_expect_lt(fake.calls * 24u, 20000, "epoch %u: %lu", fake.epoch,
                     (unsigned long)fake.calls * 24u);
        cr_expect_geq(newest() + fake.epoch, l1_fake_final(&fake));
        cr_expect_str_empty(logged);
    }
}

Test(l1_endpoints, a_local_l1_is_followed_within_a_block)
{
    fake.epoch = fake.block_s = 1;
    start(0);
    for (uint32_t i = 0; i < 60; i++) {
        run_for(1);
        cr_assert_geq(newest() + 1u, l1_fake_final(&fake), "after %u s", i);
    }
}

Test(l1_endpoints, the_latest_block_is_read_once_a_minute_unless_it_is_urgent)
{
    struct node_l1_latest latest;
    start(0);
    run_for(10);
    l1->latest(l1->ctx, false, &latest);
    cr_expect_eq(latest.readings, 0, "nobody had asked");
    for (uint32_t second = 0; second < 190u; second++) {
        run_for(1);
        l1->latest(l1->ctx, second >= 150u, &latest);
        cr_assert(second != 149u || latest.readings == 3);
    }
    cr_expect_geq(latest.readings, 12);
    cr_expect_leq(fake.clock.wall_ms / 1000u - latest.time, 12u + 4u);
}
