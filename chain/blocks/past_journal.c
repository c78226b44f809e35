/* The past on disk: a record for each executed block, in PATH and before that in PATH.1.
 *
 *     length 4 | the block's hash 32 | accounts 4 | slots 4 | cursor before it
 *              | each account: address 20, value | each slot: address 20, slot 32, value 32
 *              | td_checksum of all after the length 8
 *
 * Big-endian; rows as in record.h.  A record is written before the database has its block, and
 * never synced: it outlives the process, but perhaps not a power cut.  A block that is executed
 * again has a second record.  Only records that lead, hash by hash, to the database's block are
 * used. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/host/checksum.h"
#include "base/host/file.h"
#include "chain/blocks/chain_internal.h"

#define PATH_BYTES 4096u
#define HEAD_BYTES (4u + TD_HASH_BYTES + 4u + 4u)
#define ACCOUNT_BYTES (TD_ADDR_BYTES + NODE_ACCOUNT_BYTES)
#define SLOT_BYTES (TD_ADDR_BYTES + 32u + 32u)
#define SUM_BYTES 8u
/* A file ends with the block that fills a window, and no block is near the size of one. */
#define FILE_BYTES_MAX (3u * NODE_PAST_BYTES)

static const char *older_path(char out[PATH_BYTES], const char *path)
{
    (void)snprintf(out, PATH_BYTES, "%.4090s.1", path);
    return out;
}

/* ---- writing */

static void encode(struct td_writer *w, const struct node_past_block *b, const struct td_hash *hash)
{
    td_put_u32(w, (uint32_t)(w->cap - 4u));
    td_put_hash(w, hash);
    td_put_u32(w, b->account_count);
    td_put_u32(w, b->slot_count);
    node_cursor_encode(td_put_space(w, node_cursor_bytes(exec_cursor_version(&b->point.cursor))),
                       &b->point.cursor, &b->point.batch);
    for (uint32_t i = 0; i < b->account_count; i++) {
        td_put_addr(w, &b->accounts[i].addr);
        node_account_encode(td_put_space(w, NODE_ACCOUNT_BYTES), &b->accounts[i].value);
    }
    for (uint32_t i = 0; i < b->slot_count; i++) {
        td_put_addr(w, &b->slots[i].addr);
        exec_u256_to_be(td_put_space(w, 32), &b->slots[i].slot);
        exec_u256_to_be(td_put_space(w, 32), &b->slots[i].value);
    }
    td_put_u64(w, td_checksum(td_bytes_of(w->ptr + 4, w->len - 4u)));
    TD_ASSERT(w->err == TD_OK && w->len == w->cap);
}

static void close_file(struct node_past_journal *j)
{
    if (j->file != NULL)
        (void)fclose(j->file);
    j->file = NULL;
}

/* The file that is given up holds a whole window, or ends in a gap that makes it useless. */
static void begin_file(struct node_past_journal *j)
{
    char older[PATH_BYTES];
    close_file(j);
    (void)rename(j->path, older_path(older, j->path));
    j->file = fopen(j->path, "wbe");
    j->blocks = 0;
    j->bytes = 0;
}

static void append(struct node_past_journal *j, const struct node_past_block *b,
                   const struct td_hash *hash)
{
    const size_t len = HEAD_BYTES + node_cursor_bytes(exec_cursor_version(&b->point.cursor)) +
                       (size_t)b->account_count * ACCOUNT_BYTES +
                       (size_t)b->slot_count * SLOT_BYTES + SUM_BYTES;
    uint8_t *record = malloc(len);
    struct td_writer w;
    if (j->file == NULL || j->blocks >= NODE_PAST_BLOCKS || j->bytes >= NODE_PAST_BYTES)
        begin_file(j);
    if (record != NULL) {
        td_writer_init(&w, record, len);
        encode(&w, b, hash);
    }
    if (record == NULL || j->file == NULL || fwrite(record, len, 1, j->file) != 1 ||
        fflush(j->file) != 0)
        close_file(j);
    j->blocks++;
    j->bytes += len;
    free(record);
}

/* The block that is `age` older than the newest. */
static const struct node_past_block *block_at(const struct node_chain *c, uint32_t age)
{
    return c->past.ring[(c->ledger.cursor.number - age) % NODE_PAST_BLOCKS];
}

void node_past_journal_add(struct node_chain *c)
{
    if (c->journal.path != NULL && c->past.count > 0)
        append(&c->journal, block_at(c, 0), &c->ledger.cursor.block_hash);
}

void node_past_journal_close(struct node_past_journal *j)
{
    close_file(j);
    free(j->path);
    j->path = NULL;
}

void node_chain_remove_past(const char *path)
{
    char older[PATH_BYTES];
    (void)unlink(older_path(older, path));
    (void)unlink(path);
}

/* ---- reading */

/* The newest record of each block in the window, by its number. */
struct loading {
    uint64_t newest;
    struct node_past_block *blocks[NODE_PAST_BLOCKS];
    struct td_hash hashes[NODE_PAST_BLOCKS];
};

