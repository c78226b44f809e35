/* Proving a guest program, from its image to proofs that have been verified: what `tandem prover`
 * and its workers do.
 *
 *     image ─init─▶ program: key, image root ─plan(input)─▶ segments ─prove_segment─▶ proofs
 *                                            ─prove(input)─▶ all of these, as one file ─verify
 *     any committed program and its trace ───prove_task──▶ proof
 *
 * 1. A proof is handed out only after the verifier accepted it.
 * 2. Memory comes in two mappings: what the program keeps (key, tables) and, for proofs, at most
 *    memory_bytes more; a machine without it is told so, nothing is killed.
 * 3. Threads may prove at once, with one struct or several.  On a GPU they overlap; on the CPU,
 *    where one proof takes all cores and its whole memory, a process makes one at a time, all in
 *    one arena, whose pages stay from proof to proof.
 * 4. With a GPU, that is tried first; what it does not prove the CPU does, from the start.  Each
 *    thread's trace for it lies in a further mapping (mappings.h). */
#pragma once

#include <stdio.h>

#include "prover/cuda/gpu.h"
#include "prover/segment/chain.h"
#include "prover/segment/planner.h"
#include "prover/stark/tape.h"
#include "prover/stark/verify.h"

#define NODE_PROVER_TEXT_BYTES 240u
#define NODE_PROVER_CLK_END                                                                        \
    (UINT64_C(1) << 36) /* a longer run, a week of one core, is taken for endless */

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
    struct prv_program key;         /* of segments; key.key has the id and the fixed root */
    struct td_p2_digest image_root; /* the first low root of every run */
    struct td_arena keep;           /* mapped: all of the above */
    bool knows_version_4;           /* it is the executor's guest, and takes rewritten runs */
    struct td_pool *pool;
    uint64_t memory_bytes;
    /* NULL after init; borrowed until node_prover_free. */
    struct gpu *gpu;
    /* Gets a line, without its end, for each proof that the GPU had trouble with. */
    void (*gpu_log)(void *ctx, const char *text);
    void *gpu_log_ctx;
};

/* One proof; or, from node_prover_prove, the sums over a run's segments. */
struct node_proof {
    uint8_t *bytes; /* malloc'ed; node_proof_free */
    size_t len;
    struct prv_tape tape;               /* of a segment's, for its leaf; node_proof_free */
    uint32_t output[RV32_OUTPUT_WORDS]; /* of a run, or of its last segment */
    struct td_kb publics[AIR_PUBLIC_MAX];
    uint32_t segments; /* 0: a circuit's */
    uint64_t cycles;
    uint64_t cells;               /* committed, padding included, quotients not */
    uint64_t cells_used;          /* of these, in rows that the run needed */
    uint32_t rows[AIR_CHIPS_MAX]; /* used; of a run, as the next, in its first segment */
    uint8_t log_rows[AIR_CHIPS_MAX];
    double seconds[NODE_PROVER_STEPS];
    uint64_t peak_bytes;    /* of the proof's own mapping */
    struct gpu_outcome gpu; /* all zero without one; filled after a failure too */
};

void node_proof_free(struct node_proof *proof);
/* Add the figures of the next proof, not its bytes, to a sum that began as zero. */
void node_proof_add(struct node_proof *sum, const struct node_proof *one);

/* Called as steps begin and go on; false cancels. */
struct node_prover_watch {
    bool (*step)(void *self, enum node_prover_step step, uint32_t part, uint32_t parts);
    void *self;
};

/* ---- the program */

/* Load an image and commit to it, for segments at `set`: B, or its twin in tests.  elf is borrowed
 * for the prover's life.  threads: beside the caller.  On failure `text` says what is wrong and
 * what to do, and there is nothing to free. */
TD_MUST_CHECK enum td_error node_prover_init(struct node_prover *p, struct td_bytes elf,
                                             const struct prv_set *set, size_t threads,
                                             uint64_t memory_bytes,
                                             char text[NODE_PROVER_TEXT_BYTES]);
void node_prover_free(struct node_prover *p);

/* ---- any trace */

struct node_trace {
    struct prv_table main[AIR_CHIPS_MAX];
    struct td_kb publics[AIR_PUBLIC_MAX];
    uint32_t rows[AIR_CHIPS_MAX];    /* used, for the figures */
    const struct prv_riscv_log *log; /* of a segment on a GPU; otherwise NULL */
    bool lacks_cubes;                /* as in struct gpu_trace */
};

/* Asked for `bytes` of the CPU's arena just before a proof there, and not for one on a GPU. */
struct node_room {
    void (*make)(void *self, uint64_t bytes); /* NULL: nobody has memory to give up */
    void *self;
    uint64_t bytes;
};

