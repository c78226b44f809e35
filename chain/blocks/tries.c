#include "chain/blocks/tries.h"

#include "base/core/assert.h"
#include "base/core/rlp.h"
#include "base/core/trie.h"
#include "base/host/keccak_batch.h"
#include "executor/tx/bloom_cache.h"

#define PART_ITEMS 128u
#define KEY_BYTES_MAX 5u   /* rlp of a 32-bit index */
#define ONE_BYTE_KEYS 128u /* those of the first indexes; that of 0 is 0x80, the greatest */

struct item {
    const struct exec_receipt *receipt; /* NULL: the pair has its value already */
    uint8_t key[KEY_BYTES_MAX];
};

/* A worker's memory: for one receipt at a time, and for all leaves of its part. */
struct part {
    uint8_t *receipt, *leaves;
    size_t receipt_bytes, leaves_bytes;
    struct exec_bloom bloom;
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

/* Enters the value with this index: a receipt that is still to be encoded, or else `value`. */
static void add(struct trie *t, uint32_t index, const struct exec_receipt *receipt,
                struct td_bytes value)
{
    TD_ASSERT(index < t->count);
    const uint32_t rank = rank_of(index, t->count);
    const size_t bytes = receipt != NULL ? exec_receipt_size(receipt) : value.len;
    struct item *item = &t->items[rank];
    struct part *part = &t->parts[rank / PART_ITEMS];
    struct td_writer w;
    td_writer_init(&w, item->key, sizeof item->key);
    td_rlp_put_u64(&w, index);
    item->receipt = receipt;
    t->pairs[rank] = (struct td_trie_pair){td_bytes_of(item->key, w.len), value};
    if (receipt != NULL && bytes > part->receipt_bytes)
        part->receipt_bytes = bytes;
    part->leaves_bytes += bytes + TD_TRIE_LEAF_EXTRA_BYTES;
}

static void hash_part(void *ctx, size_t index)
{
    const struct trie *t = ctx;
    struct part *part = &t->parts[index];
    const size_t first = index * PART_ITEMS, end = exec_part_end(t->count, PART_ITEMS, index);
    struct exec_bloom_cache cache = {0};
    struct td_bytes leaves[PART_ITEMS];
    struct td_writer all;
    td_writer_init(&all, part->leaves, part->leaves_bytes);
    for (size_t i = first; i < end; i++) {
        const size_t at = all.len;
        if (t->items[i].receipt != NULL) {
            struct td_writer one;
            td_writer_init(&one, part->receipt, part->receipt_bytes);
            exec_receipt_encode_cached(&one, &cache, t->items[i].receipt);
            TD_ASSERT(one.err == TD_OK);
            t->pairs[i].value = td_bytes_of(one.ptr, one.len);
        }
        td_trie_leaf_encode(&all, t->pairs, t->count, i);
        leaves[i - first] = td_bytes_of(all.ptr + at, all.len - at);
    }
    TD_ASSERT(all.err == TD_OK);
    part->bloom = cache.all;
    td_keccak256_batch(t->leaves + first, leaves, end - first);
}

static bool begin(struct trie *t, uint32_t count, struct td_arena *arena)
{
    t->count = count;
    t->items = TD_ARENA_NEW(arena, struct item, count);
    t->pairs = TD_ARENA_NEW(arena, struct td_trie_pair, count);
    t->leaves = TD_ARENA_NEW(arena, struct td_hash, count);
    t->parts = TD_ARENA_NEW(arena, struct part, exec_part_count(count, PART_ITEMS));
    return t->items != NULL && t->pairs != NULL && t->leaves != NULL && t->parts != NULL;
}

static enum td_error hash_trie(struct td_hash *out, struct trie *t,
                               const struct exec_workers *workers, struct td_arena *arena)
{
    const size_t part_count = exec_part_count(t->count, PART_ITEMS);
    *out = TD_TRIE_EMPTY_ROOT;
    if (t->count == 0)
        return TD_OK;
    for (struct part *p = t->parts; p < t->parts + part_count; p++) {
        p->receipt = td_arena_get(arena, p->receipt_bytes + p->leaves_bytes, 64);
        if (p->receipt == NULL)
            return TD_E_NOSPACE;
        p->leaves = p->receipt + p->receipt_bytes;
    }
    exec_workers_run(workers, hash_part, t, part_count);
    return td_trie_root_of_leaves(out, t->pairs, t->leaves, t->count, arena);
}

enum td_error node_receipts_root(struct td_hash *out, struct exec_bloom *bloom,
                                 const struct exec_result *r, uint32_t payload_count,
                                 const struct exec_workers *workers, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct trie t;
    enum td_error err = begin(&t, r->tx_count, arena) ? TD_OK : TD_E_NOSPACE;
    for (uint32_t i = 0, index = 0; i < payload_count && err == TD_OK; i++)
        if (r->txs[i].verdict == EXEC_TX_OK)
            add(&t, index++, &r->txs[i].receipt, td_bytes_of(NULL, 0));
    if (err == TD_OK)
        err = hash_trie(out, &t, workers, arena);
    *bloom = (struct exec_bloom){{0}};
    for (size_t i = 0; i < exec_part_count(t.count, PART_ITEMS) && err == TD_OK; i++)
        exec_bloom_join(bloom, &t.parts[i].bloom);
    td_arena_rewind(arena, mark);
    return err;
}

enum td_error node_list_root(struct td_hash *out, const struct td_bytes *items, size_t count,
                             const struct exec_workers *workers, struct td_arena *arena)
{
    /* A parent holds a short leaf itself, not its hash.  A tiny r and s make a transaction so. */
    for (size_t i = 0; i < count; i++)
        if (items[i].len < TD_HASH_BYTES)
            return td_trie_list_root(out, items, count, arena);
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct trie t;
    enum td_error err = begin(&t, (uint32_t)count, arena) ? TD_OK : TD_E_NOSPACE;
    for (uint32_t i = 0; i < count && err == TD_OK; i++)
        add(&t, i, NULL, items[i]);
    if (err == TD_OK)
        err = hash_trie(out, &t, workers, arena);
    td_arena_rewind(arena, mark);
    return err;
}
