/* tandem_getRequest: what became of an inbox entry.  The chain is asked first, then the entries
 * that the node has read from L1 and no block has consumed. */
#include <string.h>

#include "chain/blocks/requests.h"
#include "node/rpc/blocks/batches.h"
#include "node/rpc/blocks/requests.h"

/* An entry that waits, copied for a worker. */
struct waiting {
    uint64_t index;
    size_t len;
    uint8_t entry[];
};

/* Opens the answer's object. */
static void put_entry(struct node_rpc_call *c, struct td_hash *hash, const struct exec_inbox_op *op)
{
    struct node_text *t = &c->out;
    struct td_hash forced;
    exec_inbox_hash(hash, op, c->rpc->backend.genesis->chain_id);
    node_text_open(t, '{');
    node_text_put_quantity(t, "index", op->index);
    node_text_put_hex(t, "hash", hash->b, TD_HASH_BYTES);
    node_text_put_quantity(t, "kind", op->kind);
    node_text_put_hex(t, "sender", op->sender.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "to", op->to.b, TD_ADDR_BYTES);
    node_text_key(t, "value");
    node_text_u256(t, &op->value);
    node_text_put_quantity(t, "gasLimit", op->gas_limit);
    node_text_put_quantity(t, "l1Block", op->l1_block);
    node_text_put_hex(t, "data", op->data.ptr, op->data.len);
    if (op->kind == EXEC_INBOX_RAW) {
        td_keccak256(&forced, op->data.ptr, op->data.len);
        node_text_put_hex(t, "transactionHash", forced.b, TD_HASH_BYTES);
    }
}

static void finish(struct node_rpc_call *c, const char *status)
{
    node_text_put_string(&c->out, "status", status);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

static void answer_consumed(struct node_rpc_call *c, const struct node_block *block, uint32_t place,
                            const struct exec_inbox_op *op)
{
    const char *status = "skipped";
    struct td_hash hash;
    exec_inbox_hash(&hash, op, c->rpc->backend.genesis->chain_id);
    const bool refundable = node_rpc_request_is_refunded(c, block, &hash);
    if (c->done)
        return;
    for (uint32_t i = 0; i < block->receipt_count; i++)
        if (block->receipts[i].payload_index == place)
            status = block->receipts[i].success ? "executed" : "failed";
    put_entry(c, &hash, op);
    node_text_put_quantity(&c->out, "blockNumber", block->header.height);
    node_text_key(&c->out, "refundable");
    node_text_bool(&c->out, refundable);
    finish(c, status);
}

/* Whether `key` is one of the entry's three in chain/blocks/requests.h. */
static bool is_named(const struct node_rpc_call *c, const struct td_hash *key,
                     const struct exec_inbox_op *op, struct td_bytes entry)
{
    struct td_hash by_index, by_entry, by_tx;
    node_request_key(&by_index, op->index);
    exec_inbox_hash(&by_entry, op, c->rpc->backend.genesis->chain_id);
    return td_hash_eq(key, &by_index) || td_hash_eq(key, &by_entry) ||
           (node_request_signed_hash(&by_tx, entry) && td_hash_eq(key, &by_tx));
}

/* Leaves the call unanswered if no block up to `newest` that this node keeps has the entry. */
static void look_in_chain(struct node_rpc_call *c, struct td_hash key, uint64_t newest)
{
    struct exec_inbox_op op;
    struct node_block block;
    uint64_t height;
    uint32_t place;
    enum td_error err = node_rpc_request_locate(c, &key, &height, &place);
    if (err == TD_OK)
        err = height > newest ? TD_E_NOTFOUND
                              : node_block_load(c->rpc->backend.genesis, c->worker->reader, height,
                                                true, true, &c->worker->arena, &block);
    if (err != TD_E_NOTFOUND)
        node_rpc_fail_error(c, err, "database");
    for (uint32_t i = 0; err == TD_OK && !c->done && i < block.payload_count; i++)
        if (exec_inbox_decode(&op, block.payload[i]) == TD_OK &&
            is_named(c, &key, &op, block.payload[i]))
            answer_consumed(c, &block, i, &op);
}

static void request_prepare(struct node_rpc_call *c)
{
    struct node_chain_point newest;
    struct td_hash key;
    uint64_t index = 0;
    if (!node_rpc_params(c, 1, 1))
        return;
    const bool by_hash = json_string_length(node_rpc_param(c, 0)) == 2u + 2u * TD_HASH_BYTES;
    if (!(by_hash ? node_rpc_param_hash(c, 0, &key) : node_rpc_param_u64(c, 0, &index)) ||
        !node_rpc_newest_point(c, &newest))
        return;
    if (!by_hash)
        node_request_key(&key, index);
    look_in_chain(c, key, newest.cursor.number);
    if (c->done)
        return;
    if (by_hash) {
        node_rpc_answer_null(c);
    } else if (index < newest.cursor.inbox_index) {
        node_text_open(&c->out, '{');
        node_text_put_quantity(&c->out, "index", index);
        finish(c, "consumed");
    } else {
        struct waiting *w = node_rpc_keep(c, sizeof *w);
        if (w != NULL)
            w->index = index;
    }
}

static void request_loop(struct node_rpc_call *c)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    struct td_bytes entry;
    if (l1 == NULL || !l1->entry(l1->ctx, ((const struct waiting *)c->keep)->index, &entry)) {
        node_rpc_answer_null(c);
        return;
    }
    struct waiting *w = node_rpc_keep_copy(c, sizeof *w + entry.len);
    if (w == NULL)
        return;
    w->len = entry.len;
    memcpy(w->entry, entry.ptr, entry.len);
}

static void request_finish(struct node_rpc_call *c)
{
    const struct waiting *w = c->keep;
    struct exec_inbox_op op;
    struct td_hash hash;
    node_rpc_fail_error(c, exec_inbox_decode(&op, td_bytes_of(w->entry, w->len)), "inbox entry");
    if (c->done)
        return;
    put_entry(c, &hash, &op);
    finish(c, "waiting");
}

const struct node_rpc_method NODE_RPC_REQUESTS[] = {
    {.name = "tandem_getRequest",
     .prepare = request_prepare,
     .loop = request_loop,
     .finish = request_finish},
    {.name = NULL},
};
