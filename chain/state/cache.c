/* The cache of pages and codes (second-chance eviction), and the two tables that shorten the way
 * from an address to its leaf. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/poseidon2_vector.h"
#include "base/host/secret.h"
#include "chain/state/checkpoint_internal.h"
#include "executor/tree/chunk.h"

/* Entries that one unlock passes over in vain: when all are held, trimming must stay cheap. */
#define TRIM_SKIPS 8u
/* A transaction keeps the writer from starting its log over (storage/chain_sweep.c). */
#define READS_PER_TRANSACTION 256u
#define ALL_NODES ((1u << NODE_PAGE_NODES) - 1u)
#define STORED_NODES (ALL_NODES >> NODE_PAGE_STORED_FROM << NODE_PAGE_STORED_FROM)

__extension__ typedef unsigned __int128 u128;

/* The greatest power of two that is at most `count`, and at least 16. */
static uint32_t bits_for(size_t count)
{
    uint32_t bits = 4;
    while (bits < 30u && (size_t)2 << bits <= count)
        bits++;
    return bits;
}

bool node_cache_init(struct node_state *s, size_t cache_bytes)
{
    td_secret_random(s->secret, sizeof s->secret);
    s->secret[0] |= 1u;
    s->bucket_bits = bits_for(cache_bytes / sizeof(struct node_page) * 4u);
    s->name_bits = bits_for(cache_bytes / 16u / sizeof *s->names);
    s->hint_bits = bits_for(cache_bytes / 32u / sizeof *s->hints);
    s->buckets = calloc((size_t)1 << s->bucket_bits, sizeof(struct node_page *));
    s->names = calloc((size_t)1 << s->name_bits, sizeof *s->names);
    s->hints = calloc((size_t)1 << s->hint_bits, sizeof *s->hints);
    s->bytes_max = node_cache_room(cache_bytes);
    return s->buckets != NULL && s->names != NULL && s->hints != NULL;
}

void node_cache_free(struct node_state *s)
{
    while (s->oldest != NULL) {
        struct node_page *p = s->oldest;
        s->oldest = p->younger;
        node_page_free(p);
    }
    free(s->buckets);
    free(s->names);
    free(s->hints);
}

/* ---- entries */

static struct node_page **bucket_of(const struct node_state *s, uint64_t id)
{
    const uint64_t mixed = id * s->secret[0];
    return &s->buckets[(mixed ^ mixed >> 32) * UINT64_C(0xff51afd7ed558ccd) >>
                       (64u - s->bucket_bits)];
}

static void enqueue(struct node_state *s, struct node_page *p)
{
    p->younger = NULL;
    if (s->oldest == NULL)
        s->oldest = p;
    else
        s->youngest->younger = p;
    s->youngest = p;
}

static void insert(struct node_state *s, struct node_page *p, uint64_t id)
{
    struct node_page **bucket = bucket_of(s, id);
    p->id = id;
    p->same_hash = *bucket;
    *bucket = p;
    s->bytes += sizeof *p + p->len;
    enqueue(s, p);
}

/* The pages that wait for the page log leave a quarter of the cache to a block's reads, which would
 * otherwise be evicted before the block is done with them. */
static size_t bound_of(const struct node_state *s)
{
    const size_t least =
        s->log == NULL ? 0 : s->log->dirty_bytes + s->log->appending_bytes + s->cache_bytes / 4u;
    return s->bytes_max > least ? s->bytes_max : least;
}

static void trim(struct node_state *s)
{
    const size_t bound = bound_of(s);
    for (uint32_t skips = 0; s->bytes > bound && s->oldest != NULL && skips < TRIM_SKIPS;) {
        struct node_page *p = s->oldest;
        const bool held =
            p->dirty_since != 0 || p->kept_for > s->durable || p->checkpoint > s->stats.checkpoints;
        s->oldest = p->younger;
        if (held || p->used) {
            skips += held ? 1u : 0u;
            p->used = false;
            enqueue(s, p);
            continue;
        }
        struct node_page **link = bucket_of(s, p->id);
        while (*link != p)
            link = &(*link)->same_hash;
        *link = p->same_hash;
        s->bytes -= sizeof *p + p->len;
        node_page_free(p);
    }
}

void node_cache_lock(struct node_state *s)
{
    pthread_mutex_lock(&s->lock);
}

enum td_error node_cache_unlock(struct node_state *s, enum td_error err)
{
    if (s->reading && (!s->executing || s->reads >= READS_PER_TRANSACTION)) {
        store_chain_read_end(s->db);
        s->reading = false;
    }
    s->stats.errors += err == TD_E_CORRUPT || err == TD_E_IO || err == TD_E_NOMEM ? 1u : 0u;
    trim(s);
    pthread_mutex_unlock(&s->lock);
    return err;
}

