/* A file of the page log.  Numbers are little-endian.
 *
 *     file       records | directory, once it is closed
 *     record     checksum 8 of the rest | page's number 4 | page's length 4 | page (page.h)
 *     directory  for each record: page's number 4, offset 4, node of level 4 36 | checksum 8 */
#pragma once

#include "chain/state/page.h"

#define NODE_PAGE_RECORD_HEAD_BYTES 16u
#define NODE_PAGE_RECORD_BYTES_MIN                                                                 \
    (NODE_PAGE_RECORD_HEAD_BYTES + NODE_PAGE_HEAD_BYTES + NODE_LEAF_BYTES_MIN)
#define NODE_PAGE_RECORD_BYTES_MAX (NODE_PAGE_RECORD_HEAD_BYTES + NODE_PAGE_BYTES_MAX)

/* An entry of a directory, as it is stored. */
struct node_page_entry {
    uint32_t number, offset;
    struct td_p2_digest root;
};

/* Records that follow each other as in a file, with their directory.  Zeroed, it is empty. */
struct node_page_batch {
    uint8_t *bytes;
    struct node_page_entry *entries;
    size_t len, cap;
    uint32_t count, count_max;
};

/* CRC-64/XZ, which is several times faster than the SipHash of rows.  The value is on disk. */
uint64_t node_page_checksum(struct td_bytes bytes);

/* Checks the record that `bytes` begin with, and returns its length, or 0 if there is no whole one.
 */
size_t node_page_record_read(uint32_t *number, struct td_bytes *page, struct td_bytes bytes);

static inline size_t node_page_directory_bytes(uint32_t count)
{
    return (size_t)count * sizeof(struct node_page_entry) + sizeof(uint64_t);
}
/* Writes the checksum behind the entries, where there is room for it. */
void node_page_directory_seal(struct node_page_entry *entries, uint32_t count);
/* Checks that checksum, and that the entries divide `record_bytes` into records of possible sizes.
 */
bool node_page_directory_check(const struct node_page_entry *entries, uint32_t count,
                               uint32_t record_bytes);

/* Copies a page into the next record, which has no checksum yet.  False: there is no memory. */
bool node_page_batch_add(struct node_page_batch *b, uint32_t number, struct td_bytes page,
                         const struct td_p2_digest *root);
/* Fills in the checksums. */
void node_page_batch_seal(struct node_page_batch *b);
void node_page_batch_free(struct node_page_batch *b);
