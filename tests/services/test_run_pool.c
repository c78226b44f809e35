/* The pool of services/worker/run_pool.h, with work that only pretends: a run's witness is its
 * number, and each result holds that number and its own index. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "services/worker/run_pool.h"

#define NEVER UINT32_MAX

static const uint32_t THREADS[] = {1, 2, 16};

/* Runs are numbered from 0; a fault of NEVER does not occur. */
struct script {
    uint32_t runs, results;
    size_t result_bytes;
    uint32_t source_fails, sink_fails, work_fails[2];
    void (*before_sink)(void); /* precedes the first result */
};

static struct script script;
static atomic_uint runs_read, results_begun, results_taken;
static atomic_int work_priority;

static void pause_ms(long ms)
{
    nanosleep(&(struct timespec){.tv_nsec = ms * 1000000}, NULL);
}

static enum td_error fail(enum td_error err, const char *who, uint32_t run,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    (void)snprintf(text, NODE_PROVER_TEXT_BYTES, "%s %u", who, run);
    return err;
}

static enum td_error next(void *self, struct node_run *out, char text[NODE_PROVER_TEXT_BYTES])
{
    const uint32_t run = runs_read++;
    (void)self;
    cr_assert(run <= script.runs && run <= script.source_fails);
    out->first = run;
    out->last = run + 100u;
    if (run == script.source_fails)
        return fail(TD_E_IO, "source", run, text);
    if (run < script.runs)
        out->witness = td_bytes_of(memcpy(malloc(sizeof run), &run, sizeof run), sizeof run);
    return TD_OK;
}

/* Every fifth run is slow, so that later ones overtake it.  A failure follows the first result. */
static enum td_error work(const void *self, struct td_bytes witness, const struct td_hash *after,
                          const struct node_sink *out, char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t *result = calloc(1, script.result_bytes);
    enum td_error err = TD_OK;
    (void)self, (void)after;
    memcpy(result, witness.ptr, witness.len);
    work_priority = getpriority(PRIO_PROCESS, 0);
    if (result[0] % 5 == 0)
        pause_ms(2);
    for (; err == TD_OK && result[1] < script.results; result[1]++) {
        const int64_t taken = (int64_t)results_taken - (int64_t)result[0] * script.results;
        const int64_t held = result[1] - (taken > 0 ? taken : 0); /* of this run */
        cr_expect_lt(held * (int64_t)script.result_bytes, (int64_t)NODE_RUN_HELD_BYTES);
        results_begun++;
        err = out->write(out->self, td_bytes_of(result, script.result_bytes), text);
        if (result[0] == script.work_fails[0] || result[0] == script.work_fails[1])
            err = fail(TD_E_MALFORMED, "work", result[0], text);
    }
    free(result);
    return err;
}

static enum td_error take(void *self, struct td_bytes bytes, char text[NODE_PROVER_TEXT_BYTES])
{
    const uint32_t *result = (const void *)bytes.ptr;
    (void)self;
    if (results_taken == 0 && script.before_sink != NULL)
        script.before_sink();
    cr_assert_eq(bytes.len, script.result_bytes);
    cr_assert_eq(result[0] * script.results + result[1], results_taken);
    if (result[0] == script.sink_fails)
        return fail(TD_E_BUSY, "sink", result[0], text);
    results_taken++;
    return TD_OK;
}

static enum td_error play(struct node_run_failure *failure, struct script s, uint32_t threads,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    script = s;
    runs_read = results_begun = results_taken = 0;
    return node_run_pool_map(failure, &(struct node_sink){.write = take},
                             (struct node_run_source){next, NULL},
                             (struct node_run_work){work, NULL}, threads, text);
}

Test(run_pool, results_come_in_order_and_the_caller_keeps_its_priority)
{
    const int priority = getpriority(PRIO_PROCESS, 0);
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
    for (size_t i = 0; i < sizeof THREADS / sizeof THREADS[0]; i++) {
        for (uint32_t runs = 0; runs < 200; runs = 3 * runs + 1) {
            const struct script s = {runs, 3, 8, NEVER, NEVER, {NEVER, NEVER}, NULL};
            cr_assert_eq(play(&failure, s, THREADS[i], text), TD_OK, "%s", text);
            cr_expect_eq(results_taken, 3 * runs);
        }
    }
    cr_expect_eq(getpriority(PRIO_PROCESS, 0), priority);
    cr_expect(work_priority > priority || priority == 19);
}

Test(run_pool, the_error_is_that_of_the_oldest_run)
{
    static const struct {
        struct script script;
        const char *text;
        enum td_error err;
        uint32_t run, taken;
    } CASES[] = {
        {{99, 3, 8, 0, NEVER, {NEVER, NEVER}, NULL}, "source 0", TD_E_IO, 0, 0},
        {{99, 3, 8, 6, NEVER, {NEVER, NEVER}, NULL}, "source 6", TD_E_IO, 6, 18},
        {{99, 3, 8, 7, NEVER, {5, 6}, NULL}, "work 5", TD_E_MALFORMED, 5, 16},
        {{99, 3, 8, 7, 5, {6, NEVER}, NULL}, "sink 5", TD_E_BUSY, 5, 15},
        {{99, 3, 8, NEVER, 0, {NEVER, NEVER}, NULL}, "sink 0", TD_E_BUSY, 0, 0},
    };
    for (size_t i = 0; i < sizeof THREADS / sizeof THREADS[0]; i++) {
        for (size_t k = 0; k < sizeof CASES / sizeof CASES[0]; k++) {
            struct node_run_failure failure;
            char text[NODE_PROVER_TEXT_BYTES];
            cr_assert_eq(play(&failure, CASES[k].script, THREADS[i], text), CASES[k].err);
            cr_expect_str_eq(text, CASES[k].text);
            cr_expect(failure.first == CASES[k].run && failure.last == CASES[k].run + 100u);
            cr_expect_eq(failure.unread, CASES[k].err == TD_E_IO);
            cr_expect_eq(results_taken, CASES[k].taken);
        }
    }
}

/* The pause only gives a pool without its bound the time to show that. */
static void expect_rest_at(const atomic_uint *count, uint32_t bound)
{
    while (*count < bound)
        pause_ms(1);
    pause_ms(50);
    cr_expect_eq(*count, bound);
}

static void expect_four_results_a_thread(void)
{
    expect_rest_at(&results_begun, 2 * 4);
}

Test(run_pool, threads_wait_for_a_slow_sink_and_go_on_or_end_with_it)
{
    struct script s = {
        2, 5, NODE_RUN_HELD_BYTES / 4, NEVER, NEVER, {NEVER, NEVER}, expect_four_results_a_thread};
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
    cr_assert_eq(play(&failure, s, 2, text), TD_OK);
    cr_expect_eq(results_taken, 2 * 5);
    s.sink_fails = 0;
    cr_assert_eq(play(&failure, s, 2, text), TD_E_BUSY);
    cr_expect_eq(results_begun, 2 * 4);
}

static void expect_four_runs_a_thread_and_one_more(void)
{
    expect_rest_at(&runs_read, 2 * 4 + 1);
}

Test(run_pool, small_runs_are_not_read_far_ahead_of_the_sink)
{
    const struct script s = {
        50, 1, 8, NEVER, NEVER, {NEVER, NEVER}, expect_four_runs_a_thread_and_one_more};
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
    cr_assert_eq(play(&failure, s, 2, text), TD_OK);
    cr_expect_eq(results_taken, 50);
}
