#include "l1/era/unproven.h"

#include "chain/batch/mark.h"
#include "chain/batch/runs.h"
#include "chain/blocks/convert.h"
#include "home/options.h"

static bool has_history(struct node_era_source *s, const struct node_era_copy *c, uint64_t last)
{
    struct node_block b;
    for (uint64_t height = 1; height <= last; height++)
        if (!node_era_source_block(s, c, height, &b) || b.bare || b.header.escape)
            return false;
    return true;
}

bool node_unproven_is_own(struct node_era_source *s, const struct node_era_copy *c,
                          const struct node_archive_batch *batch, uint64_t *height)
{
    const bool closing = node_era_source_precedes(s, c, &batch->closed);
    struct node_archive_batch own;
    *height = batch->closed.last_block - closing;
    if (closing) /* only a replay gets back behind a real block that came in its place */
        return s->tip.final == *height || has_history(s, c, *height);
    return node_archive_batch(c->archive, batch->closed.number, &own) == TD_OK &&
           td_hash_eq(&own.hash, &batch->hash);
}

bool node_unproven_can_prove(struct node_era_source *s, const struct node_era_copy *c,
                             uint64_t first, uint64_t last)
{
    uint64_t units;
    return node_runs_units(&units, c->archive, first, last) == TD_OK || has_history(s, c, last);
}

/* Returns `err`, or else its own result. */
static enum td_error remove_target(const struct node_era_copy *c, enum td_error err,
                                   struct store_error *error)
{
    struct store_error ignored;
    const enum td_error removed = store_chain_remove(c->target, err == TD_OK ? error : &ignored);
    return err == TD_OK ? removed : err;
}

enum td_error node_unproven_make_witnesses(const struct node_era_copy *c, uint64_t first,
                                           uint64_t last, struct store_error *error)
{
    struct node_era_source s;
    enum td_error err = remove_target(c, node_era_source_open(&s, c, error), error);
    if (err == TD_OK && !has_history(&s, c, last))
        err = node_era_fail(error, TD_E_NOTFOUND, "this node lacks some of the chain's blocks");
    if (err == TD_OK)
        err = node_era_source_replay(&s, c, first - 1u, false, error);
    if (err == TD_OK)
        err = node_era_source_replay(&s, c, last, true, error);
    node_era_source_close(&s);
    return remove_target(c, err, error);
}

enum td_error node_unproven_end_batch(struct node_era_source *s, const struct node_era_copy *c,
                                      struct store_error *error)
{
    struct node_era_tip now;
    enum td_error err = store_chain_remove(c->target, error);
    if (err == TD_OK)
        err = node_chain_backup(s->reader, c->target, error);
    if (err == TD_OK)
        err = node_era_tip_read(&now, c->genesis, c->source, error);
    /* The closing block must not take the place of a real one in the archive. */
    if (err == TD_OK && now.final != s->tip.final)
        err = node_era_fail(error, TD_E_BUSY, "this node has got new blocks");
    if (err == TD_OK)
        err = node_era_source_end_batch(s, c, error);
    return remove_target(c, err, error);
}

static const char *endorsed_path(char out[NODE_PATH_BYTES], const char *archive)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/endorsed", archive);
    return out;
}

bool node_endorsed_write(const char *archive, const struct node_genesis *g, uint64_t era)
{
    char path[NODE_PATH_BYTES];
    return node_mark_write(endorsed_path(path, archive), &g->contract, &era, 1);
}

bool node_endorsed_in(const char *archive, const struct node_genesis *g, uint64_t era)
{
    char path[NODE_PATH_BYTES];
    uint64_t marked;
    return node_mark_read(endorsed_path(path, archive), &g->contract, &marked, 1) && marked == era;
}
