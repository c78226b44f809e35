/* A batch from its published data (executor/data.h): diffs into the state, then cursor, messages,
 * chunks and a stand-in for its last block. */
#include <inttypes.h>

#include "base/core/versions.h"
#include "base/host/poseidon2_vector.h"
#include "chain/blocks/chunks.h"
#include "chain/blocks/messages.h"
#include "chain/blocks/record.h"
#include "l1/rebuild/rebuild_internal.h"

struct work {
    struct rebuild *r;
    struct node_l1_fetched *fetched;
    const struct node_closed *closed;
    struct td_bytes frames;
    uint32_t message_count;
};

static enum td_error false_batch(const struct work *w, const char *what)
{
    return rebuild_fail_false(w->r, w->closed, what);
}

/* ---- the data as a whole */

static void add_messages(struct exec_messages *tree, const struct work *w,
                         const struct exec_frame_view *frame)
{
    struct td_reader list;
    td_reader_init(&list, frame->messages.ptr, frame->messages.len);
    for (uint32_t i = 0; i < frame->message_count; i++) {
        struct exec_l1_message m;
        struct td_hash leaf;
        exec_data_message(&list, w->closed->version, &m);
        exec_message_leaf(&leaf, w->r->options->genesis->chain_id, w->closed->number, tree->count,
                          &m.sender, m.payload);
        (void)exec_messages_add(tree, &leaf);
    }
}

/* A frame for each block, and the messages of the batch's root. */
static enum td_error check_frames(struct work *w)
{
    const struct node_closed *c = w->closed;
    const struct node_l1_fetched *f = w->fetched;
    const size_t cursor_bytes =
        td_protocol_has_chunks(c->version) ? exec_cursor_bytes(c->version) : 0;
    struct exec_messages tree;
    struct td_reader in;
    struct td_hash root;
    uint64_t messages = 0;
    if (f->data_len <= cursor_bytes || f->data[0] != c->version)
        return false_batch(w, "its data is not of its version");
    w->frames = td_bytes_of(f->data + 1, f->data_len - 1u - cursor_bytes);
    exec_messages_init(&tree);
    td_reader_init(&in, w->frames.ptr, w->frames.len);
    for (uint64_t height = c->first_block; height <= c->last_block && in.err == TD_OK; height++) {
        struct exec_frame_view frame;
        exec_data_frame(&in, c->version, &frame);
        add_messages(&tree, w, &frame);
        messages += frame.message_count;
    }
    if (td_reader_finish(&in) != TD_OK)
        return false_batch(w, "its data is not one frame for each block");
    exec_messages_root(&root, &tree);
    w->message_count = tree.count;
    return messages == tree.count && td_hash_eq(&root, &c->messages)
               ? TD_OK
               : false_batch(w, "its messages do not have its root");
}

/* ---- diffs */

/* Puts back the two bytes that a frame omits from version 3 on. */
static bool complete_diff(struct td_bytes *diff, struct td_arena *arena)
{
    uint8_t *whole = td_arena_get(arena, diff->len + 2u, 8);
    if (whole == NULL)
        return false;
    whole[0] = EXEC_DIFF_VERSION;
    memcpy(whole + 1, diff->ptr, diff->len);
    whole[diff->len + 1u] = 0;
    *diff = td_bytes_of(whole, diff->len + 2u);
    return true;
}

static enum td_error stage(struct rebuild *r, struct node_state_delta **delta, uint32_t version,
                           uint64_t height, struct td_bytes diff)
{
    static const struct exec_tree_hasher HASHER = {td_p2_permute_many};
    const struct exec_tree_store store = node_state_tree(r->state);
    const struct exec_diff_base base = node_state_diff_base(r->state);
    struct exec_diff_applied applied;
    td_arena_reset(&r->arena);
    if (td_protocol_has_trimmed_diffs(version) && !complete_diff(&diff, &r->arena))
        return TD_E_NOMEM;
    enum td_error err =
        exec_diff_apply(&applied, &r->at.tree, diff, &store, &base, &HASHER, &r->arena);
    if (err == TD_OK)
        err = node_state_stage_diff(r->state, delta, height, &applied);
    if (err != TD_OK)
        return err;
    node_state_apply(r->state, *delta);
    r->at.tree = applied.update.now;
    r->out->at.slots += applied.entry_count;
    return TD_OK;
}

