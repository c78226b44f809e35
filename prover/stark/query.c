#include "base/core/assert.h"
#include "prover/stark/verify_internal.h"

/* ---- the four trees */

/* Where the rows of one class and tree leave their groups' values: at its spots in turn. */
struct sink {
    struct prv_ext *here, *next;
    uint32_t width, here_step, next_step;
    const struct prv_run *runs, *end;
};

struct tree_rows {
    struct prv_verifier *v;
    struct sink sinks[PRV_LOG_DOMAIN_MAX + 1]; /* by size */
};

static struct sink sink_of(const struct prv_verifier *v, uint32_t class, enum prv_tree tree)
{
    const struct prv_batch *b = &v->batches[class];
    return (struct sink){.here = b->here + b->here_group[tree],
                         .next = b->next + b->next_group[tree],
                         .width = v->shape.classes[class].width[tree],
                         .here_step = b->here_groups,
                         .next_step = b->next_groups,
                         .runs = b->runs + b->next_group[tree],
                         .end = b->runs + b->next_group[tree + 1]};
}

static inline void take_down(const struct prv_verifier *v, struct sink *sink,
                             const struct td_kb *row)
{
    struct prv_ext *to = sink->here;
    const struct td_kb *at = row;
    uint32_t left = sink->width, group = v->key->set->group;

    for (; left > group; left -= group, at += group)
        prv_ext_value(to++, at, v->powers, group);
    prv_ext_value(to, at, v->powers, left);
    sink->here += sink->here_step;
    if (v->key->set->whole)
        return;
    to = sink->next;
    for (const struct prv_run *run = sink->runs; run < sink->end; run++)
        prv_ext_value(to++, row + run->first, v->powers, run->count);
    sink->next += sink->next_step;
}

/* Read one row, and take down what it gives at its spot. */
static struct prv_row read_row(void *self, uint32_t log)
{
    struct tree_rows *rows = self;
    struct prv_verifier *v = rows->v;
    struct sink *sink = &rows->sinks[log];
    prv_wire_kbs(&v->wire, v->row, sink->width);
    if (!v->wire.failed)
        take_down(v, sink, v->row);
    return (struct prv_row){.words = v->row, .count = sink->width, .tag = TD_P2_ROW_LEAF};
}

static enum prv_verdict check_tree(struct prv_verifier *v, enum prv_tree tree)
{
    struct tree_rows rows;
    struct prv_rows reader = {.self = &rows, .read = read_row};
    struct prv_spots spots;

    rows.v = v;
    for (uint32_t i = 0; i < v->shape.class_count; i++) {
        uint32_t log = v->shape.classes[i].log_rows + (uint32_t)v->key->set->log_blowup;
        rows.sinks[log] = sink_of(v, i, tree);
        if (v->shape.classes[i].width[tree] > 0)
            reader.sizes |= UINT32_C(1) << log;
    }
    prv_spots_shift(&spots, &v->spots,
                    v->shape.classes[0].log_rows - (uint32_t)v->shape.tree_log_rows[tree]);
    if (PRV_HOLDS(PRV_CHECK_PATH, tree,
                  prv_tree_check(&v->wire, v->key->set->hash, &spots, &v->roots[tree], &reader,
                                 &v->ahead)))
        return PRV_VALID;
    return v->wire.failed ? PRV_BAD_WORD : PRV_BAD_TREE;
}

static enum prv_verdict check_trees(struct prv_verifier *v)
{
    enum prv_verdict verdict = PRV_VALID;
    for (uint32_t i = 0; i < v->shape.class_count; i++)
        prv_spots_shift(&v->batches[i].spots, &v->spots,
                        v->shape.classes[0].log_rows - (uint32_t)v->shape.classes[i].log_rows);
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT && verdict == PRV_VALID; tree++) {
        if (v->shape.has_tree[tree])
            verdict = check_tree(v, tree);
    }
    return verdict;
}

/* ---- deep quotients and folds */

/* Weighted sum of a row's groups, less that of the openings. */
static inline void difference(const struct prv_verifier *v, struct prv_ext *out,
                              const struct prv_ext *groups, uint32_t count,
                              const struct prv_ext *opened)
{
    prv_ext_inner(out, groups, v->factors, count);
    *out = prv_ext_sub(*out, *opened);
}

/* The class's words: both quotients over one denominator, which is left in below[]. */
static void add_quotients(struct prv_verifier *v, uint32_t class, struct prv_ext *below)
{
    struct prv_batch *batch = &v->batches[class];
    struct prv_ext to[2], parts[2] = {{{{0}}}};
    const struct prv_ext *here = batch->here, *next = batch->next;
    const bool whole = v->key->set->whole;
    const uint32_t shift = td_kb_to_mont((struct td_kb){.v = TD_KB_GENERATOR});

    to[0] = prv_ext_neg(v->z);
    to[1] = prv_ext_scale(to[0], prv_root_of_unity(v->shape.classes[class].log_rows));
    const struct td_kb z[2] = {to[0].c[0], to[1].c[0]};
    for (uint32_t k = 0; k < batch->spots.count; k++) {
        struct td_kb x = {td_kb_mont_mul(prv_point(&v->points, batch->spots.at[k]).v, shift)};
        to[0].c[0] = td_kb_add(z[0], x); /* x - z, x - g z */
        to[1].c[0] = td_kb_add(z[1], x);
        below[k] = prv_ext_mul(to[0], to[1]);
        difference(v, &parts[1], here, batch->here_groups, &batch->here_sum);
        if (batch->next_groups > 0) { /* of whole rows those of the first trees */
            difference(v, &parts[0], whole ? here : next, batch->next_groups, &batch->next_sum);
            parts[0] = prv_ext_mul(parts[0], v->batch[v->key->set->batches - 1]);
            next += whole ? 0 : batch->next_groups;
        }
        here += batch->here_groups;
        prv_ext_inner(&batch->word[k], parts, to, 2);
    }
}

