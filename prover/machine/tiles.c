#include "prover/machine/tiles.h"

#include <string.h>

#include "base/host/mem.h"

#define TILE_STRIDE ((size_t)PRV_TILE_ROWS + 16u) /* an odd number of cache lines */
#define TASK_ROWS (16u * PRV_TILE_ROWS)           /* filled at once by a thread */

struct filling {
    uint32_t *cells;
    size_t stride;
    uint32_t width, rows;
    prv_tile_fill *fill;
    const void *self;
};

static void fill_task(void *ctx, size_t task)
{
    const struct filling *f = ctx;
    _Alignas(64) uint32_t tile[PRV_TILE_COLUMNS_MAX * TILE_STRIDE];
    uint32_t first = (uint32_t)task * TASK_ROWS;
    uint32_t end = f->rows - first < TASK_ROWS ? f->rows : first + TASK_ROWS;

    for (; first < end; first += PRV_TILE_ROWS) {
        uint32_t count = end - first < PRV_TILE_ROWS ? end - first : PRV_TILE_ROWS;
        memset(tile, 0, f->width * TILE_STRIDE * sizeof *tile);
        f->fill(f->self, tile, TILE_STRIDE, first, count);
        for (uint32_t c = 0; c < f->width; c++)
            td_mem_stream(f->cells + c * f->stride + first, tile + c * TILE_STRIDE,
                          count * sizeof *tile);
    }
    td_mem_stream_end();
}

void prv_fill_tiles(uint32_t *cells, size_t stride, uint32_t width, uint32_t rows,
                    prv_tile_fill *fill, const void *self, struct td_pool *pool)
{
    struct filling f = {cells, stride, width, rows, fill, self};
    TD_ASSERT(width <= PRV_TILE_COLUMNS_MAX);
    td_pool_run(pool, fill_task, &f, (rows + TASK_ROWS - 1) / TASK_ROWS);
}
