/* The audit behind a scenario's check `durability`.  A node that lists what it signs
 * (common/fault/fault.h) looks after each put of the guard whether a power cut would leave it the
 * blocks of the vote and the proposal that the put has added.  [P-10.1] */
#pragma once

#include "node/shell/shell_internal.h"

/* Notes that the guard's file has this redo list now. */
void shell_durability_redo(struct node_shell *s, struct node_blob *list);
/* Audits a record that has just reached the guard's file, and lists what the disk lacks. */
void shell_durability_audit(struct node_shell *s, const struct bft_guard *record);
