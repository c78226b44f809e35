/* When a leader ends a batch before it must.  [P-17.3]  On the loop. */
#pragma once

#include "node/shell/shell_internal.h"

/* After each block, with its payload. */
void shell_batch_end_executed(struct node_shell *s, const struct bft_header *h,
                              struct td_bytes payload);

/* Whether the block after `prev` should end the batch, if [P-9.5] allows it. */
bool shell_batch_end_wanted(struct node_shell *s, const struct td_hash *prev);
