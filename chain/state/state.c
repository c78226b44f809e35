/* Opening the state, which redoes what was to be written later; and the bounds of a block. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "chain/state/checkpoint_internal.h"
#include "chain/state/view_internal.h"

#define SCRATCH_BYTES ((size_t)EXEC_TREE_CODE_BYTES_MAX + 1u) /* address space */
/* Keys of one run: 12 MiB, and opening reads two runs' leaves at most. */
#define RUN_KEYS_MAX (UINT32_C(1) << 20)
#define CACHE_BYTES_PER_RUN_KEY 256u
#define AT_ONCE 64u
#define LEAVES_AT_ONCE 4096u
/* Prefetched pages take a quarter of the cache at most, so that they are there when they are used.
 */
#define CACHE_BYTES_PER_WANTED 16384u
#define WANTED_MAX 32768u
#define READER_CACHE_KIB 16384u

static int by_value(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

uint32_t node_indexes_sort(uint32_t *indexes, uint32_t count)
{
    uint32_t kept = 0;
    if (count > 1u)
        qsort(indexes, count, sizeof *indexes, by_value);
    for (uint32_t i = 0; i < count; i++)
        if (kept == 0 || indexes[kept - 1u] != indexes[i])
            indexes[kept++] = indexes[i];
    return kept;
}

enum td_error node_state_item_read(struct store_chain_reader *r, uint64_t *height,
                                   uint32_t *indexed)
{
    uint8_t memory[NODE_ITEM_STATE_BYTES];
    struct td_arena arena;
    struct td_bytes row;
    struct td_reader in;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(r, NODE_ITEM_STATE, &arena, &row);
    if (err != TD_OK)
        return err == TD_E_NOSPACE ? TD_E_CORRUPT : err;
    td_reader_init(&in, row.ptr, row.len);
    *height = td_get_u64(&in);
    *indexed = td_get_u32(&in);
    return td_reader_finish(&in) == TD_OK ? TD_OK : TD_E_CORRUPT;
}

/* ---- the log of nodes.  Nobody else has the state yet, and the pages that it changes stay. */

struct replay {
    struct node_state *s;
    uint32_t *indexes; /* of the changed nodes of one level */
    uint32_t count;
};

static enum td_error replay_entry(struct node_state *s, const struct node_redo_entry *e,
                                  uint64_t height)
{
    if ((uint64_t)e->index << NODE_PAGE_LEVELS >= s->leaf_count)
        return TD_E_CORRUPT;
    for (uint32_t tier = 1; tier < NODE_PAGE_TIERS; tier++) {
        struct node_page *p;
        const enum td_error err =
            node_cache_page(s, &p, tier, e->index >> tier * NODE_PAGE_LEVELS, true);
        if (err != TD_OK)
            return err;
        if (tier == 1u)
            p->nodes[e->index % NODE_PAGE_WIDTH] = e->digest;
        if (p->dirty_since != 0) /* and so are those above it */
            break;
        node_cache_dirty(s, p, height);
    }
    return TD_OK;
}

static enum td_error replay_row(void *ctx, struct td_bytes key, struct td_bytes row)
{
    struct replay *r = ctx;
    struct node_state *s = r->s;
    struct node_redo_entry e;
    struct td_reader in;
    td_reader_init(&in, key.ptr, key.len);
    const struct node_redo redo = {td_get_u64(&in), (uint32_t)(row.len / sizeof e)};
    if (row.len % sizeof e != 0 || redo.height == 0 || redo.height > s->height ||
        s->redo_count == NODE_REDO_BLOCKS)
        return TD_E_CORRUPT;
    s->redo[s->redo_count++] = redo;
    uint32_t *more = realloc(r->indexes, ((size_t)r->count + redo.entries + 1u) * sizeof *more);
    if (more == NULL)
        return TD_E_NOMEM;
    r->indexes = more;
    for (uint32_t i = 0; i < redo.entries; i++) {
        memcpy(&e, row.ptr + i * sizeof e, sizeof e);
        more[r->count + i] = e.index << NODE_PAGE_LEVELS;
    }
    node_prefetch_pages(s, 1, more + r->count, redo.entries);
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < redo.entries && err == TD_OK; i++) {
        memcpy(&e, row.ptr + i * sizeof e, sizeof e);
        r->indexes[r->count++] = e.index;
        err = replay_entry(s, &e, redo.height);
    }
    return err;
}

