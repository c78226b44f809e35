/* Aggregation: circuits that turn the proofs of any number of segments into the one proof that L1
 * verifies (docs/internals/aggregation.md).  [prover]
 *
 *     segment ─B─▶ leaf ─B─▶ join of 2 to 4 ─B─▶ … ─B─▶ last ─S─▶ final ─F─▶ L1
 *
 *     circuit          verifies                              public values
 *     leaf 0           a segment of set J                    prv_span_digest
 *     or leaf 0 .. 30  a base segment of that shape          prv_span_digest
 *     join             leaves and joins                      prv_span_digest
 *     last             a leaf or a join                      exec_statement_digest
 *     final            last                                  exec_statement_digest
 *
 * A worker proves one of them in three calls:
 *
 *     prv_circuit_commit(&program, a, circuit, &job)         once for a circuit; may be kept
 *     prv_leaf_trace(&trace, a, .., arena, pool)             or join, last, final
 *     prv_prove(&proof, &program, trace.main, trace.publics.e, &job)
 *
 * 1. Keys depend on the two machines, the sets and the catalogue, not on the guest.  Their fixed
 *    roots are checked in (keys.c), so W and every verifying key are known at once.
 * 2. W is the root of a tree over the key ids of the leaves and the join.  No circuit contains it:
 *    each span names it, and L1 pins it.
 * 3. Proofs and claims are untrusted input: one that is wrong is an error, never an assertion. */
#pragma once

#include "prover/air/build.h"
#include "prover/circuit/span.h"
#include "prover/circuit/tables.h"
#include "prover/stark/prove.h"

#define PRV_WHITELIST_DEPTH 5u
#define PRV_JOIN_CHILDREN 4u

/* Circuits by number; leaf i is i. */
enum prv_circuit {
    PRV_CIRCUIT_JOIN = (1 << PRV_WHITELIST_DEPTH) - 1,
    PRV_CIRCUIT_LAST,
    PRV_CIRCUIT_FINAL,
    PRV_CIRCUIT_OUTER, /* final under set O, for prover/wrap; it has final's trace */
    PRV_CIRCUIT_COUNT
};

#define PRV_LEAVES_MAX ((uint32_t)PRV_CIRCUIT_JOIN)

/* Circuits that have one set and one shape. */
enum prv_layer {
    PRV_LAYER_SPAN /* leaves and join */,
    PRV_LAYER_LAST,
    PRV_LAYER_FINAL,
    PRV_LAYER_OUTER,
    PRV_LAYERS
};

/* All that the circuits depend on. */
struct prv_aggregation_params {
    /* Borrowed.  Only leaves read it: NULL will do for keys, join, last and final. */
    const struct prv_machine *segment_machine;
    uint32_t shape_count;                          /* 1 .. PRV_LEAVES_MAX */
    uint8_t shapes[PRV_LEAVES_MAX][AIR_CHIPS_MAX]; /* log2 of rows, or PRV_ABSENT */
    const struct prv_set *sets[PRV_LAYERS];
    /* That of segments, which then have one leaf and any heights.  NULL: they have the spans'. */
    const struct prv_set *packed_set;
    uint8_t log_rows[PRV_LAYERS][CIRCUIT_TABLES];
};

/* Keys point into it: it must not be moved or copied.  Read-only once it has its roots, so threads
 * may share it. */
struct prv_aggregation {
    struct prv_aggregation_params params;
    struct circuit_machine machine;
    struct prv_key keys[PRV_CIRCUIT_COUNT]; /* those of leaves without a shape are all zero */
    struct td_p2_digest whitelist;          /* W */
    struct td_p2_digest tree[2u << PRV_WHITELIST_DEPTH]; /* node i has 2 i and 2 i + 1; 1 is W */
};

static inline const struct prv_set *prv_aggregation_segment_set(const struct prv_aggregation *a)
{
    return a->params.packed_set != NULL ? a->params.packed_set : a->params.sets[PRV_LAYER_SPAN];
}

/* Bytes of an arena. */
#define PRV_AGGREGATION_BYTES (AIR_BUILD_BYTES + ((size_t)1 << 20)) /* under 1 MiB of it stays */

/* This release's circuits: its catalogue, sets B, S, F and O, and the checked-in roots.  Takes
 * milliseconds.  TD_E_NOMEM.
 *
 * segment_machine  as in the parameters
 * arena            PRV_AGGREGATION_BYTES; holds the circuit machine for the life of *out */
TD_MUST_CHECK enum td_error prv_aggregation_init(struct prv_aggregation *out,
                                                 const struct prv_machine *segment_machine,
                                                 struct td_arena *arena);

