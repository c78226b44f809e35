#include "node/rpc/index/index_keys.h"

#include <stdlib.h>
#include <string.h>

#include "chain/state/callees.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/evm/replay.h"

static void add(struct node_index *x, enum node_index_kind kind, const struct td_addr *addr,
                uint64_t number, uint32_t data)
{
    node_index_add(x, &(struct node_index_key){kind, *addr, number}, data);
}

static void add_callee(struct node_index *x, const struct node_callee *callee,
                       const struct node_receipt *r)
{
    add(x, NODE_INDEX_TOUCHED, &callee->addr, 0, r->tx_index);
    /* A transaction can still fail after its top frame has succeeded. */
    if (!r->success || td_addr_is_zero(&callee->creator))
        return;
    add(x, NODE_INDEX_CREATED, &callee->addr, 0, r->tx_index);
    for (uint32_t i = 0; i < TD_ADDR_BYTES; i += 2u)
        add(x, NODE_INDEX_CREATOR, &callee->addr, i,
            (uint32_t)callee->creator.b[i] << 8u | callee->creator.b[i + 1u]);
}

static enum td_error add_block(struct node_index *x, struct node_rpc_worker *w,
                               const struct node_block *block, struct td_bytes list)
{
    const struct node_callee *callees = (const struct node_callee *)list.ptr;
    const struct td_arena_mark mark = td_arena_mark(&w->arena);
    for (size_t i = 0, k = 0; i < block->receipt_count; i++) {
        const struct node_receipt *r = &block->receipts[i];
        struct exec_tx tx;
        const enum td_error err =
            node_rpc_block_tx(&tx, w->rpc->backend.genesis, block, r, &w->arena);
        if (err != TD_OK) {
            (void)node_index_end_block(x, NULL);
            return err;
        }
        add(x, NODE_INDEX_TOUCHED, &tx.sender, 0, r->tx_index);
        if (!tx.is_create)
            add(x, NODE_INDEX_TOUCHED, &tx.to, 0, r->tx_index);
        if (tx.type != EXEC_TX_DEPOSIT)
            add(x, NODE_INDEX_NONCE, &tx.sender, tx.nonce, r->tx_index);
        for (; k < list.len / sizeof *callees; k++) {
            const uint32_t entry =
                (uint32_t)callees[k].payload_index[0] << 8u | callees[k].payload_index[1];
            if (entry > r->payload_index)
                break;
            if (entry == r->payload_index) /* an entry that ran may have no receipt */
                add_callee(x, &callees[k], r);
        }
        td_arena_rewind(&w->arena, mark);
    }
    return node_index_end_block(x, &block->hash);
}

static const struct exec_tracer *trace_entry(void *self, uint32_t index,
                                             struct exec_state *const *state)
{
    (void)state;
    return node_callees_trace(self, index);
}

static enum td_error add_replayed(struct node_index *x, struct node_rpc_worker *w,
                                  const struct node_block *block)
{
    struct node_callees callees = {.items = NULL};
    struct node_rpc_request request = {.rpc = w->rpc};
    struct node_rpc_call call = {.rpc = w->rpc, .worker = w, .request = &request};
    struct node_rpc_state before;
    const struct node_rpc_watcher watcher = {
        .self = &callees, .before = &before, .next = trace_entry};
    node_rpc_state_init(&before, &w->rpc->backend, &w->state_arena, block->header.height - 1u);
    before.deadline_ns = UINT64_MAX;
    enum td_error err = node_rpc_replay(&call, block, &watcher) ? TD_OK : TD_E_UNSUPPORTED;
    if (err == TD_OK)
        err = callees.failed ? TD_E_NOMEM : add_block(x, w, block, node_callees_finish(&callees));
    node_text_free(&call.out);
    free(callees.items);
    return err;
}

static bool can_replay(struct node_chain *chain, uint64_t height)
{
    node_chain_lock(chain);
    const bool can = node_chain_oldest(chain) < height;
    node_chain_unlock(chain);
    return can;
}

/* TD_E_NOTFOUND also for the row of a block that an era has dropped. */
static enum td_error load_callees(struct td_bytes *out, struct node_rpc_worker *w,
                                  const struct node_block *block)
{
    struct td_bytes row;
    const enum td_error err =
        store_chain_cert(w->reader, NODE_CERT_CALLEES, block->header.height, &w->arena, &row);
    if (err != TD_OK)
        return err;
    if (row.len < TD_HASH_BYTES || memcmp(row.ptr, block->hash.b, TD_HASH_BYTES) != 0)
        return TD_E_NOTFOUND;
    *out = td_bytes_of(row.ptr + TD_HASH_BYTES, row.len - TD_HASH_BYTES);
    return TD_OK;
}

static enum td_error load_and_add(struct node_index *x, enum node_index_source *source,
                                  struct node_rpc_worker *w, uint64_t height)
{
    const struct node_rpc_backend *b = &w->rpc->backend;
    struct node_block block;
    struct td_bytes list = {NULL, 0};
    enum td_error err =
        node_block_load(b->genesis, w->reader, height, false, false, &w->arena, &block);
    if (err != TD_OK || block.bare || !block.executed)
        return err != TD_OK ? err : TD_E_RANGE;
    if (block.header.tx_count == 0)
        return node_index_end_block(x, &block.hash);
    const enum td_error row = load_callees(&list, w, &block);
    if (row != TD_OK && row != TD_E_NOTFOUND && row != TD_E_CORRUPT)
        return row;
    if (row == TD_E_NOTFOUND && block.gas_used > 0 && !can_replay(b->chain, height))
        return TD_E_RANGE; /* without reading the payload: there may be millions of these */
    err = node_block_load(b->genesis, w->reader, height, true, true, &w->arena, &block);
    if (err != TD_OK || row == TD_OK || block.receipt_count == 0)
        return err != TD_OK ? err : add_block(x, w, &block, list);
    *source = NODE_INDEX_REPLAYED;
    err = add_replayed(x, w, &block);
    if (err == TD_OK || can_replay(b->chain, height))
        return err;
    if (row == TD_E_NOTFOUND)
        return TD_E_RANGE;
    *source = NODE_INDEX_LOST;
    node_index_add(x, &(struct node_index_key){.kind = NODE_INDEX_INCOMPLETE}, 0);
    return add_block(x, w, &block, list);
}

enum td_error node_rpc_index_block(struct node_index *x, enum node_index_source *source,
                                   struct node_rpc_worker *w, uint64_t height)
{
    enum td_error err;
    *source = NODE_INDEX_STORED;
    if (node_rpc_reader(w, &err) == NULL || (err = store_chain_read_begin(w->reader)) != TD_OK)
        return err;
    err = load_and_add(x, source, w, height);
    store_chain_read_end(w->reader);
    node_rpc_worker_clean(w);
    return err == TD_E_NOTFOUND ? TD_E_RANGE : err;
}
