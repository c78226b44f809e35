/* The shell's small parts: the table of things by hash, threads that hand jobs back, and the rules
 * for time and for being current. */
#include <criterion/criterion.h>
#include <event2/event.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/core/rng.h"
#include "chain/blocks/blob.h"
#include "node/shell/catchup.h"
#include "node/shell/clock.h"
#include "node/shell/table.h"
#include "node/shell/thread.h"

/* ---- table */

struct item {
    struct td_hash hash;
    uint32_t number;
};

static struct td_hash hash_of(uint32_t i, bool clash)
{
    struct td_hash h = {{0}};
    memcpy(h.b + 8, &i, sizeof i); /* the first 8 bytes choose the slot */
    if (!clash)
        memcpy(h.b, &i, sizeof i);
    return h;
}

static void check_table(uint32_t count, bool clash)
{
    struct node_table t;
    struct item *items = calloc(count, sizeof *items);
    struct td_rng rng;
    td_rng_init(&rng, 7);
    node_table_init(&t, 0x9e3779b97f4a7c15u);
    bool *in = calloc(count, sizeof *in);
    uint32_t present = 0;
    for (uint32_t step = 0; step < 20u * count; step++) {
        uint32_t i = (uint32_t)td_rng_below(&rng, count);
        items[i].hash = hash_of(i, clash);
        items[i].number = i;
        if (in[i]) {
            node_table_remove(&t, &items[i].hash);
            present--;
        } else {
            cr_assert(node_table_put(&t, &items[i]));
            present++;
        }
        in[i] = !in[i];
        cr_assert_eq(t.count, present);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct td_hash h = hash_of(i, clash);
        cr_assert_eq(node_table_find(&t, &h), in[i] ? &items[i] : NULL, "item %u", i);
    }
    uint32_t at = 0, seen = 0;
    while (node_table_next(&t, &at) != NULL)
        seen++;
    cr_assert_eq(seen, present);
    node_table_free(&t);
    free(items);
    free(in);
}

Test(shell_table, agrees_with_a_plain_list)
{
    check_table(500, false);
}

Test(shell_table, keys_of_one_slot_are_kept_apart)
{
    check_table(60, true);
}

Test(shell_table, an_empty_table_finds_and_removes_nothing)
{
    struct node_table t;
    struct td_hash h = hash_of(1, false);
    uint32_t at = 0;
    node_table_init(&t, 1);
    node_table_remove(&t, &h);
    cr_assert_null(node_table_find(&t, &h));
    cr_assert_null(node_table_next(&t, &at));
    node_table_free(&t);
}

/* ---- threads */

#define JOBS 1000u

struct counting {
    struct node_job job;
    struct event_base *base;
    uint32_t number, *done, *dropped, last;
    bool ran;
};

static void run(void *ctx, struct node_job *jobs)
{
    uint32_t *ran = ctx;
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        ((struct counting *)j)->ran = true;
        (*ran)++;
    }
}

static void done(struct node_job *job)
{
    struct counting *c = (struct counting *)job;
    cr_assert(c->ran);
    cr_assert_eq(c->number, *c->done, "jobs come back in order");
    if (++*c->done == c->last)
        event_base_loopbreak(c->base);
    free(c);
}

static void drop(struct node_job *job)
{
    struct counting *c = (struct counting *)job;
    ++*c->dropped;
    free(c);
}

static void put(struct node_thread *t, struct event_base *base, uint32_t number, uint32_t *count,
                uint32_t *dropped, uint32_t last)
{
    struct counting *c = calloc(1, sizeof *c);
    c->job.done = done;
    c->job.drop = drop;
    c->base = base;
    c->number = number;
    c->done = count;
    c->dropped = dropped;
    c->last = last;
    node_thread_put(t, &c->job);
}

Test(shell_thread, jobs_run_once_and_come_back_in_order)
{
    struct event_base *base = event_base_new();
    struct node_mailbox *m = node_mailbox_new(base);
    uint32_t ran = 0, count = 0, dropped = 0;
    struct node_thread *t = node_thread_new(m, "test", &ran, run);
    for (uint32_t i = 0; i < JOBS; i++)
        put(t, base, i, &count, &dropped, JOBS);
    event_base_dispatch(base);
    cr_assert_eq(count, JOBS);
    cr_assert_eq(ran, JOBS);
    cr_assert_eq(node_thread_waiting(t), 0u);
    node_thread_stop(t, 1);
    node_mailbox_free(m);
    event_base_free(base);
    cr_assert_eq(dropped, 0u);
}

Test(shell_thread, stopping_drops_what_did_not_come_back)
{
    struct event_base *base = event_base_new();
    struct node_mailbox *m = node_mailbox_new(base);
    uint32_t ran = 0, count = 0, dropped = 0;
    struct node_thread *t = node_thread_new(m, "test", &ran, run);
    for (uint32_t i = 0; i < JOBS; i++)
        put(t, base, i, &count, &dropped, JOBS + 1u);
    node_thread_stop(t, 1);
    cr_assert_eq(ran, JOBS, "all that waited was finished");
    node_mailbox_free(m);
    event_base_free(base);
    cr_assert_eq(count + dropped, JOBS);
    cr_assert_eq(count, 0u, "nothing comes back without the loop");
}

