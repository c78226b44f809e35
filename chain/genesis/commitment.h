/* Building the state of a large genesis takes seconds, and most programs need only its commitment.
 * So a home keeps that in a file, which may be lost or damaged at any time:
 *
 *     state commitment (32) | keccak(configHash | state commitment) (32)
 *
 * configHash covers every account and parameter, so the file is of no use to another genesis. */
#pragma once

#include "chain/genesis/genesis.h"

#define NODE_COMMITMENT_FILE "genesis.commitment"

/* Adds what NODE_GENESIS_NO_STATE has left out of `g`, from the file at `cache` if that fits.  A
 * failure is a finding, and frees `g`. */
void node_genesis_complete(struct node_genesis *g, struct node_genesis_report *report,
                           const char *cache);
/* Writes that file for a complete `g`, if it can and that is of use. */
void node_genesis_remember(const struct node_genesis *g, const char *cache);

/* node_genesis_load by way of these two. */
TD_MUST_CHECK enum td_error node_genesis_load_cached(struct node_genesis *g, const char *path,
                                                     const char *cache,
                                                     struct node_genesis_error *error);
