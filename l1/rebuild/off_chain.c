/* The off-chain tree, from the batches' second streams (executor/data.h). */
#include <inttypes.h>
#include <string.h>

#include "base/core/versions.h"
#include "chain/blocks/chunks.h"
#include "chain/blocks/record.h"
#include "chain/state/build.h"
#include "l1/rebuild/rebuild_internal.h"

#define END_BYTES (1u + EXEC_TREE_HEAD_BYTES)

/* TD_E_NOTFOUND, without a reason: the database has none. */
static enum td_error read_cursor(struct rebuild *r, struct store_chain_reader *from,
                                 struct exec_cursor *out)
{
    struct exec_batch batch;
    struct td_bytes row;
    td_arena_reset(&r->arena);
    enum td_error err = store_chain_item(from, NODE_ITEM_CURSOR, &r->arena, &row);
    if (err == TD_OK)
        err = node_cursor_decode(out, &batch, row);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        (void)rebuild_fail_database(r, err, td_error_text(err));
    return err;
}

enum td_error rebuild_leave_off_tree(struct rebuild *r)
{
    struct rebuild_position at = r->at;
    struct exec_cursor cursor;
    if (node_chain_lacks_off_tree(r->reader))
        return TD_OK;
    const enum td_error err = read_cursor(r, r->reader, &cursor);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    exec_tree_init(&at.tree);
    if (err == TD_OK && td_protocol_has_off_chain(exec_cursor_version(&cursor)))
        at.tree = cursor.off_tree;
    at.has_cursor = false;
    rebuild_position_put(&at, NODE_ITEM_OFF_REBUILD, r->writer);
    return TD_OK;
}

/* Frames do not name their blocks, so they count as the batch's first ones. */
static enum td_error apply_stream(struct rebuild *r, const struct node_l1_fetched *f)
{
    const struct node_closed *c = &f->batch.closed;
    uint8_t end[END_BYTES] = {0};
    struct td_reader in;
    td_reader_init(&in, f->data, f->data_len);
    for (uint64_t height = c->first_block; td_reader_left(&in) > END_BYTES; height++) {
        struct exec_frame_view frame;
        exec_data_frame(&in, c->version, &frame);
        if (in.err != TD_OK || height > c->last_block)
            return rebuild_fail_false(r, c, "its off-chain data is not the frames of its blocks");
        const enum td_error err = rebuild_block_diff(r, &f->batch, height, frame.diff);
        if (err != TD_OK)
            return err;
    }
    (void)exec_tree_head_encode(end + 1, &r->at.tree);
    if (!td_bytes_eq(td_get_view(&in, END_BYTES), td_bytes_of(end, END_BYTES)))
        return rebuild_fail_false(r, c, "its off-chain diffs do not lead to their root");
    r->out->at.bytes += f->data_len;
    return rebuild_put_chunks(r, f);
}

static enum td_error fetch_stream(struct rebuild *r, struct node_l1_fetched *f)
{
    node_l1_fetched_select_off(f);
    const enum td_error err = r->source.data(r->source.self, f);
    r->off_unavailable = err != TD_OK;
    r->off_withheld = err != TD_OK && (f->attested || f->record_count == 0);
    return err == TD_OK ? TD_OK : rebuild_fail_source(r, err, f->batch.closed.number);
}

static enum td_error take_batch(struct rebuild *r, struct node_l1_fetched *f)
{
    const struct node_closed *c = &f->batch.closed;
    enum td_error err = TD_OK;
    if (node_closed_has_off(c) && (err = fetch_stream(r, f)) == TD_OK)
        err = rebuild_open_state(r);
    if (err == TD_OK)
        err = rebuild_begin(r);
    if (err == TD_OK && node_closed_has_off(c))
        err = apply_stream(r, f);
    if (err != TD_OK)
        return err;
    r->at = (struct rebuild_position){.batch = c->number + 1u,
                                      .parent = f->batch.hash,
                                      .state = c->post_state,
                                      .height = c->last_block,
                                      .tree = r->at.tree};
    return rebuild_commit(r);
}

/* Up to the last batch wanted, or until the tree is `goal`, which may be NULL. */
static enum td_error follow(struct rebuild *r, const struct exec_tree_head *goal)
{
    enum td_error err = TD_OK;
    while (err == TD_OK && (goal == NULL || !exec_tree_head_eq(&r->at.tree, goal))) {
        struct node_l1_fetched batch;
        r->off_unavailable = r->at.batch >= r->options->batches;
        if (r->off_unavailable)
            return goal == NULL
                       ? TD_OK
                       : rebuild_fail(r, TD_E_NOTFOUND,
                                      "the first %" PRIu64
                                      " batches on L1 do not lead to the database's off-chain tree",
                                      r->at.batch);
        err = rebuild_next_commit(r, &batch);
        r->off_unavailable = err != TD_OK;
        if (err == TD_OK)
            err = take_batch(r, &batch);
        node_l1_fetched_free(&batch);
    }
    return err;
}

static bool other_has(struct rebuild *r, const struct exec_tree_head *goal)
{
    struct store_chain_reader *other = r->options->chunks;
    struct exec_cursor cursor;
    return other != NULL && !node_chain_lacks_off_tree(other) &&
           read_cursor(r, other, &cursor) == TD_OK && exec_tree_head_eq(&cursor.off_tree, goal);
}

