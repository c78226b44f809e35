/* What a power cut can lose: pages of files, and changes of folders, that are not synced.  The disk
 * is a tmpfs, which always has the newest content; the former content is kept here. */
#pragma once

#include "testnet/virtual/kernel/state.h"

/* Returns the saved page of a file, or 0. */
uint32_t simk_page_find(uint32_t inode, uint32_t index);
/* Returns a new saved page for the caller to fill, or 0 if there is no room. */
uint32_t simk_page_add(uint32_t inode, uint32_t index);
/* Takes the file's present content for durable, except for its abandoned pages. */
void simk_file_synced(uint32_t inode);
/* Lets the next sync cover the abandoned pages from this index on. */
void simk_pages_reclaim(uint32_t inode, uint32_t first);

/* Takes the change at this index for durable, and removes it from the list.  `disk` is the path at
 * which the caller sees the disk. */
void simk_change_drop(uint32_t index, const char *disk);
/* Writes the path of the link that keeps a change's former file. */
void simk_kept_path(char out[SIMK_FILE_BYTES], const char *disk, uint64_t number);
