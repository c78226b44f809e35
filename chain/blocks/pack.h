/* Collects small blocks of the archive (chain/batch/archive.h) into packs, where blocks follow each
 * other within milliseconds.  A file for each would put two syncs before every receipt, and make
 * 17 million files a day.
 *
 *     block ─▶ the open pack, in memory ─▶ full, or its batch ends ─▶ one file
 *       ╰─▶ a row in the block's own commit of the chain database ─▶ read back after a restart
 *
 * 1. Every block that the database has is in a synced file, or in the rows of the open pack.
 * 2. A block that ends a batch, or is too large for a row, is in its file before it is committed,
 *    and so are all before it.  Readers ask only for blocks of batches that have ended.
 * 3. Rows are a ring of NODE_ARCHIVE_PACK_BLOCKS, and a pack is written before the block after it
 *    executes, so no row is replaced while it is needed.
 *
 *     NODE_CERT_OPEN_PACK, by height modulo the ring:  pack's first height 8 | block hash 32 |
 * block
 *
 * One thread calls these functions.  TD_E_IO: the file cannot be written. */
#pragma once

#include "chain/batch/archive.h"
#include "chain/blocks/chain.h"

struct node_pack {
    const char *dir; /* borrowed */
    bool collects;   /* else each new block gets a file of its own */
    struct node_archive_pack open;
};

/* The pack that was open after the cursor's block, unless a file has that block.  Close *p after
 * any result.  Without p->dir the rows are only checked.  TD_E_CORRUPT, TD_E_NOMEM, TD_E_IO. */
TD_MUST_CHECK enum td_error node_pack_load(struct node_pack *p, const struct exec_cursor *cursor,
                                           struct store_chain_reader *reader);
/* Also writes the open pack, so that a stopped node's archive is whole without its database. */
void node_pack_close(struct node_pack *p);

/* Keep the block that follows the last one, in a file or by a row in `executed`'s changes, and set
 * executed->pack_full.  TD_E_NOMEM, too. */
TD_MUST_CHECK enum td_error node_pack_add(struct node_pack *p, struct node_executed *executed,
                                          const struct node_archive_block *block, bool ends_batch);
/* Write the open pack if it is full.  Otherwise the next block waits for that. */
TD_MUST_CHECK enum td_error node_pack_write_full(struct node_pack *p);