/* A node that began from a snapshot has the tree, but not the chunks that made it. */
static enum td_error copy_other(struct rebuild *r)
{
    struct store_error error;
    struct node_state_build *build = node_state_build_new(r->writer, &error);
    if (build == NULL)
        return rebuild_fail(r, TD_E_NOMEM, "out of memory");
    enum td_error err = TD_OK;
    node_state_build_off(build);
    store_chain_reader_select(r->options->chunks, true);
    for (uint32_t left = r->at.tree.leaf_count; err == TD_OK && left > 0;) {
        struct node_leaf leaves[NODE_PAGE_WIDTH];
        const uint32_t count = left < NODE_PAGE_WIDTH ? left : NODE_PAGE_WIDTH;
        err = node_pages_read(leaves, r->options->chunks, r->at.tree.leaf_count - left, count);
        if (err == TD_OK)
            err = node_state_build_add(build, leaves, count);
        left -= count;
    }
    store_chain_reader_select(r->options->chunks, false);
    if (err == TD_OK)
        err = node_state_build_end(build, r->at.height, &r->at.tree);
    node_state_build_free(build);
    return err == TD_OK ? TD_OK
                        : rebuild_fail(r, err, "copying it from the former database: %s",
                                       td_error_text(err));
}

static enum td_error copy_chunk(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct rebuild *r = ctx;
    const struct node_rebuild_options *o = r->options;
    struct store_error error;
    struct exec_chunk chunk;
    struct td_hash hash;
    if (o->progress != NULL && !o->progress(o->ctx, &r->out->at))
        return TD_E_CANCELLED;
    memcpy(hash.b, key.ptr, sizeof hash.b);
    td_arena_reset(&r->arena);
    if (store_chain_payload(r->reader, &hash, &r->arena, &value) == TD_OK ||
        node_chunk_load(o->chunks, &hash, &r->arena, &chunk) != TD_OK)
        return TD_OK;
    enum td_error err = store_chain_begin(r->writer);
    if (err == TD_OK)
        err = node_chunk_put(r->writer, &chunk);
    if (err == TD_OK)
        err = store_chain_commit(r->writer, &error);
    return err == TD_E_CORRUPT ? TD_E_IO : err; /* only the source's damage is passed over */
}

/* All that the other database has, also of dropped blocks: only L1 could tell them apart, and it
 * may be away.  What is damaged there must not cost the tree; the keeper fetches it again. */
static enum td_error copy_chunks(struct rebuild *r)
{
    if (r->options->without_chunks)
        return TD_OK;
    const enum td_error err = store_chain_scan(r->options->chunks, STORE_CHAIN_KEPT, copy_chunk, r);
    return err == TD_OK || err == TD_E_CORRUPT
               ? TD_OK
               : rebuild_fail(r, err, "copying the former database's chunks: %s",
                              td_error_text(err));
}

static void stand_at_genesis(struct rebuild *r)
{
    r->at = (struct rebuild_position){.state = r->options->genesis->state_commitment};
    exec_tree_init(&r->at.tree);
}

/* Commits r->at, whose tree is empty, without any rows. */
static enum td_error clear(struct rebuild *r)
{
    struct store_error error;
    enum td_error err = rebuild_begin(r);
    if (err != TD_OK)
        return err;
    store_chain_clear_off(r->writer);
    rebuild_position_put(&r->at, NODE_ITEM_OFF_REBUILD, r->writer);
    err = store_chain_commit(r->writer, &error);
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, error.text);
}

static enum td_error reach(struct rebuild *r, const struct exec_cursor *cursor)
{
    enum td_error (*load)(struct rebuild *) =
        r->options->off_snapshot != NULL ? rebuild_snapshot_state : NULL;
    /* A load that failed has left rows. */
    enum td_error err = r->at.tree.leaf_count == 1u ? clear(r) : TD_OK;
    if (err == TD_OK && load == NULL)
        err = follow(r, &cursor->off_tree);
    if (r->off_unavailable && other_has(r, &cursor->off_tree)) {
        r->off_withheld = r->out->unanswered = false;
        load = copy_other;
        err = copy_chunks(r);
        stand_at_genesis(r);
        if (err == TD_OK)
            err = clear(r);
    }
    if (err == TD_OK)
        err = rebuild_begin(r);
    r->at.tree = cursor->off_tree;
    r->at.height = cursor->number;
    r->at.has_cursor = true;
    if (err == TD_OK && load != NULL)
        err = load(r);
    return err == TD_OK ? rebuild_commit(r) : err;
}

enum td_error rebuild_off_tree(struct rebuild *r)
{
    struct exec_cursor cursor;
    r->off = true;
    stand_at_genesis(r);
    const enum td_error found = rebuild_position_read_off(&r->at, r->reader);
    if (found != TD_OK && found != TD_E_NOTFOUND)
        return rebuild_fail_database(r, found, td_error_text(found));
    const enum td_error err = read_cursor(r, r->reader, &cursor);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? follow(r, NULL) : err;
    return found == TD_OK ? reach(r, &cursor)
                          : rebuild_fail(r, TD_E_EXISTS, "the database has its off-chain tree");
}

enum td_error node_rebuild_off_tip(struct node_rebuild_off_tip *out, struct store_chain_reader *r)
{
    struct rebuild_position at = {.batch = 0};
    const enum td_error err = rebuild_position_read_off(&at, r);
    *out = (struct node_rebuild_off_tip){at.batch, at.parent, !td_hash_is_zero(&at.begun), at.tree};
    return err;
}
