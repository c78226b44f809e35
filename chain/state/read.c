/* Reading the state: the newest one, or an earlier one through its history. */
#include <stdlib.h>
#include <string.h>

#include "chain/state/checkpoint_internal.h"
#include "chain/state/leaf_kind.h"

static int by_place(const void *place, const void *entry)
{
    const uint64_t x = *(const uint64_t *)place, y = ((const struct node_undo_entry *)entry)->place;
    return (x > y) - (x < y);
}

/* What the first block after `height` to change `place` replaced; a view until the next read.
 * TD_E_NOTFOUND: no block has changed it since. */
static enum td_error replaced(struct node_state *s, struct td_bytes *out, uint64_t place,
                              uint64_t height)
{
    enum td_error err = store_chain_history(node_cache_db(s), place, height, &s->scratch, out);
    for (const struct node_undo *u = s->undo; u != NULL && err == TD_E_NOTFOUND; u = u->newer) {
        const struct node_undo_entry *e =
            u->height > height ? bsearch(&place, u->entries, u->count, sizeof *e, by_place) : NULL;
        if (e != NULL) {
            *out = td_bytes_of(e->bytes, e->len);
            err = TD_OK;
        }
    }
    return err;
}

enum td_error node_state_leaf(struct node_state *s, struct node_leaf *out,
                              const struct node_state_past *when, uint32_t index)
{
    struct td_bytes bytes;
    struct node_page *p;
    const uint32_t i = index % NODE_PAGE_WIDTH;
    enum td_error err =
        when == NULL ? TD_E_NOTFOUND : replaced(s, &bytes, node_page_id(0, index), when->height);
    if (err == TD_E_NOTFOUND) {
        err = node_cache_page(s, &p, 0, index / NODE_PAGE_WIDTH, false);
        if (err != TD_OK || i >= p->leaf_count)
            return err != TD_OK ? err : TD_E_CORRUPT;
        bytes = td_bytes_of(p->bytes + p->at[i], (size_t)(p->at[i + 1u] - p->at[i]));
    }
    if (err != TD_OK)
        return err;
    return node_leaf_read(out, bytes.ptr, bytes.len) > 0 ? TD_OK : TD_E_CORRUPT;
}

/* ---- from a key to its leaf */

struct search {
    struct node_state *s;
    const struct node_state_past *when;
    const struct td_p2_digest *key;
    struct node_leaf *leaf;
    uint32_t index, leaf_count;
    /* The greatest prefix below the key's that was offered: no lower one can be the answer. */
    uint64_t least;
    /* For each list of keys that the database may lack: entries that are not tried yet. */
    uint32_t left[2];
    bool defers; /* a page that must be read from the log ends the search with TD_E_BUSY */
};

/* TD_E_NOTFOUND: this leaf is not the one. */
static enum td_error try_leaf(struct search *q, uint32_t index)
{
    q->index = index;
    if (q->defers && node_cache_find(q->s, 0, index / NODE_PAGE_WIDTH) == NULL)
        return TD_E_BUSY;
    const enum td_error err = node_state_leaf(q->s, q->leaf, q->when, index);
    if (err != TD_OK)
        return err;
    return exec_key_cmp(&q->leaf->key, q->key) <= 0 && exec_key_cmp(q->key, &q->leaf->next) < 0
               ? TD_OK
               : TD_E_NOTFOUND;
}

/* Candidates come with descending prefixes. */
static enum td_error try_entry(struct search *q, uint64_t prefix, uint32_t index)
{
    if (prefix < q->least)
        return TD_E_CORRUPT;
    if (prefix < node_key_prefix(q->key))
        q->least = prefix;
    return try_leaf(q, index);
}

/* Those in the lists whose prefix is at least `from`. */
static enum td_error try_lists(struct search *q, uint64_t from)
{
    const struct node_key_list *const lists[] = {&q->s->draining, &q->s->filling};
    enum td_error err = TD_E_NOTFOUND;
    while (err == TD_E_NOTFOUND) {
        const struct node_key_entry *best = NULL;
        size_t which = 0;
        for (size_t i = 0; i < 2u; i++) {
            const struct node_key_entry *e = q->left[i] > 0 ? &lists[i]->at[q->left[i] - 1u] : NULL;
            if (e != NULL &&
                (best == NULL || node_key_entry_prefix(e) > node_key_entry_prefix(best))) {
                best = e;
                which = i;
            }
        }
        if (best == NULL || node_key_entry_prefix(best) < from)
            break;
        q->left[which]--;
        if (best->index < q->leaf_count)
            err = try_entry(q, node_key_entry_prefix(best), best->index);
    }
    return err;
}

static enum td_error try_row(void *ctx, uint64_t prefix, uint32_t index)
{
    const enum td_error err = try_lists(ctx, prefix);
    return err == TD_E_NOTFOUND ? try_entry(ctx, prefix, index) : err;
}

