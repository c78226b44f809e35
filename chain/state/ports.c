/* The state as the executor's ports.  The lock is taken for a few entries at a time, so that other
 * readers never wait for a whole block. */
#include <stdlib.h>
#include <string.h>

#include "chain/state/checkpoint_internal.h"

#define SLICE NODE_HASH_LOW_MAX

/* ---- struct exec_reader */

/* Until the block at hand is in the database; heights increase by one at least. */
static void keep(const struct node_state *s, struct node_page *p)
{
    p->kept_for = s->height + 1u;
}

static void hash_expected(struct node_state *s)
{
    node_cache_lock(s);
    node_cache_hash_expected(s);
    (void)node_cache_unlock(s, TD_OK);
}

void node_state_expect(struct node_state *s, const struct td_addr *addr)
{
    s->expected[s->expected_count++] = *addr;
    if (s->expected_count == NODE_EXPECTED_MAX)
        hash_expected(s);
}

static enum td_error read_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    struct node_state *s = self;
    struct exec_diff_record record;
    if (s->expected_count > 0)
        hash_expected(s);
    if (s->wanted_count > 0)
        node_prefetch_run(s);
    node_cache_lock(s);
    enum td_error err = node_state_record(s, &record, NULL, addr, NULL);
    *out = record.account;
    if (err == TD_OK && out->code_bytes > 0) { /* the witness will ask for the digest */
        struct node_page *p = node_cache_code(s, &out->code_hash);
        if (p == NULL)
            return node_cache_unlock(s, TD_E_NOMEM);
        p->code.digest = record.code_digest;
        p->code.digested = true;
        keep(s, p);
    }
    return node_cache_unlock(s, err);
}

static enum td_error read_slot(void *self, const struct td_addr *addr, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
    return node_state_slot(self, out, NULL, addr, slot);
}

static enum td_error read_off_slot(void *self, const struct td_addr *addr,
                                   const struct exec_u256 *slot, struct exec_u256 *out)
{
    const struct node_state *s = self;
    return s->attached != NULL ? read_slot(s->attached, addr, slot, out) : TD_E_UNSUPPORTED;
}

void node_state_attach(struct node_state *s, struct node_state *off)
{
    s->attached = off;
}

static enum td_error read_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    struct node_state *s = self;
    struct node_page *p;
    node_cache_lock(s);
    const enum td_error err = node_state_code_page(s, &p, hash);
    if (err == TD_OK) {
        keep(s, p);
        *out = td_bytes_of(p->bytes, p->len);
    }
    return node_cache_unlock(s, err);
}

struct exec_reader node_state_reader(struct node_state *s)
{
    return (struct exec_reader){s, read_account, read_slot, read_code, NULL, read_off_slot};
}

enum td_error node_state_code_digest(void *self, const struct td_hash *hash,
                                     struct td_p2_digest *out)
{
    struct node_state *s = self;
    node_cache_lock(s);
    const struct node_page *p = node_cache_code(s, hash);
    if (p == NULL || !p->code.digested)
        return node_cache_unlock(s, p == NULL ? TD_E_NOMEM : TD_E_NOTFOUND);
    *out = p->code.digest;
    return node_cache_unlock(s, TD_OK);
}

/* ---- struct exec_tree_store */

static enum td_error note_found(struct node_state *s, uint32_t index)
{
    if (s->found_valued)
        s->found_count = 0;
    s->found_valued = false;
    if (s->found_count == s->found_cap) {
        const uint32_t cap = s->found_cap == 0 ? 256u : 2u * s->found_cap;
        uint32_t *found = realloc(s->found, cap * sizeof *found);
        s->found = found != NULL ? found : s->found;
        struct exec_tree_leaf *valued = realloc(s->valued, cap * sizeof *valued);
        s->valued = valued != NULL ? valued : s->valued;
        if (found == NULL || valued == NULL)
            return TD_E_NOMEM;
        s->found_cap = cap;
    }
    s->found[s->found_count++] = index;
    return TD_OK;
}

static enum td_error port_find(void *self, const struct td_p2_digest *key, uint32_t *index)
{
    struct node_state *s = self;
    struct node_leaf leaf;
    node_cache_lock(s);
    const enum td_error err = node_cache_unlock(s, node_state_find(s, &leaf, index, NULL, key));
    return err == TD_OK ? note_found(s, *index) : err;
}

static enum td_error value_leaves(struct node_state *s, struct exec_tree_leaf *out,
                                  const uint32_t *indexes, uint32_t count)
{
    struct node_leaf leaves[SLICE];
    enum td_error err = TD_OK;
    for (uint32_t at = 0; at < count && err == TD_OK; at += SLICE) {
        const uint32_t n = count - at < SLICE ? count - at : SLICE;
        node_cache_lock(s);
        node_cache_prefetch_leaves(s, indexes + at, n);
        for (uint32_t i = 0; i < n && err == TD_OK; i++)
            err = node_state_leaf(s, &leaves[i], NULL, indexes[at + i]);
        if (node_cache_unlock(s, err) == TD_OK)
            node_leaves_value(out + at, leaves, n);
    }
    return err;
}

/* An account's value is a hash, which is many times cheaper in bulk; and exec_tree_prepare asks for
 * all that it found, in order. */