static struct td_p2_digest *cached_node(const struct node_state *s, uint32_t level, uint32_t index)
{
    struct node_page *p =
        node_cache_find(s, level / NODE_PAGE_LEVELS, node_page_number(level, index));
    return &p->nodes[node_page_place(level, index)];
}

/* Hashes the parents of the changed nodes of `level`, which take their place in the list. */
static void replay_level(struct replay *r, uint32_t level)
{
    struct td_p2_digest nodes[2u * AT_ONCE];
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->count; i++)
        if (count == 0 || r->indexes[count - 1u] != r->indexes[i] / 2u)
            r->indexes[count++] = r->indexes[i] / 2u;
    r->count = count;
    for (uint32_t at = 0; at < count; at += AT_ONCE) {
        const size_t n = count - at < AT_ONCE ? count - at : AT_ONCE;
        for (size_t i = 0; i < n; i++)
            memcpy(&nodes[2u * i], cached_node(r->s, level, 2u * r->indexes[at + i]),
                   2u * sizeof *nodes);
        (void)node_tree_fold(nodes, nodes, 2u * n, level);
        for (size_t i = 0; i < n; i++)
            *cached_node(r->s, level + 1u, r->indexes[at + i]) = nodes[i];
    }
}

static enum td_error replay(struct node_state *s, const struct td_p2_digest *want)
{
    struct replay r = {.s = s};
    struct td_p2_digest root;
    struct node_page *top;
    enum td_error err = store_chain_scan(s->db, STORE_CHAIN_REDO, replay_row, &r);
    r.count = node_indexes_sort(r.indexes, r.count);
    for (uint32_t level = NODE_PAGE_LEVELS; level + 1u < EXEC_TREE_DEPTH && err == TD_OK; level++)
        replay_level(&r, level);
    free(r.indexes);
    if (err == TD_OK)
        err = node_cache_page(s, &top, NODE_PAGE_TIERS - 1u, 0, false);
    if (err != TD_OK)
        return err;
    (void)node_tree_fold(&root, &top->nodes[NODE_PAGE_NODES - 2u], 2, EXEC_TREE_DEPTH - 1u);
    return td_p2_digest_eq(&root, want) ? TD_OK : TD_E_CORRUPT;
}

/* The keys of the leaves `from` .. `end` - 1, sorted. */
static enum td_error read_list(struct node_state *s, struct node_key_list *out,
                               struct node_state_view *v, uint32_t from, uint32_t end)
{
    struct node_leaf *leaves = malloc(LEAVES_AT_ONCE * sizeof *leaves);
    enum td_error err =
        leaves != NULL && node_key_list_reserve(out, end - from) ? TD_OK : TD_E_NOMEM;
    for (uint32_t at = from; at < end && err == TD_OK;) {
        const uint32_t first = at - at % NODE_PAGE_WIDTH, left = s->leaf_count - first;
        const uint32_t count = left < LEAVES_AT_ONCE ? left : LEAVES_AT_ONCE;
        err = node_state_view_leaves(v, leaves, first, count);
        for (; at - first < count && at < end && err == TD_OK; at++)
            out->at[out->count++] = node_key_entry_of(&leaves[at - first].key, at);
    }
    free(leaves);
    node_key_list_sort(out);
    return err;
}

