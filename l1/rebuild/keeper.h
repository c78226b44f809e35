/* Keeps the data of batches that L1 has committed and this node has not executed.
 *
 * A quorum could commit a secret batch, and prove it only when its blobs have expired.  Nobody
 * could then rebuild the state, or escape.  So a thread compares L1's batches with the archive's,
 * every ten minutes, and stores the chunks of those that differ or stay unknown.  Its first run in
 * a home starts at the first batch that is not finalized.  It removes nothing.  What fails is
 * logged and tried again.
 *
 * It also fetches, from da.members, the second streams that the node's database has passed without
 * getting them, as by a snapshot.  Only with all of them can the off-chain tree be taken back to
 * the start of an era. */
#pragma once

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "common/config/options.h"

struct node_l1_keeper;

/* All is borrowed for the keeper's life; `database` is only read, and may be NULL.  TD_E_NOMEM,
 * also without a thread; others as node_l1_rpc_new.  *out is NULL then. */
TD_MUST_CHECK enum td_error node_l1_keeper_new(struct node_l1_keeper **out,
                                               const struct node_genesis *genesis,
                                               const struct node_config *options,
                                               const char *database, const char *archive,
                                               const struct td_log *log);
/* Ends the requests under way.  NULL is allowed. */
void node_l1_keeper_free(struct node_l1_keeper *k);
