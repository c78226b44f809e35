/* Verifier: from the openings of tables to the committed columns of packing.h, and their rows. */
#include "base/core/assert.h"
#include "prover/stark/packing.h"
#include "prover/stark/verify_internal.h"

/* The sum of b^j (F_j - r_j) at zeta.  An absent block has F_j = 0, so its openings must be zero
 * too. */
static struct prv_ext numerator(const struct prv_verifier *v, const struct prv_block *b,
                                uint32_t next)
{
    struct prv_ext sum = prv_ext_of_u32(0);
    for (uint32_t j = prv_packed_count(b->width, b->log_k); j-- > 0;) {
        const struct prv_ext remainder =
            prv_packed_value(v->opened + b->openings[next] + (j << b->log_k),
                             prv_packed_members(b->width, b->log_k, j), b->log_k, v->packed.zeta);
        sum = prv_ext_add(prv_ext_mul(sum, v->packed.b),
                          prv_ext_sub(v->packed.values[b->value + j], remainder));
    }
    return sum;
}

static bool add_quotients(const struct prv_verifier *v, struct prv_ext *sum,
                          const struct prv_block *b)
{
    const struct prv_ext power = prv_ext_pow(v->packed.zeta, UINT64_C(1) << b->log_k);
    const struct td_kb g = prv_root_of_unity(v->shape.packed_log_rows - b->log_k);
    for (uint32_t next = 0; next < prv_block_points(b); next++) {
        const struct prv_ext below = prv_ext_sub(power, next ? prv_ext_scale(v->z, g) : v->z);
        const struct prv_ext weight = prv_ext_pow(v->packed.b, b->value + next * v->shape.values);
        if (prv_ext_is_zero(below))
            return false;
        *sum = prv_ext_add(
            *sum, prv_ext_mul(prv_ext_mul(weight, prv_ext_inv(below)), numerator(v, b, next)));
    }
    return true;
}

static uint32_t used_of(const struct prv_verifier *v, uint32_t tree)
{
    return tree < PRV_TREE_COUNT ? v->shape.packed[tree] : PRV_EXT_DEGREE;
}

static void weigh(struct prv_verifier *v, uint32_t place, const struct prv_ext *values,
                  uint32_t count)
{
    const struct prv_ext sum = prv_polynomial_at(values, count, v->batch[0]);
    v->packed.sum = prv_ext_add(v->packed.sum, prv_ext_mul(v->packed.weights[place], sum));
}

enum prv_verdict prv_check_packing(struct prv_verifier *v)
{
    const struct prv_set *set = v->key->set;
    const struct prv_ext *q = v->packed.values + v->shape.values, x = {{{0}, {1}}};
    struct prv_block blocks[PRV_BLOCKS_MAX];
    const uint32_t count = prv_blocks_list(blocks, &v->shape, v->key->machine, set);
    struct prv_ext sum = prv_ext_of_u32(0);

    v->packed.weights[0] = prv_ext_of_u32(1);
    for (uint32_t i = 1; i < prv_packed_offset(set, PRV_TREE_COUNT + 1); i++)
        v->packed.weights[i] = prv_ext_mul(v->packed.weights[i - 1], v->batch[0]);
    for (uint32_t tree = 0; tree <= PRV_TREE_COUNT; tree++) {
        const uint32_t width = prv_packed_width(set, tree);
        prv_packed_sponge(&v->packed.sponges[tree], width, width - used_of(v, tree));
    }
    for (const struct prv_block *b = blocks; b < blocks + count; b++) {
        for (uint32_t j = b->count; j < b->width; j++) {
            if (!PRV_HOLDS(PRV_CHECK_PADDING, b - blocks,
                           prv_ext_is_zero(v->packed.values[b->value + j])))
                return PRV_BAD_PACKING;
        }
        if (!add_quotients(v, &sum, b))
            return PRV_BAD_CHALLENGE;
        weigh(v, b->place, v->packed.values + b->value, b->count);
    }
    weigh(v, prv_packed_offset(set, PRV_TREE_COUNT), q, PRV_EXT_DEGREE);
    const struct prv_ext said = prv_polynomial_at(q, PRV_EXT_DEGREE, x);
    return PRV_HOLDS(PRV_CHECK_Q, 0, prv_ext_eq(sum, said)) ? PRV_VALID : PRV_BAD_PACKING;
}

struct reading {
    struct prv_verifier *v;
    uint32_t tree;
    struct prv_ext sum;
};

static struct prv_row read_row(void *self, uint32_t log)
{
    struct reading *r = self;
    struct prv_verifier *v = r->v;
    const uint32_t used = used_of(v, r->tree);
    const struct prv_ext *weights =
        v->packed.weights + prv_packed_offset(v->key->set, r->tree + 1) - used;
    struct prv_ext weighted;
    (void)log;
    prv_wire_kbs(&v->wire, v->row, used);
    prv_ext_value(&weighted, v->row, weights, used);
    r->sum = prv_ext_add(r->sum, weighted);
    return (struct prv_row){v->row, used, TD_P2_ROW_LEAF, &v->packed.sponges[r->tree]};
}

enum prv_verdict prv_check_packed_trees(struct prv_verifier *v, struct prv_ext *word)
{
    struct reading r = {.v = v, .sum = prv_ext_neg(v->packed.sum)};
    struct prv_rows reader = {.self = &r, .read = read_row};
    TD_ASSERT(v->spots.count == 1 && v->key->set->hash == PRV_HASH_POSEIDON2);
    for (; r.tree <= PRV_TREE_COUNT; r.tree++) {
        if (!PRV_HOLDS(PRV_CHECK_PATH, r.tree,
                       prv_tree_check(&v->wire, PRV_HASH_POSEIDON2, &v->spots, &v->roots[r.tree],
                                      &reader, &v->ahead)))
            return v->wire.failed ? PRV_BAD_WORD : PRV_BAD_TREE;
    }
    /* zeta lies outside F_p. */
    const struct td_kb x =
        td_kb_mul(prv_point(&v->points, v->spots.at[0]), (struct td_kb){TD_KB_GENERATOR});
    *word = prv_ext_mul(r.sum, prv_ext_inv(prv_ext_sub(prv_ext_of(x), v->packed.zeta)));
    return PRV_VALID;
}
