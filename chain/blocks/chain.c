#define _GNU_SOURCE /* PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP */
#include "chain/blocks/chain.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "chain/batch/archive.h"
#include "chain/blocks/chain_internal.h"
#include "chain/blocks/lookahead.h"
#include "chain/blocks/recent.h"
#include "chain/state/callees.h"
#include "chain/state/view.h"
#include "storage/files.h"

#define KEPT_BYTES ((size_t)1 << 20) /* the ledger's own tree, which stays empty */
/* Address space for one block: whatever gas and native units can buy (executor/state.h: 144 bytes
 * for an undo record that costs 100 gas, with 2^27 native units in all) and the frames of one
 * transaction. */
#define WORK_BYTES ((size_t)4 << 30)
_Static_assert(WORK_BYTES >= EXEC_BLOCK_ARENA_BYTES, "no block of version 2 runs out of room");
/* The cursor and a block's header and record. */
#define ITEM_BYTES ((size_t)1 << 16)

const char NODE_REBUILD_UNFINISHED[] = "its rebuild from L1 is not finished.\nRun `tandem rebuild "
                                       "--from-l1` again, with the same options.";
/* With as many workers in the pool, the node has cores to spare. */
#define SPARE_THREADS 3u

static __attribute__((format(printf, 3, 4))) enum td_error
fail(struct store_error *error, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(error->text, sizeof error->text, format, args);
    va_end(args);
    return err;
}

/* ---- life */

static bool make_lock(pthread_rwlock_t *lock)
{
    pthread_rwlockattr_t attr;
    if (pthread_rwlockattr_init(&attr) != 0)
        return false;
    /* Many readers, one writer that must not wait for ever. */
    bool made =
        pthread_rwlockattr_setkind_np(&attr, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP) == 0 &&
        pthread_rwlock_init(lock, &attr) == 0;
    pthread_rwlockattr_destroy(&attr);
    return made;
}

static struct node_chain *make(const struct node_chain_options *options)
{
    const struct node_ledger_limits limits = {1, KEPT_BYTES, WORK_BYTES};
    struct node_chain *c = calloc(1, sizeof *c);
    if (c == NULL || !make_lock(&c->lock)) {
        free(c);
        return NULL;
    }
    c->known = node_key_cache_new(node_key_cache_capacity(options->mempool_txs));
    if (c->known == NULL) {
        pthread_rwlock_destroy(&c->lock);
        free(c);
        return NULL;
    }
    pthread_mutex_init(&c->admission, NULL);
    if (node_ledger_new(&c->ledger, &limits) != TD_OK || !node_past_init(&c->past) ||
        (options->keep_callees &&
         (c->ledger.callees = calloc(1, sizeof *c->ledger.callees)) == NULL)) {
        node_chain_close(c);
        return NULL;
    }
    c->genesis = options->genesis;
    c->pool = options->pool;
    c->ledger.params = options->genesis->params;
    c->recoverer = (struct exec_recoverer){c, node_chain_recovered};
    c->ledger.recoverer = &c->recoverer;
    c->lookahead = node_lookahead_new(c);
    if (c->lookahead == NULL) {
        node_chain_close(c);
        return NULL;
    }
    /* In parts a commitment costs more, which pays only where blocks follow each other at once, or
     * cores are idle. */
    const bool spare = c->pool != NULL && td_pool_threads(c->pool) >= SPARE_THREADS;
    if (c->genesis->block_interval_ms == 0 || spare)
        c->committer = node_committer_new(spare ? c->pool : NULL);
    if (c->committer != NULL)
        c->ledger.kzg = (struct exec_kzg){c->committer, node_committer_hash};
    return c;
}

void node_chain_close(struct node_chain *c)
{
    if (c == NULL)
        return;
    node_lookahead_free(c->lookahead); /* its thread uses the cache of keys */
    node_key_cache_free(c->known);
    node_committer_free(c->committer);
    node_pack_close(&c->pack);
    node_paranoid_free(c->paranoid);
    node_past_journal_close(&c->journal);
    node_past_free(&c->past);
    node_state_close(c->state);
    node_state_close(c->off_state);
    if (c->ledger.callees != NULL)
        free(c->ledger.callees->items);
    free(c->ledger.callees);
    node_ledger_free(&c->ledger);
    pthread_mutex_destroy(&c->admission);
    pthread_rwlock_destroy(&c->lock);
    free(c);
}

/* ---- opening */

