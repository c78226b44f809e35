#include "chain/state/change_rows.h"

#include <stdlib.h>
#include <string.h>

/* A row of tier 0 begins with a node for each quarter of its leaves, and the two above them. */
#define QUARTERS 4u
#define QUARTER_LEAVES (NODE_PAGE_WIDTH / QUARTERS)
#define NODE_BYTES sizeof(struct td_p2_digest)
#define AT_ONCE 16u
#define KIND_SHORT 0x40u
#define KEYS_BYTES (NODE_LEAF_BYTES_MIN - NODE_LEAF_KEY_AT)

size_t node_change_shorten(uint8_t *leaf, size_t len, const uint8_t *old)
{
    if (memcmp(leaf + NODE_LEAF_KEY_AT, old + NODE_LEAF_KEY_AT, KEYS_BYTES) != 0)
        return len;
    leaf[0] |= KIND_SHORT;
    memmove(leaf + NODE_LEAF_KEY_AT, leaf + NODE_LEAF_BYTES_MIN, len - NODE_LEAF_BYTES_MIN);
    return len - KEYS_BYTES;
}

size_t node_change_read(struct node_changed_leaf *out, struct td_bytes row)
{
    if (row.len <= sizeof out->index)
        return 0;
    memcpy(&out->index, row.ptr, sizeof out->index);
    const uint8_t *leaf = row.ptr + sizeof out->index;
    out->is_short = (leaf[0] & KIND_SHORT) != 0;
    const size_t lacking = out->is_short ? KEYS_BYTES : 0;
    const size_t left = row.len - sizeof out->index + lacking;
    const size_t most = left < sizeof out->bytes ? left : sizeof out->bytes;
    out->bytes[0] = leaf[0] & (uint8_t)~KIND_SHORT;
    memset(out->bytes + NODE_LEAF_KEY_AT, 0, KEYS_BYTES);
    memcpy(out->bytes + NODE_LEAF_KEY_AT + lacking, leaf + NODE_LEAF_KEY_AT,
           most - NODE_LEAF_KEY_AT - lacking);
    out->len = (uint32_t)node_leaf_read(NULL, out->bytes, most);
    return out->len == 0 ? 0 : sizeof out->index + out->len - lacking;
}

void node_change_complete(uint8_t *leaf, const uint8_t *old)
{
    memcpy(leaf + NODE_LEAF_KEY_AT, old + NODE_LEAF_KEY_AT, KEYS_BYTES);
}

/* ---- rows */

