/* The fills that may be unrepaid, one file each, on stable storage before the fill is signed.
 *
 *     HOME/fill/orders/ID.fill   version 1 | account 20 | order 288 | transaction 32 | stored 8 |
 *                                flags 1 | batch 8 | index 8 | failed 8 | cost 8 | checksum 8
 *     HOME/fill/orders/ID.lost   the same, after the operator has written the fill off
 *
 * 1. A file is replaced whole, so a process that is killed leaves the old one or the new one.
 * 2. Whoever changes files holds the folder's lock.  Threads may change different files. */
#pragma once

#include "home/options.h"
#include "services/filler/policy.h"

struct filler_store {
    char folder[NODE_PATH_BYTES];
    int lock; /* a descriptor of the folder, or -1 */
};

/* Names the folder in cli's home.  That suffices for filler_store_each. */
void filler_store_init(struct filler_store *s, const struct node_cli *cli);
/* Makes and locks the folder.  Returns an exit code, NODE_EXIT_RUNNING while a filler has it. */
int filler_store_lock(struct filler_store *s, const struct node_cli *cli, FILE *err);
/* Releases the lock, if it is held. */
void filler_store_reset(struct filler_store *s);

/* Reads an order's id, 0x and 64 hex digits.  Returns false for any other text. */
bool filler_id_parse(struct td_hash *out, const char *text, size_t text_len);
/* Calls `each` for every fill, in no particular order, until it returns a code other than
 * NODE_EXIT_OK.  Returns that code, or NODE_EXIT_CORRUPT or NODE_EXIT_IO with a complaint. */
int filler_store_each(const struct filler_store *s, const struct node_cli *cli, FILE *err,
                      int (*each)(void *ctx, const struct filler_fill *fill,
                                  const struct td_addr *account),
                      void *ctx);

/* These return false with errno. */

/* Writes or replaces a fill's file, and syncs it. */
bool filler_store_put(const struct filler_store *s, const struct filler_fill *fill,
                      const struct td_addr *account);
/* Removes a fill's file.  A power loss may bring it back, which only repeats a check. */
bool filler_store_remove(const struct filler_store *s, const struct td_hash *id);
/* Renames a fill's file, so that it does not count any more.  ENOENT: there is no such fill. */
bool filler_store_write_off(const struct filler_store *s, const struct td_hash *id);
