/* Numbers as test tools send them: JSON numbers, decimal strings, and hex with leading zeros. */
#pragma once

#include "node/rpc/dispatch/params.h"

/* The greatest block number, time in seconds and gas limit: JSON has it exactly, and as
 * milliseconds it fits 64 bits. */
#define DEV_NUMBER_MAX ((UINT64_C(1) << 53) - 1u)
#define DEV_GAS_LIMIT_MIN 21000u

/* Reads a whole number below 2^256.  With `negative` NULL it may have no sign.  False: it is none.
 */
bool dev_number(struct exec_u256 *out, bool *negative, const json_t *v);
/* Reads `v`, which stands at `at`, without a sign.  False: answered. */
bool dev_read_u256(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                   struct exec_u256 *out);
/* Reads a number of at most `most`.  False: answered. */
bool dev_read_u64(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v, uint64_t most,
                  uint64_t *out);
/* Reads argument i in the same way.  False: answered. */
bool dev_param_u256(struct node_rpc_call *c, size_t i, struct exec_u256 *out);
/* Reads argument i, of at most DEV_NUMBER_MAX.  False: answered. */
bool dev_param_u64(struct node_rpc_call *c, size_t i, uint64_t *out);