/* While a block executes, reads share a transaction, which saves two system calls each.  It began
 * after `durable` was read, so it sees all that the cache may have dropped. */
struct store_chain_reader *node_cache_db(struct node_state *s)
{
    if (s->executing && !s->reading) {
        s->reading = store_chain_read_begin(s->db) == TD_OK;
        s->reads = 0;
    }
    s->reads++;
    td_arena_reset(&s->scratch);
    return s->db;
}

/* ---- pages */

struct node_page *node_cache_find(const struct node_state *s, uint32_t tier, uint32_t number)
{
    const uint64_t id = node_page_id(tier, number);
    struct node_page *p = *bucket_of(s, id);
    while (p != NULL && p->id != id)
        p = p->same_hash;
    return p;
}

void node_cache_prefetch(const struct node_state *s, uint32_t level, const uint32_t *indexes,
                         uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct node_page *p = *bucket_of(
            s, node_page_id(level / NODE_PAGE_LEVELS, node_page_number(level, indexes[i])));
        if (p == NULL)
            continue;
        const struct td_p2_digest *node = &p->nodes[node_page_place(level, indexes[i])];
        __builtin_prefetch(p);
        __builtin_prefetch(&p->known);
        __builtin_prefetch(node);
        __builtin_prefetch(&node->e[TD_P2_DIGEST - 1u]);
    }
}

void node_cache_prefetch_leaves(const struct node_state *s, const uint32_t *indexes, uint32_t count)
{
    node_cache_prefetch(s, 0, indexes, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct node_page *p = node_cache_find(s, 0, indexes[i] / NODE_PAGE_WIDTH);
        const uint32_t own = indexes[i] % NODE_PAGE_WIDTH;
        if (p == NULL || own >= p->leaf_count)
            continue;
        __builtin_prefetch(p->bytes + p->at[own]);
        __builtin_prefetch(p->bytes + p->at[own + 1u] - 1);
    }
}

bool node_cache_reserve_row(struct node_page *p, size_t len)
{
    uint8_t *bytes = len > p->len ? realloc(p->bytes, len) : p->bytes;
    if (bytes != NULL)
        p->bytes = bytes;
    return bytes != NULL;
}

static bool set_row(struct node_page *p, const uint8_t *row, uint32_t len)
{
    size_t at = NODE_PAGE_HEAD_BYTES, used = 1;
    memcpy(p->bytes, row, len);
    p->len = len;
    for (p->leaf_count = 0; at < len && used > 0 && p->leaf_count < NODE_PAGE_WIDTH; at += used) {
        p->at[p->leaf_count++] = (uint16_t)at;
        used = node_leaf_read(NULL, row + at, len - at);
    }
    p->at[p->leaf_count] = (uint16_t)at;
    if (at == len)
        memcpy(&p->nodes[NODE_PAGE_STORED_FROM], row, NODE_PAGE_HEAD_BYTES);
    return at == len;
}

bool node_cache_set_row(struct node_state *s, struct node_page *p, const uint8_t *row, uint32_t len)
{
    s->bytes = s->bytes - p->len + len;
    return set_row(p, row, len);
}

void node_cache_set_leaf(struct node_state *s, struct node_page *p, uint32_t i,
                         struct td_bytes leaf)
{
    TD_ASSERT(i <= p->leaf_count);
    if (p->leaf_count == 0)
        p->at[0] = NODE_PAGE_HEAD_BYTES;
    if (i == p->leaf_count)
        p->at[++p->leaf_count] = p->at[i];
    const size_t old_end = p->at[i + 1u], end = p->at[i] + leaf.len;
    if (end != old_end) {
        memmove(p->bytes + end, p->bytes + old_end, p->at[p->leaf_count] - old_end);
        for (uint32_t k = i + 1u; k <= p->leaf_count; k++)
            p->at[k] = (uint16_t)(p->at[k] + end - old_end);
    }
    memcpy(p->bytes + p->at[i], leaf.ptr, leaf.len);
    s->bytes = s->bytes - p->len + p->at[p->leaf_count];
    p->len = p->at[p->leaf_count];
}

struct node_page *node_page_new(uint32_t tier, uint32_t number)
{
    struct node_page *p = malloc(sizeof *p);
    if (p == NULL)
        return NULL;
    memset(p, 0, offsetof(struct node_page, nodes));
    p->id = node_page_id(tier, number);
    p->known = ALL_NODES;
    return p;
}

