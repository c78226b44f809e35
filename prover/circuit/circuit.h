/* A circuit: the same computation for every input, written down once as rows of the tables of
 * tables.h, with the values that one input gives.  [prover]
 *
 *     circuit_mul(c, a, b) ──▶ a row, a new wire, its value ──circuit_fixed, circuit_main──▶ tables
 *
 * 1. What is written down never depends on a value: a circuit made from zeros has the same fixed
 *    columns, so its key is known before there is an input.  Branches on values, and assertions
 *    about them, are bugs; a wrong input gives rows that break constraints.
 * 2. Wires are numbered as they are made, and the numbers are part of the key: one call to a
 *    statement, since a compiler may evaluate arguments in any order.
 * 3. A wire that is equal to another is said to be so by a row that has both.
 * 4. The tables' heights are given at the start.  Running out of rows is TD_E_LIMIT at the end, not
 *    earlier. */
#pragma once

#include "base/core/arena.h"
#include "prover/circuit/tables.h"
#include "prover/stark/prove.h"
#include "prover/stark/tape.h"

struct circuit_relation {
    uint32_t wires[4];
    uint32_t constant;
    bool base;
};

struct circuit_weighing {
    uint32_t row, result; /* 0: none */
    bool first, load;
    uint32_t point;     /* wire */
    struct prv_ext sum; /* that the row begins with */
};

struct circuit_hash {
    uint32_t in[CIRCUIT_SEATS], out, side, carried, left;
    uint32_t tag, length;
    bool node, goes_on;
    uint32_t state[TD_P2_WIDTH], before[TD_P2_DIGEST];
};

/* prover/wrap/backend.h has its own of both. */
#ifndef CIRCUIT_HASH_KIND
#define CIRCUIT_HASH_KIND PRV_HASH_POSEIDON2
struct circuit {
    struct prv_ext *values; /* by wire */
    uint32_t *places;       /* that have the wire */
    uint32_t wire_count, wire_max;
    struct circuit_relation *relations;
    struct circuit_weighing *weighings;
    struct circuit_hash *hashes;
    uint32_t counts[CIRCUIT_TABLES];
    uint8_t log_rows[CIRCUIT_TABLES];
    enum td_error error; /* the first */
    bool blank;          /* only fixed columns are wanted: values that cost time are left out */
    uint32_t zero, one, base[PRV_EXT_DEGREE];  /* 0, 1, powers of X */
    uint32_t point;                            /* that was loaded last */
    struct prv_ext powers[2 * PRV_EXT_DEGREE]; /* b^i of the point b, then b^5 X^i */
    struct prv_ext sum;                        /* that the next weighing row begins with */
    uint32_t result;                           /* of the last weighing row, for the next one */
    struct td_kb last[TD_P2_WIDTH];            /* what the last permutation ended in */
    uint32_t carried;                          /* digest that it is, for the next row to say */
    bool defers;                               /* since circuit_hash_later */
    uint32_t first_deferred;                   /* row */
    struct prv_tape tape; /* borrowed: what is left of that of the proof at hand */
    struct circuit_constant {
        uint32_t value, wire;
    } * constants; /* by hash; wire 0: free */
    uint32_t constant_count;
};
#endif

/* What circuit_init and circuit_fixed take from the arena, at most. */
size_t circuit_bytes(const uint8_t log_rows[CIRCUIT_TABLES]);

/* An empty circuit with tables of these heights, in `arena`.  False: that is too small. */
TD_MUST_CHECK bool circuit_init(struct circuit *c, const uint8_t log_rows[CIRCUIT_TABLES],
                                struct td_arena *arena);

/* Keep the first error for circuit_close. */
void circuit_fail(struct circuit *c, enum td_error error);

/* Count one more row of the table; false, and TD_E_LIMIT, when it has none left. */
bool circuit_take_row(struct circuit *c, enum circuit_table table);

/* ---- wires */

/* A new wire, free until some row says more. */
uint32_t circuit_wire(struct circuit *c, struct prv_ext value);
struct prv_ext circuit_value(const struct circuit *c, uint32_t wire);
uint32_t circuit_constant(struct circuit *c, struct td_kb value);

/* a b + plus + constant = d */
void circuit_relate(struct circuit *c, uint32_t a, uint32_t b, uint32_t plus, uint32_t d,
                    struct td_kb constant);

uint32_t circuit_add(struct circuit *c, uint32_t a, uint32_t b);
uint32_t circuit_sub(struct circuit *c, uint32_t a, uint32_t b);
uint32_t circuit_mul(struct circuit *c, uint32_t a, uint32_t b);
uint32_t circuit_mul_add(struct circuit *c, uint32_t a, uint32_t b, uint32_t plus);
/* from - a b */
uint32_t circuit_sub_mul(struct circuit *c, uint32_t from, uint32_t a, uint32_t b);
/* b = 0 only goes with a = 0, and then the quotient is free: the caller knows that b is not. */
uint32_t circuit_div(struct circuit *c, uint32_t a, uint32_t b);
/* 1 / a: no witness exists for a = 0. */
uint32_t circuit_invert(struct circuit *c, uint32_t a);
/* sum + above / below, where `above` may be 0: no witness exists for below = 0 even then. */
uint32_t circuit_add_fraction(struct circuit *c, uint32_t sum, uint32_t above, uint32_t below);
void circuit_equal(struct circuit *c, uint32_t a, uint32_t b);

