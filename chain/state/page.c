#include "chain/state/page.h"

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

enum td_error node_pages_read(struct node_leaf *out, struct store_chain_reader *r, uint32_t first,
                              uint32_t count)
{
    uint8_t memory[NODE_PAGE_BYTES_MAX];
    for (uint32_t done = 0; done < count;) {
        struct td_arena arena;
        struct td_bytes row;
        size_t at = NODE_PAGE_HEAD_BYTES;
        td_arena_init(&arena, memory, sizeof memory);
        enum td_error err = store_chain_page(r, 0, (first + done) / NODE_PAGE_WIDTH, &arena, &row);
        if (err != TD_OK)
            return err == TD_E_IO ? err : TD_E_CORRUPT;
        for (uint32_t i = 0; i < NODE_PAGE_WIDTH && done < count; i++) {
            const size_t used =
                at < row.len ? node_leaf_read(&out[done++], row.ptr + at, row.len - at) : 0;
            if (used == 0)
                return TD_E_CORRUPT;
            at += used;
        }
        if (at != row.len)
            return TD_E_CORRUPT;
    }
    return TD_OK;
}
