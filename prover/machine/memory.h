/* The three tables of the memory tree (tree.h), and what their rows follow from.  [prover]
 *
 *     verifier ─TREE─▶ node ─TREE─▶ … ─▶ node ─TREE─┬─▶ kept: the same on both sides
 *       roots, old and new                          └─▶ line ─MEM─▶ first words; ◀─MEM─ final ones
 */
#pragma once

#include "prover/machine/calls.h"
#include "prover/machine/permutation.h"

enum prv_side { SIDE_OLD, SIDE_NEW, SIDE_COUNT };

#define TREE_LIMB_BITS 13u /* an index below 2^26 is two such limbs */

enum prv_line_column {
    LINE_ON,
    LINE_SPACE,
    LINE_NUMBER /* two limbs */,
    LINE_FIRST = LINE_NUMBER + 2,
    LINE_FINAL = LINE_FIRST + PRV_LINE_LIMBS,
    LINE_LAST = LINE_FINAL + PRV_LINE_LIMBS /* time of each word's last access */,
    LINE_COLUMNS = LINE_LAST + PRV_LINE_WORDS
};

enum prv_kept_column { KEPT_ON, KEPT_INDEX, KEPT_VALUE, KEPT_COLUMNS = KEPT_VALUE + TD_P2_DIGEST };

enum prv_node_column {
    NODE_SIDE /* old, new: a flag each */,
    NODE_ON = NODE_SIDE + SIDE_COUNT,
    NODE_INDEX /* two limbs */,
    NODE_INVERSE = NODE_INDEX + 2 /* of index (index - 1) */,
    NODE_CHILD /* left, right */,
    NODE_CUBE = NODE_CHILD + 2 * TD_P2_DIGEST,
    NODE_COLUMNS = NODE_CUBE + P2_CUBES
};

void prv_describe_line(struct air *air);
void prv_describe_kept(struct air *air);
void prv_describe_node(struct air *air);

void say_tree(struct air_x multiplicity, enum prv_side side, struct air_x index,
              const struct air_x value[TD_P2_DIGEST]);

/* ---- recording and filling */

struct prv_line_row {
    uint32_t number;
    uint32_t first[PRV_LINE_WORDS], final[PRV_LINE_WORDS], last[PRV_LINE_WORDS];
};

struct prv_kept_row {
    uint32_t index;
    struct td_p2_digest value;
};

struct prv_node_row {
    uint32_t index;
    uint32_t sides; /* bit SIDE_OLD, bit SIDE_NEW: both where nothing below changes */
    struct td_p2_digest children[2];
};

/* As prv_tile_fill (tiles.h), each for an array of its rows. */
void prv_lines_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first,
                    uint32_t count);
void prv_kepts_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first,
                    uint32_t count);
void prv_nodes_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first,
                    uint32_t count);

/* The part of the tree that a segment opens, level by level from the leaves up. */
struct prv_opening {
    struct prv_kept_row *kept;
    struct prv_node_row *nodes;
    uint32_t kept_count, node_count;
    struct td_p2_digest low[SIDE_COUNT], input[SIDE_COUNT]; /* the roots */
};

/* Room that prv_opening_init needs in its arena. */
size_t prv_opening_bytes(uint32_t line_count, uint32_t ancestors);

/* Hash both sides.  lines: at least one, ascending; kept: canonical, as many as these need. */
void prv_opening_init(struct prv_opening *out, const struct prv_line_row *lines,
                      uint32_t line_count, const struct td_p2_digest *kept, uint32_t ancestors,
                      struct td_arena *arena);
