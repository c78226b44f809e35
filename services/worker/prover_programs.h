/* A guest of this release and the circuits that aggregate its segments, for the commands that
 * make or check proofs for L1. */
#pragma once

#include "services/worker/aggregator.h"
#include "services/worker/worker.h"

struct prover_programs {
    enum node_guest which;
    uint32_t version; /* the newest protocol version that its image proves */
    uint8_t *elf;     /* NULL: the guest is the command's own, c->prover, which must outlive this */
    struct node_prover guest;
    struct node_aggregator aggregator;
};

/* An exit code, and the reason is printed; *out is NULL unless it is 0.  About a second. */
int prover_programs_open(struct node_worker *c, struct prover_programs **out);
/* Replaces *out, which may be NULL, unless it is of that guest.  After a failure *out is unchanged.
 */
int prover_programs_switch(struct node_worker *c, struct prover_programs **out,
                           enum node_guest which);
/* The guest that the input of a batch's job names. */
enum node_guest prover_guest_of_job(struct node_worker *c, struct td_bytes input);
/* NULL is allowed. */
void prover_programs_close(struct prover_programs *p);
