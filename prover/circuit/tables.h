/* The machine of circuits: three tables whose fixed columns say what is computed from what.
 * [prover]
 *
 *     relation    a b + c + constant = d, in the extension: any of the four may be what is sought,
 *                 so that sums, differences, products and quotients are one row each
 *     weighing    a polynomial's value, five coefficients a row, at the point that was loaded last
 *     hash        a Poseidon2 permutation: of a sponge, or of a tree's node
 *
 *     WIRE   (number, five elements)      a value and all places that have it
 *     DIGEST (number, nine elements)
 *
 * 1. Nothing is addressed at run time.  A wire has one number and stands in as many rows as its
 *    fixed columns say: in one place it is put on the bus as often as it is taken elsewhere.  The
 *    multiplicities add up to 0 for each number, so the bus balances only when all places have one
 *    value; which of them puts it does not matter.
 * 2. What stands in one place only is free: the prover's.
 * 3. In a sponge the words behind a row's end are free up to a multiple of five.  They are one more
 *    part of what is hashed, and one more column that is opened to 0. */
#pragma once

#include "prover/machine/permutation.h"
#include "prover/stark/machine.h"

enum circuit_bus { BUS_WIRE = 1, BUS_DIGEST };

#define CIRCUIT_TUPLE_MAX (1u + TD_P2_DIGEST)
#define CIRCUIT_PUBLICS TD_P2_DIGEST /* the digest that is proven */
#define CIRCUIT_SEATS 3u             /* wires that a sponge's row absorbs */

/* Wires that the machine itself knows.  The verifier puts the first three once. */
enum circuit_known {
    CIRCUIT_PUBLIC = 1 /* words 0 to 4; 5 to 8 follow, with a zero */,
    CIRCUIT_X = 3 /* the extension's generator: its conjugates would do in every relation */,
    CIRCUIT_FIRST_FREE
};

enum circuit_table { CIRCUIT_RELATION, CIRCUIT_WEIGHING, CIRCUIT_HASH, CIRCUIT_TABLES };

/* Each place has the wire's number and how often it is put there; minus one: taken. */
enum relation_fixed {
    RELATION_WIRE /* a, b, c, d */,
    RELATION_COUNT = RELATION_WIRE + 4,
    RELATION_CONSTANT = RELATION_COUNT + 4,
    RELATION_BASE /* a is in F_p */,
    RELATION_FIXED
};

#define RELATION_COLUMNS (4 * PRV_EXT_DEGREE)

enum weighing_fixed {
    WEIGHING_ROW,
    WEIGHING_ROW_COUNT,
    WEIGHING_RESULT /* the sum that this row begins with, the last one's result */,
    WEIGHING_RESULT_COUNT,
    WEIGHING_FIRST /* of its polynomial */,
    WEIGHING_LOAD /* its words are the point, from this row up to the next that loads one */,
    WEIGHING_FIXED
};

enum weighing_column {
    WEIGHING_WORDS,
    WEIGHING_SUM = WEIGHING_WORDS + PRV_EXT_DEGREE,
    WEIGHING_POINT = WEIGHING_SUM + PRV_EXT_DEGREE,
    WEIGHING_SQUARE = WEIGHING_POINT + PRV_EXT_DEGREE,
    WEIGHING_FIFTH = WEIGHING_SQUARE + PRV_EXT_DEGREE,
    WEIGHING_COLUMNS = WEIGHING_FIFTH + PRV_EXT_DEGREE
};

enum hash_fixed {
    HASH_IN /* wires absorbed */,
    HASH_IN_COUNT = HASH_IN + CIRCUIT_SEATS,
    HASH_OUT = HASH_IN_COUNT + CIRCUIT_SEATS /* the first of three that hold the first 15 words */,
    HASH_OUT_COUNT,
    HASH_SIDE = HASH_OUT_COUNT + CIRCUIT_SEATS /* of a node: is the carried digest on the right? */,
    HASH_CARRIED /* digests: what the row before ended in, */,
    HASH_CARRIED_COUNT,
    HASH_LEFT /* and the state's first nine words */,
    HASH_LEFT_COUNT,
    HASH_NODE /* not of a sponge */,
    HASH_GOES_ON /* with the capacity of the row before */,
    HASH_TAG /* what the capacity's first two words start with, or grow by */,
    HASH_LENGTH,
    HASH_FIXED
};

enum hash_column {
    HASH_STATE,
    HASH_BEFORE = HASH_STATE + TD_P2_WIDTH /* capacity or digest that the row before ended in */,
    HASH_RIGHT = HASH_BEFORE + TD_P2_DIGEST,
    HASH_CUBE,
    HASH_COLUMNS = HASH_CUBE + P2_CUBES
};

struct circuit_machine {
    struct prv_machine machine;
    struct air_chip chips[CIRCUIT_TABLES];
    struct air_chip edge;
};

/* Describe the machine; everything lies in `arena`.  scratch: AIR_BUILD_BYTES. */
void circuit_machine_init(struct circuit_machine *out, struct td_arena *scratch,
                          struct td_arena *arena);
