#include "chain/snapshot/origin.h"

void node_origin_search_init(struct node_origin_search *s, const struct node_genesis *genesis,
                             const struct bft_header *block)
{
    /* An origin only advances, so that of genesis was never left. */
    const struct bft_header start = node_genesis_start(genesis);
    const bool first = bft_origin_eq(&block->origin, &start.origin);
    *s = (struct node_origin_search){.origin = block->origin,
                                     .block_ms = block->ts_ms,
                                     .since_ms = first ? start.ts_ms : block->ts_ms,
                                     .done = first};
}

void node_origin_search_step(struct node_origin_search *s, const struct bft_header *h)
{
    const uint32_t stale_ms = TD_ORIGIN_STALE_MS_MAX;
    if (s->done)
        return;
    const bool same = bft_origin_eq(&h->origin, &s->origin);
    if (same)
        s->since_ms = h->ts_ms;
    s->done = !same || h->height == 1 || h->era_start || h->ts_ms + stale_ms < s->block_ms;
}
