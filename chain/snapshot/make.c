#include "chain/snapshot/make.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/codec.h"
#include "chain/blocks/oldest.h"
#include "chain/blocks/recent.h"
#include "chain/snapshot/check.h"
#include "chain/snapshot/origin.h"
#include "chain/snapshot/sets.h"
#include "chain/state/view.h"

/* A block's record and header, certificates of 256 signers. */
#define ARENA_BYTES ((size_t)1 << 20)
/* Signers repeat what is not certified for a few seconds, and old batches not at all. */
#define PATIENCE_BLOCKS 256u

struct node_snapshot_making {
    const struct node_genesis *genesis;
    const atomic_bool *stop;
    struct node_snapshot_file *file;
    struct node_snapshot_head head;
    uint32_t next_part;
    uint64_t sets_written; /* the last epoch whose change is in a part of its own */
    /* of begin */
    struct store_chain_reader *reader;
    struct node_state_view *view;
    struct node_leaf *leaves;   /* [EXEC_CHUNK_LEAVES] */
    struct td_p2_digest *nodes; /* the same */
    struct node_snapshot_codes needed;
    uint8_t *part; /* [NODE_SNAPSHOT_PART_BYTES] */
};

static bool stopped(const struct node_snapshot_making *m)
{
    return m->stop != NULL && atomic_load_explicit(m->stop, memory_order_relaxed);
}

static enum td_error put_part(struct node_snapshot_making *m, size_t len)
{
    if (stopped(m))
        return TD_E_BUSY;
    return node_snapshot_file_put(m->file, m->next_part++, td_bytes_of(m->part, len));
}

/* ---- changes of the validator set, as far as they fill parts */

static enum td_error write_changes(struct node_snapshot_making *m, struct td_arena *arena)
{
    const struct bft_epochs era = node_genesis_epochs(m->genesis);
    m->sets_written = era.first;
    uint64_t *epochs;
    size_t count;
    enum td_error err =
        node_sets_list(&epochs, &count, m->reader, era.first, bft_epoch_of(era, m->head.height));
    for (size_t at = 0; count - at >= NODE_SET_CHANGES && err == TD_OK; at += NODE_SET_CHANGES) {
        struct td_writer w;
        td_writer_init(&w, m->part, NODE_SNAPSHOT_PART_BYTES);
        err = node_sets_read(&w, m->reader, era, epochs + at, NODE_SET_CHANGES, arena);
        if (err == TD_OK)
            err = put_part(m, w.len);
        m->sets_written = epochs[at + NODE_SET_CHANGES - 1u];
        m->head.set_parts++;
    }
    free(epochs);
    return err;
}

/* ---- leaves and codes */

static enum td_error write_chunk(struct node_snapshot_making *m, struct td_p2_digest *root,
                                 uint32_t first, uint32_t count)
{
    size_t len = 0;
    const enum td_error err = node_state_view_leaves(m->view, m->leaves, first, count);
    if (err != TD_OK)
        return err;
    node_leaves_root(root, m->nodes, m->leaves, count, EXEC_CHUNK_LEVEL);
    for (uint32_t i = 0; i < count; i++) {
        const struct exec_account *a = &m->leaves[i].record.account;
        if (a->code_bytes > NODE_SNAPSHOT_CODE_MAX)
            return TD_E_CORRUPT;
        if (a->code_bytes > 0 && !node_snapshot_codes_add(&m->needed, &a->code_hash, a->code_bytes))
            return TD_E_NOMEM;
        len += node_leaf_write(m->part + len, &m->leaves[i]);
    }
    return put_part(m, len);
}

static enum td_error write_leaves(struct node_snapshot_making *m, const struct exec_tree_head *tree,
                                  uint32_t *root_count)
{
    struct td_p2_digest *roots = m->head.roots + m->head.root_count;
    for (uint32_t first = 0; first < tree->leaf_count;) {
        const uint32_t left = tree->leaf_count - first;
        const uint32_t count = left < EXEC_CHUNK_LEAVES ? left : EXEC_CHUNK_LEAVES;
        const enum td_error err = write_chunk(m, &roots[(*root_count)++], first, count);
        if (err != TD_OK)
            return err;
        first += count;
    }
    size_t width = *root_count;
    struct td_p2_digest *upper = malloc((width + 1u) * sizeof *upper);
    if (upper == NULL)
        return TD_E_NOMEM;
    memcpy(upper, roots, width * sizeof *upper);
    for (uint32_t level = EXEC_CHUNK_LEVEL; level < EXEC_TREE_DEPTH; level++)
        width = node_tree_fold(upper, upper, width, level);
    const bool joined = width == 1 && td_p2_digest_eq(upper, &tree->root);
    free(upper);
    return joined ? TD_OK : TD_E_CORRUPT;
}

