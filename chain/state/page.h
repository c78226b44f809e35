/* Pages of the state tree: four levels of one subtree in one row of the database.
 *
 *     tier 0, page n      leaves 16 n .. 16 n + 15:  the 6 nodes of levels 2 and 3 | the leaves
 *     tier t = 1 .. 7     16 nodes of level 4 t from 16 n on, and the 8, 4 and 2 above them
 *
 * Levels 0 and 1 are not stored but hashed from the leaves (leaf.h), so that a page of leaves fits
 * a page of SQLite.  A node without a leaf below it holds the constant of its level. */
#pragma once

#include "chain/state/leaf.h"
#include "storage/chain.h"

#define NODE_PAGE_LEVELS 4u
#define NODE_PAGE_WIDTH 16u
#define NODE_PAGE_NODES 30u
#define NODE_PAGE_TIERS (EXEC_TREE_DEPTH / NODE_PAGE_LEVELS)
#define NODE_PAGE_STORED_FROM 24u /* the first node in a row of tier 0 */
#define NODE_PAGE_HEAD_BYTES                                                                       \
    ((NODE_PAGE_NODES - NODE_PAGE_STORED_FROM) * sizeof(struct td_p2_digest))
#define NODE_PAGE_BYTES_MAX (NODE_PAGE_HEAD_BYTES + (size_t)NODE_PAGE_WIDTH * NODE_LEAF_BYTES_MAX)

/* Items of the chain database, beside those of chain/blocks/chain.h. */
#define NODE_ITEM_STATE 32u   /* height 8 | leaves that the table of keys has for certain 4 */
#define NODE_ITEM_HISTORY 33u /* height 8 from which on state history is complete */
#define NODE_ITEM_STATE_BYTES 12u

/* The page that holds a node below the root, and the node's place in it. */
static inline uint32_t node_page_number(uint32_t level, uint32_t index)
{
    return index >> (NODE_PAGE_LEVELS - level % NODE_PAGE_LEVELS);
}

static inline uint32_t node_page_place(uint32_t level, uint32_t index)
{
    const uint32_t width = NODE_PAGE_WIDTH >> level % NODE_PAGE_LEVELS;
    return 2u * (NODE_PAGE_WIDTH - width) + index % width;
}

static inline uint32_t node_page_count(uint32_t leaves)
{
    return leaves / NODE_PAGE_WIDTH + (leaves % NODE_PAGE_WIDTH != 0 ? 1u : 0u);
}

/* A page without leaves. */
void node_page_blank(struct td_p2_digest nodes[NODE_PAGE_NODES], uint32_t tier);

void node_state_item_encode(uint8_t out[NODE_ITEM_STATE_BYTES], uint64_t height, uint32_t indexed);

/* Hashes the two top nodes of a row of tier 0, which has NODE_PAGE_HEAD_BYTES at least, to its node
 * of level 4. */
void node_page_root(struct td_p2_digest *out, const uint8_t *row);

/* Decodes a row of tier 0.  False: it does not have exactly `count` leaves. */
bool node_page_leaves(struct node_leaf *out, struct td_bytes row, uint32_t count);

/* Leaves first .. first + count - 1 from the database; `first` begins a page and the last leaf ends
 * one or the tree.  TD_E_CORRUPT, also for a missing page; TD_E_IO; TD_E_UNSUPPORTED: the pages are
 * in the page log, and need a view (view.h). */
TD_MUST_CHECK enum td_error node_pages_read(struct node_leaf *out, struct store_chain_reader *r,
                                            uint32_t first, uint32_t count);
