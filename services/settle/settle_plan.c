/* Which batches a proof covers, and their jobs.  A thread with a connection of its own adds the
 * jobs in order, while further threads read the runs from the archive and plan them. */
#include <inttypes.h>

#include "chain/batch/runs.h"
#include "common/exit_codes.h"
#include "l1/era/unproven.h"
#include "services/settle/settle_internal.h"
#include "services/worker/prover_batch.h"

/* ---- the range */

uint64_t settle_plan_units(const struct settle *s, uint64_t first, uint64_t last)
{
    struct node_archive_batch b;
    uint64_t units = 0;
    for (; first <= last && node_archive_batch(s->config.archive, first, &b) == TD_OK; first++)
        units += b.native_used;
    return units;
}

/* The last joins take the same time in any proof, so a short one understates the pace. */
void settle_plan_learn(struct settle *s, uint64_t units, uint64_t ms)
{
    const uint64_t least = ms < RANGE_MS ? s->proving.range_units : RANGE_UNITS_MIN;
    const uint64_t measured = units / ms * RANGE_MS;
    s->proving.range_units = measured > least ? measured : least;
}

/* Under a budget, proofs are as few as L1's delays allow: six hours of work in production.  So they
 * are in a freeze, after which L1 must take them all before a request is overdue. */
static bool saves_gas(const struct settle *s)
{
    return s->budget.daily_gwei != 0 || settle_holds_proofs(s);
}

/* The most units of a proof that ends with this batch.  One that has waited until it was due takes
 * what it is due for, and what may gather meanwhile (due.h), or an hour of work if that is more. */
static uint64_t units_max(const struct settle *s, uint64_t batch)
{
    const uint64_t range = s->proving.range_units, hour = 3u * range, most = 18u * range;
    const uint64_t gathered = s->due.policy.units_max / 2u;
    if (saves_gas(s) && !s->config.genesis->development)
        return most;
    if (!settle_defers(s))
        return range;
    return batch <= s->due.proof.batch || gathered > most ? most
           : gathered > hour                              ? gathered
                                                          : hour;
}

/* L1 picks the verifier by the last batch's version, and this release has none for version 1: so
 * its first proof takes all batches of version 1 along, however many they are.  While an escape
 * round is open, L1 takes only a proof that consumes what was overdue. */
bool settle_plan_choose(struct settle *s, const struct node_archive_batch *from)
{
    const uint64_t blocks_max =
        saves_gas(s) || settle_defers(s)
            ? UINT64_MAX
            : (uint64_t)node_config_number(s->config.options, NODE_OPT_PROVER_BATCH_BLOCKS);
    struct node_archive_batch last = *from, next;
    uint64_t units = from->native_used;
    const uint32_t newest = s->programs->version;
    if (from->closed.version > newest) /* until settle_choose_guest has seen it */
        return false;
    if (node_archive_batch(s->config.archive, s->now.committed - 1, &next) == TD_OK &&
        !td_protocol_has_prover(next.closed.version))
        last = next; /* nothing to look for */
    while (last.closed.number + 1 < s->now.committed &&
           node_archive_batch(s->config.archive, last.closed.number + 1, &next) == TD_OK &&
           next.closed.version <= newest &&
           (!td_protocol_has_prover(last.closed.version) || last.closed.inbox_to < s->round.due ||
            (next.closed.last_block - from->closed.first_block < blocks_max &&
             units + next.native_used <= units_max(s, next.closed.number)))) {
        units += next.native_used;
        last = next;
    }
    if (!settle_can_end_proof(s, &last))
        return false;
    if (last.closed.inbox_to < s->round.due) {
        settle_wait(s,
                    "an escape round is open: L1 takes no proof until a committed batch has "
                    "consumed request %" PRIu64,
                    s->round.due - 1u);
        return false;
    }
    struct settle_graph *graph = &s->proving.planning.graph;
    *graph = (struct settle_graph){
        .first = from->closed.number, .last = last.closed.number, .last_hash = last.hash};
    if (settle_is_upgraded(s))
        graph->beneficiary =
            td_addr_is_zero(&s->beneficiary) ? *l1_sender_account(s->txmgr.sender) : s->beneficiary;
    s->proving.planning.wanted = true;
    return true;
}

/* ---- the thread */

/* The range's blocks, up to the last batch that has witnesses for all of its own: found before any
 * job is added.  p->last_batch is that batch. */
