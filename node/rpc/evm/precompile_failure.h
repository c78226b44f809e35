/* What is wrong with the input that a precompile has refused, in go-ethereum's words. */
#pragma once

#include "base/core/types.h"

/* Returns a static text, which is empty if the precompile of that index refuses no input.  It costs
 * at most the checks of points that the call has paid for. */
const char *node_precompile_failure(uint32_t index, struct td_bytes input);
/* The same for a call with `gas` that the executor has ended as out of gas, under Osaka's rules.
 * The text is empty if go-ethereum calls it so too. */
const char *node_precompile_out_of_gas(uint32_t index, struct td_bytes input, int64_t gas);
