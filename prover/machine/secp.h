/* secp_add and secp_double: the table that answers them, and what it remembers of a run.  [prover]
 */
#pragma once

#include "prover/machine/mulmod.h"

#define SECP_SUMS 5u /* that hold modulo p */
#define SECP_WIDE 2u /* of them the first, whose carries need two columns */

/* Numbers of a call.  Doubling has x2 = x1, and x1^2 for y2. */
enum prv_secp_number {
    SECP_X1,
    SECP_Y1,
    SECP_X2,
    SECP_Y2,
    SECP_X3,
    SECP_Y3,
    SECP_SLOPE,
    SECP_RUN /* x2 - x1; 2 y1 */,
    SECP_RISE /* y2 - y1; 3 x1^2: slope run */,
    SECP_SQUARE /* x1 + x2 + x3: slope^2 */,
    SECP_BACK /* x1 - x3 */,
    SECP_DROP /* y1 + y3: slope back */,
    SECP_NUMBERS
};

enum prv_secp_column {
    SECP_WORD /* which one, a flag each */,
    SECP_DOUBLE = SECP_WORD + NUMBER_WORDS,
    SECP_TS,
    SECP_POINTER /* limbs of a0 .. a3 */,
    SECP_CHECKED = SECP_POINTER + 8 /* one of a0's and a1's */,
    SECP_AT /* x1, y1 overwritten; x2, y2 read: the time before, the gap */,
    SECP_NUMBER = SECP_AT + 8 /* two limbs of each */,
    SECP_LESS = SECP_NUMBER + 2 * SECP_NUMBERS /* coordinates below p */,
    SECP_TURNS = SECP_LESS + 6 * LESS_COLUMNS /* of each sum: multiples of p */,
    SECP_CARRY = SECP_TURNS + SECP_SUMS /* from the word before */,
    SECP_MIDDLE = SECP_CARRY + SECP_SUMS + SECP_WIDE /* between the limbs */,
    SECP_APART = SECP_MIDDLE + SECP_SUMS + SECP_WIDE /* 1 once a difference was shown */,
    SECP_INVERSE /* of a limb of the difference */,
    SECP_COLUMNS = SECP_INVERSE + 2
};

void prv_describe_secp(struct air *air);

/* ---- recording and filling */

struct prv_secp_call {
    uint32_t ts;
    bool doubles;
    uint32_t arguments[4];
    uint32_t before[4][NUMBER_WORDS]; /* x1, y1, x2, y2 */
    uint32_t numbers[SECP_NUMBERS][NUMBER_WORDS];
};

/* Products of all kinds, and what asks for most of them. */
struct prv_secp_trace {
    struct prv_mulmod_trace *products;
    struct prv_secp_call *calls;
    uint32_t call_count, cap; /* cap: calls */
};

extern const struct call_chip PRV_CALL_SECP; /* tables mulmod, secp; its trace: a prv_secp_trace */