/* a = b wherever `flag` is not 0. */
void circuit_equal_if(struct circuit *c, uint32_t flag, uint32_t a, uint32_t b);

/* A new wire that is 0 or 1. */
uint32_t circuit_flag(struct circuit *c, struct td_kb value);
/* An element of F_p, new. */
uint32_t circuit_base(struct circuit *c, struct td_kb value);
/* The wire's five elements. */
void circuit_split(struct circuit *c, uint32_t wire, uint32_t parts[PRV_EXT_DEGREE]);
/* A wire of `count` <= 5 elements and zeros. */
uint32_t circuit_join(struct circuit *c, const uint32_t *parts, uint32_t count);

/* The 31 bits of an element of F_p, lowest first, as they are: there is one way. */
#define CIRCUIT_BITS 31u
void circuit_bits(struct circuit *c, uint32_t element, uint32_t bits[CIRCUIT_BITS]);

/* Its low 16 and high 15 bits as numbers; there is one way too. */
void circuit_limbs(struct circuit *c, uint32_t element, uint32_t limbs[2]);

/* bit ? one : zero */
uint32_t circuit_choose(struct circuit *c, uint32_t bit, uint32_t one, uint32_t zero);

/* The circuit's public values are these elements of F_p.  Once for each circuit. */
void circuit_publish(struct circuit *c, const uint32_t elements[CIRCUIT_PUBLICS]);
void circuit_publics(struct td_kb out[CIRCUIT_PUBLICS], const struct circuit *c);

/* ---- weighing */

/* The point b of all weighing up to the next call. */
void circuit_set_point(struct circuit *c, uint32_t wire);
/* w0 + w1 b + w2 b^2 + .. of all words of `rows`, five each. */
uint32_t circuit_weigh(struct circuit *c, const uint32_t *rows, uint32_t count);

/* ---- hashing: each row follows the one before */

/* A digest's number, for rows that have it. */
uint32_t circuit_digest(struct circuit *c);

/* One block.  goes_on: with the capacity of the row before, to whose first words tag and length are
 * added; otherwise it starts with them.  `left`: the digest that the first nine words are, or 0. */
void circuit_absorb(struct circuit *c, const uint32_t in[CIRCUIT_SEATS], bool goes_on, uint32_t tag,
                    uint32_t length, uint32_t left);
/* A sponge over `length` elements in wires of five. */
void circuit_hash_row(struct circuit *c, uint32_t tag, const uint32_t *wires, uint32_t length);
/* td_p2_hash of `count` <= CIRCUIT_SPONGE_MAX elements of F_p; circuit_squeeze gives the digest. */
#define CIRCUIT_SPONGE_MAX 190u
void circuit_sponge(struct circuit *c, uint32_t tag, const uint32_t *elements, uint32_t count);
/* The digest that the last row ended in, as elements of F_p. */
void circuit_squeeze(struct circuit *c, uint32_t out[TD_P2_DIGEST]);
/* The first of three wires that have what the last row ended in. */
uint32_t circuit_drawn(struct circuit *c);

/* Node of what the last row ended in and a sibling that is the prover's; side: 1 when it is the
 * left one. */
void circuit_climb(struct circuit *c, uint32_t side, const struct td_kb sibling[TD_P2_DIGEST]);
/* Node of the digest `left` and what the last row ended in. */
void circuit_join_right(struct circuit *c, uint32_t left, const struct td_kb value[TD_P2_DIGEST]);
/* What the last row ended in is this digest; at most one until the next row. */
void circuit_is_digest(struct circuit *c, uint32_t digest);

/* The rows between these two calls are hashed by the second, in vector lanes. They are so many
 * pieces of one length, at most PRV_QUERIES_MAX, each of which begins a sponge, draws nothing, and
 * joins only the digest that it named last. Meanwhile c->last and the value of a join mean nothing,
 * and afterwards c->last has only the digest. */
void circuit_hash_later(struct circuit *c);
void circuit_hash_now(struct circuit *c, uint32_t pieces);

/* ---- tables */

/* After the last row: what only a next one could say.  Returns the circuit's first error; only a
 * circuit without one has columns. */
TD_MUST_CHECK enum td_error circuit_close(struct circuit *c);

/* Room for the fixed or the main columns of tables of these heights; false: arena too small. */
size_t circuit_tables_bytes(const uint8_t log_rows[CIRCUIT_TABLES], enum prv_tree tree);
TD_MUST_CHECK bool circuit_tables_new(struct prv_table out[CIRCUIT_TABLES],
                                      const uint8_t log_rows[CIRCUIT_TABLES], enum prv_tree tree,
                                      struct td_arena *arena);

/* Fill such room.  False: the scratch, which is given back, has less than a byte for each wire. */
TD_MUST_CHECK bool circuit_fixed(const struct prv_table out[CIRCUIT_TABLES],
                                 const struct circuit *c, struct td_arena *scratch);
void circuit_main(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                  struct td_pool *pool);
/* Fills the same, but leaves the hash table's columns from HASH_CUBE on as they are. */
void circuit_main_without_cubes(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                                struct td_pool *pool);