static enum td_error search_index(struct search *q)
{
    const uint64_t prefix = node_key_prefix(q->key);
    q->left[0] = node_key_list_rank(&q->s->draining, prefix);
    q->left[1] = node_key_list_rank(&q->s->filling, prefix);
    enum td_error err = try_lists(q, prefix);
    if (err == TD_E_NOTFOUND) /* the table has the sentinel, whose prefix is the least */
        err = store_chain_keys(node_cache_db(q->s), prefix, q->leaf_count, try_row, q);
    if (err == TD_E_NOTFOUND && q->s->off) /* but this one only after its first run */
        err = try_lists(q, 0);
    return err == TD_E_NOTFOUND ? TD_E_CORRUPT : err;
}

/* Looks at every leaf of an earlier state.  Keys never change, so today's leaves have them. */
static enum td_error search_leaves(struct search *q)
{
    struct td_p2_digest best = {{{0}}}; /* the sentinel's */
    uint32_t index = 0;
    enum td_error err = TD_OK;
    for (uint32_t i = 1; i < q->leaf_count && err == TD_OK; i++) {
        err = node_state_leaf(q->s, q->leaf, NULL, i);
        if (err == TD_OK && exec_key_cmp(&q->leaf->key, q->key) <= 0 &&
            exec_key_cmp(&best, &q->leaf->key) < 0) {
            best = q->leaf->key;
            index = i;
        }
    }
    if (err == TD_OK)
        err = try_leaf(q, index);
    return err == TD_E_NOTFOUND ? TD_E_CORRUPT : err;
}

/* Tries the proposed leaf, if there is one, before the index. */
static enum td_error search(struct search *q, uint32_t proposed)
{
    const enum td_error err = proposed < q->leaf_count ? try_leaf(q, proposed) : TD_E_NOTFOUND;
    if (err != TD_E_NOTFOUND)
        return err;
    /* The index passes over about (leaves now / leaves then) later keys.  The cheaper of the two
     * searches takes the square root of the number of leaves at most. */
    q->least = 0;
    return (uint64_t)q->leaf_count * q->leaf_count < q->s->leaf_count ? search_leaves(q)
                                                                      : search_index(q);
}

enum td_error node_state_find(struct node_state *s, struct node_leaf *out, uint32_t *index,
                              const struct node_state_past *when, const struct td_p2_digest *key)
{
    struct search q = {.s = s,
                       .when = when,
                       .key = key,
                       .leaf = out,
                       .leaf_count = when == NULL ? s->leaf_count : when->head.leaf_count,
                       .defers = s->log != NULL && when == NULL};
    enum td_error err = search(&q, node_cache_propose(s, key));
    if (err == TD_E_BUSY && q.defers) { /* the first candidate is nearly always the one */
        node_logged_fetch(s, q.index / NODE_PAGE_WIDTH);
        q.defers = false;
        err = search(&q, q.index);
    }
    if (err == TD_OK && when == NULL)
        *node_cache_hint(s, key) = (struct node_hint){key->e[3].v, q.index};
    *index = q.index;
    return err;
}

enum td_error node_state_record(struct node_state *s, struct exec_diff_record *out,
                                const struct node_state_past *when, const struct td_addr *addr,
                                const struct exec_u256 *slot)
{
    struct td_p2_digest key;
    struct node_leaf leaf;
    uint32_t index;
    node_cache_key(s, &key, addr, slot);
    *out = (struct exec_diff_record){.account = {.code_hash = EXEC_EMPTY_CODE_HASH}};
    /* Leaves never move, so today's number is that of every earlier state that has the leaf. */
    enum td_error err = node_state_find(s, &leaf, &index, NULL, &key);
    if (err != TD_OK || !td_p2_digest_eq(&leaf.key, &key) ||
        (when != NULL && index >= when->head.leaf_count))
        return err;
    if (when != NULL && (err = node_state_leaf(s, &leaf, when, index)) != TD_OK)
        return err;
    if (leaf.record.is_account && slot != NULL) /* a snapshot gave it the wrong kind */
        return node_leaf_as_slot(&out->value, &leaf) ? TD_OK : TD_E_CORRUPT;
    if (!leaf.record.is_account && slot == NULL)
        return TD_E_CORRUPT;
    *out = leaf.record;
    return TD_OK;
}

enum td_error node_state_account(struct node_state *s, struct exec_account *out,
                                 const struct node_state_past *when, const struct td_addr *addr)
{
    struct exec_diff_record record;
    node_cache_lock(s);
    const enum td_error err = node_state_record(s, &record, when, addr, NULL);
    *out = record.account;
    return node_cache_unlock(s, err);
}

enum td_error node_state_slot(struct node_state *s, struct exec_u256 *out,
                              const struct node_state_past *when, const struct td_addr *addr,
                              const struct exec_u256 *slot)
{
    struct exec_diff_record record;
    node_cache_lock(s);
    const enum td_error err = node_state_record(s, &record, when, addr, slot);
    *out = record.value;
    return node_cache_unlock(s, err);
}

/* ---- codes and points */

