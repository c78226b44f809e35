#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "chain/blocks/lookup_mark.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "base/host/secret.h"
#include "chain/blocks/chain_internal.h"

#define MARK_BYTES 24u
/* Address space for the largest receipts and their decoded form. */
#define ARENA_BYTES (8u * (size_t)STORE_CHAIN_BYTES_MAX)
/* Rows are sorted 48 MiB at a time, so that neighbours share the write of their page. */
#define SORTED_ROWS ((size_t)1 << 20)
#define COMMIT_ROWS ((size_t)1 << 15)
#define PLACE_LOG UINT32_MAX
/* Disk space for a row of `txs` and of `logs`, with its index and the unused part of its pages. */
#define TX_ROW_BYTES 120u
#define LOG_ROW_BYTES 56u

enum td_error node_lookup_mark_get(struct node_lookup_mark *out, struct store_chain_reader *r)
{
    uint8_t memory[MARK_BYTES];
    struct td_arena arena;
    struct td_bytes row;
    struct td_reader in;
    *out = (struct node_lookup_mark){.first = 0};
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(r, NODE_ITEM_LOOKUP, &arena, &row);
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    if (err != TD_OK || row.len != MARK_BYTES)
        return err == TD_E_IO ? err : TD_E_CORRUPT;
    td_reader_init(&in, row.ptr, row.len);
    out->first = td_get_u64(&in);
    memcpy(out->salt, row.ptr + sizeof out->first, sizeof out->salt);
    return out->first > 0 ? TD_OK : TD_E_CORRUPT;
}

/* A writer that cannot begin is dead, and its commit says why. */
static enum td_error commit_mark(struct store_chain *writer, struct td_bytes mark,
                                 struct store_error *error)
{
    if (store_chain_begin(writer) == TD_OK)
        store_chain_put_item(writer, NODE_ITEM_LOOKUP, mark);
    return store_chain_commit(writer, error);
}

enum td_error node_lookup_mark_put(struct node_lookup_mark *out, struct store_chain *writer,
                                   uint64_t first, struct store_error *error)
{
    uint8_t bytes[MARK_BYTES];
    struct td_writer w;
    out->first = first;
    td_secret_random(out->salt, sizeof out->salt);
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, first);
    td_put_bytes(&w, out->salt, sizeof out->salt);
    return commit_mark(writer, td_bytes_of(bytes, sizeof bytes), error);
}

const struct node_lookup_mark *node_chain_lookup_mark(const struct node_chain *c)
{
    return &c->lookup;
}

enum td_error node_lookup_receipts(const struct node_receipt **out, uint32_t *count,
                                   struct store_chain_reader *r, uint64_t height,
                                   struct td_arena *arena)
{
    struct td_bytes bytes;
    *out = NULL;
    *count = 0;
    const enum td_error err = store_chain_receipts(r, height, arena, &bytes);
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    return err != TD_OK || bytes.len == 0 ? err : node_receipts_decode(out, count, bytes, arena);
}

/* ---- back to rows */

struct row {
    struct td_hash key; /* a transaction's hash, or a log's key in big-endian order */
    uint64_t height;
    uint32_t place; /* or PLACE_LOG */
};

struct restoring {
    struct store_chain *writer; /* NULL: only their bytes are counted */
    struct row *rows;           /* [SORTED_ROWS] */
    size_t count;
    uint64_t bytes;
    enum td_error err; /* of the first commit that failed */
    struct store_error *error;
};

static int by_key(const void *a, const void *b)
{
    const struct row *x = a, *y = b;
    const int order = memcmp(x->key.b, y->key.b, TD_HASH_BYTES);
    return order != 0 ? order : (x->height > y->height) - (x->height < y->height);
}

static void put_row(struct store_chain *writer, const struct row *row)
{
    struct td_reader key;
    td_reader_init(&key, row->key.b, TD_HASH_BYTES);
    if (row->place == PLACE_LOG)
        store_chain_put_log(writer, td_get_u64(&key), row->height);
    else
        store_chain_put_tx(writer, &row->key, row->height, row->place);
}

