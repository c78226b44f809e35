#include "node/shards/tree.h"

#include <string.h>

#include "base/core/keccak.h"

uint32_t relay_depth(uint32_t count)
{
    uint32_t depth = 0;
    while (1u << depth < count)
        depth++;
    return depth;
}

void relay_leaf(struct td_hash *out, struct td_bytes shard)
{
    const uint8_t head = 0;
    struct td_keccak k;
    td_keccak_init(&k);
    td_keccak_update(&k, &head, 1);
    td_keccak_update(&k, shard.ptr, shard.len);
    td_keccak_final(&k, out);
}

static void join(struct td_hash *out, const uint8_t *left, const uint8_t *right)
{
    const uint8_t head = 1;
    struct td_keccak k;
    td_keccak_init(&k);
    td_keccak_update(&k, &head, 1);
    td_keccak_update(&k, left, TD_HASH_BYTES);
    td_keccak_update(&k, right, TD_HASH_BYTES);
    td_keccak_final(&k, out);
}

void relay_tree_close(struct relay_tree *t, uint32_t count)
{
    memset(&t->node[t->width + count], 0, (t->width - count) * sizeof t->node[0]);
    for (uint32_t i = t->width - 1u; i > 0; i--)
        join(&t->node[i], t->node[2u * i].b, t->node[2u * i + 1u].b);
}

void relay_tree_branch(const struct relay_tree *t, uint32_t index, uint8_t *out)
{
    for (uint32_t at = t->width + index; at > 1u; at /= 2u, out += TD_HASH_BYTES)
        memcpy(out, t->node[at ^ 1u].b, TD_HASH_BYTES);
}

void relay_branch_root(struct td_hash *out, const struct td_hash *leaf, uint32_t index,
                       struct td_bytes branch)
{
    *out = *leaf;
    for (size_t at = 0; at < branch.len; at += TD_HASH_BYTES, index /= 2u)
        if (index % 2u == 0)
            join(out, out->b, branch.ptr + at);
        else
            join(out, branch.ptr + at, out->b);
}
