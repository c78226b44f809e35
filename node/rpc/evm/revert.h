/* What a failed run says to people. */
#pragma once

#include "node/rpc/evm/failure.h"
#include "node/rpc/rpc_internal.h"

#define NODE_RPC_PANIC_BYTES 96u
#define NODE_RPC_MET_CLOSED " (a call failed because off-chain storage is closed)"

/* The reason in revert data: Error(string) or Panic(uint256) as Solidity's ABI encodes them.  It
 * may hold any bytes, and points into `data` or `panic`; for anything else its pointer is NULL. */
struct td_bytes node_rpc_revert_reason(char panic[NODE_RPC_PANIC_BYTES], struct td_bytes data);
/* Answer the call with the failure of `run`: 3 with data for a revert, -32000 otherwise.  The text
 * also names rpc.gas_cap where that may be the cause, and a precompile or opcode that the run asked
 * for and the executor lacks. */
void node_rpc_fail_run(struct node_rpc_call *c, const struct exec_call_result *run,
                       const struct node_failure *top);
/* Answer if `run` ran out of gas with less than the `asked` gas (0: none).  The text avoids "out of
 * gas", which indexers record as the contract's own failure. */
void node_rpc_fail_capped(struct node_rpc_call *c, const struct exec_call_result *run,
                          uint64_t asked);
/* The text of node_rpc_fail_run behind `prefix`, in the worker's arena.  Empty: answered. */
struct td_bytes node_rpc_run_text(struct node_rpc_call *c, const char *prefix,
                                  const struct exec_call_result *run,
                                  const struct node_failure *top);
/* Its last part, to be appended; "" where the run lacked nothing. */
const char *node_rpc_missing_text(enum exec_missing missing);

/* Tells whether `v` refuses tx with `gas` only for EIP-7623's floor on the price of its calldata.
 */
bool node_rpc_is_below_floor(enum exec_tx_verdict v, const struct exec_tx *tx, uint64_t gas);
/* Returns the static text of that verdict. */
const char *node_rpc_verdict_text(enum exec_tx_verdict v, const struct exec_tx *tx, uint64_t gas);
