/* Lookups: the buses that program, u16 and byte answer, and their counts.  [prover] */
#pragma once

#include "prover/machine/segment.h"

/* A tuple x counts in row (weights . x - base) >> shift of a main column. */
struct prv_lookup {
    enum prv_riscv_table table;
    uint32_t column;
    uint32_t weights[3]; /* none, where the bus is no lookup */
    uint32_t base, shift;
};

extern const struct prv_lookup PRV_LOOKUPS[PRV_BUSES_MAX];

/* Add what the used rows of all other tables look up to the columns of the three.  False when
 * `scratch`, which is given back, is too small. */
TD_MUST_CHECK bool prv_lookups_count(struct prv_riscv_trace *trace, const struct prv_riscv *machine,
                                     const struct prv_table *fixed, struct td_pool *pool,
                                     struct td_arena *scratch);
