/* The rows of the memory tree's tables; C and CUDA at once (step.h). */
#pragma once

#include "prover/machine/memory.h"

PRV_ROW_FN void put_tree_limbs(uint32_t *cells, size_t stride, uint32_t column, uint32_t value)
{
    put_cell(cells, stride, column, value & ((1u << TREE_LIMB_BITS) - 1));
    put_cell(cells, stride, column + 1, value >> TREE_LIMB_BITS);
}

PRV_ROW_FN void prv_line_fill(uint32_t *cells, size_t stride, const struct prv_line_row *row)
{
    put_cell(cells, stride, LINE_ON, 1);
    put_cell(cells, stride, LINE_SPACE,
             row->number < PRV_REGISTER_LINES ? SPACE_REGISTERS : SPACE_MEMORY);
    put_tree_limbs(cells, stride, LINE_NUMBER, row->number);
    for (uint32_t k = 0; k < PRV_LINE_WORDS; k++) {
        put_word(cells, stride, LINE_FIRST + 2 * k, row->first[k]);
        put_word(cells, stride, LINE_FINAL + 2 * k, row->final[k]);
        put_cell(cells, stride, LINE_LAST + k, row->last[k]);
    }
}

PRV_ROW_FN void prv_kept_fill(uint32_t *cells, size_t stride, const struct prv_kept_row *row)
{
    put_cell(cells, stride, KEPT_ON, 1);
    put_cell(cells, stride, KEPT_INDEX, row->index);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        put_cell(cells, stride, KEPT_VALUE + i, row->value.e[i].v);
}

/* All but the S-boxes; s becomes what the row's permutation is given. */
PRV_ROW_FN void prv_node_fill_inputs(uint32_t *cells, size_t stride, const struct prv_node_row *row,
                                     uint32_t s[TD_P2_WIDTH])
{
    put_cell(cells, stride, NODE_SIDE + SIDE_OLD, row->sides >> SIDE_OLD & 1);
    put_cell(cells, stride, NODE_SIDE + SIDE_NEW, row->sides >> SIDE_NEW & 1);
    put_cell(cells, stride, NODE_ON, 1);
    put_tree_limbs(cells, stride, NODE_INDEX, row->index);
    put_cell(cells, stride, NODE_INVERSE, row_inverse(row_mul(row->index, row_sub(row->index, 1))));
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < 2 * TD_P2_DIGEST; i++) {
        s[i] = row->children[i / TD_P2_DIGEST].e[i % TD_P2_DIGEST].v;
        put_cell(cells, stride, NODE_CHILD + i, s[i]);
    }
    PRV_ROW_UNROLLED
    for (uint32_t i = 2 * TD_P2_DIGEST; i < TD_P2_WIDTH; i++)
        s[i] = i == 2 * TD_P2_DIGEST ? TD_P2_MEMORY_NODE : 0;
}
