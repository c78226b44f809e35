/* The paths of poseidon2_vector.c, each in a file that is compiled for its instructions. */
#pragma once

#include "base/host/poseidon2_vector.h"

struct td_p2_path_calls {
    void (*permute)(struct td_kb (*states)[TD_P2_WIDTH], size_t count);
    void (*hash_rows)(uint32_t *out, enum td_p2_tag tag, const struct td_rows *rows, size_t count);
    void (*hash_nodes)(uint32_t *out, enum td_p2_tag tag, const uint32_t *left,
                       const uint32_t *right, size_t step, size_t count);
    void (*permute_counting)(uint32_t *out, const struct td_kb state[TD_P2_WIDTH], uint32_t first,
                             size_t count);
    void (*absorb_slice)(uint32_t *states, const struct td_p2_slice *slice, size_t first);
};

#if defined(__x86_64__)
extern const struct td_p2_path_calls td_p2_avx2, td_p2_avx512;
#endif

/* For products that a compiler which sees the factor would turn into more instructions: shifts and
 * additions.  Read-only; in another file so that it does not see them. */
extern const struct td_p2_factors {
    uint32_t low[25]; /* [k] = (p - 1) / 2^k = 127 * 2^(24 - k) */
    uint32_t p;
} td_p2_factors;
