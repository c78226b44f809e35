/* From one state to the next.  Staging does all that can fail: it encodes the rows, and brings into
 * the cache every page that applying will change. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/state/change_rows.h"
#include "chain/state/checkpoint_internal.h"

/* Entries of the log that opening replays: under a second. */
#define REDO_ENTRIES_MAX (UINT32_C(1) << 18)
/* Keys that a block writes beyond twice its own, so that an idle chain finishes a run. */
#define KEYS_PER_BLOCK 64u
#define SLICE 32u                        /* leaves that are staged under one lock */
#define AHEAD 8u                         /* nodes between prefetching a page and writing to it */
#define SEGMENT_BYTES ((size_t)60 << 10) /* below malloc's threshold for mapping */

enum row_kind { ROW_PAGE, ROW_CODE, ROW_KEYS, ROW_RUN, ROW_REDO, ROW_HISTORY };

/* Followed by its bytes, padded to 8.  Those of a code begin with its hash. */
struct row {
    enum row_kind kind;
    uint32_t len;
    uint64_t place;
};

struct segment {
    struct segment *next;
    size_t len, cap;
    uint8_t bytes[];
};

struct new_row {
    struct node_page *page;
    const uint8_t *bytes; /* in a segment */
    uint32_t len;
};

struct node_state_delta {
    uint64_t height, redo_dropped; /* the log goes up to that height; 0: none of it */
    uint32_t indexed;
    bool off;
    struct segment *first, *last;
    size_t bytes;
    /* With the page log.  `bytes` then counts the changed pages too, which wait in the cache. */
    uint8_t *changes; /* the change row; NULL: the state is in rows */
    size_t changes_len;
    uint32_t change_count;
    struct store_list list; /* count 0: none */
    /* Until it is applied. */
    const struct exec_tree_update *update;
    struct new_row *rows;
    uint32_t row_count, redo_entries, redo_blocks_dropped, drained;
    size_t pages_written; /* the first of the dirty ones */
    struct node_key_list inserted;
    struct node_undo *undo;
};

struct staging {
    struct node_state *s;
    struct node_state_delta *d;
    const void *source;
    /* The record of a written leaf that is no mere predecessor; *out holds the old one. */
    enum td_error (*record)(struct staging *g, struct exec_diff_record *out,
                            const struct exec_tree_change *c);
};

static size_t padded(size_t len)
{
    return (len + 7u) & ~(size_t)7u;
}

/* Room for the row's bytes; NULL without memory. */
static uint8_t *add_row(struct node_state_delta *d, enum row_kind kind, uint64_t place, size_t len)
{
    const struct row row = {kind, (uint32_t)len, place};
    const size_t need = sizeof row + padded(len);
    if (d->last == NULL || need > d->last->cap - d->last->len) {
        const size_t cap = need > SEGMENT_BYTES ? need : SEGMENT_BYTES;
        struct segment *more = malloc(sizeof *more + cap);
        if (more == NULL)
            return NULL;
        *more = (struct segment){.cap = cap};
        *(d->last == NULL ? &d->first : &d->last->next) = more;
        d->last = more;
    }
    uint8_t *at = d->last->bytes + d->last->len;
    memcpy(at, &row, sizeof row);
    d->last->len += need;
    d->bytes += need;
    return at + sizeof row;
}

static enum td_error add_bytes(struct node_state_delta *d, enum row_kind kind, uint64_t place,
                               const void *bytes, size_t len)
{
    uint8_t *at = add_row(d, kind, place, len);
    if (at != NULL)
        memcpy(at, bytes, len);
    return at == NULL ? TD_E_NOMEM : TD_OK;
}

static enum td_error add_history(struct node_state_delta *d, uint64_t place, const void *bytes,
                                 size_t len)
{
    if (d->undo == NULL)
        return TD_OK;
    struct node_undo_entry *e = &d->undo->entries[d->undo->count++];
    e->place = place;
    e->len = (uint32_t)len;
    memcpy(e->bytes, bytes, len);
    return add_bytes(d, ROW_HISTORY, place, bytes, len);
}

