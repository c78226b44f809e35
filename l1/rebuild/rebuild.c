#include "l1/rebuild/rebuild.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/core/versions.h"
#include "base/host/mem.h"
#include "l1/rebuild/rebuild_internal.h"
#include "storage/files.h"

/* Address space for one block's diff, which takes 700 bytes an entry (executor/tree/diff.h). */
#define ARENA_BYTES ((size_t)4 << 30)
#define COMMIT_BYTES ((size_t)64 << 20)

enum td_error rebuild_fail(struct rebuild *r, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(r->out->why, sizeof r->out->why, format, args);
    va_end(args);
    return err;
}

enum td_error rebuild_fail_source(struct rebuild *r, enum td_error err, uint64_t batch)
{
    r->out->unanswered = err == TD_E_BUSY; /* which to the caller means that a node runs */
    return rebuild_fail(r, r->out->unanswered ? TD_E_IO : err, "batch %" PRIu64 ": %s", batch,
                        r->source.why(r->source.self));
}

enum td_error rebuild_fail_false(struct rebuild *r, const struct node_closed *batch,
                                 const char *what)
{
    const bool committed_in_part = r->out->at.height >= batch->first_block;
    return rebuild_fail(r, TD_E_CORRUPT,
                        "%sbatch %" PRIu64
                        " is false: %s. Tell the chain's council; %s--batches %" PRIu64
                        " gives the state before it",
                        td_hash_is_zero(&batch->on) ? "escape " : "", batch->number, what,
                        committed_in_part ? "--replace " : "", batch->number);
}

enum td_error rebuild_fail_database(struct rebuild *r, enum td_error err, const char *text)
{
    return rebuild_fail(r, err, "%.150s: %s", r->options->database, text);
}

/* ---- the database */

static void close_both(struct rebuild *r)
{
    node_state_close(r->state);
    node_chain_close(r->chain);
    r->state = NULL;
    r->chain = NULL;
}

enum td_error rebuild_open_state(struct rebuild *r)
{
    const struct node_state_options options = {.cache_bytes = r->options->cache_bytes,
                                               .off = r->off};
    struct store_error error = {.text = ""};
    if (r->state != NULL)
        return TD_OK;
    close_both(r);
    const enum td_error err = node_state_open(&r->state, &options, r->reader, &r->at.tree, &error);
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, error.text);
}

enum td_error rebuild_open_chain(struct rebuild *r)
{
    const struct node_chain_options options = {.genesis = r->options->genesis,
                                               .cache_bytes = r->options->cache_bytes,
                                               .drop_history = r->options->drop_history,
                                               .keep_callees = true, /* only escape blocks run */
                                               .archive = r->options->archive};
    struct store_error error = {.text = ""};
    if (r->chain != NULL)
        return TD_OK;
    close_both(r);
    const enum td_error err = node_chain_open(&r->chain, &options, r->writer, r->reader, &error);
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, error.text);
}

enum td_error rebuild_begin(struct rebuild *r)
{
    const enum td_error err = store_chain_begin(r->writer);
    r->all_committed = false;
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, td_error_text(err));
}

static void note_position(struct rebuild *r)
{
    r->out->at.batches = r->at.batch;
    r->out->at.height = r->at.height;
    r->out->at.leaves = r->at.tree.leaf_count;
}

bool rebuild_commit_due(const struct rebuild *r)
{
    return r->row_bytes >= (r->options->commit_bytes > 0 ? r->options->commit_bytes : COMMIT_BYTES);
}

enum td_error rebuild_commit(struct rebuild *r)
{
    const struct node_rebuild_options *o = r->options;
    struct store_error error = {.text = ""};
    r->row_bytes = 0;
    rebuild_position_put(&r->at, r->off ? NODE_ITEM_OFF_REBUILD : NODE_ITEM_REBUILD, r->writer);
    const enum td_error err = store_chain_commit(r->writer, &error);
    if (err != TD_OK)
        return rebuild_fail_database(r, err, error.text);
    r->all_committed = true;
    if (!r->off || o->only_off_chain)
        note_position(r);
    if (o->progress != NULL && !o->progress(o->ctx, &r->out->at))
        return rebuild_fail(r, TD_E_CANCELLED, "stopped at block %" PRIu64, r->at.height);
    return TD_OK;
}