/* The block the state is of must be in the database, and say of the state what the state says. */
static enum td_error check_block(const struct node_chain *c, struct store_chain_reader *reader,
                                 struct td_arena *arena, struct store_error *error)
{
    const struct exec_cursor *cursor = &c->ledger.cursor;
    struct store_chain_block block;
    struct node_record record;
    struct td_hash commitment;
    uint64_t final, executed;
    exec_cursor_commit(&commitment, cursor);
    enum td_error err = store_chain_heights(reader, &final, &executed);
    if (err != TD_OK)
        return fail(error, err, "chain database: %s", td_error_text(err));
    if (executed != cursor->number)
        return fail(error, TD_E_CORRUPT,
                    "the state is of block %llu, but block %llu is the last executed.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".",
                    (unsigned long long)cursor->number, (unsigned long long)executed);
    if (executed == 0)
        return td_hash_eq(&commitment, &c->genesis->state_commitment)
                   ? TD_OK
                   : fail(error, TD_E_CORRUPT, "the stored state is not genesis'.");
    err = store_chain_block(reader, executed, arena, &block);
    if (err == TD_OK)
        err = node_record_decode(&record, block.record);
    if (err != TD_OK)
        return fail(error, err, "block %llu: %s", (unsigned long long)executed, td_error_text(err));
    if (!td_hash_eq(&block.hash, &cursor->block_hash) ||
        !td_hash_eq(&record.core.result.state_commitment, &commitment))
        return fail(error, TD_E_CORRUPT,
                    "the stored state is not what block %llu left.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".",
                    (unsigned long long)executed);
    return TD_OK;
}

enum td_error node_chain_read_point(struct node_chain_point *out, struct store_chain_reader *reader)
{
    uint8_t memory[NODE_CURSOR_BYTES_MAX];
    struct td_arena arena;
    struct td_bytes row;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(reader, NODE_ITEM_CURSOR, &arena, &row);
    if (err != TD_OK)
        return err == TD_E_NOSPACE ? TD_E_CORRUPT : err;
    return node_cursor_decode(&out->cursor, &out->batch, row);
}