/* ---- leaves */

/* The nodes of one level that the update changes. */
struct level {
    const struct exec_tree_node *at, *end;
};

static struct level level_of(const struct exec_tree_update *u, uint32_t level)
{
    if (u->node_count == 0)
        return (struct level){NULL, NULL};
    struct level l = {u->nodes, u->nodes + u->node_count};
    while (l.at < l.end && l.at->level < level)
        l.at++;
    const struct exec_tree_node *end = l.at;
    while (end < l.end && end->level == level)
        end++;
    return (struct level){l.at, end};
}

/* Appends the leaf after change `c` to row[*len]. */
static enum td_error stage_leaf(struct staging *g, uint8_t *row, size_t *len,
                                const struct node_page *p, const struct exec_tree_change *c)
{
    const uint32_t i = c->index % NODE_PAGE_WIDTH;
    struct node_leaf leaf = {.key = c->now.key};
    enum td_error err = TD_OK;
    if ((c->old != NULL) != (i < p->leaf_count))
        return TD_E_CORRUPT;
    if (c->old != NULL) {
        const size_t used = node_leaf_read(&leaf, p->bytes + p->at[i], p->len - p->at[i]);
        err = used == 0 ? TD_E_CORRUPT
                        : add_history(g->d, node_page_id(0, c->index), p->bytes + p->at[i], used);
    } else {
        TD_ASSERT(g->d->inserted.at != NULL);
        g->d->inserted.at[g->d->inserted.count++] = node_key_entry_of(&leaf.key, c->index);
    }
    if (err == TD_OK && c->access != EXEC_TREE_NONE)
        err = g->record(g, &leaf.record, c);
    leaf.next = c->now.next;
    *len += node_leaf_write(row + *len, &leaf);
    return err;
}

/* The page of change *next, which moves behind that page; upper: levels 2 and 3. */
static enum td_error stage_page(struct staging *g, uint32_t *next, struct level upper[2])
{
    const struct exec_tree_update *u = g->d->update;
    const uint32_t number = u->changes[*next].index / NODE_PAGE_WIDTH;
    uint8_t row[NODE_PAGE_BYTES_MAX];
    size_t len = NODE_PAGE_HEAD_BYTES;
    struct node_page *p;
    enum td_error err = node_cache_page(g->s, &p, 0, number, false);
    if (err != TD_OK)
        return err;
    p->kept_for = g->d->height;
    memcpy(row, &p->nodes[NODE_PAGE_STORED_FROM], len);
    for (struct level *l = upper; l < upper + 2; l++)
        for (; l->at != l->end && node_page_number(l->at->level, l->at->index) == number; l->at++)
            memcpy(row + (node_page_place(l->at->level, l->at->index) - NODE_PAGE_STORED_FROM) *
                             sizeof l->at->digest,
                   &l->at->digest, sizeof l->at->digest);
    for (uint32_t i = 0; i < NODE_PAGE_WIDTH && err == TD_OK; i++) {
        const bool touched =
            *next < u->change_count && u->changes[*next].index == number * NODE_PAGE_WIDTH + i;
        const struct exec_tree_change *c = touched ? &u->changes[(*next)++] : NULL;
        if (c != NULL && c->written) {
            err = stage_leaf(g, row, &len, p, c);
        } else if (i < p->leaf_count) {
            memcpy(row + len, p->bytes + p->at[i], (size_t)(p->at[i + 1u] - p->at[i]));
            len += (size_t)(p->at[i + 1u] - p->at[i]);
        }
    }
    uint8_t *copy =
        err == TD_OK && node_cache_reserve_row(p, len) ? add_row(g->d, ROW_PAGE, p->id, len) : NULL;
    if (copy == NULL)
        return err == TD_OK ? TD_E_NOMEM : err;
    memcpy(copy, row, len);
    g->d->rows[g->d->row_count++] = (struct new_row){p, copy, (uint32_t)len};
    return TD_OK;
}

