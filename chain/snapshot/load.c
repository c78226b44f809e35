#define _POSIX_C_SOURCE 200809L
#include "chain/snapshot/load.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "chain/blocks/encode.h"
#include "chain/blocks/era_mark.h"
#include "chain/blocks/messages.h"
#include "chain/blocks/recent.h"
#include "chain/snapshot/file.h"
#include "chain/snapshot/sets.h"
#include "chain/state/build.h"

/* A commit holds this much code: a few MiB of the database's log. */
#define CODE_BYTES_PER_COMMIT ((size_t)8 << 20)

struct loading {
    struct store_chain *db;
    const struct node_genesis *genesis;
    struct node_snapshot_check *check;
    struct store_error *error;
    struct node_state_build *build, *off_build;
    size_t code_bytes; /* since the last commit */
};

static enum td_error fail(struct store_error *error, enum td_error err, const char *what,
                          const char *why)
{
    snprintf(error->text, sizeof error->text, "%.100s: %.90s", what, why);
    return err;
}

/* ---- what the check hands on */

/* The state that the core keeps beside a header: it asks for the newest's only, and that one ends a
 * batch. */
static void put_block(struct loading *l, const struct bft_header *h, const struct td_hash *hash,
                      uint64_t origin_ms)
{
    uint8_t bytes[BFT_HEADER_BYTES], state[NODE_STATE_BYTES];
    const struct bft_chain_state after = {.origin_ts = origin_ms};
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    bft_header_encode(&w, h);
    node_chain_state_encode(state, &after);
    node_chain_note_version(l->db, bft_header_version(h));
    store_chain_put_block(l->db, h->height, hash, &h->payload_root,
                          td_bytes_of(bytes, sizeof bytes), td_bytes_of(state, sizeof state));
}

static bool put_header(void *ctx, const struct bft_header *h, const struct td_hash *hash)
{
    struct loading *l = ctx;
    put_block(l, h, hash, l->genesis->timestamp_ms);
    return true;
}

static bool next_commit(struct loading *l)
{
    l->code_bytes = 0;
    return store_chain_commit(l->db, l->error) == TD_OK && store_chain_begin(l->db) == TD_OK;
}

/* A file's parts are taken in order. */
static bool put_leaves(void *ctx, bool off, const struct node_leaf *leaves, uint32_t count)
{
    struct loading *l = ctx;
    if (off && l->off_build == NULL) {
        if ((l->off_build = node_state_build_new(l->db, l->error)) == NULL)
            return false;
        node_state_build_off(l->off_build);
    }
    return node_state_build_add(off ? l->off_build : l->build, leaves, count) == TD_OK;
}

static bool put_code(void *ctx, const struct td_hash *hash, struct td_bytes code)
{
    struct loading *l = ctx;
    store_chain_put_code(l->db, hash, code);
    l->code_bytes += code.len;
    return l->code_bytes < CODE_BYTES_PER_COMMIT || next_commit(l);
}

/* ---- what follows from the whole */

static void put_results(struct loading *l, const struct node_snapshot_head *h,
                        const struct td_hash *batch_hash)
{
    for (uint32_t i = 0; i < NODE_SNAPSHOT_RESULTS; i++) {
        struct node_record record = {.core = {.result = h->results[i]}, .bare = true};
        if (h->results[i].height == h->height) {
            record.core.batch_hash = *batch_hash;
            record.execution.hash = h->cursor.execution_hash;
        }
        node_record_put_bare(l->db, &record);
    }
}

