#include "node/rpc/blocks/requests.h"

#include <string.h>

#include "chain/blocks/messages.h"
#include "chain/blocks/requests.h"
#include "node/rpc/blocks/source.h"
#include "node/rpc/index/lookups.h"

const char *node_rpc_request_alias(const struct node_rpc_backend *b, struct td_hash *out,
                                   struct td_bytes entry)
{
    struct exec_inbox_op op;
    if (exec_inbox_decode(&op, entry) != TD_OK)
        return NULL;
    if (node_request_signed_hash(out, entry))
        return "signedHash";
    if (op.kind == EXEC_INBOX_SPEND && b->l1 != NULL && b->l1->op_hash != NULL &&
        b->l1->op_hash(b->l1->ctx, op.index, out))
        return "opHash";
    return NULL;
}

enum td_error node_rpc_request_find(struct node_rpc_call *c, struct node_lookup_hit *out,
                                    struct td_hash *key)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    uint64_t index;
    enum td_error err = node_rpc_tx_place(c->worker, key, out);
    if ((err == TD_E_NOTFOUND || err == TD_E_BUSY) && l1 != NULL && l1->op_deposit != NULL &&
        l1->op_deposit(l1->ctx, key, &index)) {
        node_request_key(key, index);
        err = node_rpc_tx_place(c->worker, key, out);
    }
    return node_rpc_lookup_explain(c, err);
}

enum td_error node_rpc_request_locate(struct node_rpc_call *c, struct td_hash *key,
                                      uint64_t *height, uint32_t *place)
{
    const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    struct node_lookup_hit hit;
    const enum td_error err = node_rpc_request_find(c, &hit, key);
    td_arena_rewind(&c->worker->arena, mark);
    *height = hit.height;
    *place = hit.place;
    return err;
}

bool node_rpc_request_is_refunded(struct node_rpc_call *c, const struct node_block *block,
                                  const struct td_hash *hash)
{
    struct td_arena *arena = &c->worker->arena;
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct td_bytes bytes = td_bytes_of(NULL, 0);
    struct node_message m;
    struct td_reader list;
    uint64_t batch;
    bool refunded = false;
    enum td_error err =
        node_messages_load(&bytes, &batch, c->worker->reader, block->header.height, arena);
    if (err == TD_E_NOTFOUND)
        err = node_messages_of(&bytes, block, arena);
    node_rpc_fail_error(c, err, "messages");
    td_reader_init(&list, bytes.ptr, bytes.len);
    while (err == TD_OK && !refunded && node_message_next(&list, &m)) {
        const struct td_bytes p = m.message.payload;
        refunded = td_addr_eq(&m.message.sender, &EXEC_BRIDGE_ADDRESS) &&
                   p.len == EXEC_FAILURE_BYTES && p.ptr[0] == EXEC_FAILURE_TAG &&
                   memcmp(p.ptr + 1, hash->b, TD_HASH_BYTES) == 0;
    }
    td_arena_rewind(arena, mark);
    return refunded;
}

bool node_rpc_deposit_minted(const struct node_block *block, const struct exec_inbox_op *op,
                             const struct node_receipt *receipt)
{
    if (td_protocol_has_execution_hash(bft_header_version(&block->header)))
        return !receipt->unminted;
    if (op->kind == EXEC_INBOX_REFUNDABLE)
        return receipt->success;
    /* A deposit that runs publishes its sender's nonce.  One that a full state has no leaf for
     * publishes nothing. */
    return op->kind != EXEC_INBOX_FEE_FLOOR &&
           (receipt->status != EXEC_STATE_FULL || receipt->pubdata_bytes > 0);
}

/* Whether the entry at this place of the block's payload has a receipt.  Release 0.1 indexed no
 * requests, so in its blocks only that shows where one was consumed. */
static bool node_rpc_has_receipt_at(const struct node_block *block, uint32_t place)
{
    for (uint32_t i = 0; i < block->receipt_count; i++)
        if (block->receipts[i].payload_index == place)
            return true;
    return false;
}

/* A payload may repeat an entry that an earlier block consumed, or hold one that has to wait. */
static bool is_consumed_at(struct node_rpc_call *c, const struct node_block *block, uint32_t place,
                           uint64_t index)
{
    struct td_hash key;
    uint64_t found_height;
    uint32_t found_place;
    if (node_rpc_has_receipt_at(block, place))
        return true;
    node_request_key(&key, index);
    const enum td_error err = store_chain_tx(c->worker->reader, &key, &found_height, &found_place);
    if (err != TD_E_NOTFOUND)
        node_rpc_fail_error(c, err, "database");
    return err == TD_OK && found_height == block->header.height && found_place == place;
}

bool node_rpc_block_mints(struct node_rpc_call *c, struct node_rpc_mints *out,
                          const struct node_block *block)
{
    out->count = 0;
    for (uint32_t i = 0; i < block->payload_count && out->count < EXEC_INBOX_PER_BLOCK_MAX; i++) {
        struct exec_inbox_op op;
        if (exec_inbox_decode(&op, block->payload[i]) != TD_OK || op.kind != EXEC_INBOX_RAW ||
            exec_u256_is_zero(&op.value) || !is_consumed_at(c, block, i, op.index))
            continue;
        struct node_rpc_mint mint = {.to = op.sender, .wei = op.value};
        exec_inbox_hash(&mint.entry, &op, c->rpc->backend.genesis->chain_id);
        if (!node_rpc_request_is_refunded(c, block, &mint.entry))
            out->items[out->count++] = mint;
    }
    return !c->done;
}
