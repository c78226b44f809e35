#include "base/host/poseidon2_vector.h"

#include "base/core/assert.h"
#include "base/host/poseidon2_vector_internal.h"

/* Below this many a vector run costs more than it saves. */
#define VECTOR_MIN 3u

const struct td_p2_factors td_p2_factors = {
    .low = {127u << 24, 127u << 23, 127u << 22, 127u << 21, 127u << 20, 127u << 19, 127u << 18,
            127u << 17, 127u << 16, 127u << 15, 127u << 14, 127u << 13, 127u << 12, 127u << 11,
            127u << 10, 127u << 9,  127u << 8,  127u << 7,  127u << 6,  127u << 5,  127u << 4,
            127u << 3,  127u << 2,  127u << 1,  127u},
    .p = TD_KB_P,
};

bool td_p2_path_usable(enum td_p2_path path)
{
#if defined(__x86_64__)
    if (path == TD_P2_AVX2)
        return __builtin_cpu_supports("avx2") != 0;
    if (path == TD_P2_AVX512)
        return __builtin_cpu_supports("avx512bw") != 0;
#endif
    return path == TD_P2_PLAIN;
}

const char *td_p2_path_name(enum td_p2_path path)
{
    static const char *const NAMES[TD_P2_PATH_COUNT] = {"plain", "avx2", "avx512"};
    return path < TD_P2_PATH_COUNT ? NAMES[path] : "unknown";
}

enum td_p2_path td_p2_path_best(size_t count)
{
    if (count >= VECTOR_MIN && td_p2_path_usable(TD_P2_AVX512))
        return TD_P2_AVX512;
    return count >= VECTOR_MIN && td_p2_path_usable(TD_P2_AVX2) ? TD_P2_AVX2 : TD_P2_PLAIN;
}

/* ---- one after the other */

static void permute_plain(struct td_kb (*states)[TD_P2_WIDTH], size_t count)
{
    for (size_t k = 0; k < count; k++)
        td_poseidon2_24(states[k]);
}

static void put_digest(uint32_t *out, const struct td_p2_digest *digest)
{
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        out[i] = digest->e[i].v;
}

static void hash_rows_plain(uint32_t *out, enum td_p2_tag tag, const struct td_rows *rows,
                            size_t count)
{
    for (size_t k = 0; k < count; k++) {
        struct td_p2_sponge sponge;
        struct td_p2_digest digest;
        td_p2_sponge_init(&sponge, tag, rows->width);
        for (uint32_t i = 0; i < rows->width; i++) {
            struct td_kb word = {rows->at[i * rows->word_step + k * rows->row_step]};
            td_p2_sponge_update(&sponge, &word, 1);
        }
        td_p2_sponge_final(&sponge, &digest);
        put_digest(out + k * TD_P2_DIGEST, &digest);
    }
}

static void hash_nodes_plain(uint32_t *out, enum td_p2_tag tag, const uint32_t *left,
                             const uint32_t *right, size_t step, size_t count)
{
    for (size_t k = 0; k < count; k++, left += step, right += step) {
        struct td_p2_digest l, r;
        for (unsigned i = 0; i < TD_P2_DIGEST; i++) {
            l.e[i].v = left[i];
            r.e[i].v = right[i];
        }
        td_p2_node(&l, tag, &l, &r);
        put_digest(out + k * TD_P2_DIGEST, &l);
    }
}

static void permute_counting_plain(uint32_t *out, const struct td_kb state[TD_P2_WIDTH],
                                   uint32_t first, size_t count)
{
    for (size_t k = 0; k < count; k++) {
        struct td_kb s[TD_P2_WIDTH];
        memcpy(s, state, sizeof s);
        s[0].v = first + (uint32_t)k;
        td_poseidon2_24(s);
        out[k] = s[0].v;
    }
}

static void absorb_slice_plain(uint32_t *states, const struct td_p2_slice *slice, size_t first)
{
    struct td_kb s[TD_P2_SLICE_ROWS][TD_P2_WIDTH];
    for (size_t i = 0; i < (size_t)TD_P2_DIGEST * TD_P2_SLICE_ROWS; i++)
        s[i % TD_P2_SLICE_ROWS][TD_P2_RATE + i / TD_P2_SLICE_ROWS].v = states[i];
    for (uint32_t column = 0; column < slice->width; column++) {
        for (size_t k = 0; k < TD_P2_SLICE_ROWS; k++)
            s[k][column % TD_P2_RATE].v = slice->columns[column][first + k];
        if (column % TD_P2_RATE == TD_P2_RATE - 1)
            permute_plain(s, TD_P2_SLICE_ROWS);
    }
    for (size_t i = 0; i < (size_t)TD_P2_DIGEST * TD_P2_SLICE_ROWS; i++)
        states[i] = slice->last ? s[i / TD_P2_DIGEST][i % TD_P2_DIGEST].v
                                : s[i % TD_P2_SLICE_ROWS][TD_P2_RATE + i / TD_P2_SLICE_ROWS].v;
}

/* ---- by path */

static const struct td_p2_path_calls *calls_of(enum td_p2_path path)
{
    static const struct td_p2_path_calls PLAIN = {permute_plain, hash_rows_plain, hash_nodes_plain,
                                                  permute_counting_plain, absorb_slice_plain};
    TD_ASSERT(td_p2_path_usable(path));
#if defined(__x86_64__)
    if (path == TD_P2_AVX512)
        return &td_p2_avx512;
    if (path == TD_P2_AVX2)
        return &td_p2_avx2;
#endif
    return &PLAIN;
}

void td_p2_permute_many_by(enum td_p2_path path, struct td_kb (*states)[TD_P2_WIDTH], size_t count)
{
    calls_of(path)->permute(states, count);
}

void td_p2_permute_many(struct td_kb (*states)[TD_P2_WIDTH], size_t count)
{
    td_p2_permute_many_by(td_p2_path_best(count), states, count);
}

void td_p2_hash_rows(enum td_p2_path path, uint32_t *out, enum td_p2_tag tag,
                     const struct td_rows *rows, size_t count)
{
    TD_ASSERT(rows->width < TD_KB_P);
    calls_of(path)->hash_rows(out, tag, rows, count);
}

void td_p2_absorb_slice(enum td_p2_path path, uint32_t *states, const struct td_p2_slice *slice,
                        size_t first)
{
    _Static_assert(TD_P2_WIDTH - TD_P2_RATE == TD_P2_DIGEST, "a capacity fits a digest's place");
    TD_ASSERT(slice->width > 0 && slice->width % TD_P2_RATE == 0);
    calls_of(path)->absorb_slice(states, slice, first);
}

void td_p2_hash_nodes(enum td_p2_path path, uint32_t *out, enum td_p2_tag tag, const uint32_t *left,
                      const uint32_t *right, size_t step, size_t count)
{
    calls_of(path)->hash_nodes(out, tag, left, right, step, count);
}

void td_p2_permute_counting(enum td_p2_path path, uint32_t *out,
                            const struct td_kb state[TD_P2_WIDTH], uint32_t first, size_t count)
{
    TD_ASSERT(count < TD_KB_P && first < TD_KB_P - count);
    calls_of(path)->permute_counting(out, state, first, count);
}
