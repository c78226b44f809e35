/* A row of sums in the extension; C and CUDA at once (step.h). */
#pragma once

#include "prover/machine/dot.h"

/* Pair `number` of a fold of 2^log values lies at x r, r of order 8. */
PRV_ROW_TABLE struct pair {
    uint8_t log, number, power; /* r = w^power, the number's bits reversed */
} PAIRS[DOT_OUT - DOT_PAIR] = {{1, 0, 0}, {2, 0, 0}, {2, 1, 2}, {3, 0, 0},
                               {3, 1, 2}, {3, 2, 1}, {3, 3, 3}};

/* 1 / r^exponent */
PRV_ROW_FN uint32_t turn_of(const struct pair *p, uint32_t exponent)
{
    return EIGHTH_ROOTS[(8 - p->power * exponent % 8) % 8];
}

PRV_ROW_FN struct prv_ext row_ext_mul(struct prv_ext a, struct prv_ext b)
{
#ifdef __CUDACC__
    struct gpu_ext x, y;
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++) {
        x.c[i] = a.c[i].v;
        y.c[i] = kb_mont(b.c[i].v);
    }
    x = ext_mul(y, x);
    return {{{x.c[0]}, {x.c[1]}, {x.c[2]}, {x.c[3]}, {x.c[4]}}};
#else
    return prv_ext_mul(a, b);
#endif
}

PRV_ROW_FN struct prv_ext ext_of_words(const uint32_t *words)
{
    struct prv_ext e;
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        e.c[i].v = words[i] % TD_KB_P;
    return e;
}

PRV_ROW_FN struct prv_ext after_eight(const struct prv_dot_row *row)
{
    struct prv_ext sum = row->sum;
    PRV_ROW_ROLLED
    for (uint32_t i = DOT_STEP; i-- > 0;) {
        sum = row_ext_mul(sum, row->point);
        sum.c[0].v = row_add(sum.c[0].v, row->words[i] % TD_KB_P);
    }
    return sum;
}

/* v + w + u (v - w) / r */
PRV_ROW_FN struct prv_ext folded_pair(const struct prv_dot_row *row)
{
    struct prv_ext v = ext_of_words(row->words), w = ext_of_words(row->words + PRV_EXT_DEGREE), x;
    uint32_t turn = turn_of(&PAIRS[row->what - DOT_PAIR], 1);
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        x.c[i].v = row_mul(turn, row_sub(v.c[i].v, w.c[i].v));
    x = row_ext_mul(x, row->point);
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        x.c[i].v = row_add(x.c[i].v, row_add(v.c[i].v, w.c[i].v));
    return x;
}

PRV_ROW_FN void put_ext(uint32_t *cells, size_t stride, uint32_t column, struct prv_ext e)
{
    PRV_ROW_UNROLLED
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        put_cell(cells, stride, column + i, e.c[i].v);
}

PRV_ROW_FN void dot_words(uint32_t *cells, size_t stride, const struct prv_dot_row *row)
{
    bool out = row->what == DOT_OUT, doubles = row->what >= DOT_MUL && row->what <= DOT_SUB;
    for (uint32_t i = 0; i < DOT_SLOTS; i++) {
        bool of_b = i >= PRV_EXT_DEGREE;
        put_word(cells, stride, DOT_WORD + 2 * i, row->words[i]);
        if ((row->taken >> i & 1) != 0)
            put_access(cells, stride, DOT_AT + 2 * i,
                       row->ts + (out    ? 3
                                  : of_b ? 2
                                         : 1),
                       row->before[i]);
    }
    for (uint32_t i = 0; i < PRV_EXT_DEGREE && out; i++)
        put_cell(cells, stride, DOT_TOP + i, row->words[i] == TD_KB_P - 1);
    if (row->first) {
        put_word(cells, stride, DOT_TOP, doubles ? row->held : row->address[0]);
        put_word(cells, stride, DOT_TOP + 2, doubles ? row->address[0] : row->held);
        put_cell(cells, stride, DOT_TOP + 4, row->address[1] & UINT16_MAX);
    }
}

/* Fill one row; cells are zero before. */
PRV_ROW_FN void prv_dot_fill(uint32_t *cells, size_t stride, const struct prv_dot_row *row)
{
    struct prv_ext square = row_ext_mul(row->point, row->point);
    struct prv_ext fourth = row_ext_mul(square, square);

    put_cell(cells, stride, row->what, 1);
    put_cell(cells, stride, DOT_FIRST, row->first);
    put_cell(cells, stride, DOT_TS, row->ts);
    put_cell(cells, stride, DOT_ROWS, row->rows);
    put_cell(cells, stride, DOT_COUNT, row->count);
    put_cell(cells, stride, DOT_HELD, row->held);
    put_cell(cells, stride, DOT_ADDRESS, row->address[0]);
    put_cell(cells, stride, DOT_ADDRESS + 1, row->address[1]);
    dot_words(cells, stride, row);
    put_ext(cells, stride, DOT_SUM, row->sum);
    put_ext(cells, stride, DOT_POINT, row->point);
    put_ext(cells, stride, DOT_SQUARE, square);
    put_ext(cells, stride, DOT_FOURTH, fourth);
    put_ext(cells, stride, DOT_SIXTH, row_ext_mul(square, fourth));
    put_ext(cells, stride, DOT_NEXT, after_eight(row));
    if (row->what >= DOT_PAIR && row->what < DOT_OUT)
        put_ext(cells, stride, DOT_FOLDED, folded_pair(row));
}
