/* Shared by the parts of executor/call. */
#pragma once

#include "executor/call.h"

/* The gas that `balance` buys beside tx's value.  UINT64_MAX without a price, and where it does not
 * cover the value: the run itself says so. */
uint64_t exec_call_affordable(const struct exec_tx *tx, const struct exec_u256 *balance);
