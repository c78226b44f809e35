/* FRI's fold, shared by prover and verifier.  [prover]
 * Sources: Ben-Sasson, Bentov, Horesh, Riabzev, "Fast Reed-Solomon interactive oracle proofs of
 * proximity" (2018); the design's proven bounds are those of eprint 2025/2055.
 *
 * A word lists f(w^i) for i in bit-reversed order, so the 2^k points with one x^(2^k) lie together:
 *
 *     position  0    1    2    3       leaf 0 = {x, -x, ix, -ix}, folded into one value at x^4
 *               x   -x   ix  -ix
 *
 * 1. f = f0(X^2) + X f1(X^2) folds to f0 + b f1; 2^k at once is k such steps with b, b^2, b^4.
 * 2. Words of deep quotients list f(3 w^i); read as f'(w^i) with f'(X) = f(3X), which has the same
 *    degree, so that tables of all heights meet on the same points.
 * 3. A class of height n joins when the word has its size, times b^(2^k) of the fold just done. */
#pragma once

#include "prover/stark/machine.h"

/* Weights of a class's columns, one after the other, in groups of at most set->group that lie side
 * by side in a tree's row: each tree begins a new one, and, among those opened at g z, each gap.
 * Column i of group k has b^i times the product of the challenges at k's set bits, so 1, c0, c1, c0
 * c1, c2,
 * ..; those opened at g z have the same again, times the last challenge.
 *
 * Within a group a row's value is a polynomial's, which a circuit evaluates five terms at a time.
 * With powers throughout, the chance to deceive would grow with the number of columns;
 * so it does with a group's size and the groups' logarithm (docs/internals/prover.md, "Security").
 */
struct prv_weights {
    const struct prv_ext *challenges; /* [set->batches]: b, c0, .., the last */
    uint32_t batches, size, in_group, group;
    struct prv_ext weight;
    /* The group's own factor first; then that of its number's bits from each place on. */
    struct prv_ext above[PRV_BATCHES_MAX - 1];
};

void prv_weights_init(struct prv_weights *out, const struct prv_ext *challenges,
                      const struct prv_set *set, bool next);
/* Begin a new group, unless one has just begun. */
void prv_weights_turn(struct prv_weights *w);
struct prv_ext prv_weights_next(struct prv_weights *w);

struct prv_round {
    uint8_t log_size;  /* of the word that is committed */
    uint8_t log_arity; /* 1 .. PRV_LOG_ARITY_MAX */
    int8_t joins;      /* class that joins the folded word, or -1 */
};

struct prv_rounds {
    uint32_t count;
    struct prv_round at[PRV_LOG_ROWS_MAX];
};

/* The rounds that follow from the heights: as much as possible at once, up to the next class's
 * size or the end. */
void prv_rounds_init(struct prv_rounds *out, const struct prv_shape *shape, uint32_t log_blowup);

/* Where positions lie, the same in words of every size: bit j of a position stands for a root of
 * order 2^(j + 1).  Products of four bits each, Montgomery forms but for the first. */
#define PRV_POINT_BITS 24u
struct prv_points {
    uint32_t at[PRV_POINT_BITS / 4][16];
};

void prv_points_init(struct prv_points *out, bool inverse);

/* The position's point, or one over it; position < 2^24. */
static inline struct td_kb prv_point(const struct prv_points *p, uint32_t position)
{
    uint32_t x = p->at[0][position & 15];
    for (uint32_t i = 1; (position >>= 4) != 0; i++)
        x = td_kb_mont_mul(x, p->at[i][position & 15]);
    return (struct td_kb){.v = x};
}

/* Fold a leaf, values[2^log_arity], whose first value lies at x. */
struct prv_ext prv_fold(const struct prv_ext *values, uint32_t log_arity, struct td_kb one_over_x,
                        struct prv_ext beta);