/* A short run never reaches a checkpoint of the page log, and its change rows would pile up. */
static enum td_error checkpoint(struct rebuild *r)
{
    struct store_files files;
    struct store_error error = {.text = ""};
    if (!r->all_committed || store_chain_files(r->reader, &files) != TD_OK)
        return TD_OK;
    enum td_error err = rebuild_open_state(r);
    if (err == TD_OK)
        err = rebuild_begin(r);
    if (err != TD_OK)
        return err;
    err = node_state_checkpoint(r->state, r->writer);
    if (err != TD_OK)
        return rebuild_fail_database(r, err, node_state_why(r->state));
    err = store_chain_commit(r->writer, &error);
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, error.text);
}

/* Also after a run that was stopped or lacks data, whose own failure is the one to report. */
static enum td_error checkpoint_after(struct rebuild *r, enum td_error err)
{
    const struct node_rebuild_result before = *r->out;
    const enum td_error failed = checkpoint(r);
    if (failed != TD_OK && (err == TD_OK || err == TD_E_CANCELLED))
        return failed;
    *r->out = before;
    return err;
}

static enum td_error open_database(struct rebuild *r)
{
    const struct node_rebuild_options *o = r->options;
    /* Unless it is durable, a power loss may take back the newest commits: L1 still has them. */
    const struct store_chain_options options = {
        .genesis = o->genesis->genesis_hash, .create = true, .normal = !o->durable};
    struct store_error error = {.text = ""};
    enum td_error err = store_chain_open(&r->writer, o->database, &options, &error);
    if (err == TD_OK)
        err = store_chain_reader_open(&r->reader, o->database, &options.genesis, &error);
    if (err != TD_OK)
        return rebuild_fail(r, err, "%s", error.text);
    if (node_archive_open(o->archive) != TD_OK)
        return rebuild_fail(r, TD_E_IO, "cannot make the folder %.200s", o->archive);
    if (o->snapshot == NULL && !o->only_off_chain)
        return rebuild_position_read(r);
    r->at = (struct rebuild_position){.state = o->genesis->state_commitment};
    return TD_OK;
}

/* ---- batches */

static enum td_error check_link(struct rebuild *r, const struct node_archive_batch *b)
{
    const struct node_closed *c = &b->closed;
    const bool begun = !td_hash_is_zero(&r->at.begun);
    struct td_hash hash;
    node_closed_hash(&hash, c, &r->options->genesis->params, &b->inbox_acc);
    if (!td_hash_eq(&hash, &b->hash) || c->number != r->at.batch || c->last_block < c->first_block)
        return rebuild_fail(r, TD_E_CORRUPT,
                            "batch %" PRIu64 " on L1 is not of this genesis, or not what its hash "
                            "says; check the genesis file and the endpoint",
                            r->at.batch);
    if (!td_hash_eq(&c->parent, &r->at.parent) || (begun && !td_hash_eq(&hash, &r->at.begun)))
        return rebuild_fail(r, TD_E_EXISTS, "the database has a batch that L1 has dropped");
    if (!td_hash_eq(&c->pre_state, &r->at.state) ||
        (!begun && !r->at.in_escape && c->first_block != r->at.height + 1u))
        return rebuild_fail(r, TD_E_CORRUPT,
                            "batch %" PRIu64 " does not begin where the chain stood; it cannot be "
                            "proven, so stop before it with --batches %" PRIu64,
                            c->number, c->number);
    return TD_OK;
}

enum td_error rebuild_next_commit(struct rebuild *r, struct node_l1_fetched *out)
{
    *out = (struct node_l1_fetched){.data = NULL};
    const enum td_error err = r->source.commit(r->source.self, r->at.batch, out);
    return err == TD_OK ? check_link(r, &out->batch) : rebuild_fail_source(r, err, r->at.batch);
}