/* The same with the page log: the written leaves go into the change row, and the page gets room for
 * them. */
static enum td_error stage_changes(struct staging *g, uint32_t *next)
{
    struct node_state_delta *d = g->d;
    const struct exec_tree_update *u = d->update;
    const uint32_t number = u->changes[*next].index / NODE_PAGE_WIDTH;
    struct node_page *p;
    enum td_error err = node_cache_page(g->s, &p, 0, number, false);
    if (err != TD_OK)
        return err;
    size_t room = p->len > 0 ? p->len : NODE_PAGE_HEAD_BYTES;
    p->kept_for = d->height;
    for (; *next < u->change_count && u->changes[*next].index / NODE_PAGE_WIDTH == number;
         (*next)++) {
        const struct exec_tree_change *c = &u->changes[*next];
        const uint32_t i = c->index % NODE_PAGE_WIDTH;
        if (!c->written)
            continue;
        TD_ASSERT(d->changes != NULL);
        memcpy(d->changes + d->changes_len, &c->index, sizeof c->index);
        const size_t begin = d->changes_len += sizeof c->index;
        if ((err = stage_leaf(g, d->changes, &d->changes_len, p, c)) != TD_OK)
            return err;
        const size_t old = i < p->leaf_count ? (size_t)(p->at[i + 1u] - p->at[i]) : 0;
        room += d->changes_len - begin > old ? d->changes_len - begin - old : 0;
        if (old > 0)
            d->changes_len = begin + node_change_shorten(d->changes + begin, d->changes_len - begin,
                                                         p->bytes + p->at[i]);
        d->change_count++;
    }
    d->bytes += room;
    d->rows[d->row_count++] = (struct new_row){.page = p};
    return node_cache_reserve_row(p, room) ? TD_OK : TD_E_NOMEM;
}

static enum td_error stage_leaves(struct staging *g)
{
    const struct exec_tree_update *u = g->d->update;
    struct level upper[2] = {level_of(u, 2), level_of(u, 3)};
    enum td_error err = TD_OK;
    for (uint32_t next = 0; next < u->change_count && err == TD_OK;) {
        uint32_t indexes[SLICE], count = 0, end = next;
        for (; end < u->change_count && count < SLICE; end++)
            if (u->changes[end].written)
                indexes[count++] = u->changes[end].index;
        node_cache_lock(g->s);
        node_cache_prefetch_leaves(g->s, indexes, count);
        while (next < end && err == TD_OK) {
            if (!u->changes[next].written)
                next++;
            else
                err = g->s->log != NULL ? stage_changes(g, &next) : stage_page(g, &next, upper);
        }
        (void)node_cache_unlock(g->s, err);
    }
    return err;
}

/* ---- nodes */

static bool begins_tier(const struct exec_tree_node *n)
{
    return n->level % NODE_PAGE_LEVELS == 0 && n->level > 0 && n->level < EXEC_TREE_DEPTH;
}

/* History has the lowest level of each tier, but no level of one node: no proof contains that. */
static enum td_error stage_history(const struct node_state *s, struct node_state_delta *d,
                                   const struct exec_tree_node *n, const struct td_p2_digest *old)
{
    const uint32_t last = (s->leaf_count - 1u) >> n->level;
    if (last == 0 || n->index > last)
        return TD_OK;
    return add_history(d, node_page_id(n->level / NODE_PAGE_LEVELS, n->index), old, sizeof *old);
}

static enum td_error stage_node(struct staging *g, const struct exec_tree_node *n)
{
    const uint32_t tier = n->level / NODE_PAGE_LEVELS;
    struct node_page *p;
    const enum td_error err = node_cache_page(g->s, &p, tier, n->index / NODE_PAGE_WIDTH, false);
    if (err != TD_OK)
        return err;
    p->kept_for = g->d->height;
    return stage_history(g->s, g->d, n, &p->nodes[n->index % NODE_PAGE_WIDTH]);
}

