/* Poseidon2 over Fr: width 3, x^5, 8 full and 56 partial rounds (docs/internals/wrap.md, "Set O").
 * [prover] */
#pragma once

#include "prover/bls/fr.h"
#include "prover/field/path.h"

#define FR_P2_WIDTH 3u
#define FR_P2_ROUNDS 64u
#define FR_P2_CONSTANTS 80u

/* A state, as integers below r. */
struct fr_sponge {
    struct fr_integer words[FR_P2_WIDTH];
};

static inline bool fr_p2_is_full(uint32_t round)
{
    return round < 4 || round >= FR_P2_ROUNDS - 4;
}

/* [FR_P2_CONSTANTS], static: three for each full round and one for each partial one, in order. */
const blst_fr *fr_p2_constants(void);

/* (x + constant)^5, in place. */
void fr_p2_s_box(blst_fr *x, const blst_fr *constant);
/* The linear layer of a full round, which also precedes the first, or of a partial one. */
void fr_p2_mix(blst_fr state[FR_P2_WIDTH], bool full);
/* constants: the round's three, or its one. */
void fr_p2_round(blst_fr state[FR_P2_WIDTH], const blst_fr *constants, bool full);

/* Permutes each state in place. */
void fr_p2_permute(enum prv_path path, struct fr_sponge *states, size_t count);
