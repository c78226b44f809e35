/* permutation_lanes.c, once for each instruction set. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define FULL_HALF 4u /* full rounds before the partial ones, and after */

/* As prv_p2_cubes_many, for as many rows as fill whole vectors; returns their number. */
uint32_t prv_p2_cubes_plain(uint32_t *to, size_t stride, const uint32_t *inputs, uint32_t count);
uint32_t prv_p2_cubes_avx2(uint32_t *to, size_t stride, const uint32_t *inputs, uint32_t count);
uint32_t prv_p2_cubes_avx512(uint32_t *to, size_t stride, const uint32_t *inputs, uint32_t count);
