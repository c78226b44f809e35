/* The state of a converted database: opening it, its upper nodes, and reading its pages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chain/state/checkpoint_internal.h"
#include "chain/state/damage.h"
#include "chain/state/view_internal.h"

/* They bound what opening reads and hashes again. */
#define CHANGES_MAX (UINT64_C(1) << 18)
#define BLOCKS_MAX 4096u
/* The hints of the default cache have room for as many. */
#define UNMAPPED_LEAVES_MAX (UINT32_C(1) << 20)
#define BYTES_PER_PAGE (2u * sizeof(struct td_p2_digest) + sizeof(struct node_page_place))
#define AT_ONCE 32u

/* ---- the upper nodes */

/* Room that is never written takes no memory. */
static bool grow(struct node_state_log *l, uint32_t pages)
{
    const uint32_t most = pages + pages / 4u;
    for (uint32_t level = NODE_PAGE_LEVELS; level < EXEC_TREE_DEPTH; level++) {
        const size_t count = ((size_t)most >> (level - NODE_PAGE_LEVELS)) + 1u;
        struct td_p2_digest *nodes = realloc(l->nodes[level], count * sizeof *nodes);
        if (nodes == NULL)
            return false;
        l->nodes[level] = nodes;
    }
    l->pages_max = most;
    return true;
}

bool node_logged_reserve(struct node_state *s, uint32_t leaf_count)
{
    struct node_state_log *l = s->log;
    const uint32_t pages = node_page_count(leaf_count);
    const size_t bytes = pages * BYTES_PER_PAGE, half = s->cache_bytes / 2u;
    s->bytes_max = node_cache_room(s->cache_bytes) - (bytes < half ? bytes : half);
    return pages <= l->pages_max || grow(l, pages);
}

static void hash_nodes(struct node_state *s, struct td_p2_digest *root)
{
    struct td_p2_digest **nodes = s->log->nodes;
    size_t count = node_page_count(s->leaf_count);
    for (uint32_t level = NODE_PAGE_LEVELS; level < EXEC_TREE_DEPTH; level++)
        count = node_tree_fold(level + 1u < EXEC_TREE_DEPTH ? nodes[level + 1u] : root,
                               nodes[level], count, level);
}

/* ---- pages */

void node_logged_dirty(struct node_state *s, struct node_page *p, uint64_t height)
{
    s->log->dirty_bytes += p->dirty_since == 0 ? sizeof *p + p->len : 0;
    node_cache_dirty(s, p, height);
}

enum td_error node_logged_read(const struct node_state *s, struct node_page *p, bool waits)
{
    uint8_t room[NODE_PAGE_RECORD_BYTES_MAX];
    struct td_bytes row;
    struct store_error why;
    const enum td_error err = (waits ? node_page_log_read : node_page_log_read_cached)(
        s->log->pages, &row, room, (uint32_t)p->id, &why);
    return err == TD_OK ? node_page_fill(p, row) : err;
}

void node_logged_check(const struct node_state *s, struct node_page **pages, uint32_t count)
{
    const struct td_p2_digest *roots = s->log->nodes[NODE_PAGE_LEVELS];
    struct td_p2_digest tops[2u * AT_ONCE];
    struct node_page **owners[AT_ONCE];
    for (uint32_t at = 0; at < count;) {
        size_t n = 0;
        for (; at < count && n < AT_ONCE; at++) {
            if (pages[at] == NULL)
                continue;
            __builtin_prefetch(&roots[pages[at]->id]);
            memcpy(&tops[2u * n], &pages[at]->nodes[NODE_PAGE_NODES - 2u], 2u * sizeof *tops);
            owners[n++] = &pages[at];
        }
        (void)node_tree_fold(tops, tops, 2u * n, NODE_PAGE_LEVELS - 1u);
        for (size_t i = 0; i < n; i++) {
            if (td_p2_digest_eq(&tops[i], &roots[(*owners[i])->id]))
                continue;
            node_page_free(*owners[i]);
            *owners[i] = NULL;
        }
    }
}

