/* keccakf: the two tables that answer it, and what they remember of a run.  [prover]
 *
 *     ecall ─CALL─▶ keccak call, 10 rows ─KECCAK_IN──▶ keccak, 24 rows: a round each
 *                     │ MEM: five words a row ◀─KECCAK_OUT─╯
 *
 * A tuple on either bus is (the call's time + part, ten limbs of 16 bits); parts count from 0 to 9.
 */
#pragma once

#include "prover/machine/calls.h"

#define KECCAK_SIDE 5u   /* lanes of a sheet (one x) or of a plane (one y) */
#define KECCAK_LANES 25u /* lane x + 5 y */
#define KECCAK_BITS 64u  /* of a lane */
#define KECCAK_WORDS 50u
#define KECCAK_LIMBS (2u * KECCAK_WORDS)
#define KECCAK_ROUNDS 24u
#define KECCAK_IOTA_BITS 7u /* bits 2^k - 1 of the first lane */
#define KECCAK_PARTS 10u
#define KECCAK_PART_WORDS (KECCAK_WORDS / KECCAK_PARTS)

/* A bit b is stored as the sign 1 - 2 b. */
enum prv_keccak_column {
    KECCAK_ON,
    KECCAK_TS,                                                 /* the call's */
    KECCAK_ROUND,                                              /* a flag for each */
    KECCAK_THETA = KECCAK_ROUND + KECCAK_ROUNDS,               /* signs of the state after theta */
    KECCAK_PARITY = KECCAK_THETA + KECCAK_LANES * KECCAK_BITS, /* of the sheets before it */
    KECCAK_THETA_PARITY = KECCAK_PARITY + KECCAK_SIDE * KECCAK_BITS, /* and after it */
    KECCAK_INPUT = KECCAK_THETA_PARITY + KECCAK_SIDE * KECCAK_BITS,  /* limbs of the state */
    KECCAK_OUTPUT = KECCAK_INPUT + KECCAK_LIMBS,
    KECCAK_CHI = KECCAK_OUTPUT + KECCAK_LIMBS, /* signs that iota may change, before it does */
    KECCAK_COLUMNS = KECCAK_CHI + KECCAK_IOTA_BITS,
};

enum prv_keccak_call_column {
    KECCAK_CALL_ON,
    KECCAK_CALL_FIRST,
    KECCAK_CALL_LAST,
    KECCAK_CALL_PART,
    KECCAK_CALL_TS,
    KECCAK_CALL_POINTER,                             /* a0, two limbs */
    KECCAK_CALL_ARGUMENTS = KECCAK_CALL_POINTER + 2, /* a1 to a3, in the first row */
    KECCAK_CALL_OLD = KECCAK_CALL_ARGUMENTS + 6,
    KECCAK_CALL_NEW = KECCAK_CALL_OLD + 2 * KECCAK_PART_WORDS,
    KECCAK_CALL_AT = KECCAK_CALL_NEW + 2 * KECCAK_PART_WORDS,
    KECCAK_CALL_COLUMNS = KECCAK_CALL_AT + 2 * KECCAK_PART_WORDS,
};

/* From the call's time to that of its accesses: the last of its last clock. */
#define KECCAK_ACCESS_TIME (4u * (1u + KECCAK_ROUNDS) - 1u)

void prv_describe_keccak(struct air *air);
void prv_describe_keccak_call(struct air *air);

/* A part of the state on BUS_KECCAK_IN or BUS_KECCAK_OUT. */
void say_keccak_part(struct air_x multiplicity, enum prv_bus bus, struct air_x key,
                     const struct air_x limbs[2 * KECCAK_PART_WORDS]);

/* ---- recording and filling: a record for each row */

struct prv_keccak_round {
    uint64_t input[KECCAK_LANES];
    uint64_t constant; /* iota's */
    uint32_t ts, number;
};

struct prv_keccak_part {
    uint32_t ts, number, arguments[4];
    uint32_t input[KECCAK_PART_WORDS], output[KECCAK_PART_WORDS];
    uint32_t before[KECCAK_PART_WORDS]; /* when each word was written */
};

struct prv_keccak_trace {
    struct prv_keccak_round *rounds; /* [KECCAK_ROUNDS * cap] */
    struct prv_keccak_part *parts;   /* [KECCAK_PARTS * cap] */
    uint32_t call_count, cap;        /* calls */
};

/* Its trace: a prv_keccak_trace.  Table 0 has the rounds, and at least 64 rows; table 1 the parts.
 */
extern const struct call_chip PRV_CALL_KECCAK;