static enum td_error stage_nodes(struct staging *g, struct level logged)
{
    struct node_state_delta *d = g->d;
    const struct exec_tree_update *u = d->update;
    struct node_redo_entry e;
    uint8_t *log = add_row(d, ROW_REDO, 0, d->redo_entries * sizeof e);
    enum td_error err = log == NULL ? TD_E_NOMEM : TD_OK;
    for (uint32_t i = 0; i < d->redo_entries && err == TD_OK; i++) {
        e = (struct node_redo_entry){logged.at[i].index, logged.at[i].digest};
        memcpy(log + i * sizeof e, &e, sizeof e);
    }
    for (uint32_t i = 0; i < u->node_count && err == TD_OK; i++) {
        if (!begins_tier(&u->nodes[i]))
            continue;
        node_cache_lock(g->s);
        err = node_cache_unlock(g->s, stage_node(g, &u->nodes[i]));
    }
    return err;
}

/* With the page log no node is stored, but history has them all the same. */
static enum td_error stage_logged(const struct node_state *s, struct node_state_delta *d)
{
    const struct exec_tree_update *u = d->update;
    const struct store_list *ready = &s->log->ready;
    enum td_error err = TD_OK;
    for (uint32_t i = 0; d->undo != NULL && i < u->node_count && err == TD_OK; i++)
        if (begins_tier(&u->nodes[i]))
            err = stage_history(s, d, &u->nodes[i],
                                node_logged_node(s, u->nodes[i].level, u->nodes[i].index));
    if (err != TD_OK || ready->count == 0)
        return err;
    d->list = *ready;
    d->list.files = malloc(ready->count * sizeof *ready->files);
    if (d->list.files == NULL)
        return TD_E_NOMEM;
    memcpy(d->list.files, ready->files, ready->count * sizeof *ready->files);
    d->redo_dropped = ready->height;
    return TD_OK;
}

/* ---- what earlier blocks left to be written.  Only this thread changes it: no lock. */

/* Pages of nodes as they are before this block, the longest unwritten first, until the log is short
 * enough and half of the cache is free of them. */
static enum td_error stage_old_nodes(const struct node_state *s, struct node_state_delta *d)
{
    uint64_t entries = d->redo_entries;
    const struct node_page *p = s->first_dirty;
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < s->redo_count; i++)
        entries += s->redo[i].entries;
    while (d->redo_blocks_dropped < s->redo_count && err == TD_OK &&
           (s->redo_count - d->redo_blocks_dropped == NODE_REDO_BLOCKS ||
            entries > REDO_ENTRIES_MAX ||
            (s->dirty_count - d->pages_written) * sizeof *p > s->bytes_max / 2u)) {
        const struct node_redo *oldest = &s->redo[d->redo_blocks_dropped++];
        entries -= oldest->entries;
        d->redo_dropped = oldest->height;
        for (; p != NULL && p->dirty_since <= oldest->height && err == TD_OK; p = p->next_dirty) {
            err = add_bytes(d, ROW_PAGE, p->id, p->nodes, sizeof p->nodes);
            d->pages_written++;
        }
    }
    return err;
}

static enum td_error stage_old_keys(const struct node_state *s, struct node_state_delta *d)
{
    const uint32_t left = s->draining.count == 0 ? 0 : s->draining.count - s->drained;
    const uint64_t due = 2u * (uint64_t)d->inserted.count + KEYS_PER_BLOCK;
    d->drained = due < left ? (uint32_t)due : left;
    d->indexed = left > 0 && d->drained == left ? s->draining_end : s->indexed;
    if (d->drained == 0)
        return TD_OK;
    const struct node_key_entry *first = s->draining.at + s->drained;
    const enum td_error err = add_bytes(d, ROW_KEYS, 0, first, d->drained * sizeof *first);
    if (err != TD_OK || d->drained == left)
        return err;
    const struct node_key_run run = {d->height, node_key_entry_prefix(first + d->drained),
                                     s->indexed, s->draining_end};
    return add_bytes(d, ROW_RUN, 0, &run, sizeof run);
}

