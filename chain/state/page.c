#include "chain/state/page.h"

#include <string.h>

#include "storage/files.h"

void node_page_blank(struct td_p2_digest nodes[NODE_PAGE_NODES], uint32_t tier)
{
    for (uint32_t step = 0; step < NODE_PAGE_LEVELS; step++)
        for (uint32_t i = 0; i < NODE_PAGE_WIDTH >> step; i++)
            nodes[node_page_place(step, i)] = *exec_tree_empty(tier * NODE_PAGE_LEVELS + step);
}

void node_state_item_encode(uint8_t out[NODE_ITEM_STATE_BYTES], uint64_t height, uint32_t indexed)
{
    struct td_writer w;
    td_writer_init(&w, out, NODE_ITEM_STATE_BYTES);
    td_put_u64(&w, height);
    td_put_u32(&w, indexed);
}

void node_page_root(struct td_p2_digest *out, const uint8_t *row)
{
    struct td_p2_digest top[2];
    memcpy(top, row + NODE_PAGE_HEAD_BYTES - sizeof top, sizeof top);
    (void)node_tree_fold(out, top, 2, NODE_PAGE_LEVELS - 1u);
}

bool node_page_leaves(struct node_leaf *out, struct td_bytes row, uint32_t count)
{
    size_t at = NODE_PAGE_HEAD_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        const size_t used = at < row.len ? node_leaf_read(&out[i], row.ptr + at, row.len - at) : 0;
        if (used == 0)
            return false;
        at += used;
    }
    return at == row.len;
}

enum td_error node_pages_read(struct node_leaf *out, struct store_chain_reader *r, uint32_t first,
                              uint32_t count)
{
    uint8_t memory[NODE_PAGE_BYTES_MAX];
    struct store_files files;
    enum td_error err = store_chain_reader_is_off(r) ? TD_E_NOTFOUND : store_chain_files(r, &files);
    if (err != TD_E_NOTFOUND)
        return err == TD_OK ? TD_E_UNSUPPORTED : err;
    for (uint32_t done = 0, n; done < count; done += n) {
        struct td_arena arena;
        struct td_bytes row;
        n = count - done < NODE_PAGE_WIDTH ? count - done : NODE_PAGE_WIDTH;
        td_arena_init(&arena, memory, sizeof memory);
        err = store_chain_page(r, 0, (first + done) / NODE_PAGE_WIDTH, &arena, &row);
        if (err != TD_OK || !node_page_leaves(out + done, row, n))
            return err == TD_E_IO ? err : TD_E_CORRUPT;
    }
    return TD_OK;
}
