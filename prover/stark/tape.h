/* What the verifier's Poseidon2 permutations gave for one proof, so that a circuit that verifies
 * the same proof need not compute them again.  [prover]
 *
 * An entry is a state that was permuted, then what is kept of the result. For the transcript that
 * is the whole state. For a step of all queries (ahead.h) the state is the first query's, and nine
 * words follow for each query: the capacity if the row goes on, and otherwise the digest.
 *
 * 1. No verifier reads a tape. A wrong one gives a trace that breaks its constraints.
 * 2. Any entry may be missing, and whoever finds none computes. So a tape never fails. */
#pragma once

#include "base/core/poseidon2.h"

#define PRV_TAPE_BYTES ((size_t)12 << 20) /* about twice the bytes of a segment's proof */

/* All zero: it takes nothing. */
struct prv_tape {
    struct td_kb *words;
    size_t count, cap;
};

/* About `bytes` of the heap; all zero without them. */
struct prv_tape prv_tape_new(size_t bytes);
void prv_tape_free(struct prv_tape *t);

/* Room for `count` words that `state` is about to give. NULL if there is none, or `t` is NULL. */
struct td_kb *prv_tape_add(struct prv_tape *t, const struct td_kb state[TD_P2_WIDTH], size_t count);

/* If the first entry is of `state`, it leaves `rest`, a copy of a tape, and its words are returned.
 * Otherwise NULL. */
const struct td_kb *prv_tape_take(struct prv_tape *rest, const struct td_kb state[TD_P2_WIDTH],
                                  size_t count);
