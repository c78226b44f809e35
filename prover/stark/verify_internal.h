/* State of one verification, shared by verify.c (what was said), batch.c (how opened columns are
 * weighed) and query.c (where all was looked up). */
#pragma once

#include "prover/stark/checks.h"
#include "prover/stark/fold.h"
#include "prover/stark/opening.h"
#include "prover/stark/transcript.h"
#include "prover/stark/verify.h"

/* Of one class: how opened columns are batched.  With weights as in fold.h, a row r gives the two
 * deep quotients
 *     (sum over columns of w r - here_sum) / (x - z) + last (sum at g z of w r - next_sum) / (x - g
 * z) Groups are counted over the trees, those of the columns opened at g z for themselves. */
struct prv_batch {
    struct prv_ext here_sum, next_sum;   /* of the openings under the same weights */
    uint16_t here_group[PRV_TREE_COUNT]; /* each tree's first */
    uint16_t next_group[PRV_TREE_COUNT + 1];
    /* Groups of the columns opened at g z, by their places in the tree's row. */
    struct prv_run {
        uint16_t first, count;
    } * runs;
    struct prv_spots spots;
    uint32_t here_groups, next_groups;
    struct prv_ext *here, *next; /* value of each group in each spot's row: [spot][groups] */
    struct prv_ext *word;        /* the class's word at each spot */
};

/* What all chips of one height have in common when constraints are evaluated at z. */
struct prv_height {
    struct prv_ext power, vanishing; /* z^rows, that - 1 */
    struct prv_ext selectors[AIR_SELECTOR_COUNT];
    struct td_kb share; /* 1 / rows */
};

struct prv_verifier {
    const struct prv_key *key;
    const struct td_kb *publics;
    struct td_arena *scratch;
    struct prv_wire wire;
    struct prv_transcript transcript;
    struct prv_shape shape;
    struct prv_digest roots[PRV_TREE_COUNT + 1]; /* the last: of Q */
    struct prv_ext gamma, bus_base, alpha, z, batch[PRV_BATCHES_MAX];
    struct prv_ext sums[AIR_CHIPS_MAX]; /* S of each chip */
    struct prv_ext *opened;             /* [shape.opened], table by table */
    struct prv_ext *frame;              /* of the widest chip */
    struct prv_rounds rounds;
    struct prv_digest round_roots[PRV_LOG_ROWS_MAX];
    struct prv_ext betas[PRV_LOG_ROWS_MAX];
    struct td_kb last[PRV_EXT_DEGREE][1u << PRV_LOG_FINAL];
    struct prv_points points, inverses;
    /* Weights: those in a group, and the groups'. */
    struct prv_ext powers[1u << PRV_LOG_GROUP], factors[PRV_GROUPS_MAX];
    uint32_t indices[PRV_QUERIES_MAX]; /* queried positions of the tallest class */
    struct prv_spots spots;            /* those of the part in hand */
    struct prv_ahead ahead;
    struct prv_batch batches[PRV_HEIGHTS_MAX];
    struct prv_ext *below, *below_scratch; /* denominators of all classes' words */
    struct td_kb *row;                     /* of the widest class */
    struct {                               /* where the set packs */
        struct prv_ext b, zeta;
        struct prv_ext *values;  /* [shape.values + 5] */
        struct prv_ext *weights; /* of each committed column */
        struct prv_ext sum;      /* of the values under these */
        struct td_p2_sponge sponges[PRV_TREE_COUNT + 1];
    } packed;
};

/* What depends on the shape; false when the arena is too small. */
TD_MUST_CHECK bool prv_verifier_alloc(struct prv_verifier *v);

/* How opened columns are weighed in the deep quotients; fills all of v->batches but its spots. */
TD_MUST_CHECK enum prv_verdict prv_set_weights(struct prv_verifier *v);

/* Read trees and folds at the positions that one part of the proof answers. */
TD_MUST_CHECK enum prv_verdict prv_check_part(struct prv_verifier *v, uint32_t part);

/* ---- verify_packed.c */

/* In place of prv_set_weights: check Q at zeta, and fill the rest of v->packed. */
TD_MUST_CHECK enum prv_verdict prv_check_packing(struct prv_verifier *v);

/* Read the five trees at the one spot, and compute FRI's first word there. */
TD_MUST_CHECK enum prv_verdict prv_check_packed_trees(struct prv_verifier *v, struct prv_ext *word);
