/* The shell in an era after the first.  [P-18] */
#include <inttypes.h>
#include <stdio.h>

#include "chain/blocks/era_mark.h"
#include "node/shell/shell_internal.h"

static bool refuse(struct node_shell_error *error, int exit_code, const char *what, uint64_t its,
                   uint64_t ours)
{
    (void)snprintf(error->text, sizeof error->text,
                   "the %s is of era %" PRIu64 ", and this home is in era %" PRIu64
                   "\nThe node needs l1.endpoints whose final block is in the later one",
                   what, its, ours);
    error->exit_code = exit_code;
    return false;
}

bool shell_era_guard(struct node_shell *s, bool dry, struct node_shell_error *error)
{
    const uint64_t era = s->o.genesis->era.start.number;
    const struct td_bytes old = store_guard_get(s->guard_file, SHELL_GUARD_RECORD);
    uint8_t record[BFT_GUARD_BYTES_MAX];
    struct store_error why;
    struct bft_guard guard;
    if (bft_guard_decode(&guard, old.ptr, old.len) != TD_OK || guard.era == era)
        return true; /* restoring reports a damaged one */
    if (!bft_guard_enter_era(&guard, era))
        return refuse(error, NODE_SHELL_LATER_GUARD, "sign guard", guard.era, era);
    if (dry) {
        store_guard_close(s->guard_file);
        s->guard_file = NULL;
        return true;
    }
    const struct store_guard_item items[SHELL_GUARD_SLOTS] = {
        {SHELL_GUARD_RECORD, td_bytes_of(record, bft_guard_encode(record, sizeof record, &guard))},
        {.slot = SHELL_GUARD_LOCK},
        {.slot = SHELL_GUARD_ENTRY},
        {.slot = SHELL_GUARD_REDO}};
    if (store_guard_put(s->guard_file, items, SHELL_GUARD_SLOTS, &why) == TD_OK)
        return true;
    (void)snprintf(error->text, sizeof error->text, "the sign guard cannot be used: %s", why.text);
    error->exit_code = NODE_EXIT_IO;
    return false;
}

bool shell_era_database(const struct node_shell *s, struct node_shell_error *error)
{
    const struct node_era *era = &s->o.genesis->era;
    struct node_era_mark mark;
    if (node_era_mark_get(s->reader, &mark) != TD_OK) {
        (void)snprintf(error->text, sizeof error->text, "the chain database's era cannot be read");
        error->exit_code = NODE_EXIT_CORRUPT;
        return false;
    }
    return era->read_only || (mark.era == era->start.number && !mark.ended) ||
           refuse(error, NODE_EXIT_CONFIG, "chain database", mark.era, era->start.number);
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
