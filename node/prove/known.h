/* The root of the circuit's fixed columns, as this release has them.  Committing to them takes ten
 * seconds and 0.7 GiB, and who only verifies needs nothing but the root.
 *
 * 1. It is taken only for the very columns and rate that it was computed from; others, as after a
 *    change of the guest or with another cross compiler, are committed to as any program's.
 * 2. Who proves commits to them anyway, and stops if that gives another root. */
#pragma once

#include "prover/circuit/final.h"

/* Of all that the root depends on. */
void node_known_digest(struct td_hash *out, const struct prv_final *f, const struct prv_set *set);

/* Fills *out if this is the release's circuit. */
bool node_known_key(struct prv_key *out, const struct prv_final *f, const struct prv_set *set);