static enum td_error find_blocks(struct settle *s, uint64_t *first, uint64_t *last)
{
    struct settle_planning *p = &s->proving.planning;
    struct node_archive_batch b;
    enum td_error err = TD_OK;
    uint64_t number = p->graph.first, units;
    bool provable = false;
    for (; number <= p->graph.last; number++) {
        err = node_archive_batch(s->config.archive, number, &b);
        if (err == TD_OK)
            err = node_runs_units(&units, s->config.archive, b.closed.first_block,
                                  b.closed.last_block);
        if (err != TD_OK)
            break;
        *first = number == p->graph.first ? b.closed.first_block : *first;
        *last = b.closed.last_block;
        p->last_batch = number;
        p->last_hash = b.hash;
        provable = td_protocol_has_prover(b.closed.version);
    }
    snprintf(p->text, sizeof p->text,
             "no witnesses of batch %" PRIu64
             " (%s); were its blocks executed with prover.mode on?  "
             "Another node has to prove it",
             number, td_error_text(err));
    return provable ? TD_OK : TD_E_NOTFOUND;
}

/* Validators vouch for the batches that a restart keeps, also if their prover was off.  [P-18.1] */
static enum td_error make_witnesses(struct settle *s)
{
    struct settle_planning *p = &s->proving.planning;
    char target[NODE_PATH_BYTES];
    struct node_archive_batch b;
    struct store_error error;
    const struct node_era_copy copy = {.genesis = s->config.genesis,
                                       .config = s->config.options,
                                       .log = s->config.log,
                                       .stop = &p->stop,
                                       .source = s->config.database,
                                       .target = target,
                                       .archive = s->config.archive};
    struct node_era_tip tip;
    /* The node cannot enter the era while its database is read here. */
    if (p->era == 0 || copy.source == NULL ||
        node_era_tip_read(&tip, copy.genesis, copy.source, &error) != TD_OK ||
        tip.mark.era != p->era || node_archive_batch(copy.archive, p->graph.first, &b) != TD_OK)
        return TD_E_NOTFOUND;
    snprintf(target, sizeof target, "%.4000s.witnesses", copy.source);
    const enum td_error err =
        node_unproven_make_witnesses(&copy, b.closed.first_block, tip.cursor.number, &error);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        snprintf(p->text, sizeof p->text, "making witnesses: %.150s", error.text);
    return err;
}

static enum td_error add_runs(struct settle *s, struct prover_adding *adding)
{
    struct settle_planning *p = &s->proving.planning;
    uint64_t first = 0, last = 0;
    enum td_error err = find_blocks(s, &first, &last);
    if (err != TD_OK && make_witnesses(s) == TD_OK)
        err = find_blocks(s, &first, &last);
    if (err == TD_OK)
        err = prover_adding_add_blocks(adding, s->config.archive, first, last,
                                       &p->graph.beneficiary, p->text);
    p->unprovable = adding->unprovable;
    return err;
}

/* Nothing will need these jobs.  Those that another graph shares stay. */
static void drop_unfinished(const struct prover_adding *adding)
{
    struct store_error error;
    for (uint32_t i = 0; i < adding->graph.open_count; i++) {
        if (store_jobs_drop(adding->jobs, adding->graph.open[i].id, &error) == TD_E_BUSY)
            break;
    }
}

static void *plan(void *self)
{
    struct settle *s = self;
    struct settle_planning *p = &s->proving.planning;
    struct prover_adding adding;
    struct store_jobs *jobs;
    uint64_t final = 0;
    p->store_failed = prover_store_open(&s->c, true, &jobs) != NODE_EXIT_OK;
    snprintf(p->text, sizeof p->text, "it cannot be opened; `tandem prover list` says why");
    if (!p->store_failed) {
        prover_adding_init(&adding, &s->c, s->programs, jobs);
        adding.stop = &p->stop;
        adding.segments = &p->segments;
        adding.graph.wrap_key = p->wraps ? &p->wrap_key : NULL;
        if (add_runs(s, &adding) == TD_OK &&
            node_graph_finish(&adding.graph, &final, p->text) == TD_OK) {
            p->graph.job = final;
            p->graph.claim = adding.claim;
        } else if (adding.store_err == TD_OK && !p->stop) {
            drop_unfinished(&adding);
        }
        p->store_failed = adding.store_err != TD_OK;
        store_jobs_close(jobs);
    }
    p->ended = true;
    return NULL;
}

bool settle_plan_step(struct settle *s)
{
    struct settle_planning *p = &s->proving.planning;
    if (p->running && p->ended) {
        pthread_join(p->thread, NULL);
        p->running = false;
        if (p->graph.job != 0) {
            p->graph.last = p->last_batch;
            p->graph.last_hash = p->last_hash;
        }
        return true;
    }
    if (p->running)
        return false;
    p->graph.job = 0;
    p->era = s->era.number;
    p->segments = 0;
    p->store_failed = p->unprovable = false;
    p->ended = false;
    snprintf(p->text, sizeof p->text, "no thread to plan it");
    p->running = pthread_create(&p->thread, NULL, plan, s) == 0;
    return !p->running;
}

void settle_plan_stop(struct settle *s)
{
    struct settle_planning *p = &s->proving.planning;
    p->stop = true;
    if (p->running)
        pthread_join(p->thread, NULL);
    p->running = false;
}
