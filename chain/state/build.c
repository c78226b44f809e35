#include "chain/state/build.h"

#include <stdlib.h>
#include <string.h>

#include "chain/state/keys.h"

#define CHUNK_PAGES 256u
#define CHUNK_LEAVES (CHUNK_PAGES * NODE_PAGE_WIDTH)
#define RUN_KEYS (UINT32_C(1) << 22) /* 48 MiB, and as much again to sort them */
#define COMMIT_CHUNKS 32u            /* 16 MiB of pages */
#define COMMIT_KEYS (UINT32_C(1) << 18)

struct node_state_build {
    struct store_chain *writer;
    struct store_error *error;
    bool off, only_pages;
    uint32_t leaf_count, waiting; /* in all; of them in `leaves` */
    struct node_key_list keys;
    /* The page of each tier that is being filled, and how many nodes its lowest level has had. */
    struct td_p2_digest open[NODE_PAGE_TIERS][NODE_PAGE_NODES];
    uint32_t filled[NODE_PAGE_TIERS];
    struct td_p2_digest root;
    struct node_leaf leaves[CHUNK_LEAVES];
    struct td_p2_digest nodes[CHUNK_LEAVES];
};

struct node_state_build *node_state_build_new(struct store_chain *writer, struct store_error *error)
{
    struct node_state_build *b = calloc(1, sizeof *b);
    if (b == NULL)
        return NULL;
    b->writer = writer;
    b->error = error;
    for (uint32_t tier = 0; tier < NODE_PAGE_TIERS; tier++)
        node_page_blank(b->open[tier], tier);
    return b;
}

void node_state_build_off(struct node_state_build *b)
{
    b->off = true;
}

void node_state_build_only_pages(struct node_state_build *b)
{
    b->only_pages = true;
}

void node_state_build_free(struct node_state_build *b)
{
    if (b != NULL)
        node_key_list_free(&b->keys);
    free(b);
}

static enum td_error commit(struct node_state_build *b)
{
    const enum td_error err = store_chain_commit(b->writer, b->error);
    return err == TD_OK ? store_chain_begin(b->writer) : err;
}

static enum td_error write_keys(struct node_state_build *b)
{
    enum td_error err = TD_OK;
    node_key_list_sort(&b->keys);
    store_chain_select(b->writer, b->off);
    for (uint32_t i = 0; i < b->keys.count && err == TD_OK; i++) {
        store_chain_put_key(b->writer, node_key_entry_prefix(&b->keys.at[i]), b->keys.at[i].index);
        if ((i + 1u) % COMMIT_KEYS == 0)
            err = commit(b);
    }
    store_chain_select(b->writer, false);
    b->keys.count = 0;
    return err;
}

/* Writes the open page of a tier; returns its root. */
static struct td_p2_digest close_page(struct node_state_build *b, uint32_t tier)
{
    struct td_p2_digest root, *nodes = b->open[tier];
    for (uint32_t step = 0; step < NODE_PAGE_LEVELS; step++)
        (void)node_tree_fold(step + 1u < NODE_PAGE_LEVELS ? &nodes[node_page_place(step + 1u, 0)]
                                                          : &root,
                             &nodes[node_page_place(step, 0)], NODE_PAGE_WIDTH >> step, 0);
    store_chain_put_page(b->writer, tier, (b->filled[tier] - 1u) / NODE_PAGE_WIDTH,
                         td_bytes_of((const uint8_t *)nodes, sizeof b->open[tier]));
    node_page_blank(nodes, tier);
    return root;
}

/* The next node of a tier's lowest level. */
static void add_node(struct node_state_build *b, uint32_t tier, struct td_p2_digest node)
{
    for (; tier < NODE_PAGE_TIERS; tier++) {
        b->open[tier][b->filled[tier]++ % NODE_PAGE_WIDTH] = node;
        if (b->filled[tier] % NODE_PAGE_WIDTH != 0)
            return;
        node = close_page(b, tier);
    }
    b->root = node;
}

