/* The two tables that answer p2_absorb and p2_path, and what they remember of a run.  [prover]
 *
 *     ecall ─CALL─▶ p2 call: 9 words of the operand in a0 per row ──ABSORB, START──▶ poseidon2: a
 *                                                             ▲                      permutation
 *                                                             └────────END─────────┘ per row */
#pragma once

#include "prover/machine/calls.h"
#include "prover/machine/permutation.h"

#define P2_FLAGS (TD_P2_RATE - 1)
#define P2_CAPACITY (TD_P2_WIDTH - TD_P2_RATE)
#define P2_FIXED_INPUTS (TD_P2_WIDTH - 2 * TD_P2_DIGEST)

enum prv_p2_column {
    P2_ABSORB /* kind of call */,
    P2_PATH,
    P2_FIRST /* of its call */,
    P2_ABSORBED /* last row of an absorb */,
    P2_WALKED /* last row of a path */,
    P2_TS,
    P2_ADDRESS /* of the row's first word */,
    P2_ROWS /* of the call, from this one on */,
    P2_INDEX /* of the node; words left to absorb */,
    P2_RIGHT /* the carried digest is the right child; 1 in an absorb */,
    P2_CARRIED /* from the row before: digest, or s[18..23] and s[15..17] */,
    P2_LEFT = P2_CARRIED + TD_P2_DIGEST /* s[0..8] */,
    P2_TAIL = P2_LEFT + TD_P2_DIGEST /* s[18..23] of an absorb, 0 in a path */,
    P2_HAS = P2_TAIL + P2_FIXED_INPUTS /* an absorb's row has word 1, 2, .. */,
    P2_WORD = P2_HAS + P2_FLAGS /* two limbs each */,
    P2_TOP = P2_WORD + 2 * TD_P2_RATE,
    P2_AT = P2_TOP + TD_P2_RATE,
    P2_CUBE = P2_AT + 2 * TD_P2_RATE,
    P2_COLUMNS = P2_CUBE + P2_CUBES
};

enum prv_p2_call_column {
    P2C_PATH /* the digest of a path */,
    P2C_DIGEST /* s[0..8] of an absorb, */,
    P2C_MIDDLE /* s[9..14], */,
    P2C_CAPACITY /* s[15..23]; in this order */,
    P2C_TS,
    P2C_ROWS,
    P2C_ADDRESS,
    P2C_LOW /* limb of a0 */,
    P2C_ARGUMENTS /* a1 .. a3 */,
    P2C_WAS = P2C_ARGUMENTS + 6,
    P2C_WAS_TOP = P2C_WAS + 2 * TD_P2_DIGEST,
    P2C_NOW = P2C_WAS_TOP + TD_P2_DIGEST,
    P2C_NOW_TOP = P2C_NOW + 2 * TD_P2_DIGEST,
    P2C_AT = P2C_NOW_TOP + TD_P2_DIGEST,
    P2C_COLUMNS = P2C_AT + 2 * TD_P2_DIGEST
};

void prv_describe_p2(struct air *air);
void prv_describe_p2_call(struct air *air);

/* ---- recording and filling */

/* One permutation. */
struct prv_p2_row {
    uint32_t ts, address, rows, index;
    uint32_t carried[TD_P2_DIGEST];
    uint32_t words[TD_P2_RATE], before[TD_P2_RATE];
    uint8_t count; /* of words */
    bool path, first, last;
};

/* Nine words of a0's operand. */
struct prv_p2_call_row {
    uint32_t ts, rows, address;
    uint32_t arguments[4];
    uint32_t was[TD_P2_DIGEST], now[TD_P2_DIGEST], before[TD_P2_DIGEST];
    uint8_t part; /* 0: a path's digest; 1, 2, 3: of an absorb */
};

struct prv_p2_trace {
    struct prv_p2_row *rows;
    struct prv_p2_call_row *calls;
    uint32_t row_count, call_count, cap;
    uint32_t state[TD_P2_WIDTH]; /* that the latest call ends in */
};

/* Fill up to PRV_TILE_ROWS rows; cells are zero before. */
void prv_p2_fill(uint32_t *cells, size_t stride, const struct prv_p2_row *rows, uint32_t count);

extern const struct call_chip PRV_CALL_P2; /* its trace: a prv_p2_trace */