/* Other circuits, for tests and for the tool that writes keys.c.  Their keys have no roots yet:
 * prv_aggregation_set_root gives them one by one, that of last before final is built. */
TD_MUST_CHECK enum td_error prv_aggregation_init_with(struct prv_aggregation *out,
                                                      const struct prv_aggregation_params *params,
                                                      struct td_arena *arena);
void prv_aggregation_set_root(struct prv_aggregation *a, uint32_t circuit,
                              const struct prv_digest *fixed_root);

/* The circuit that has the key with this id (prv_header_decode gives a proof's), or
 * PRV_CIRCUIT_COUNT. */
uint32_t prv_aggregation_find(const struct prv_aggregation *a, const struct td_p2_digest *key_id);

/* ---- fixed columns */

/* Bytes that prv_circuit_fixed or a trace needs in its arena.  It gives back all but the columns,
 * and everything when it fails. */
size_t prv_circuit_bytes(const struct prv_aggregation *a, uint32_t circuit);

/* The circuit's fixed columns, in `arena`.  TD_E_NOMEM; TD_E_RANGE: there is no such circuit;
 * TD_E_LIMIT: it has more rows than its layer's shape. */
TD_MUST_CHECK enum td_error prv_circuit_fixed(struct prv_table out[CIRCUIT_TABLES],
                                              const struct prv_aggregation *a, uint32_t circuit,
                                              struct td_arena *arena);

/* prv_circuit_fixed and prv_program_init, both in job->arena, and the comparison with
 * a->keys[circuit].  Their errors; TD_E_CORRUPT: the root is another, so keys.c is out of date. */
TD_MUST_CHECK enum td_error prv_circuit_commit(struct prv_program *out,
                                               const struct prv_aggregation *a, uint32_t circuit,
                                               const struct prv_job *job);

/* ---- traces
 *
 * Each function verifies its children natively first, so its caller need not.  Errors:
 *
 *     TD_E_SIGNATURE  child `bad_child` is no valid proof of what is claimed for it
 *     TD_E_RANGE      the claims do not fit together, whatever the proofs
 *     TD_E_NOMEM, TD_E_LIMIT  as for prv_circuit_fixed
 *
 * arena  prv_circuit_bytes; holds out->main afterwards
 * pool   or NULL
 * flags  0, or a sum of these */

/* Leaves the S-box columns of the hash table unwritten, for a GPU to fill. */
#define PRV_TRACE_NO_CUBES 1u
/* A leaf's child is not verified: only for a proof that this process has just verified itself. */
#define PRV_TRACE_VERIFIED 2u

struct prv_circuit_trace {
    struct prv_table main[CIRCUIT_TABLES];
    struct td_p2_digest publics;
    uint32_t rows[CIRCUIT_TABLES]; /* used */
    const char *why;               /* after an error: static text for people */
    uint32_t bad_child;            /* after TD_E_SIGNATURE: from 0 */
};

/* A leaf's or a join's proof, and what it is said to prove.  Its header names its circuit. */
struct prv_span_proof {
    struct prv_span span;
    struct td_bytes proof;
};

/* shape  the segment's, in the catalogue: the leaf's number
 * key    the segment's */
TD_MUST_CHECK enum td_error prv_leaf_trace(struct prv_circuit_trace *out,
                                           const struct prv_aggregation *a, uint32_t shape,
                                           const struct prv_key *key, const struct prv_leaf *leaf,
                                           struct td_bytes proof, struct td_arena *arena,
                                           struct td_pool *pool, uint32_t flags);

/* children  2 .. PRV_JOIN_CHILDREN, in order */
TD_MUST_CHECK enum td_error prv_join_trace(struct prv_circuit_trace *out,
                                           const struct prv_aggregation *a,
                                           const struct prv_span_proof *children, uint32_t count,
                                           struct td_arena *arena, struct td_pool *pool,
                                           uint32_t flags);

/* proof  a leaf's or a join's, of prv_span_of_statement */
TD_MUST_CHECK enum td_error prv_last_trace(struct prv_circuit_trace *out,
                                           const struct prv_aggregation *a,
                                           const struct exec_statement *statement,
                                           struct td_bytes proof, struct td_arena *arena,
                                           struct td_pool *pool, uint32_t flags);

/* digest  exec_statement_digest, which `proof`, that of last, has for public values */
TD_MUST_CHECK enum td_error prv_final_circuit_trace(struct prv_circuit_trace *out,
                                                    const struct prv_aggregation *a,
                                                    const struct td_p2_digest *digest,
                                                    struct td_bytes proof, struct td_arena *arena,
                                                    struct td_pool *pool, uint32_t flags);
