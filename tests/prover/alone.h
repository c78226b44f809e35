/* One table of the proof machine through the real prover and verifier, by itself.  [prover]
 *
 *     table ─says─▶ buses ◀─says the opposite─ mirror: every other table
 *
 * The mirror's columns hold what the honest table said, so that the buses balance as long as the
 * table says the same; lookups that fixed tables would answer it grants.  A proof of a few dozen
 * rows takes milliseconds, a whole run's takes seconds. */
#pragma once

#include "prover/stark/verify.h"
#include "tests/prover/victim.h"

struct alone {
    struct td_arena arena, work; /* mapped; alone_free gives them back */
    const struct victim *v;
    uint32_t table;
    struct air_chip chips[2]; /* table, mirror */
    struct prv_machine machine;
    struct prv_program program;
    struct prv_table main[2]; /* the table's own columns and the mirror's */
    uint32_t log_rows;
};

/* Copies the victim's table, without the padding that only makes it as tall as others; one of
 * fixed columns is cut at 2^6 rows. */
void alone_init(struct alone *out, const struct victim *v, uint32_t table);
void alone_free(struct alone *a);

uint32_t alone_cell(const struct alone *a, uint32_t column, uint32_t row);

/* Prove and verify with set_test, one cell changed for as long.  The mirror grants what the row
 * then looks up. */
enum prv_verdict alone_prove(struct alone *a, uint32_t column, uint32_t row, uint32_t value);
