/* Both roots in one pass.  Digests are hashed in place, each on its own line of ascent, and only
 * the small list of what is still apart shrinks from level to level. */
#include "base/core/assert.h"
#include "executor/chips.h"
#include "executor/tree/tree_internal.h"

struct pair {
    struct td_p2_digest old;
    struct td_p2_digest now; /* valid once changed */
    bool changed;
};

struct item {
    uint32_t index; /* at the current level */
    struct pair *p;
};

struct climb {
    struct item *items;
    uint32_t count;
    uint32_t level;
    uint32_t leaf_count; /* of the new tree */
    const struct td_p2_digest *siblings;
    uint32_t left; /* siblings not yet used */
};

static inline void hash_leaf(struct pair *p, const struct exec_tree_change *change)
{
    if (change->old != NULL)
        exec_tree_leaf_hash(&p->old, change->old);
    else
        p->old = *exec_tree_empty(0);
    p->changed = change->written;
    if (p->changed)
        exec_tree_leaf_hash(&p->now, &change->now);
}

static void hash_leaves(struct climb *c, struct pair *pairs, const struct exec_tree_change *changes)
{
    for (uint32_t i = 0; i < c->count; i++) {
        hash_leaf(&pairs[i], &changes[i]);
        c->items[i] = (struct item){.index = changes[i].index, .p = &pairs[i]};
    }
}

/* Both children are known: the left one's pair becomes the parent's. */
static void join(struct pair *l, const struct pair *r)
{
    if (l->changed || r->changed) {
        if (!l->changed)
            l->now = l->old;
        td_chip_p2_path(l->now.e, r->changed ? r->now.e : r->old.e, 0, 1);
        l->changed = true;
    }
    td_chip_p2_path(l->old.e, r->old.e, 0, 1);
}

/* A call takes 30 bits of an index: the upper leaves' ways have two parts. */
static void walk(struct td_p2_digest *at, const struct td_p2_digest *siblings, uint32_t index,
                 uint32_t levels)
{
    const uint32_t half = 16;
    if (index >> 30 != 0 && levels > half) {
        td_chip_p2_path(at->e, digest_elements(siblings), index & UINT16_MAX, half);
        siblings += half;
        index >>= half;
        levels -= half;
    }
    td_chip_p2_path(at->e, digest_elements(siblings), index & ((UINT32_C(1) << 30) - 1), levels);
}

/* Up `levels` levels beside siblings that lie one after the other. */
static void ascend(struct item *it, const struct td_p2_digest *siblings, uint32_t levels)
{
    walk(&it->p->old, siblings, it->index, levels);
    if (it->p->changed)
        walk(&it->p->now, siblings, it->index, levels);
    it->index = levels < 32u ? it->index >> levels : 0;
}

static enum exec_tree_verdict take_siblings(struct climb *c, const struct td_p2_digest **out,
                                            uint32_t count)
{
    if (c->left < count)
        return EXEC_TREE_MISSING;
#ifndef TD_CHIPS /* p2_path refuses other words itself, and siblings are used nowhere else */
    if (!words_are_elements(digest_elements(c->siblings), count * TD_P2_DIGEST))
        return EXEC_TREE_WORD;
#endif
    *out = c->siblings;
    c->siblings += count;
    c->left -= count;
    return EXEC_TREE_OK;
}

static enum exec_tree_verdict climb_level(struct climb *c)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        struct item it = c->items[i];
        uint32_t beside = it.index ^ 1u;
        if (i + 1u < c->count && c->items[i + 1u].index == beside) {
            join(it.p, c->items[i + 1u].p);
            it.index >>= 1;
            i++;
        } else {
            const struct td_p2_digest *s = exec_tree_empty(c->level);
            if (!is_empty_subtree(c->level, beside, c->leaf_count)) {
                enum exec_tree_verdict v = take_siblings(c, &s, 1);
                if (v != EXEC_TREE_OK)
                    return v;
            }
            ascend(&it, s, 1);
        }
        c->items[kept++] = it;
    }
    c->count = kept;
    c->level++;
    return EXEC_TREE_OK;
}

/* From a node `index` on, `levels` levels below the root: how many siblings in a row are sent, or
 * are `*empty`.  `last` is the last node that has a leaf below it, index <= last. */
static uint32_t siblings_alike(uint32_t index, uint32_t last, uint32_t levels, bool *empty)
{
    uint32_t differ = index ^ last, run = 0;
    *empty = differ == 0 && (index & 1u) == 0;
    if (differ != 0) /* until they meet, the one on the right is still there */
        return 32u - (uint32_t)__builtin_clz(differ);
    if (index == 0)
        return levels;
    for (; (index & 1u) == (*empty ? 0u : 1u); index >>= 1)
        run++;
    return run;
}

/* One left: its siblings, sent or empty, follow each other in runs that take one call each. */
static enum exec_tree_verdict climb_alone(struct climb *c)
{
    struct item *it = &c->items[0];
    while (c->level < EXEC_TREE_DEPTH) {
        bool empty;
        uint32_t run = siblings_alike(it->index, (c->leaf_count - 1u) >> c->level,
                                      EXEC_TREE_DEPTH - c->level, &empty);
        const struct td_p2_digest *s = exec_tree_empty(c->level);
        if (!empty) {
            enum exec_tree_verdict v = take_siblings(c, &s, run);
            if (v != EXEC_TREE_OK)
                return v;
        }
        ascend(it, s, run);
        c->level += run;
    }
    return EXEC_TREE_OK;
}

