/* debug_getRawHeader, debug_getRawBlock and debug_getRawReceipts.  For a block that does not exist
 * they answer what go-ethereum does. */
#include <stdio.h>
#include <string.h>

#include "node/rpc/blocks/load.h"
#include "node/rpc/blocks/raw.h"

/* go-ethereum prints the hash as a list of numbers here. */
static void fail_unknown(struct node_rpc_call *c, const char *what, const struct td_hash *hash)
{
    char list[4u * TD_HASH_BYTES + 1u] = "";
    for (size_t i = 0; i < TD_HASH_BYTES; i++)
        snprintf(list + strlen(list), sizeof " 255", " %u", hash->b[i]);
    node_rpc_fail(c, NODE_RPC_SERVER, "%s #[%s] not found", what, list + 1);
}

/* The block of argument 0.  False: answered, with `by_number` or `by_hash` if there is no such
 * block (NULL: with an error). */
static bool load(struct node_rpc_call *c, struct node_block *out, bool payload,
                 const char *by_number, const char *by_hash)
{
    struct node_rpc_block_ref ref;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_state_block(c, 0, &ref))
        return false;
    const enum td_error err =
        ref.pending ? TD_E_NOTFOUND : node_rpc_load_ref(c, &ref, payload, true, out);
    if (err != TD_E_NOTFOUND)
        return err == TD_OK;
    const char *result = ref.by_hash || (ref.pending && by_hash != NULL) ? by_hash : by_number;
    if (result == NULL)
        fail_unknown(c, payload ? "block" : "header", &ref.hash);
    else
        node_text_raw(&c->out, result);
    node_rpc_answer(c);
    return false;
}

static void put_raw(struct node_rpc_call *c, struct td_bytes raw)
{
    if (raw.ptr == NULL)
        node_rpc_fail_error(c, TD_E_NOSPACE, "encoding");
    if (!c->done)
        node_text_hex(&c->out, raw.ptr, raw.len);
}

static struct td_bytes header_of(struct node_rpc_call *c, const struct node_block *block)
{
    struct exec_eth_header header;
    node_rpc_header_of(&header, &c->rpc->backend, block);
    return node_rpc_raw_header(&header, &c->worker->arena);
}

static void raw_header(struct node_rpc_call *c)
{
    struct node_block block;
    if (load(c, &block, false, "\"0x\"", NULL))
        put_raw(c, header_of(c, &block));
    node_rpc_answer(c);
}

static void raw_block(struct node_rpc_call *c)
{
    struct td_arena *arena = &c->worker->arena;
    struct node_block block;
    if (!load(c, &block, true, "\"0x\"", NULL))
        return;
    struct td_bytes *txs = TD_ARENA_NEW(arena, struct td_bytes, block.receipt_count);
    enum td_error err = txs == NULL ? TD_E_NOSPACE : TD_OK;
    for (uint32_t i = 0; i < block.receipt_count && err == TD_OK; i++) {
        struct exec_tx tx;
        err = node_rpc_block_tx(&tx, c->rpc->backend.genesis, &block, &block.receipts[i], arena);
        if (err == TD_OK)
            txs[i] = node_rpc_raw_tx(&tx, arena);
    }
    if (err == TD_OK)
        put_raw(c, node_rpc_raw_block(header_of(c, &block), txs, block.receipt_count, arena));
    node_rpc_fail_error(c, err, "block");
    node_rpc_answer(c);
}

static void raw_receipts(struct node_rpc_call *c)
{
    struct node_block block;
    if (!load(c, &block, false, "null", "[]"))
        return;
    node_text_open(&c->out, '[');
    for (uint32_t i = 0; i < block.receipt_count && !c->done; i++) {
        const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
        node_text_item(&c->out);
        put_raw(c, node_rpc_raw_receipt(&block.receipts[i], &c->worker->arena));
        td_arena_rewind(&c->worker->arena, mark);
    }
    if (!c->done)
        node_text_close(&c->out, ']');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_RAW[] = {
    {.name = "debug_getRawHeader", .prepare = raw_header},
    {.name = "debug_getRawBlock", .prepare = raw_block},
    {.name = "debug_getRawReceipts", .prepare = raw_receipts},
    {.name = NULL},
};
