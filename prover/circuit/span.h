/* What leaves and joins prove: that a program leads from one point of a chain's execution to
 * another.  These functions compute natively what the circuits hash, so that the claim of a job is
 * known before it is proven (docs/internals/aggregation.md).  [prover]
 *
 *     span digest     sponge(SPAN; W 9 | program 9 | pack30(chain) | from 9 | to 9)
 *     chain point     sponge(CHAIN_POINT; pack30(point))                      between two runs
 *     machine point   sponge(MACHINE_POINT; pack30(before) | pc | low 9 | input 9)   inside a run
 *     program         sponge(PROGRAM; id of the segments' key 9 | image root 9)
 *
 * 1. `before` is the point at which a run claims to begin.  Every machine point of the run carries
 *    it, up to the halting segment, whose output must name it.
 * 2. Hashes of 32 bytes are big-endian numbers in pack30 limbs, as in executor/statement.h. */
#pragma once

#include "base/core/error.h"
#include "base/core/poseidon2.h"
#include "executor/statement.h"

struct prv_span {
    struct td_p2_digest whitelist; /* W */
    struct td_p2_digest program;
    struct td_hash chain;
    struct td_p2_digest from, to; /* chain points or machine points */
};

/* A segment's place in its run: all that a leaf needs besides the segment's key and proof. */
struct prv_leaf {
    struct td_p2_digest image_root; /* the low root with which every run of the image begins */
    struct td_hash chain;
    struct td_hash before, after; /* of the whole run; `after` is read only if the segment halts */
    bool first;                   /* the run begins with this segment */
    const struct td_kb *publics;  /* borrowed: the segment's 58 (prover/machine/segment.h) */
};

/* pack30 of a hash. */
void prv_span_limbs(struct td_p2_digest *out, const struct td_hash *hash);

/* The nine public values of a leaf's or join's proof. */
void prv_span_digest(struct td_p2_digest *out, const struct prv_span *span);

void prv_chain_point(struct td_p2_digest *out, const struct td_hash *point);
void prv_machine_point(struct td_p2_digest *out, const struct td_hash *before, struct td_kb pc,
                       const struct td_p2_digest *low, const struct td_p2_digest *input);

/* `program` of spans and statements, which L1 pins. */
void prv_program_digest(struct td_p2_digest *out, const struct td_p2_digest *key_id,
                        const struct td_p2_digest *image_root);

/* The functions below return NULL, or a static sentence that says why no proof exists; *out is
 * filled either way. */

/* The span that a leaf proves.  key_id: of the segment's key. */
TD_MUST_CHECK const char *prv_span_of_leaf(struct prv_span *out,
                                           const struct td_p2_digest *whitelist,
                                           const struct td_p2_digest *key_id,
                                           const struct prv_leaf *leaf);

/* The span that a join of left and right proves; `out` may be either. */
TD_MUST_CHECK const char *prv_span_join(struct prv_span *out, const struct prv_span *left,
                                        const struct prv_span *right);

/* The span that `last` turns into this statement: both ends are chain points. */
void prv_span_of_statement(struct prv_span *out, const struct exec_statement *statement);