static enum td_error write_off_leaves(struct node_snapshot_making *m)
{
    const struct exec_cursor *cursor = &m->head.cursor;
    if (cursor->off_tree.leaf_count <= 1u)
        return TD_OK;
    if (node_chain_lacks_off_tree(m->reader))
        return cursor->off_open ? TD_E_NOTFOUND : TD_OK;
    store_chain_reader_select(m->reader, true);
    const enum td_error err = write_leaves(m, &cursor->off_tree, &m->head.off_root_count);
    store_chain_reader_select(m->reader, false);
    return err;
}

/* Each is read into its place in the part; parts are planned to fit. */
static enum td_error write_codes(struct node_snapshot_making *m)
{
    const struct node_snapshot_codes *n = &m->needed;
    enum td_error err = node_snapshot_codes_plan(&m->needed) ? TD_OK : TD_E_NOMEM;
    for (uint32_t part = 0; err == TD_OK && part < n->part_count; part++) {
        struct td_arena room;
        td_arena_init(&room, m->part, NODE_SNAPSHOT_PART_BYTES);
        for (uint32_t i = n->first[part]; i < n->first[part + 1u]; i++) {
            struct td_bytes code;
            err = store_chain_code(m->reader, &n->list[i].hash, &room, &code);
            if (err != TD_OK || code.len != n->list[i].len)
                return err == TD_E_IO ? err : TD_E_CORRUPT;
        }
        err = put_part(m, room.used);
    }
    return err;
}

/* ---- headers below the head's */

static enum td_error load_header(struct store_chain_reader *r, uint64_t height,
                                 struct td_arena *arena, struct store_chain_block *b)
{
    enum td_error err = store_chain_block(r, height, arena, b);
    return err == TD_OK && b->header.len != BFT_HEADER_BYTES ? TD_E_CORRUPT : err;
}

static enum td_error write_headers(struct node_snapshot_making *m, struct td_arena *arena)
{
    uint64_t low = node_snapshot_low(m->head.height, node_genesis_epochs(m->genesis));
    size_t len = 0;
    for (uint64_t h = m->head.height - NODE_SNAPSHOT_RESULTS; h >= low; h--) {
        struct td_arena_mark mark = td_arena_mark(arena);
        struct store_chain_block b;
        enum td_error err = load_header(m->reader, h, arena, &b);
        if (err != TD_OK)
            return err;
        memcpy(m->part + len, b.header.ptr, BFT_HEADER_BYTES);
        len += BFT_HEADER_BYTES;
        td_arena_rewind(arena, mark);
        if (h == low || len == (size_t)NODE_SNAPSHOT_HEADERS * BFT_HEADER_BYTES) {
            err = put_part(m, len);
            len = 0;
        }
        if (err != TD_OK)
            return err;
    }
    return TD_OK;
}

/* Those below the lowest one that the search for the origin's age needs.  [P-15.6] */
static enum td_error write_older_headers(struct node_snapshot_making *m, struct td_arena *arena)
{
    const uint64_t low = node_snapshot_low(m->head.height, node_genesis_epochs(m->genesis));
    struct node_origin_search search = {.done = false};
    struct td_writer w;
    enum td_error err = TD_OK;
    td_writer_init(&w, m->part, (size_t)NODE_SNAPSHOT_HEADERS * BFT_HEADER_BYTES);
    for (uint64_t h = m->head.height; !search.done && err == TD_OK; h--) {
        const struct td_arena_mark mark = td_arena_mark(arena);
        struct node_block b;
        err = node_block_load(m->genesis, m->reader, h, false, false, arena, &b);
        if (err != TD_OK)
            return err;
        td_arena_rewind(arena, mark);
        if (h == m->head.height)
            node_origin_search_init(&search, m->genesis, &b.header);
        node_origin_search_step(&search, &b.header);
        if (h >= low)
            continue;
        bft_header_encode(&w, &b.header);
        if (search.done || w.len == w.cap) {
            err = put_part(m, w.len);
            td_writer_init(&w, m->part, w.cap);
        }
    }
    return err;
}

