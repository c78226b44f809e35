/* The bound on the blocks of a chain that begins at protocol version 1. */
#pragma once

#include "executor/block/costs.h"

/* Version 1: native units that one proof of release 0.1 holds, whatever they were spent on.  A
 * chain whose blocks are to be proven has EXEC_NATIVE_PROVEN_MAX at most: a run is its blocks and
 * 165,000 units for its start and its statement, in that release's guest. */
#define EXEC_NATIVE_PROOF (UINT64_C(5) << 20)
#define EXEC_NATIVE_PROVEN_MAX (EXEC_NATIVE_PROOF - 165000)
