/* Which file holds an account's outbox on the L1 at hand.  Two L1s may have one chain id, as a
 * development chain that was started anew has, and must not share nonces.
 *
 *     FOLDER/ACCOUNT-ID[SUFFIX].db     ID: eight hex digits of the hash of block 0 or, where that
 *                                      is not served, of the head when the file was made
 *
 * A file belongs to this L1 by the first of these that can be checked:
 *  1. its anchor, a finalized block that the sender renews, has the same hash here;
 *  2. its ID is that of block 0 (files of release 0.1 have no anchor);
 *  3. its last transaction is in its block here;
 *  4. nothing contradicts it: block 0 is not served, and this L1 has reached its blocks and nonces.
 * So no old block is needed. */
#pragma once

#include "settlement/client/rpc.h"
#include "storage/outbox.h"

/* Fills path[cap] with the file that belongs to this L1, or with an unused name.  Changes no file.
 * TD_E_BUSY: L1 does not answer or is behind a file's anchor; ask again later.  TD_E_IO and the
 * errors of store_outbox_summarize: the folder or a file cannot be read.  *error says why. */
TD_MUST_CHECK enum td_error l1_outbox_file_find(char *path, size_t cap, struct l1_rpc *rpc,
                                                const char *folder, const char *suffix,
                                                const struct store_outbox_owner *owner,
                                                struct store_error *error);