/* The run that the newest block left unfinished; an empty one if there is none. */
static enum td_error read_run(struct node_state *s, struct node_key_run *out)
{
    uint8_t memory[sizeof *out];
    struct td_arena arena;
    struct td_bytes row;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(s->db, NODE_ITEM_KEY_RUN, &arena, &row);
    if (err != TD_E_NOTFOUND && (err != TD_OK || row.len != sizeof *out))
        return err == TD_E_IO ? err : TD_E_CORRUPT;
    if (err == TD_OK)
        memcpy(out, row.ptr, sizeof *out);
    if (err != TD_OK || out->height != s->height || out->first != s->indexed)
        *out = (struct node_key_run){.first = s->indexed, .end = s->indexed};
    return out->first <= out->end && out->end <= s->leaf_count ? TD_OK : TD_E_CORRUPT;
}

/* The keys of the leaves that the table may lack. */
static enum td_error read_keys(struct node_state *s, struct node_state_view *v)
{
    struct node_key_run run;
    enum td_error err = s->indexed == 0 && !s->off ? TD_E_CORRUPT : read_run(s, &run);
    if (err == TD_OK)
        err = read_list(s, &s->draining, v, run.first, run.end);
    if (err != TD_OK)
        return err;
    s->draining_end = run.end;
    s->drained = run.prefix == 0 ? 0 : node_key_list_rank(&s->draining, run.prefix - 1u);
    return read_list(s, &s->filling, v, run.end, s->leaf_count);
}

/* ---- life */

static enum td_error load_empty(struct node_state *s)
{
    if (!node_key_list_reserve(&s->filling, 1))
        return TD_E_NOMEM;
    s->filling.at[s->filling.count++] = node_key_entry_of(&(struct td_p2_digest){{{0}}}, 0);
    s->leaf_count = 1;
    return TD_OK;
}

static enum td_error load(struct node_state *s, const struct node_state_options *options,
                          const struct exec_tree_head *head, struct store_error *error)
{
    struct node_state_view *v;
    store_chain_reader_select(s->db, s->off);
    if (s->off && head->leaf_count <= 1u)
        return load_empty(s);
    enum td_error err = node_state_view_open(&v, s->db, error);
    if (err != TD_OK)
        return err;
    const bool logged = v->listed.files.id != 0 && !s->off;
    s->leaf_count = head->leaf_count;
    if (logged)
        err = node_state_view_load(v);
    if (err == TD_OK)
        err = node_state_item_read(s->db, &s->height, &s->indexed);
    s->durable = s->height;
    if (err == TD_OK && !logged)
        err = replay(s, &head->root);
    if (err == TD_OK)
        err = read_keys(s, v);
    if (err == TD_OK && logged)
        err = node_logged_open(s, v, options, &head->root, error);
    if (v->why.text[0] != '\0')
        *error = v->why;
    node_state_view_close(v);
    store_chain_read_end(s->db);
    return err;
}

enum td_error node_state_open(struct node_state **out, const struct node_state_options *options,
                              const struct store_chain_reader *like,
                              const struct exec_tree_head *head, struct store_error *error)
{
    const size_t bytes = options->cache_bytes == 0 ? NODE_STATE_CACHE_BYTES : options->cache_bytes;
    const size_t run_keys = bytes / CACHE_BYTES_PER_RUN_KEY,
                 wanted = bytes / CACHE_BYTES_PER_WANTED;
    struct node_state *s = calloc(1, sizeof *s);
    enum td_error err = TD_E_NOMEM;
    error->text[0] = '\0';
    *out = NULL;
    if (s != NULL && pthread_mutex_init(&s->lock, NULL) != 0) {
        free(s);
        s = NULL;
    }
    if (s != NULL && node_cache_init(s, bytes) &&
        td_mem_arena_new(&s->scratch, SCRATCH_BYTES) == TD_OK) {
        s->cache_bytes = bytes;
        s->history = options->history;
        s->off = options->off;
        s->run_keys = run_keys < RUN_KEYS_MAX ? (uint32_t)run_keys : RUN_KEYS_MAX;
        s->wanted_max = wanted < WANTED_MAX ? (uint32_t)wanted : WANTED_MAX;
        s->wanted = malloc((s->wanted_max + 1u) * sizeof *s->wanted);
        if (s->wanted != NULL)
            err = store_chain_reader_another(&s->db, like, error);
    }
    if (err == TD_OK)
        err = store_chain_reader_tune(s->db, READER_CACHE_KIB);
    if (err == TD_OK)
        err = load(s, options, head, error);
    if (err == TD_OK) {
        *out = s;
        return TD_OK;
    }
    if (error->text[0] == '\0')
        snprintf(error->text, sizeof error->text, "the state cannot be opened: %s",
                 td_error_text(err));
    node_state_close(s);
    return err;
}

