#include "prover/segment/run_tree.h"

#include "base/host/mem.h"

#define BLOCK_LEVELS 4u
#define BLOCK_LINES (1u << BLOCK_LEVELS)
#define BLOCK_BYTES ((size_t)BLOCK_LINES * PRV_LINE_BYTES)
#define BLOCKS (PRV_TREE_LINES / BLOCK_LINES) /* also the index of block 0 */
#define BATCH_BLOCKS 32u                      /* hashed at once: every level fills the lanes */
#define BATCH_LINES ((size_t)BATCH_BLOCKS * BLOCK_LINES)

_Static_assert(RV32_RAM_BASE % BLOCK_BYTES == 0 && RV32_IMAGE_BASE % BLOCK_BYTES == 0, "blocks");
_Static_assert(PRV_REGISTER_LINES <= BLOCK_LINES, "the registers are in block 0");

enum prv_space prv_line_read(uint32_t words[PRV_LINE_WORDS], const struct rv32_machine *m,
                             uint32_t number)
{
    uint32_t address = number * PRV_LINE_BYTES, bytes = PRV_LINE_BYTES;
    const uint8_t *at = NULL;

    memset(words, 0, PRV_LINE_BYTES);
    if (number < PRV_REGISTER_LINES) {
        size_t left = sizeof m->x - address;
        memcpy(words, m->x + address / 4, left < bytes ? left : bytes);
        return SPACE_REGISTERS;
    }
    while (bytes > 0 && (at = rv32_memory_at(m, address, bytes, false)) == NULL)
        bytes -= 4;
    if (at == NULL)
        return SPACE_UNMAPPED;
    memcpy(words, at, bytes);
    return SPACE_MEMORY;
}

/* Levels between a node and the lines. */
static uint32_t height_of(uint32_t index)
{
    return (uint32_t)(__builtin_clz(index) - __builtin_clz(PRV_TREE_LINES));
}

/* Of a block or above.  A subtree with both RAM and other addresses starts at address 0, so it is
 * stored with the registers. */
static const struct td_p2_digest *node_at(const struct prv_run_tree *t, uint32_t index)
{
    static const struct td_p2_digest NONE;
    if (memcmp(&t->nodes[index], &NONE, sizeof NONE) != 0)
        return &t->nodes[index];
    uint32_t height = height_of(index);
    uint32_t address = ((index << height) - PRV_TREE_LINES) * PRV_LINE_BYTES;
    return address - RV32_RAM_BASE < RV32_RAM_BYTES_MAX ? &t->zero[height] : &t->unmapped[height];
}

struct td_p2_digest prv_run_tree_root(const struct prv_run_tree *t, uint32_t root)
{
    return *node_at(t, root);
}

/* The kept nodes within blocks, taken as the blocks go by. */
struct keeping {
    struct td_p2_digest *values;
    const uint32_t *indices;
    uint32_t next[BLOCK_LEVELS], end[BLOCK_LEVELS]; /* by height */
};

/* t->block holds the nodes of one height in blocks[0 .. count). */
static void keep_level(const struct prv_run_tree *t, struct keeping *k, uint32_t height,
                       const uint32_t *blocks, uint32_t count)
{
    uint32_t below = BLOCK_LEVELS - height, *next = &k->next[height];
    for (uint32_t b = 0; b < count; b++) {
        for (; *next < k->end[height] && k->indices[*next] >> below == blocks[b]; ++*next)
            k->values[*next] = t->block[(b << below) + k->indices[*next] % (1u << below)];
    }
}

static void hash_blocks(struct prv_run_tree *t, struct keeping *k, const uint32_t *blocks,
                        uint32_t count)
{
    for (uint32_t i = 0; i < count * BLOCK_LINES; i++) {
        uint32_t words[PRV_LINE_WORDS];
        uint32_t number = (blocks[i / BLOCK_LINES] - BLOCKS) * BLOCK_LINES + i % BLOCK_LINES;
        enum prv_space space = prv_line_read(words, t->m, number);
        prv_line_value(&t->block[i], words, space);
    }
    for (uint32_t height = 0; height < BLOCK_LEVELS; height++) {
        keep_level(t, k, height, blocks, count);
        prv_tree_hash_many(t->block, t->block, count << (BLOCK_LEVELS - height - 1));
    }
    for (uint32_t b = 0; b < count; b++)
        t->nodes[blocks[b]] = t->block[b];
}

static void hash_nodes(struct prv_run_tree *t, const uint32_t *indices, uint32_t count)
{
    for (uint32_t i = 0; i < 2 * count; i++)
        t->block[i] = *node_at(t, 2 * indices[i / 2] + i % 2);
    prv_tree_hash_many(t->block, t->block, count);
    for (uint32_t i = 0; i < count; i++)
        t->nodes[indices[i]] = t->block[i];
}

static uint32_t at_most(uint32_t count, uint32_t max)
{
    return count < max ? count : max;
}

/* Append to an ascending list, each index once. */
static uint32_t append(uint32_t *indices, uint32_t count, uint32_t index)
{
    if (count == 0 || indices[count - 1] != index)
        indices[count++] = index;
    return count;
}