enum td_error node_logged_load(struct node_state *s, struct node_page *p)
{
    struct node_state_log *l = s->log;
    const uint32_t number = (uint32_t)p->id;
    uint8_t room[NODE_PAGE_RECORD_BYTES_MAX];
    struct td_bytes row;
    const enum td_error read = node_page_log_read(l->pages, &row, room, number, &l->damage);
    const enum td_error err = read == TD_OK ? node_page_fill(p, row) : read;
    if (err != TD_OK) {
        node_page_free(p);
        p = NULL;
    }
    node_logged_check(s, &p, 1);
    if (p != NULL || err == TD_E_NOMEM)
        return err;
    l->damage_count++;
    return read != TD_OK ? read : node_page_log_refuse(l->pages, &l->damage, number);
}

uint64_t node_state_damage(struct node_state *s, struct store_error *why)
{
    const uint64_t count = s->log != NULL ? atomic_load(&s->log->damage_count) : 0;
    if (count > 0) {
        node_cache_lock(s);
        *why = s->log->damage;
        (void)node_cache_unlock(s, TD_OK);
    }
    return count;
}

uint64_t node_state_new_damage(struct node_state *s, struct store_error *why)
{
    struct node_state_log *l = s->log;
    if (l == NULL || atomic_load(&l->damage_count) < 2u * l->damage_reported)
        return 0;
    return l->damage_reported = node_state_damage(s, why);
}

/* A page that has changed meanwhile fails the check like a damaged one.  The caller then finds it
 * in the cache, or reads it again under the lock. */
void node_logged_fetch(struct node_state *s, uint32_t number)
{
    struct td_p2_digest root;
    (void)node_cache_unlock(s, TD_OK);
    struct node_page *p = node_page_new(0, number);
    const bool read = p != NULL && node_logged_read(s, p, true) == TD_OK;
    if (read)
        node_page_root(&root, p->bytes);
    node_cache_lock(s);
    if (read && td_p2_digest_eq(&root, node_logged_node(s, NODE_PAGE_LEVELS, number)))
        node_cache_adopt(s, p);
    else if (p != NULL)
        node_page_free(p);
}

/* ---- life.  Nobody else has the state yet. */

/* The page of change *next, which moves behind that page's changes. */
static uint32_t next_page(const struct node_change_rows *c, size_t *next)
{
    const uint32_t number = c->leaves[*next].index / NODE_PAGE_WIDTH;
    while (*next < c->count && c->leaves[*next].index / NODE_PAGE_WIDTH == number)
        (*next)++;
    return number;
}

/* Puts a changed page into the cache; *changed is its row there. */
static enum td_error read_changed(struct node_state *s, struct node_changed_page *changed,
                                  struct node_state_view *v, uint32_t number)
{
    struct td_bytes listed;
    struct node_page *p = node_page_new(0, number);
    if (p == NULL)
        return TD_E_NOMEM;
    enum td_error err = node_view_read(v, changed, &listed, number);
    if (err != TD_OK ||
        (err = node_page_fill(p, td_bytes_of(changed->row, changed->len))) != TD_OK) {
        node_page_free(p);
        return err;
    }
    changed->row = p->bytes;
    node_logged_dirty(s, p, s->height);
    node_cache_adopt(s, p);
    return TD_OK;
}

