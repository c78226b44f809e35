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

/* A local network's prover may be one CPU, and a budget makes proofs wait on purpose. */
static uint64_t late_after_s(const struct settle *s)
{
    struct node_l1_delays delays;
    node_l1_delays(&delays, s->config.genesis->development);
    return s->config.genesis->development ? delays.halt
           : s->budget.daily_gwei != 0    ? delays.halt / 2u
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
    if (node_archive_batch(s->config.archive, s->now.proven, &b) != TD_OK)
        return;
    lag->ended_s = b.closed.last_time;
    if (lag->is_committed)
        lag->turn = turn_of(s, &b, lag->ended_s > lag->proven_s ? lag->ended_s : lag->proven_s);
}