/* The blocks in t->indices[0 .. count), and everything above them. */
static void rehash(struct prv_run_tree *t, struct keeping *k, uint32_t count)
{
    for (uint32_t i = 0; i < count; i += BATCH_BLOCKS)
        hash_blocks(t, k, t->indices + i, at_most(count - i, BATCH_BLOCKS));
    for (uint32_t height = BLOCK_LEVELS; height < PRV_TREE_LEVELS; height++) {
        uint32_t parents = 0;
        for (uint32_t i = 0; i < count; i++)
            parents = append(t->indices, parents, t->indices[i] / 2);
        count = parents;
        for (uint32_t i = 0; i < count; i += BATCH_LINES / 2)
            hash_nodes(t, t->indices + i, at_most(count - i, BATCH_LINES / 2));
    }
}

/* Whether these lines begin with a whole block that is as it was. It has no kept node either. */
static bool is_still_block(const struct prv_run_tree *t, const struct prv_line *lines,
                           uint32_t count)
{
    if (count < BLOCK_LINES || lines->number % BLOCK_LINES != 0 ||
        lines[BLOCK_LINES - 1].number != lines->number + BLOCK_LINES - 1)
        return false;
    const uint8_t *at = rv32_memory_at(t->m, lines->number * PRV_LINE_BYTES, BLOCK_BYTES, false);
    bool is_still = at != NULL;
    for (size_t i = 0; i < BLOCK_LINES && is_still; i++)
        is_still = memcmp(lines[i].words, at + i * PRV_LINE_BYTES, PRV_LINE_BYTES) == 0;
    return is_still;
}

void prv_run_tree_update(struct prv_run_tree *t, struct td_p2_digest *kept,
                         const uint32_t *kept_indices, uint32_t kept_count,
                         const struct prv_line *lines, uint32_t line_count)
{
    struct keeping k = {.values = kept, .indices = kept_indices};
    uint32_t at = 0, count = 0;

    for (uint32_t height = 0; height < BLOCK_LEVELS; height++) {
        k.next[height] = at;
        while (at < kept_count && height_of(kept_indices[at]) == height)
            at++;
        k.end[height] = at;
    }
    for (; at < kept_count; at++)
        kept[at] = *node_at(t, kept_indices[at]);
    for (uint32_t i = 0; i < line_count;) {
        if (is_still_block(t, lines + i, line_count - i))
            i += BLOCK_LINES;
        else
            count = append(t->indices, count, BLOCKS + lines[i++].number / BLOCK_LINES);
    }
    rehash(t, &k, count);
}

static uint32_t append_range(uint32_t *indices, uint32_t count, uint32_t address, uint32_t bytes)
{
    for (uint32_t offset = 0; offset < bytes; offset += BLOCK_BYTES)
        indices[count++] = BLOCKS + (address + offset) / BLOCK_BYTES;
    return count;
}

enum td_error prv_run_tree_new(struct prv_run_tree *t, const struct rv32_machine *m)
{
    static const uint32_t ZEROS[PRV_LINE_WORDS];
    const size_t node_bytes = (2 * (size_t)BLOCKS + BATCH_LINES) * sizeof *t->nodes;

    TD_ASSERT(m->ram_bytes == RV32_RAM_BYTES_MAX);
    *t = (struct prv_run_tree){.m = m};
    if (td_mem_arena_new(&t->memory, node_bytes + BLOCKS * sizeof *t->indices) != TD_OK)
        return TD_E_NOMEM;
    t->nodes = td_arena_get(&t->memory, node_bytes, 4);
    t->block = t->nodes + (size_t)2 * BLOCKS;
    t->indices = td_arena_get(&t->memory, BLOCKS * sizeof *t->indices, 4);

    prv_line_value(&t->unmapped[0], ZEROS, SPACE_UNMAPPED);
    prv_line_value(&t->zero[0], ZEROS, SPACE_MEMORY);
    for (uint32_t height = 0; height < PRV_TREE_LEVELS; height++) {
        prv_tree_hash(&t->unmapped[height + 1], &t->unmapped[height], &t->unmapped[height]);
        prv_tree_hash(&t->zero[height + 1], &t->zero[height], &t->zero[height]);
    }
    uint32_t count = append_range(t->indices, 0, 0, BLOCK_BYTES);
    count = append_range(t->indices, count, RV32_IMAGE_BASE, m->image_bytes);
    count = append_range(t->indices, count, RV32_INPUT_BASE, m->input_bytes);
    rehash(t, &(struct keeping){0}, count);
    return TD_OK;
}

void prv_run_tree_free(struct prv_run_tree *t)
{
    td_mem_arena_free(&t->memory);
}

enum td_error prv_image_root(struct td_p2_digest *out, const struct rv32_program *program)
{
    struct td_arena memory;
    struct rv32_machine m;
    struct prv_run_tree t = {0};

    enum td_error err = td_mem_arena_new(&memory, rv32_footprint(program, RV32_RAM_BYTES_MAX));
    if (err == TD_OK)
        err = rv32_init(&m, program, memory.base, RV32_RAM_BYTES_MAX, NULL, 0);
    if (err == TD_OK)
        err = prv_run_tree_new(&t, &m);
    if (err == TD_OK)
        *out = prv_run_tree_root(&t, PRV_TREE_LOW_ROOT);
    prv_run_tree_free(&t);
    td_mem_arena_free(&memory);
    return err;
}
