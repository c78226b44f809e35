#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "tests/chain/past_file.h"

#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "chain/blocks/chain_internal.h"

static const uint8_t MAGIC[8] = {'t', 'd', 'p', 'a', 's', 't', 0, 1};
#define HEAD_BYTES 60u

struct saving {
    FILE *to;
    struct td_keccak sum;
    bool failed;
};

static void put(struct saving *s, const struct td_writer *w)
{
    td_keccak_update(&s->sum, w->ptr, w->len);
    s->failed |= w->err != TD_OK || fwrite(w->ptr, 1, w->len, s->to) != w->len;
}

/* The block that is `age` older than the newest. */
static const struct node_past_block *block_at(const struct node_chain *c, uint32_t age)
{
    return c->past.ring[(c->ledger.cursor.number - age) % NODE_PAST_BLOCKS];
}

static void put_head(struct saving *s, const struct node_chain *c)
{
    uint8_t buf[HEAD_BYTES];
    uint32_t accounts = 0, slots = 0;
    struct td_writer w;
    for (uint32_t age = 0; age < c->past.count; age++) {
        accounts += block_at(c, age)->account_count;
        slots += block_at(c, age)->slot_count;
    }
    td_writer_init(&w, buf, sizeof buf);
    td_put_bytes(&w, MAGIC, sizeof MAGIC);
    td_put_u64(&w, c->ledger.cursor.number);
    td_put_hash(&w, &c->ledger.cursor.block_hash);
    td_put_u32(&w, c->past.count);
    td_put_u32(&w, accounts);
    td_put_u32(&w, slots);
    put(s, &w);
}

static void put_blocks(struct saving *s, const struct node_chain *c)
{
    uint8_t buf[8u + NODE_CURSOR_BYTES_MAX];
    for (uint32_t i = c->past.count; i > 0; i--) {
        const struct node_past_block *b = block_at(c, i - 1u);
        struct td_writer w;
        td_writer_init(&w, buf, sizeof buf);
        td_put_u32(&w, b->account_count);
        td_put_u32(&w, b->slot_count);
        node_cursor_encode(
            td_put_space(&w, node_cursor_bytes(exec_cursor_version(&b->point.cursor))),
            &b->point.cursor, &b->point.batch);
        put(s, &w);
    }
}

static void put_accounts(struct saving *s, const struct node_past_block *b)
{
    uint8_t buf[TD_ADDR_BYTES + 4u + 8u + NODE_ACCOUNT_BYTES];
    for (uint32_t i = 0; i < b->account_count; i++) {
        struct td_writer w;
        td_writer_init(&w, buf, sizeof buf);
        td_put_addr(&w, &b->accounts[i].addr);
        td_put_u32(&w, 1);
        td_put_u64(&w, b->point.cursor.number + 1u);
        node_account_encode(td_put_space(&w, NODE_ACCOUNT_BYTES), &b->accounts[i].value);
        put(s, &w);
    }
}

static void put_slots(struct saving *s, const struct node_past_block *b)
{
    uint8_t buf[TD_ADDR_BYTES + 32u + 4u + 8u + 32u];
    for (uint32_t i = 0; i < b->slot_count; i++) {
        struct td_writer w;
        td_writer_init(&w, buf, sizeof buf);
        td_put_addr(&w, &b->slots[i].addr);
        exec_u256_to_be(td_put_space(&w, 32), &b->slots[i].slot);
        td_put_u32(&w, 1);
        td_put_u64(&w, b->point.cursor.number + 1u);
        exec_u256_to_be(td_put_space(&w, 32), &b->slots[i].value);
        put(s, &w);
    }
}

static void put_all(struct saving *s, const struct node_chain *c)
{
    struct td_hash sum;
    td_keccak_init(&s->sum);
    put_head(s, c);
    put_blocks(s, c);
    for (uint32_t age = 0; age < c->past.count && !s->failed; age++)
        put_accounts(s, block_at(c, age));
    for (uint32_t age = 0; age < c->past.count && !s->failed; age++)
        put_slots(s, block_at(c, age));
    td_keccak_final(&s->sum, &sum);
    s->failed |= fwrite(sum.b, sizeof sum.b, 1, s->to) != 1;
}

enum td_error past_file_save(const struct node_chain *c, const char *path)
{
    struct td_file_draft draft;
    if (c->past.count == 0)
        return TD_OK;
    if (td_file_begin(&draft, path, 0600) != 0)
        return TD_E_IO;
    struct saving s = {.to = draft.stream};
    put_all(&s, c);
    /* No sync: what a power loss leaves does not have its sum, and is not needed. */
    return td_file_commit(&draft, TD_FILE_UNSYNCED) == 0 && !s.failed ? TD_OK : TD_E_IO;
}
