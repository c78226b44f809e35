/* The jobs that a proof for L1 consists of: what each reads, what it must show, and its proof.
 *
 *     kind      proves                               needs
 *     segment   a segment, and its leaf circuit      nothing
 *     join      a join circuit                       2 to 4 segments or joins, in order
 *     last      the last circuit                     a segment or a join
 *     final     the final circuit                    last
 *     wrap      the same at set O, and its wrap      last
 *
 * A job's input is a struct node_job, as little-endian words; a segment's is followed by the
 * segment (prover/segment/encoding.h), a wrap's by its key.  So a job's claim is known without its
 * proof, and a proof from anybody's worker can be checked against it. */
#pragma once

#include "prover/wrap/wrap.h"
#include "services/worker/aggregator.h"

/* In the job store as numbers: never change one. */
enum node_job_kind {
    NODE_JOB_RUN = 1, /* a whole run of any guest, `tandem prover add`: it has no struct node_job */
    NODE_JOB_JOIN = 2,
    NODE_JOB_LAST = 3,
    NODE_JOB_FINAL = 4,
    NODE_JOB_SEGMENT = 5,
    NODE_JOB_WRAP = 6,
};

/* The store's `kind` has the kind in its low byte, and above it a segment's padded cells in
 * millions: estimates of time need no inputs. */
#define NODE_JOB_KIND_BITS 8u
/* A capability (storage/jobs.h) above those of wraps, in the store's `kind` only.  It keeps the
 * jobs of the guest of version 4 from workers of earlier releases, which would fail them. */
#define NODE_JOB_GUEST_4 (UINT32_C(1) << 30)

static inline enum node_job_kind node_job_kind_of(uint32_t stored)
{
    return (enum node_job_kind)(stored & ((1u << NODE_JOB_KIND_BITS) - 1));
}

static inline uint32_t node_job_cells_millions(uint32_t stored)
{
    return (stored & ~NODE_JOB_GUEST_4) >> NODE_JOB_KIND_BITS;
}

/* The stage that status and lists name: "execution", "join", "last join", "for L1", "wrap". */
const char *node_job_stage(enum node_job_kind kind);

struct node_job {
    struct td_p2_digest whitelist, program;
    uint32_t kind; /* as stored, without NODE_JOB_GUEST_4 */
    uint32_t need_count;
    struct td_hash chain;
    struct td_hash before, after; /* of a segment's run; of last's and final's statement */
    /* A segment leads from ends[0] to ends[1], a join's child i from ends[i] to ends[i + 1]. */
    struct td_p2_digest ends[PRV_JOIN_CHILDREN + 1];
    uint32_t shape, first; /* of a segment: in the catalogue; 1 if its run begins with it */
};

struct node_wrap_job {
    struct node_job job;
    struct plonk_key key;
};

/* Of last, final and wrap; of a segment, that of its run. */
struct exec_statement node_job_statement(const struct node_job *job);

/* False when the input is no job of this kind for a's guest and circuits.
 *
 * segment  what follows the struct, within `input` */
TD_MUST_CHECK bool node_job_decode(struct node_job *out, struct td_bytes *segment,
                                   const struct node_aggregator *a, uint32_t stored_kind,
                                   struct td_bytes input);

/* Does the proof show what this job claims? */
TD_MUST_CHECK enum prv_verdict node_job_verify(const struct node_aggregator *a,
                                               const struct node_job *job, struct td_bytes segment,
                                               struct td_bytes proof);

struct node_job_watch {
    struct node_prover_watch step;
    /* A segment is proven, and its leaf is next; the proof lives during the call.  May be NULL. */
    void (*segment_done)(void *self, const struct node_proof *proof);
};

/* Prove a decoded job.  A segment's own proof is not kept; its cycles and its GPU's counts are
 * added to those of its leaf.  Errors as node_aggregator_prove, and TD_E_MALFORMED for a segment
 * that is damaged or does not lead where the job says.
 *
 * children  [job->need_count]: the proofs of the jobs that it needs, unverified */
TD_MUST_CHECK enum td_error node_job_prove(struct node_proof *out, uint32_t *bad_child,
                                           struct node_aggregator *a, const struct node_job *job,
                                           struct td_bytes segment, const struct td_bytes *children,
                                           const struct node_job_watch *watch,
                                           char text[NODE_PROVER_TEXT_BYTES]);
