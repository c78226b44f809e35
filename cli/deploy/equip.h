/* `tandem chain equip`: creates the contracts of l1/calls/pinned.h on a chain and on L1, and before
 * them the CREATE2 deployer where that is missing.  Code that exists is left alone, so anybody may
 * run it at any time. */
#pragma once

#include "cli/session/session.h"

/* Runs the command in a session with a key, and puts the addresses into s->result.  Failures are
 * reported as in cli/session/session.h. */
bool node_l1_equip(struct l1_session *s);
