/* The shell in an era after the first.  [P-18] */
#include <inttypes.h>
#include <stdio.h>

#include "node/shell/shell_internal.h"

enum td_error shell_era_guard(struct node_shell *s, struct store_error *error)
{
    const uint64_t era = s->o.genesis->era.start.number;
    const struct td_bytes old = store_guard_get(s->guard_file, SHELL_GUARD_RECORD);
    uint8_t record[BFT_GUARD_BYTES_MAX];
    struct bft_guard guard;
    if (bft_guard_decode(&guard, old.ptr, old.len) != TD_OK || guard.era == era)
        return TD_OK; /* restoring reports a damaged one */
    if (!bft_guard_enter_era(&guard, era)) {
        snprintf(error->text, sizeof error->text,
                 "it is of era %" PRIu64 ", and this home is in era %" PRIu64
                 "\nStart again when l1.endpoints show that era as final",
                 guard.era, era);
        return TD_E_RANGE;
    }
    const struct store_guard_item items[SHELL_GUARD_SLOTS] = {
        {SHELL_GUARD_RECORD, td_bytes_of(record, bft_guard_encode(record, sizeof record, &guard))},
        {.slot = SHELL_GUARD_LOCK},
        {.slot = SHELL_GUARD_ENTRY},
        {.slot = SHELL_GUARD_REDO}};
    return store_guard_put(s->guard_file, items, SHELL_GUARD_SLOTS, error);
}

void shell_era_configure(struct node_shell *s)
{
    const struct bft_header *start = &s->config.genesis;
    if (!node_era_is_later(&s->o.genesis->era))
        return;
    s->verify_ctx.genesis_epoch = s->written_epoch = start->epoch;
    s->verify_ctx.genesis_height = start->height;
    s->head_ts_ms = s->stats.origin_ts_ms = start->ts_ms;
    s->l1_started = s->stats.origin = start->origin.number;
    s->o.net.era = node_genesis_era_id(s->o.genesis);
}
