/* The Poseidon2 trees of all queries, hashed in vector lanes while the verifier reads the first.
 * [prover]
 *
 * Where each part of a proof answers one query, all parts have one length and one layout. So each
 * step of the first part's ways is also taken at the same offset of every other part, with that
 * part's position.
 *
 * 1. It only ever says yes. Unless every way of every part ends in its root, the verifier hashes
 *    each part by itself, and names the fault.
 * 2. It checks no word's range. The verifier still reads every word of every part. */
#pragma once

#include "prover/stark/machine.h"
#include "prover/stark/tape.h"
#include "prover/stark/wire.h"

enum prv_ahead_state {
    PRV_AHEAD_OFF,
    PRV_AHEAD_LEADING,  /* the first part is being read, and all ways so far have held */
    PRV_AHEAD_CONFIRMED /* nothing is left to hash */
};

struct prv_ahead {
    enum prv_ahead_state state;
    const uint8_t *first; /* part */
    size_t part_bytes;
    const uint32_t *positions; /* [count], below 2^log */
    uint32_t count, log;
    struct prv_tape *tape; /* or NULL */
    struct td_kb states[PRV_QUERIES_MAX][TD_P2_WIDTH];
    struct td_p2_digest nodes[PRV_QUERIES_MAX];
};

/* All that the wire has left is the parts. */
void prv_ahead_begin(struct prv_ahead *a, const struct prv_key *key, const struct prv_wire *wire,
                     const uint32_t *positions, uint32_t log);

/* These do nothing unless it is leading. `at` lies in the first part. */

/* The sponge takes a row's remaining words. Its digest becomes the node, or with `joins` the right
 * child beside the node. */
void prv_ahead_row(struct prv_ahead *a, const struct td_p2_sponge *sponge, const uint8_t *at,
                   bool joins);
/* From a level of 2^log nodes to the one above, by a sibling. */
void prv_ahead_climb(struct prv_ahead *a, uint32_t log, const uint8_t *at);
void prv_ahead_expect(struct prv_ahead *a, const struct prv_digest *root);
/* The first part has been read, and ends at `at`. */
void prv_ahead_end(struct prv_ahead *a, const uint8_t *at);
