/* The table that answers ext_dot and fri_fold, and what it remembers of a run.  [prover]
 *
 *     start ─▶ terms ─▶ .. ─▶ out        a row each, the sum handed from row to row; products and
 *                                        sums of pairs need no start */
#pragma once

#include "prover/field/ext.h"
#include "prover/machine/calls.h"

#define DOT_SLOTS (2 * PRV_EXT_DEGREE) /* words that a row reads or writes: of a, then of b */
#define DOT_STEP 8u                    /* words of a polynomial to a row */

/* What a row does: one flag is 1. */
enum prv_dot_column {
    DOT_GO_ON /* reads the sum so far, and the point */,
    DOT_VALUE /* reads the point; the sum is 0 */,
    DOT_FOLD /* the same, of fri_fold */,
    DOT_MUL /* a pair of elements */,
    DOT_ADD,
    DOT_SUB,
    DOT_EIGHT /* terms of a polynomial */,
    DOT_ONE,
    DOT_PAIR /* of a fold's values: 1 of 1; 1, 2 of 2; 1, .. 4 of 4 */,
    DOT_OUT = DOT_PAIR + 7 /* writes the sum */,
    DOT_FIRST /* of its call */,
    DOT_TS,
    DOT_ROWS /* of the call, from this one on */,
    DOT_COUNT /* of terms, from this row on; log arity in a fold's start */,
    DOT_HELD /* an address for later: of `out`, or of the terms while out is read */,
    DOT_ADDRESS /* of the words of a, and of those of b */,
    DOT_WORD = DOT_ADDRESS + 2 /* two limbs each */,
    DOT_AT = DOT_WORD + 2 * DOT_SLOTS /* before, gap */,
    DOT_TOP = DOT_AT + 2 * DOT_SLOTS /* of out's words; limbs of a0, a1 and a2 in a first row */,
    DOT_SUM = DOT_TOP + PRV_EXT_DEGREE,
    DOT_POINT = DOT_SUM + PRV_EXT_DEGREE,
    DOT_SQUARE = DOT_POINT + PRV_EXT_DEGREE,
    DOT_FOURTH = DOT_SQUARE + PRV_EXT_DEGREE,
    DOT_SIXTH = DOT_FOURTH + PRV_EXT_DEGREE,
    DOT_NEXT = DOT_SIXTH + PRV_EXT_DEGREE /* the sum after eight terms */,
    DOT_FOLDED = DOT_NEXT + PRV_EXT_DEGREE /* twice the pair's fold */,
    DOT_COLUMNS = DOT_FOLDED + PRV_EXT_DEGREE
};

void prv_describe_dot(struct air *air);

/* ---- recording and filling */

struct prv_dot_row {
    uint32_t ts, rows, count, held, address[2];
    uint32_t words[DOT_SLOTS], before[DOT_SLOTS];
    uint16_t taken; /* a bit for each slot with a time before */
    struct prv_ext sum, point;
    uint8_t what; /* the flag's column */
    bool first;
};

struct prv_dot_trace {
    struct prv_dot_row *rows;
    uint32_t row_count, cap;
};

/* The sum that the next row begins with. */
struct prv_ext prv_dot_next(const struct prv_dot_row *row);

extern const struct call_chip PRV_CALL_DOT; /* its trace: a prv_dot_trace */
