/* Shared by the parts of executor/call. */
#pragma once

#include "executor/call.h"

/* The gas that `balance` buys beside tx's value.  UINT64_MAX without a price, and where it does not
 * cover the value: the run itself says so. */
uint64_t exec_call_affordable(const struct exec_tx *tx, const struct exec_u256 *balance);
/* Returns the most gas of a metered run that asks for `asked`, where 0 is no request. */
uint64_t exec_call_gas_max(const struct exec_call_at *at, uint64_t asked);
