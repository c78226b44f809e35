/* The calls of a vector path: words from memory into lanes, through the permutation, and back.  The
 * including file has defined what poseidon2_vector_kernel.h asks for. */
#pragma once

#include "base/host/poseidon2_vector_kernel.h"

#define TILE_ROWS TD_P2_SLICE_ROWS /* messages at a time */

/* ---- between words in memory and vectors; 1 <= count <= TILE_ROWS */

P2_INLINE vec to_mont(vec x)
{
    return times(x, TD_KB_MONT_R2);
}

P2_INLINE vec from_mont(vec x)
{
    return lift(times(x, 1));
}

/* Elements first .. first + rows.width of each state; zero in the lanes beyond. */
P2_APART void load_words(vec (*s)[TD_P2_WIDTH], size_t first, struct td_rows rows, size_t count)
{
    _Alignas(64) uint32_t words[TD_P2_WIDTH][TILE_ROWS];
    for (size_t i = 0; i < rows.width; i++) {
        v_store(words[i] + (count - 1) / LANES * LANES, v_set(0));
        for (size_t k = 0; k < count; k++)
            words[i][k] = rows.at[i * rows.word_step + k * rows.row_step];
    }
    for (size_t i = 0; i < rows.width; i++) {
        for (size_t k = 0; k < count; k += LANES)
            s[k / LANES][first + i] = to_mont(v_load(words[i] + k));
    }
}

/* Elements first .. end of each state. */
P2_INLINE void set_words(vec (*s)[TD_P2_WIDTH], size_t first, size_t end, uint32_t word,
                         size_t count)
{
    const vec x = v_set(td_kb_to_mont((struct td_kb){.v = word}));
    for (size_t i = first; i < end; i++) {
        for (size_t k = 0; k < count; k += LANES)
            s[k / LANES][i] = x;
    }
}

/* The first `width` elements of each state. */
P2_APART void put_words(uint32_t *out, vec (*s)[TD_P2_WIDTH], size_t width, size_t count)
{
    _Alignas(64) uint32_t words[TILE_ROWS];
    for (size_t i = 0; i < width; i++) {
        for (size_t k = 0; k < count; k += LANES)
            v_store(words + k, from_mont(s[k / LANES][i]));
        for (size_t k = 0; k < count; k++)
            out[k * width + i] = words[k];
    }
}

static void permute(vec (*s)[TD_P2_WIDTH], size_t count)
{
    for (size_t round = 0; round < P2_FULL; round++)
        permute_round(s, (count + LANES - 1) / LANES, round);
}

/* ---- rows that lie in columns, a whole tile of them.  Columns a power of two apart drive each
 * other out of the caches, so a few of the next block's are fetched during each round and set aside
 * right after it. */

#define TILE_COLUMNS ((TD_P2_RATE + P2_FULL - 1) / P2_FULL) /* fetched at a time */
#define LINE_WORDS 16u

/* Columns are listed, or else `step` apart. */
struct tile {
    bool listed;
    const uint32_t *const *columns;
    size_t first, step;
    uint32_t width;
};

P2_INLINE const uint32_t *column_at(struct tile t, uint32_t column)
{
    return (t.listed ? t.columns[column] : t.columns[0] + column * t.step) + t.first;
}

P2_INLINE void load_column(vec out[P2_STATES], struct tile t, uint32_t column)
{
    for (size_t k = 0; k < P2_STATES; k++)
        out[k] = column < t.width ? to_mont(v_load(column_at(t, column) + k * LANES)) : v_set(0);
}

P2_INLINE void absorb_tile(vec s[P2_STATES][TD_P2_WIDTH], struct tile t)
{
    vec block[TD_P2_RATE][P2_STATES];
    for (uint32_t i = 0; i < TD_P2_RATE; i++)
        load_column(block[i], t, i);
    for (uint32_t next = TD_P2_RATE; next - TD_P2_RATE < t.width; next += TD_P2_RATE) {
        for (uint32_t i = 0; i < TD_P2_RATE; i++) {
            for (uint32_t k = 0; k < P2_STATES; k++)
                s[k][i] = block[i][k];
        }
        for (uint32_t round = 0; round < P2_FULL; round++) {
            const uint32_t first = round * TILE_COLUMNS;
            const uint32_t end = round + 1 < P2_FULL ? first + TILE_COLUMNS : TD_P2_RATE;
            for (uint32_t i = first; i < end && next + i < t.width; i++) {
                for (uint32_t row = 0; row < TILE_ROWS; row += LINE_WORDS)
                    __builtin_prefetch(column_at(t, next + i) + row);
            }
            permute_round(s, P2_STATES, round);
            for (uint32_t i = first; i < end; i++)
                load_column(block[i], t, next + i);
        }
    }
}