/* ---- blobs */

Test(shell_blob, lives_until_the_last_count_goes)
{
    struct node_blob *b = node_blob_copy(td_bytes_of("abc", 3));
    cr_assert_eq(node_blob_ref(b), b);
    node_blob_drop(b);
    cr_assert_eq(b->len, 3u);
    cr_assert_eq(memcmp(node_blob_view(b).ptr, "abc", 3), 0);
    node_blob_drop(b);
    node_blob_drop(NULL);
    cr_assert_eq(node_blob_view(NULL).len, 0u);
}

/* ---- a sole sequencer's time */

#define NOON INT64_C(1800000000000)
#define HOURS_8 INT64_C(28800000)

/* Times are relative to the true one.  L1 is read when 12 s have passed since the start. */
Test(shell_clock, no_single_source_moves_the_time)
{
    static const struct {
        const char *what;
        int64_t newest_block, wall, l1, before, after;
    } CASES[] = {
        {"all agree", -1000, 0, -12000, 0, 0},
        {"the clock is ahead", 0, HOURS_8, -12000, 0, 0},
        {"the clock is behind", 0, -HOURS_8, -12000, -HOURS_8, -12000},
        {"a long outage, or a suspend", -HOURS_8, 0, -12000, -HOURS_8, 0},
        {"an outage, and L1 is late but takes the time", -HOURS_8, 0, -55000, -HOURS_8, 0},
        {"an outage, and L1 would refuse the time", -HOURS_8, 61000, 0, -HOURS_8, 0},
        {"an outage and a jump", -HOURS_8, HOURS_8, -12000, -HOURS_8, -12000},
        {"L1 lies about the future", 0, 0, HOURS_8, 0, 0},
        {"L1 is stale", 0, 0, -HOURS_8, 0, 0},
        {"the chain is ahead already", HOURS_8, 0, -12000, 0, 0},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const int64_t mono = 12000, wall = NOON + CASES[i].wall;
        struct shell_expected e = {.offset = NOON + CASES[i].newest_block - mono};
        cr_expect_eq(shell_expected_time(&e, wall, mono) - NOON, CASES[i].before, "%s",
                     CASES[i].what);
        shell_expected_read(&e, NOON + CASES[i].l1, wall, mono);
        cr_expect_eq(shell_expected_time(&e, wall, mono) - NOON, CASES[i].after, "%s",
                     CASES[i].what);
    }
}

/* The monotonic clock is slewed along with the wall clock, here by chrony's most. */
Test(shell_clock, clocks_that_run_fast_together_are_noticed_and_a_sparse_l1_is_not_blamed)
{
    struct shell_expected fast = {.offset = NOON}, sparse = fast;
    for (int64_t passed = 0; passed < HOURS_8; passed += 60000) {
        const int64_t mono = passed + passed / 12;
        shell_expected_read(&fast, NOON + passed, NOON + mono, mono);
        cr_assert(fast.l1_lag <= mono - passed && fast.l1_lag >= mono - passed - 65000);
        shell_expected_read(&sparse, NOON + mono - mono % 600000, NOON + mono, mono);
        cr_assert_leq(sparse.l1_lag, 0);
    }
}

Test(shell_clock, a_late_or_sparse_l1_never_overrules_a_steady_clock)
{
    static const struct {
        const char *what;
        int64_t block_ms, read_ms, outage_ms, late_ms, speed_percent;
    } CASES[] = {
        {"a block a minute", 60000, 60100, 0, 0, 100},
        {"a block in ten minutes", 600000, 60100, 0, 0, 100},
        {"always late", 12000, 60100, 0, 120000, 100},
        {"it syncs after an outage", 12000, 4000, 3600000, 3600000, 200},
        {"it falls behind", 12000, 60100, 0, 0, 95},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct shell_expected e = {.offset = NOON};
        shell_expected_read(&e, NOON, NOON, 0);
        for (int64_t t = CASES[i].read_ms; t < HOURS_8; t += CASES[i].read_ms) {
            const int64_t mono = CASES[i].outage_ms + t;
            int64_t l1 = CASES[i].outage_ms - CASES[i].late_ms + t * CASES[i].speed_percent / 100;
            l1 = l1 < mono ? l1 : mono;
            shell_expected_read(&e, NOON + l1 - l1 % CASES[i].block_ms, NOON + mono, mono);
            if (shell_expected_time(&e, NOON + mono, mono) != NOON + mono) {
                cr_expect_fail("%s: after %" PRId64 " ms", CASES[i].what, t);
                break;
            }
        }
    }
}

Test(shell_clock, without_l1_a_jump_is_followed_only_if_it_lasts)
{
    for (int64_t jump = -HOURS_8; jump <= HOURS_8; jump += 2 * HOURS_8) {
        struct shell_expected e = {.offset = NOON, .confirmed = true};
        for (int64_t mono = 1000; mono <= 2 * SHELL_CLOCK_PATIENCE_MS; mono += 1000) {
            shell_expected_tick(&e, false, NOON + jump + mono, mono);
            cr_assert_eq(shell_expected_time(&e, NOON + jump + mono, mono) - NOON - mono,
                         mono > SHELL_CLOCK_PATIENCE_MS ? jump : 0);
        }
    }
}