static enum td_error next_batch(struct rebuild *r)
{
    struct node_l1_fetched b;
    enum td_error err = rebuild_next_commit(r, &b);
    if (err == TD_OK && r->at.in_escape && !b.escape)
        err = rebuild_fail(r, TD_E_EXISTS, "the database has escape blocks that L1 did not take");
    if (err == TD_OK && r->options->snapshot != NULL &&
        (b.escape || !td_protocol_has_chunks(b.batch.closed.version)))
        err = rebuild_fail(r, TD_E_UNSUPPORTED,
                           "batch %" PRIu64 " is %s, and needs the state before it", r->at.batch,
                           b.escape ? "an escape batch" : "of protocol version 1");
    if (err == TD_OK)
        err = b.escape ? rebuild_escape(r, &b) : rebuild_published(r, &b);
    node_l1_fetched_free(&b);
    return err;
}

/* Where there is nothing to add, no link is checked: is the last batch L1's? */
static enum td_error check_end(struct rebuild *r)
{
    struct node_l1_fetched b = {.data = NULL};
    r->out->went_on = r->at.has_cursor && r->at.batch > r->options->batches;
    if (r->at.batch > r->options->batches || r->at.in_escape || !td_hash_is_zero(&r->at.begun))
        return rebuild_fail(r, TD_E_EXISTS,
                            "the database has block %" PRIu64 ", beyond the %" PRIu64
                            " batches wanted",
                            r->at.height, r->options->batches);
    if (r->at.batch == 0)
        return TD_OK;
    enum td_error err = r->source.commit(r->source.self, r->at.batch - 1u, &b);
    if (err != TD_OK)
        err = rebuild_fail_source(r, err, r->at.batch - 1u);
    else if (!td_hash_eq(&b.batch.hash, &r->at.parent))
        err = rebuild_fail(r, TD_E_EXISTS, "the database has a batch that L1 has dropped");
    else if (!r->at.has_cursor)
        err = rebuild_fail(r, TD_E_EXISTS, "the database has no cursor for batch %" PRIu64,
                           r->at.batch - 1u);
    node_l1_fetched_free(&b);
    return err;
}

static enum td_error run(struct rebuild *r)
{
    enum td_error err = open_database(r);
    if (err != TD_OK)
        return err;
    if (r->options->only_off_chain)
        return rebuild_off_tree(r);
    note_position(r);
    if (r->at.batch >= r->options->batches)
        err = check_end(r);
    while (err == TD_OK && r->at.batch < r->options->batches)
        err = next_batch(r);
    err = checkpoint_after(r, err);
    if (err != TD_OK || r->options->without_off_chain || !node_chain_lacks_off_tree(r->reader))
        return err;
    close_both(r);
    if (r->options->before_off_chain != NULL)
        r->options->before_off_chain(r->options->ctx);
    err = rebuild_off_tree(r);
    r->out->off_transient =
        err == TD_E_NOMEM || (!r->off_withheld && (err == TD_E_IO || err == TD_E_LIMIT));
    r->out->lacks_off_tree = err != TD_OK;
    return err == TD_E_CANCELLED ? err : TD_OK;
}

enum td_error node_rebuild(const struct node_rebuild_options *options,
                           struct node_rebuild_result *out)
{
    struct rebuild r = {.options = options, .out = out};
    *out = (struct node_rebuild_result){.why = ""};
    if (td_mem_arena_new(&r.arena, ARENA_BYTES) != TD_OK)
        return rebuild_fail(&r, TD_E_NOMEM, "no address space to apply diffs in");
    enum td_error err = TD_OK;
    if (options->source != NULL)
        r.source = *options->source;
    else
        err = node_rebuild_l1_open(&r.source, &options->l1, options->chunks);
    if (err == TD_E_RANGE)
        (void)rebuild_fail(
            &r, err,
            "sources of data must be http:// or https://, at most %u nodes and %u in l1.beacon",
            L1_ENDPOINTS_MAX, L1_BLOB_SOURCES_MAX);
    else
        err = err == TD_OK ? run(&r) : rebuild_fail(&r, err, "%s", td_error_text(err));
    close_both(&r);
    store_chain_reader_close(r.reader);
    store_chain_close(r.writer);
    if (options->source == NULL)
        node_rebuild_l1_close(&r.source);
    td_mem_arena_free(&r.arena);
    return err;
}
