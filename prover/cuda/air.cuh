/* A chip's own constraints: the twin of prover/air/rows_lanes.c.  program.c translates them from
 * the chip's description.  All threads are at the same operation, so no warp diverges.  A thread
 * has four rows, since decoding an operation costs more than doing it. */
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
    const uint32_t *first = operand & GPU_COLUMN_FIXED ? GPU_AT(const uint32_t, table->fixed)
                                                       : GPU_AT(const uint32_t, table->main);
    return first + ((size_t)(operand % GPU_COLUMN) << table->log_rows);
}

struct reader {
    const struct gpu_table *table;
    struct quad *slots;
    uint32_t pitch; /* of slots */
    uint32_t row;   /* the first of four */
    struct quad previous;
};

GPU_FN struct quad operand(const struct reader *r, uint32_t x)
{
    if (x == GPU_PREVIOUS)
        return r->previous;
    if (x < GPU_COLUMN)
        return r->slots[x * r->pitch];
    if (x & GPU_IMMEDIATE) {
        const uint32_t v = x - GPU_IMMEDIATE;
        const struct quad same = {{v, v, v, v}};
        return same;
    }
    const uint32_t *column = column_of(r->table, x);
    const struct quad q = *(const struct quad *)(column + r->row);
    if (!(x & GPU_COLUMN_NEXT))
        return q;
    const struct quad next = {
        {q.w[1], q.w[2], q.w[3], column[(r->row + 4) & ((1u << r->table->log_rows) - 1)]}};
    return next;
}

GPU_FN struct quad operate(uint32_t code, struct quad a, struct quad b)
{
    if (code == GPU_OP_MUL) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a.w[i] = kb_mul(a.w[i], b.w[i]);
    } else if (code == GPU_OP_ADD) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a.w[i] = kb_add(a.w[i], b.w[i]);
    } else {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            a.w[i] = kb_sub(a.w[i], b.w[i]);
    }
    return a;
}

GPU_FN void constraints(const struct gpu_constraints *a, struct gpu_thread t)
{
    const uint32_t log_rows = a->table.log_rows, row = t.x * a->block_rows + 4 * t.id;
    if (4 * t.id >= a->block_rows || row >> log_rows != 0)
        return;
    const struct gpu_op *ops = GPU_AT(const struct gpu_op, a->ops), header = ops[t.y];
    const struct gpu_ext *alpha = GPU_AT(const struct gpu_ext, a->alphas) - header.a;
    struct reader r = {&a->table, (struct quad *)t.shared + t.id, a->block_rows / 4, row, {{0}}};
    struct ext_sum sums[4] = {{{0}}};

    GPU_ROLLED
    for (uint32_t i = 0; i < 4 && a->coset.has_selectors; i++) {
        const struct selectors s = selectors_on(&a->coset, log_rows, row + i);
        r.slots[0].w[i] = s.first;
        r.slots[r.pitch].w[i] = s.last;
        r.slots[2 * r.pitch].w[i] = s.step;
    }
    /* Each operation is fetched while the one before it runs; a last one ends the chunk. */
    ops += header.to;
    GPU_ROLLED
    for (struct gpu_op op = *ops, next; op.code != GPU_OP_END; op = next) {
        next = *++ops;
        const struct quad x = operand(&r, op.a);
        if (op.code == GPU_OP_YIELD) {
            const struct gpu_ext weight = *--alpha;
            GPU_UNROLLED
            for (uint32_t i = 0; i < 4; i++)
                ext_accumulate(&sums[i], weight, x.w[i]);
            continue;
        }
        r.previous = operate(op.code, x, operand(&r, op.b));
        if (op.to != 0)
            r.slots[op.to * r.pitch] = r.previous;
    }
    uint32_t *out = GPU_AT(uint32_t, a->out) + (t.y << log_rows) + row;
    GPU_UNROLLED
    for (uint32_t k = 0; k < 5; k++) {
        struct quad q;
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            q.w[i] = kb_reduce(sums[i].c[k]);
        *(struct quad *)(out + ((size_t)k << (log_rows + a->log_chunks))) = q;
    }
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
