/* The memory in which threads make traces for a GPU.  A mapping is kept from proof to proof, so
 * that its pages are neither zeroed nor registered with the driver again.
 *
 * 1. A process has no more mappings than it has had threads in a proof at once.
 * 2. A mapping that is taken holds whatever its last user left there.
 * 3. Any thread may call these functions. */
#pragma once

#include "prover/cuda/gpu.h"

/* Take a mapping that was kept for this device; an arena of capacity 0 when there is none. */
struct td_arena node_mapping_take(const struct gpu *gpu);

/* Keep a mapping from which no upload is under way; *mapping is no longer the caller's. */
void node_mapping_keep(struct gpu *gpu, struct td_arena *mapping);

/* As td_mem_arena_free, for any mapping that the device may have read in place.  gpu may be NULL.
 */
void node_mapping_free(struct gpu *gpu, struct td_arena *mapping);

/* Give all kept mappings back to the system; their devices must still exist. */
void node_mappings_rest(void);
