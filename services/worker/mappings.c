#include "services/worker/mappings.h"

#include "base/host/mem.h"

#define KEPT_MAX 32u /* the most that prover.in_flight allows */

struct kept {
    struct gpu *gpu;
    struct td_arena mapping;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the next two */
static struct kept kept[KEPT_MAX];
static uint32_t kept_count;

/* The latest of this device, or with NULL of any; zeros when there is none. */
static struct kept take(const struct gpu *gpu)
{
    struct kept found = {0};
    pthread_mutex_lock(&lock);
    for (uint32_t i = kept_count; i-- > 0 && found.gpu == NULL;) {
        if (gpu == NULL || kept[i].gpu == gpu) {
            found = kept[i];
            kept[i] = kept[--kept_count];
        }
    }
    pthread_mutex_unlock(&lock);
    return found;
}

struct td_arena node_mapping_take(const struct gpu *gpu)
{
    return take(gpu).mapping;
}

void node_mapping_keep(struct gpu *gpu, struct td_arena *mapping)
{
    pthread_mutex_lock(&lock);
    if (mapping->base != NULL && kept_count < KEPT_MAX) {
        kept[kept_count++] = (struct kept){gpu, *mapping};
        *mapping = (struct td_arena){0};
    }
    pthread_mutex_unlock(&lock);
    node_mapping_free(gpu, mapping);
}

void node_mapping_free(struct gpu *gpu, struct td_arena *mapping)
{
    if (gpu != NULL && mapping->base != NULL)
        gpu_forget(gpu, mapping);
    td_mem_arena_free(mapping);
}

void node_mappings_rest(void)
{
    for (struct kept one = take(NULL); one.gpu != NULL; one = take(NULL))
        node_mapping_free(one.gpu, &one.mapping);
}