/* ---- staging */

/* A new code stays in the cache until the database has it. */
static enum td_error stage_code(struct staging *g, const struct td_hash *hash, struct td_bytes code,
                                const struct td_p2_digest *digest)
{
    uint8_t *at = add_row(g->d, ROW_CODE, 0, TD_HASH_BYTES + code.len);
    if (at == NULL)
        return TD_E_NOMEM;
    memcpy(at, hash->b, TD_HASH_BYTES);
    memcpy(at + TD_HASH_BYTES, code.ptr, code.len);
    node_cache_lock(g->s);
    struct node_page *p = node_cache_code(g->s, hash);
    if (p == NULL)
        return node_cache_unlock(g->s, TD_E_NOMEM);
    p->kept_for = g->d->height;
    p->code.digest = *digest;
    p->code.digested = true;
    return node_cache_unlock(g->s, node_cache_set_code(g->s, p, code));
}

static enum td_error make_room(struct node_state *s, struct node_state_delta *d)
{
    const struct exec_tree_update *u = d->update;
    const uint32_t inserts = u->now.leaf_count - s->leaf_count;
    size_t replaced = u->change_count;
    d->rows = malloc(((size_t)d->redo_entries + 1u) * sizeof *d->rows);
    if (s->history) {
        for (uint32_t i = 0; i < u->node_count; i++)
            replaced += begins_tier(&u->nodes[i]) ? 1u : 0u;
        d->undo = malloc(sizeof *d->undo + replaced * sizeof d->undo->entries[0]);
        if (d->undo == NULL)
            return TD_E_NOMEM;
        *d->undo = (struct node_undo){.height = d->height};
    }
    if (s->log != NULL) {
        d->changes = malloc(NODE_CHANGE_ROW_HEAD_BYTES + u->change_count * NODE_CHANGE_BYTES_MAX);
        if (d->changes == NULL)
            return TD_E_NOMEM;
        memcpy(d->changes, &s->height, NODE_CHANGE_ROW_HEAD_BYTES);
        d->changes_len = NODE_CHANGE_ROW_HEAD_BYTES;
    }
    node_cache_lock(s);
    const bool room =
        d->rows != NULL && (s->log == NULL || node_logged_reserve(s, u->now.leaf_count)) &&
        node_key_list_reserve(&d->inserted, inserts) && node_key_list_reserve(&s->filling, inserts);
    return node_cache_unlock(s, room ? TD_OK : TD_E_NOMEM);
}

/* `err`: of what was staged before. */
static enum td_error stage(struct staging *g, struct node_state_delta **out, enum td_error err)
{
    struct node_state_delta *d = g->d;
    const struct level logged = level_of(d->update, NODE_PAGE_LEVELS);
    d->redo_entries = logged.at == NULL ? 0 : (uint32_t)(logged.end - logged.at);
    if (err == TD_OK)
        err = make_room(g->s, d);
    if (err == TD_OK)
        err = stage_leaves(g);
    if (err == TD_OK)
        err = g->s->log != NULL ? stage_logged(g->s, d) : stage_nodes(g, logged);
    if (err == TD_OK && g->s->log == NULL)
        err = stage_old_nodes(g->s, d);
    if (err == TD_OK)
        err = stage_old_keys(g->s, d);
    if (err != TD_OK)
        node_state_delta_free(d);
    *out = err == TD_OK ? d : NULL;
    return err;
}

static struct node_state_delta *delta_new(const struct node_state *s, uint64_t height,
                                          const struct exec_tree_update *update)
{
    struct node_state_delta *d = calloc(1, sizeof *d);
    TD_ASSERT(height > s->height);
    if (d != NULL) {
        d->height = height;
        d->off = s->off;
        d->update = update;
    }
    return d;
}

