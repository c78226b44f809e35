#include "chain/blocks/recent.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/versions.h"
#include "chain/blocks/chunks.h"
#include "chain/blocks/messages.h"

#define HASH_ROW_BYTES (8u + TD_HASH_BYTES + 4u * TD_P2_DIGEST)
#define PAGE_BYTES 1024u

struct chunk_row {
    struct td_hash hash;
    struct td_bytes bytes; /* malloc'ed */
};

struct pages {
    uint32_t first;
    struct td_bytes bytes; /* malloc'ed */
};

struct node_recent_rows {
    struct exec_recent_hash hash; /* next 0: a block of version 1, which leaves nothing */
    struct pages on, off;
    struct td_bytes messages; /* malloc'ed */
    uint32_t chunk_count;
    struct chunk_row chunks[];
};

/* ---- block hashes */

static void put_hash(struct store_chain *writer, const struct exec_recent_hash *entry)
{
    const uint64_t number = entry->next - 1u;
    uint8_t row[HASH_ROW_BYTES];
    struct td_writer w;
    td_writer_init(&w, row, sizeof row);
    td_put_u64(&w, number);
    td_put_hash(&w, &entry->hash);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        td_put_u32(&w, entry->before.e[i].v);
    store_chain_put_cert(writer, NODE_CERT_BLOCK_HASH, number % EXEC_RECENT_HASHES,
                         td_bytes_of(row, sizeof row));
}

static enum td_error load_hash(struct exec_recent_hash *out, struct store_chain_reader *r,
                               uint64_t number)
{
    _Alignas(16) uint8_t memory[2u * HASH_ROW_BYTES];
    struct td_arena arena;
    struct td_bytes row;
    struct td_reader in;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err =
        store_chain_cert(r, NODE_CERT_BLOCK_HASH, number % EXEC_RECENT_HASHES, &arena, &row);
    if (err != TD_OK)
        return err == TD_E_NOSPACE ? TD_E_CORRUPT : err;
    td_reader_init(&in, row.ptr, row.len);
    out->next = td_get_u64(&in) + 1u;
    td_get_hash(&in, &out->hash);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        out->before.e[i].v = td_get_u32(&in);
    if (td_reader_finish(&in) != TD_OK)
        return TD_E_CORRUPT;
    return out->next == number + 1u ? TD_OK : TD_E_NOTFOUND;
}

static uint64_t window_count(const struct exec_cursor *cursor)
{
    const uint64_t all = td_protocol_has_history(exec_cursor_version(cursor))
                             ? cursor->number - cursor->history.from
                             : 0;
    return all < EXEC_HISTORY_WINDOW ? all : EXEC_HISTORY_WINDOW;
}

size_t node_recent_window_bytes(const struct exec_cursor *cursor)
{
    const size_t count = (size_t)window_count(cursor);
    return count == 0 ? 0 : sizeof(struct td_p2_digest) + count * TD_HASH_BYTES;
}

enum td_error node_recent_window_read(uint8_t *out, const struct exec_cursor *cursor,
                                      struct store_chain_reader *r)
{
    struct td_writer w;
    td_writer_init(&w, out, node_recent_window_bytes(cursor));
    for (uint64_t number = cursor->number - window_count(cursor); number < cursor->number;
         number++) {
        struct exec_recent_hash entry;
        const enum td_error err = load_hash(&entry, r, number);
        if (err != TD_OK)
            return err;
        for (uint32_t i = 0; w.len < sizeof entry.before; i++)
            td_put_u32(&w, entry.before.e[i].v);
        td_put_hash(&w, &entry.hash);
    }
    return TD_OK;
}

bool node_recent_window_take(struct td_bytes window, const struct exec_cursor *cursor,
                             struct store_chain *writer)
{
    struct exec_recent_hash entry = {.next = cursor->number - window_count(cursor)};
    struct td_reader r;
    if (window.len == 0 || window.len != node_recent_window_bytes(cursor))
        return window.len == node_recent_window_bytes(cursor);
    td_reader_init(&r, window.ptr, window.len);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        entry.before.e[i].v = td_get_u32(&r);
        if (entry.before.e[i].v >= TD_KB_P)
            return false;
    }
    while (entry.next++ < cursor->number) {
        td_get_hash(&r, &entry.hash);
        if (writer != NULL)
            put_hash(writer, &entry);
        exec_history_add(&entry.before, &entry.hash);
    }
    return td_p2_digest_eq(&entry.before, &cursor->history.root);
}

/* ---- a block's rows */

/* The pages of the open chunk that the block wrote to. */
static bool copy_pages(struct pages *out, const uint8_t *chunk, const struct exec_stream *after,
                       struct td_bytes data)
{
    const struct td_bytes added = exec_stream_appended(after, data);
    if (added.len == 0)
        return true;
    const size_t at = after->chunk_bytes - added.len, old = at % PAGE_BYTES;
    uint8_t *bytes = malloc(old + added.len);
    if (bytes == NULL)
        return false;
    memcpy(bytes, chunk + at - old, old);
    memcpy(bytes + old, added.ptr, added.len);
    out->first = (uint32_t)(at / PAGE_BYTES);
    out->bytes = td_bytes_of(bytes, old + added.len);
    return true;
}

static bool copy_chunks(struct node_recent_rows *rows, const struct exec_result *result)
{
    for (uint32_t i = 0; i < result->chunk_count; i++) {
        const struct exec_chunk *chunk = &result->chunks[i];
        const size_t len = NODE_CHUNK_HEAD_BYTES + chunk->bytes.len;
        uint8_t *bytes = malloc(len);
        if (bytes == NULL)
            return false;
        node_chunk_encode(bytes, chunk);
        rows->chunks[rows->chunk_count++] =
            (struct chunk_row){chunk->record.hash, td_bytes_of(bytes, len)};
    }
    return true;
}

