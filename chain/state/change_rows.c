#include "chain/state/change_rows.h"

#include <stdlib.h>
#include <string.h>

/* Makes room for a row of `len` bytes and its leaves. */
static bool make_room(struct node_change_rows *c, size_t len)
{
    const size_t count = c->count + len / NODE_LEAF_BYTES_MIN + 1u;
    if (len > c->cap - c->len) {
        uint8_t *bytes = realloc(c->bytes, 2u * (c->len + len));
        if (bytes == NULL)
            return false;
        c->bytes = bytes;
        c->cap = 2u * (c->len + len);
    }
    if (count > c->count_max) {
        struct node_change *leaves = realloc(c->leaves, 2u * count * sizeof *leaves);
        if (leaves == NULL)
            return false;
        c->leaves = leaves;
        c->count_max = 2u * count;
    }
    return true;
}

enum td_error node_change_rows_add(struct node_change_rows *c, uint64_t height, struct td_bytes row)
{
    uint64_t before;
    if (row.len < sizeof before)
        return TD_E_CORRUPT;
    memcpy(&before, row.ptr, sizeof before);
    if (before != c->height || height <= before)
        return TD_E_CORRUPT;
    if (!make_room(c, row.len))
        return TD_E_NOMEM;
    memcpy(c->bytes + c->len, row.ptr, row.len);
    for (size_t at = sizeof before; at < row.len; c->changes++) {
        uint32_t index;
        if (row.len - at < sizeof index)
            return TD_E_CORRUPT;
        memcpy(&index, row.ptr + at, sizeof index);
        at += sizeof index;
        const size_t len = node_leaf_read(NULL, row.ptr + at, row.len - at);
        if (len == 0)
            return TD_E_CORRUPT;
        c->leaves[c->count++] = (struct node_change){index, (uint32_t)len, c->len + at};
        at += len;
    }
    c->len += row.len;
    c->height = height;
    c->rows++;
    return TD_OK;
}

static int by_index_and_age(const void *a, const void *b)
{
    const struct node_change *x = a, *y = b;
    if (x->index != y->index)
        return x->index < y->index ? -1 : 1;
    return (x->at > y->at) - (x->at < y->at);
}

void node_change_rows_sort(struct node_change_rows *c)
{
    size_t kept = 0;
    if (c->count > 1u)
        qsort(c->leaves, c->count, sizeof *c->leaves, by_index_and_age);
    for (size_t i = 0; i < c->count; i++)
        if (i + 1u == c->count || c->leaves[i + 1u].index != c->leaves[i].index)
            c->leaves[kept++] = c->leaves[i];
    c->count = kept;
}

void node_change_rows_free(struct node_change_rows *c)
{
    free(c->leaves);
    free(c->bytes);
    *c = (struct node_change_rows){.leaves = NULL};
}

/* ---- pages */

/* The first change in this page or a later one. */
static size_t first_from(const struct node_change_rows *c, uint32_t number)
{
    size_t low = 0, high = c->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2u;
        if (c->leaves[middle].index / NODE_PAGE_WIDTH < number)
            low = middle + 1u;
        else
            high = middle;
    }
    return low;
}

static bool is_in(const struct node_change_rows *c, size_t i, uint32_t number)
{
    return i < c->count && c->leaves[i].index / NODE_PAGE_WIDTH == number;
}

/* Writes the nodes that a row begins with. */
static void hash_head(uint8_t *row, const struct node_leaf *leaves, uint32_t count)
{
    struct td_p2_digest nodes[NODE_PAGE_NODES];
    node_leaves_hash(nodes, leaves, count);
    for (uint32_t i = count; i < NODE_PAGE_WIDTH; i++)
        nodes[i] = *exec_tree_empty(0);
    for (uint32_t level = 0; level + 1u < NODE_PAGE_LEVELS; level++)
        (void)node_tree_fold(&nodes[node_page_place(level + 1u, 0)],
                             &nodes[node_page_place(level, 0)], NODE_PAGE_WIDTH >> level, level);
    memcpy(row, &nodes[NODE_PAGE_STORED_FROM], NODE_PAGE_HEAD_BYTES);
}

bool node_change_rows_apply(const struct node_change_rows *c, struct td_bytes *page,
                            uint8_t room[NODE_PAGE_BYTES_MAX], uint32_t number)
{
    struct node_leaf leaves[NODE_PAGE_WIDTH];
    size_t next = first_from(c, number), at = NODE_PAGE_HEAD_BYTES, len = NODE_PAGE_HEAD_BYTES;
    uint32_t count = 0;
    if (!is_in(c, next, number))
        return page->len > 0;
    for (; count < NODE_PAGE_WIDTH && (at < page->len || is_in(c, next, number)); count++) {
        struct td_bytes leaf = td_bytes_of(NULL, 0);
        if (at < page->len) {
            leaf =
                td_bytes_of(page->ptr + at, node_leaf_read(NULL, page->ptr + at, page->len - at));
            at += leaf.len;
        }
        if (is_in(c, next, number) && c->leaves[next].index % NODE_PAGE_WIDTH == count) {
            leaf = td_bytes_of(c->bytes + c->leaves[next].at, c->leaves[next].len);
            next++;
        }
        if (node_leaf_read(&leaves[count], leaf.ptr, leaf.len) == 0)
            return false;
        memcpy(room + len, leaf.ptr, leaf.len);
        len += leaf.len;
    }
    if (at < page->len)
        return false;
    hash_head(room, leaves, count);
    *page = td_bytes_of(room, len);
    return true;
}
