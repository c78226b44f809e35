/* Shared by the files of executor/tree only. */
#pragma once

#include "base/core/memory.h"
#include "executor/tree.h"
#include "executor/tree/hash_queue.h"
#include "executor/workers.h"

#define EXEC_TREE_LEAF_ELEMENTS 27u

/* A leaf, and digests in a row, are nothing but elements one after the other. */
static inline const struct td_kb *leaf_elements(const struct exec_tree_leaf *leaf)
{
    return (const struct td_kb *)(const void *)leaf;
}

static inline const struct td_kb *digest_elements(const struct td_p2_digest *first)
{
    return (const struct td_kb *)(const void *)first;
}

static inline bool digest_eq(const struct td_p2_digest *a, const struct td_p2_digest *b)
{
    uint32_t differ = 0;
#pragma GCC unroll 9
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        differ |= a->e[i].v ^ b->e[i].v;
    return differ == 0;
}

/* Are all of them field elements?  Words of a witness are not, until this said so. */
static inline bool words_are_elements(const struct td_kb *e, uint32_t count)
{
    for (; count >= TD_P2_DIGEST; count -= TD_P2_DIGEST, e += TD_P2_DIGEST) { /* mostly digests */
#pragma GCC unroll 9
        for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
            if (e[i].v >= TD_KB_P)
                return false;
        }
    }
    for (; count > 0; count--, e++) {
        if (e->v >= TD_KB_P)
            return false;
    }
    return true;
}

/* Does the sibling at this place have no leaf below it in the new tree?  level < EXEC_TREE_DEPTH,
 * leaf_count > 0. */
static inline bool is_empty_subtree(uint32_t level, uint32_t index, uint32_t leaf_count)
{
    return index > (leaf_count - 1u) >> level;
}

/* Returns the lowest level at which one node has all of so many leaves below it; leaf_count > 0. */
static inline uint32_t tree_height(uint32_t leaf_count)
{
    uint32_t height = 0, last = leaf_count - 1u;
#pragma GCC unroll 5
    for (uint32_t step = 16; step > 0; step /= 2u)
        if (last >> step != 0)
            last >>= step, height += step;
    return height + last;
}

/* exec_tree_apply, of whose wide levels `workers` share the hashing, unless they are NULL. */
TD_MUST_CHECK enum td_error
exec_tree_apply_by(const struct exec_workers *workers, struct exec_tree_update *out,
                   struct exec_tree_batch *batch, const struct exec_tree_store *store,
                   const struct exec_tree_hasher *hasher, struct td_arena *arena);

/* Stable merge sort of numbers by what they stand for; `before(owner, a, b)` = a goes first.
 * tmp[count]. */
void exec_tree_sort(uint32_t *items, uint32_t *tmp, uint32_t count, const void *owner,
                    bool (*before)(const void *owner, uint32_t a, uint32_t b));