/* As the shell writes it when an epoch begins. */
static bool put_epoch(struct loading *l, const struct node_snapshot_head *h)
{
    struct bft_effect *fx = calloc(1, sizeof *fx);
    struct bft_set *set = malloc(sizeof *set);
    void *memory = malloc(BFT_DECODE_ARENA_BYTES);
    struct node_blob *blob = NULL;
    struct td_arena arena;
    struct bft_msg m;
    uint64_t epoch = bft_epoch_of(node_genesis_epochs(l->genesis), h->height);
    if (fx != NULL && set != NULL && memory != NULL) {
        td_arena_init(&arena, memory, BFT_DECODE_ARENA_BYTES);
        node_snapshot_set(l->check, epoch, set);
        fx->u.epoch.set = set;
        fx->u.epoch.seed = *node_snapshot_seed(l->check);
        fx->u.epoch.excluded = h->excluded;
        if (bft_msg_decode(&m, &arena, h->epoch_cert.ptr, h->epoch_cert.len) == TD_OK) {
            fx->u.epoch.genesis_cert = &m.u.attest_cert;
            blob = shell_encode_epoch(fx);
        }
    }
    if (blob != NULL)
        store_chain_put_item(l->db, NODE_ITEM_EPOCH, node_blob_view(blob));
    bool put = blob != NULL;
    node_blob_drop(blob);
    free(memory);
    free(set);
    free(fx);
    return put;
}

/* For the snapshots that this node will make. */
static bool put_changes(void *ctx, struct td_bytes changes)
{
    struct loading *l = ctx;
    _Alignas(8) uint8_t memory[BFT_DECODE_ARENA_BYTES];
    struct node_set_change change;
    struct td_reader list;
    td_reader_init(&list, changes.ptr, changes.len);
    while (node_set_change_next(&list, &change)) {
        struct td_arena arena;
        struct bft_msg m;
        td_arena_init(&arena, memory, sizeof memory);
        if (bft_msg_decode(&m, &arena, change.cert.ptr, change.cert.len) != TD_OK)
            return false;
        const struct bft_attest_fields *f = &m.u.attest_cert.fields;
        store_chain_put_cert(l->db, NODE_CERT_ATTEST, f->height, change.cert);
        store_chain_put_cert(l->db, NODE_CERT_SET, f->epoch + 1u, change.members);
    }
    return true;
}

/* epoch 8 | members, as the shell writes it. */
static void put_previous_set(struct loading *l, uint64_t epoch)
{
    uint8_t bytes[8u + BFT_SET_BYTES_MAX];
    struct td_writer w;
    struct bft_set set;
    node_snapshot_set(l->check, epoch, &set);
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, epoch);
    const size_t len = bft_set_encode(bytes + w.len, BFT_SET_BYTES_MAX, &set);
    store_chain_put_item(l->db, NODE_ITEM_PREV_SET, td_bytes_of(bytes, w.len + len));
}

/* As pruning notes it. */
static void put_upgrade(struct loading *l, const struct node_snapshot_head *h)
{
    for (uint32_t v = 2; v <= EXEC_VERSION_MAX; v++) {
        uint8_t bytes[sizeof h->upgrade_ms[v]];
        struct td_writer w;
        td_writer_init(&w, bytes, sizeof bytes);
        td_put_u64(&w, h->upgrade_ms[v]);
        if (h->upgrade_ms[v] != 0)
            store_chain_put_cert(l->db, NODE_CERT_UPGRADE, v, td_bytes_of(bytes, w.len));
    }
}