static void put_rows(struct restoring *s)
{
    qsort(s->rows, s->count, sizeof *s->rows, by_key);
    for (size_t i = 0; i < s->count && s->err == TD_OK;) {
        const size_t end = s->count - i < COMMIT_ROWS ? s->count : i + COMMIT_ROWS;
        for (const bool open = store_chain_begin(s->writer) == TD_OK; open && i < end; i++)
            if (i == 0 || by_key(&s->rows[i - 1u], &s->rows[i]) != 0)
                put_row(s->writer, &s->rows[i]);
        s->err = store_chain_commit(s->writer, s->error);
    }
    s->count = 0;
}

static void add_row(struct restoring *s, const struct row *row)
{
    s->bytes += row->place == PLACE_LOG ? LOG_ROW_BYTES : TX_ROW_BYTES;
    if (s->writer == NULL)
        return;
    s->rows[s->count++] = *row;
    if (s->count == SORTED_ROWS)
        put_rows(s);
}

static void add_receipt(struct restoring *s, const struct node_receipt *r, uint64_t height)
{
    add_row(s, &(struct row){r->hash, height, r->tx_index});
    for (uint32_t n = 0; n < r->log_count; n++) {
        for (uint32_t i = 0; i <= r->logs[n].topic_count; i++) {
            struct row row = {.height = height, .place = PLACE_LOG};
            struct td_writer key;
            td_writer_init(&key, row.key.b, TD_HASH_BYTES);
            td_put_u64(&key, node_log_key(node_log_name(&r->logs[n], i)));
            add_row(s, &row);
        }
    }
}

/* Returns an error of reading, with its block in *height; one of writing is in s->err. */
static enum td_error add_blocks(struct restoring *s, uint64_t *height,
                                struct store_chain_reader *reader, struct td_arena *arena)
{
    uint64_t oldest, final, executed = 0;
    enum td_error err = store_chain_oldest(reader, &oldest);
    if (err == TD_OK)
        err = store_chain_heights(reader, &final, &executed);
    if (err != TD_OK)
        return err;
    for (*height = *height > oldest ? *height : oldest; *height <= executed; ++*height) {
        const struct node_receipt *receipts;
        uint32_t count;
        td_arena_reset(arena);
        err = node_lookup_receipts(&receipts, &count, reader, *height, arena);
        if (err != TD_OK || s->err != TD_OK)
            return err;
        for (uint32_t i = 0; i < count; i++)
            add_receipt(s, &receipts[i], *height);
    }
    put_rows(s);
    return TD_OK;
}

static enum td_error restore(struct restoring *s, struct store_chain_reader *reader)
{
    struct td_arena arena = {.base = NULL};
    struct node_lookup_mark mark;
    enum td_error err = node_lookup_mark_get(&mark, reader);
    uint64_t height = mark.first;
    if (err == TD_OK && mark.first == 0)
        return TD_OK;
    if (err == TD_OK) {
        s->rows = malloc(SORTED_ROWS * sizeof *s->rows);
        err = s->rows == NULL ? TD_E_NOMEM : td_mem_arena_new(&arena, ARENA_BYTES);
    }
    if (err == TD_OK)
        err = add_blocks(s, &height, reader, &arena);
    free(s->rows);
    td_mem_arena_free(&arena);
    if (s->err != TD_OK)
        return s->err;
    if (err == TD_OK)
        return s->writer == NULL ? TD_OK : commit_mark(s->writer, td_bytes_of(NULL, 0), s->error);
    (void)snprintf(s->error->text, sizeof s->error->text,
                   "the index of transactions cannot be written back at block %" PRIu64
                   ": %s.\nSee docs/operate/troubleshooting.md, \"Damaged database\".",
                   height, td_error_text(err));
    return err;
}

enum td_error node_lookup_missing_bytes(uint64_t *out, struct store_chain_reader *reader,
                                        struct store_error *error)
{
    struct restoring s = {.error = error};
    const enum td_error err = restore(&s, reader);
    *out = s.bytes;
    return err;
}

enum td_error node_lookup_restore_rows(struct store_chain *writer,
                                       struct store_chain_reader *reader, struct store_error *error)
{
    return restore(&(struct restoring){.writer = writer, .error = error}, reader);
}