Test(shell_clock, only_the_leader_whose_clock_is_wrong_finds_it_so)
{
    enum { LEADERS = 4, WAY_MS = 20, DELTA_MS = 100, REPORTED_MS = 500 };
    static const struct {
        int64_t interval, error;
        uint32_t live, wrong; /* how many get turns, and how many of those have the error */
    } CASES[] = {{1000, 0, 4, 0},   {1000, 5000, 4, 1}, {1000, -5000, 4, 1}, {1000, 700, 4, 1},
                 {200, 5000, 4, 1}, {200, -5000, 4, 1}, {1000, 5000, 3, 1},  {1000, -5000, 3, 1},
                 {200, 5000, 3, 1}, {200, -5000, 3, 1}, {1000, -5000, 4, 2}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct shell_leaders seen[LEADERS] = {{.last_ts = 0}};
        int64_t ts = 0;
        uint64_t draw = 1;
        for (int64_t block = 0; block < 500; block++) {
            /* The turns are shuffled, so a leader may have several in a row. */
            draw = draw * UINT64_C(6364136223846793005) + 1u;
            const uint32_t leader = (uint32_t)(draw >> 33) % CASES[i].live;
            const int64_t now = NOON + block * CASES[i].interval;
            const int64_t shown = now + (leader < CASES[i].wrong ? CASES[i].error : 0);
            ts = shown > ts ? shown : ts + 1;
            for (uint32_t node = 0; node < CASES[i].live; node++) {
                const int64_t error = node < CASES[i].wrong ? CASES[i].error : 0;
                shell_leaders_see(&seen[node], (uint64_t)ts, leader, node == leader,
                                  now + WAY_MS + error, DELTA_MS);
                const int64_t skew = shell_leaders_skew(&seen[node]);
                /* Of two against two, neither side can know that it is the sound one. */
                if (block >= 100 && (error != 0 || CASES[i].wrong < 2u))
                    cr_assert(error == 0  ? imaxabs(skew) < REPORTED_MS
                              : error > 0 ? skew <= -REPORTED_MS
                                          : skew >= REPORTED_MS,
                              "case %zu, block %" PRId64 ", node %" PRIu32 ": %" PRId64 " ms", i,
                              block, node, skew);
            }
        }
    }
}

/* ---- being current */

Test(shell_catchup, current_is_executed_up_to_a_confirmed_head_and_does_not_flap)
{
    static const struct {
        const char *what;
        int64_t ms;
        uint64_t head, head_age_ms, final, claimed;
        bool confirmed;
        enum node_sync state;
    } STEPS[] = {
        {"final at the start, not executed", 0, 90, 0, 100, 0, false, NODE_SYNC_BEHIND},
        {"nobody is heard", 100, 100, 0, 100, 0, false, NODE_SYNC_UNCONFIRMED},
        {"peers are ahead", 200, 100, 0, 100, 800, true, NODE_SYNC_BEHIND},
        {"final, not executed", 300, 200, 0, 800, 800, true, NODE_SYNC_BEHIND},
        {"one short", 400, 799, 0, 800, 800, true, NODE_SYNC_BEHIND},
        {"the chain has gone on", 500, 800, 0, 900, 800, true, NODE_SYNC_BEHIND},
        {"there", 600, 900, 0, 903, 800, true, NODE_SYNC_CURRENT},
        {"a new Status", 700, 905, 0, 908, 910, true, NODE_SYNC_CURRENT},
        {"a hiccup on a fast chain", 1700, 910, 1000, 1100, 910, true, NODE_SYNC_CURRENT},
        {"that lasts", 2700, 910, 2000, 1300, 910, true, NODE_SYNC_BEHIND},
        {"over", 3000, 1300, 0, 1302, 910, true, NODE_SYNC_CURRENT},
        {"execution is stuck", 8000, 1300, 5000, 1305, 910, true, NODE_SYNC_BEHIND},
        {"the chain has halted", 60000, 1305, 50000, 1305, 1305, true, NODE_SYNC_CURRENT},
        {"partitioned", 61000, 1305, 51000, 1305, 0, false, NODE_SYNC_UNCONFIRMED},
    };
    struct shell_catchup c = {.begun = false};
    for (size_t i = 0; i < sizeof STEPS / sizeof STEPS[0]; i++) {
        shell_catchup_step(&c, &(struct shell_catchup_input){.now_ns = STEPS[i].ms * 1000000,
                                                             .head = STEPS[i].head,
                                                             .head_age_ms = STEPS[i].head_age_ms,
                                                             .final = STEPS[i].final,
                                                             .certified = STEPS[i].final,
                                                             .claimed = STEPS[i].claimed,
                                                             .confirmed = STEPS[i].confirmed});
        cr_expect_eq(c.state, STEPS[i].state, "%s", STEPS[i].what);
    }
}
