/* Where everything of one proof lies in the device's arena.  It follows from the heights alone,
 * before any work: a proof that has begun does not run out of memory.  [prover]
 *
 *     small things | by class: coefficients, twiddles | trees | FRI | scratch | kept extensions |
 * values
 *
 * 1. Nothing but the scratch is used for two things.
 * 2. In the least memory tables are evaluated in place; extensions pass through the scratch in
 *    slices, and are made again for quotients and queries.  More goes first to the scratch, until
 *    short tables fill a launch by several cosets at once, then to extensions that are kept, and
 *    last to the values on the trace, which the buses read.
 * 3. Where the set packs, zeros fill up each block's coefficients to whole committed columns, which
 *    form one class: each tree's in turn, then Q's. */
#pragma once

#include "prover/stark/fold.h"

struct gpu_class_plan {
    uint64_t coefficients;         /* all its columns, in the order of struct prv_class */
    uint64_t weights;              /* of its deep quotient */
    uint64_t kept[PRV_TREE_COUNT]; /* [cosets][width][rows], or 0 */
    uint64_t
        values; /* plain, of the fixed and main columns, laid out as their coefficients; or 0 */
};

/* Addresses, but for what is in bytes. */
struct gpu_plan {
    struct prv_shape committed; /* the proof's shape, but its classes are those of rule 3 */
    /* Zero columns that a packed tree begins with here, so that it has whole blocks of the sponge.
     */
    uint32_t zeros[PRV_TREE_COUNT];
    uint64_t least_bytes, bytes; /* what it needs; what it takes */
    uint64_t bundles, terms;     /* of all chips: their programs, their interactions */
    uint64_t own_parts, parts;   /* what the chunks of one program give, and of its interactions */
    uint64_t alphas, sums, totals, dots, nonce, list, gathered;
    struct gpu_class_plan classes[PRV_HEIGHTS_MAX];
    struct {
        uint64_t twiddles, inverse;  /* of all cosets; of the quotients' two */
        uint64_t weights, list;      /* of the part of Q that these tables give */
    } heights[PRV_LOG_ROWS_MAX + 1]; /* by log2; zero where no column is that tall */
    uint64_t q, q_extension;
    uint64_t twiddles, inverse; /* without shift, of the tallest class: all cosets; the first */
    /* Numbered as in struct prv_stages; the level of 2^log nodes begins at word 2^log.  The fixed
     * tree has none where the host keeps its extension, and finds its paths at once. */
    uint64_t nodes[PRV_TREE_COUNT + PRV_LOG_ROWS_MAX];
    uint64_t joining; /* digests of a lower class's rows */
    uint64_t folded[PRV_LOG_ROWS_MAX + 1], words[PRV_LOG_ROWS_MAX];
    uint64_t scratch, scratch_bytes;
};

#define GPU_LIST_MAX (PRV_QUERIES_MAX * PRV_LOG_DOMAIN_MAX) /* gathered at once: a tree's paths */

/* Returns the most bundles that the programs of all tables of this shape have. */
uint64_t gpu_plan_bundles_max(const struct prv_machine *machine, const struct prv_shape *shape);
/* The same for the terms of their interactions. */
uint64_t gpu_plan_terms_max(const struct prv_machine *machine, const struct prv_shape *shape);

/* False when arena_bytes < out->least_bytes.  log_bytes: of the largest table's records, which
 * pass through the scratch. */
TD_MUST_CHECK bool gpu_plan_init(struct gpu_plan *out, const struct prv_key *key,
                                 const struct prv_shape *tables, uint64_t log_bytes, uint64_t arena,
                                 uint64_t arena_bytes);