/* Makes room for one more leaf of `len` bytes. */
static bool make_room(struct node_change_rows *c, size_t len)
{
    const size_t count = c->count + 1u;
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
    for (size_t at = sizeof before, used; at < row.len; at += used, c->changes++) {
        struct node_changed_leaf leaf;
        if ((used = node_change_read(&leaf, td_bytes_of(row.ptr + at, row.len - at))) == 0)
            return TD_E_CORRUPT;
        if (!make_room(c, leaf.len))
            return TD_E_NOMEM;
        c->leaves[c->count++] =
            (struct node_change){leaf.index, (uint16_t)leaf.len, leaf.is_short, c->len};
        memcpy(c->bytes + c->len, leaf.bytes, leaf.len);
        c->len += leaf.len;
    }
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
    for (size_t i = 0; i < c->count; i++) {
        struct node_change *older = &c->leaves[i], *newer = older + 1;
        if (i + 1u == c->count || newer->index != older->index) {
            c->leaves[kept++] = *older;
        } else if (newer->is_short) {
            node_change_complete(c->bytes + newer->at, c->bytes + older->at);
            newer->is_short = older->is_short;
        }
    }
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

bool node_change_rows_apply(const struct node_change_rows *c, struct node_changed_page *out,
                            struct td_bytes page, uint32_t number)
{
    size_t next = first_from(c, number), at = NODE_PAGE_HEAD_BYTES;
    out->quarters = 0;
    if (!is_in(c, next, number))
        return page.len > 0;
    for (size_t i = 0; i < QUARTERS; i++)
        memcpy(out->row + i * NODE_BYTES,
               page.len > 0 ? (const void *)(page.ptr + i * NODE_BYTES) : exec_tree_empty(2),
               NODE_BYTES);
    out->len = NODE_PAGE_HEAD_BYTES;
    for (uint32_t i = 0; i < NODE_PAGE_WIDTH && (at < page.len || is_in(c, next, number)); i++) {
        struct td_bytes leaf = td_bytes_of(NULL, 0);
        if (at < page.len) {
            leaf = td_bytes_of(page.ptr + at, node_leaf_read(NULL, page.ptr + at, page.len - at));
            at += leaf.len;
        }
        const struct td_bytes old = leaf;
        bool is_short = false;
        if (is_in(c, next, number) && c->leaves[next].index % NODE_PAGE_WIDTH == i) {
            leaf = td_bytes_of(c->bytes + c->leaves[next].at, c->leaves[next].len);
            out->quarters |= 1u << i / QUARTER_LEAVES;
            is_short = c->leaves[next++].is_short;
        }
        if (leaf.len == 0 || (is_short && old.len == 0))
            return false;
        memcpy(out->row + out->len, leaf.ptr, leaf.len);
        if (is_short)
            node_change_complete(out->row + out->len, old.ptr);
        out->len += (uint32_t)leaf.len;
    }
    return at >= page.len;
}

/* ---- hashing */

/* Quarters that wait to be hashed together.  A row's last may lack some leaves. */
struct quarters {
    struct node_leaf leaves[AT_ONCE * QUARTER_LEAVES];
    uint32_t leaf_counts[AT_ONCE];
    uint8_t *nodes[AT_ONCE]; /* their places in the rows */
    size_t count;
};

static void hash_quarters(struct quarters *q)
{
    struct td_p2_digest nodes[AT_ONCE * QUARTER_LEAVES];
    const size_t count = q->count * QUARTER_LEAVES;
    node_leaves_hash(nodes, q->leaves, count);
    for (size_t i = 0; i < count; i++)
        if (i % QUARTER_LEAVES >= q->leaf_counts[i / QUARTER_LEAVES])
            nodes[i] = *exec_tree_empty(0);
    (void)node_tree_fold(nodes, nodes, node_tree_fold(nodes, nodes, count, 0), 1);
    for (size_t i = 0; i < q->count; i++)
        memcpy(q->nodes[i], &nodes[i], NODE_BYTES);
    q->count = 0;
}

static bool add_quarters(struct quarters *q, const struct node_changed_page *page)
{
    size_t at = NODE_PAGE_HEAD_BYTES;
    for (uint32_t quarter = 0; page->quarters >> quarter != 0; quarter++) {
        const bool changed = (page->quarters >> quarter & 1u) != 0;
        struct node_leaf *leaves = &q->leaves[q->count * QUARTER_LEAVES];
        uint32_t n = 0;
        for (size_t len; n < QUARTER_LEAVES && at < page->len; n++, at += len)
            if ((len = node_leaf_read(changed ? &leaves[n] : NULL, page->row + at,
                                      page->len - at)) == 0)
                return false;
        if (!changed)
            continue;
        memset(leaves + n, 0, (QUARTER_LEAVES - n) * sizeof *leaves);
        q->leaf_counts[q->count] = n;
        q->nodes[q->count++] = page->row + quarter * NODE_BYTES;
        if (q->count == AT_ONCE)
            hash_quarters(q);
    }
    return true;
}

bool node_changed_pages_hash(const struct node_changed_page *pages, size_t count)
{
    struct quarters q;
    struct td_p2_digest nodes[AT_ONCE * QUARTERS];
    q.count = 0;
    for (size_t i = 0; i < count; i++)
        if (!add_quarters(&q, &pages[i]))
            return false;
    hash_quarters(&q);
    for (size_t at = 0; at < count; at += AT_ONCE) {
        const size_t n = count - at < AT_ONCE ? count - at : AT_ONCE;
        for (size_t i = 0; i < n; i++)
            memcpy(&nodes[i * QUARTERS], pages[at + i].row, QUARTERS * NODE_BYTES);
        (void)node_tree_fold(nodes, nodes, n * QUARTERS, 2);
        for (size_t i = 0; i < n; i++)
            memcpy(pages[at + i].row + QUARTERS * NODE_BYTES, &nodes[2u * i], 2u * NODE_BYTES);
    }
    return true;
}
