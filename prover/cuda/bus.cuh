/* A chip's interactions, a row for each thread.  Multiplicities and tuples have degree 1, so with
 * the challenges a denominator is a weighted sum of cells, and needs no interpreter; forms.c
 * finds the weights.  As on the CPU, the buses' constraints are the same for every chip and written
 * out. */
#pragma once

#include "prover/cuda/air.cuh"

struct terms {
    const struct gpu_table *table;
    const struct gpu_term *next;
    const uint32_t *cells; /* the row's, of the first main column */
    uint32_t row;
    uint32_t first, end; /* the chunk's interactions */
    struct selectors selectors;
};

/* With the selectors as they are on the trace, where a cell of 1 is `one`. */
GPU_FN struct terms terms_of(const struct gpu_table *table, const struct gpu_forms *f,
                             uint32_t chunk, uint32_t row, uint32_t one)
{
    const uint32_t first = gpu_min(chunk * f->each, f->count);
    struct terms r = {table,
                      GPU_AT(const struct gpu_term, f->terms) + f->starts[chunk],
                      GPU_AT(const uint32_t, table->main) + row,
                      row,
                      first,
                      gpu_min(first + f->each, f->count),
                      {row == 0 ? one : 0, (row + 1) >> table->log_rows != 0 ? one : 0, 0}};
    return r;
}

GPU_FN uint32_t cell_of(const struct terms *r, uint32_t x)
{
    const uint32_t log_rows = r->table->log_rows;
    if (x / GPU_COLUMN == 1)
        return r->cells[(size_t)(x - GPU_COLUMN) << log_rows];
    if (x < GPU_COLUMN)
        return x == 0 ? r->selectors.first : r->selectors.last;
    return column_of(r->table, x)[(r->row + ((x & GPU_COLUMN_NEXT) != 0)) & ((1u << log_rows) - 1)];
}

/* Of the next `count` terms, whose weights lie in the base field. */
GPU_FN uint32_t base_sum(struct terms *r, uint32_t constant, uint32_t count)
{
    uint64_t sum = (uint64_t)constant << 32;
    GPU_ROLLED
    for (; count > 0; count--, r->next++)
        sum = kb_accumulate(sum, r->next->weight.c[0], cell_of(r, r->next->operand));
    return kb_reduce(sum);
}

/* The next interaction: fills its denominator and returns its multiplicity. */
GPU_FN uint32_t next_interaction(struct terms *r, struct gpu_ext *denominator)
{
    const struct gpu_term header = *r->next++;
    const uint32_t multiplicity = base_sum(r, header.operand, header.multiplicity_terms);
    struct ext_sum sum;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        sum.c[i] = (uint64_t)header.weight.c[i] << 32;
    GPU_ROLLED
    for (uint32_t left = header.tuple_terms; left > 0; left--) {
        const struct gpu_term term = *r->next++;
        ext_accumulate(&sum, term.weight, cell_of(r, term.operand));
    }
    *denominator = ext_reduce(&sum);
    return multiplicity;
}

/* The thread's element of an array [5][chunks][rows]. */
GPU_FN void store_part(uint64_t parts, const struct terms *r, uint32_t log_chunks, uint32_t chunk,
                       struct gpu_ext part)
{
    ext_store(GPU_AT(uint32_t, parts) + (chunk << r->table->log_rows) + r->row,
              (size_t)1 << (r->table->log_rows + log_chunks), part);
}

/* A bus column stands for two interactions, or the last alone.  One inversion for a row, by
 * Montgomery's trick: each numerator takes the denominators before it. */
