/* When a leader without a block interval makes its next payload, under options.block_gap_ns or
 * options.gas_per_second.  [P-17.6]
 *
 *     MAKE_PAYLOAD ─▶ the gap is over ─▶ the grandparent is executed ─▶ gas is left ─▶ an entry
 *                                         ╰──────────── or the idle wait is over ────────────╯
 *
 * Gas is a token bucket that holds one second's worth.  A block takes transactions until the bucket
 * is empty, so the last one may overdraw it and none is too large.  Booked gas is drawn at once and
 * corrected when the block is executed.  Inbox entries count, but go into a block without gas too.
 *
 * All on the loop.  Without those options s->pacer is NULL and nothing here has an effect. */
#pragma once

#include "node/shell/shell_internal.h"

/* False: no memory. */
bool shell_pacer_new(struct node_shell *s);
void shell_pacer_free(struct node_shell *s);

/* Takes over a MAKE_PAYLOAD; false: there is no pacer. */
bool shell_pacer_make(struct node_shell *s, const struct bft_effect *fx);
/* A transaction has come. */
void shell_pacer_wake(struct node_shell *s);
/* The gas that the payload being made may book; UINT64_MAX: any. */
uint64_t shell_pacer_budget(const struct node_shell *s);
/* It has booked this much. */
void shell_pacer_booked(struct node_shell *s, uint64_t gas);
void shell_pacer_executed(struct node_shell *s, const struct node_executed *x);

/* Whether to log this final block: paced ones only once a second. */
bool shell_pacer_logs(struct node_shell *s);
