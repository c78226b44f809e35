/* What is wrong with the input that a precompile has refused, in go-ethereum's words. */
#pragma once

#include "base/core/types.h"

/* Returns a static text, which is empty if the precompile of that index refuses no input.  It costs
 * at most the checks of points that the call has paid for. */
const char *node_precompile_failure(uint32_t index, struct td_bytes input);
