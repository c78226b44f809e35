/* The guest of this release and the circuits that aggregate its segments, for the commands that
 * make or check proofs for L1. */
#pragma once

#include "services/worker/aggregator.h"
#include "services/worker/worker.h"

#define PROVER_NEEDS_DRAFT                                                                         \
    "only the draft's guest proves this batch: set upgrade.version = 3, also for the workers"

struct prover_programs {
    uint8_t *elf; /* NULL: the guest is the command's own, c->prover, which must outlive this */
    struct node_prover guest;
    struct node_aggregator aggregator;
};

/* An exit code, and the reason is printed; *out is NULL unless it is 0.  About a second. */
int prover_programs_open(struct node_worker *c, struct prover_programs **out);
/* NULL is allowed. */
void prover_programs_close(struct prover_programs *p);
