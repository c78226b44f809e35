/* The PLONK prover.  It checks no row: a wrong table gives a proof that plonk_verify refuses.
 * [prover] */
#pragma once

#include "prover/plonk/protocol.h"
#include "prover/plonk/setup.h"

/* Columns of 2^log_rows values; log_rows is within the limits of prover/bls/ntt.h. */
struct plonk_table {
    uint32_t log_rows;
    blst_fr *columns[PLONK_COLUMNS];
};

struct plonk_job {
    struct bls_work work;
    const struct plonk_setup *setup; /* with a power for each row */
    /* Called every few seconds, with done <= all; false cancels.  May be NULL. */
    bool (*progress)(void *self, uint32_t done, uint32_t all);
    void *self;
    /* For tests of the verifier: may change the table once all its columns are filled.  Or NULL. */
    void (*tamper)(void *self, const struct plonk_table *table);
};

/* A table of zeros in the arena; false when that is short. */
TD_MUST_CHECK bool plonk_table_init(struct plonk_table *out, uint32_t log_rows,
                                    struct td_arena *arena);
/* Sets f->here and f->next. */
void plonk_table_row(struct plonk_frame *f, const struct plonk_table *table, size_t row);

/* Commits to the fixed columns.  TD_E_NOMEM, TD_E_CANCELLED. */
TD_MUST_CHECK enum td_error plonk_key_of(struct plonk_key *out, const struct plonk_table *table,
                                         const struct plonk_job *job);

/* Takes the room of 36 columns and 8 MiB from the arena, and gives it back.  The same errors.
 *
 * table  filled but for product and sum; all of it is overwritten */
TD_MUST_CHECK enum td_error plonk_prove(struct plonk_proof *out, const struct plonk_key *key,
                                        const struct td_p2_digest *statement,
                                        const struct plonk_table *table,
                                        const struct plonk_job *job);
