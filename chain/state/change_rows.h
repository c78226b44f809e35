/* The change rows of a converted database: in `redo`, what each block since the list has written.
 *
 *     row = height of the state before it 8 | for each leaf: its number 4, the leaf (leaf.h)
 *
 * A leaf whose key and next are as before is *short*: it lacks them, and has 0x40 added to its
 * kind.
 *
 * Numbers are little-endian.  Every block that writes the state has a row, so a missing one breaks
 * the chain of heights. */
#pragma once

#include "chain/state/page.h"

#define NODE_CHANGE_ROW_HEAD_BYTES sizeof(uint64_t)
#define NODE_CHANGE_BYTES_MAX (sizeof(uint32_t) + NODE_LEAF_BYTES_MAX)

/* Makes leaf[len] short in place if it has the key and next of `old`, and returns its length. */
size_t node_change_shorten(uint8_t *leaf, size_t len, const uint8_t *old);

/* A leaf of a row, at its full length. */
struct node_changed_leaf {
    uint32_t index, len;
    bool is_short; /* key and next are zero, and stand for the old ones */
    uint8_t bytes[NODE_LEAF_BYTES_MAX];
};
/* Reads the number and leaf that `row` begins with, and returns their bytes; 0: it is malformed. */
size_t node_change_read(struct node_changed_leaf *out, struct td_bytes row);
/* Gives a short leaf the key and next of `old`. */
void node_change_complete(uint8_t *leaf, const uint8_t *old);

struct node_change {
    uint32_t index;
    uint16_t len;
    bool is_short;
    size_t at; /* of the leaf in `bytes` */
};

/* The rows in memory.  It begins zeroed, but for the list's height. */
struct node_change_rows {
    uint64_t height; /* of the last row */
    uint64_t rows, changes;
    struct node_change *leaves; /* [count]; once sorted, the newest of each leaf by number */
    size_t count, count_max;
    uint8_t *bytes;
    size_t len, cap;
};

/* Adds the next row.  TD_E_CORRUPT: it is malformed, or does not follow the last.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_change_rows_add(struct node_change_rows *c, uint64_t height,
                                                 struct td_bytes row);
/* Is called after the last row. */
void node_change_rows_sort(struct node_change_rows *c);
void node_change_rows_free(struct node_change_rows *c);

/* A row of tier 0 whose nodes are older than its leaves. */
struct node_changed_page {
    uint8_t *row;
    uint32_t len;
    uint32_t quarters; /* bit i: one of the leaves 4 i .. 4 i + 3 has changed */
};

/* Lays the changes over `page`, which is empty if it is new, and writes the result to out->row,
 * which has NODE_PAGE_BYTES_MAX.  Without any, out->quarters is 0 and nothing is written.  False:
 * they do not make a page together. */
bool node_change_rows_apply(const struct node_change_rows *c, struct node_changed_page *out,
                            struct td_bytes page, uint32_t number);
/* Brings their nodes up to date, which is several times cheaper for many pages at once.  False: a
 * leaf is malformed. */
bool node_changed_pages_hash(const struct node_changed_page *pages, size_t count);