void node_page_free(struct node_page *p)
{
    free(p->bytes);
    free(p);
}

void node_cache_adopt(struct node_state *s, struct node_page *p)
{
    s->stats.misses++;
    p->used = true;
    if (node_cache_find(s, (uint32_t)(p->id >> 32), (uint32_t)p->id) == NULL)
        insert(s, p, p->id);
    else
        node_page_free(p);
}

enum td_error node_page_fill(struct node_page *p, struct td_bytes row)
{
    const uint64_t tier = p->id >> 32;
    if (tier > 0 && row.len == sizeof p->nodes) {
        memcpy(p->nodes, row.ptr, row.len);
        return TD_OK;
    }
    if (tier > 0 || row.len < NODE_PAGE_HEAD_BYTES || row.len > NODE_PAGE_BYTES_MAX)
        return TD_E_CORRUPT;
    if (!node_cache_reserve_row(p, row.len))
        return TD_E_NOMEM;
    p->known = STORED_NODES;
    return set_row(p, row.ptr, (uint32_t)row.len) ? TD_OK : TD_E_CORRUPT;
}

/* The only page of leaves in a tree without rows.  Its nodes may be blank like those above: the
 * first update reads only those beside the sentinel's path, and writes those on it. */
static enum td_error fill_sentinel(struct node_page *p)
{
    uint8_t row[NODE_PAGE_HEAD_BYTES + NODE_LEAF_BYTES_MAX];
    struct exec_tree_leaf sentinel;
    exec_tree_sentinel(&sentinel);
    memcpy(row, &p->nodes[NODE_PAGE_STORED_FROM], NODE_PAGE_HEAD_BYTES);
    const size_t len =
        node_leaf_write(row + NODE_PAGE_HEAD_BYTES, &(struct node_leaf){.next = sentinel.next});
    return node_page_fill(p, td_bytes_of(row, NODE_PAGE_HEAD_BYTES + len));
}

static enum td_error read_logged(struct node_state *s, struct node_page **out, struct node_page *p)
{
    const enum td_error err = node_logged_load(s, p);
    s->stats.misses++;
    if (err != TD_OK)
        return err;
    insert(s, p, p->id);
    *out = p;
    return TD_OK;
}

enum td_error node_cache_page(struct node_state *s, struct node_page **out, uint32_t tier,
                              uint32_t number, bool may_lack)
{
    struct node_page *p = *out = node_cache_find(s, tier, number);
    if (p != NULL) {
        p->used = true;
        s->stats.hits++;
        return TD_OK;
    }
    p = node_page_new(tier, number);
    if (p == NULL)
        return TD_E_NOMEM;
    struct td_bytes row;
    const bool no_rows = s->off && s->leaf_count == 1u;
    const bool beyond =
        no_rows || (uint64_t)number << (tier + 1u) * NODE_PAGE_LEVELS >= s->leaf_count;
    if (s->log != NULL && !beyond)
        return read_logged(s, out, p);
    enum td_error err = beyond
                            ? TD_E_NOTFOUND
                            : store_chain_page(node_cache_db(s), tier, number, &s->scratch, &row);
    s->stats.misses += beyond ? 0u : 1u;
    if (err == TD_OK) {
        err = node_page_fill(p, row);
    } else if (err == TD_E_NOTFOUND && (beyond || may_lack)) {
        node_page_blank(p->nodes, tier);
        err = no_rows && p->id == 0 ? fill_sentinel(p) : TD_OK;
    }
    if (err != TD_OK) {
        node_page_free(p);
        return err == TD_E_IO || err == TD_E_NOMEM ? err : TD_E_CORRUPT;
    }
    insert(s, p, node_page_id(tier, number));
    *out = p;
    return TD_OK;
}

void node_cache_dirty(struct node_state *s, struct node_page *p, uint64_t height)
{
    if (p->dirty_since != 0)
        return;
    p->dirty_since = height;
    p->next_dirty = NULL;
    if (s->first_dirty == NULL)
        s->first_dirty = p;
    else
        s->last_dirty->next_dirty = p;
    s->last_dirty = p;
    s->dirty_count++;
}

/* ---- codes */

struct node_page *node_cache_code(struct node_state *s, const struct td_hash *hash)
{
    uint64_t id;
    memcpy(&id, hash->b, sizeof id);
    id |= node_page_id(NODE_TIER_CODE, 0); /* no page's */
    struct node_page *p = *bucket_of(s, id);
    while (p != NULL && (p->id != id || !td_hash_eq(&p->code.hash, hash)))
        p = p->same_hash;
    if (p != NULL) {
        p->used = true;
        return p;
    }
    p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->code.hash = *hash;
    insert(s, p, id);
    return p;
}

