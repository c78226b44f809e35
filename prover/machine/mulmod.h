/* The modular calls: the two tables that answer them, for numbers of 8 and of 12 words, and what
 * they remember of a run.  A call is one row.  [prover] */
#pragma once

#include "executor/rv32/modular.h"
#include "prover/machine/mulmod_limbs.h"

#define MULMOD_WORDS NUMBER_WORDS
#define MULMOD_WIDE_WORDS 12u

enum prv_mulmod_column {
    MULMOD_ON,
    MULMOD_KEEPS /* the result builds on what it overwrites, */,
    MULMOD_SUBTRACTS /* and the product is taken off */,
    MULMOD_WRAPS /* the modulus is 0, which stands for 2^(32 words) */,
    MULMOD_TS,
    MULMOD_POINTER /* limbs of a0 .. a3 */,
    MULMOD_DISTANCE = MULMOD_POINTER + 8 /* m - r - 1 in the marked limb */,
    MULMOD_AT /* each word of a, b, modulus, out: the time before, the gap */,
};

/* The other columns, for numbers of w words. */
#define MULMOD_A(w) (MULMOD_AT + 8 * (w)) /* bytes of a, b, m and q, which is twice as long */
#define MULMOD_B(w) (MULMOD_AT + 12 * (w))
#define MULMOD_M(w) (MULMOD_AT + 16 * (w))
#define MULMOD_Q(w) (MULMOD_AT + 20 * (w))
#define MULMOD_R(w) (MULMOD_AT + 28 * (w)) /* limbs of r, and of what is overwritten */
#define MULMOD_OLD(w) (MULMOD_AT + 30 * (w))
#define MULMOD_MARK(w) (MULMOD_AT + 32 * (w))  /* flags: the highest limb where r and m differ */
#define MULMOD_CARRY(w) (MULMOD_AT + 34 * (w)) /* out of each limb of the product but the last */
/* Only the table of eight words divides: a flag, and the limbs that are written. */
#define MULMOD_DIVIDES(w) (MULMOD_AT + 38 * (w)-1)
#define MULMOD_OUT(w) (MULMOD_DIVIDES(w) + ((w) == MULMOD_WORDS ? 1 : 0))
#define MULMOD_COLUMNS(w) (MULMOD_OUT(w) + ((w) == MULMOD_WORDS ? 2 * (w) : 0))

void prv_describe_mulmod(struct air *air);
void prv_describe_mulmod_wide(struct air *air);

/* ---- recording and filling */

enum prv_mulmod_operand { MULMOD_OF_A, MULMOD_OF_B, MULMOD_OF_M, MULMOD_OF_OUT };
/* Register of an operand, a0 = 0. */
#define MULMOD_ARGUMENT(operand) (((operand) + 1) % 4)

struct prv_mulmod_call {
    uint32_t ts;
    enum rv32_modular_kind kind;
    uint32_t arguments[4];
    uint32_t words[4][MULMOD_WIDE_WORDS]; /* as they were, by operand */
    uint32_t before[4][MULMOD_WIDE_WORDS];
    uint32_t quotient[2 * MULMOD_WIDE_WORDS], remainder[MULMOD_WIDE_WORDS];
};

struct prv_mulmod_trace {
    struct prv_mulmod_call *calls;
    uint32_t call_count, cap;
    uint32_t words;
};

extern const struct call_chip PRV_CALL_MULMOD, PRV_CALL_MULMOD_WIDE; /* traces: prv_mulmod_trace */
