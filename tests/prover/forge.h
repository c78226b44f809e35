/* Several cells at a time, by an attacker who reads the description.  [prover]
 *
 *     want one value of a tuple to be another ─▶ a constraint breaks ─▶ solve it for a cell
 *                         ▲                      a lookup is unlisted ─▶ solve it for a cell
 *                         └──────────────── each cell moves once, a few moves in all
 *
 * Solutions lie anywhere in the field, so that this finds what a wrong sum could be hidden in:
 * flags that are not 0 or 1, limbs without a range.
 *
 * What holds again is a forgery when a processor's row is no true step, when a row of the memory
 * tree is no true line, kept node or node, and, in any other table, when rows take the same values
 * from the buses and put others: an answer must follow from the question. */
#pragma once

#include "tests/prover/victim.h"

/* Attack `rows` rows of a table, spread over those in use, and one behind them, with at most
 * `moves` cells changed.
 *
 * tries   rows looked at, in all: the bound on its time, about 2 to 20 us each; 0 afterwards when
 *         the search was cut short
 * print   name each forgery; otherwise the first one ends the search
 * Returns how many were found. */
uint32_t forge(struct victim *v, uint32_t table, uint32_t rows, uint32_t moves, uint64_t *tries,
               bool print);

/* One cell changed, and everything that follows from it: whatever breaks is solved for the cell
 * that was worked out for it, through as many cells and rows as it takes.  Starts from each cell of
 * `row` and, where rows read the next, of the fifteen behind it. */
uint32_t forge_chains(struct victim *v, uint32_t table, uint32_t row, uint64_t *tries, bool print);
