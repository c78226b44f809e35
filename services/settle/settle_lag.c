/* How far proofs are behind, and whose turn the next one is, for the operator's pages. */
#include "l1/deploy/governance.h"
#include "services/settle/settle_internal.h"
#include "settlement/client/scan.h"

/* Pages of events in which a proof is sought that came while this daemon did not run. */
#define SOUGHT_PAGES 8u

/* Returns L1's time of the newest proof, or 0. */
static uint64_t seek_proof(const struct settle *s)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_PROOF_ACCEPTED_EVENT, NULL};
    struct l1_scan scan;
    struct l1_logs events;
    struct l1_log log;
    struct l1_head block;
    uint64_t number = 0;
    enum td_error err = TD_OK;
    l1_scan_init(&scan, s->l1.rpc, &s->config.genesis->contract, EVENTS);
    scan.end = s->l1.head.number + 1u;
    for (uint32_t i = 0; i < SOUGHT_PAGES && err == TD_OK && number == 0 && scan.end > 0; i++) {
        err = l1_scan_page(&scan, true, &events);
        while (err == TD_OK && l1_logs_next(&events, &log))
            number = log.block;
        l1_logs_free(&events);
    }
    return number != 0 && l1_rpc_block(s->l1.rpc, number, &block) == TD_OK ? block.time : 0;
}

static void date_proof(struct settle *s)
{
    struct settle_lag *own = &s->lag;
    if (!own->has_looked || s->now.proven < own->proven)
        s->told.lag.proven_s = s->now.proven > 0 ? seek_proof(s) : 0;
    else if (s->now.proven > own->proven)
        s->told.lag.proven_s = s->l1.head.time;
    own->has_looked = true;
    own->proven = s->now.proven;
}

/* A local network's prover may be one CPU, and under a budget the time counts from a deadline. */
static uint64_t late_after_s(const struct settle *s)
{
    struct node_l1_delays delays;
    node_l1_delays(&delays, s->config.genesis->development);
    return s->config.genesis->development ? delays.halt
           : s->budget.daily_gwei != 0    ? delays.halt / 24u
                                          : delays.halt / 4u;
}

/* Each prover counts turns from when it saw the work, which is about `since_s` for all. */
static struct td_addr turn_of(struct settle *s, const struct node_archive_batch *b,
                              uint64_t since_s)
{
    static const struct td_addr ANYBODY;
    struct bft_set *set = &s->lag.signers;
    const uint64_t each_ms = settle_option_ms(s, s->mock.on ? NODE_OPT_L1_RESUBMIT_AFTER
                                                            : NODE_OPT_PROVER_TAKEOVER_AFTER);
    if (each_ms == 0)
        return ANYBODY;
    if ((set->count == 0 || set->epoch != b->closed.epoch) &&
        node_l1_read_signers(&s->l1, &s->config.genesis->contract, b->closed.epoch, set) != TD_OK)
        set->count = 0;
    const uint64_t now_s = s->l1.head.time;
    const uint64_t place = now_s > since_s ? (now_s - since_s) * 1000u / each_ms : 0;
    return place < set->count ? settle_prover_at(s, set, b, (uint32_t)place) : ANYBODY;
}

/* Returns the time by which the open batch ends, or 0 if this node lacks the one before. */
static uint64_t end_of_open_batch(const struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    const uint64_t blocks_ms = g->batch_blocks_max * node_profile_idle_gap_ms(g);
    struct node_archive_batch before = {.closed.last_time = g->timestamp_ms / 1000u};
    if (s->now.proven > 0 &&
        node_archive_batch(s->config.archive, s->now.proven - 1u, &before) != TD_OK)
        return 0;
    return before.closed.last_time + 1u +
           (blocks_ms < g->batch_ms_max ? blocks_ms : g->batch_ms_max) / 1000u;
}

void settle_lag_step(struct settle *s)
{
    struct node_proof_lag *lag = &s->told.lag;
    struct node_archive_batch b;
    if (!s->view.polled)
        return;
    date_proof(s);
    *lag = (struct node_proof_lag){.l1_time_s = s->l1.head.time,
                                   .proven_s = lag->proven_s,
                                   .late_after_s = late_after_s(s),
                                   .batch = s->now.proven,
                                   .is_committed = s->now.committed > s->now.proven};
    if (node_archive_batch(s->config.archive, s->now.proven, &b) != TD_OK) {
        lag->due_s = lag->is_committed ? 0 : end_of_open_batch(s);
        return;
    }
    lag->has_budget = s->budget.daily_gwei != 0;
    const struct node_due *due = lag->has_budget ? &s->due.deadline : &s->due.proof;
    const bool waits = due->at_s != NODE_DUE_NEVER && (lag->is_committed || lag->has_budget);
    lag->ended_s = b.closed.last_time;
    lag->due_s = waits ? due->at_s : lag->ended_s;
    lag->reason = due->reason;
    const uint64_t since_s = lag->has_budget ? lag->ended_s : lag->due_s;
    if (lag->is_committed)
        lag->turn = turn_of(s, &b, since_s > lag->proven_s ? since_s : lag->proven_s);
}
