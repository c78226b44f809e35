#include "tests/node/snapshot_bed.h"

#include "base/core/assert.h"
#include "tests/lib/deadline.h"

#define PATIENCE_NS UINT64_C(60000000000)

uint64_t snapshot_bed_make(struct shell_bed *b, uint32_t i, uint64_t height, const char *path)
{
    struct store_chain_reader *r;
    struct store_error why;
    struct node_snapshot_making *m = NULL;
    uint64_t until = shell_bed_now_ns() + deadline_scaled(PATIENCE_NS);
    enum td_error err =
        store_chain_reader_open(&r, b->node[i].database, &b->genesis->genesis_hash, &why);
    TD_ASSERT(err == TD_OK);
    for (err = TD_E_RANGE; err != TD_OK;) {
        TD_ASSERT(shell_bed_now_ns() < until);
        shell_bed_turn(b, 1);
        if (shell_bed_head(b, i) < height)
            continue;
        err = store_chain_read_begin(r);
        TD_ASSERT(err == TD_OK);
        err = node_snapshot_begin(&m, b->genesis, r, path, NULL);
        TD_ASSERT(err == TD_OK || err == TD_E_RANGE || err == TD_E_NOTFOUND);
        store_chain_read_end(r);
    }
    for (err = TD_E_NOTFOUND; err != TD_OK;) {
        TD_ASSERT(shell_bed_now_ns() < until);
        shell_bed_turn(b, 1);
        err = node_snapshot_finish(m, r);
        TD_ASSERT(err == TD_OK || err == TD_E_NOTFOUND);
    }
    height = node_snapshot_making_height(m);
    node_snapshot_making_free(m);
    store_chain_reader_close(r);
    return height;
}
