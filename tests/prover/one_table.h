/* One table of the proof machine by itself: do its rows hold, and what do they tell the others?
 *
 *     cells ─▶ constraints, lookups in range ─▶ fault or none
 *          └─▶ what is said on MEM, CALL, EXEC: the same digest, the same effect on the run */
#pragma once

#include "prover/air/row.h"
#include "prover/machine/cpu.h"

struct one_table {
    struct air_chip chip;
    struct td_arena arena; /* mapped; one_table_free gives it back */
    struct air_rows rows;
    uint32_t *cells; /* [main_count << log_rows], zero at first */
    size_t stride;
    struct td_kb *frame, *said;
    char fault[100]; /* of the last question */
};

void one_table_init(struct one_table *t, const char *name, void (*describe)(struct air *air),
                    uint32_t log_rows);
void one_table_free(struct one_table *t);

/* True when all rows hold; t->fault says which does not, and why. */
bool one_table_holds(struct one_table *t);
/* The same for the rows that a cell of row `row` has a part in: itself and the one before. */
bool one_table_holds_at(struct one_table *t, uint32_t row);
/* The lookups of one row alone. */
bool one_table_in_range(struct one_table *t, uint32_t row);

/* Of all that one row says to tables that are no lookup tables. */
uint64_t one_table_story(struct one_table *t, uint32_t row);
