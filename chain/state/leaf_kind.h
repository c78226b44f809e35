/* The tree does not bind whether a leaf is an account or a slot (docs/adr/0033-state-on-disk.md).
 * The value of about one account in 2^23 is also the value of a slot. */
#pragma once

#include "chain/state/leaf.h"

/* The slot that has the same value in the tree as `leaf`.  False: there is none. */
bool node_leaf_as_slot(struct exec_u256 *out, const struct node_leaf *leaf);
