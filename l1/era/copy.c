#include "l1/era/copy.h"

#include <inttypes.h>

#include "base/host/mem.h"
#include "home/notify.h"
#include "l1/calls/eras.h"
#include "l1/rebuild/rebuild.h"

/* A payload of 2 MiB, and small rows. */
#define ARENA_BYTES ((size_t)8 << 20)
/* A commit holds this many blocks, or fewer that have this many bytes. */
#define COMMIT_BLOCKS 256u
#define COMMIT_BYTES ((size_t)1 << 20)
#define TELL_BLOCKS 65536u

/* One state of the source. */
struct source {
    struct store_chain_reader *reader; /* NULL: there is none */
    struct node_era_tip tip;
    struct td_arena arena;
};

static enum td_error source_open(struct source *s, const struct node_era_copy *c,
                                 struct store_error *error)
{
    *s = (struct source){.reader = NULL};
    if (td_mem_arena_new(&s->arena, ARENA_BYTES) != TD_OK)
        return node_era_fail(error, TD_E_NOMEM, "out of memory");
    const enum td_error err =
        store_chain_reader_open(&s->reader, c->source, &c->genesis->genesis_hash, error);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : err;
    if (store_chain_read_begin(s->reader) != TD_OK)
        return node_era_fail(error, TD_E_IO, "%.150s cannot be read", c->source);
    return node_era_tip_of(&s->tip, c->genesis, s->reader, error);
}

static void source_close(struct source *s)
{
    store_chain_reader_close(s->reader);
    td_mem_arena_free(&s->arena);
}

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

static enum td_error find_fork(struct node_era_fork *out, const struct node_era_copy *c,
                               struct source *s, struct store_error *error)
{
    uint64_t batches = s->tip.batches;
    *out = (struct node_era_fork){.batches = 0};
    for (uint64_t height = s->tip.cursor.number; height > 0 && batches > 0; height--) {
        struct node_block b;
        bool shared;
        td_arena_reset(&s->arena);
        enum td_error err =
            node_block_load(c->genesis, s->reader, height, false, false, &s->arena, &b);
        if (err != TD_OK)
            return TD_OK; /* what is older comes from L1 */
        if (!b.header.end_batch)
            continue;
        err = is_on_l1(&shared, c, batches, &b.exec.batch_hash, error);
        if (shared)
            *out = (struct node_era_fork){batches, height};
        if (shared || err != TD_OK)
            return err;
        batches--;
    }
    return TD_OK;
}

enum td_error node_era_fork_find(struct node_era_fork *out, const struct node_era_copy *c,
                                 struct store_error *error)
{
    struct source s;
    enum td_error err = source_open(&s, c, error);
    if (err == TD_OK)
        err = find_fork(out, c, &s, error);
    source_close(&s);
    return err;
}

/* ---- executing the source's blocks again */

static void copy_certificate(struct node_era_database *d, struct source *s, enum node_cert kind,
                             uint64_t number)
{
    struct td_bytes bytes;
    if (store_chain_cert(s->reader, kind, number, &s->arena, &bytes) == TD_OK)
        store_chain_put_cert(d->writer, kind, number, bytes);
}

/* TD_E_NOTFOUND: the source does not have all of it. */
static enum td_error replay_block(struct node_era_database *d, const struct node_era_copy *c,
                                  struct source *s, uint64_t height, size_t *bytes,
                                  struct store_error *error)
{
    struct td_bytes payload = {NULL, 0};
    struct node_executed x;
    struct node_block b;
    td_arena_reset(&s->arena);
    enum td_error err = node_block_load(c->genesis, s->reader, height, false, false, &s->arena, &b);
    if (err == TD_OK && b.header.tx_count > 0)
        err = store_chain_payload(s->reader, &b.header.payload_root, &s->arena, &payload);
    if (err != TD_OK || b.bare || b.header.escape)
        return TD_E_NOTFOUND;
    err = node_chain_execute(d->chain, &b.header, payload, NULL, &x);
    if (err != TD_OK)
        return node_era_fail(error, TD_E_CORRUPT, "block %" PRIu64 ": %.160s", height,
                             node_chain_why(d->chain));
    node_era_database_put(d, &b.header, &b.state, payload, &x);
    copy_certificate(d, s, NODE_CERT_ATTEST, height);
    if (b.header.end_batch)
        copy_certificate(d, s, NODE_CERT_BATCH, height);
    *bytes += payload.len;
    return TD_OK;
}

static enum td_error replay_some(struct node_era_database *d, const struct node_era_copy *c,
                                 struct source *s, uint64_t last, struct store_error *error)
{
    size_t bytes = 0;
    enum td_error err = store_chain_begin(d->writer);
    for (uint32_t i = 0; err == TD_OK && i < COMMIT_BLOCKS && bytes < COMMIT_BYTES; i++) {
        const uint64_t height = node_chain_executed(d->chain) + 1u;
        if (height > last)
            break;
        if (height % TELL_BLOCKS == 1)
            TD_LOG(c->log, TD_LOG_INFO, "era", "executing this node's blocks again",
                   TD_LOG_U64("h", height), TD_LOG_U64("to", last));
        err = replay_block(d, c, s, height, &bytes, error);
    }
    node_notify_alive();
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    const enum td_error committed = store_chain_commit(d->writer, error);
    return committed == TD_OK ? err : committed;
}

/* Ends early, with TD_OK, before a block that came from L1 or that the source lacks. */
static enum td_error replay(const struct node_era_copy *c, struct source *s, uint64_t last,
                            struct store_error *error)
{
    const struct node_chain_options options = node_era_chain_options(c->genesis, c->config);
    struct node_era_database d;
    enum td_error err = node_era_database_open(&d, c->target, &options, error);
    while (err == TD_OK && node_chain_executed(d.chain) < last)
        err = c->stop != NULL && *c->stop ? node_era_fail(error, TD_E_CANCELLED, "stopped")
                                          : replay_some(&d, c, s, last, error);
    node_era_database_close(&d);
    return err == TD_E_NOTFOUND ? TD_OK : err;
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
    struct source s;
    bool kept;
    enum td_error err = source_open(&s, c, error);
    if (err == TD_OK)
        err = find_fork(&fork, c, &s, error);
    if (err == TD_OK && fork.height > 0 && fork.height == s.tip.final)
        err = store_chain_backup(s.reader, c->target, error);
    else if (err == TD_OK && fork.height > 0)
        err = replay(c, &s, fork.height, error);
    source_close(&s);
    return err == TD_OK ? keep_target(&kept, c, error) : err;
}

static bool goes_on(void *ctx, const struct node_rebuild_progress *p)
{
    const struct node_era_copy *c = ctx;
    (void)p;
    node_notify_alive();
    return c->stop == NULL || !atomic_load(c->stop);
}

static enum td_error from_l1(const struct node_era_copy *c, struct store_error *error)
{
    struct node_era_tip tip;
    struct node_rebuild_result result;
    enum td_error err = node_era_tip_read(&tip, c->genesis, c->target, error);
    if (err != TD_OK || (tip.exists && tip.batches == c->batches))
        return err;
    if (c->batches > 0)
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
               .archive = c->kept},
        .chunks = own,
        .progress = goes_on,
        .ctx = (void *)(uintptr_t)c};
    err = node_rebuild(&options, &result);
    store_chain_reader_close(own);
    if (result.unanswered || (err == TD_E_IO && l1_rpc_cause(c->l1.rpc) != L1_CAUSE_NONE))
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
