/* State after earlier blocks, as releases up to 0.3 saved it when they stopped.  Big-endian; rows
 * as in record.h.
 *
 *     magic 8 | newest block's number 8, hash 32 | blocks 4 | accounts 4 | slots 4
 *     per block, oldest first:   accounts it changed 4 | slots 4 | cursor before it
 *     per account:               address 20 | values 4 | each, newest first: block 8 | account
 *     per slot:                  address 20 | slot 32 | values 4 | each: block 8 | value 32
 *     keccak256 of all that 32
 *
 * An account or slot may come more than once.  The database may be behind this file by blocks whose
 * changes were not written any more: what they changed is passed over, since its value before them
 * is what the database has. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "chain/blocks/chain_internal.h"

static const uint8_t MAGIC[8] = {'t', 'd', 'p', 'a', 's', 't', 0, 1};
#define HEAD_BYTES 60u
/* Values take at most as much as in memory, keys and cursors less than as much again. */
#define FILE_BYTES_MAX (4u * NODE_PAST_BYTES)

struct loading {
    struct node_chain *c;
    struct td_reader r;
    uint64_t newest, first;     /* blocks of the file */
    uint32_t *accounts, *slots; /* [blocks of the chain] filled so far, by place in the ring */
    struct node_past_block *ring[NODE_PAST_BLOCKS]; /* the chain's once all is well */
};

/* A value of block `number` is next: its place, or 0 when the database is not so far.  `before`:
 * the block of the value read before it. */
static bool next_value(struct loading *l, uint64_t number, uint64_t before)
{
    if (number >= before || number < l->first || number > l->newest)
        td_reader_fail(&l->r, TD_E_CORRUPT);
    return l->r.err == TD_OK && number <= l->c->ledger.cursor.number;
}

static void get_account(struct loading *l)
{
    struct td_addr addr;
    td_get_addr(&l->r, &addr);
    uint32_t count = td_get_u32(&l->r);
    uint64_t before = UINT64_MAX;
    for (uint32_t i = 0; i < count && l->r.err == TD_OK; i++) {
        uint64_t number = td_get_u64(&l->r);
        struct td_bytes bytes = td_get_view(&l->r, NODE_ACCOUNT_BYTES);
        if (!next_value(l, number, before))
            continue;
        struct node_past_block *b = l->ring[number % NODE_PAST_BLOCKS];
        uint32_t at = l->accounts[number % NODE_PAST_BLOCKS]++;
        if (at >= b->account_count || node_account_decode(&b->accounts[at].value, bytes) != TD_OK) {
            td_reader_fail(&l->r, TD_E_CORRUPT);
            return;
        }
        b->accounts[at].addr = addr;
        before = number;
    }
}

static void get_slot(struct loading *l)
{
    struct td_addr addr;
    uint8_t word[32];
    struct exec_u256 slot;
    td_get_addr(&l->r, &addr);
    td_get_bytes(&l->r, word, sizeof word);
    exec_u256_from_be(&slot, word, sizeof word);
    uint32_t count = td_get_u32(&l->r);
    uint64_t before = UINT64_MAX;
    for (uint32_t i = 0; i < count && l->r.err == TD_OK; i++) {
        uint64_t number = td_get_u64(&l->r);
        td_get_bytes(&l->r, word, sizeof word);
        if (!next_value(l, number, before))
            continue;
        struct node_past_block *b = l->ring[number % NODE_PAST_BLOCKS];
        uint32_t at = l->slots[number % NODE_PAST_BLOCKS]++;
        if (at >= b->slot_count) {
            td_reader_fail(&l->r, TD_E_CORRUPT);
            return;
        }
        exec_u256_from_be(&b->slots[at].value, word, sizeof word);
        b->slots[at].addr = addr;
        b->slots[at].slot = slot;
        before = number;
    }
}

