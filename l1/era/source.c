#include "l1/era/source.h"

#include <inttypes.h>

#include "base/host/mem.h"
#include "home/notify.h"

/* A payload of 2 MiB, and small rows. */
#define ARENA_BYTES ((size_t)8 << 20)
/* A commit holds this many blocks, or fewer that have this many bytes. */
#define COMMIT_BLOCKS 256u
#define COMMIT_BYTES ((size_t)1 << 20)
#define PROGRESS_BLOCKS 65536u

enum td_error node_era_source_open(struct node_era_source *s, const struct node_era_copy *c,
                                   struct store_error *error)
{
    *s = (struct node_era_source){.reader = NULL};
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

void node_era_source_close(struct node_era_source *s)
{
    store_chain_reader_close(s->reader);
    td_mem_arena_free(&s->arena);
}

bool node_era_source_block(struct node_era_source *s, const struct node_era_copy *c,
                           uint64_t height, struct node_block *out)
{
    td_arena_reset(&s->arena);
    return height > 0 && height <= s->tip.cursor.number &&
           node_block_load(c->genesis, s->reader, height, false, false, &s->arena, out) == TD_OK;
}

bool node_era_source_precedes(struct node_era_source *s, const struct node_era_copy *c,
                              const struct node_closed *batch)
{
    struct node_block last;
    struct bft_header closing;
    struct td_hash hash;
    if (!node_era_source_block(s, c, batch->last_block - 1u, &last))
        return false;
    bft_closing_header(&closing, &last.header);
    bft_header_hash(&hash, &closing);
    return td_hash_eq(&hash, &batch->last_block_hash);
}

/* ---- executing */

static void copy_certificate(struct node_era_database *d, struct node_era_source *s,
                             enum node_cert kind, uint64_t number)
{
    struct td_bytes bytes;
    if (store_chain_cert(s->reader, kind, number, &s->arena, &bytes) == TD_OK)
        store_chain_put_cert(d->writer, kind, number, bytes);
}

/* TD_E_NOTFOUND: the source does not have all of it. */
static enum td_error replay_block(struct node_era_database *d, const struct node_era_copy *c,
                                  struct node_era_source *s, uint64_t height, size_t *bytes,
                                  struct store_error *error)
{
    struct td_bytes payload = {NULL, 0};
    struct node_executed x;
    struct node_block b;
    if (!node_era_source_block(s, c, height, &b) || b.bare || b.header.escape ||
        (b.header.tx_count > 0 &&
         store_chain_payload(s->reader, &b.header.payload_root, &s->arena, &payload) != TD_OK))
        return node_era_fail(error, TD_E_NOTFOUND, "this node lacks block %" PRIu64, height);
    if (node_chain_execute(d->chain, &b.header, payload, NULL, &x) != TD_OK)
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
                                 struct node_era_source *s, uint64_t last,
                                 struct store_error *error)
{
    size_t bytes = 0;
    enum td_error err = store_chain_begin(d->writer);
    for (uint32_t i = 0; err == TD_OK && i < COMMIT_BLOCKS && bytes < COMMIT_BYTES; i++) {
        const uint64_t height = node_chain_executed(d->chain) + 1u;
        if (height > last)
            break;
        if (height % PROGRESS_BLOCKS == 1)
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

static enum td_error open_target(struct node_era_database *d, const struct node_era_copy *c,
                                 bool witnesses, struct store_error *error)
{
    struct node_chain_options options = node_era_chain_options(c->genesis, c->config);
    options.archive = witnesses ? c->archive : NULL;
    options.archive_runs = witnesses;
    return node_era_database_open(d, c->target, &options, error);
}

enum td_error node_era_source_replay(struct node_era_source *s, const struct node_era_copy *c,
                                     uint64_t last, bool witnesses, struct store_error *error)
{
    struct node_era_database d;
    enum td_error err = open_target(&d, c, witnesses, error);
    while (err == TD_OK && node_chain_executed(d.chain) < last)
        err = c->stop != NULL && *c->stop ? node_era_fail(error, TD_E_CANCELLED, "stopped")
                                          : replay_some(&d, c, s, last, error);
    node_era_database_close(&d);
    return err;
}

static enum td_error execute_closing(struct node_era_database *d, const struct node_era_copy *c,
                                     struct node_era_source *s, struct store_error *error)
{
    const struct td_bytes empty = {NULL, 0};
    struct bft_chain_state state;
    struct bft_header header;
    struct node_executed x;
    struct node_block last;
    if (!node_era_source_block(s, c, node_chain_executed(d->chain), &last) ||
        store_chain_begin(d->writer) != TD_OK)
        return node_era_fail(error, TD_E_IO, "%.150s cannot be continued", c->target);
    bft_closing_header(&header, &last.header);
    bft_chain_step(&state, &last.state, &last.header, &header);
    if (node_chain_execute(d->chain, &header, empty, NULL, &x) != TD_OK)
        return node_era_fail(error, TD_E_CORRUPT, "the closing %.180s", node_chain_why(d->chain));
    node_era_database_put(d, &header, &state, empty, &x);
    return store_chain_commit(d->writer, error);
}

enum td_error node_era_source_end_batch(struct node_era_source *s, const struct node_era_copy *c,
                                        struct store_error *error)
{
    struct node_era_database d;
    enum td_error err = open_target(&d, c, true, error);
    if (err == TD_OK)
        err = execute_closing(&d, c, s, error);
    node_era_database_close(&d);
    return err;
}
