/* Building the state of a large genesis takes seconds, and most programs need only its commitment.
 * So a home keeps that in a file, which may be lost or damaged at any time:
 *
 *     state commitment (32) | keccak(configHash | state commitment) (32)
 *
 * configHash covers every account and parameter, so the file is of no use to another genesis. */
#pragma once

#include "chain/genesis/genesis.h"

/* node_genesis_load, with the help of the file at `cache`.  It writes that file if it can. */
TD_MUST_CHECK enum td_error node_genesis_load_cached(struct node_genesis *g, const char *path,
                                                     const char *cache,
                                                     struct node_genesis_error *error);
