/* Steps that a command chooses from the state of L1. */
#pragma once

#include "cli/session/session.h"

/* As session_try, for a step that is due by the present state, and that its contract refuses while
 * it is not.  What an interrupted run has sent under its name may be weeks old, so that is awaited
 * and the step is tried once more. */
bool session_try_due(struct l1_session *s, struct session_step *step);
