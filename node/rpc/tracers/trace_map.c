#include "node/rpc/tracers/trace_map.h"

void *node_trace_map_get(struct node_trace_map *map, struct node_rpc_call *c,
                         const struct exec_u256 *key, size_t bytes, bool *fresh)
{
    struct node_trace_entry **at = &map->first;
    for (uint32_t bit = 0; *at != NULL && !exec_u256_eq(&(*at)->key, key); bit++)
        at = &(*at)->child[key->w[bit / 64u] >> bit % 64u & 1u];
    *fresh = false;
    if (*at != NULL)
        return *at;
    *at = node_trace_alloc(c, bytes);
    if (*at == NULL)
        return NULL;
    (*at)->key = *key;
    if (map->last != NULL)
        map->last->next = *at;
    map->last = *at;
    *fresh = true;
    return *at;
}

void node_trace_put_key(struct node_text *out, const struct exec_u256 *key, size_t bytes)
{
    uint8_t word[32];
    exec_u256_to_be(word, key);
    node_text_item(out);
    node_text_hex(out, word + sizeof word - bytes, bytes);
    node_text_raw(out, ":");
}
