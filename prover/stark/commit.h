/* Commitments: a Merkle tree over the low-degree extension of matrices.  [prover]
 *
 *     values ─prv_matrix_put─▶ matrix ─prv_commit─▶ nodes ─▶ answers.h
 *
 * 1. A matrix keeps either its whole extension or only coefficients, from which a coset is made
 *    again whenever it is needed.  All results are the same either way.
 * 2. Coset c of a matrix is 3 w^c <g>, for w a generator of the whole domain; its rows lie in
 *    natural order.  A position, as proofs count them, is the bit-reversed index in the domain:
 *    its upper bits name the coset, its lower ones the row.
 * 3. Nodes lie in natural order within each coset too, so that hashing never permutes anything.
 * 4. The lowest levels of a tree, seven eighths of it, are not kept but hashed again at the
 * queries.
 * 5. Everything lies in job->arena; false or NULL means that it is full. */
#pragma once

#include "base/core/arena.h"
#include "prover/stark/machine.h"

struct prv_job;

#define PRV_SKIPPED_MAX 3u /* levels of a tree that are not kept */

/* Columns of one height; one of the first two pointers is NULL. */
struct prv_matrix {
    uint32_t width, log_rows, log_blowup;
    uint32_t **coefficients; /* [width][rows], bit-reversed */
    uint32_t *extension;     /* [cosets][width][rows] */
    /* [width], or NULL: where coset 1 lies instead; only the columns of one table lie together. */
    uint32_t **second;
    uint32_t log_k; /* packing.h: its cosets have the shift 3^k */
};

/* A committed column of packing.h: `members` columns of the matrix of that height. */
struct prv_packed_column {
    uint32_t log_rows, first, members;
};

struct prv_commitment {
    enum prv_hash hash;
    enum td_p2_tag tag; /* of its rows */
    uint32_t count;
    struct prv_matrix matrices[PRV_CLASSES_MAX]; /* tallest first */
    struct prv_digest
        *nodes; /* the level of 2^log nodes begins at nodes[2^log]: the root is nodes[1] */
    struct {    /* zero unless it is packed */
        uint32_t log_rows, width, used;
        struct prv_packed_column *columns; /* [used] */
    } packed;
};

/* An uninitialised array from the job's arena; NULL when it is full. */
void *prv_room(const struct prv_job *job, size_t count, size_t size);

/* 3 w^coset. */
struct td_kb prv_coset_shift(uint32_t log_domain, uint32_t coset);

/* Transform `width` columns that lie one after the other; `to` may be `from`. */
TD_MUST_CHECK bool prv_transform(uint32_t *to, const uint32_t *from, uint32_t width,
                                 uint32_t log_rows, struct td_kb shift, bool inverse,
                                 const struct prv_job *job);

/* ---- matrices */

/* Add one, lower than those before, whose columns are still to be put. */
struct prv_matrix *prv_matrix_add(struct prv_commitment *c, uint32_t width, uint32_t log_rows,
                                  uint32_t log_blowup, bool keeps_extension,
                                  const struct prv_job *job);

/* The matrix of this height; NULL when there is none. */
const struct prv_matrix *prv_matrix_of(const struct prv_commitment *c, uint32_t log_rows);

/* The first point of one of its cosets. */
struct td_kb prv_matrix_shift(const struct prv_matrix *m, uint32_t coset);

/* A column of a kept extension. */
static inline uint32_t *prv_matrix_at(const struct prv_matrix *m, uint32_t coset, uint32_t column)
{
    if (coset == 1 && m->second != NULL)
        return m->second[column];
    return m->extension + (((size_t)coset * m->width + column) << m->log_rows);
}

/* Room for columns first .. first + width, which may be filled with their values. */
uint32_t *prv_matrix_room(const struct prv_matrix *m, uint32_t first, uint32_t width,
                          const struct prv_job *job);

/* Give these columns their values.  A kept extension has two cosets here.
 *
 * room  from prv_matrix_room; where only coefficients are kept, any that lasts; may be `values` */
TD_MUST_CHECK bool prv_matrix_put(const struct prv_matrix *m, uint32_t first, uint32_t width,
                                  const uint32_t *values, uint32_t *room,
                                  const struct prv_job *job);

/* The same for a kept extension in a packed commitment, but coset 1 takes the place of the values,
 * so that less memory is touched.  Returns where the `saved` columns' values lie now; the others
 * are undefined there. */
const uint32_t *prv_matrix_put_over(struct prv_matrix *m, uint32_t first, uint32_t width,
                                    uint32_t *values, const bool *saved, const struct prv_job *job);

/* Of a matrix that keeps coefficients: these columns on shift <g>, in new room. */
const uint32_t *prv_matrix_evaluate(const struct prv_matrix *m, uint32_t first, uint32_t width,
                                    struct td_kb shift, const struct prv_job *job);

/* These columns on a coset, one after the other: where they are kept, or else in new room. */
const uint32_t *prv_matrix_on(const struct prv_matrix *m, uint32_t first, uint32_t width,
                              uint32_t coset, const struct prv_job *job);

/* ---- trees */

/* The levels that are not kept of a tree whose tallest matrix has 2^log_rows rows. */
static inline uint32_t prv_skipped_levels(uint32_t log_rows)
{
    return log_rows - PRV_LOG_ROWS_MIN < PRV_SKIPPED_MAX ? log_rows - PRV_LOG_ROWS_MIN
                                                         : PRV_SKIPPED_MAX;
}

/* Rows of a coset at the leaves. */
static inline uint32_t prv_commitment_log_rows(const struct prv_commitment *c)
{
    return c->packed.width != 0 ? c->packed.log_rows : c->matrices[0].log_rows;
}

/* A packed tree is low and wide, and keeps all levels. */
static inline uint32_t prv_commitment_skipped(const struct prv_commitment *c)
{
    return c->packed.width != 0 ? 0 : prv_skipped_levels(c->matrices[0].log_rows);
}

/* Hash the matrices, of which there is at least one, into c->nodes. */
TD_MUST_CHECK bool prv_commit(struct prv_commitment *c, const struct prv_job *job);
