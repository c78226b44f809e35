/* /earnings/ADDRESS of the ops port: what `tandem validator report` reads from L1, for the
 * dashboard.
 *
 * A reading takes hundreds of requests, so it has a thread and connections of its own, and the page
 * asks until it is there.  Anybody may ask, so one reading runs at a time, and each of a few places
 * is used for one reading in ten minutes.  All functions are [loop]. */
#pragma once

#include "node/run/run_internal.h"

/* Answers a GET of that path.  Returns false, without an answer, for another one. */
bool run_earnings(struct run *r, struct node_http_request *q, const char *path);
/* Ends the reading under way, and frees r->earnings. */
void run_earnings_stop(struct run *r);