/* Blocks up to the chain's own; the one behind it must have begun where the chain stands. */
static void get_blocks(struct loading *l)
{
    uint64_t now = l->c->ledger.cursor.number;
    for (uint64_t n = l->first; n <= l->newest && l->r.err == TD_OK; n++) {
        uint32_t accounts = td_get_u32(&l->r), slots = td_get_u32(&l->r);
        struct td_bytes bytes = node_cursor_view(&l->r);
        struct node_chain_point point;
        if (l->r.err == TD_OK && (node_cursor_decode(&point.cursor, &point.batch, bytes) != TD_OK ||
                                  point.cursor.number != n - 1u ||
                                  (n == now + 1u && !td_hash_eq(&point.cursor.block_hash,
                                                                &l->c->ledger.cursor.block_hash))))
            td_reader_fail(&l->r, TD_E_CORRUPT);
        if (l->r.err != TD_OK || n > now)
            continue;
        /* Each change is 40 bytes of the file at least: no count is believed beyond that. */
        struct node_past_block *b = (uint64_t)accounts + slots > td_reader_left(&l->r) / 40u
                                        ? NULL
                                        : node_past_block_new(accounts, slots);
        if (b == NULL) {
            td_reader_fail(&l->r, TD_E_CORRUPT);
            return;
        }
        b->point = point;
        l->ring[n % NODE_PAST_BLOCKS] = b;
    }
}

static bool is_full(const struct loading *l)
{
    bool full = true;
    for (uint32_t i = 0; i < NODE_PAST_BLOCKS; i++) {
        const struct node_past_block *b = l->ring[i];
        full = full &&
               (b == NULL || (l->accounts[i] == b->account_count && l->slots[i] == b->slot_count));
    }
    return full;
}

static enum td_error load(struct loading *l)
{
    struct td_hash hash;
    uint8_t magic[sizeof MAGIC];
    const struct exec_cursor *cursor = &l->c->ledger.cursor;
    td_get_bytes(&l->r, magic, sizeof magic);
    l->newest = td_get_u64(&l->r);
    td_get_hash(&l->r, &hash);
    uint32_t blocks = td_get_u32(&l->r), accounts = td_get_u32(&l->r), slots = td_get_u32(&l->r);
    if (l->r.err != TD_OK || memcmp(magic, MAGIC, sizeof MAGIC) != 0 || blocks > NODE_PAST_BLOCKS ||
        blocks > l->newest || l->newest < cursor->number || l->newest - blocks > cursor->number ||
        (l->newest == cursor->number && !td_hash_eq(&hash, &cursor->block_hash)))
        return TD_E_CORRUPT;
    l->first = l->newest - blocks + 1u;
    get_blocks(l);
    for (uint32_t i = 0; i < accounts && l->r.err == TD_OK; i++)
        get_account(l);
    for (uint32_t i = 0; i < slots && l->r.err == TD_OK; i++)
        get_slot(l);
    return td_reader_finish(&l->r) == TD_OK && is_full(l) ? TD_OK : TD_E_CORRUPT;
}

static enum td_error load_bytes(struct node_chain *c, const uint8_t *bytes, size_t len)
{
    struct td_hash sum;
    struct loading l = {.c = c};
    if (len < HEAD_BYTES + sizeof sum.b)
        return TD_E_CORRUPT;
    len -= sizeof sum.b;
    td_keccak256(&sum, bytes, len);
    if (memcmp(sum.b, bytes + len, sizeof sum.b) != 0)
        return TD_E_CORRUPT;
    l.accounts = calloc(2u * NODE_PAST_BLOCKS, sizeof *l.accounts);
    if (l.accounts == NULL)
        return TD_E_NOMEM;
    l.slots = l.accounts + NODE_PAST_BLOCKS;
    td_reader_init(&l.r, bytes, len);
    enum td_error err = load(&l);
    free(l.accounts);
    for (uint64_t n = l.first; err == TD_OK && n <= c->ledger.cursor.number; n++)
        node_past_add(&c->past, n, l.ring[n % NODE_PAST_BLOCKS]);
    for (uint32_t i = 0; err != TD_OK && i < NODE_PAST_BLOCKS; i++)
        free(l.ring[i]);
    return err;
}

enum td_error node_chain_load_past(struct node_chain *c, const char *path)
{
    struct stat about;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return TD_E_NOTFOUND;
    size_t len = fstat(fd, &about) == 0 && about.st_size > 0 ? (size_t)about.st_size : 0;
    uint8_t *bytes = len == 0 || len > FILE_BYTES_MAX ? NULL : malloc(len);
    size_t have = 0;
    for (ssize_t got = 1; bytes != NULL && have < len && got > 0; have += got > 0 ? (size_t)got : 0)
        got = read(fd, bytes + have, len - have);
    close(fd);
    enum td_error err = bytes == NULL ? TD_E_CORRUPT : load_bytes(c, bytes, have);
    free(bytes);
    (void)remove(path);
    return err;
}