/* Each class's word at each of its spots. */
static void close_batches(struct prv_verifier *v)
{
    struct prv_ext *below = v->below;
    for (uint32_t i = 0; i < v->shape.class_count; i++) {
        add_quotients(v, i, below);
        below += v->batches[i].spots.count;
    }
    prv_ext_inv_many(v->below, (size_t)(below - v->below), v->below_scratch);
    below = v->below;
    for (uint32_t i = 0; i < v->shape.class_count; i++) {
        struct prv_ext *word = v->batches[i].word, *end = word + v->batches[i].spots.count;
        for (; word < end; word++)
            *word = prv_ext_mul(*word, *below++);
    }
}

struct leaves {
    struct prv_verifier *v;
    uint32_t arity;
    struct prv_ext (*values)[1u << PRV_LOG_ARITY_MAX]; /* [spots] */
    uint32_t taken;
};

static struct prv_row read_leaf(void *self, uint32_t log)
{
    struct leaves *leaves = self;
    uint32_t words = leaves->arity * PRV_EXT_DEGREE, k = leaves->taken++;
    struct td_kb *leaf = leaves->values[k]->c;
    (void)log;
    prv_wire_kbs(&leaves->v->wire, leaf, words);
    return (struct prv_row){.words = leaf, .count = words, .tag = TD_P2_FRI_LEAF};
}

/* One round: word[k] at spots becomes the folded word at their leaves. */
static enum prv_verdict check_fold(struct prv_verifier *v, uint32_t r, struct prv_spots *spots,
                                   struct prv_ext *word)
{
    const struct prv_round *round = &v->rounds.at[r];
    struct prv_ext values[PRV_QUERIES_MAX][1u << PRV_LOG_ARITY_MAX];
    struct leaves leaves = {v, 1u << round->log_arity, values, 0};
    struct prv_rows reader = {&leaves, read_leaf, 0};
    struct prv_spots up;

    prv_spots_shift(&up, spots, round->log_arity);
    if (!PRV_HOLDS(PRV_CHECK_FOLD_PATH, r,
                   prv_tree_check(&v->wire, v->key->set->hash, &up, &v->round_roots[r], &reader,
                                  &v->ahead)))
        return v->wire.failed ? PRV_BAD_WORD : PRV_BAD_TREE;
    for (uint32_t k = 0, leaf = 0; k < spots->count; k++) {
        leaf += up.at[leaf] != spots->at[k] >> round->log_arity; /* both ascend */
        if (!PRV_HOLDS(PRV_CHECK_FOLD, r,
                       prv_ext_eq(word[k], values[leaf][spots->at[k] & (leaves.arity - 1)])))
            return PRV_BAD_FOLD;
    }
    struct prv_ext join = prv_ext_pow(v->betas[r], leaves.arity);
    for (uint32_t k = 0; k < up.count; k++) {
        struct td_kb over_x = prv_point(&v->inverses, up.at[k] << round->log_arity);
        word[k] = prv_fold(values[k], round->log_arity, over_x, v->betas[r]);
        if (round->joins >= 0)
            word[k] = prv_ext_add(word[k], prv_ext_mul(join, v->batches[round->joins].word[k]));
    }
    *spots = up;
    return PRV_VALID;
}

/* The last polynomial, its coefficients' parts after one another, at a point of F_p. */
static struct prv_ext last_at(const struct prv_verifier *v, struct td_kb x)
{
    struct prv_ext sum;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
        const struct td_kb *part = v->last[i];
        sum.c[i] = (struct td_kb){0};
        for (uint32_t k = 1u << PRV_LOG_FINAL; k-- > 0;)
            sum.c[i] = td_kb_add(td_kb_mul(sum.c[i], x), part[k]);
    }
    return sum;
}

static bool last_matches(const struct prv_verifier *v, const struct prv_spots *spots,
                         const struct prv_ext *word)
{
    for (uint32_t k = 0; k < spots->count; k++) {
        if (!PRV_HOLDS(PRV_CHECK_LAST_POLYNOMIAL, 0,
                       prv_ext_eq(last_at(v, prv_point(&v->points, spots->at[k])), word[k])))
            return false;
    }
    return true;
}

enum prv_verdict prv_check_part(struct prv_verifier *v, uint32_t part)
{
    const struct prv_set *set = v->key->set;
    uint32_t first = part * set->part_queries;
    prv_spots_init(&v->spots, v->indices + first, prv_part_end(set, part) - first,
                   prv_shape_log_rows(&v->shape) + set->log_blowup);
    struct prv_ext packed, *word = set->widths != NULL ? &packed : v->batches[0].word;
    enum prv_verdict verdict =
        set->widths != NULL ? prv_check_packed_trees(v, word) : check_trees(v);
    if (verdict != PRV_VALID)
        return verdict;
    if (set->widths == NULL)
        close_batches(v);

    struct prv_spots spots = v->spots;
    for (uint32_t r = 0; r < v->rounds.count; r++) {
        verdict = check_fold(v, r, &spots, word);
        if (verdict != PRV_VALID)
            return verdict;
    }
    return last_matches(v, &spots, word) ? PRV_VALID : PRV_BAD_END;
}
