/* The client of `tandem bench ordering`: it sends payloads to the nodes in turn over TCP, at a
 * fixed rate or keeping a fixed number outstanding, and times their answers.
 *
 *     payload   0  0xff, which no transaction begins with    1  serial number, 7 bytes
 *               8  stamp: when it was sent, in ns             16  random bytes
 *     answer    0  the stamp of a payload that is final; 0 for one that the node refused */
#pragma once

#include "cli/devtools/ordering.h"

#define BENCH_STAMP_AT 8u
#define BENCH_STAMP_BYTES 8u

struct bench_client;

/* Connects the client to each node, before the nodes are forked: fills plan->socket.  NULL: errno
 * says why. */
struct bench_client *bench_client_new(struct bench_plan *plan);
/* Closes its own ends of the connections.  NULL is allowed. */
void bench_client_free(struct bench_client *c);

/* Send and receive for so many seconds; a later call continues.  `samples`, unless NULL, gets the
 * latencies.  False: a node has closed its connection. */
bool bench_client_run(struct bench_client *c, uint32_t seconds, struct bench_samples *samples);
