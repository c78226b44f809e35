/* The stored leaves against the root, and the table of keys against the leaves. */
#include <stdio.h>
#include <stdlib.h>

#include "chain/state/state_internal.h"
#include "chain/state/view.h"
#include "executor/tree/chunk.h"
#include "storage/chain_form.h"

/* The same for a row and for its leaf; a sum of these compares the two sets without sorting. */
static uint64_t mark_of(uint64_t prefix, uint32_t index)
{
    const uint64_t x = prefix ^ index * UINT64_C(0x9e3779b97f4a7c15);
    return (x ^ x >> 32) * UINT64_C(0xff51afd7ed558ccd);
}

static enum td_error take_away(void *sum, uint64_t prefix, uint32_t index)
{
    *(uint64_t *)sum -= mark_of(prefix, index);
    return TD_E_NOTFOUND;
}

struct verifying {
    struct node_leaf leaves[EXEC_CHUNK_LEAVES];
    struct td_p2_digest nodes[EXEC_CHUNK_LEAVES];
    uint64_t sum;
    struct td_p2_digest roots[]; /* of chunks */
};

static enum td_error hash_all(struct verifying *v, struct node_state_view *view,
                              uint32_t leaf_count, uint32_t indexed)
{
    size_t chunks = 0;
    for (uint32_t first = 0; first < leaf_count;) {
        const uint32_t left = leaf_count - first;
        const uint32_t count = left < EXEC_CHUNK_LEAVES ? left : EXEC_CHUNK_LEAVES;
        const enum td_error err = node_state_view_leaves(view, v->leaves, first, count);
        if (err != TD_OK)
            return err;
        for (uint32_t i = 0; i < count && first + i < indexed; i++)
            v->sum += mark_of(node_key_prefix(&v->leaves[i].key), first + i);
        node_leaves_root(&v->roots[chunks++], v->nodes, v->leaves, count, EXEC_CHUNK_LEVEL);
        first += count;
    }
    for (uint32_t level = EXEC_CHUNK_LEVEL; level < EXEC_TREE_DEPTH; level++)
        chunks = node_tree_fold(v->roots, v->roots, chunks, level);
    return TD_OK;
}

static enum td_error verify(struct store_chain_reader *r, struct node_state_view *view,
                            const struct exec_tree_head *head, struct store_error *error)
{
    const char *what = "its leaves cannot be read";
    uint64_t height;
    uint32_t indexed;
    struct verifying *v =
        calloc(1, sizeof *v + (head->leaf_count / EXEC_CHUNK_LEAVES + 1u) * sizeof v->roots[0]);
    enum td_error err = v == NULL ? TD_E_NOMEM : node_state_item_read(r, &height, &indexed);
    if (err == TD_OK)
        err = hash_all(v, view, head->leaf_count, indexed);
    if (err == TD_OK) {
        what = "its leaves do not hash to its root";
        err = td_p2_digest_eq(&v->roots[0], &head->root) ? TD_OK : TD_E_CORRUPT;
    }
    if (err == TD_OK) {
        what = "its index of keys does not match its leaves";
        err = store_chain_keys(r, INT64_MAX, indexed, take_away, &v->sum);
        if (err == TD_E_NOTFOUND)
            err = v->sum == 0 ? TD_OK : TD_E_CORRUPT;
    }
    if (err != TD_OK && node_state_view_why(view)[0] != '\0')
        snprintf(error->text, sizeof error->text, "%s", node_state_view_why(view));
    else if (err != TD_OK)
        snprintf(error->text, sizeof error->text, "the stored state: %s (%s)", what,
                 td_error_text(err));
    free(v);
    return err;
}

enum td_error node_state_verify(struct store_chain_reader *r, const struct exec_tree_head *head,
                                struct store_error *error)
{
    const bool own_transaction = !store_chain_is_reading(r);
    struct node_state_view *view;
    enum td_error err = node_state_view_open(&view, r, error);
    if (err != TD_OK)
        return err;
    err = verify(r, view, head, error);
    node_state_view_close(view);
    if (own_transaction)
        store_chain_read_end(r);
    return err;
}
