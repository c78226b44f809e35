/* The four circuits of the aggregation, written over witnesses that nobody has checked: whatever a
 * prover may choose is a member here, and a wrong choice gives rows that break constraints.
 * aggregate.h has the checked interface; docs/internals/aggregation.md says what each circuit
 * enforces. [prover]
 *
 * `chain`, `before` and `after` are the nine pack30 limbs of a hash.  The circuits only hash and
 * compare them, so they need no range check: limbs that no hash has give digests that no statement
 * has. */
#pragma once

#include "prover/circuit/aggregate.h"
#include "prover/circuit/circuit.h"

/* What a span and all its parts have in common. */
struct circuit_context {
    struct td_p2_digest whitelist, program, chain;
};

/* A leaf's or a join's proof, and the path from its key to W. */
struct circuit_member {
    struct td_p2_digest fixed_root;
    struct td_kb sides[PRV_WHITELIST_DEPTH]; /* 1: the sibling is the left child */
    struct td_p2_digest siblings[PRV_WHITELIST_DEPTH];
    struct td_bytes proof;
    struct prv_tape tape; /* of that proof; may be empty */
};

struct circuit_leaf {
    struct td_p2_digest whitelist, chain, before, after, image_root, fixed_root;
    struct td_kb first, publics[AIR_PUBLIC_MAX];
    struct td_bytes proof;
    struct prv_tape tape; /* as a member's */
};

struct circuit_join {
    struct circuit_context context;
    struct circuit_slot {
        struct td_kb used;
        struct td_p2_digest from, to;
        struct circuit_member member;
    } slots[PRV_JOIN_CHILDREN];
};

struct circuit_last {
    struct circuit_context context;
    struct td_p2_digest before, after;
    struct circuit_member member;
};

struct circuit_final {
    struct td_p2_digest digest;
    struct td_bytes proof;
};

/* All elements are canonical. */
union circuit_witness {
    struct circuit_leaf leaf;
    struct circuit_join join;
    struct circuit_last last;
    struct circuit_final final;
};

enum prv_layer circuit_layer(uint32_t circuit);

/* The member for a proof of this leaf, or of the join. */
void circuit_member_init(struct circuit_member *out, const struct prv_aggregation *a,
                         uint32_t circuit, struct td_bytes proof);

/* Write the circuit down, and close it.  Errors as for prv_circuit_fixed.
 *
 * witness  NULL: for fixed columns only
 * arena    circuit_bytes of its layer, and CIRCUIT_VERIFY_BYTES; holds *c */
TD_MUST_CHECK enum td_error circuit_build(struct circuit *c, const struct prv_aggregation *a,
                                          uint32_t circuit, const union circuit_witness *witness,
                                          struct td_arena *arena);
