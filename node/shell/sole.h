/* The start check of a validator whose stake is a quorum by itself.  [P-10.9]
 *
 * The start rule asks nobody in that case, so a restored backup would sign its heights a second
 * time.  The core therefore stays in BFT_MODE_STARTING, where it follows and syncs, until
 *
 * 1. L1 has no committed block above the head, if the node reads it and has the profile `single` or
 *    followers;
 * 2. each of options.followers is connected and has reported no block above the head, and a
 *    production chain with that profile or an L1 has at least one; and
 * 3. the sign guard has a vote for the newest final block, and none in a later epoch than the one
 *    that the node started in.
 *
 * The head includes the block of the guard's last vote: a crash can take the newest commits of the
 * chain database, and the guard brings them back.  If blocks that the guard voted for stay lost,
 * that is reported as an obstacle too, until a peer brings them.  All on the loop. */
#pragma once

#include "node/shell/shell_internal.h"

/* Whether this node's stake is a quorum in the current set. */
bool shell_is_sole(const struct node_shell *s);

/* Before the core starts.  False: no memory. */
bool shell_sole_new(struct node_shell *s);
void shell_sole_free(struct node_shell *s);
/* Judge now, and from then on regularly.  Not within a step. */
void shell_sole_look(struct node_shell *s);
/* A remote signer serves this node from now on, with this guard. */
void shell_sole_attached(struct node_shell *s, const struct bft_guard *guard);
/* Why this node does not sign, valid until the next look; NULL: this check is no obstacle. */
const char *shell_sole_obstacle(const struct node_shell *s);