GPU_FN void fractions(const struct gpu_fractions *a, struct gpu_thread t)
{
    const size_t rows = (size_t)1 << a->table.log_rows, strip = (size_t)1 << a->log_strip;
    if (t.index >= strip)
        return;
    struct terms r = terms_of(&a->table, &a->forms, t.y, a->first_row + t.index, a->one);
    uint32_t *bus = GPU_AT(uint32_t, a->bus) + r.row;
    uint32_t *belows = GPU_AT(uint32_t, a->scratch) + t.index;
    const uint32_t first = (r.first + 1) / 2, end = (r.end + 1) / 2;
    struct gpu_ext product = ext_of(KB_ONE), sum = ext_of(0);
    GPU_ROLLED
    for (uint32_t j = first; j < end; j++) {
        struct gpu_ext below, other = ext_of(KB_ONE);
        struct ext_sum above = {{0}};
        const uint32_t multiplicity = next_interaction(&r, &below);
        ext_accumulate(&above, below, 2 * j + 1 < r.end ? next_interaction(&r, &other) : 0);
        ext_accumulate(&above, other, multiplicity);
        below = ext_mul(below, other);
        ext_store(bus + 5 * rows * j, rows, ext_mul(product, ext_reduce(&above)));
        ext_store(belows + 5 * strip * j, strip, below);
        product = ext_mul(product, below);
    }
    product = ext_inverse(product, &a->frobenius);
    GPU_ROLLED
    for (uint32_t j = end; j-- > first;) {
        const struct gpu_ext above = ext_load(bus + 5 * rows * j, rows);
        const struct gpu_ext below = ext_load(belows + 5 * strip * j, strip);
        const struct gpu_ext h = ext_mul(product, above);
        product = ext_mul(product, below);
        ext_store(bus + 5 * rows * j, rows, h);
        sum = ext_add(sum, h);
    }
    store_part(a->sums, &r, a->forms.log_chunks, t.y, sum);
}

/* A pair's constraint times its power of alpha is (h D - alpha m) e - n D, where the first has the
 * multiplicity m and the denominator D / alpha, and the second n and e. */
GPU_FN void quotient(const struct gpu_quotient *a, struct gpu_thread t)
{
    const size_t rows = (size_t)1 << a->table.log_rows;
    if (t.index >= rows)
        return;
    struct terms r = terms_of(&a->table, &a->forms, t.y, t.index, 0);
    const uint32_t first = (r.first + 1) / 2, end = (r.end + 1) / 2;
    const uint32_t pairs = (a->forms.count + 1) / 2;
    const uint32_t *bus = GPU_AT(const uint32_t, a->bus);
    struct gpu_ext rest = a->share;
    struct ext_sum total = {{0}};

    if (a->coset.has_selectors)
        r.selectors = selectors_on(&a->coset, a->table.log_rows, r.row);
    /* The last constraint reads all bus columns, those of other chunks too. */
    GPU_ROLLED
    for (uint32_t j = 0; j < first && first < end && end == pairs; j++)
        rest = ext_sub(rest, ext_load(bus + 5 * rows * j + r.row, rows));
    GPU_ROLLED
    for (uint32_t j = first; j < end; j++) {
        struct gpu_ext h = ext_load(bus + 5 * rows * j + r.row, rows), d, e = ext_of(KB_ONE);
        struct ext_sum left = {{0}};
        const uint32_t m = next_interaction(&r, &d);
        const uint32_t n = 2 * j + 1 < r.end ? next_interaction(&r, &e) : 0;
        rest = ext_sub(rest, h);
        if (j + 1 == pairs) /* the column is the running sum */
            h = ext_add(rest, ext_load(bus + 5 * rows * j + ((r.row + 1) & (rows - 1)), rows));
        ext_accumulate(&left, GPU_AT(const struct gpu_ext, a->alphas)[pairs - 1 - j], TD_KB_P - m);
        ext_accumulate_product(&left, h, d);
        ext_accumulate(&total, d, TD_KB_P - n);
        ext_accumulate_product(&total, e, ext_reduce(&left));
    }
    struct gpu_ext sum = ext_reduce(&total);
    GPU_ROLLED
    for (uint32_t k = t.y; k >> a->log_own_chunks == 0; k += 1u << a->forms.log_chunks)
        sum = ext_add(sum, ext_load(GPU_AT(const uint32_t, a->own) + k * rows + r.row,
                                    rows << a->log_own_chunks));
    store_part(a->out, &r, a->forms.log_chunks, t.y, ext_scale(sum, a->factor));
}

/* The twin of prv_lookups_count. */
GPU_FN void lookups(const struct gpu_lookups *a, struct gpu_thread t)
{
    if (t.index >= a->count)
        return;
    struct terms r = terms_of(&a->table, &a->forms, t.y, t.index, 1);
    GPU_ROLLED
    for (uint32_t i = r.first; i < r.end; i++) {
        const struct gpu_term header = *r.next++;
        const struct gpu_counter *counter = &a->buses[header.weight.c[1]];
        const uint32_t multiplicity = base_sum(&r, header.operand, header.multiplicity_terms);
        const uint32_t row = base_sum(&r, header.weight.c[0], header.tuple_terms) >> counter->shift;
        if (multiplicity != 0 && row < counter->rows)
            gpu_atomic_increment(GPU_AT(uint32_t, counter->column) + row);
    }
}