static enum td_error apply_diff(struct rebuild *r, const struct node_closed *batch, uint64_t height,
                                struct td_bytes diff)
{
    struct node_state_delta *delta = NULL;
    enum td_error err = node_state_begin(r->state);
    if (err == TD_OK)
        err = stage(r, &delta, batch->version, height, diff);
    node_state_end(r->state);
    if (err != TD_OK && node_state_why(r->state)[0] != '\0')
        return rebuild_fail_database(r, err, node_state_why(r->state));
    if (err == TD_E_IO || err == TD_E_NOMEM)
        return rebuild_fail_database(r, err, td_error_text(err));
    if (err != TD_OK)
        return rebuild_fail_false(r, batch,
                                  "a diff does not fit the state, unless the database is damaged");
    node_state_delta_put(delta, r->writer);
    r->row_bytes += node_state_delta_bytes(delta);
    node_state_delta_free(delta);
    return TD_OK;
}

static enum td_error commit_part(struct rebuild *r, const struct node_archive_batch *batch)
{
    r->at.begun = batch->hash;
    r->at.has_cursor = false;
    const enum td_error err = rebuild_commit(r);
    return err == TD_OK ? rebuild_begin(r) : err;
}

enum td_error rebuild_block_diff(struct rebuild *r, const struct node_archive_batch *batch,
                                 uint64_t height, struct td_bytes diff)
{
    if (height <= r->at.height)
        return TD_OK;
    enum td_error err = rebuild_commit_due(r) ? commit_part(r, batch) : TD_OK;
    if (err == TD_OK &&
        diff.len >
            (td_protocol_has_trimmed_diffs(batch->closed.version) ? 0u : EXEC_DIFF_NOTHING_BYTES))
        err = apply_diff(r, &batch->closed, height, diff);
    if (err == TD_OK)
        r->at.height = height;
    return err;
}

static enum td_error apply_diffs(struct work *w)
{
    struct rebuild *r = w->r;
    const struct node_closed *c = w->closed;
    struct td_reader in;
    enum td_error err = TD_OK;
    td_reader_init(&in, w->frames.ptr, w->frames.len);
    for (uint64_t height = c->first_block; height <= c->last_block && err == TD_OK; height++) {
        struct exec_frame_view frame;
        exec_data_frame(&in, c->version, &frame);
        err = rebuild_block_diff(r, &w->fetched->batch, height, frame.diff);
    }
    return err;
}

/* ---- the cursor */

/* Of a version 1 cursor L1 lacks the milliseconds and the base fee, which mostly is the minimum. */
static bool guess_cursor(struct exec_cursor *out, const struct work *w)
{
    const struct node_closed *c = w->closed;
    const struct rebuild *r = w->r;
    *out = (struct exec_cursor){.tree_root = r->at.tree.root,
                                .leaf_count = r->at.tree.leaf_count,
                                .number = c->last_block,
                                .epoch = c->epoch,
                                .block_hash = c->last_block_hash,
                                .base_fee = r->options->genesis->params.base_fee_min,
                                .message_count = r->at.messages + w->message_count,
                                .inbox_index = c->inbox_to,
                                .inbox_acc = w->fetched->batch.inbox_acc};
    for (uint64_t ms = 0; ms < 1000u; ms++) {
        struct td_hash state;
        out->ts_ms = c->last_time * 1000u + ms;
        exec_cursor_commit(&state, out);
        if (td_hash_eq(&state, &c->post_state))
            return true;
    }
    return false;
}

/* TD_E_NOTFOUND, without a reason: one of version 1 was never published. */
static enum td_error find_cursor(struct exec_cursor *out, struct work *w)
{
    struct rebuild *r = w->r;
    struct node_l1_fetched *f = w->fetched;
    struct td_bytes bytes =
        td_bytes_of(w->frames.ptr + w->frames.len, exec_cursor_bytes(w->closed->version));
    struct td_hash state;
    if (!td_protocol_has_chunks(w->closed->version)) {
        if (guess_cursor(out, w))
            return TD_OK;
        const enum td_error err = r->source.cursor(r->source.self, f);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? err : rebuild_fail_source(r, err, w->closed->number);
        bytes = td_bytes_of(f->cursor, f->cursor_len);
    }
    td_keccak256(&state, bytes.ptr, bytes.len);
    if (!td_hash_eq(&state, &w->closed->post_state) || exec_cursor_decode(out, bytes) != TD_OK ||
        out->number != w->closed->last_block ||
        !td_hash_eq(&out->block_hash, &w->closed->last_block_hash))
        return false_batch(w, "its cursor is not its postState");
    if (!td_p2_digest_eq(&out->tree_root, &r->at.tree.root) ||
        out->leaf_count != r->at.tree.leaf_count)
        return false_batch(w, "the diffs up to it do not lead to its postState");
    return TD_OK;
}

/* With a snapshot no diff is applied.  The cursor says which state the last batch needs, and
 * find_cursor checks the cursor before anything is committed under the batch's name. */