enum td_error node_cache_set_code(struct node_state *s, struct node_page *p, struct td_bytes code)
{
    if (p->bytes != NULL)
        return TD_OK;
    p->bytes = malloc(code.len + 1u);
    if (p->bytes == NULL)
        return TD_E_NOMEM;
    if (code.len > 0)
        memcpy(p->bytes, code.ptr, code.len);
    p->len = (uint32_t)code.len;
    s->bytes += code.len;
    return TD_OK;
}

/* ---- from an address to its leaf */

/* The entry where the name belongs, claimed for it; *known: it has the key already. */
static struct node_name *name_of(const struct node_state *s, bool *known,
                                 const struct td_addr *addr, const struct exec_u256 *slot)
{
    const struct exec_u256 word = slot == NULL ? exec_u256_of(0) : *slot;
    const uint8_t kind = slot == NULL ? 1u : 2u;
    uint64_t words[8] = {[7] = kind};
    u128 sum = 0; /* NH (Black et al., UMAC, 1999) */
    memcpy(words, addr->b, TD_ADDR_BYTES);
    memcpy(words + 3, word.w, sizeof word.w);
    for (size_t i = 0; i < 8u; i += 2)
        sum += (u128)(words[i] + s->secret[i]) * (words[i + 1u] + s->secret[i + 1u]);
    const uint64_t mixed = ((uint64_t)sum ^ (uint64_t)(sum >> 64)) * s->secret[0];
    struct node_name *n = &s->names[mixed >> (64u - s->name_bits)];
    *known = n->kind == kind && td_addr_eq(&n->addr, addr) && exec_u256_eq(&n->slot, &word);
    if (!*known)
        *n = (struct node_name){.kind = kind, .addr = *addr, .slot = word};
    return n;
}

void node_cache_key(struct node_state *s, struct td_p2_digest *out, const struct td_addr *addr,
                    const struct exec_u256 *slot)
{
    bool known;
    struct node_name *n = name_of(s, &known, addr, slot);
    if (!known && slot == NULL)
        exec_key_account(&n->key, addr);
    else if (!known)
        exec_key_slot(&n->key, addr, slot);
    *out = n->key;
}

/* Whether names[count] is among those before it, which have no key yet. */
static bool is_claimed(struct node_name *const *names, uint32_t count)
{
    bool found = false;
    for (uint32_t i = 0; i < count; i++)
        found |= names[i] == names[count];
    return found;
}

void node_cache_hash_expected(struct node_state *s)
{
    static const struct exec_tree_hasher hasher = {td_p2_permute_many};
    struct exec_item items[NODE_EXPECTED_MAX];
    struct td_p2_digest keys[NODE_EXPECTED_MAX];
    struct node_name *names[NODE_EXPECTED_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->expected_count; i++) {
        bool known;
        names[count] = name_of(s, &known, &s->expected[i], NULL);
        items[count].kind = EXEC_ITEM_ACCOUNT;
        items[count].addr = s->expected[i];
        if (known && !is_claimed(names, count))
            node_prefetch_want(s, &names[count]->key);
        count += known ? 0u : 1u;
    }
    if (count > 0)
        exec_items_key(keys, items, count, &hasher);
    for (uint32_t i = 0; i < count; i++) {
        __builtin_prefetch(node_cache_hint(s, &keys[i]));
        node_key_map_prefetch(s->log != NULL ? s->log->keys : NULL, &keys[i]);
    }
    for (uint32_t i = 0; i < count; i++) { /* where two share an entry, the later one has it */
        names[i]->key = keys[i];
        node_prefetch_want(s, &keys[i]);
    }
    s->expected_count = 0;
}

struct node_hint *node_cache_hint(const struct node_state *s, const struct td_p2_digest *key)
{
    return &s->hints[key->e[2].v & ((1u << s->hint_bits) - 1u)];
}

uint32_t node_cache_propose(const struct node_state *s, const struct td_p2_digest *key)
{
    const struct node_hint *hint = node_cache_hint(s, key);
    uint32_t index = hint->tag == key->e[3].v ? hint->index : EXEC_TREE_NONE;
    if (index == EXEC_TREE_NONE && s->log != NULL)
        index = node_key_map_find(s->log->keys, key);
    return index < s->leaf_count ? index : EXEC_TREE_NONE;
}
