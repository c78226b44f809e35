/* Filling a table in tiles of rows.  The columns of a table lie a power of two apart, so the cells
 * of one row would drive each other out of the caches; those of a tile do not.  [prover] */
#pragma once

#include <stdint.h>

#include "base/core/assert.h"
#include "base/host/pool.h"

#define PRV_TILE_ROWS 128u
#define PRV_TILE_COLUMNS_MAX 512u /* mulmod 384 has 469; keccak uses no tiles */

/* Fill rows first .. first + count into `tile`, whose columns lie `stride` apart and are zero. */
typedef void prv_tile_fill(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                           uint32_t count);

/* The first `rows` rows of `width` columns, `stride` apart; the other rows stay as they are. */
void prv_fill_tiles(uint32_t *cells, size_t stride, uint32_t width, uint32_t rows,
                    prv_tile_fill *fill, const void *self, struct td_pool *pool);