static enum td_error skip_diffs(struct work *w)
{
    struct rebuild *r = w->r;
    const struct td_bytes bytes =
        td_bytes_of(w->frames.ptr + w->frames.len, exec_cursor_bytes(w->closed->version));
    struct exec_cursor cursor;
    if (exec_cursor_decode(&cursor, bytes) != TD_OK)
        return false_batch(w, "its cursor is not its postState");
    r->at.tree = (struct exec_tree_head){cursor.tree_root, cursor.leaf_count};
    r->at.height = w->closed->last_block;
    return w->closed->number + 1u == r->options->batches ? rebuild_snapshot_state(r) : TD_OK;
}

/* ---- rows beside the state */

static enum td_error put_block_messages(const struct work *w, uint64_t height,
                                        const struct exec_frame_view *frame)
{
    struct td_arena *arena = &w->r->arena;
    const size_t most =
        8u + frame->messages.len + (size_t)frame->message_count * NODE_MESSAGE_HEAD_BYTES;
    struct td_reader list;
    struct td_writer row;
    td_arena_reset(arena);
    uint8_t *room = td_arena_get(arena, most, 8);
    if (room == NULL)
        return TD_E_NOMEM;
    td_writer_init(&row, room, most);
    td_reader_init(&list, frame->messages.ptr, frame->messages.len);
    td_put_u64(&row, w->closed->number);
    for (uint32_t i = 0; i < frame->message_count; i++) {
        struct node_message m = {.place = 0}; /* L1 does not say which transaction sent it */
        exec_data_message(&list, w->closed->version, &m.message);
        node_message_put(&row, &m);
    }
    store_chain_put_cert(w->r->writer, NODE_CERT_MESSAGES, height, td_bytes_of(room, row.len));
    return TD_OK;
}

static enum td_error put_messages_and_chunks(const struct work *w)
{
    const struct node_closed *c = w->closed;
    const struct node_l1_fetched *f = w->fetched;
    struct td_reader in;
    enum td_error err = TD_OK;
    td_reader_init(&in, w->frames.ptr, w->frames.len);
    for (uint64_t height = c->first_block; height <= c->last_block && err == TD_OK; height++) {
        struct exec_frame_view frame;
        exec_data_frame(&in, c->version, &frame);
        if (frame.message_count > 0)
            err = put_block_messages(w, height, &frame);
    }
    return err == TD_OK ? rebuild_put_chunks(w->r, f)
                        : rebuild_fail_database(w->r, err, td_error_text(err));
}

enum td_error rebuild_put_chunks(struct rebuild *r, const struct node_l1_fetched *f)
{
    struct td_reader in;
    enum td_error err = TD_OK;
    const uint32_t chunks = r->options->without_chunks ? 0 : f->record_count;
    td_reader_init(&in, f->data, f->data_len);
    for (uint32_t i = 0; i < chunks && err == TD_OK; i++) {
        const struct l1_chunk_record *record = &f->records[i];
        struct exec_chunk chunk = {{record->length, record->hash, record->versioned_hash, {0}},
                                   td_get_view(&in, record->length)};
        memcpy(chunk.record.y, record->y.b, sizeof chunk.record.y);
        err = in.err == TD_OK ? node_chunk_put(r->writer, &chunk) : in.err;
    }
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, td_error_text(err));
}

/* The batch's last block, as far as L1 knows it; `header` gets its encoding. */
static void put_stand_in(const struct work *w, const struct exec_cursor *cursor,
                         uint8_t header[BFT_HEADER_BYTES])
{
    struct store_chain *writer = w->r->writer;
    struct bft_header h = {
        .epoch = cursor->epoch,
        .height = cursor->number,
        .end_batch = true,
        .parent = cursor->block_hash,
        .ts_ms = cursor->ts_ms,
        .origin = {.deposit_count = cursor->inbox_index, .priority_hash = cursor->inbox_acc}};
    const struct node_record record = {
        .core = {.result = {.height = cursor->number,
                            .block_hash = cursor->block_hash,
                            .state_commitment = w->closed->post_state,
                            .messages_root = w->closed->messages,
                            .priority_hash = cursor->inbox_acc},
                 .batch_hash = w->fetched->batch.hash},
        .base_fee = cursor->base_fee,
        .execution = {.hash = cursor->execution_hash},
        .bare = true};
    uint8_t state[NODE_STATE_BYTES];
    struct td_writer out;
    bft_header_set_version(&h, exec_cursor_version(cursor));
    td_writer_init(&out, header, BFT_HEADER_BYTES);
    bft_header_encode(&out, &h);
    node_chain_state_encode(state, &(struct bft_chain_state){.origin_ts = cursor->ts_ms});
    node_chain_note_version(writer, exec_cursor_version(cursor));
    store_chain_put_block(writer, h.height, &cursor->block_hash, &h.payload_root,
                          td_bytes_of(header, BFT_HEADER_BYTES), td_bytes_of(state, sizeof state));
    node_record_put_bare(writer, &record);
}

