/* State of one proof in the making.  Files by stage: commit.c trees, quotient.c constraints, open.c
 * openings and their batching, stages.c the rest of the CPU's work, prove.c the order of things and
 * the proof's bytes. */
#pragma once

#include "prover/stark/fold.h"
#include "prover/stark/opening.h"
#include "prover/stark/prove.h"
#include "prover/stark/transcript.h"

/* A word of a fold on its whole domain, with its tree. */
struct prv_word {
    struct prv_ext *values; /* [2^log], bit-reversed */
    uint32_t log, log_arity;
    struct prv_nodes nodes;
};

struct prv_prover {
    const struct prv_stages *stages;
    void *self; /* theirs */
    const struct prv_program *program;
    const struct prv_machine *machine;
    const struct prv_set *set;
    const struct prv_job *job;
    const struct td_kb *publics;
    struct prv_shape shape;
    struct prv_rounds rounds;
    struct prv_transcript transcript;
    struct prv_ext gamma, bus_base, alpha, z, batch[PRV_BATCHES_MAX];
    struct prv_ext sums[AIR_CHIPS_MAX];
    struct prv_ext *opened;
    uint8_t *out, *out_end; /* next byte of the proof, end of its room */
    bool cancelled;

    /* Of the CPU's stages alone. */
    uint32_t *values[AIR_CHIPS_MAX]; /* of main columns, until they are spent */
    /* Bit-reversed coefficients of every column, by tree and chip. */
    uint32_t *coefficients[PRV_TREE_COUNT][AIR_CHIPS_MAX];
    struct prv_nodes nodes[PRV_TREE_COUNT];
    struct prv_ext *folded; /* the polynomial of FRI, in natural order */
    struct prv_word words[PRV_LOG_ROWS_MAX];
};

/* All heavy work of a proof, in the order in which prove.c asks for it, once it has drawn the
 * challenges: on the CPU, or on a GPU (prover/cuda).  Each is false when it could not be done. */
struct prv_stages {
    /* Make the tree's columns, with those of the buses p->sums, and commit to them. */
    bool (*commit)(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root);
    /* Fill p->opened. */
    bool (*open)(struct prv_prover *p);
    /* FRI's polynomial is the tallest class's deep quotient; then, each round, it is committed to
     * and folded, and a class may join; its last coefficients go to out[2^PRV_LOG_FINAL]. */
    bool (*deep)(struct prv_prover *p);
    bool (*commit_word)(struct prv_prover *p, uint32_t round, struct prv_digest *root);
    bool (*fold)(struct prv_prover *p, uint32_t round, struct prv_ext beta);
    bool (*last)(const struct prv_prover *p, struct prv_ext *out);
    /* As prv_grind, for p->transcript. */
    bool (*grind)(const struct prv_prover *p, uint32_t bits, uint64_t *nonce);
    /* Leaves, into out[spot][width]: of a class in a tree, of a round's word. */
    bool (*rows)(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                 const struct prv_spots *spots, struct td_kb *out);
    bool (*groups)(const struct prv_prover *p, uint32_t round, const struct prv_spots *spots,
                   struct td_kb *out);
    /* Siblings from the leaves up, into out[spot][spots->log].  Round r's tree is PRV_TREE_COUNT +
     * r. */
    bool (*paths)(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                  struct prv_digest *out);
};

extern const struct prv_stages PRV_CPU_STAGES;

/* prv_prove with stages of choice; TD_E_NOMEM when one of them fails. */
TD_MUST_CHECK enum td_error prv_prove_by(const struct prv_stages *stages, void *self,
                                         struct td_bytes *proof, const struct prv_program *program,
                                         const struct prv_table *main, const struct td_kb *publics,
                                         const struct prv_job *job);

/* An uninitialised array from the job's arena; NULL when it is full. */
void *prv_room(const struct prv_job *job, size_t count, size_t size);

static inline uint32_t prv_log_domain(const struct prv_prover *p, uint32_t class)
{
    return (uint32_t)p->shape.classes[class].log_rows + p->set->log_blowup;
}

/* Of the coefficients of the polynomial that a round folds. */
static inline uint32_t prv_round_log_rows(const struct prv_prover *p, uint32_t round)
{
    return (uint32_t)p->rounds.at[round].log_size - p->set->log_blowup;
}

/* ---- commit.c */

/* Turn columns of values into coefficients, in place. */
void prv_interpolate(uint32_t *columns, uint32_t width, uint32_t log_rows, struct td_pool *pool,
                     const uint32_t *inverse_table);

/* Back to values, elsewhere. */
void prv_evaluate(uint32_t *to, const uint32_t *coefficients, uint32_t width, uint32_t log_rows,
                  struct td_pool *pool, const uint32_t *table);

/* A tree over all tables that have columns in it. */
TD_MUST_CHECK bool prv_commit(struct prv_nodes *out, const struct prv_prover *p,
                              enum prv_tree tree);

/* Rows of one class in one tree at `spots`, into rows[spot][width]. */
TD_MUST_CHECK bool prv_rows_at(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                               const struct prv_spots *spots, struct td_kb *rows);

/* Of a tree whose leaves were not kept: each spot's sibling, into out[spot * pitch]. */
TD_MUST_CHECK bool prv_sibling_leaves(const struct prv_prover *p, enum prv_tree tree,
                                      const struct prv_spots *spots, struct prv_digest *out,
                                      size_t pitch);

/* Values of a polynomial, given by 2^log_rows coefficients in natural order, on the subgroup of
 * 2^(log_rows + log_blowup), bit-reversed; and the tree over groups of 2^log_arity. */
TD_MUST_CHECK bool prv_word_init(struct prv_word *out, const struct prv_prover *p,
                                 const struct prv_ext *coefficients, uint32_t log_rows,
                                 uint32_t log_arity);

/* ---- quotient.c: the quotient columns of every table, as coefficients */
TD_MUST_CHECK bool prv_quotients(struct prv_prover *p);

/* ---- open.c */

/* Evaluate every column where it is opened, into p->opened. */
TD_MUST_CHECK bool prv_open(struct prv_prover *p);

/* Is this one of the chip's columns in the tree opened at g z? */
bool prv_column_is_next(const struct air_chip *chip, const struct prv_set *set, enum prv_tree tree,
                        uint32_t column);

/* A column's part in a deep quotient. */
struct prv_term {
    enum prv_tree tree;
    uint32_t chip, column;
    struct prv_ext weight;
};

/* Those of a class at z, or at g z, into out[its columns]; returns how many. */
uint32_t prv_deep_terms(struct prv_term *out, const struct prv_prover *p, uint32_t class,
                        bool next);

/* The class's deep quotient D(3 X): coefficients in natural order, [rows]. */
TD_MUST_CHECK struct prv_ext *prv_deep(const struct prv_prover *p, uint32_t class);
