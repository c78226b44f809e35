#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "chain/blocks/pack.h"

#include <stdlib.h>
#include <string.h>

#include "chain/blocks/chain_internal.h"

/* From here on, writing a block twice costs more than the syncs of a file. */
#define BLOCK_BYTES_MAX ((size_t)128 << 10)
/* Written in about the gap between two blocks. */
#define FULL_BYTES ((size_t)1 << 20)
#define ROW_HEAD_BYTES (8u + TD_HASH_BYTES)
#define ROW_BYTES_MAX (ROW_HEAD_BYTES + BLOCK_BYTES_MAX)

static size_t bytes_of(const struct node_archive_pack *open)
{
    return open->count == 0 ? 0 : open->ends[open->count - 1u];
}

static bool is_full(const struct node_archive_pack *open)
{
    return open->count > 0 && (bytes_of(open) >= FULL_BYTES ||
                               (open->first + open->count - 1u) % NODE_ARCHIVE_PACK_BLOCKS == 0);
}

/* Room for the next block, of at most BLOCK_BYTES_MAX, in a pack that is not full; NULL: no memory.
 */
static uint8_t *append(struct node_archive_pack *open, uint64_t height, size_t len)
{
    const size_t start = bytes_of(open);
    if (open->bytes == NULL && (open->bytes = malloc(FULL_BYTES + BLOCK_BYTES_MAX)) == NULL)
        return NULL;
    if (open->count == 0)
        open->first = height;
    open->ends[open->count++] = (uint32_t)(start + len);
    return open->bytes + start;
}

static enum td_error write_open(struct node_pack *p)
{
    const enum td_error err = p->open.count == 0 ? TD_OK : node_archive_put_pack(p->dir, &p->open);
    if (err == TD_OK)
        p->open.count = 0;
    return err;
}

enum td_error node_pack_write_full(struct node_pack *p)
{
    return is_full(&p->open) ? write_open(p) : TD_OK;
}

static enum td_error add_row(const struct node_pack *p, struct node_executed *executed,
                             struct td_bytes block)
{
    const size_t len = ROW_HEAD_BYTES + block.len;
    uint8_t *row = node_changes_add_cert(executed->changes, NODE_CERT_OPEN_PACK,
                                         executed->height % NODE_ARCHIVE_PACK_BLOCKS, len);
    struct td_writer w;
    if (row == NULL)
        return TD_E_NOMEM;
    td_writer_init(&w, row, len);
    td_put_u64(&w, p->open.first);
    td_put_hash(&w, &executed->core.result.block_hash);
    td_put_bytes(&w, block.ptr, block.len);
    executed->pack_full = is_full(&p->open);
    return TD_OK;
}

enum td_error node_pack_add(struct node_pack *p, struct node_executed *executed,
                            const struct node_archive_block *block, bool ends_batch)
{
    const size_t len = NODE_ARCHIVE_BLOCK_HEAD_BYTES + block->run.len + block->data.len;
    const bool alone = !p->collects || len > BLOCK_BYTES_MAX;
    const enum td_error err = alone ? write_open(p) : node_pack_write_full(p);
    if (err != TD_OK)
        return err;
    if (alone)
        return node_archive_put_block(p->dir, executed->height, block);
    uint8_t *room = append(&p->open, executed->height, len);
    struct td_writer w;
    if (room == NULL)
        return TD_E_NOMEM;
    td_writer_init(&w, room, len);
    node_archive_block_put_head(&w, block);
    td_put_bytes(&w, block->run.ptr, block->run.len);
    td_put_bytes(&w, block->data.ptr, block->data.len);
    return ends_batch ? write_open(p) : add_row(p, executed, td_bytes_of(room, len));
}

/* ---- after a restart */

struct row {
    uint64_t first;
    struct td_hash hash;
    struct td_bytes block; /* in the arena, until the next row is read */
};

static enum td_error read_row(struct row *out, struct store_chain_reader *reader, uint64_t height,
                              struct td_arena *arena)
{
    struct td_bytes bytes;
    struct td_reader r;
    td_arena_reset(arena);
    const enum td_error err = store_chain_cert(reader, NODE_CERT_OPEN_PACK,
                                               height % NODE_ARCHIVE_PACK_BLOCKS, arena, &bytes);
    if (err != TD_OK)
        return err == TD_E_NOSPACE ? TD_E_CORRUPT : err;
    if (bytes.len <= ROW_HEAD_BYTES || bytes.len > ROW_BYTES_MAX)
        return TD_E_CORRUPT;
    td_reader_init(&r, bytes.ptr, bytes.len);
    out->first = td_get_u64(&r);
    td_get_hash(&r, &out->hash);
    out->block = td_get_view(&r, bytes.len - ROW_HEAD_BYTES);
    return TD_OK;
}

static enum td_error load_rows(struct node_pack *p, const struct exec_cursor *cursor,
                               struct store_chain_reader *reader, struct td_arena *arena)
{
    struct row row;
    enum td_error err = read_row(&row, reader, cursor->number, arena);
    /* Without a row of its own, the block is in a file. */
    if (err == TD_E_NOTFOUND || (err == TD_OK && !td_hash_eq(&row.hash, &cursor->block_hash)))
        return TD_OK;
    if (err != TD_OK)
        return err;
    for (uint64_t first = row.first, height = first; height <= cursor->number; height++) {
        err = read_row(&row, reader, height, arena);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? TD_E_CORRUPT : err;
        if (row.first != first || is_full(&p->open))
            return TD_E_CORRUPT;
        uint8_t *room = append(&p->open, height, row.block.len);
        if (room == NULL)
            return TD_E_NOMEM;
        TD_ASSERT(row.block.ptr != NULL);
        memcpy(room, row.block.ptr, row.block.len);
    }
    return TD_OK;
}

enum td_error node_pack_load(struct node_pack *p, const struct exec_cursor *cursor,
                             struct store_chain_reader *reader)
{
    /* Files come first: the database may be another node's backup, without rows or witnesses. */
    const enum td_error in_file =
        p->dir == NULL ? TD_E_NOTFOUND : node_archive_split(p->dir, cursor->number);
    if (in_file != TD_E_NOTFOUND && in_file != TD_E_CORRUPT)
        return in_file;
    const size_t size = 2u * ROW_BYTES_MAX;
    void *memory = malloc(size);
    struct td_arena arena;
    if (memory == NULL)
        return TD_E_NOMEM;
    td_arena_init(&arena, memory, size);
    const enum td_error err = load_rows(p, cursor, reader, &arena);
    free(memory);
    if (err != TD_OK || p->dir == NULL)
        p->open.count = 0;
    return err;
}

void node_pack_close(struct node_pack *p)
{
    (void)write_open(p); /* the rows remain */
    free(p->open.bytes);
    p->open = (struct node_archive_pack){.count = 0};
}