static enum td_error open_state(struct node_chain *c, const struct node_chain_options *options,
                                struct store_chain *writer, struct store_chain_reader *reader,
                                struct store_error *error)
{
    const struct node_state_options state = {.cache_bytes = options->cache_bytes,
                                             .history = options->keep_history,
                                             .disk = options->disk};
    struct node_chain_point at;
    enum td_error err = node_chain_read_point(&at, reader);
    if (err == TD_E_NOTFOUND && writer == NULL)
        return TD_E_CANCELLED;
    if (err == TD_E_NOTFOUND && (err = node_chain_first_state(c->genesis, writer, error)) == TD_OK)
        err = node_chain_read_point(&at, reader);
    if (err != TD_OK)
        return error->text[0] != '\0'
                   ? err
                   : fail(error, err, "chain database, the state's cursor: %s", td_error_text(err));
    const struct exec_tree_head head = {at.cursor.tree_root, at.cursor.leaf_count};
    err = node_state_open(&c->state, &state, reader, &head, error);
    if (err == TD_E_NOTFOUND && writer == NULL)
        return TD_E_CANCELLED;
    if (err == TD_E_NOTFOUND) {
        error->text[0] = '\0';
        err = node_chain_migrate(options, &at.cursor, writer, reader, error);
        if (err == TD_OK)
            err = node_state_open(&c->state, &state, reader, &head, error);
    }
    struct store_files files; /* the page log says itself what is wrong with it */
    if (err == TD_E_CORRUPT && store_chain_files(reader, &files) == TD_E_NOTFOUND)
        return fail(error, err,
                    "the stored state tree does not have the root of block %llu.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".",
                    (unsigned long long)at.cursor.number);
    if (err != TD_OK)
        return error->text[0] != '\0'
                   ? err
                   : fail(error, err, "the state cannot be converted: %s", td_error_text(err));
    c->reader = node_state_reader(c->state);
    c->tree = node_state_tree(c->state);
    c->ledger.reader = &c->reader;
    c->ledger.store = &c->tree;
    c->ledger.code_digest = node_state_code_digest;
    c->ledger.cursor = at.cursor;
    c->ledger.batch = at.batch;
    if (node_recent_load(c->ledger.recent, &at.cursor, &at.batch, reader) != TD_OK)
        return fail(error, TD_E_CORRUPT,
                    "chain database: recent block hashes or the open chunk cannot be read.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".");
    return TD_OK;
}

bool node_chain_lacks_off_tree(struct store_chain_reader *r)
{
    uint8_t byte;
    struct td_arena arena;
    struct td_bytes row;
    td_arena_init(&arena, &byte, sizeof byte);
    const enum td_error err = store_chain_item(r, NODE_ITEM_OFF_REBUILD, &arena, &row);
    return err == TD_OK || err == TD_E_NOSPACE;
}

bool node_chain_has_off_tree(const struct node_chain *c)
{
    return c->off_state != NULL;
}

static enum td_error open_off_state(struct node_chain *c, const struct node_chain_options *options,
                                    struct store_chain_reader *reader, struct store_error *error)
{
    const struct node_state_options state = {
        .cache_bytes = options->cache_bytes, .history = options->keep_history, .off = true};
    if (node_chain_lacks_off_tree(reader))
        return TD_OK;
    const enum td_error err =
        node_state_open(&c->off_state, &state, reader, &c->ledger.cursor.off_tree, error);
    if (err == TD_E_CORRUPT || err == TD_E_NOTFOUND)
        return fail(error, TD_E_CORRUPT,
                    "the stored off-chain tree does not have the root of block %llu.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".",
                    (unsigned long long)c->ledger.cursor.number);
    node_state_attach(c->state, c->off_state);
    c->off_tree = node_state_tree(c->off_state);
    c->ledger.off_store = &c->off_tree;
    return err;
}

/* History begins with the state as it is now, or goes. */
static enum td_error switch_history(struct node_chain *c, bool on, struct store_chain *writer,
                                    struct store_error *error)
{
    const struct exec_cursor *cursor = &c->ledger.cursor;
    uint8_t from[sizeof(uint64_t)], point[NODE_CURSOR_BYTES_MAX];
    struct td_writer w;
    if (writer == NULL)
        return TD_OK;
    const enum td_error err = store_chain_begin(writer);
    if (err != TD_OK)
        return fail(error, err, "chain database: %s", td_error_text(err));
    td_writer_init(&w, from, sizeof from);
    store_chain_drop_history(writer);
    if (on) {
        td_put_u64(&w, cursor->number);
        node_cursor_encode(point, cursor, &c->ledger.batch);
        store_chain_put_point(writer, cursor->number,
                              td_bytes_of(point, node_cursor_bytes(exec_cursor_version(cursor))));
    }
    store_chain_put_item(writer, NODE_ITEM_HISTORY, td_bytes_of(from, w.len));
    c->history_from = on ? cursor->number : UINT64_MAX;
    return store_chain_commit(writer, error);
}

/* One block without history would make all before it useless, so nobody stops it by accident. */
static enum td_error open_history(struct node_chain *c, const struct node_chain_options *options,
                                  struct store_chain *writer, struct store_chain_reader *reader,
                                  struct td_arena *arena, struct store_error *error)
{
    struct td_bytes row;
    struct td_reader r;
    c->history_from = UINT64_MAX;
    const enum td_error err = store_chain_item(reader, NODE_ITEM_HISTORY, arena, &row);
    if (err == TD_E_NOTFOUND)
        return options->keep_history ? switch_history(c, true, writer, error) : TD_OK;
    if (err != TD_OK)
        return fail(error, err, "chain database, state history: %s", td_error_text(err));
    td_reader_init(&r, row.ptr, row.len);
    c->history_from = td_get_u64(&r);
    if (options->keep_history)
        return TD_OK;
    if (options->drop_history)
        return switch_history(c, false, writer, error);
    return fail(error, TD_E_RANGE,
                "it is an archive since block %llu.\nSet storage.archive = true, or delete its "
                "state history by starting once with --storage.drop_archive=true.",
                (unsigned long long)c->history_from);
}

static enum td_error open_pack(struct node_chain *c, const struct node_chain_options *options,
                               struct store_chain_reader *reader, struct store_error *error)
{
    c->pack = (struct node_pack){.dir = c->archive, .collects = options->archive_packs};
    const enum td_error err = node_pack_load(&c->pack, &c->ledger.cursor, reader);
    if (err == TD_E_IO)
        return fail(error, err, "the newest blocks' data cannot be read or written in %.130s",
                    options->archive);
    return err == TD_OK ? TD_OK
                        : fail(error, err,
                               "chain database, the newest blocks' data for L1: %s.\n"
                               "See docs/operate/troubleshooting.md, \"Damaged database\".",
                               td_error_text(err));
}

static enum td_error verify_trees(struct store_chain_reader *r, struct store_error *error)
{
    struct node_chain_point at;
    enum td_error err = store_chain_read_begin(r);
    if (err != TD_OK)
        return fail(error, err, "chain database: %s", td_error_text(err));
    err = node_chain_read_point(&at, r);
    if (err == TD_OK) {
        const struct exec_tree_head head = {at.cursor.tree_root, at.cursor.leaf_count};
        err = node_state_verify(r, &head, error);
    } else {
        (void)fail(error, err, "chain database, the state's cursor: %s", td_error_text(err));
    }
    if (err == TD_OK && at.cursor.off_tree.leaf_count > 1u && !node_chain_lacks_off_tree(r)) {
        store_chain_reader_select(r, true);
        err = node_state_verify(r, &at.cursor.off_tree, error);
        err = err == TD_E_NOTFOUND ? TD_E_CORRUPT : err;
        store_chain_reader_select(r, false);
    }
    store_chain_read_end(r);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_chain_verify(struct store_chain_reader *r, struct store_error *error)
{
    enum td_error err = TD_E_BUSY;
    while (err == TD_E_BUSY) /* a running node has just deleted a file of the page log */
        err = verify_trees(r, error);
    return err;
}

/* A converted database stops indexing in rows with the next block.  On a full disk that waits for
 * the next start. */
static enum td_error open_lookup(struct node_chain *c, struct store_chain *writer,
                                 struct store_chain_reader *reader, struct store_error *error)
{
    struct store_files files;
    enum td_error err = node_lookup_mark_get(&c->lookup, reader);
    if (err != TD_OK)
        return fail(error, err,
                    "chain database, the mark of the lookup index: %s.\n"
                    "See docs/operate/troubleshooting.md, \"Damaged database\".",
                    td_error_text(err));
    if (writer == NULL || c->lookup.first != 0 || store_chain_files(reader, &files) != TD_OK)
        return TD_OK;
    err = node_lookup_mark_put(&c->lookup, writer, c->ledger.cursor.number + 1u, error);
    if (err == TD_OK || !store_chain_full(writer))
        return err;
    c->lookup.first = 0;
    error->text[0] = '\0';
    return TD_OK;
}

/* `writer` NULL, and `in_use`: see node_chain_check. */
static enum td_error open_chain(struct node_chain **out, const struct node_chain_options *options,
                                struct store_chain *writer, struct store_chain_reader *reader,
                                bool in_use, struct store_error *error)
{
    struct td_arena arena = {.base = NULL};
    *out = NULL;
    struct node_chain *c = make(options);
    if (c == NULL)
        return fail(error, TD_E_NOMEM, "no memory or address space to execute blocks in");
    error->text[0] = '\0';
    enum td_error err = TD_OK;
    if (options->paranoid)
        err = node_paranoid_new(&c->paranoid, options->guest, error);
    c->archive = writer != NULL ? options->archive : NULL;
    c->runs = options->paranoid || (options->archive != NULL && options->archive_runs);
    c->ledger.hints = c->runs;
    if (err == TD_OK && c->archive != NULL && node_archive_open(c->archive) != TD_OK)
        err = fail(error, TD_E_IO, "cannot make the folder %.150s, from which L1 is served",
                   c->archive);
    if (err == TD_OK && td_mem_arena_new(&arena, ITEM_BYTES) != TD_OK)
        err = fail(error, TD_E_NOMEM, "no memory to open the chain with");
    struct td_bytes unfinished;
    if (err == TD_OK && store_chain_item(reader, NODE_ITEM_REBUILD, &arena, &unfinished) == TD_OK)
        err = fail(error, TD_E_BUSY, "%s", NODE_REBUILD_UNFINISHED);
    if (err == TD_OK && !in_use)
        err = open_state(c, options, writer, reader, error);
    if (err == TD_OK && !in_use)
        err = open_off_state(c, options, reader, error);
    if (err == TD_OK && !in_use)
        err = check_block(c, reader, &arena, error);
    if (err == TD_OK)
        err = open_history(c, options, writer, reader, &arena, error);
    if (err == TD_OK && options->archive != NULL && !in_use)
        err = open_pack(c, options, reader, error);
    if (err == TD_OK)
        err = open_lookup(c, writer, reader, error);
    td_mem_arena_free(&arena);
    if (err != TD_OK) {
        node_chain_close(c);
        return err;
    }
    atomic_store(&c->executed, c->ledger.cursor.number);
    *out = c;
    return TD_OK;
}

enum td_error node_chain_open(struct node_chain **out, const struct node_chain_options *options,
                              struct store_chain *writer, struct store_chain_reader *reader,
                              struct store_error *error)
{
    return open_chain(out, options, writer, reader, false, error);
}

enum td_error node_chain_check(const struct node_chain_options *options,
                               struct store_chain_reader *reader, bool in_use,
                               struct store_error *error)
{
    struct node_chain *c;
    const enum td_error err = open_chain(&c, options, NULL, reader, in_use, error);
    node_chain_close(c);
    return err;
}

/* ---- the state */

void node_chain_lock(struct node_chain *c)
{
    pthread_rwlock_rdlock(&c->lock);
}

void node_chain_unlock(struct node_chain *c)
{
    pthread_rwlock_unlock(&c->lock);
}

const struct exec_cursor *node_chain_cursor(const struct node_chain *c)
{
    return &c->ledger.cursor;
}

uint64_t node_chain_executed(const struct node_chain *c)
{
    return atomic_load_explicit(&c->executed, memory_order_acquire);
}

const char *node_chain_why(const struct node_chain *c)
{
    return c->why;
}