static void absorb_slice(uint32_t *states, const struct td_p2_slice *slice, size_t first)
{
    const size_t vectors = (size_t)TD_P2_DIGEST * P2_STATES;
    vec s[P2_STATES][TD_P2_WIDTH];
    for (size_t i = 0; i < vectors; i++)
        s[i % P2_STATES][TD_P2_RATE + i / P2_STATES] = to_mont(v_load(states + i * LANES));
    absorb_tile(s, (struct tile){true, slice->columns, first, 0, slice->width});
    for (size_t i = 0; i < vectors && !slice->last; i++)
        v_store(states + i * LANES, from_mont(s[i % P2_STATES][TD_P2_RATE + i / P2_STATES]));
    if (slice->last)
        put_words(states, s, TD_P2_DIGEST, TILE_ROWS);
}

/* ---- all the rest */

P2_INLINE size_t tile_rows(size_t left)
{
    return left < TILE_ROWS ? left : TILE_ROWS;
}

static void permute_many(struct td_kb (*states)[TD_P2_WIDTH], size_t count)
{
    vec s[P2_STATES][TD_P2_WIDTH];
    for (size_t k = 0; k < count; k += TILE_ROWS) {
        const size_t n = tile_rows(count - k);
        load_words(s, 0, (struct td_rows){&states[k][0].v, 1, TD_P2_WIDTH, TD_P2_WIDTH}, n);
        permute(s, n);
        put_words(&states[k][0].v, s, TD_P2_WIDTH, n);
    }
}

static void absorb_rows(vec (*s)[TD_P2_WIDTH], struct td_rows rows, size_t count)
{
    for (uint32_t left = rows.width;; left -= TD_P2_RATE, rows.at += TD_P2_RATE * rows.word_step) {
        rows.width = left < TD_P2_RATE ? left : TD_P2_RATE;
        load_words(s, 0, rows, count);
        set_words(s, rows.width, TD_P2_RATE, 0, count);
        permute(s, count);
        if (left <= TD_P2_RATE)
            return;
    }
}

static void hash_rows(uint32_t *out, enum td_p2_tag tag, const struct td_rows *rows, size_t count)
{
    vec s[P2_STATES][TD_P2_WIDTH];
    for (size_t k = 0; k < count; k += TILE_ROWS) {
        const size_t n = tile_rows(count - k);
        struct td_rows these = *rows;
        these.at += k * rows->row_step;
        set_words(s, TD_P2_RATE, TD_P2_RATE + 1, tag, n);
        set_words(s, TD_P2_RATE + 1, TD_P2_RATE + 2, rows->width, n);
        set_words(s, TD_P2_RATE + 2, TD_P2_WIDTH, 0, n);
        if (rows->row_step == 1 && rows->width > 0 && n == TILE_ROWS)
            absorb_tile(s, (struct tile){false, &these.at, 0, rows->word_step, rows->width});
        else
            absorb_rows(s, these, n);
        put_words(out + k * TD_P2_DIGEST, s, TD_P2_DIGEST, n);
    }
}

static void hash_nodes(uint32_t *out, enum td_p2_tag tag, const uint32_t *left,
                       const uint32_t *right, size_t step, size_t count)
{
    const size_t children = 2 * (size_t)TD_P2_DIGEST;
    vec s[P2_STATES][TD_P2_WIDTH];
    for (size_t k = 0; k < count; k += TILE_ROWS) {
        const size_t n = tile_rows(count - k);
        load_words(s, 0, (struct td_rows){left + k * step, 1, step, TD_P2_DIGEST}, n);
        load_words(s, TD_P2_DIGEST, (struct td_rows){right + k * step, 1, step, TD_P2_DIGEST}, n);
        set_words(s, children, children + 1, tag, n);
        set_words(s, children + 1, TD_P2_WIDTH, 0, n);
        permute(s, n);
        put_words(out + k * TD_P2_DIGEST, s, TD_P2_DIGEST, n);
    }
}

static void permute_counting(uint32_t *out, const struct td_kb state[TD_P2_WIDTH], uint32_t first,
                             size_t count)
{
    vec s[P2_STATES][TD_P2_WIDTH];
    for (size_t k = 0; k < count; k += TILE_ROWS) {
        const size_t n = tile_rows(count - k);
        for (size_t i = k; i < k + n; i++)
            out[i] = first + (uint32_t)i;
        load_words(s, 0, (struct td_rows){out + k, 1, 1, 1}, n);
        for (size_t i = 1; i < TD_P2_WIDTH; i++)
            set_words(s, i, i + 1, state[i].v, n);
        permute(s, n);
        put_words(out + k, s, 1, n);
    }
}

#define P2_PATH_CALLS                                                                              \
    {                                                                                              \
        permute_many, hash_rows, hash_nodes, permute_counting, absorb_slice                        \
    }