static void decode_values(struct node_past_block *b, struct td_reader *r)
{
    for (uint32_t i = 0; i < b->account_count; i++) {
        td_get_addr(r, &b->accounts[i].addr);
        if (node_account_decode(&b->accounts[i].value, td_get_view(r, NODE_ACCOUNT_BYTES)) != TD_OK)
            td_reader_fail(r, TD_E_CORRUPT);
    }
    for (uint32_t i = 0; i < b->slot_count && r->err == TD_OK; i++) {
        td_get_addr(r, &b->slots[i].addr);
        exec_u256_from_be(&b->slots[i].slot, td_get_view(r, 32).ptr, 32);
        exec_u256_from_be(&b->slots[i].value, td_get_view(r, 32).ptr, 32);
    }
}

/* False: it is no record. */
static bool take_record(struct loading *l, struct td_bytes record)
{
    struct node_chain_point point;
    struct td_reader r, end;
    struct td_hash hash;
    if (record.len < SUM_BYTES)
        return false;
    td_reader_init(&r, record.ptr, record.len - SUM_BYTES);
    td_reader_init(&end, record.ptr + r.len, SUM_BYTES);
    td_get_hash(&r, &hash);
    const uint32_t accounts = td_get_u32(&r), slots = td_get_u32(&r);
    const struct td_bytes cursor = node_cursor_view(&r);
    if (r.err != TD_OK || td_get_u64(&end) != td_checksum(td_bytes_of(record.ptr, r.len)) ||
        td_reader_left(&r) != (uint64_t)accounts * ACCOUNT_BYTES + (uint64_t)slots * SLOT_BYTES ||
        node_cursor_decode(&point.cursor, &point.batch, cursor) != TD_OK)
        return false;
    if (point.cursor.number >= l->newest || l->newest - point.cursor.number > NODE_PAST_BLOCKS)
        return true;
    const uint64_t place = (point.cursor.number + 1u) % NODE_PAST_BLOCKS;
    struct node_past_block *b = node_past_block_new(accounts, slots);
    if (b != NULL)
        decode_values(b, &r);
    if (b == NULL || r.err != TD_OK) {
        free(b);
        return false;
    }
    b->point = point;
    free(l->blocks[place]);
    l->blocks[place] = b;
    l->hashes[place] = hash;
    return true;
}

/* Leaves the count and the bytes of its whole records in *j. */
static void read_file(struct loading *l, const char *path, struct node_past_journal *j)
{
    size_t len = 0;
    uint8_t *bytes = td_file_read(path, FILE_BYTES_MAX, &len);
    struct td_reader r;
    j->blocks = 0;
    j->bytes = 0;
    if (bytes == NULL)
        return;
    td_reader_init(&r, bytes, len);
    for (; take_record(l, td_get_view(&r, td_get_u32(&r))); j->blocks++)
        j->bytes = r.pos;
    free(bytes);
}

static void load(struct node_chain *c, struct loading *l)
{
    char older[PATH_BYTES];
    const struct td_hash *wanted = &c->ledger.cursor.block_hash;
    uint64_t count = 0;
    l->newest = c->ledger.cursor.number;
    read_file(l, older_path(older, c->journal.path), &c->journal);
    read_file(l, c->journal.path, &c->journal);
    for (; count < NODE_PAST_BLOCKS && count < l->newest; count++) {
        const uint64_t place = (l->newest - count) % NODE_PAST_BLOCKS;
        if (l->blocks[place] == NULL || !td_hash_eq(&l->hashes[place], wanted))
            break;
        wanted = &l->blocks[place]->point.cursor.block_hash;
    }
    for (uint64_t n = l->newest - count + 1u; n <= l->newest; n++) {
        node_past_add(&c->past, n, l->blocks[n % NODE_PAST_BLOCKS]);
        l->blocks[n % NODE_PAST_BLOCKS] = NULL;
    }
    for (uint32_t i = 0; i < NODE_PAST_BLOCKS; i++)
        free(l->blocks[i]);
}

void node_chain_keep_past(struct node_chain *c, const char *path)
{
    struct node_past_journal *j = &c->journal;
    TD_ASSERT(j->path == NULL);
    if (c->history_from == 0 || (j->path = strdup(path)) == NULL)
        return;
    if (c->past.count > 0) { /* from the file of an earlier release */
        for (uint32_t age = c->past.count; age-- > 0;)
            append(j, block_at(c, age),
                   age == 0 ? &c->ledger.cursor.block_hash
                            : &block_at(c, age - 1u)->point.cursor.block_hash);
        return;
    }
    struct loading *l = calloc(1, sizeof *l);
    if (l != NULL)
        load(c, l);
    free(l);
    /* A record that a crash has torn would hide all later ones. */
    if (truncate(path, (off_t)j->bytes) == 0)
        j->file = fopen(path, "abe");
}
