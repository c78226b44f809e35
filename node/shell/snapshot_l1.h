/* What snapshots need beyond the state on a chain with an L1.  All on the loop. */
#pragma once

#include "node/shell/shell_internal.h"

/* An epoch has begun: stores its members if they are not those of `left`. */
void shell_sets_entered(struct node_shell *s, const struct bft_set *left,
                        const struct bft_set *entered);

/* Release 0.1 stored no sets of past epochs.  This walks the epochs on disk and stores each change
 * that is missing, with members from L1 checked against the epoch's last certificate.  Zero to
 * begin with. */
struct shell_sets_walk {
    struct bft_set set; /* all changes up to its epoch are stored, or are being written */
};
/* Goes on for a bounded number of epochs.  It waits at a change whose members are not known. */
void shell_sets_walk(struct node_shell *s, struct shell_sets_walk *w);

/* Before the first block is executed: if the database was just made from a snapshot, gives `tandem
 * settle` the batch that ended there, which the next batch follows.  False: it cannot be written.
 */
bool shell_archive_snapshot_batch(const struct node_shell *s);
