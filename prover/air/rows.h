/* A chip's programs on many rows: the prover's way.  [prover]
 *
 *     on the trace      air_bus_fill      bus columns from fixed and main columns
 *                       air_rows_says     what is said, for whoever counts it
 *     on a coset        air_rows_combine  all constraints, combined with powers of alpha
 *
 * 1. Columns lie one after the other, `stride` words apart, rows in natural order; the row after
 * the last is the first.  Bus columns are five plain ones each.  All words are canonical.
 * 2. Every path gives the same words, for any split into tasks.
 * 3. Each call works on its own stack, about 2 MiB, mostly untouched for all but very wide chips.
 * 4. Cost of a row of the ALU's table (26 columns, 17 interactions), one core with AVX-512:
 *    combine 60 ns, fill 100 ns, says 9 ns; without vectors ten times as much. */
#pragma once

#include "base/host/pool.h"
#include "prover/air/air.h"
#include "prover/field/ext.h"
#include "prover/field/path.h"

struct air_rows {
    const struct air_chip *chip;
    uint32_t log_rows;
    size_t stride;                      /* >= rows */
    const uint32_t *fixed, *main, *bus; /* NULL where the chip has none */
    /* [rows]; NULL on the trace, where they are flags. */
    const uint32_t *selectors[AIR_SELECTOR_COUNT];
    const struct td_kb *publics;
    struct prv_ext bus_base, gamma;
    struct prv_ext share; /* S / rows */
};

/* out[i][k]: coefficient i of the constraints' combination on row first + k, for k < count; the
 * same as air_asserts_at.  Some microseconds go into a call before its first row. */
void air_rows_combine(const struct air_rows *rows, struct prv_ext alpha, uint32_t first,
                      uint32_t count, uint32_t *const out[PRV_EXT_DEGREE]);

/* What `count` rows say: value i of row first + k into out[i * count + k], where a row's values
 * are, per interaction, its multiplicity and then its tuple; air_said_count of them. */
uint32_t air_said_count(const struct air_chip *chip);
void air_rows_says(const struct air_rows *rows, uint32_t first, uint32_t count, uint32_t *out);

/* The only columns that this and air_bus_fill read: out[fixed_count + main_count]. */
void air_said_columns(bool *out, const struct air_chip *chip);

/* Fill the bus columns from fixed and main columns (rows->bus and share do not matter) and return
 * the chip's balance S.  A zero denominator, which honest challenges avoid but for one time in
 * 2^120, gives columns that break the constraints.
 *
 * bus   [5 * bus_count] columns, rows->stride apart
 * pool  or NULL */
struct prv_ext air_bus_fill(const struct air_rows *rows, uint32_t *bus, struct td_pool *pool);

/* The same on a path of choice, for tests and benchmarks. */
void air_rows_combine_by(enum prv_path path, const struct air_rows *rows, struct prv_ext alpha,
                         uint32_t first, uint32_t count, uint32_t *const out[PRV_EXT_DEGREE]);
void air_rows_says_by(enum prv_path path, const struct air_rows *rows, uint32_t first,
                      uint32_t count, uint32_t *out);
struct prv_ext air_bus_fill_by(enum prv_path path, const struct air_rows *rows, uint32_t *bus,
                               struct td_pool *pool);
