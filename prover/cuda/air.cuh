/* A chip's programs, a row for each thread: the twin of prover/air/rows_lanes.c.  program.c
 * translates them from the chip's description.  All threads are at the same operation, so no warp
 * diverges; a thread's slots lie in a bank of their own.  As on the CPU, the buses' constraints are
 * the same for every chip and written out. */
#pragma once

#include "prover/cuda/ntt.cuh"

struct reader {
    const struct gpu_table *table;
    const struct gpu_op *op;
    struct gpu_op yielded; /* the last */
    uint32_t first, end;   /* the chunk's items */
    uint32_t *slots;
    uint32_t row, next;
    bool plain; /* the cells */
};

/* The thread's row; beyond every table when it has none. */
GPU_FN uint32_t row_of(const struct gpu_table *table, struct gpu_thread t)
{
    return t.id < table->block_rows ? t.x * table->block_rows + t.id : UINT32_MAX;
}

/* With the selectors as they are on the trace. */
GPU_FN struct reader reader_of(const struct gpu_table *table, struct gpu_thread t, bool plain)
{
    const uint32_t row = row_of(table, t);
    const struct gpu_op *ops = GPU_AT(const struct gpu_op, table->ops), header = ops[t.y];
    struct reader r = {
        table,    ops + header.to, {0, 0, 0, 0}, header.a,
        header.b, t.shared + t.id, row,          (row + 1) & ((1u << table->log_rows) - 1),
        plain};
    r.slots[0] = r.row == 0 ? KB_ONE : 0;
    r.slots[table->block_rows] = r.next == 0 ? KB_ONE : 0;
    return r;
}

GPU_FN uint32_t operand(const struct reader *r, uint32_t x)
{
    if (x & GPU_IMMEDIATE)
        return x - GPU_IMMEDIATE;
    if (x < GPU_COLUMN)
        return r->slots[x * r->table->block_rows];
    const uint32_t *cells = (x & GPU_COLUMN_FIXED) != 0 ? GPU_AT(const uint32_t, r->table->fixed)
                                                        : GPU_AT(const uint32_t, r->table->main);
    uint32_t cell = cells[((size_t)(x % GPU_COLUMN) << r->table->log_rows) +
                          (x & GPU_COLUMN_NEXT ? r->next : r->row)];
    return r->plain ? kb_mont(cell) : cell;
}

/* Run until the next value is yielded. */
GPU_FN uint32_t next_value(struct reader *r)
{
    GPU_ROLLED
    for (;;) {
        struct gpu_op op = *r->op++;
        uint32_t a = operand(r, op.a);
        if (op.code == GPU_OP_YIELD) {
            r->yielded = op;
            return a;
        }
        uint32_t b = operand(r, op.b);
        r->slots[op.to * r->table->block_rows] = op.code == GPU_OP_MUL   ? kb_mul(a, b)
                                                 : op.code == GPU_OP_ADD ? kb_add(a, b)
                                                                         : kb_sub(a, b);
    }
}

/* The next interaction: fills its denominator and returns its multiplicity. */
GPU_FN uint32_t next_interaction(struct reader *r, const struct gpu_challenges *c,
                                 struct gpu_ext *denominator)
{
    uint32_t multiplicity = next_value(r), bus = r->yielded.to, length = r->yielded.b;
    struct ext_sum sum = {{0}};
    GPU_ROLLED
    for (uint32_t i = 0; i < length; i++)
        ext_accumulate(&sum, c->powers[i], next_value(r));
    *denominator = ext_add(c->base, ext_reduce(&sum));
    denominator->c[0] = kb_sub(denominator->c[0], kb_mont(bus));
    return multiplicity;
}

struct fraction {
    struct gpu_ext above, below;
};

/* What bus column `pair` stands for: two interactions, or the last alone. */
GPU_FN struct fraction next_fraction(struct reader *r, const struct gpu_challenges *c,
                                     uint32_t pair)
{
    struct fraction f;
    struct gpu_ext other;
    struct ext_sum sum = {{0}};
    f.above = ext_of(next_interaction(r, c, &f.below));
    if (2 * pair + 1 == r->table->interactions)
        return f;
    ext_accumulate(&sum, f.below, next_interaction(r, c, &other));
    ext_accumulate(&sum, other, f.above.c[0]);
    f.above = ext_reduce(&sum);
    f.below = ext_mul(f.below, other);
    return f;
}