static bool put_rest(struct loading *l)
{
    const struct node_snapshot_head *h = node_snapshot_head_of(l->check);
    uint8_t closed[NODE_CLOSED_BYTES_MAX];
    struct td_hash batch_hash;
    node_closed_hash(&batch_hash, &h->closed, &l->genesis->params, &h->cursor.inbox_acc);
    put_results(l, h, &batch_hash);
    /* Only now is the age of its origin known. */
    store_chain_drop_block(l->db, h->height);
    put_block(l, &h->headers[NODE_SNAPSHOT_RESULTS - 1u], &h->cursor.block_hash,
              node_snapshot_origin_ms(l->check));
    put_upgrade(l, h);
    (void)node_recent_window_take(h->block_hashes, &h->cursor, l->db); /* checked with the head */
    node_closed_encode(closed, &h->closed);
    store_chain_put_item(l->db, NODE_ITEM_CURSOR, h->cursor_bytes);
    store_chain_put_item(l->db, NODE_ITEM_CLOSED,
                         td_bytes_of(closed, node_closed_bytes(h->closed.version)));
    node_messages_put_first_batch(l->db, h->closed.number + 1u);
    const struct bft_header *top = &h->headers[h->header_count - 1u];
    store_chain_put_cert(l->db, NODE_CERT_ATTEST, top->height, h->proof);
    store_chain_put_cert(l->db, NODE_CERT_BATCH, h->height, h->batch_cert);
    node_era_mark_put(l->db, &(struct node_era_mark){.era = l->genesis->era.start.number});
    if (h->epoch_cert.len == 0)
        return true;
    const struct bft_epochs epochs = node_genesis_epochs(l->genesis);
    const uint64_t epoch = bft_epoch_of(epochs, h->height);
    store_chain_put_cert(l->db, NODE_CERT_ATTEST, bft_epoch_base(epochs, epoch), h->epoch_cert);
    put_previous_set(l, epoch - 1u);
    return put_epoch(l, h);
}

/* ---- the file, part by part */

static enum td_error take_part(struct loading *l, const struct node_snapshot_file *f, uint32_t part,
                               uint8_t *buffer)
{
    const struct node_snapshot_sink sink = {l, put_header, put_changes, put_leaves, put_code};
    size_t len = node_snapshot_file_bytes(f, part);
    char what[32];
    snprintf(what, sizeof what, "part %u", part);
    enum td_error err = node_snapshot_file_get(f, part, buffer);
    if (err != TD_OK)
        return fail(l->error, err, what, err == TD_E_NOTFOUND ? "missing" : "cannot be read");
    switch (node_snapshot_take(l->check, part, td_bytes_of(buffer, len), &sink)) {
    case NODE_SNAPSHOT_OK:
        return TD_OK;
    case NODE_SNAPSHOT_BAD:
    case NODE_SNAPSHOT_FALSE:
        return fail(l->error, TD_E_CORRUPT, what, node_snapshot_why(l->check));
    case NODE_SNAPSHOT_FAILED:
        break;
    }
    return l->error->text[0] != '\0'
               ? TD_E_IO
               : fail(l->error, TD_E_NOMEM, what, node_snapshot_why(l->check));
}

static enum td_error take_all(struct loading *l, const struct node_snapshot_file *f,
                              const struct node_snapshot_progress *progress)
{
    uint8_t *buffer = malloc(NODE_SNAPSHOT_PART_BYTES);
    l->build = node_state_build_new(l->db, l->error);
    enum td_error err = buffer == NULL || l->build == NULL ? TD_E_NOMEM : store_chain_begin(l->db);
    for (uint32_t part = 0; part < node_snapshot_parts(l->check) && err == TD_OK; part++) {
        err = take_part(l, f, part, buffer);
        if (err == TD_OK && progress != NULL &&
            !progress->tell(progress->ctx, part + 1u, node_snapshot_parts(l->check)))
            err = TD_E_BUSY;
    }
    free(buffer);
    const struct exec_cursor *cursor = &node_snapshot_head_of(l->check)->cursor;
    const struct exec_tree_head tree = {cursor->tree_root, cursor->leaf_count};
    if (err == TD_OK)
        err = node_state_build_end(l->build, cursor->number, &tree);
    if (err == TD_OK && l->off_build != NULL)
        err = node_state_build_end(l->off_build, cursor->number, &cursor->off_tree);
    else if (err == TD_OK && cursor->off_tree.leaf_count > 1u)
        store_chain_put_item(l->db, NODE_ITEM_OFF_REBUILD, td_bytes_of("", 1));
    node_state_build_free(l->off_build);
    node_state_build_free(l->build);
    if (err == TD_OK)
        err = put_rest(l) ? store_chain_commit(l->db, l->error) : TD_E_NOMEM;
    return err;
}

