/* The unproven blocks that a restart keeps.  Proving them takes their witnesses, which cannot be
 * made from L1's data.  [P-18.1, P-18.6]
 *
 * c->source and c->archive are a home's, whose node may be running.  c->target is a scratch
 * database of the source's size, which is removed afterwards.  c->l1 and c->batches are not used.
 */
#pragma once

#include "l1/era/source.h"

/* Whether the home has the batch, apart from a closing block.  *height becomes the last of
 * its blocks that the home has. */
bool node_unproven_is_own(struct node_era_source *s, const struct node_era_copy *c,
                          const struct node_archive_batch *batch, uint64_t *height);
/* Whether the home has the witnesses of the blocks `first` to `last`, or all blocks since genesis
 * to make them from.  It may read every header. */
bool node_unproven_can_prove(struct node_era_source *s, const struct node_era_copy *c,
                             uint64_t first, uint64_t last);

/* Puts the witnesses of those blocks into the archive, by executing the chain again from genesis.
 * TD_E_NOTFOUND: the home lacks a block. */
TD_MUST_CHECK enum td_error node_unproven_make_witnesses(const struct node_era_copy *c,
                                                         uint64_t first, uint64_t last,
                                                         struct store_error *error);
/* Ends the open batch with its closing block, in the archive only.  All of the source's final
 * blocks must be executed. */
TD_MUST_CHECK enum td_error node_unproven_end_batch(struct node_era_source *s,
                                                    const struct node_era_copy *c,
                                                    struct store_error *error);

/* ARCHIVE/endorsed names the era in which the operator has endorsed batches.  For the rest of it
 * the node runs without its key, and `tandem settle` offers batches that have no certificate.
 * Writing fails with errno. */
bool node_endorsed_write(const char *archive, const struct node_genesis *g, uint64_t era);
bool node_endorsed_in(const char *archive, const struct node_genesis *g, uint64_t era);