/* Accesses are the block's accounts, then its slots; those of the off-chain tree stand last. */
static enum td_error record_of_block(struct staging *g, struct exec_diff_record *out,
                                     const struct exec_tree_change *c)
{
    const struct exec_state *block = g->source;
    const uint32_t accounts = g->s->off ? 0 : exec_state_account_count(block);
    const uint32_t first =
        g->s->off ? exec_state_slot_count(block) - exec_state_off_slot_count(block) : 0;
    if (c->access >= accounts) {
        *out = (struct exec_diff_record){
            .value = exec_state_slot_at(block, first + c->access - accounts)->now};
        return TD_OK;
    }
    out->is_account = true;
    out->account = exec_state_account_at(block, c->access)->now;
    if (out->account.code_bytes == 0)
        return TD_OK;
    const struct node_page *p = node_cache_code(g->s, &out->account.code_hash);
    if (p == NULL || !p->code.digested)
        return p == NULL ? TD_E_NOMEM : TD_E_CORRUPT;
    out->code_digest = p->code.digest;
    return TD_OK;
}

enum td_error node_state_stage(struct node_state *s, struct node_state_delta **out, uint64_t height,
                               const struct exec_tree_update *update,
                               const struct exec_state *block)
{
    struct staging g = {s, delta_new(s, height, update), block, record_of_block};
    enum td_error err = TD_OK;
    *out = NULL;
    if (g.d == NULL)
        return TD_E_NOMEM;
    for (uint32_t i = 0; !s->off && i < exec_state_code_count(block) && err == TD_OK; i++) {
        const struct exec_state_code *code = exec_state_code_at(block, i);
        struct td_p2_digest digest;
        if (!code->made || code->bytes.len == 0)
            continue;
        exec_code_digest(&digest, code->bytes);
        err = stage_code(&g, &code->hash, code->bytes, &digest);
    }
    return stage(&g, out, err);
}

/* Access i is entry i. */
static enum td_error record_of_diff(struct staging *g, struct exec_diff_record *out,
                                    const struct exec_tree_change *c)
{
    *out = ((const struct exec_diff_applied *)g->source)->entries[c->access].now;
    return TD_OK;
}

enum td_error node_state_stage_diff(struct node_state *s, struct node_state_delta **out,
                                    uint64_t height, const struct exec_diff_applied *diff)
{
    struct staging g = {s, delta_new(s, height, &diff->update), diff, record_of_diff};
    enum td_error err = TD_OK;
    *out = NULL;
    if (g.d == NULL)
        return TD_E_NOMEM;
    for (uint32_t i = 0; i < diff->entry_count && err == TD_OK; i++) {
        const struct exec_diff_entry *e = &diff->entries[i];
        if (e->code_changed && e->code.len > 0)
            err = stage_code(&g, &e->now.account.code_hash, e->code, &e->now.code_digest);
    }
    return stage(&g, out, err);
}

/* ---- applying */

static void apply_rows(struct node_state *s, const struct node_state_delta *d)
{
    struct node_page *p = NULL;
    for (uint32_t i = 0; i < d->row_count; i++) {
        const struct new_row *r = &d->rows[i];
        const bool whole = node_cache_set_row(s, r->page, r->bytes, r->len);
        TD_ASSERT(whole);
    }
    for (size_t i = 0; i < d->pages_written; i++) {
        struct node_page *written = s->first_dirty;
        s->first_dirty = written->next_dirty;
        s->dirty_count--;
        written->dirty_since = 0;
        written->kept_for = d->height;
    }
    for (uint32_t i = 0; i < d->update->node_count; i++) {
        const struct exec_tree_node *n = &d->update->nodes[i];
        if (n->level == EXEC_TREE_DEPTH)
            break;
        if (d->update->node_count - i > AHEAD + 1u) /* the root is the last */
            node_cache_prefetch(s, n[AHEAD].level, &n[AHEAD].index, 1);
        const uint32_t tier = n->level / NODE_PAGE_LEVELS;
        const uint32_t number = node_page_number(n->level, n->index);
        if (p == NULL || p->id != node_page_id(tier, number))
            p = node_cache_find(s, tier, number);
        p->nodes[node_page_place(n->level, n->index)] = n->digest;
        p->known |= 1u << node_page_place(n->level, n->index);
        if (tier > 0)
            node_cache_dirty(s, p, d->height);
    }
    s->redo_count -= d->redo_blocks_dropped;
    memmove(s->redo, s->redo + d->redo_blocks_dropped, s->redo_count * sizeof *s->redo);
    s->redo[s->redo_count++] = (struct node_redo){d->height, d->redo_entries};
}

