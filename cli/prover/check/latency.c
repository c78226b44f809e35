/* The part that times the way from a witness to its final proof.  This process plans, with its
 * programs loaded as the settlement daemon has them.  A new worker starts with the clock; then the
 * same worker, now warm, gets the next run. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>

#include "cli/prover/check/check_internal.h"
#include "common/exit_codes.h"
#include "services/worker/prover_batch.h"

#define WORKERS 3u

static enum td_error next_run(void *self, struct node_run *out, char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_bytes *witness = self;
    text[0] = '\0';
    out->witness = *witness;
    *witness = td_bytes_of(NULL, 0);
    return TD_OK;
}

/* Takes the witness. */
static void prove(const struct check *k, struct check_queue *q,
                  const struct prover_programs *programs, struct td_bytes witness)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_run_failure failure;
    struct prover_adding adding;
    uint64_t final;
    prover_adding_init(&adding, &k->c->w, programs, q->jobs);
    if (node_graph_add_runs(&adding.graph, &failure, (struct node_run_source){next_run, &witness},
                            prover_plan_threads(&k->c->w), text) != TD_OK ||
        node_graph_finish(&adding.graph, &final, text) != TD_OK)
        check_fail(k, "planning: %s", text);
    while (!check_queue_is_done(q, k, final))
        check_nap();
}

static json_t *measure(const struct check *k, const struct prover_programs *programs,
                       enum check_workload workload)
{
    const size_t count = k->scale < 1 ? check_scaled(k, WORKERS) : WORKERS;
    const uint64_t transfers = k->runs[workload].transactions / k->runs[workload].count;
    double cold[WORKERS], warm[WORKERS];
    for (size_t i = 0; i < count; i++) {
        const struct td_bytes first = check_run_read(k, workload, 0);
        const struct td_bytes second = check_run_read(k, workload, 1);
        struct check_queue q;
        const double begun = check_seconds();
        check_queue_open(&q, k);
        prove(k, &q, programs, first);
        cold[i] = check_seconds() - begun;
        prove(k, &q, programs, second);
        warm[i] = check_seconds() - begun - cold[i];
        (void)check_queue_close(&q, k);
    }
    const double cold_s = check_median(cold, count), warm_s = check_median(warm, count);
    check_say(k,
              "%4" PRIu64 " transfers: a new worker %.2f s (%.2f to %.2f), a warm one %.2f s "
              "(%.2f to %.2f)",
              transfers, cold_s, cold[0], cold[count - 1u], warm_s, warm[0], warm[count - 1u]);
    return json_pack("{sI sI sf sf}", "transfers", (json_int_t)transfers, "workers",
                     (json_int_t)count, "newSeconds", cold_s, "warmSeconds", warm_s);
}

void check_latency(const struct check *k)
{
    struct node_worker *planner = &k->c->w;
    struct prover_programs *programs;
    planner->config.out = fopen("/dev/null", "we"); /* it names each job */
    if (prover_programs_open(planner, &programs) != NODE_EXIT_OK)
        check_fail(k, "the guest and the circuits cannot be loaded");
    json_t *small = measure(k, programs, CHECK_SMALL);
    check_record(k,
                 json_pack("{so so}", "small", small, "large", measure(k, programs, CHECK_LARGE)));
}
