/* Affine additions in lanes, with one inversion for each step of a group's runs: six products an
 * addition.  Bounds in comments are multiples of the modulus. */
#define LANES_BASE_FIELD
#include <string.h>

#include "prover/bls/kernels_internal.h"
#include "prover/bls/lanes.h"

#define LOADED_MAX ((UINT64_C(1) << BLST_SHIFT) + 1) /* above a coordinate as it is loaded */

/* Of LANES runs. */
struct sum {
    struct lanes x, y;   /* so far; below 1.1 */
    struct lanes dx, dy; /* to the next point; below 260 */
    struct lanes before; /* the product of the dx of earlier sums */
};

_Static_assert(sizeof(struct sum) * (G1_GROUP_RUNS / LANES) <= G1_GROUP_BYTES, "it fits");

static void load_points(struct lanes *x, struct lanes *y, const struct g1_group *g,
                        const struct g1_run *runs, uint32_t step)
{
    const uint64_t *xs[LANES], *ys[LANES];
    struct lanes minus_y = {{{0}}};
    lane negated = {0};
    for (size_t i = 0; i < LANES; i++) {
        const uint32_t entry = g->entries[runs[i].first + step];
        xs[i] = g->points[entry & ~G1_NEGATED].x.l;
        ys[i] = g->points[entry & ~G1_NEGATED].y.l;
        negated[i] = -(uint64_t)(entry / G1_NEGATED);
    }
    lanes_load(x, xs, BLST_SHIFT);
    lanes_load(y, ys, BLST_SHIFT);
    lanes_sub(&minus_y, &minus_y, y, LOADED_MAX);
    lanes_select(y, &minus_y, negated);
}

/* A quarter of the lanes at a time, since only a few misses can be pending. */
LANE_INLINE void prefetch(const struct g1_group *g, const struct g1_run *runs, uint32_t step,
                          size_t quarter)
{
    for (size_t i = quarter; i < LANES && step < runs->length; i += 4) {
        const blst_p1_affine *point = &g->points[g->entries[runs[i].first + step] & ~G1_NEGATED];
        __builtin_prefetch(point, 0, 2);
        __builtin_prefetch(&point->y.l[WORDS - 1], 0, 2);
    }
}

static void to_blst(void *out, size_t step, const struct lanes *a, const blst_fp *one)
{
    struct lanes factor;
    lanes_load_array(&factor, one, 0, 0);
    lanes_mul(&factor, &factor, a);
    lanes_store(out, step, &factor);
}

/* False when a lane is 0. */
static bool invert(struct lanes *a, const blst_fp *one)
{
    blst_fp values[LANES], inverses[LANES], product = *one;
    to_blst(values, 1, a, one);
    for (size_t i = 0; i < LANES; i++) {
        inverses[i] = product;
        blst_fp_mul(&product, &product, &values[i]);
    }
    if (memcmp(&product, &(blst_fp){{0}}, sizeof product) == 0)
        return false;
    blst_fp_inverse(&product, &product);
    for (size_t i = LANES; i-- > 0;) {
        blst_fp_mul(&inverses[i], &inverses[i], &product);
        blst_fp_mul(&product, &product, &values[i]);
    }
    lanes_of_blst(a, inverses, 1);
    return true;
}

/* Adds point number `step` of their runs to the first `count` sums. */
static bool add_step(const struct g1_group *g, size_t count, uint32_t step, const blst_fp *one)
{
    struct sum *sums = g->scratch;
    struct lanes product, slope, x;
    lanes_of_blst(&sums[0].before, one, 0);
    for (size_t i = 0; i < count; i++) {
        struct sum *s = &sums[i];
        load_points(&s->dx, &s->dy, g, g->runs + i * LANES, step);
        lanes_sub(&s->dx, &s->dx, &s->x, 2);
        lanes_carry(&s->dx);
        lanes_sub(&s->dy, &s->dy, &s->y, 2);
        lanes_carry(&s->dy);
        lanes_mul(i + 1 < count ? &s[1].before : &product, &s->before, &s->dx);
    }
    if (!invert(&product, one))
        return false;
    for (size_t i = count; i-- > 0;) {
        const struct g1_run *runs = g->runs + i * LANES;
        struct sum *s = &sums[i];
        prefetch(g, runs, step + 1, 0);
        lanes_mul(&slope, &product, &s->before);
        prefetch(g, runs, step + 1, 1);
        lanes_mul(&product, &product, &s->dx);
        prefetch(g, runs, step + 1, 2);
        lanes_mul(&slope, &slope, &s->dy);
        prefetch(g, runs, step + 1, 3);
        /* x' = slope^2 - 2 x - dx */
        lanes_square(&x, &slope);
        lanes_sub(&x, &x, &s->x, 2);
        lanes_sub(&x, &x, &s->x, 2);
        lanes_sub(&x, &x, &s->dx, LOADED_MAX + 3);
        lanes_reduce(&x);
        /* y' = slope (x - x') - y */
        lanes_sub(&s->dx, &s->x, &x, 2);
        lanes_carry(&s->dx);
        s->x = x;
        lanes_mul(&slope, &slope, &s->dx);
        lanes_sub(&s->y, &slope, &s->y, 2);
        lanes_reduce(&s->y);
    }
    return true;
}

bool LANE_NAME(g1_add_runs)(const struct g1_group *group)
{
    const struct g1_run *runs = group->runs;
    const size_t count = group->run_count / LANES;
    struct sum *sums = group->scratch;
    size_t unfinished = count;
    blst_fp one;
    blst_fp_from_uint64(&one, (const uint64_t[WORDS]){1});
    for (size_t i = 0; i < count; i++) {
        load_points(&sums[i].x, &sums[i].y, group, runs + i * LANES, 0);
        lanes_reduce(&sums[i].x);
        lanes_reduce(&sums[i].y);
    }
    for (uint32_t step = 1; step < runs[0].length; step++) {
        while (runs[(unfinished - 1) * LANES].length == step)
            unfinished--;
        if (!add_step(group, unfinished, step, &one))
            return false;
    }
    for (size_t i = 0; i < count; i++) {
        blst_p1_affine points[LANES];
        to_blst(&points[0].x, 2, &sums[i].x, &one);
        to_blst(&points[0].y, 2, &sums[i].y, &one);
        for (size_t k = 0; k < LANES; k++)
            group->sums[runs[i * LANES + k].sum] = points[k];
    }
    return true;
}