struct node_task {
    /* Read after `trace`, which may commit to it.  NULL: `trace` is all the work. */
    const struct prv_program *program;
    /* Fill *out, which is zero, with columns in job->arena; the proof spends them.  Called again
     * when a GPU leaves the proof to the CPU.  An error other than TD_E_NOMEM comes with `text`. */
    enum td_error (*trace)(void *self, struct node_trace *out, const struct prv_job *job,
                           bool for_gpu, char text[NODE_PROVER_TEXT_BYTES]);
    void *self;
    uint64_t beside_bytes; /* of memory_bytes, what the caller holds outside the arena */
    struct node_room room;
    bool cpu_only;
    bool keeps_tape; /* in the proof */
};

/* Trace, prove and verify, with p's threads, memory and GPU.  The trace's errors; TD_E_NOMEM,
 * TD_E_LIMIT without address space, TD_E_CANCELLED, TD_E_CORRUPT when the proof made here was
 * refused (a fault of this machine or program); `text` explains.  watch may be NULL. */
TD_MUST_CHECK enum td_error node_prover_prove_task(struct node_proof *out,
                                                   const struct node_prover *p,
                                                   const struct node_task *task,
                                                   const struct node_prover_watch *watch,
                                                   char text[NODE_PROVER_TEXT_BYTES]);

/* Give the CPU's arena and the mappings for a GPU back to the system, but those that a proof is
 * using: for who is about to fill other memory. */
void node_prover_rest(void);
/* Gives back only the CPU's arena: a GPU's mappings would have to be pinned again. */
void node_prover_idle(void);

/* prv_verify with memory of its own. */
TD_MUST_CHECK enum prv_verdict
node_proof_verify(const struct prv_key *key, const struct td_kb *publics, struct td_bytes proof);

/* ---- segments */

/* prv_planner_new and prv_planner_next with texts; prv_planner_free ends it.  input: as the guest
 * sees it, a multiple of 4 bytes.  budget_bytes: the least memory_bytes of those who will prove.  A
 * run is first rewritten (exec_run_rewrite) if the guest takes that. */
TD_MUST_CHECK enum td_error node_prover_plan(struct prv_planner **out, const struct node_prover *p,
                                             struct td_bytes input, uint64_t budget_bytes,
                                             char text[NODE_PROVER_TEXT_BYTES]);
TD_MUST_CHECK enum td_error node_prover_plan_next(struct prv_planner *planner,
                                                  struct prv_planned *out,
                                                  char text[NODE_PROVER_TEXT_BYTES]);

/* Prove prv_planned.bytes, which may come from anywhere: TD_E_MALFORMED when they are no segment of
 * this program, otherwise as node_prover_prove_task.  A shape beyond memory_bytes is tried all the
 * same, at the prover's lower speed.  room may be NULL. */
TD_MUST_CHECK enum td_error
node_prover_prove_segment(struct node_proof *out, const struct node_prover *p,
                          struct td_bytes segment, const struct node_room *room,
                          const struct node_prover_watch *watch, char text[NODE_PROVER_TEXT_BYTES]);

/* ---- whole runs: the file of prover/segment/chain.h */

/* Takes the file piece by piece; an error, with `text`, ends the run. */
struct node_sink {
    enum td_error (*write)(void *self, struct td_bytes bytes, char text[NODE_PROVER_TEXT_BYTES]);
    /* Before segment `index` of `count` is proven; NULL: not wanted. */
    void (*segment)(void *self, uint32_t index, uint32_t count);
    void *self;
};

/* Plan within memory_bytes and prove every segment.  out->bytes stays NULL; out->len is the file's.
 * TD_E_MALFORMED, before any proof, when the program does not halt; otherwise errors as above. */
TD_MUST_CHECK enum td_error node_prover_prove_to(struct node_proof *out,
                                                 const struct node_prover *p, struct td_bytes input,
                                                 const struct node_sink *sink,
                                                 const struct node_prover_watch *watch,
                                                 char text[NODE_PROVER_TEXT_BYTES]);
/* The same, with the file in out->bytes. */
TD_MUST_CHECK enum td_error node_prover_prove(struct node_proof *out, const struct node_prover *p,
                                              struct td_bytes input,
                                              const struct node_prover_watch *watch,
                                              char text[NODE_PROVER_TEXT_BYTES]);

/* prv_chain_verify for this program. */
TD_MUST_CHECK bool node_prover_verify_run(struct prv_chain_result *out, const struct node_prover *p,
                                          struct td_bytes file);
/* Does the file show that this program halted with this output? */
TD_MUST_CHECK enum prv_verdict node_prover_verify(const struct node_prover *p,
                                                  const uint32_t output[RV32_OUTPUT_WORDS],
                                                  struct td_bytes file);

/* The output that a run's file or a circuit's proof claims; false when it is neither. */
TD_MUST_CHECK bool node_proof_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof);
