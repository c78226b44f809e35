/* A chip's own constraints: the twin of prover/air/rows_lanes.c.  program.c translates them from
 * the chip's description, and bundles.c packs them.  All threads are at the same operation, so no
 * warp diverges.  A thread has four rows, since decoding an operation costs more than doing it. */
#pragma once

#include "prover/cuda/ntt.cuh"

struct selectors {
    uint32_t first, last, step;
};

/* The first row's is (x^rows - 1) / (rows (x - 1)), the last row's the same at w x. */
GPU_FN struct selectors selectors_on(const struct gpu_coset *c, uint32_t log_rows, uint32_t row)
{
    uint32_t x = coset_point(c->twiddles, log_rows, row);
    uint32_t here = kb_sub(x, KB_ONE), next = kb_sub(kb_mul(x, c->root), KB_ONE);
    uint32_t both = kb_mul(c->lagrange, kb_inverse(kb_mul(here, next)));
    struct selectors s = {kb_mul(both, next), kb_mul(both, here), kb_sub(x, c->last_point)};
    return s;
}

GPU_FN const uint32_t *column_of(const struct gpu_table *table, uint32_t operand)
{
    const uint64_t first = operand & GPU_COLUMN_FIXED ? table->fixed : table->main;
    return GPU_AT(const uint32_t,
                  first + (uint64_t)(operand % GPU_COLUMN) * (4u << table->log_rows));
}

struct machine {
    char *slots;
    uint32_t pitch_bytes;
    struct quad accumulator;
};

GPU_FN struct quad *slot(const struct machine *m, uint32_t index)
{
    return (struct quad *)(m->slots + index * m->pitch_bytes);
}

GPU_FN struct quad cells_of(const struct gpu_table *table, uint32_t operand, uint32_t row)
{
    const uint32_t *column = column_of(table, operand), *at = column + row;
    if (!(operand & GPU_COLUMN_NEXT))
        return *(const struct quad *)at;
    const struct quad next = {
        {at[1], at[2], at[3], column[(row + 4) & ((1u << table->log_rows) - 1)]}};
    return next;
}

/* Returns false at the end of a bundle. */
GPU_FN bool operate(struct machine *m, struct gpu_op op)
{
    const uint32_t from = op.a_to_code & GPU_NO_SLOT;
    const uint32_t to = op.a_to_code >> GPU_SLOT_BITS & GPU_NO_SLOT;
    const uint32_t code = (op.a_to_code & ~GPU_OP_YIELDS) >> 2 * GPU_SLOT_BITS;
    const uint32_t immediate = op.b - GPU_IMMEDIATE;
    struct quad b = {{immediate, immediate, immediate, immediate}};
    uint32_t *a = m->accumulator.w;

    if (code == GPU_OP_END)
        return false;
    if (from != GPU_NO_SLOT)
        m->accumulator = *slot(m, from);
    if (op.b < GPU_IMMEDIATE)
        b = *slot(m, op.b);
    if (code == GPU_OP_MUL) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a[i] = kb_mul(a[i], b.w[i]);
    } else if (code == GPU_OP_ADD) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a[i] = kb_add(a[i], b.w[i]);
    } else {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a[i] = kb_lift(code == GPU_OP_SUB ? a[i] - b.w[i] : b.w[i] - a[i]);
    }
    if (to != GPU_NO_SLOT)
        *slot(m, to) = m->accumulator;
    return true;
}

GPU_FN void constraints(const struct gpu_constraints *a, struct gpu_thread t)
{
    const uint32_t log_rows = a->table.log_rows, row = t.x * a->block_rows + 4 * t.id;
    if (4 * t.id >= a->block_rows || row >> log_rows != 0)
        return;
    const struct gpu_bundle *next =
        GPU_AT(const struct gpu_bundle, a->bundles) + a->chunks.bundles[t.y];
    const struct gpu_ext *alpha =
        GPU_AT(const struct gpu_ext, a->alphas) - a->chunks.constraints[t.y];
    struct machine m = {(char *)gpu_keep_shared(t.shared + 4 * t.id), 4 * a->block_rows, {{0}}};
    struct ext_sum sums[4] = {{{0}}};

    GPU_ROLLED
    for (uint32_t i = 0; i < 4 && a->coset.has_selectors; i++) {
        const struct selectors s = selectors_on(&a->coset, log_rows, row + i);
        slot(&m, 0)->w[i] = s.first;
        slot(&m, 1)->w[i] = s.last;
        slot(&m, 2)->w[i] = s.step;
    }
    struct gpu_bundle following = *next;
    struct quad cells[GPU_BUNDLE_LOADS] = {{{0}}};
    struct gpu_ext weight = ext_of(0);
    GPU_ROLLED
    for (uint32_t left = a->chunks.bundles[t.y + 1] - a->chunks.bundles[t.y]; left > 0; left--) {
        const struct gpu_bundle now = following;
        const bool yields = (now.ops[0].a_to_code & GPU_OP_YIELDS) != 0;
        following = *++next;
        GPU_UNROLLED
        for (uint32_t i = 0; i < GPU_BUNDLE_LOADS; i++) {
            if (now.loads[i] != 0)
                cells[i] = cells_of(&a->table, now.loads[i], row);
        }
        if (yields)
            weight = *--alpha;
        GPU_UNROLLED
        for (uint32_t i = 0; i < GPU_BUNDLE_OPS; i++) {
            if (!operate(&m, now.ops[i]))
                break;
        }
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4 && yields; i++)
            ext_accumulate(&sums[i], weight, m.accumulator.w[i]);
        GPU_UNROLLED
        for (uint32_t i = 0; i < GPU_BUNDLE_LOADS; i++) {
            if (now.loads[i] != 0)
                *slot(&m, now.loads[i] >> (32 - GPU_SLOT_BITS)) = cells[i];
        }
    }
    quads_store(GPU_AT(uint32_t, a->out) + (t.y << log_rows) + row,
                (size_t)1 << (log_rows + a->log_chunks), sums);
}

GPU_FN void split(const struct gpu_split *a, struct gpu_thread t)
{
    if (t.index >= a->words)
        return;
    uint32_t *q = GPU_AT(uint32_t, a->at) + t.index;
    uint32_t high = kb_mul(kb_sub(q[0], q[a->words]), a->factor);
    q[0] = kb_sub(q[0], kb_mul(high, a->t));
    q[a->words] = high;
}
