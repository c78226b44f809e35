/* What a set that packs adds to a proof (prover/stark/packing.h).  No kernel packs: the same
 * coefficients are read as a block's members or as its committed columns, by the height alone. */
#include "prover/cuda/prove_internal.h"

/* The block's first column in the committed class.  Here and in a proof, a tree's row ends with its
 * last block. */
static uint32_t first_column(const struct prv_prover *p, const struct prv_block *b)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = w->plan.committed.classes;
    return c->offset[b->tree] + c->width[b->tree] -
           (prv_packed_offset(p->set, b->tree + 1) - b->place);
}

static uint64_t column_at(const struct prv_prover *p, uint32_t column)
{
    const struct gpu_proof *w = p->self;
    return w->plan.classes[0].coefficients + gpu_bytes(column, p->shape.packed_log_rows);
}

static const struct prv_block *blocks_end(const struct prv_prover *p)
{
    return p->packed.blocks + p->packed.block_count;
}

void gpu_pad_blocks(const struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    const uint32_t log = p->shape.packed_log_rows;
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        if (w->plan.zeros[tree] > 0)
            gpu_fill(w->lane, column_at(p, w->plan.committed.classes[0].offset[tree]), 0,
                     gpu_bytes(w->plan.zeros[tree], log));
    }
    gpu_extend_early(p, PRV_MAIN, 0, 0, w->plan.zeros[PRV_MAIN]);
    for (const struct prv_block *b = p->packed.blocks; b < blocks_end(p); b++) {
        const uint64_t used = gpu_bytes(b->width, log - b->log_k), all = gpu_bytes(b->count, log);
        if (used < all)
            gpu_fill(w->lane, column_at(p, first_column(p, b)) + used, 0, all - used);
    }
}

/* ---- at z and g z */

static void open_height(const struct prv_prover *p, uint32_t log)
{
    for (uint32_t next = 0; next < 2; next++)
        gpu_values_point(p->self, next, log, gpu_point(p, log, next));
    for (const struct prv_block *b = p->packed.blocks; b < blocks_end(p); b++) {
        if (p->shape.log_rows[b->chip] == log)
            gpu_values_add(p->self, b->openings, prv_block_points(b),
                           (struct gpu_matrix){column_at(p, first_column(p, b)), b->width, log, 1});
    }
}

bool gpu_open_blocks(struct prv_prover *p)
{
    gpu_values_clear(p->self, p->shape.opened);
    for (uint32_t i = 0; i < p->shape.class_count; i++)
        open_height(p, p->shape.classes[i].log_rows);
    return gpu_values_fetch(p, p->opened, p->shape.opened);
}

/* ---- Q: to divide a committed column by X^k - y is to divide each member by X - y */

/* Set weights[b->count][2], and add the weighted openings to values[k][2]. */
static void weigh_block(struct gpu_ext *weights, struct prv_ext *values, const struct prv_prover *p,
                        const struct prv_block *b)
{
    for (uint32_t next = 0; next < prv_block_points(b); next++) {
        const struct prv_ext *opened = p->opened + b->openings[next];
        struct prv_ext weight = prv_ext_pow(p->packed.b, b->value + next * p->shape.values);
        for (uint32_t j = 0; j < b->count; j++, weight = prv_ext_mul(weight, p->packed.b)) {
            weights[2 * j + next] = gpu_ext_of(weight);
            for (uint32_t i = next; i < 2 * prv_packed_members(b->width, b->log_k, j); i += 2)
                values[i] = prv_ext_add(values[i], prv_ext_mul(weight, *opened++));
        }
    }
}

