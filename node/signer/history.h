/* Comparing two histories of one key: for `tandem guard import`, and for a node that meets its
 * remote signer. */
#pragma once

#include "consensus/guard.h"

/* NULL when everything `old` forbids is forbidden by `now` too; else what would be lowered. */
const char *node_guard_lowered(const struct bft_guard *now, const struct bft_guard *old);
