#include "l1/era/copy.h"

#include <stdio.h>

#include "chain/batch/mark.h"
#include "chain/blocks/convert.h"
#include "common/codes.h"
#include "home/notify.h"
#include "l1/calls/entries.h"
#include "l1/calls/eras.h"
#include "l1/era/source.h"
#include "l1/rebuild/rebuild.h"

/* A slow committee must not hold up an era; `tandem rebuild` can fetch the rest. */
#define OFF_WAIT_NS (UINT64_C(300) * 1000000000)
#define OFF_TRIES 5u

/* Whether L1's first c->batches have one that is the `count`th and has this hash. */
static enum td_error is_on_l1(bool *out, const struct node_era_copy *c, uint64_t count,
                              const struct td_hash *hash, struct store_error *error)
{
    struct td_hash theirs;
    *out = count == 0;
    if (count == 0 || count > c->batches)
        return TD_OK;
    if (node_l1_read_batch_hash(&c->l1, &c->genesis->contract, count - 1u, &theirs) != TD_OK)
        return node_era_fail(error, TD_E_BUSY, "L1: %.190s", l1_rpc_why(c->l1.rpc));
    *out = td_hash_eq(hash, &theirs);
    return TD_OK;
}

static enum td_error find_shared_batch(struct node_era_fork *out, const struct node_era_copy *c,
                                       struct node_era_source *s, struct store_error *error)
{
    uint64_t batches = s->tip.batches;
    *out = (struct node_era_fork){.batches = 0};
    for (uint64_t height = s->tip.cursor.number; height > 0 && batches > 0; height--) {
        struct node_block b;
        bool shared;
        if (!node_era_source_block(s, c, height, &b))
            return TD_OK; /* what is older comes from L1 */
        if (!b.header.end_batch)
            continue;
        const enum td_error err = is_on_l1(&shared, c, batches, &b.exec.batch_hash, error);
        if (shared)
            *out = (struct node_era_fork){batches, height, false};
        if (shared || err != TD_OK)
            return err;
        batches--;
    }
    return TD_OK;
}

static enum td_error find_fork(struct node_era_fork *out, const struct node_era_copy *c,
                               struct node_era_source *s, struct store_error *error)
{
    struct node_l1_committed next;
    const enum td_error err = find_shared_batch(out, c, s, error);
    if (err != TD_OK || out->batches == c->batches || out->height == s->tip.cursor.number)
        return err;
    if (node_l1_committed_read(&c->l1, &c->genesis->params, out->batches, &next) != TD_OK)
        return node_era_fail(error, TD_E_BUSY, "L1: %.190s", l1_rpc_why(c->l1.rpc));
    if (node_era_source_precedes(s, c, &next.batch.closed))
        *out = (struct node_era_fork){out->batches + 1u, next.batch.closed.last_block - 1u, true};
    return TD_OK;
}

enum td_error node_era_fork_find(struct node_era_fork *out, const struct node_era_copy *c,
                                 struct store_error *error)
{
    struct node_era_source s;
    enum td_error err = node_era_source_open(&s, c, error);
    if (err == TD_OK)
        err = find_fork(out, c, &s, error);
    node_era_source_close(&s);
    return err;
}

/* ---- the whole */

/* Removes the target unless it can be continued.  *kept: it can. */
static enum td_error keep_target(bool *kept, const struct node_era_copy *c,
                                 struct store_error *error)
{
    struct node_era_tip tip;
    enum td_error err = TD_OK;
    *kept = false;
    if (node_era_tip_read(&tip, c->genesis, c->target, error) == TD_OK && tip.exists &&
        node_era_tip_is_clean(&tip))
        err = is_on_l1(kept, c, tip.batches, &tip.batch_hash, error);
    return *kept || err != TD_OK ? err : store_chain_remove(c->target, error);
}

static enum td_error from_source(const struct node_era_copy *c, struct store_error *error)
{
    struct node_era_fork fork = {.batches = 0};
    struct node_era_source s;
    bool kept;
    enum td_error err = node_era_source_open(&s, c, error);
    if (err == TD_OK)
        err = find_fork(&fork, c, &s, error);
    if (err == TD_OK && fork.height > 0 && fork.height == s.tip.final)
        err = node_chain_backup(s.reader, c->target, error);
    else if (err == TD_OK && fork.height > 0)
        err = node_era_source_replay(&s, c, fork.height, false, error);
    if (err == TD_OK && fork.needs_closing)
        err = node_era_source_end_batch(&s, c, error);
    node_era_source_close(&s);
    return err == TD_OK || err == TD_E_NOTFOUND ? keep_target(&kept, c, error) : err;
}