static enum exec_tree_verdict climb(struct climb *c)
{
    enum exec_tree_verdict v = EXEC_TREE_OK;
    while (v == EXEC_TREE_OK && c->count > 1)
        v = climb_level(c);
    if (v == EXEC_TREE_OK)
        v = climb_alone(c);
    if (v == EXEC_TREE_OK && c->left > 0)
        v = EXEC_TREE_EXTRA;
    return v;
}

static enum exec_tree_verdict check_root(struct exec_tree_head *now, const struct pair *root,
                                         const struct exec_tree_batch *batch)
{
    if (!digest_eq(&root->old, &batch->old.root))
        return EXEC_TREE_ROOT;
    now->root = root->changed ? root->now : root->old;
    now->leaf_count = batch->old.leaf_count + batch->insert_count;
    return EXEC_TREE_OK;
}

enum exec_tree_verdict exec_tree_verify(struct exec_tree_head *now,
                                        const struct exec_tree_batch *batch,
                                        const struct exec_tree_change *changes,
                                        const struct td_p2_digest *siblings, uint32_t sibling_count,
                                        struct td_arena *arena)
{
    uint32_t count = batch->place_count + batch->insert_count;
    *now = (struct exec_tree_head){.leaf_count = 0};
    if (count == 0) {
        if (sibling_count > 0)
            return EXEC_TREE_EXTRA;
        *now = batch->old;
        return EXEC_TREE_OK;
    }
    struct td_arena_mark mark = td_arena_mark(arena);
    enum exec_tree_verdict v = EXEC_TREE_NOSPACE;
    struct pair *pairs = td_arena_get(arena, count * sizeof *pairs, _Alignof(struct pair));
    struct item *items = td_arena_get(arena, count * sizeof *items, _Alignof(struct item));
    if (pairs != NULL && items != NULL) {
        struct climb c = {.items = items,
                          .count = count,
                          .leaf_count = batch->old.leaf_count + batch->insert_count,
                          .siblings = siblings,
                          .left = sibling_count};
        hash_leaves(&c, pairs, changes);
        v = climb(&c);
        if (v == EXEC_TREE_OK)
            v = check_root(now, items[0].p, batch);
    }
    td_arena_rewind(arena, mark);
    return v;
}

/* ---- depth first */

/* Takes the node of `level` above `leaf` up to level `end`, beside siblings that are sent. */
static inline enum exec_tree_verdict rise(struct climb *c, struct pair *p, uint32_t leaf,
                                          uint32_t level, uint32_t end)
{
    const struct td_p2_digest *siblings;
    if (level == end)
        return EXEC_TREE_OK;
    const enum exec_tree_verdict v = take_siblings(c, &siblings, end - level);
    if (v == EXEC_TREE_OK)
        ascend(&(struct item){leaf >> level, p}, siblings, end - level);
    return v;
}

/* A left child that waits for its sibling.  Their levels fall towards the top of the stack. */
struct waiting {
    struct pair pair;
    uint32_t level;
};

/* Leaves the root in stack[1]; stack[0] stands above every level. */
static enum exec_tree_verdict climb_depth_first(struct climb *c, struct waiting *stack,
                                                const struct exec_tree_change *changes)
{
    const uint32_t height = tree_height(c->leaf_count);
    struct waiting *top = stack;
    top->level = EXEC_TREE_DEPTH;
    for (const struct exec_tree_change *x = changes, *end = x + c->count; x < end; x++) {
        const uint32_t leaf = x->index;
        if (leaf >= (x + 1 < end ? x[1].index : c->leaf_count) || leaf >= c->leaf_count)
            return EXEC_TREE_ORDER;
        /* Neighbours have sibling ancestors at the highest bit in which their indexes differ. */
        const uint32_t meets = x + 1 < end ? tree_height((leaf ^ x[1].index) / 2u + 1u) : height;
        enum exec_tree_verdict v = EXEC_TREE_OK;
        uint32_t level = 0;
        hash_leaf(&(++top)->pair, x);
        for (; top[-1].level < meets; level = (--top)->level + 1u) {
            if ((v = rise(c, &top->pair, leaf, level, top[-1].level)) != EXEC_TREE_OK)
                return v;
            join(&top[-1].pair, &top->pair);
        }
        if ((v = rise(c, &top->pair, leaf, level, meets)) != EXEC_TREE_OK)
            return v;
        top->level = meets;
    }
    TD_ASSERT(top == stack + 1);
    if (height < EXEC_TREE_DEPTH)
        ascend(&(struct item){0, &top->pair}, exec_tree_empty(height), EXEC_TREE_DEPTH - height);
    return c->left > 0 ? EXEC_TREE_EXTRA : EXEC_TREE_OK;
}

enum exec_tree_verdict exec_tree_verify_depth_first(struct exec_tree_head *now,
                                                    const struct exec_tree_batch *batch,
                                                    const struct exec_tree_change *changes,
                                                    const struct td_p2_digest *siblings,
                                                    uint32_t sibling_count)
{
    struct waiting stack[1u + EXEC_TREE_DEPTH + 1u];
    struct climb c = {.count = batch->place_count + batch->insert_count,
                      .leaf_count = batch->old.leaf_count + batch->insert_count,
                      .siblings = siblings,
                      .left = sibling_count};
    if (c.count == 0) /* then the orders are alike, and no arena is needed */
        return exec_tree_verify(now, batch, changes, siblings, sibling_count, NULL);
    *now = (struct exec_tree_head){.leaf_count = 0};
    const enum exec_tree_verdict v = climb_depth_first(&c, stack, changes);
    return v == EXEC_TREE_OK ? check_root(now, &stack[1].pair, batch) : v;
}
