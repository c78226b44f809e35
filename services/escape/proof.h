/* The proof of one escape batch, made by whichever workers serve the home's job store.
 *
 * Equal batches and beneficiaries give equal jobs, so one that is begun again finds its earlier
 * work.  FOLDER/job names the last one, so that the jobs of a process that was killed do not stay
 * ahead of later ones.  One thread at a time. */
#pragma once

#include "l1/calls/calls.h"
#include "services/worker/prover_programs.h"

/* Fill worker.config and folder, and zero the rest; node_escape_proof_close at the end. */
struct node_escape_proof {
    struct node_worker worker;
    const char *folder;       /* borrowed */
    const _Atomic bool *stop; /* ends planning; may be NULL */
    struct prover_programs *programs;
    struct store_jobs *jobs;
    uint32_t version;                  /* of the batch */
    struct td_addr verifier;           /* that takes the programs' proofs, */
    struct td_hash verifier_at;        /* as of this L1 block */
    uint64_t job;                      /* the last one; 0: none is begun */
    char text[NODE_PROVER_TEXT_BYTES]; /* why a call failed, or how far the jobs are */
};

/* Adds the jobs, and offers failed ones again.  Emulates the batch's blocks. */
TD_MUST_CHECK enum td_error
node_escape_proof_begin(struct node_escape_proof *p, const struct node_l1_at *l1,
                        const struct td_addr *chain, const char *archive,
                        const struct node_archive_batch *batch, const struct td_addr *beneficiary);

/* *out is zeroed, or from the last call.  TD_OK: it is the verified proof, cut for the verifier of
 * `chain`; l1_proof_free it.  TD_E_BUSY: not yet, or store or L1 do not answer.  TD_E_NOTFOUND:
 * jobs are gone, or L1 no longer takes their guest; begin again.  Others: no proof will come. */
TD_MUST_CHECK enum td_error node_escape_proof_poll(struct node_escape_proof *p,
                                                   const struct node_l1_at *l1,
                                                   const struct td_addr *chain,
                                                   struct l1_proof *out);

/* Removes the jobs that were begun last, by any process: the proof has served, or never will. */
void node_escape_proof_drop(struct node_escape_proof *p);
void node_escape_proof_close(struct node_escape_proof *p);
