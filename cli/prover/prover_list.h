/* `tandem prover list`: each job of the store, what it waits for, and why it has failed. */
#pragma once

#include "services/worker/worker.h"

/* Prints on config.out.  An exit code. */
int prover_list(struct node_worker *c);
