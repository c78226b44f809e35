/* The source of a node_era_copy: one state of a chain database, whose blocks are executed again
 * into the target.  Nothing here asks L1. */
#pragma once

#include "l1/era/copy.h"

struct node_era_source {
    struct store_chain_reader *reader; /* NULL: there is no database */
    struct node_era_tip tip;
    struct td_arena arena;
};

/* Close it after any result. */
TD_MUST_CHECK enum td_error node_era_source_open(struct node_era_source *s,
                                                 const struct node_era_copy *c,
                                                 struct store_error *error);
void node_era_source_close(struct node_era_source *s);

/* An executed block without its payload, valid until the next call.  False: the source lacks it. */
bool node_era_source_block(struct node_era_source *s, const struct node_era_copy *c,
                           uint64_t height, struct node_block *out);
/* Whether the batch ends with the closing block of one of the source's.  [P-18.6] */
bool node_era_source_precedes(struct node_era_source *s, const struct node_era_copy *c,
                              const struct node_closed *batch);

/* Brings the target to block `last`; with `witnesses`, c->archive gets the blocks on the way.
 * TD_E_NOTFOUND: it stands before a block that came from L1 or that the source lacks. */
TD_MUST_CHECK enum td_error node_era_source_replay(struct node_era_source *s,
                                                   const struct node_era_copy *c, uint64_t last,
                                                   bool witnesses, struct store_error *error);
/* Adds the closing block to a target that stands inside a batch, at one of the source's blocks.
 * c->archive gets the block, its witness and the batch. */
TD_MUST_CHECK enum td_error node_era_source_end_batch(struct node_era_source *s,
                                                      const struct node_era_copy *c,
                                                      struct store_error *error);
