/* The Fiat-Shamir transcript: what a prover has said so far decides the next challenge.  [prover]
 *
 *     Poseidon2 (B, S)                              Keccak-256 (F)
 *     s[15] = 8 at the start, the rest 0            state = 0 at the start
 *     absorb n elements: s[16] += n, then blocks    state = keccak(state | item), elements as 4
 *       of 15 overwrite s[0..14], zero-padded,        bytes and a root as 32, big-endian
 *       a permutation after each
 *     draw: s[0..14] in order, then a permutation   draw: keccak(state | u32 i) for i = 0, 1, ..;
 * its 8 words without their top bit, those >= p skipped work: absorb the nonce as two elements of
 * work: state = keccak(state | u64 nonce) begins 30 bits; the next element drawn ends in       with
 * that many zero bits that many zero bits
 *
 * 1. What is absorbed discards the rest of what could have been drawn.
 * 2. Every item is absorbed whole by one call: where items end is part of the transcript.
 * 3. Prover and verifier run the same code.  Set O has the items of S, in fr_hash.h's sponge. */
#pragma once

#include "base/core/types.h"
#include "prover/field/ext.h"
#include "prover/stark/fr_hash.h"
#include "prover/stark/tape.h"

#define PRV_NONCE_END (UINT64_C(1) << 60)

struct prv_transcript {
    enum prv_hash hash;
    uint32_t next; /* word to draw next, of 15, 8 or 3 */
    struct td_kb s[TD_P2_WIDTH];
    struct td_hash state;
    uint32_t block; /* i of the words in `drawn` */
    uint32_t drawn[8];
    struct fr_sponge fr;
    bool refused;          /* set O drew from a word whose top chunk is that of r: once in 2^64 */
    struct prv_tape *tape; /* NULL after init */
};

void prv_transcript_init(struct prv_transcript *t, enum prv_hash hash);

/* count > 0 */
void prv_transcript_put(struct prv_transcript *t, const struct td_kb *elements, uint32_t count);
void prv_transcript_put_root(struct prv_transcript *t, const struct prv_digest *root);

struct td_kb prv_transcript_draw(struct prv_transcript *t);
/* False, which an honest prover meets once in 2^124 tries, when the value lies in F_p: the proof is
 * refused then. */
TD_MUST_CHECK bool prv_transcript_draw_ext(struct prv_transcript *t, struct prv_ext *out);
/* The low bits of one element, in set O of one chunk; bits <= 24. */
uint32_t prv_transcript_draw_index(struct prv_transcript *t, uint32_t bits);

/* Absorb a nonce and say whether it is worth `bits` bits of work.  With bits = 0 nothing is asked,
 * absorbed or sent.  nonce < PRV_NONCE_END, or the answer is false. */
TD_MUST_CHECK bool prv_transcript_work(struct prv_transcript *t, uint64_t nonce, uint32_t bits);
