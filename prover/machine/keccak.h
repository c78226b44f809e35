/* keccakf: the table that answers it, and what it remembers of a run.  [prover] */
#pragma once

#include "prover/machine/calls.h"

#define KECCAK_LANES 5u /* of a sheet (one x) or of a plane (one y) */
#define KECCAK_BITS 8u  /* of each that a row has */
#define KECCAK_WORDS 50u
#define KECCAK_ROUNDS 24u
#define KECCAK_SPARE (2u * KECCAK_LANES)

/* What a row does: one flag at most is 1. */
enum prv_keccak_column {
    KECCAK_THETA /* bytes of a sheet: theta and rho */,
    KECCAK_EFFECT /* bytes of five parities: what theta adds */,
    KECCAK_CHI /* bytes of a plane */,
    KECCAK_WORD /* of the state, in memory */,
    KECCAK_CALL,
    KECCAK_IOTA,
    KECCAK_GOES_ON /* to the next byte of the same lanes */,
    KECCAK_RAW /* iota changes the plane's first byte */,
    KECCAK_TS /* the call's, and 4 more each round */,
    KECCAK_SHEET /* the place of the sheet's bytes, in the x-th of five */,
    KECCAK_PLACE = KECCAK_SHEET + KECCAK_LANES /* of the plane's, or the parities' */,
    KECCAK_WORD_PLACE,
    KECCAK_BIT /* of a byte each of five lanes */,
    KECCAK_PARITY = KECCAK_BIT + KECCAK_LANES * KECCAK_BITS /* of these, bit by bit */,
    KECCAK_ADDED = KECCAK_PARITY + KECCAK_BITS /* what theta adds */,
    KECCAK_PART = KECCAK_ADDED + KECCAK_BITS /* of each byte: what rho moves to the one before */,
    KECCAK_FIRST = KECCAK_PART + KECCAK_LANES /* the same, of byte 0 */,
    KECCAK_MIXED = KECCAK_FIRST + KECCAK_LANES /* chi of the five bytes, whatever they are */,
    KECCAK_REST = KECCAK_MIXED + KECCAK_LANES /* and what is missing to what the row hands on */,
    KECCAK_COLUMNS = KECCAK_REST + KECCAK_LANES,

    /* Rows without parts have other things there.  A word, and the call after the last: */
    KECCAK_ADDRESS = KECCAK_PART,
    KECCAK_UPPER /* half of a lane */,
    KECCAK_BEFORE /* when it was written */,
    KECCAK_ARGUMENTS = KECCAK_BEFORE /* of the call: the low limb of a0, both of a1 .. a3 */,
    /* A plane: is it at one of the bytes that iota changes?  0 in one of two products, so in both's
     * product; or that has an inverse. */
    KECCAK_DISTANCE = KECCAK_PART,
    /* Iota: constants of this round and later ones. */
    KECCAK_CONSTANTS = KECCAK_PART,
};

void prv_describe_keccak(struct air *air);

/* ---- recording and filling */

/* Rows of a call: words, the call, constants, and per round a byte of 5 sheets, parities, planes */
#define KECCAK_ROWS (KECCAK_WORDS + 1u + KECCAK_ROUNDS * (1u + 11u * KECCAK_BITS))

struct prv_keccak_round {
    uint64_t parity[KECCAK_LANES], effect[KECCAK_LANES];
    uint64_t b[25]; /* after rho and pi */
    uint64_t raw;   /* the first lane before iota */
};

/* With all that its rounds go through, so that each row can be filled by itself. */
struct prv_keccak_call {
    uint64_t states[KECCAK_ROUNDS + 1][25]; /* before each round, and after the last */
    struct prv_keccak_round rounds[KECCAK_ROUNDS];
    uint32_t constants[KECCAK_ROUNDS]; /* iota's, as its columns have them */
    uint32_t before[KECCAK_WORDS];
    uint32_t ts;
    uint32_t arguments[4];
};

struct prv_keccak_trace {
    struct prv_keccak_call *calls;
    uint32_t call_count, cap; /* calls */
};

extern const struct call_chip PRV_CALL_KECCAK; /* its trace: a prv_keccak_trace */