static void forget_undo(struct node_state *s, uint64_t height)
{
    while (s->undo != NULL && s->undo->height <= height) {
        struct node_undo *u = s->undo;
        s->undo = u->newer;
        free(u);
    }
}

void node_state_close(struct node_state *s)
{
    if (s == NULL)
        return;
    node_logged_close(s);
    store_chain_reader_close(s->db);
    for (uint32_t i = 0; i < NODE_PREFETCH_THREADS; i++)
        store_chain_reader_close(s->prefetch_db[i]);
    forget_undo(s, UINT64_MAX);
    node_cache_free(s);
    node_key_list_free(&s->draining);
    node_key_list_free(&s->filling);
    td_mem_arena_free(&s->scratch);
    pthread_mutex_destroy(&s->lock);
    free(s->wanted);
    free(s->found);
    free(s->valued);
    free(s);
}

void node_state_stats(struct node_state *s, struct node_state_stats *out)
{
    node_cache_lock(s);
    *out = s->stats;
    out->leaves = s->leaf_count;
    out->cache_bytes = s->bytes;
    out->reading_keys = s->log != NULL && node_key_map_filling(s->log->keys);
    out->checkpoint_error = s->log != NULL ? atomic_load(&s->log->result) : TD_OK;
    (void)node_cache_unlock(s, TD_OK);
}

/* ---- a block */

/* A run of keys grows with the tree, so that each page of the table gets several at a time. */
static void turn_keys(struct node_state *s)
{
    const uint32_t share = s->leaf_count / 8u + 64u;
    if (s->draining.count > 0 && s->drained == s->draining.count && s->drained_height <= s->durable)
        node_key_list_free(&s->draining);
    if (s->draining.count > 0 || s->filling.count < (share < s->run_keys ? share : s->run_keys))
        return;
    node_key_list_free(&s->draining);
    s->draining = s->filling;
    s->filling = (struct node_key_list){.at = NULL};
    s->draining_end = s->leaf_count;
    s->drained = 0;
}

enum td_error node_state_begin(struct node_state *s)
{
    uint64_t durable = 0;
    uint32_t indexed;
    s->found_count = 0;
    s->found_valued = false;
    node_cache_lock(s);
    enum td_error err = node_state_item_read(s->db, &durable, &indexed);
    if (err == TD_E_NOTFOUND && s->off && s->durable == 0)
        err = TD_OK;
    if (err == TD_E_NOTFOUND || (err == TD_OK && durable > s->height))
        err = TD_E_CORRUPT;
    if (err == TD_OK) {
        s->durable = durable;
        forget_undo(s, durable);
        turn_keys(s);
    }
    s->executing = true;
    err = node_cache_unlock(s, err);
    if (err != TD_OK || s->log == NULL)
        return err;
    if (s->leaf_count > s->log->keys_leaves_max)
        node_key_map_renew(s);
    return node_checkpoint_turn(s);
}

const char *node_state_why(const struct node_state *s)
{
    const struct node_state_log *l = s->log;
    return l != NULL && atomic_load(&l->result) != TD_OK ? l->why.text : "";
}

void node_state_end(struct node_state *s)
{
    node_cache_lock(s);
    s->executing = false;
    (void)node_cache_unlock(s, TD_OK);
}
