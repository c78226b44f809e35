/* The modular calls, and products for other tables: the two tables that answer them, for numbers of
 * 8 and of 12 words, and what they remember of a run.  [prover] */
#pragma once

#include "executor/rv32/modular.h"
#include "prover/machine/calls.h"

#define MULMOD_WORDS NUMBER_WORDS
#define MULMOD_WIDE_WORDS 12u
#define MULMOD_UPPER_OF(words) (2 * (words)-1) /* carries above the product's half */
#define MULMOD_UPPER MULMOD_UPPER_OF(MULMOD_WORDS)

/* The columns behind the flags of words move with their number. */
#define MULMOD_B_OF(words) (MULMOD_WORD + (words))
#define MULMOD_M_OF(words) (MULMOD_WORD + 5 * (words))
#define MULMOD_SUM_OF(words) (MULMOD_WORD + 9 * (words))
#define MULMOD_LATER_OF(words) (MULMOD_WORD + 11 * (words))
#define MULMOD_COLUMNS_OF(words) (MULMOD_LATER_OF(words) + MULMOD_UPPER_OF(words))

enum prv_mulmod_column {
    MULMOD_MORE /* a row for the quotient only */,
    MULMOD_INNER /* for another table */,
    MULMOD_FIRST_INNER,
    MULMOD_KEEPS /* the result builds on what it overwrites, */,
    MULMOD_SUBTRACTS /* and the product is taken off */,
    MULMOD_TS,
    MULMOD_POINTER /* limbs of a0 .. a3 */,
    MULMOD_CHECKED = MULMOD_POINTER + 8 /* one of these */,
    MULMOD_AT /* a, b, modulus, out: the time before, the gap */,
    MULMOD_A = MULMOD_AT + 8 /* bytes of this row's words: of a, */,
    MULMOD_Q = MULMOD_A + 4 /* of the quotient, */,
    MULMOD_B_WORD = MULMOD_Q + 4,
    MULMOD_M_WORD = MULMOD_B_WORD + 4,
    MULMOD_R = MULMOD_M_WORD + 4 /* limbs: of the remainder, */,
    MULMOD_OLD = MULMOD_R + 2 /* of what it overwrites */,
    MULMOD_CARRY = MULMOD_OLD + 2,
    MULMOD_EQUAL = MULMOD_CARRY + 2 /* r < m: columns of say_less */,
    MULMOD_LESS,
    MULMOD_DISTANCE = MULMOD_LESS + 2,
    MULMOD_WORD /* which one, a flag each */,
    /* with eight words */
    MULMOD_B = MULMOD_B_OF(MULMOD_WORDS),
    MULMOD_M = MULMOD_M_OF(MULMOD_WORDS),
    MULMOD_SUM = MULMOD_SUM_OF(MULMOD_WORDS),
    MULMOD_LATER = MULMOD_LATER_OF(MULMOD_WORDS),
    MULMOD_COLUMNS = MULMOD_COLUMNS_OF(MULMOD_WORDS)
};

void prv_describe_mulmod(struct air *air);
void prv_describe_mulmod_wide(struct air *air);

/* Word `index` of a b = r modulo m, in this order; `place`, a multiple of 4, names the product
 * among those of ts.  Who needs it says it once for each word; the table has then checked that the
 * words are in range, that the product is right and that r < m. */
void say_product(struct air_x on, struct air_x ts, struct air_x place, struct air_x index,
                 const struct word words[4]);

/* ---- recording and filling */

enum prv_mulmod_operand { MULMOD_OF_A, MULMOD_OF_B, MULMOD_OF_M, MULMOD_OF_OUT };
/* Register of an operand, a0 = 0. */
#define MULMOD_ARGUMENT(operand) (((operand) + 1) % 4)

struct prv_mulmod_call {
    uint32_t row, rows; /* in the table: its first, and once to twice its words */
    uint32_t ts;
    enum rv32_modular_kind kind;
    bool is_inner; /* a0 is its place; nothing in memory */
    uint32_t arguments[4];
    uint32_t words[4][MULMOD_WIDE_WORDS]; /* as they were, by operand */
    uint32_t before[4][MULMOD_WIDE_WORDS];
    uint32_t quotient[2 * MULMOD_WIDE_WORDS], remainder[MULMOD_WIDE_WORDS];
};

struct prv_mulmod_trace {
    struct prv_mulmod_call *calls;
    uint32_t call_count, row_count, cap; /* cap: rows */
    uint32_t words;
};

/* Rows of the modular call that m is about to run, or 0 when it will trap. */
uint32_t prv_mulmod_rows(const struct rv32_machine *m);

/* Remember a product for another table, m != 0; r is filled.  False when the table is full. */
TD_MUST_CHECK bool prv_mulmod_product(struct prv_mulmod_trace *t, uint32_t r[MULMOD_WORDS],
                                      uint32_t ts, uint32_t place, const uint32_t a[MULMOD_WORDS],
                                      const uint32_t b[MULMOD_WORDS],
                                      const uint32_t m[MULMOD_WORDS]);

extern const struct call_chip PRV_CALL_MULMOD, PRV_CALL_MULMOD_WIDE; /* traces: prv_mulmod_trace */
