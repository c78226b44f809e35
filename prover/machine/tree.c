#include "prover/machine/tree.h"

#include "base/host/poseidon2_vector.h"

void prv_line_value(struct td_p2_digest *out, const uint32_t words[PRV_LINE_WORDS],
                    enum prv_space space)
{
    for (size_t k = 0; k < PRV_LINE_WORDS; k++) {
        out->e[2 * k].v = words[k] & UINT16_MAX;
        out->e[2 * k + 1].v = words[k] >> 16;
    }
    out->e[PRV_LINE_LIMBS].v = space;
}

void prv_tree_hash(struct td_p2_digest *out, const struct td_p2_digest *left,
                   const struct td_p2_digest *right)
{
    td_p2_node(out, TD_P2_MEMORY_NODE, left, right);
}

void prv_tree_hash_many(struct td_p2_digest *out, const struct td_p2_digest *children, size_t count)
{
    const uint32_t *words = (const uint32_t *)(const void *)children;
    if (count > 0)
        td_p2_hash_nodes(td_p2_path_best(count), (uint32_t *)(void *)out, TD_P2_MEMORY_NODE, words,
                         words + TD_P2_DIGEST, (size_t)2 * TD_P2_DIGEST, count);
}

uint32_t prv_tree_ancestors(const struct prv_line *lines, uint32_t count)
{
    uint32_t ancestors = count > 0 ? PRV_TREE_LEVELS : 0;
    /* A line adds those below the one that it shares with the line before. */
    for (uint32_t i = 1; i < count; i++)
        ancestors += 31 - (uint32_t)__builtin_clz(lines[i].number ^ lines[i - 1].number);
    return ancestors;
}

void prv_tree_kept(uint32_t *out, const struct prv_line *lines, uint32_t count)
{
    if (count == 0) {
        *out++ = PRV_TREE_LOW_ROOT;
        *out = PRV_TREE_INPUT_ROOT;
    }
    for (uint32_t level = 0; level <= PRV_TREE_LEVELS; level++) {
        for (uint32_t i = 0; i < count;) {
            uint32_t first = (PRV_TREE_LINES + lines[i].number) >> level, last = first;
            for (; i < count && (PRV_TREE_LINES + lines[i].number) >> (level + 1) == first / 2; i++)
                last = (PRV_TREE_LINES + lines[i].number) >> level;
            if (first == last)
                *out++ = first ^ 1;
        }
    }
}