/* One stand-in is enough, and the heights that a database has should have no gaps. */
static void drop_old_stand_in(const struct work *w)
{
    struct rebuild *r = w->r;
    struct node_block block;
    uint64_t final, executed;
    td_arena_reset(&r->arena);
    if (store_chain_heights(r->reader, &final, &executed) == TD_OK &&
        node_block_load(r->options->genesis, r->reader, executed, false, false, &r->arena,
                        &block) == TD_OK &&
        block.stand_in)
        store_chain_drop_block(r->writer, executed);
}

static enum td_error archive_failed(struct rebuild *r)
{
    return rebuild_fail(r, TD_E_IO, "cannot write to %.200s: is the disk full?",
                        r->options->archive);
}

static enum td_error put_cursor(struct work *w, const struct exec_cursor *cursor)
{
    struct rebuild *r = w->r;
    uint8_t point[NODE_CURSOR_BYTES_MAX], closed[NODE_CLOSED_BYTES_MAX];
    uint8_t published[EXEC_CURSOR_BYTES_MAX];
    struct exec_batch next;
    drop_old_stand_in(w);
    put_stand_in(w, cursor, w->fetched->batch.header);
    node_closed_next(&next, w->closed, &w->fetched->batch.hash);
    node_cursor_encode(point, cursor, &next);
    node_closed_encode(closed, w->closed);
    store_chain_put_item(r->writer, NODE_ITEM_CURSOR,
                         td_bytes_of(point, node_cursor_bytes(exec_cursor_version(cursor))));
    store_chain_put_item(r->writer, NODE_ITEM_CLOSED,
                         td_bytes_of(closed, node_closed_bytes(w->closed->version)));
    rebuild_position_of(&r->at, cursor, &next);
    const struct td_bytes bytes = td_bytes_of(published, exec_cursor_encode(published, cursor));
    return node_archive_put_cursor(r->options->archive, w->closed->number, bytes) == TD_OK
               ? TD_OK
               : archive_failed(r);
}

/* Fails with TD_E_NOTFOUND, and says who can still publish the cursor after that batch, which
 * the data of protocol version 1 lacks. */
static enum td_error rebuild_fail_without_cursor(struct rebuild *r, uint64_t batch)
{
    return rebuild_fail(r, TD_E_NOTFOUND,
                        "L1 lacks the cursor after batch %" PRIu64 ", which is of version 1; "
                        "after the contracts' upgrade, `tandem settle` publishes it beside a "
                        "node that has proven with release 0.1",
                        batch);
}

static enum td_error pass_without_cursor(struct work *w)
{
    struct rebuild *r = w->r;
    if (w->closed->number + 1u == r->options->batches)
        return rebuild_fail_without_cursor(r, w->closed->number);
    r->at = (struct rebuild_position){.batch = w->closed->number + 1u,
                                      .parent = w->fetched->batch.hash,
                                      .state = w->closed->post_state,
                                      .messages = r->at.messages + w->message_count,
                                      .height = r->at.height,
                                      .tree = r->at.tree};
    r->out->at.unchecked++;
    return TD_OK;
}

static enum td_error finish(struct work *w)
{
    struct rebuild *r = w->r;
    struct exec_cursor cursor = {0};
    enum td_error err = find_cursor(&cursor, w);
    if (err == TD_OK)
        err = put_cursor(w, &cursor);
    else if (err == TD_E_NOTFOUND)
        err = pass_without_cursor(w);
    if (err == TD_OK)
        err = put_messages_and_chunks(w);
    if (err != TD_OK)
        return err;
    if (node_archive_put_batch(r->options->archive, &w->fetched->batch) != TD_OK)
        return archive_failed(r);
    r->out->at.bytes += w->fetched->data_len;
    return rebuild_commit(r);
}

enum td_error rebuild_published(struct rebuild *r, struct node_l1_fetched *batch)
{
    struct work w = {.r = r, .fetched = batch, .closed = &batch->batch.closed};
    if (w.closed->version > EXEC_VERSION_MAX)
        return rebuild_fail(r, TD_E_UNSUPPORTED,
                            "batch %" PRIu64 " is of protocol version %" PRIu32
                            "; install a newer release",
                            w.closed->number, w.closed->version);
    enum td_error err = r->source.data(r->source.self, batch);
    err = err == TD_OK ? check_frames(&w) : rebuild_fail_source(r, err, w.closed->number);
    if (err == TD_OK && r->options->snapshot == NULL)
        err = rebuild_open_state(r);
    if (err == TD_OK)
        err = rebuild_begin(r);
    if (err == TD_OK && node_closed_has_off(w.closed))
        err = rebuild_leave_off_tree(r);
    if (err == TD_OK)
        err = r->options->snapshot == NULL ? apply_diffs(&w) : skip_diffs(&w);
    return err == TD_OK ? finish(&w) : err;
}
