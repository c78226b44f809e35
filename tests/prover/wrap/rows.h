/* Checks a PLONK table without proving it. */
#pragma once

#include "prover/plonk/builder.h"
#include "prover/stark/machine.h"

/* Beside bit k for gate k. */
#define ROWS_RANGE (1u << PLONK_GATES)

/* The constraints that one row breaks, or any; copies hold by construction. */
uint32_t rows_broken_at(const struct plonk_builder *b, uint32_t row);
uint32_t rows_broken(const struct plonk_builder *b);

/* How many values the prover chooses: cells that follow from no earlier ones by a gate, but for
 * limbs and public inputs. */
uint32_t rows_free_cells(const struct plonk_builder *b, struct td_arena *arena);

/* The wrap of a small proof, in the arena; it is not closed.
 *
 * statement  [TD_P2_DIGEST]
 * supplied   counts the digests and bits that the circuit asks its prover for; may be NULL */
struct plonk_builder rows_of_wrap(const struct prv_key *key, const uint8_t *log_rows,
                                  const struct td_kb *publics, const struct td_kb *statement,
                                  struct td_bytes proof, uint32_t *supplied,
                                  struct td_arena *arena);
