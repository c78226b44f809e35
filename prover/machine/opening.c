/* From a segment's lines and kept nodes to the rows of the tree and its roots.  A level's node rows
 * are made first and then hashed together, on the vector units. */
#include "base/host/poseidon2_vector.h"
#include "prover/machine/memory.h"

#define ALIGNMENT_BYTES 256u /* of four arrays */

/* An opened node of the level at hand. */
struct open {
    uint32_t index;
    uint32_t value[SIDE_COUNT]; /* places in `values`; the same one where nothing below changes */
};

struct climb {
    struct prv_opening *out;
    const struct td_p2_digest *kept;
    struct open *open; /* [count], ascending */
    uint32_t count;
    struct td_p2_digest *values; /* two for each line at most */
};

size_t prv_opening_bytes(uint32_t line_count, uint32_t ancestors)
{
    return line_count * (sizeof(struct open) + SIDE_COUNT * sizeof(struct td_p2_digest)) +
           ((size_t)ancestors + 2) * sizeof(struct prv_kept_row) +
           ancestors * (SIDE_COUNT * sizeof(struct prv_node_row)) + ALIGNMENT_BYTES;
}

static void open_lines(struct climb *c, const struct prv_line_row *lines)
{
    for (uint32_t i = 0; i < c->count; i++) {
        const struct prv_line_row *line = &lines[i];
        bool changes = memcmp(line->first, line->final, sizeof line->first) != 0;
        c->open[i] = (struct open){PRV_TREE_LINES + line->number, {2 * i, 2 * i + changes}};
        prv_line_value(&c->values[c->open[i].value[SIDE_OLD]], line->first,
                       prv_line_space(line->number));
        prv_line_value(&c->values[2 * i + 1], line->final, prv_line_space(line->number));
    }
}

/* The children, by side, of the parent of open[*at], which moves past them.  True when one of them
 * changes. */
static bool take_children(struct climb *c, uint32_t *at,
                          struct td_p2_digest children[SIDE_COUNT][2])
{
    uint32_t left = c->open[*at].index & ~UINT32_C(1);
    bool changes = false;

    for (uint32_t k = 0; k < 2; k++) {
        if (*at < c->count && c->open[*at].index == left + k) {
            const uint32_t *value = c->open[(*at)++].value;
            children[SIDE_OLD][k] = c->values[value[SIDE_OLD]];
            children[SIDE_NEW][k] = c->values[value[SIDE_NEW]];
            changes |= value[SIDE_OLD] != value[SIDE_NEW];
        } else {
            const struct td_p2_digest *value = &c->kept[c->out->kept_count];
            c->out->kept[c->out->kept_count++] = (struct prv_kept_row){left + k, *value};
            children[SIDE_OLD][k] = children[SIDE_NEW][k] = *value;
        }
    }
    return changes;
}

static void climb_level(struct climb *c)
{
    struct prv_node_row *rows = c->out->nodes + c->out->node_count;
    uint32_t parents = 0, count = 0;

    for (uint32_t at = 0; at < c->count;) {
        struct td_p2_digest children[SIDE_COUNT][2];
        uint32_t index = c->open[at].index / 2;
        bool changes = take_children(c, &at, children);
        c->open[parents++] = (struct open){index, {count, count + changes}};
        for (uint32_t side = SIDE_OLD; side <= (changes ? SIDE_NEW : SIDE_OLD); side++)
            rows[count++] =
                (struct prv_node_row){index,
                                      changes ? 1u << side : 1u << SIDE_OLD | 1u << SIDE_NEW,
                                      {children[side][0], children[side][1]}};
    }
    const uint32_t *left = (const uint32_t *)(const void *)rows->children;
    td_p2_hash_nodes(td_p2_path_best(count), (uint32_t *)(void *)c->values, TD_P2_MEMORY_NODE, left,
                     left + TD_P2_DIGEST, sizeof *rows / sizeof *left, count);
    c->count = parents;
    c->out->node_count += count;
}

void prv_opening_init(struct prv_opening *out, const struct prv_line_row *lines,
                      uint32_t line_count, const struct td_p2_digest *kept, uint32_t ancestors,
                      struct td_arena *arena)
{
    struct climb c = {.out = out, .kept = kept, .count = line_count};
    struct td_p2_digest roots[SIDE_COUNT][2];
    uint32_t at = 0;

    *out = (struct prv_opening){.kept_count = 0};
    out->kept =
        td_arena_get(arena, prv_tree_kept_count(ancestors, line_count) * sizeof *out->kept, 64);
    out->nodes = td_arena_get(arena, ancestors * (SIDE_COUNT * sizeof *out->nodes), 64);
    c.open = td_arena_get(arena, line_count * sizeof *c.open, 64);
    c.values = td_arena_get(arena, line_count * (SIDE_COUNT * sizeof *c.values), 64);
    TD_ASSERT(out->kept != NULL && out->nodes != NULL && c.open != NULL && c.values != NULL);

    open_lines(&c, lines);
    for (uint32_t level = 0; level < PRV_TREE_LEVELS; level++)
        climb_level(&c);
    take_children(&c, &at, roots);
    for (uint32_t side = SIDE_OLD; side < SIDE_COUNT; side++) {
        out->low[side] = roots[side][0];
        out->input[side] = roots[side][1];
    }
}