static bool on_progress(void *ctx, const struct node_rebuild_progress *p)
{
    const struct node_era_copy *c = ctx;
    (void)p;
    node_notify_alive();
    return c->stop == NULL || !atomic_load(c->stop);
}

/* Counts failed second passes in a file, so that restarts do not extend the bound. */
static bool tries_again(const struct node_era_copy *c, bool failed)
{
    char path[4096];
    uint64_t tries = 0;
    (void)snprintf(path, sizeof path, "%.4000s.tries", c->target);
    (void)node_mark_read(path, &c->genesis->contract, &tries, 1);
    if (failed && ++tries < OFF_TRIES) {
        /* If this cannot be written, neither can the database. */
        (void)node_mark_write(path, &c->genesis->contract, &tries, 1);
        return true;
    }
    (void)remove(path);
    return false;
}

void node_era_warn_no_off_tree(const struct node_era_copy *c, const char *why)
{
    td_log_put(c->log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "era",
                                      .msg = "the era begins without the off-chain storage",
                                      .code = NODE_T_ERA_WITHOUT_OFF_TREE,
                                      .hint = "see docs/operate/volition.md",
                                      .fields = (struct td_log_field[]){TD_LOG_STR("why", why)},
                                      .field_count = 1});
}

static enum td_error from_l1(const struct node_era_copy *c, struct store_error *error)
{
    struct node_era_tip tip;
    struct node_rebuild_result result;
    enum td_error err = node_era_tip_read(&tip, c->genesis, c->target, error);
    if (err != TD_OK ||
        (tip.exists && tip.batches == c->batches && (!tip.lacks_off_tree || c->without_off_chain)))
        return err;
    if (c->batches > tip.batches)
        TD_LOG(c->log, TD_LOG_INFO, "era", "rebuilding batches from L1",
               TD_LOG_U64("from", tip.batches), TD_LOG_U64("to", c->batches - 1u));
    struct store_chain_reader *own = NULL; /* blobs expire, and a pruned node keeps its chunks */
    if (store_chain_reader_open(&own, c->source, &c->genesis->genesis_hash, error) != TD_OK)
        own = NULL;
    const struct node_rebuild_options options = {
        .genesis = c->genesis,
        .database = c->target,
        .archive = c->archive,
        .cache_bytes = node_era_chain_options(c->genesis, c->config).cache_bytes,
        .drop_history = true,
        .batches = c->batches,
        .l1 = {.rpc = c->l1.rpc,
               .contract = c->genesis->contract,
               .head = c->l1.head,
               .options = c->config,
               .archive = c->kept,
               .off_wait_ns = OFF_WAIT_NS,
               .off_unasked = c->without_members},
        .chunks = own,
        .without_off_chain = c->without_off_chain,
        .progress = on_progress,
        .ctx = (void *)(uintptr_t)c};
    err = node_rebuild(&options, &result);
    /* A node that has the tree asks only for commits that the first pass needed too, and should not
     * lose it over one failed request.  Any other node may need logs that L1 no longer serves. */
    if (err == TD_OK &&
        tries_again(c, result.off_transient && own != NULL && !node_chain_lacks_off_tree(own)))
        err = TD_E_BUSY;
    store_chain_reader_close(own);
    if (err == TD_OK && result.lacks_off_tree && !c->without_members)
        node_era_warn_no_off_tree(c, result.why);
    if (err == TD_E_IO && (result.unanswered || l1_rpc_cause(c->l1.rpc) != L1_CAUSE_NONE))
        err = TD_E_BUSY;
    return err == TD_OK ? TD_OK : node_era_fail(error, err, "%s", result.why);
}

enum td_error node_era_copy_make(const struct node_era_copy *c, struct store_error *error)
{
    bool kept;
    enum td_error err = keep_target(&kept, c, error);
    if (err == TD_OK && !kept)
        err = from_source(c, error);
    return err == TD_OK ? from_l1(c, error) : err;
}
