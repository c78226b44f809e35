/* Whether signatures come fast enough for a chain's blocks. */
#pragma once

#include "base/core/types.h"

/* All zero at first. */
struct node_signer_pace {
    uint64_t mean_ms, limit_ms; /* of the last whole series; it is too slow above the limit */
    uint64_t sum_ns;
    uint32_t count;
};

/* Returns whether this signature ends a series that was too slow. */
bool node_signer_pace_note(struct node_signer_pace *p, uint64_t took_ns,
                           uint64_t block_interval_ms);
