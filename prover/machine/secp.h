/* The calls on points of secp256k1: the table that answers them, and what it remembers of a run.  A
 * call is one row.  [prover] */
#pragma once

#include "prover/machine/mulmod_limbs.h"

#define SECP_BYTES 32u /* of a coordinate */
#define SECP_LIMBS 16u
#define SECP_BELOW_COLUMNS 4u /* a coordinate is below p: three carries, an inverse */
#define SECP_DIGIT_BIAS 128   /* a digit of the slope plus this is a byte */

/* The slope's equation has a carry for each byte, the others for each limb. */
enum prv_secp_equation { SECP_OF_SLOPE, SECP_OF_X, SECP_OF_Y, SECP_EQUATIONS };
#define SECP_CARRIES(equation) ((equation) == SECP_OF_SLOPE ? 63u : 31u)

/* U is x2 in a sum and y1 in a doubling, where y2 is 0. */
enum prv_secp_number { SECP_X1, SECP_U, SECP_X3, SECP_Y1, SECP_Y2, SECP_Y3, SECP_NUMBERS };

enum prv_secp_column {
    SECP_ON,
    SECP_DOUBLES,
    SECP_SPLIT /* y2 lies at a2, not behind x2, */,
    SECP_NEGATES /* and counts as -y2 */,
    SECP_TS,
    SECP_POINTER /* limbs of a0 .. a3 */,
    SECP_Y2_ADDRESS = SECP_POINTER + 8,
    SECP_NORM /* the sum of the squares of the run's digits */,
    SECP_NORM_INVERSE,
    SECP_AT /* each word of x1, y1, x2, y2: the time before, the gap */,
    SECP_BYTE = SECP_AT + 4 * SECP_LIMBS /* of x1, u, x3 */,
    SECP_LIMB = SECP_BYTE + 3 * SECP_BYTES /* of y1, y2, y3 */,
    SECP_SLOPE = SECP_LIMB + 3 * SECP_LIMBS /* digits in [-128, 128) */,
    SECP_BELOW = SECP_SLOPE + SECP_BYTES /* of each number */,
    SECP_QUOTIENT = SECP_BELOW + SECP_NUMBERS * SECP_BELOW_COLUMNS /* 17 limbs an equation */,
    SECP_CARRY = SECP_QUOTIENT + SECP_EQUATIONS * (SECP_LIMBS + 1) /* equation by equation */,
    SECP_COLUMNS = SECP_CARRY + 63 + 2 * 31
};

#define SECP_QUOTIENT_OF(equation) (SECP_QUOTIENT + (equation) * (SECP_LIMBS + 1))
#define SECP_CARRY_OF(equation)                                                                    \
    (SECP_CARRY + ((equation) == SECP_OF_SLOPE ? 0 : 32 + 31 * (equation)))

void prv_describe_secp(struct air *air);

/* ---- recording and filling */

struct prv_secp_call {
    uint32_t ts;
    uint32_t number; /* enum td_chip */
    uint32_t arguments[4];
    uint32_t before[4][NUMBER_WORDS]; /* x1, y1, x2, y2 */
    uint32_t numbers[SECP_NUMBERS][NUMBER_WORDS];
    uint32_t slope[NUMBER_WORDS]; /* its digits plus SECP_DIGIT_BIAS, as bytes */
};

struct prv_secp_trace {
    struct prv_secp_call *calls;
    uint32_t call_count, finished_count, cap;
};

/* Completes the oldest record that lacks its result, which the emulator has just written. The slope
 * costs an inversion, so it is taken from there. */
void prv_secp_finish(struct prv_secp_trace *t, const struct rv32_machine *m);

extern const struct call_chip PRV_CALL_SECP; /* its trace: a prv_secp_trace */