/* Takes the page's leaves from the change row at *at, and its nodes from their levels. */
static void apply_changes(struct node_state *s, struct node_page *p,
                          const struct node_state_delta *d, size_t *at,
                          struct level low[NODE_PAGE_LEVELS])
{
    for (uint32_t index; *at < d->changes_len;) {
        struct node_changed_leaf leaf;
        memcpy(&index, d->changes + *at, sizeof index);
        if (index / NODE_PAGE_WIDTH != p->id)
            break;
        *at += node_change_read(&leaf, td_bytes_of(d->changes + *at, d->changes_len - *at));
        if (leaf.is_short)
            node_change_complete(leaf.bytes, p->bytes + p->at[index % NODE_PAGE_WIDTH]);
        node_cache_set_leaf(s, p, index % NODE_PAGE_WIDTH, td_bytes_of(leaf.bytes, leaf.len));
    }
    for (struct level *l = low; l < low + NODE_PAGE_LEVELS; l++)
        for (; l->at != l->end && node_page_number(l->at->level, l->at->index) == p->id; l->at++) {
            p->nodes[node_page_place(l->at->level, l->at->index)] = l->at->digest;
            p->known |= 1u << node_page_place(l->at->level, l->at->index);
        }
    memcpy(p->bytes, &p->nodes[NODE_PAGE_STORED_FROM], NODE_PAGE_HEAD_BYTES);
    p->kept_for = 0; /* a checkpoint holds it from here on, and the database never gets it */
    node_logged_dirty(s, p, d->height);
}

static void apply_logged(struct node_state *s, const struct node_state_delta *d)
{
    const struct exec_tree_update *u = d->update;
    struct node_state_log *l = s->log;
    struct level low[NODE_PAGE_LEVELS];
    size_t at = NODE_CHANGE_ROW_HEAD_BYTES;
    for (uint32_t level = 0; level < NODE_PAGE_LEVELS; level++)
        low[level] = level_of(u, level);
    for (uint32_t i = 0; i < d->row_count; i++) {
        if (d->row_count - i > AHEAD) {
            __builtin_prefetch(d->rows[i + AHEAD].page);
            __builtin_prefetch(d->rows[i + AHEAD / 2u].page->bytes);
        }
        apply_changes(s, d->rows[i].page, d, &at, low);
    }
    for (uint32_t i = 0; i < u->node_count; i++)
        if (u->nodes[i].level >= NODE_PAGE_LEVELS && u->nodes[i].level < EXEC_TREE_DEPTH)
            l->nodes[u->nodes[i].level][u->nodes[i].index] = u->nodes[i].digest;
    node_key_map_add(l->keys, d->inserted.at, d->inserted.count);
    l->blocks++;
    l->changes += d->change_count;
    if (d->list.count > 0)
        l->ready.count = 0;
}

static void apply_keys(struct node_state *s, const struct node_state_delta *d)
{
    const struct exec_tree_update *u = d->update;
    node_key_list_merge(&s->filling, &d->inserted); /* new leaves come in order of key */
    for (uint32_t i = u->change_count - d->inserted.count; i < u->change_count; i++) {
        const struct td_p2_digest *key = &u->changes[i].now.key;
        *node_cache_hint(s, key) = (struct node_hint){key->e[3].v, u->changes[i].index};
    }
    s->indexed = d->indexed;
    s->drained += d->drained;
    if (d->drained > 0)
        s->drained_height = d->height;
}

