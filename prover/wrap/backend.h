/* A second back end of prover/circuit/circuit.h, which writes PLONK rows.  The verifier of
 * prover/circuit is compiled once more behind this header, which gives its functions other names.
 * So it comes before any header of that folder.  [prover]
 *
 * A wire is five integers (integers.h), of which an element of F_p has four as the constant 0.  A
 * digest is a wire with one cell. */
#pragma once

#include "prover/field/ext.h"
#include "prover/stark/fr_hash.h"
#include "prover/stark/params.h"
#include "prover/wrap/integers.h"

#define CIRCUIT_HASH_KIND PRV_HASH_FR
#define circuit wrap_circuit
#define checker_edge wrap_checker_edge
#define checker_height_of wrap_checker_height_of
#define checker_new wrap_checker_new
#define checker_table wrap_checker_table
#define checker_draw wrap_checker_draw
#define checker_fixed_root wrap_checker_fixed_root
#define checker_queries wrap_checker_queries
#define checker_read wrap_checker_read
#define checker_read_many wrap_checker_read_many
#define checker_read_root wrap_checker_read_root
#define checker_read_wire wrap_checker_read_wire
#define checker_say wrap_checker_say
#define checker_transcript wrap_checker_transcript
#define circuit_add wrap_circuit_add
#define circuit_add_fraction wrap_circuit_add_fraction
#define circuit_base wrap_circuit_base
#define circuit_bits wrap_circuit_bits
#define circuit_choose wrap_circuit_choose
#define circuit_climb wrap_circuit_climb
#define circuit_constant wrap_circuit_constant
#define circuit_digest wrap_circuit_digest
#define circuit_div wrap_circuit_div
#define circuit_equal wrap_circuit_equal
#define circuit_fail wrap_circuit_fail
#define circuit_hash_later wrap_circuit_hash_later
#define circuit_hash_now wrap_circuit_hash_now
#define circuit_hash_row wrap_circuit_hash_row
#define circuit_invert wrap_circuit_invert
#define circuit_is_digest wrap_circuit_is_digest
#define circuit_join wrap_circuit_join
#define circuit_join_right wrap_circuit_join_right
#define circuit_mul wrap_circuit_mul
#define circuit_mul_add wrap_circuit_mul_add
#define circuit_proof_has_shape wrap_circuit_proof_has_shape
#define circuit_publish wrap_circuit_publish
#define circuit_relate wrap_circuit_relate
#define circuit_set_point wrap_circuit_set_point
#define circuit_sub wrap_circuit_sub
#define circuit_sub_mul wrap_circuit_sub_mul
#define circuit_value wrap_circuit_value
#define circuit_verify wrap_circuit_verify
#define circuit_weigh wrap_circuit_weigh

struct wrap_wire {
    uint32_t cells[PRV_EXT_DEGREE];
};

/* There is room for one wire a row, since most take several rows.  More end in TD_E_LIMIT. */
#define WRAP_CIRCUIT_ROW_BYTES (WRAP_INTEGERS_ROW_BYTES + sizeof(struct wrap_wire))

struct circuit {
    struct wrap_integers integers;
    struct wrap_wire *wires; /* numbered from 1 */
    uint32_t wire_count, wire_max;
    uint32_t zero, one;
    uint32_t powers[1u << PRV_LOG_GROUP]; /* wires: of the point of weighing */
    uint32_t digest;                      /* cell that the last row or node ended in */
    uint32_t transcript[FR_P2_WIDTH];     /* cells */
    struct td_kb last[TD_P2_WIDTH];       /* the verifier hands it on; nothing reads it */
};

#include "prover/circuit/verify.h"

/* Begins a circuit for the statement, as plonk_builder_init does.  It takes WRAP_CIRCUIT_ROW_BYTES
 * for each row from the arena, and returns false if that is short. */
TD_MUST_CHECK bool wrap_circuit_init(struct circuit *c, const struct plonk_table *table,
                                     uint32_t limb_bits, const struct td_p2_digest *statement,
                                     struct td_arena *arena);

/* Returns a new wire of `count` <= 5 cells, and the constant 0 behind them.  When wires have run
 * out, the circuit fails with TD_E_LIMIT. */
uint32_t wrap_wire_of(struct circuit *c, const uint32_t *cells, uint32_t count);
/* Returns a new wire whose first `count` <= 5 cells the prover supplies, each below
 * 2^WRAP_WORD_BITS.  The others are the constant 0. */
uint32_t wrap_wire_supplied(struct circuit *c, struct prv_ext value, uint32_t count);
/* Returns the cell of an element of F_p or of a digest.  For any other wire the circuit fails with
 * TD_E_RANGE. */
uint32_t wrap_wire_cell(struct circuit *c, uint32_t wire);

/* Writes rows that hold only for a valid proof under `key`, whose tables have these heights.  The
 * first nine public values are the circuit's statement.  A false proof gives rows that break a
 * constraint; errors wait for plonk_builder_close.
 *
 * scratch  as for circuit_verify */
void wrap_circuit_build(struct circuit *c, const struct prv_key *key, const uint8_t *log_rows,
                        const struct td_kb *publics, struct td_bytes proof,
                        struct td_arena *scratch);
