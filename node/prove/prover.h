/* Proving one guest program, from image to a proof that has been verified: what `tandem prover run`
 * and its workers do.
 *
 *     image ─init─▶ program with its key ──prove(input)──▶ execute ▶ trace ▶ prove ▶ verify ▶ proof
 *                                        ──verify(proof)─▶ verdict
 *
 * 1. A proof is handed out only after the verifier accepted it.
 * 2. Memory comes in two mappings: what the program keeps (key, tables) and, per proof, at most
 *    memory_bytes more; a machine without it is told so, nothing is killed.
 * 3. Threads may prove at once, with one struct or several.  On a GPU they overlap; on the CPU,
 *    where one proof takes all cores and its whole memory, a process makes one at a time.
 * 4. With a GPU, that is tried first; what it does not prove the CPU does, from the start. */
#pragma once

#include <stdio.h>

#include "prover/circuit/final.h"
#include "prover/cuda/gpu.h"
#include "prover/stark/verify.h"

#define NODE_PROVER_TEXT_BYTES 240u

/* Times are taken of these, in order. */
#define NODE_PROVER_STEP_LIST(X)                                                                   \
    X(NODE_PROVER_EXECUTE, "execute")                                                              \
    X(NODE_PROVER_TRACE, "commit to the trace")                                                    \
    X(NODE_PROVER_BUS, "buses")                                                                    \
    X(NODE_PROVER_QUOTIENT, "quotients")                                                           \
    X(NODE_PROVER_OPEN, "openings")                                                                \
    X(NODE_PROVER_FOLD, "folds")                                                                   \
    X(NODE_PROVER_QUERY, "queries")                                                                \
    X(NODE_PROVER_VERIFY, "verify")

#define NODE_PROVER_STEP_ENUM(name, text) name,
enum node_prover_step { NODE_PROVER_STEP_LIST(NODE_PROVER_STEP_ENUM) NODE_PROVER_STEPS };
#undef NODE_PROVER_STEP_ENUM

const char *node_prover_step_text(enum node_prover_step step);

struct node_prover {
    struct prv_riscv riscv;
    struct rv32_program program;
    struct prv_table fixed[PRV_TABLE_COUNT];
    struct prv_program key;
    struct td_arena keep; /* mapped: all of the above */
    struct td_pool *pool;
    uint64_t memory_bytes;
    const uint8_t *log_rows; /* of all proofs' tables; NULL: as they need */
    struct prv_final *final; /* set F: what is proven is no run but a proof */
    bool key_only;           /* of `key` only the verifying key is there: node/prove/known.h */
    /* NULL after init; borrowed. */
    struct gpu *gpu;
    FILE *gpu_log; /* gets a line for each proof that the GPU had trouble with */
};

struct node_proof {
    uint8_t *bytes; /* malloc'ed; node_proof_free */
    size_t len;
    uint32_t output[RV32_OUTPUT_WORDS];
    uint64_t cycles;
    uint64_t cells;                 /* committed, padding included, quotients not */
    uint64_t cells_used;            /* of these, in rows that the run needed */
    uint32_t rows[PRV_TABLE_COUNT]; /* used */
    uint8_t log_rows[PRV_TABLE_COUNT];
    double seconds[NODE_PROVER_STEPS];
    uint64_t peak_bytes;    /* of the proof's own mapping */
    struct gpu_outcome gpu; /* all zero without one; filled after a failure too */
};

/* Called as steps begin and go on; false cancels. */
struct node_prover_watch {
    bool (*step)(void *self, enum node_prover_step step, uint32_t part, uint32_t parts);
    void *self;
};

/* Load an image and commit to it.  Set S: for proofs of its runs with tables of PRV_LAST_LOG_ROWS;
 * set F: for proofs of those proofs, which are then the input.    elf is borrowed for the prover's
 * life.  threads: beside the caller. On failure `text` says what is wrong and what to do, and there
 * is nothing to free. */
TD_MUST_CHECK enum td_error node_prover_init(struct node_prover *p, struct td_bytes elf,
                                             const struct prv_set *set, size_t threads,
                                             uint64_t memory_bytes,
                                             char text[NODE_PROVER_TEXT_BYTES]);
/* Set F for the proofs of `last`, which is at set S and outlives it: saves committing to that
 * again. */
TD_MUST_CHECK enum td_error node_prover_init_final(struct node_prover *p,
                                                   const struct node_prover *last, size_t threads,
                                                   char text[NODE_PROVER_TEXT_BYTES]);
void node_prover_free(struct node_prover *p);
/* Make what only proving needs, unless it is there; the first proof does so by itself. */
TD_MUST_CHECK enum td_error node_prover_commit(struct node_prover *p,
                                               char text[NODE_PROVER_TEXT_BYTES]);

/* input: as the guest sees it, a multiple of 4 bytes.  TD_E_MALFORMED when the program does not
 * halt, TD_E_LIMIT when it is too long for one proof, TD_E_NOMEM, TD_E_CANCELLED, TD_E_CORRUPT when
 * the proof made here was refused (a fault of this machine or program); `text` explains. */
TD_MUST_CHECK enum td_error node_prover_prove(struct node_proof *out, struct node_prover *p,
                                              struct td_bytes input,
                                              const struct node_prover_watch *watch,
                                              char text[NODE_PROVER_TEXT_BYTES]);
void node_proof_free(struct node_proof *proof);

/* Does the proof show that this program halted with this output? */
TD_MUST_CHECK enum prv_verdict node_prover_verify(const struct node_prover *p,
                                                  const uint32_t output[RV32_OUTPUT_WORDS],
                                                  struct td_bytes proof);

/* The output a proof claims; false when it is no proof of the machine. */
TD_MUST_CHECK bool node_proof_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof);
