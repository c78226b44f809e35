#include "chain/blocks/receipts_root.h"

#include "base/core/assert.h"
#include "base/core/rlp.h"
#include "base/core/trie.h"
#include "base/host/keccak_batch.h"
#include "executor/tx/bloom_cache.h"

#define PART_RECEIPTS 128u
#define KEY_BYTES_MAX 5u   /* rlp of a 32-bit index */
#define ONE_BYTE_KEYS 128u /* those of the first indexes; that of 0 is 0x80, the greatest */

struct item {
    const struct exec_receipt *receipt;
    uint8_t key[KEY_BYTES_MAX];
};

/* A worker's memory: for one receipt at a time, and for all leaves of its part. */
struct part {
    uint8_t *receipt, *leaves;
    size_t receipt_bytes, leaves_bytes;
};

/* The arrays are in order of key. */
struct trie {
    uint32_t count;
    struct item *items;
    struct td_trie_pair *pairs;
    struct td_hash *leaves;
    struct part *parts;
};

static uint32_t rank_of(uint32_t index, uint32_t count)
{
    if (index == 0)
        return (count < ONE_BYTE_KEYS ? count : ONE_BYTE_KEYS) - 1u;
    return index < ONE_BYTE_KEYS ? index - 1u : index;
}

static void list_receipts(struct trie *t, const struct exec_result *r, uint32_t payload_count)
{
    uint32_t index = 0;
    for (uint32_t i = 0; i < payload_count; i++) {
        if (r->txs[i].verdict != EXEC_TX_OK)
            continue;
        TD_ASSERT(index < t->count);
        const uint32_t rank = rank_of(index, t->count);
        const size_t bytes = exec_receipt_size(&r->txs[i].receipt);
        struct item *item = &t->items[rank];
        struct part *part = &t->parts[rank / PART_RECEIPTS];
        struct td_writer w;
        td_writer_init(&w, item->key, sizeof item->key);
        td_rlp_put_u64(&w, index++);
        item->receipt = &r->txs[i].receipt;
        t->pairs[rank].key = td_bytes_of(item->key, w.len);
        part->receipt_bytes = bytes > part->receipt_bytes ? bytes : part->receipt_bytes;
        part->leaves_bytes += bytes + TD_TRIE_LEAF_EXTRA_BYTES;
    }
    TD_ASSERT(index == t->count);
}

static void hash_part(void *ctx, size_t index)
{
    const struct trie *t = ctx;
    const struct part *part = &t->parts[index];
    const size_t first = index * PART_RECEIPTS, end = exec_part_end(t->count, PART_RECEIPTS, index);
    struct exec_bloom_cache cache = {0};
    struct td_bytes leaves[PART_RECEIPTS];
    struct td_writer all;
    td_writer_init(&all, part->leaves, part->leaves_bytes);
    for (size_t i = first; i < end; i++) {
        const size_t at = all.len;
        struct td_writer one;
        td_writer_init(&one, part->receipt, part->receipt_bytes);
        exec_receipt_encode_cached(&one, &cache, t->items[i].receipt);
        TD_ASSERT(one.err == TD_OK);
        t->pairs[i].value = td_bytes_of(one.ptr, one.len);
        td_trie_leaf_encode(&all, t->pairs, t->count, i);
        leaves[i - first] = td_bytes_of(all.ptr + at, all.len - at);
    }
    TD_ASSERT(all.err == TD_OK);
    td_keccak256_batch(t->leaves + first, leaves, end - first);
}

static enum td_error hash_trie(struct td_hash *out, const struct exec_result *r,
                               uint32_t payload_count, const struct exec_workers *workers,
                               struct td_arena *arena)
{
    const size_t part_count = exec_part_count(r->tx_count, PART_RECEIPTS);
    struct trie t = {.count = r->tx_count};
    t.items = TD_ARENA_NEW(arena, struct item, t.count);
    t.pairs = TD_ARENA_NEW(arena, struct td_trie_pair, t.count);
    t.leaves = TD_ARENA_NEW(arena, struct td_hash, t.count);
    t.parts = TD_ARENA_NEW(arena, struct part, part_count);
    if (t.items == NULL || t.pairs == NULL || t.leaves == NULL || t.parts == NULL)
        return TD_E_NOSPACE;
    list_receipts(&t, r, payload_count);
    for (struct part *p = t.parts; p < t.parts + part_count; p++) {
        p->receipt = td_arena_get(arena, p->receipt_bytes + p->leaves_bytes, 64);
        if (p->receipt == NULL)
            return TD_E_NOSPACE;
        p->leaves = p->receipt + p->receipt_bytes;
    }
    exec_workers_run(workers, hash_part, &t, part_count);
    return td_trie_root_of_leaves(out, t.pairs, t.leaves, t.count, arena);
}

enum td_error node_receipts_root(struct td_hash *out, const struct exec_result *r,
                                 uint32_t payload_count, const struct exec_workers *workers,
                                 struct td_arena *arena)
{
    *out = r->tx_count == 0 ? TD_TRIE_EMPTY_ROOT : (struct td_hash){{0}};
    if (r->tx_count == 0)
        return TD_OK;
    const struct td_arena_mark mark = td_arena_mark(arena);
    const enum td_error err = hash_trie(out, r, payload_count, workers, arena);
    td_arena_rewind(arena, mark);
    return err;
}
