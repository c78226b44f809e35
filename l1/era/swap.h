/* Replacing a home's chain database by one that stands where L1 does (home.h). */
#pragma once

#include "l1/era/copy.h"

/* Brings the database c->source, and the archive, to the end of c->batches, removes what consensus
 * stored about later blocks, and marks it.  c->target is not used.  TD_E_EXISTS: a node has the
 * database open.  After any error it is as it was. */
TD_MUST_CHECK enum td_error node_era_swap(const struct node_era_copy *c,
                                          const struct node_era_mark *mark,
                                          struct store_error *error);
