/* The order in which validators step in for a proof: first those that have workers.
 *
 *     job store ─▶ status.json ─▶ node ─▶ peers ─▶ their data/l1/claims ─▶ their daemons */
#include "services/settle/settle_internal.h"
#include "storage/jobs_fleet.h"

/* A small part of the minute for which a worker's heartbeat counts. */
#define COUNT_MS 5000u

enum td_error settle_count_workers(struct settle *s, struct store_error *error)
{
    struct settle_proving *p = &s->proving;
    if (settle_now_ms() < p->count_ms)
        return TD_OK;
    p->count_ms = settle_now_ms() + COUNT_MS;
    return store_fleet_count(s->jobs, prover_now_ms(), &p->workers, error);
}

struct node_claims_summary settle_claims(const struct settle *s, const struct bft_set *set)
{
    return node_claims_read(s->config.archive, set,
                            s->proving.workers > 0 ? &s->config.validator : NULL);
}

uint32_t settle_prover_place(const struct settle *s, const struct bft_set *set,
                             const struct node_archive_batch *b)
{
    const struct node_claims_summary claims = settle_claims(s, set);
    return claims.is_standby ? set->count
                             : node_turn_place_among(set, settle_leader_of(b), &claims.provers,
                                                     &s->config.validator);
}

struct td_addr settle_prover_at(const struct settle *s, const struct bft_set *set,
                                const struct node_archive_batch *b, uint32_t place)
{
    const struct bft_bitmap provers =
        s->mock.on ? (struct bft_bitmap){} : settle_claims(s, set).provers;
    return node_turn_member(set, settle_leader_of(b), &provers, place);
}