static enum td_error port_leaf(void *self, uint32_t index, struct exec_tree_leaf *out)
{
    struct node_state *s = self;
    if (index >= s->leaf_count)
        return TD_E_NOTFOUND;
    if (!s->found_valued) {
        s->found_count = node_indexes_sort(s->found, s->found_count);
        const enum td_error err = value_leaves(s, s->valued, s->found, s->found_count);
        if (err != TD_OK)
            return err;
        s->found_valued = true;
        s->found_next = 0;
    }
    if (s->found_next >= s->found_count || s->found[s->found_next] != index)
        return value_leaves(s, out, &index, 1);
    *out = s->valued[s->found_next++];
    return TD_OK;
}

static bool knows(const struct node_page *p, uint32_t place)
{
    return (p->known >> place & 1u) != 0;
}

static void learn(struct node_page *p, uint32_t place, const struct td_p2_digest *node)
{
    p->nodes[place] = *node;
    p->known |= 1u << place;
}

enum td_error node_pages_hash_low(struct node_page *const *pages, uint32_t level,
                                  const uint32_t *indexes, uint32_t count)
{
    struct node_leaf leaves[2u * SLICE];
    struct td_p2_digest nodes[2u * SLICE];
    uint32_t owner[2u * SLICE], place[2u * SLICE], n = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct node_page *p = pages[i];
        const uint32_t first = (indexes[i] << level) % NODE_PAGE_WIDTH;
        if (first >= p->leaf_count || knows(p, node_page_place(level, indexes[i])))
            continue;
        for (size_t at = p->at[first]; at < p->len && at < p->at[first] + (128u << level); at += 64)
            __builtin_prefetch(p->bytes + at);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct node_page *p = pages[i];
        for (uint32_t k = 0; k <= level && !knows(p, node_page_place(level, indexes[i])); k++) {
            const uint32_t at = ((indexes[i] << level) + k) % NODE_PAGE_WIDTH;
            if (at >= p->leaf_count)
                learn(p, at, exec_tree_empty(0));
            if (knows(p, at))
                continue;
            if (node_leaf_read(&leaves[n], p->bytes + p->at[at], p->len - p->at[at]) == 0)
                return TD_E_CORRUPT;
            owner[n] = i;
            place[n++] = at;
        }
    }
    if (n > 0)
        node_leaves_hash(nodes, leaves, n);
    for (uint32_t i = 0; i < n; i++)
        learn(pages[owner[i]], place[i], &nodes[i]);
    n = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (knows(pages[i], node_page_place(level, indexes[i])))
            continue;
        memcpy(&nodes[(size_t)2 * n], &pages[i]->nodes[2u * indexes[i] % NODE_PAGE_WIDTH],
               2u * sizeof *nodes);
        owner[n++] = i;
    }
    if (n > 0)
        (void)node_tree_fold(nodes, nodes, (size_t)2 * n, 0);
    for (uint32_t i = 0; i < n; i++)
        learn(pages[owner[i]], node_page_place(1, indexes[owner[i]]), &nodes[i]);
    return TD_OK;
}

static enum td_error port_nodes(void *self, uint32_t level, const uint32_t *indexes, uint32_t count,
                                struct td_p2_digest *out)
{
    struct node_state *s = self;
    struct node_page *pages[SLICE];
    enum td_error err = level < EXEC_TREE_DEPTH ? TD_OK : TD_E_NOTFOUND;
    if (err == TD_OK && s->log != NULL && level >= NODE_PAGE_LEVELS) {
        for (uint32_t i = 0; i < count; i++) /* only this thread changes them: no lock */
            out[i] = *node_logged_node(s, level, indexes[i]);
        return TD_OK;
    }
    for (uint32_t at = 0; at < count && err == TD_OK; at += SLICE) {
        const uint32_t n = count - at < SLICE ? count - at : SLICE;
        node_cache_lock(s);
        node_cache_prefetch(s, level, indexes + at, n);
        for (uint32_t i = 0; i < n && err == TD_OK; i++)
            err = node_cache_page(s, &pages[i], level / NODE_PAGE_LEVELS,
                                  node_page_number(level, indexes[at + i]), false);
        if (err == TD_OK && level < 2u)
            err = node_pages_hash_low(pages, level, indexes + at, n);
        for (uint32_t i = 0; i < n && err == TD_OK; i++)
            out[at + i] = pages[i]->nodes[node_page_place(level, indexes[at + i])];
        (void)node_cache_unlock(s, err);
    }
    return err;
}

struct exec_tree_store node_state_tree(struct node_state *s)
{
    return (struct exec_tree_store){s, port_find, port_leaf, port_nodes};
}

/* ---- struct exec_diff_base */

static enum td_error port_record(void *self, uint32_t index, struct exec_diff_record *out)
{
    struct node_state *s = self;
    struct node_leaf leaf;
    if (index >= s->leaf_count)
        return TD_E_NOTFOUND;
    node_cache_lock(s);
    const enum td_error err = node_state_leaf(s, &leaf, NULL, index);
    if (err == TD_OK)
        *out = leaf.record;
    return node_cache_unlock(s, err);
}

struct exec_diff_base node_state_diff_base(struct node_state *s)
{
    return (struct exec_diff_base){s, port_record};
}
