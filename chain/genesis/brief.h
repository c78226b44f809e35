/* Reading a million accounts takes seconds, and most commands need none of them.  So a home keeps
 * the rest of a large genesis in a file, which may be lost or damaged at any time:
 *
 *     keccak of all that follows (32) | struct head | the genesis as JSON, with an empty `alloc`
 *
 * It fits while the genesis file has the inode, size and times in that head, as in git's index. */
#pragma once

#include "chain/genesis/genesis.h"

#define NODE_BRIEF_FILE "genesis.brief"

/* node_genesis_load_cached, by way of the file at `brief`.  g->accounts is null even for a small
 * genesis, while account_count stays, so that code which needs them fails in every test. */
TD_MUST_CHECK enum td_error node_genesis_load_brief(struct node_genesis *g, const char *path,
                                                    const char *cache, const char *brief,
                                                    struct node_genesis_error *error);