/* Reads and hashes the next few changed pages, and gives level 4 their roots. */
static enum td_error replay_some(struct node_state *s, struct node_state_view *v, size_t *next,
                                 uint32_t *page_count)
{
    struct node_changed_page changed[AT_ONCE];
    struct td_p2_digest tops[2u * AT_ONCE];
    uint32_t numbers[AT_ONCE];
    size_t n = 0;
    for (; n < AT_ONCE && *next < v->changes.count; n++) {
        numbers[n] = next_page(&v->changes, next);
        *page_count += numbers[n] == *page_count ? 1u : 0u;
        const enum td_error err = numbers[n] < node_page_count(s->leaf_count)
                                      ? read_changed(s, &changed[n], v, numbers[n])
                                      : TD_E_CORRUPT;
        if (err != TD_OK)
            return err;
    }
    if (!node_changed_pages_hash(changed, n))
        return TD_E_CORRUPT;
    for (size_t i = 0; i < n; i++) {
        struct node_page *p = node_cache_find(s, 0, numbers[i]);
        memcpy(&p->nodes[NODE_PAGE_STORED_FROM], p->bytes, NODE_PAGE_HEAD_BYTES);
        memcpy(&tops[2u * i], &p->nodes[NODE_PAGE_NODES - 2u], 2u * sizeof *tops);
    }
    (void)node_tree_fold(tops, tops, 2u * n, NODE_PAGE_LEVELS - 1u);
    for (size_t i = 0; i < n; i++)
        s->log->nodes[NODE_PAGE_LEVELS][numbers[i]] = tops[i];
    return TD_OK;
}

/* Level 4 takes the place of the view's roots, since a page is read before its root changes. */
static enum td_error replay(struct node_state *s, struct node_state_view *v)
{
    struct node_state_log *l = s->log;
    uint32_t page_count = v->listed.list.pages;
    if (page_count > node_page_count(s->leaf_count))
        return TD_E_CORRUPT;
    l->nodes[NODE_PAGE_LEVELS] = v->roots;
    enum td_error err = node_logged_reserve(s, s->leaf_count) ? TD_OK : TD_E_NOMEM;
    v->roots = l->nodes[NODE_PAGE_LEVELS];
    for (size_t next = 0; next < v->changes.count;)
        node_page_log_announce(v->log, next_page(&v->changes, &next));
    for (size_t next = 0; next < v->changes.count && err == TD_OK;)
        err = replay_some(s, v, &next, &page_count);
    v->roots = NULL;
    return err != TD_OK || page_count == node_page_count(s->leaf_count) ? err : TD_E_CORRUPT;
}

enum td_error node_logged_open(struct node_state *s, struct node_state_view *v,
                               const struct node_state_options *options,
                               const struct td_p2_digest *root, struct store_error *error)
{
    struct td_p2_digest found;
    struct node_state_log *l = s->log = calloc(1, sizeof *l);
    if (l == NULL)
        return TD_E_NOMEM;
    l->opened_height = s->height;
    l->blocks = v->changes.rows;
    l->changes = v->changes.changes;
    l->blocks_max = BLOCKS_MAX;
    l->changes_max = CHANGES_MAX;
    l->keys_leaves_max = UNMAPPED_LEAVES_MAX;
    enum td_error err = replay(s, v);
    l->pages = v->log;
    l->pages->disk = options->disk;
    v->log = NULL;
    if (err == TD_OK) {
        hash_nodes(s, &found);
        err = td_p2_digest_eq(&found, root) ? TD_OK : TD_E_CORRUPT;
    }
    if (err == TD_E_CORRUPT)
        (void)snprintf(error->text, sizeof error->text,
                       "the page log does not have the root of block %llu.\n"
                       "See docs/operate/troubleshooting.md, \"Damaged database\".",
                       (unsigned long long)s->height);
    return err;
}

void node_logged_close(struct node_state *s)
{
    struct node_state_log *l = s->log;
    if (l == NULL)
        return;
    atomic_store(&l->pages->stop, true);
    node_checkpoint_wait(s);
    node_key_map_free(l->keys);
    node_page_log_free(l->pages);
    node_page_batch_free(&l->batch);
    for (uint32_t level = NODE_PAGE_LEVELS; level < EXEC_TREE_DEPTH; level++)
        free(l->nodes[level]);
    free(l->ready.files);
    free(l);
}
