/* The EVM side of eth_simulateV1: one state that lives through many blocks and calls.
 *
 *     begin ─▶ per block: fill env, node_simulator_block ─▶ per call: node_simulator_call
 *
 * Nothing is written to the chain.  The state is in the worker's state_arena, a call's results are
 * in its arena. */
#pragma once

#include "node/rpc/blocks/state.h"
#include "node/rpc/evm/failure.h"
#include "node/rpc/evm/precompiles.h"

#define NODE_SIMULATOR_DEPTH 1026u /* frames open at once */

struct node_simulator_transfer;

struct node_simulator {
    bool trace_transfers;
    bool metered; /* gas as a transaction pays it, proving and published bytes included */
    struct exec_block_env env;
    struct node_rpc_precompiles precompiles;
    struct exec_state *state;
    struct node_failure failure; /* of the last call's top frame */
    /* The rest is the simulator's own. */
    struct node_rpc_worker *worker;
    struct node_rpc_state source;
    struct exec_code_cache codes;
    struct exec_block_env run_env;
    struct exec_u256 base_fee_paid;
    enum td_error err;
    uint64_t gas_left;                                            /* of the top frame, at its end */
    struct node_simulator_transfer *newest;                       /* of the call so far */
    struct node_simulator_transfer *before[NODE_SIMULATOR_DEPTH]; /* `newest` when a frame began */
};

struct node_simulator_result {
    enum exec_tx_verdict verdict; /* not OK: nothing ran */
    struct exec_call_result run;  /* its receipt, with the output; a creation's is the code */
    uint64_t gas_peak;            /* gas used before the refund */
    struct node_receipt receipt;  /* type, success and logs */
    struct td_bytes error;        /* the message of a failed call, which the caller fills */
    uint32_t shown_count;
    const struct node_log *shown; /* the logs, and among them transfers if they are traced */
};

/* Start from the state after block `number`.  *s is zeroed but for its first two members, and must
 * stay where it is.  Errors here and below: TD_E_NOSPACE, and those of node/rpc/blocks/state.h. */
TD_MUST_CHECK enum td_error node_simulator_begin(struct node_simulator *s,
                                                 struct node_rpc_worker *w, uint64_t number);
/* Begin the block that s->env and s->precompiles describe. */
TD_MUST_CHECK enum td_error node_simulator_block(struct node_simulator *s,
                                                 const struct td_hash *parent,
                                                 const struct node_rpc_overrides *overrides);
/* Run tx without looking at its nonce or signature.  Its gas limit is at most the node's cap.  With
 * a fee cap of 0 it pays nothing, whatever the base fee. */
TD_MUST_CHECK enum td_error node_simulator_call(struct node_simulator *s,
                                                struct node_simulator_result *out,
                                                const struct exec_tx *tx);