static void free_staged(struct node_state_delta *d)
{
    free(d->rows);
    free(d->undo);
    node_key_list_free(&d->inserted);
    d->rows = NULL;
    d->row_count = 0;
    d->undo = NULL;
    d->update = NULL;
}

void node_state_apply(struct node_state *s, struct node_state_delta *delta)
{
    struct node_undo **end = &s->undo;
    node_cache_lock(s);
    (s->log != NULL ? apply_logged : apply_rows)(s, delta);
    apply_keys(s, delta);
    while (*end != NULL)
        end = &(*end)->newer;
    *end = delta->undo;
    delta->undo = NULL;
    s->height = delta->height;
    s->leaf_count = delta->update->now.leaf_count;
    (void)node_cache_unlock(s, TD_OK);
    free_staged(delta);
}

/* ---- writing */

static void put_row(struct store_chain *writer, const struct row *row, const uint8_t *bytes,
                    uint64_t height)
{
    struct node_key_entry e;
    struct td_hash hash;
    switch (row->kind) {
    case ROW_PAGE:
        store_chain_put_page(writer, (uint32_t)(row->place >> 32), (uint32_t)row->place,
                             td_bytes_of(bytes, row->len));
        break;
    case ROW_CODE:
        memcpy(hash.b, bytes, sizeof hash.b);
        store_chain_put_code(writer, &hash,
                             td_bytes_of(bytes + sizeof hash.b, row->len - sizeof hash.b));
        break;
    case ROW_KEYS:
        for (size_t at = 0; at < row->len; at += sizeof e) {
            memcpy(&e, bytes + at, sizeof e);
            store_chain_put_key(writer, node_key_entry_prefix(&e), e.index);
        }
        break;
    case ROW_RUN:
        store_chain_put_item(writer, NODE_ITEM_KEY_RUN, td_bytes_of(bytes, row->len));
        break;
    case ROW_REDO:
        store_chain_put_redo(writer, height, td_bytes_of(bytes, row->len));
        break;
    case ROW_HISTORY:
        store_chain_put_history(writer, row->place, height, td_bytes_of(bytes, row->len));
        break;
    }
}

void node_state_delta_put(const struct node_state_delta *delta, struct store_chain *writer)
{
    uint8_t item[NODE_ITEM_STATE_BYTES];
    store_chain_select(writer, delta->off);
    if (delta->redo_dropped > 0)
        store_chain_drop_redo(writer, delta->redo_dropped);
    for (const struct segment *g = delta->first; g != NULL; g = g->next) {
        struct row row;
        for (size_t at = 0; at < g->len; at += sizeof row + padded(row.len)) {
            memcpy(&row, g->bytes + at, sizeof row);
            put_row(writer, &row, g->bytes + at + sizeof row, delta->height);
        }
    }
    if (delta->changes != NULL)
        store_chain_put_redo(writer, delta->height,
                             td_bytes_of(delta->changes, delta->changes_len));
    if (delta->list.count > 0)
        store_chain_put_list(writer, &delta->list);
    node_state_item_encode(item, delta->height, delta->indexed);
    store_chain_put_item(writer, NODE_ITEM_STATE, td_bytes_of(item, sizeof item));
    store_chain_select(writer, false);
}

size_t node_state_delta_bytes(const struct node_state_delta *delta)
{
    return delta->bytes;
}

void node_state_delta_free(struct node_state_delta *delta)
{
    if (delta == NULL)
        return;
    free_staged(delta);
    while (delta->first != NULL) {
        struct segment *g = delta->first;
        delta->first = g->next;
        free(g);
    }
    free(delta->changes);
    free(delta->list.files);
    free(delta);
}