/* ---- what the database says of the block itself */

static enum td_error read_state(struct node_snapshot_making *m, struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    struct td_bytes bytes;
    enum td_error err = store_chain_item(m->reader, NODE_ITEM_CURSOR, arena, &bytes);
    if (err == TD_OK)
        err = node_cursor_decode(&h->cursor, &h->batch, bytes);
    if (err != TD_OK)
        return err;
    h->height = h->cursor.number;
    if (h->batch.open || !node_snapshot_possible(h->height, node_genesis_epochs(m->genesis)))
        return TD_E_RANGE;
    err = store_chain_item(m->reader, NODE_ITEM_CLOSED, arena, &bytes);
    if (err == TD_OK)
        err = node_closed_decode(&h->closed, bytes);
    if (err == TD_OK && h->closed.last_block != h->height)
        err = TD_E_NOTFOUND;
    if (err == TD_OK) /* missing until a node has converted a database of version 1 */
        err = store_chain_item(m->reader, NODE_ITEM_STATE, arena, &bytes);
    if (err != TD_OK)
        return err;
    h->hashed = true;
    for (uint32_t v = 2; v <= EXEC_VERSION_MAX; v++) {
        err = node_history_upgrade_ms(&h->upgrade_ms[v], m->genesis, m->reader, h->height, v);
        if (err == TD_E_NOTFOUND)
            h->upgrade_ms[v] = 0;
        else if (err != TD_OK)
            return err;
    }
    return TD_OK;
}

/* epoch 8 | seed 32 | exclusions: node/shell/persist.c.  Gone once the next epoch has begun. */
static enum td_error read_excluded(struct node_snapshot_making *m, struct td_arena *arena)
{
    struct td_bytes bytes;
    struct td_reader r;
    struct td_hash seed;
    uint64_t epoch = bft_epoch_of(node_genesis_epochs(m->genesis), m->head.height);
    enum td_error err = store_chain_item(m->reader, NODE_ITEM_EPOCH, arena, &bytes);
    if (err == TD_E_NOTFOUND && epoch == node_genesis_epochs(m->genesis).first)
        return TD_OK;
    if (err != TD_OK)
        return err;
    td_reader_init(&r, bytes.ptr, bytes.len);
    uint64_t stored = td_get_u64(&r);
    td_get_hash(&r, &seed);
    for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
        m->head.excluded.word[i] = td_get_u64(&r);
    if (r.err != TD_OK)
        return TD_E_CORRUPT;
    if (stored == epoch)
        return TD_OK;
    memset(&m->head.excluded, 0, sizeof m->head.excluded);
    return epoch == node_genesis_epochs(m->genesis).first ? TD_OK : TD_E_NOTFOUND;
}

static enum td_error read_block_hashes(struct node_snapshot_making *m)
{
    const size_t len = node_recent_window_bytes(&m->head.cursor);
    uint8_t *bytes = malloc(len + 1u);
    m->head.block_hashes = td_bytes_of(bytes, len);
    return bytes == NULL ? TD_E_NOMEM : node_recent_window_read(bytes, &m->head.cursor, m->reader);
}

/* If the node has deleted a file of the page log since the transaction began, this state is gone.
 */
static enum td_error open_view(struct node_snapshot_making *m)
{
    struct store_error why;
    const enum td_error err = node_state_view_open(&m->view, m->reader, &why);
    return err == TD_E_BUSY ? TD_E_NOTFOUND : err;
}

static enum td_error take_memory(struct node_snapshot_making *m)
{
    const size_t chunks = (size_t)node_snapshot_chunks(m->head.cursor.leaf_count) +
                          node_snapshot_chunks(m->head.cursor.off_tree.leaf_count);
    m->leaves = malloc(EXEC_CHUNK_LEAVES * sizeof *m->leaves);
    m->nodes = malloc(EXEC_CHUNK_LEAVES * sizeof *m->nodes);
    m->part = malloc(NODE_SNAPSHOT_PART_BYTES);
    m->head.roots = malloc(chunks * sizeof *m->head.roots);
    return m->leaves != NULL && m->nodes != NULL && m->part != NULL && m->head.roots != NULL
               ? TD_OK
               : TD_E_NOMEM;
}

static void drop_memory(struct node_snapshot_making *m)
{
    free(m->leaves);
    free(m->nodes);
    free(m->part);
    node_snapshot_codes_free(&m->needed);
    m->leaves = NULL;
    m->nodes = NULL;
    m->part = NULL;
}

