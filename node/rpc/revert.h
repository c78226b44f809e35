/* What a failed run says to people. */
#pragma once

#include "node/rpc/rpc_internal.h"

#define NODE_RPC_REASON_BYTES 400u
#define NODE_RPC_RUN_TEXT_BYTES (NODE_RPC_REASON_BYTES + 112u)

/* The reason in revert data: Error(string) or Panic(uint256) as Solidity's ABI encodes them; "" for
 * anything else.  Cut to fit. */
void node_rpc_revert_reason(char out[NODE_RPC_REASON_BYTES], struct td_bytes data);
/* Answer the call with the failure of `run`: 3 with data for a revert, -32000 otherwise.  The text
 * also names a precompile or opcode that the run asked for and the executor lacks. */
void node_rpc_fail_run(struct node_rpc_call *c, const struct exec_call_result *run);
/* The same as a text. */
void node_rpc_run_text(char out[NODE_RPC_RUN_TEXT_BYTES], const struct exec_call_result *run);
/* That part of it, to be appended; "" where the run lacked nothing. */
const char *node_rpc_missing_text(enum exec_missing missing);
