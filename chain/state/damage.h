/* Reads of the page log that failed, for the operator.  A state in rows has none.  Any thread may
 * ask, and takes the state's lock only if there is something to tell. */
#pragma once

#include "storage/chain.h"

struct node_state;

/* Returns how many have failed.  Unless that is 0, *why names the last one's file and the cause. */
uint64_t node_state_damage(struct node_state *s, struct store_error *why);
/* Does the same, but returns 0 until the number has doubled since it last returned one, so that
 * clients cannot fill a log.  Only one thread calls it. */
uint64_t node_state_new_damage(struct node_state *s, struct store_error *why);