static bool names_of(const char *path, char loading[PATH_MAX], char loaded[PATH_MAX])
{
    return (size_t)snprintf(loading, PATH_MAX, "%s.loading", path) < PATH_MAX - 8u &&
           (size_t)snprintf(loaded, PATH_MAX, "%s.loaded", path) < PATH_MAX - 8u;
}

/* Closing brought the log into the database, or there still is one. */
static enum td_error rename_whole(const char *from, const char *to, struct store_error *error)
{
    char log[PATH_MAX + 8u];
    snprintf(log, sizeof log, "%s-wal", from);
    if (access(log, F_OK) == 0)
        return fail(error, TD_E_IO, from, "could not be closed");
    if (td_file_rename(from, to) != 0)
        return fail(error, TD_E_IO, to, strerror(errno));
    return TD_OK;
}

enum td_error node_snapshot_load(const char *file, const char *path,
                                 const struct node_genesis *genesis, const struct td_secp *secp,
                                 const struct node_snapshot_progress *progress, uint64_t *height,
                                 struct store_error *error)
{
    struct loading l = {.genesis = genesis, .error = error};
    const struct store_chain_options options = {
        .genesis = genesis->genesis_hash, .create = true, .normal = true};
    struct node_snapshot_file *f = NULL;
    struct store_error ignored;
    char loading[PATH_MAX], loaded[PATH_MAX];
    error->text[0] = '\0';
    if (!names_of(path, loading, loaded))
        return fail(error, TD_E_IO, path, "the path is too long");
    enum td_error err = node_snapshot_file_open(&f, file, NODE_SNAPSHOT_READ);
    if (err != TD_OK)
        return fail(error, err, file, err == TD_E_CORRUPT ? "no snapshot" : td_error_text(err));
    l.check = node_snapshot_check_new(genesis, secp);
    err = l.check == NULL ? TD_E_NOMEM : store_chain_remove(loading, error);
    if (err == TD_OK)
        err = store_chain_open(&l.db, loading, &options, error);
    bool ours = l.db != NULL;
    if (err == TD_OK)
        err = take_all(&l, f, progress);
    if (err == TD_OK)
        *height = node_snapshot_head_of(l.check)->height;
    store_chain_close(l.db);
    node_snapshot_check_free(l.check);
    node_snapshot_file_close(f);
    if (err == TD_OK)
        err = rename_whole(loading, loaded, error);
    if (err != TD_OK && ours && store_chain_remove(loading, &ignored) != TD_OK)
        ignored.text[0] = '\0'; /* the next attempt tries again */
    if (err != TD_OK && error->text[0] == '\0')
        (void)fail(error, err, file, td_error_text(err));
    return err;
}

enum td_error node_snapshot_adopt(const char *path, struct store_error *error)
{
    char loading[PATH_MAX], loaded[PATH_MAX];
    if (!names_of(path, loading, loaded))
        return TD_OK; /* then none was made */
    enum td_error err = store_chain_replace(path, loaded, error);
    if (err == TD_E_EXISTS) /* put there since: the operator's, and worth more */
        err = node_snapshot_forget(path, error);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_snapshot_successor(char *out, size_t cap, const char *path,
                                      struct store_error *error)
{
    char loading[PATH_MAX], loaded[PATH_MAX];
    const enum td_error err = names_of(path, loading, loaded)
                                  ? store_chain_may_replace(path, loaded, error)
                                  : TD_E_NOTFOUND;
    (void)snprintf(out, cap, "%s", err == TD_OK ? loaded : path);
    return err == TD_E_NOTFOUND || err == TD_E_EXISTS ? TD_OK : err;
}

enum td_error node_snapshot_forget(const char *path, struct store_error *error)
{
    char loading[PATH_MAX], loaded[PATH_MAX];
    if (!names_of(path, loading, loaded) || access(loaded, F_OK) != 0)
        return TD_OK;
    return store_chain_remove(loaded, error);
}
