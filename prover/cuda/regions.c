/* Host memory that is registered with the driver.  Registering locks every page, which takes longer
 * than a copy, so a region stays from proof to proof. */
#include <string.h>

#include "prover/cuda/device_internal.h"

static void unregister(const struct gpu *g, const struct gpu_region *region)
{
    if (region->bytes > 0)
        g->port.unregister_host(g->port.self, region->base);
}

void gpu_region_add(struct gpu *g, const void *base, size_t bytes)
{
    struct gpu_region *region = g->regions, *end = g->regions + g->region_count;
    char why[GPU_TEXT_BYTES];

    while (region < end && region->base != base)
        region++;
    if (g->port.register_host == NULL || bytes == 0 || region == g->regions + GPU_REGIONS_MAX)
        return;
    if (region == end)
        g->region_count++;
    else if (region->bytes == 0 || region->bytes >= bytes)
        return;
    else /* an upload must not span two registrations */
        unregister(g, region);
    const bool accepted = g->port.register_host(g->port.self, base, bytes, why);
    *region = (struct gpu_region){base, accepted ? bytes : 0};
    if (!accepted && g->why_copied[0] == '\0')
        memcpy(g->why_copied, why, sizeof why);
}

bool gpu_region_holds(const struct gpu *g, const void *from, size_t bytes)
{
    for (const struct gpu_region *r = g->regions; r < g->regions + g->region_count; r++) {
        const uintptr_t offset = (uintptr_t)from - (uintptr_t)r->base;
        if (offset < r->bytes && bytes <= r->bytes - offset)
            return true;
    }
    return false;
}

void gpu_regions_drop(struct gpu *g, uintptr_t first, uintptr_t end)
{
    for (uint32_t i = g->region_count; i-- > 0;) {
        const uintptr_t base = (uintptr_t)g->regions[i].base;
        if (base < first || base >= end)
            continue;
        unregister(g, &g->regions[i]);
        g->regions[i] = g->regions[--g->region_count];
    }
}

void gpu_forget(struct gpu *g, const struct td_arena *mapping)
{
    pthread_mutex_lock(&g->lock);
    gpu_regions_drop(g, (uintptr_t)mapping->base, (uintptr_t)mapping->base + mapping->cap);
    pthread_mutex_unlock(&g->lock);
}
