/* The memory tree of a whole run (prover/machine/tree.h), kept beside the emulator's memory.
 * [prover]
 *
 *     stored      nodes from blocks of 16 lines up, unless they are all unmapped or all zero RAM
 *     recomputed  the nodes within a block, from the emulator's memory
 *
 * 1. Stored nodes take 72 bytes for each 256 of memory that the run has touched or was given.
 * 2. A line of which the image or the input has only a part is mapped, with zeros behind. */
#pragma once

#include "base/core/arena.h"
#include "executor/rv32/machine.h"
#include "prover/machine/tree.h"

struct prv_run_tree {
    const struct rv32_machine *m; /* borrowed */
    struct td_arena memory;       /* mapped; backed as it is written */
    struct td_p2_digest *nodes;   /* by index; all zero where none is stored */
    uint32_t *indices;            /* scratch: nodes of one level */
    struct td_p2_digest *block;   /* scratch: the nodes within some blocks */
    /* Subtrees without stored nodes, by height. */
    struct td_p2_digest unmapped[PRV_TREE_LEVELS + 1], zero[PRV_TREE_LEVELS + 1];
};

/* The tree of a machine with RV32_RAM_BYTES_MAX that has not run yet.  TD_E_NOMEM;
 * prv_run_tree_free is allowed in either case. */
TD_MUST_CHECK enum td_error prv_run_tree_new(struct prv_run_tree *t, const struct rv32_machine *m);
void prv_run_tree_free(struct prv_run_tree *t);

/* root: PRV_TREE_LOW_ROOT or PRV_TREE_INPUT_ROOT. */
struct td_p2_digest prv_run_tree_root(const struct prv_run_tree *t, uint32_t root);

/* Take up what the machine has changed, and give the values of the kept nodes.
 *
 * lines         ascending: every line that changed since the last update, and any others, each with
 *               the words that it had then
 * kept_indices  [kept_count], from prv_tree_kept of these lines
 * Cost          15 permutations for each block with a changed line or a kept node, and one for each
 *               node above
 */
void prv_run_tree_update(struct prv_run_tree *t, struct td_p2_digest *kept,
                         const uint32_t *kept_indices, uint32_t kept_count,
                         const struct prv_line *lines, uint32_t line_count);

/* The words of a line as the machine has them, registers included; zeros where it is unmapped. */
enum prv_space prv_line_read(uint32_t words[PRV_LINE_WORDS], const struct rv32_machine *m,
                             uint32_t number);

/* The first low root of every run of the program: zero registers, the image, zero RAM.  TD_E_NOMEM.
 */
TD_MUST_CHECK enum td_error prv_image_root(struct td_p2_digest *out,
                                           const struct rv32_program *program);