static void write_chunk(struct node_state_build *b)
{
    const uint32_t pages = (b->waiting + NODE_PAGE_WIDTH - 1u) / NODE_PAGE_WIDTH;
    const uint32_t first = (b->leaf_count - b->waiting) / NODE_PAGE_WIDTH;
    const size_t width = (size_t)pages * NODE_PAGE_WIDTH;
    struct td_p2_digest *two = b->nodes, *three = two + width / 4u, *four = three + width / 8u;
    uint8_t row[NODE_PAGE_BYTES_MAX];
    node_leaves_hash(b->nodes, b->leaves, b->waiting);
    for (size_t i = b->waiting; i < width; i++)
        b->nodes[i] = *exec_tree_empty(0);
    (void)node_tree_fold(b->nodes, b->nodes, width, 0);
    (void)node_tree_fold(two, b->nodes, width / 2u, 1);
    (void)node_tree_fold(three, two, width / 4u, 2);
    (void)node_tree_fold(four, three, width / 8u, 3);
    store_chain_select(b->writer, b->off);
    for (uint32_t page = 0, leaf = 0; page < pages; page++) {
        size_t len = NODE_PAGE_HEAD_BYTES;
        memcpy(row, two + (size_t)4 * page, 4u * sizeof *two);
        memcpy(row + 4u * sizeof *two, three + (size_t)2 * page, 2u * sizeof *three);
        for (uint32_t i = 0; i < NODE_PAGE_WIDTH && leaf < b->waiting; i++)
            len += node_leaf_write(row + len, &b->leaves[leaf++]);
        store_chain_put_page(b->writer, 0, first + page, td_bytes_of(row, len));
        add_node(b, 1, four[page]);
    }
    store_chain_select(b->writer, false);
    b->waiting = 0;
}

enum td_error node_state_build_add(struct node_state_build *b, const struct node_leaf *leaves,
                                   uint32_t count)
{
    enum td_error err = TD_OK;
    if (count > UINT32_MAX - b->leaf_count)
        return TD_E_LIMIT;
    for (uint32_t i = 0; i < count && err == TD_OK; i++) {
        if (!node_key_list_reserve(&b->keys, 1))
            return TD_E_NOMEM;
        if (!b->only_pages)
            b->keys.at[b->keys.count++] = node_key_entry_of(&leaves[i].key, b->leaf_count);
        b->leaf_count++;
        b->leaves[b->waiting++] = leaves[i];
        if (b->waiting == CHUNK_LEAVES)
            write_chunk(b);
        if (b->keys.count == RUN_KEYS)
            err = write_keys(b);
        else if (b->leaf_count % (COMMIT_CHUNKS * CHUNK_LEAVES) == 0)
            err = commit(b);
    }
    return err;
}

enum td_error node_state_build_end(struct node_state_build *b, uint64_t height,
                                   const struct exec_tree_head *want)
{
    uint8_t item[NODE_ITEM_STATE_BYTES];
    if (b->leaf_count == 0 || b->leaf_count != want->leaf_count)
        return TD_E_CORRUPT;
    write_chunk(b);
    store_chain_select(b->writer, b->off);
    for (uint32_t tier = 1; tier < NODE_PAGE_TIERS; tier++)
        if (b->filled[tier] % NODE_PAGE_WIDTH != 0)
            add_node(b, tier + 1u, close_page(b, tier));
    store_chain_select(b->writer, false);
    if (!td_p2_digest_eq(&b->root, &want->root))
        return TD_E_CORRUPT;
    if (b->only_pages)
        return TD_OK;
    const enum td_error err = write_keys(b);
    node_state_item_encode(item, height, b->leaf_count);
    if (err != TD_OK)
        return err;
    store_chain_select(b->writer, b->off);
    store_chain_put_item(b->writer, NODE_ITEM_STATE, td_bytes_of(item, sizeof item));
    store_chain_select(b->writer, false);
    return TD_OK;
}