/* The coefficients that the tables of one height add to Q, into the scratch. */
static bool divide_height(const struct prv_prover *p, uint32_t log)
{
    const struct gpu_proof *w = p->self;
    const uint32_t log_k = p->shape.packed_log_rows - log;
    const size_t columns = w->plan.committed.classes[0].columns, k = (size_t)1 << log_k;
    const struct prv_ext points[] = {p->z, gpu_point(p, log, true)};
    struct gpu_ext *weights = TD_ARENA_NEW(p->job->arena, struct gpu_ext, 2 * (columns + k));
    struct prv_ext *values = TD_ARENA_NEW(p->job->arena, struct prv_ext, 2 * k);
    uint32_t *list = prv_room(p->job, columns, sizeof *list);
    struct gpu_mix mix = {.columns = column_at(p, 0),
                          .weights = w->plan.heights[log].weights,
                          .list = w->plan.heights[log].list,
                          .log_rows = log + log_k,
                          .points = 2};

    if (weights == NULL || values == NULL || list == NULL)
        return false;
    for (const struct prv_block *b = p->packed.blocks; b < blocks_end(p); b++) {
        if (p->shape.log_rows[b->chip] != log)
            continue;
        weigh_block(weights + (size_t)2 * mix.width, values, p, b);
        for (uint32_t j = 0; j < b->count; j++)
            list[mix.width++] = first_column(p, b) + j;
    }
    for (uint32_t i = 0; i < 2 * k; i++)
        weights[2 * mix.width + i] = gpu_ext_of(values[i]);
    gpu_upload(w->lane, mix.list, list, mix.width * sizeof *list);
    gpu_divide(w, w->plan.scratch, mix, log_k, weights, points);
    gpu_interpolate(w->lane, (struct gpu_matrix){w->plan.scratch, PRV_EXT_DEGREE << log_k, log, 1},
                    w->plan.heights[log].inverse);
    return true;
}

bool gpu_make_q(const struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    /* A fold of arity 1 by 1 is a sum. */
    struct gpu_fold sum = {.out = w->plan.q,
                           .from = w->plan.scratch,
                           .log_rows = p->shape.packed_log_rows,
                           .beta = gpu_ext_of(prv_ext_of_u32(1))};
    for (uint32_t i = 0; i < p->shape.class_count; i++, sum.joining = sum.out) {
        if (!divide_height(p, p->shape.classes[i].log_rows))
            return false;
        GPU_RUN(w->lane, GPU_FOLD, sum, .threads = 1u << sum.log_rows,
                .traffic_bytes = 3 * gpu_bytes(PRV_EXT_DEGREE, sum.log_rows));
    }
    return true;
}

/* ---- at zeta */

bool gpu_open_packed(struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = w->plan.committed.classes;
    struct prv_ext *all = prv_room(p->job, c->columns, sizeof *all);

    gpu_values_clear(w, c->columns);
    gpu_values_point(w, 0, c->log_rows, p->packed.zeta);
    gpu_values_add(w, &(uint32_t){0}, 1,
                   (struct gpu_matrix){column_at(p, 0), c->columns, c->log_rows, 1});
    if (all == NULL || !gpu_values_fetch(p, all, c->columns))
        return false;
    for (const struct prv_block *b = p->packed.blocks; b < blocks_end(p); b++)
        memcpy(p->packed.values + b->value, all + first_column(p, b), b->count * sizeof *all);
    memcpy(p->packed.values + p->shape.values, all + c->columns - PRV_EXT_DEGREE,
           PRV_EXT_DEGREE * sizeof *all);
    return true;
}

/* Returns the weighted sum of the block's values. */
static struct prv_ext weigh_at_zeta(struct gpu_ext *weights, size_t first,
                                    const struct prv_prover *p, const struct prv_block *b)
{
    struct prv_ext weight = prv_ext_pow(p->batch[0], b->place), sum = prv_ext_of_u32(0);
    for (uint32_t j = 0; j < b->count; j++, weight = prv_ext_mul(weight, p->batch[0])) {
        weights[2 * (first + j)] = gpu_ext_of(weight);
        sum = prv_ext_add(sum, prv_ext_mul(weight, p->packed.values[b->value + j]));
    }
    return sum;
}

void gpu_weigh_packed(struct gpu_ext *weights, struct prv_ext points[2], const struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    const size_t columns = w->plan.committed.classes[0].columns;
    const struct prv_block q = {.count = PRV_EXT_DEGREE,
                                .place = prv_packed_offset(p->set, PRV_TREE_COUNT),
                                .value = p->shape.values};
    struct prv_ext sum = weigh_at_zeta(weights, columns - q.count, p, &q);

    for (const struct prv_block *b = p->packed.blocks; b < blocks_end(p); b++)
        sum = prv_ext_add(sum, weigh_at_zeta(weights, first_column(p, b), p, b));
    weights[2 * columns] = gpu_ext_of(sum);
    points[0] = points[1] = p->packed.zeta; /* the second has no weight */
}