enum td_error node_snapshot_begin(struct node_snapshot_making **out,
                                  const struct node_genesis *genesis, struct store_chain_reader *r,
                                  const char *path, const atomic_bool *stop)
{
    return node_snapshot_begin_with(out, genesis, r, NULL, path, stop);
}

enum td_error node_snapshot_begin_with(struct node_snapshot_making **out,
                                       const struct node_genesis *genesis,
                                       struct store_chain_reader *r, struct node_state_view *view,
                                       const char *path, const atomic_bool *stop)
{
    struct td_arena arena;
    struct node_snapshot_making *m = calloc(1, sizeof *m);
    void *memory = malloc(ARENA_BYTES);
    *out = NULL;
    if (m == NULL || memory == NULL) {
        node_state_view_close(view);
        free(m);
        free(memory);
        return TD_E_NOMEM;
    }
    m->genesis = genesis;
    m->stop = stop;
    m->reader = r;
    m->view = view;
    m->next_part = 1;
    td_arena_init(&arena, memory, ARENA_BYTES);
    enum td_error err = read_state(m, &arena);
    if (err == TD_OK && view == NULL)
        err = open_view(m);
    if (err == TD_OK)
        err = read_excluded(m, &arena);
    if (err == TD_OK)
        err = read_block_hashes(m);
    if (err == TD_OK)
        err = take_memory(m);
    if (err == TD_OK)
        err = node_snapshot_file_open(&m->file, path, NODE_SNAPSHOT_MAKE);
    if (err == TD_OK)
        err = write_changes(m, &arena);
    if (err == TD_OK)
        err = write_headers(m, &arena);
    if (err == TD_OK)
        err = write_leaves(
            m, &(struct exec_tree_head){m->head.cursor.tree_root, m->head.cursor.leaf_count},
            &m->head.root_count);
    if (err == TD_OK)
        err = write_codes(m);
    if (err == TD_OK)
        err = write_older_headers(m, &arena);
    if (err == TD_OK)
        err = write_off_leaves(m);
    free(memory);
    drop_memory(m);
    node_state_view_close(m->view);
    m->view = NULL;
    m->reader = NULL;
    if (err != TD_OK)
        node_snapshot_making_free(m);
    else
        *out = m;
    return err;
}

uint64_t node_snapshot_making_height(const struct node_snapshot_making *m)
{
    return m->head.height;
}

void node_snapshot_making_free(struct node_snapshot_making *m)
{
    if (m == NULL)
        return;
    node_snapshot_file_close(m->file);
    free(m->head.roots);
    free((void *)m->head.block_hashes.ptr);
    free(m);
}

/* ---- the head */

static enum td_error fill_headers(struct node_snapshot_making *m, struct store_chain_reader *r,
                                  uint64_t top, struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    uint64_t from = h->height + 1u - NODE_SNAPSHOT_RESULTS;
    h->header_count = 0;
    for (uint64_t at = from; at <= top; at++) {
        struct node_block b;
        enum td_error err = node_block_load(m->genesis, r, at, false, false, arena, &b);
        if (err != TD_OK)
            return err;
        h->headers[h->header_count++] = b.header;
        if (at > h->height)
            continue;
        if (!b.executed)
            return TD_E_NOTFOUND;
        h->results[at - from] = b.exec.result;
    }
    return TD_OK;
}

/* The first certificate that comes after the results of the block are agreed on. */
static enum td_error find_proof(struct node_snapshot_making *m, struct store_chain_reader *r,
                                struct td_arena *arena, uint64_t *top)
{
    const uint64_t last = m->head.height - NODE_SNAPSHOT_RESULTS + NODE_SNAPSHOT_HEAD_HEADERS;
    uint64_t final, executed;
    enum td_error err = store_chain_heights(r, &final, &executed);
    if (err != TD_OK)
        return err;
    for (*top = m->head.height + TD_EXEC_LAG; *top <= last && *top <= final; ++*top) {
        err = store_chain_cert(r, NODE_CERT_ATTEST, *top, arena, &m->head.proof);
        if (err != TD_E_NOTFOUND)
            return err;
    }
    return final > last ? TD_E_RANGE : TD_E_NOTFOUND;
}