/* The thread's element of an array [5][chunks][rows]. */
GPU_FN void store_part(uint64_t parts, const struct reader *r, uint32_t chunk, struct gpu_ext part)
{
    ext_store(GPU_AT(uint32_t, parts) + (chunk << r->table->log_rows) + r->row,
              (size_t)1 << (r->table->log_rows + r->table->log_chunks), part);
}

/* One inversion for a row, by Montgomery's trick: each numerator takes the denominators before it.
 */
GPU_FN void fractions(const struct gpu_fractions *a, struct gpu_thread t)
{
    size_t rows = (size_t)1 << a->table.log_rows, strip = (size_t)1 << a->log_strip;
    t.x += a->first_block;
    if (row_of(&a->table, t) >= rows)
        return;
    struct reader r = reader_of(&a->table, t, false);
    uint32_t *bus = GPU_AT(uint32_t, a->bus) + r.row;
    uint32_t *below = GPU_AT(uint32_t, a->scratch) + (r.row & (strip - 1));
    struct gpu_ext product = ext_of(KB_ONE), sum = ext_of(0);
    GPU_ROLLED
    for (uint32_t j = r.first; j < r.end; j++) {
        struct fraction f = next_fraction(&r, &a->challenges, j);
        ext_store(bus + 5 * rows * j, rows, ext_mul(product, f.above));
        ext_store(below + 5 * strip * j, strip, f.below);
        product = ext_mul(product, f.below);
    }
    product = ext_inverse(product, &a->frobenius);
    GPU_ROLLED
    for (uint32_t j = r.end; j-- > r.first;) {
        struct gpu_ext h = ext_mul(product, ext_load(bus + 5 * rows * j, rows));
        product = ext_mul(product, ext_load(below + 5 * strip * j, strip));
        ext_store(bus + 5 * rows * j, rows, h);
        sum = ext_add(sum, h);
    }
    store_part(a->sums, &r, t.y, sum);
}

/* The first row's is (x^rows - 1) / (rows (x - 1)), the last row's the same at w x. */
GPU_FN void set_selectors(const struct reader *r, const struct gpu_quotient *a)
{
    uint32_t x = coset_point(a->twiddles, a->table.log_rows, r->row);
    uint32_t here = kb_sub(x, KB_ONE), next = kb_sub(kb_mul(x, a->root), KB_ONE);
    uint32_t both = kb_mul(a->lagrange, kb_inverse(kb_mul(here, next)));
    r->slots[0] = kb_mul(both, next);
    r->slots[r->table->block_rows] = kb_mul(both, here);
    r->slots[2 * r->table->block_rows] = kb_sub(x, a->last_point);
}

GPU_FN void quotient(const struct gpu_quotient *a, struct gpu_thread t)
{
    size_t rows = (size_t)1 << a->table.log_rows;
    if (row_of(&a->table, t) >= rows)
        return;
    struct reader r = reader_of(&a->table, t, false);
    const struct gpu_ext *alpha =
        GPU_AT(const struct gpu_ext, a->alphas) + a->constraints - r.first;
    const uint32_t *bus = GPU_AT(const uint32_t, a->bus);
    struct ext_sum own = {{0}};
    uint32_t item = r.first;

    set_selectors(&r, a);
    GPU_ROLLED
    for (; item < gpu_min(r.end, a->own_constraints); item++)
        ext_accumulate(&own, *--alpha, next_value(&r));
    struct gpu_ext total = ext_reduce(&own);
    struct gpu_ext rest = a->share;
    /* The last constraint reads all bus columns, those of other chunks too. */
    GPU_ROLLED
    for (uint32_t j = 0; r.end == a->constraints && a->own_constraints + j < item && item < r.end;
         j++)
        rest = ext_sub(rest, ext_load(bus + 5 * rows * j + r.row, rows));
    GPU_ROLLED
    for (; item < r.end; item++) {
        const uint32_t j = item - a->own_constraints;
        struct gpu_ext h = ext_load(bus + 5 * rows * j + r.row, rows);
        rest = ext_sub(rest, h);
        if (item + 1 == a->constraints) /* the column is the running sum */
            h = ext_add(rest, ext_load(bus + 5 * rows * j + r.next, rows));
        struct fraction f = next_fraction(&r, &a->challenges, j);
        total = ext_add(total, ext_mul(*--alpha, ext_sub(ext_mul(h, f.below), f.above)));
    }
    store_part(a->out, &r, t.y, ext_scale(total, a->factor));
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
