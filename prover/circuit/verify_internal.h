/* State of one verifier in a circuit.  Files by concern: transcript.c what was said and drawn,
 * verify.c the constraints at z, queries.c trees and folds.  Each follows its twin of prover/stark.
 */
#pragma once

#include "prover/circuit/verify.h"
#include "prover/stark/fold.h"
#include "prover/stark/packing.h"
#include "prover/stark/wire.h"

/* A value of a chip's frame: a wire, or the product of two that no row has computed yet, so that a
 * sum which reads it can do both in one row. */
struct checker_term {
    uint32_t wire, times; /* times 0: no product */
};

struct checker {
    struct circuit *c;
    const struct circuit_child *child;
    const struct prv_machine *machine;
    const struct prv_set *set;
    struct prv_shape shape;
    struct prv_rounds rounds;
    struct prv_wire wire; /* the proof; at its end all is 0 */
    uint32_t zeros;       /* that are read before its next word */

    /* Transcript: what the last permutation ended in, and how much of it was drawn. */
    bool said;
    uint32_t drawn, next, words[TD_P2_RATE];

    /* Wires from here on; digests for roots. */
    uint32_t gamma, bus_base, alpha, z, batch[PRV_BATCHES_MAX], betas[PRV_LOG_ROWS_MAX];
    uint32_t powers[AIR_TUPLE_MAX]; /* gamma, gamma^2, .. */
    uint32_t roots[PRV_TREE_COUNT + 1], round_roots[PRV_LOG_ROWS_MAX];
    uint32_t sums[AIR_CHIPS_MAX], last[1u << PRV_LOG_FINAL];
    uint32_t opened[2 * PRV_COLUMNS_MAX]; /* table by table */
    uint32_t indices[PRV_QUERIES_MAX];    /* elements whose low bits are positions */
    uint32_t factors[PRV_GROUPS_MAX];     /* weights of groups; 0 until one is needed */
    struct checker_class {
        uint32_t z;                  /* or g z */
        uint32_t here_sum, next_sum; /* of what is opened, weighed */
    } classes[PRV_HEIGHTS_MAX];
    uint32_t row[1u << PRV_LOG_OPENED]; /* of the class in hand */
    struct checker_term frame[AIR_FRAME_MAX];
    struct { /* where the set packs */
        const struct circuit_layout *layout;
        uint32_t log_rows[AIR_CHIPS_MAX];
        uint32_t b, zeta, values[PRV_COLUMNS_MAX];
        uint32_t weights[PRV_TREE_COUNT + 1]; /* of each tree's first column */
        uint32_t sum;                         /* of the values, weighed */
    } packed;
};

/* Before the heights: magic, version and set, the key, and the public values with their count. */
static inline uint32_t checker_header_words(const struct prv_machine *machine)
{
    return 2 + TD_P2_DIGEST + 1 + machine->public_count;
}

static inline uint8_t checker_fixed_log_rows(const struct circuit_child *child, uint32_t chip)
{
    return child->machine->chips[chip].fixed_count > 0 ? child->log_rows[chip] : PRV_ABSENT;
}

/* What tables of one height have in common. */
struct checker_height {
    uint32_t power, vanishing; /* z^rows, that - 1 */
    uint32_t selectors[AIR_SELECTOR_COUNT];
    uint32_t share; /* 1 / rows */
};

/* In `scratch`.  NULL: the circuit has failed. */
struct checker *checker_new(struct circuit *c, const struct circuit_child *child,
                            struct td_arena *scratch);
struct checker_height checker_height_of(struct checker *v, uint32_t log_rows);
/* The edge's constraints; returns what it says on the buses. */
uint32_t checker_edge(struct checker *v);
/* A table's constraints at z.  present: a flag that they are multiplied by, or 0 for none. */
void checker_table(struct checker *v, uint32_t chip_index, const struct checker_height *h,
                   const uint32_t *opened, uint32_t present);

/* The next element of the proof. */
struct td_kb checker_read(struct checker *v);
void checker_read_many(struct checker *v, struct td_kb *out, uint32_t count);
/* Header to queries: fills all of *v up to `indices`, but `powers`. */
void checker_transcript(struct checker *v);
/* Trees and folds at every queried position. */
void checker_queries(struct checker *v);

/* ---- what each back end supplies: sponge.c here, and prover/wrap */

/* A new wire of the next `count` <= 5 elements; nothing is said of the places behind them. */
uint32_t checker_read_wire(struct checker *v, uint32_t count);
/* Absorbs one item: `length` elements in wires of five. */
void checker_say(struct checker *v, const uint32_t *wires, uint32_t length);
/* A challenge in F_p. */
uint32_t checker_draw(struct checker *v);
/* Digests: the proof's next root, which is absorbed, and the key's. */
uint32_t checker_read_root(struct checker *v);
uint32_t checker_fixed_root(struct checker *v);