enum td_error node_state_code_page(struct node_state *s, struct node_page **out,
                                   const struct td_hash *hash)
{
    struct td_bytes code;
    *out = node_cache_code(s, hash);
    if (*out == NULL)
        return TD_E_NOMEM;
    if ((*out)->bytes != NULL) {
        s->stats.hits++;
        return TD_OK;
    }
    s->stats.misses++;
    const enum td_error err = store_chain_code(node_cache_db(s), hash, &s->scratch, &code);
    return err == TD_OK ? node_cache_set_code(s, *out, code) : err;
}

enum td_error node_state_code(struct node_state *s, struct td_bytes *out,
                              const struct td_hash *hash, struct td_arena *arena)
{
    struct node_page *p;
    *out = td_bytes_of(NULL, 0);
    node_cache_lock(s);
    const enum td_error err = node_state_code_page(s, &p, hash);
    uint8_t *copy = err == TD_OK ? td_arena_get(arena, p->len, 4) : NULL;
    if (copy == NULL)
        return node_cache_unlock(s, err == TD_OK ? TD_E_NOSPACE : err);
    memcpy(copy, p->bytes, p->len);
    *out = td_bytes_of(copy, p->len);
    return node_cache_unlock(s, TD_OK);
}

enum td_error node_state_point(struct node_state *s, struct td_bytes *out, uint64_t height,
                               struct td_arena *arena)
{
    node_cache_lock(s);
    return node_cache_unlock(s, store_chain_point(node_cache_db(s), height, arena, out));
}

/* ---- proofs */

/* A node of the lowest level of a tier above the first. */
static enum td_error node_of(struct node_state *s, struct td_p2_digest *out,
                             const struct node_state_past *when, uint32_t tier, uint32_t index)
{
    struct td_bytes bytes;
    struct node_page *p;
    enum td_error err =
        when == NULL ? TD_E_NOTFOUND : replaced(s, &bytes, node_page_id(tier, index), when->height);
    if (err == TD_OK && bytes.len != sizeof *out)
        return TD_E_CORRUPT;
    if (err == TD_OK)
        memcpy(out, bytes.ptr, sizeof *out);
    if (err != TD_E_NOTFOUND)
        return err;
    if (s->log != NULL) {
        *out = *node_logged_node(s, tier * NODE_PAGE_LEVELS, index);
        return TD_OK;
    }
    err = node_cache_page(s, &p, tier, index / NODE_PAGE_WIDTH, false);
    if (err == TD_OK)
        *out = p->nodes[index % NODE_PAGE_WIDTH];
    return err;
}

/* The lowest level of the page that holds node `own`.  Above the leaves that node is left out. */
static enum td_error page_of(struct node_state *s, struct td_p2_digest nodes[NODE_PAGE_WIDTH],
                             const struct node_state_past *when, uint32_t tier, uint32_t own)
{
    const uint32_t level = tier * NODE_PAGE_LEVELS, first = own - own % NODE_PAGE_WIDTH;
    const uint32_t last = ((when == NULL ? s->leaf_count : when->head.leaf_count) - 1u) >> level;
    struct node_leaf leaves[NODE_PAGE_WIDTH];
    enum td_error err = TD_OK;
    uint32_t count = 0;
    for (uint32_t i = 0; i < NODE_PAGE_WIDTH && err == TD_OK; i++) {
        if (first + i > last)
            nodes[i] = *exec_tree_empty(level);
        else if (tier == 0)
            err = node_state_leaf(s, &leaves[count++], when, first + i);
        else if (first + i != own)
            err = node_of(s, &nodes[i], when, tier, first + i);
    }
    if (err == TD_OK)
        node_leaves_hash(nodes, leaves, count);
    return err;
}

enum td_error node_state_proof(struct node_state *s, struct exec_tree_place *out,
                               struct td_p2_digest siblings[EXEC_TREE_DEPTH],
                               const struct node_state_past *when, const struct td_p2_digest *key)
{
    struct td_p2_digest nodes[NODE_PAGE_WIDTH], top = {{{0}}};
    struct node_leaf leaf;
    node_cache_lock(s);
    enum td_error err = node_cache_unlock(s, node_state_find(s, &leaf, &out->index, when, key));
    for (uint32_t level = 0; level < EXEC_TREE_DEPTH && err == TD_OK; level++) {
        const uint32_t own = out->index >> level;
        const uint32_t width = NODE_PAGE_WIDTH >> level % NODE_PAGE_LEVELS;
        if (width == NODE_PAGE_WIDTH) {
            node_cache_lock(s);
            err = node_cache_unlock(s, page_of(s, nodes, when, level / NODE_PAGE_LEVELS, own));
            if (err != TD_OK)
                return err;
            if (level > 0)
                nodes[own % width] = top;
        }
        siblings[level] = nodes[(own % width) ^ 1u];
        (void)node_tree_fold(nodes, nodes, width, level);
        top = nodes[0];
    }
    if (err != TD_OK)
        return err;
    node_leaves_value(&out->leaf, &leaf, 1);
    return when == NULL || td_p2_digest_eq(&top, &when->head.root) ? TD_OK : TD_E_CORRUPT;
}
