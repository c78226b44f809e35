/* The memory tree, which carries registers and memory from one segment to the next.  [prover]
 *
 *     node 2, the low root: addresses below 2^29        node 3, the input root: up to 2^30
 *     node i has the children 2i and 2i + 1             leaf 2^26 + n is line n
 *
 * 1. Line n is the four words at address 16 n.  Its value is not hashed: eight limbs of 16 bits,
 *    lowest first, then its space.  An unmapped line has limbs of zero.
 * 2. An inner node is td_p2_node of its children under TD_P2_MEMORY_NODE.
 * 3. Register r is the word at address 4r, in SPACE_REGISTERS: lines 0 to 8.  Register 32, which
 *    takes the writes to x0, is state like the others; the three words behind it are zero.
 * 4. A segment opens some lines.  Their ancestors are rows of the table `node`; the other children
 *    of these, and a root without an opened line, are kept: rows of the table `kept`. */
#pragma once

#include <stdbool.h>

#include "base/core/poseidon2.h"

#define PRV_LINE_WORDS 4u
#define PRV_LINE_LIMBS 8u
#define PRV_LINE_BYTES 16u
#define PRV_REGISTER_LINES 9u
#define PRV_TREE_LEVELS 25u                /* of inner nodes above a line, its root included */
#define PRV_TREE_LINES (UINT32_C(1) << 26) /* in all; also the index of line 0 */
#define PRV_TREE_LOW_ROOT 2u
#define PRV_TREE_INPUT_ROOT 3u

enum prv_space { SPACE_REGISTERS, SPACE_MEMORY, SPACE_UNMAPPED };

struct prv_line {
    uint32_t number; /* address / 16 */
    uint32_t words[PRV_LINE_WORDS];
};

/* Of a line that is mapped. */
static inline enum prv_space prv_line_space(uint32_t number)
{
    return number < PRV_REGISTER_LINES ? SPACE_REGISTERS : SPACE_MEMORY;
}

void prv_line_value(struct td_p2_digest *out, const uint32_t words[PRV_LINE_WORDS],
                    enum prv_space space);

/* `out` may be a child. */
void prv_tree_hash(struct td_p2_digest *out, const struct td_p2_digest *left,
                   const struct td_p2_digest *right);

/* out[k] from children[2k] and children[2k + 1], on the vector units.  `out` may be `children`. */
void prv_tree_hash_many(struct td_p2_digest *out, const struct td_p2_digest *children,
                        size_t count);

/* ---- rows; `lines` ascend strictly and are below PRV_TREE_LINES
 *
 *     line   one for each opened line
 *     node   ancestors of the opened lines + ancestors of those whose words change
 *     kept   ancestors of the opened lines + 2 - opened lines
 *
 * Who counts a line that is written as one that changes gets an upper bound. */

/* Inner nodes with at least one of the lines below them. */
uint32_t prv_tree_ancestors(const struct prv_line *lines, uint32_t count);

static inline uint32_t prv_tree_kept_count(uint32_t ancestors, uint32_t lines)
{
    return ancestors + 2 - lines;
}

/* The indices of the kept nodes, in the order that a segment has their values in: level by level
 * from the leaves to the roots, ascending in each.  out: [prv_tree_kept_count]. */
void prv_tree_kept(uint32_t *out, const struct prv_line *lines, uint32_t count);
