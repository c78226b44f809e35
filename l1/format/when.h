/* A time on L1, for people. */
#pragma once

#include <stdint.h>

#define NODE_ERA_WHEN_BYTES 64u

/* "2027-01-04 12:00:00 UTC (in 3 d 4 h)"; both are Unix times in seconds.  Returns `out`. */
const char *node_era_when(char out[NODE_ERA_WHEN_BYTES], uint64_t time, uint64_t now);