static bool copy_messages(struct node_recent_rows *rows, const struct node_ledger *l)
{
    const struct exec_tx_result *txs = l->result.txs;
    size_t len = 8;
    bool refunded = false;
    for (uint32_t i = 0; i < l->block.payload_count; i++) {
        refunded |= txs[i].refunded;
        for (uint32_t k = 0; k < txs[i].receipt.message_count; k++)
            len += NODE_MESSAGE_HEAD_BYTES + txs[i].receipt.messages[k].payload.len;
    }
    if (!refunded)
        return true;
    uint8_t *bytes = malloc(len);
    struct td_writer w;
    if (bytes == NULL)
        return false;
    td_writer_init(&w, bytes, len);
    td_put_u64(&w, l->batch.number);
    for (uint32_t i = 0; i < l->block.payload_count; i++)
        for (uint32_t k = 0; k < txs[i].receipt.message_count; k++)
            node_message_put(&w,
                             &(struct node_message){txs[i].hash, i, txs[i].receipt.messages[k]});
    rows->messages = td_bytes_of(bytes, len);
    return true;
}

struct node_recent_rows *node_recent_rows_new(const struct node_ledger *l)
{
    struct node_recent_rows *rows =
        calloc(1, sizeof *rows + l->result.chunk_count * sizeof rows->chunks[0]);
    if (rows == NULL || !td_protocol_has_history(exec_cursor_version(&l->next_cursor)))
        return rows;
    rows->hash = exec_recent_added(&l->cursor, &l->result);
    if (copy_pages(&rows->on, l->recent->chunk, &l->next_batch.on, l->result.data_on) &&
        copy_pages(&rows->off, l->recent->off_chunk, &l->next_batch.off, l->result.data_off) &&
        copy_chunks(rows, &l->result) && copy_messages(rows, l))
        return rows;
    node_recent_rows_free(rows);
    return NULL;
}

static void put_pages(struct store_chain *writer, enum node_cert kind, const struct pages *p)
{
    for (size_t at = 0; at < p->bytes.len; at += PAGE_BYTES) {
        const size_t left = p->bytes.len - at;
        store_chain_put_cert(writer, kind, p->first + at / PAGE_BYTES,
                             td_bytes_of(p->bytes.ptr + at, left < PAGE_BYTES ? left : PAGE_BYTES));
    }
}

void node_recent_rows_put(const struct node_recent_rows *rows, struct store_chain *writer)
{
    if (rows == NULL || rows->hash.next == 0)
        return;
    put_hash(writer, &rows->hash);
    put_pages(writer, NODE_CERT_OPEN_CHUNK, &rows->on);
    put_pages(writer, NODE_CERT_OPEN_OFF_CHUNK, &rows->off);
    for (uint32_t i = 0; i < rows->chunk_count; i++)
        node_chunk_put_row(writer, &rows->chunks[i].hash, rows->chunks[i].bytes);
    if (rows->messages.len > 0) /* `next` of the parent's hash is this block's height */
        store_chain_put_cert(writer, NODE_CERT_MESSAGES, rows->hash.next, rows->messages);
}

void node_recent_rows_free(struct node_recent_rows *rows)
{
    if (rows == NULL)
        return;
    for (uint32_t i = 0; i < rows->chunk_count; i++)
        free((void *)rows->chunks[i].bytes.ptr);
    free((void *)rows->on.bytes.ptr);
    free((void *)rows->off.bytes.ptr);
    free((void *)rows->messages.ptr);
    free(rows);
}

/* ---- loading */

static enum td_error load_chunk(uint8_t *out, enum node_cert kind, uint32_t bytes,
                                struct store_chain_reader *r)
{
    _Alignas(16) uint8_t memory[2u * PAGE_BYTES];
    for (uint32_t at = 0; at < bytes; at += PAGE_BYTES) {
        struct td_arena arena;
        struct td_bytes page;
        td_arena_init(&arena, memory, sizeof memory);
        const enum td_error err = store_chain_cert(r, kind, at / PAGE_BYTES, &arena, &page);
        if (err != TD_OK)
            return err == TD_E_IO ? err : TD_E_CORRUPT;
        if (page.len != (bytes - at < PAGE_BYTES ? bytes - at : PAGE_BYTES))
            return TD_E_CORRUPT;
        memcpy(out + at, page.ptr, page.len);
    }
    return TD_OK;
}

enum td_error node_recent_load(struct exec_recent *out, const struct exec_cursor *cursor,
                               const struct exec_batch *batch, struct store_chain_reader *r)
{
    if (!td_protocol_has_history(exec_cursor_version(cursor)))
        return TD_OK;
    const uint64_t most = cursor->number - cursor->history.tree_end;
    for (uint64_t back = 1; back <= most && back <= EXEC_RECENT_HASHES; back++) {
        struct exec_recent_hash entry;
        const enum td_error err = load_hash(&entry, r, cursor->number - back);
        if (err == TD_E_NOTFOUND)
            break;
        if (err != TD_OK)
            return err;
        exec_recent_put(out, &entry);
    }
    const enum td_error err =
        load_chunk(out->chunk, NODE_CERT_OPEN_CHUNK, batch->on.chunk_bytes, r);
    return err == TD_OK
               ? load_chunk(out->off_chunk, NODE_CERT_OPEN_OFF_CHUNK, batch->off.chunk_bytes, r)
               : err;
}
