/* The tip that leaders ask while proofs are behind.  [P-17.4]
 *
 * The base fee rises by at most an eighth a block, and with a small proving capacity twenty blocks
 * fill the bound on unproven work.  So the tip is set by what filling it must cost, whatever the
 * capacity.  It is 0 up to a quarter of the bound, and then rises with the cube of the rest.
 *
 * Pure. */
#pragma once

#include <stdint.h>

/* Gives the tip in wei a gas for a backlog of `units` native units, of which a gas pays for at most
 * `native_per_gas`.  It is 0 if `bound` is, and stops rising at the bound.  It has four significant
 * bits, so that it seldom changes. */
uint64_t shell_backlog_tip(uint64_t units, uint64_t bound, uint64_t native_per_gas);
