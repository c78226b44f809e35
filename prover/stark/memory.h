/* The memory that a proof takes on the CPU, from its heights alone.  [prover]
 *
 *     tables    the caller's fixed and main columns, four bytes a cell
 *     program   what prv_program_init keeps
 *     fast      prv_prove at full speed: at rate 1/2 it keeps the extension, eight bytes a cell
 *     lean      prv_prove at the least: it keeps coefficients and extends them again when needed
 *
 * prv_prove works at full speed when its arena has `fast` bytes left, and fails with less than
 * `lean`.  The proof is the same either way.  The figures are upper bounds for a job that spends
 * its main columns, whatever its threads. */
#pragma once

#include "prover/stark/machine.h"

/* Bytes. */
struct prv_memory {
    size_t tables, program, fast, lean;
};

/* False when the set does not allow these heights.
 *
 * log_rows  [machine->chip_count]; PRV_ABSENT for a table that is not there */
TD_MUST_CHECK bool prv_memory_of(struct prv_memory *out, const struct prv_machine *machine,
                                 const struct prv_set *set, const uint8_t *log_rows);

/* tables + program + fast; SIZE_MAX when the set does not allow these heights. */
size_t prv_peak_bytes(const struct prv_machine *machine, const struct prv_set *set,
                      const uint8_t *log_rows);