/* Only the checker can tell whether the stored changes lead to the sets that signed. */
static enum td_error check_changes(const struct node_snapshot_making *m, struct td_bytes head,
                                   uint8_t *room)
{
    struct td_secp *secp = td_secp_new();
    struct node_snapshot_check *c = secp == NULL ? NULL : node_snapshot_check_new(m->genesis, secp);
    enum td_error err = c == NULL ? TD_E_NOMEM : TD_OK;
    for (uint32_t part = 0; part <= m->head.set_parts && err == TD_OK; part++) {
        const struct td_bytes bytes =
            part == 0 ? head : td_bytes_of(room, node_snapshot_file_bytes(m->file, part));
        if (part > 0)
            err = node_snapshot_file_get(m->file, part, room);
        const enum node_snapshot_verdict v =
            err == TD_OK ? node_snapshot_take(c, part, bytes, NULL) : NODE_SNAPSHOT_OK;
        if (v != NODE_SNAPSHOT_OK)
            err = v == NODE_SNAPSHOT_FAILED ? TD_E_NOMEM : TD_E_UNSUPPORTED;
    }
    node_snapshot_check_free(c);
    td_secp_free(secp);
    return err;
}

static enum td_error put_head(struct node_snapshot_making *m, struct store_chain_reader *r,
                              struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    const bool has_l1 = !td_addr_is_zero(&m->genesis->contract);
    struct td_writer changes;
    uint64_t *epochs = NULL;
    size_t count = 0;
    uint8_t *bytes = malloc(2u * (size_t)NODE_SNAPSHOT_PART_BYTES);
    if (bytes == NULL)
        return TD_E_NOMEM;
    td_writer_init(&changes, bytes + NODE_SNAPSHOT_PART_BYTES, NODE_SNAPSHOT_PART_BYTES);
    enum td_error err = has_l1 ? node_sets_list(&epochs, &count, r, m->sets_written,
                                                h->headers[h->header_count - 1u].epoch)
                               : TD_OK;
    if (err == TD_OK)
        err = node_sets_read(&changes, r, node_genesis_epochs(m->genesis), epochs, count, arena);
    h->changes = td_bytes_of(changes.ptr, changes.len);
    const struct td_bytes head = td_bytes_of(bytes, node_snapshot_head_bytes(h));
    if (err == TD_OK && head.len > NODE_SNAPSHOT_PART_BYTES)
        err = TD_E_LIMIT;
    if (err == TD_OK)
        node_snapshot_head_encode(bytes, h);
    if (err == TD_OK && has_l1)
        err = check_changes(m, head, changes.ptr);
    if (err == TD_OK)
        err = node_snapshot_file_put(m->file, 0, head);
    free(epochs);
    free(bytes);
    return err;
}

const char *node_snapshot_making_why(enum td_error err)
{
    if (err == TD_E_UNSUPPORTED)
        return "validator sets of earlier epochs are missing; a running node reads them from "
               "l1.endpoints";
    return err == TD_E_LIMIT ? "its head exceeds the 4 MiB of one part" : td_error_text(err);
}

enum td_error node_snapshot_finish(struct node_snapshot_making *m, struct store_chain_reader *r)
{
    struct td_arena arena;
    uint64_t top = 0, begin = bft_epoch_of(node_genesis_epochs(m->genesis), m->head.height);
    void *memory = malloc(ARENA_BYTES);
    if (memory == NULL)
        return TD_E_NOMEM;
    td_arena_init(&arena, memory, ARENA_BYTES);
    m->head.epoch_cert = td_bytes_of(NULL, 0);
    enum td_error err = find_proof(m, r, &arena, &top);
    if (err == TD_OK)
        err = store_chain_cert(r, NODE_CERT_BATCH, m->head.height, &arena, &m->head.batch_cert);
    if (err == TD_OK && begin > node_genesis_epochs(m->genesis).first)
        err = store_chain_cert(r, NODE_CERT_ATTEST,
                               bft_epoch_base(node_genesis_epochs(m->genesis), begin), &arena,
                               &m->head.epoch_cert);
    if (err == TD_OK)
        err = fill_headers(m, r, top, &arena);
    if (err == TD_OK)
        err = put_head(m, r, &arena);
    free(memory);
    uint64_t final, executed;
    if (err == TD_E_NOTFOUND && store_chain_heights(r, &final, &executed) == TD_OK &&
        final > m->head.height + PATIENCE_BLOCKS)
        err = TD_E_RANGE;
    return err;
}
