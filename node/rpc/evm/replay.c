#include "node/rpc/evm/replay.h"

#include <inttypes.h>

#include "base/host/mem.h"
#include "executor/block.h"

/* State of a block of version 1: as many bytes as a worker has for that of a call. */
#define STATE_BYTES ((size_t)256 << 20)

struct replay {
    const struct node_rpc_watcher *watcher;
    uint32_t entry_count;
    struct exec_result result;
};

static const struct exec_tracer *next(void *self, uint32_t index)
{
    struct replay *r = self;
    return r->watcher->next(r->watcher->self, index, &r->result.state);
}

/* Nobody asks what the block publishes or what its tree comes to. */
static enum td_error close_block(void *self, const struct exec_state *state,
                                 struct exec_cursor *cursor, struct exec_published *out)
{
    static const uint8_t nothing[1];
    struct replay *r = self;
    (void)state, (void)cursor;
    (void)next(r, r->entry_count);
    *out = (struct exec_published){.on = td_bytes_of(nothing, 0), .off = td_bytes_of(nothing, 0)};
    return TD_OK;
}

static enum td_error run(struct replay *r, struct node_rpc_call *c, const struct node_block *block,
                         struct node_chain_point *point)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct exec_recoverer recoverer = node_rpc_recoverer(b);
    uint8_t header[BFT_HEADER_BYTES];
    struct td_writer w;
    struct td_arena arena;
    td_writer_init(&w, header, sizeof header);
    /* An escape block's round is not kept; its transaction runs the same in an ordinary block. */
    struct bft_header ordinary = block->header;
    ordinary.era_start |= ordinary.escape && !point->batch.open;
    ordinary.escape = point->batch.escape = false;
    bft_header_encode(&w, &ordinary);
    const struct exec_block as = {td_bytes_of(header, sizeof header), block->payload,
                                  block->payload_count, NULL};
    const bool hashed = exec_has_eth_header(bft_header_version(&ordinary), false);
    const struct exec_ports ports = {.self = r,
                                     .recoverer = &recoverer,
                                     .close = close_block,
                                     .vm_bytes = exec_block_vm_bytes(&b->genesis->params),
                                     .execution_hash = hashed ? &block->execution.hash : NULL,
                                     .tracer = next};
    const size_t room = bft_header_version(&block->header) == 1u ? STATE_BYTES + ports.vm_bytes
                                                                 : EXEC_BLOCK_ARENA_BYTES;
    if (td_mem_arena_new(&arena, room) != TD_OK)
        return TD_E_NOMEM;
    const struct exec_reader reader = node_rpc_state_reader(r->watcher->before);
    enum td_error err = exec_block(&b->genesis->params, &as, &reader, &ports, &arena,
                                   &point->cursor, &point->batch, &r->result);
    td_mem_arena_free(&arena);
    return err;
}

bool node_rpc_replay(struct node_rpc_call *c, const struct node_block *block,
                     const struct node_rpc_watcher *watcher)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct replay r = {.watcher = watcher, .entry_count = block->payload_count};
    struct node_chain_point point;
    uint64_t height = block->header.height;
    enum td_error err = node_rpc_point_at(b, height - 1u, &point);
    if (err == TD_OK)
        err = b->source != NULL ? b->source->replay(b->self, block, watcher, &r.result)
                                : run(&r, c, block, &point);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "block %" PRIu64 " cannot be run again: this node keeps %s, only what "
                      "stood after block %" PRIu64 " and newer ones",
                      height, node_rpc_keeps(c), node_rpc_oldest(b));
    if (err != TD_OK && node_rpc_state_late(watcher->before))
        node_rpc_fail(c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
    node_rpc_fail_error(c, err, "block run again");
    if (!c->done && r.result.gas_used != block->gas_used)
        node_rpc_fail(c, NODE_RPC_INTERNAL, "block %" PRIu64 " run again differs from its receipts",
                      height);
    return !c->done;
}
