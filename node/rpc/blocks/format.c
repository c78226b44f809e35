#include "node/rpc/blocks/format.h"

#include <string.h>

#include "base/core/rlp.h"
#include "base/core/trie.h"
#include "executor/inbox.h"
#include "node/rpc/blocks/raw.h"
#include "node/rpc/blocks/source.h"

/* ---- members */

static void put_hash(struct node_text *t, const char *name, const struct td_hash *v)
{
    node_text_key(t, name);
    node_text_hex(t, v->b, TD_HASH_BYTES);
}

static void put_addr(struct node_text *t, const char *name, const struct td_addr *v)
{
    node_text_key(t, name);
    node_text_hex(t, v->b, TD_ADDR_BYTES);
}

static void put_quantity(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_quantity(t, v);
}

static void put_u256(struct node_text *t, const char *name, const struct exec_u256 *v)
{
    node_text_key(t, name);
    node_text_u256(t, v);
}

static void put_null(struct node_text *t, const char *name)
{
    node_text_key(t, name);
    node_text_null(t);
}

void node_rpc_put_version(struct node_text *t, const struct exec_cursor *cursor)
{
    put_quantity(t, "protocolVersion", exec_cursor_version(cursor));
    if (exec_cursor_version(cursor) == 1u)
        return;
    put_quantity(t, "nativeTarget", cursor->native_target);
    put_quantity(t, "dataTarget", cursor->data_target);
    put_quantity(t, "nativeExcess", cursor->native_excess);
    put_quantity(t, "dataExcess", cursor->data_excess);
}

/* ---- transactions */

void node_rpc_gas_price(struct exec_u256 *out, const struct exec_tx *tx,
                        const struct exec_u256 *base_fee)
{
    /* A deposit pays on L1. */
    if (tx->type == EXEC_TX_DEPOSIT)
        *out = exec_u256_of(0);
    else if (exec_u256_add(out, base_fee, &tx->tip_cap) || exec_u256_cmp(out, &tx->fee_cap) > 0)
        *out = tx->fee_cap;
}

/* EIP-155: 27 or 28 without a chain id, chainId * 2 + 35 or 36 with one; typed: the parity. */
static void put_signature(struct node_text *t, const struct exec_tx *tx)
{
    struct exec_u256 v = exec_u256_of(tx->y_parity);
    const bool legacy = tx->type == 0 && !exec_u256_is_zero(&tx->r); /* unsigned, v is 0 too */
    if (legacy && tx->has_chain_id) {
        struct exec_u256 twice = exec_u256_of(tx->chain_id), more = exec_u256_of(35);
        exec_u256_add(&twice, &twice, &twice);
        exec_u256_add(&more, &more, &twice);
        exec_u256_add(&v, &v, &more);
    } else if (legacy) {
        v.w[0] += 27u;
    }
    put_u256(t, "v", &v);
    put_u256(t, "r", &tx->r);
    put_u256(t, "s", &tx->s);
    if (tx->type != 0 && tx->type != EXEC_TX_DEPOSIT)
        put_quantity(t, "yParity", tx->y_parity);
}

static void put_access_list(struct node_text *t, const struct exec_tx *tx)
{
    node_text_key(t, "accessList");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < tx->access_count; i++) {
        const struct exec_access *a = &tx->access[i];
        node_text_item(t);
        node_text_open(t, '{');
        put_addr(t, "address", &a->addr);
        node_text_key(t, "storageKeys");
        node_text_open(t, '[');
        for (uint32_t k = 0; k < a->slot_count; k++) {
            node_text_item(t);
            node_text_word(t, &a->slots[k]);
        }
        node_text_close(t, ']');
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
}

static void put_authorizations(struct node_text *t, const struct exec_tx *tx)
{
    node_text_key(t, "authorizationList");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < tx->auth_count; i++) {
        const struct exec_authorization *a = &tx->auth[i];
        node_text_item(t);
        node_text_open(t, '{');
        put_u256(t, "chainId", &a->chain_id);
        put_addr(t, "address", &a->addr);
        put_quantity(t, "nonce", a->nonce);
        put_u256(t, "yParity", &a->y_parity);
        put_u256(t, "r", &a->r);
        put_u256(t, "s", &a->s);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
}

static void put_fees(struct node_text *t, const struct exec_tx *tx,
                     const struct node_rpc_site *site)
{
    bool capped = tx->type == 2 || tx->type == 4;
    struct exec_u256 price = tx->fee_cap;
    if (site != NULL)
        node_rpc_gas_price(&price, tx, site->base_fee);
    put_u256(t, "gasPrice", &price);
    if (capped) {
        put_u256(t, "maxFeePerGas", &tx->fee_cap);
        put_u256(t, "maxPriorityFeePerGas", &tx->tip_cap);
    }
}

void node_rpc_put_tx(struct node_text *t, const struct exec_tx *tx,
                     const struct node_rpc_site *site, const struct node_receipt *receipt)
{
    node_text_open(t, '{');
    if (site != NULL) {
        put_hash(t, "blockHash", site->block_hash);
        put_quantity(t, "blockNumber", site->height);
        put_quantity(t, "blockTimestamp", site->timestamp_s);
        put_quantity(t, "transactionIndex", receipt->tx_index);
    } else {
        put_null(t, "blockHash");
        put_null(t, "blockNumber");
        put_null(t, "blockTimestamp");
        put_null(t, "transactionIndex");
    }
    put_hash(t, "hash", &tx->hash);
    put_quantity(t, "type", tx->type);
    put_addr(t, "from", &tx->sender);
    if (tx->is_create)
        put_null(t, "to");
    else
        put_addr(t, "to", &tx->to);
    put_quantity(t, "nonce", tx->nonce);
    put_quantity(t, "gas", tx->gas_limit);
    put_fees(t, tx, site);
    put_u256(t, "value", &tx->value);
    node_text_key(t, "input");
    node_text_hex(t, tx->data.ptr, tx->data.len);
    if (tx->type != 0 || tx->has_chain_id)
        put_quantity(t, "chainId", tx->chain_id);
    if (tx->type == 1 || tx->type == 2 || tx->type == 4)
        put_access_list(t, tx);
    if (tx->type == 4)
        put_authorizations(t, tx);
    if (tx->type == EXEC_TX_DEPOSIT) {
        put_hash(t, "sourceHash", &tx->hash); /* of the inbox entry, with its index: unique */
        put_u256(t, "mint", &tx->mint);
    }
    put_signature(t, tx);
    node_text_close(t, '}');
}

/* ---- receipts and logs */

struct node_rpc_site node_rpc_site_of(const struct node_block *block)
{
    return (struct node_rpc_site){.block_hash = &block->execution.hash,
                                  .height = block->header.height,
                                  .timestamp_s = block->header.ts_ms / 1000u,
                                  .base_fee = &block->base_fee};
}

void node_rpc_bloom(struct exec_bloom *out, const struct node_receipt *receipts, uint32_t count)
{
    memset(out, 0, sizeof *out);
    for (uint32_t i = 0; i < count; i++)
        for (uint32_t k = 0; k < receipts[i].log_count; k++) {
            const struct node_log *in = &receipts[i].logs[k];
            struct exec_log log = {
                .addr = in->addr, .topic_count = in->topic_count, .data = in->data};
            memcpy(log.topic, in->topic, sizeof log.topic);
            exec_bloom_add(out, &log);
        }
}

static void open_log(struct node_text *t, const struct node_log *l)
{
    node_text_open(t, '{');
    put_addr(t, "address", &l->addr);
    node_text_key(t, "topics");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < l->topic_count; i++) {
        node_text_item(t);
        node_text_hex(t, l->topic[i].b, TD_HASH_BYTES);
    }
    node_text_close(t, ']');
    node_text_key(t, "data");
    node_text_hex(t, l->data.ptr, l->data.len);
}

void node_rpc_put_log(struct node_text *t, const struct node_rpc_site *site,
                      const struct node_receipt *receipt, uint32_t log)
{
    open_log(t, &receipt->logs[log]);
    put_hash(t, "blockHash", site->block_hash);
    put_quantity(t, "blockNumber", site->height);
    put_quantity(t, "blockTimestamp", site->timestamp_s);
    put_hash(t, "transactionHash", &receipt->hash);
    put_quantity(t, "transactionIndex", receipt->tx_index);
    put_quantity(t, "logIndex", (uint64_t)receipt->first_log + log);
    node_text_key(t, "removed");
    node_text_bool(t, false); /* what is final stays */
    node_text_close(t, '}');
}

/* keccak(rlp([sender, nonce])): go-ethereum names it also for a creation that failed. */
static struct td_addr creation_address(const struct exec_tx *tx)
{
    uint8_t bytes[2u + TD_ADDR_BYTES + TD_RLP_HEADER_BYTES_MAX];
    struct td_writer w;
    struct td_hash hash;
    struct td_addr addr;
    td_writer_init(&w, bytes, sizeof bytes);
    td_rlp_put_list(&w, 1u + TD_ADDR_BYTES + td_rlp_u64_size(tx->nonce));
    td_rlp_put_bytes(&w, tx->sender.b, TD_ADDR_BYTES);
    td_rlp_put_u64(&w, tx->nonce);
    td_keccak256(&hash, bytes, w.len);
    memcpy(addr.b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return addr;
}

static void put_logs(struct node_text *t, const struct node_rpc_site *site,
                     const struct node_receipt *receipt, enum node_rpc_logs logs)
{
    struct exec_bloom bloom;
    node_rpc_bloom(&bloom, receipt, 1);
    node_text_key(t, "logs");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < receipt->log_count && !t->failed; i++) {
        node_text_item(t);
        if (logs == NODE_RPC_LOGS_FULL) {
            node_rpc_put_log(t, site, receipt, i);
        } else {
            open_log(t, &receipt->logs[i]);
            node_text_close(t, '}');
        }
    }
    node_text_close(t, ']');
    node_text_key(t, "logsBloom");
    node_text_hex(t, bloom.b, sizeof bloom.b);
}

void node_rpc_put_receipt_members(struct node_text *t, const struct node_rpc_backend *b,
                                  const struct node_block *block, const struct exec_tx *tx,
                                  const struct node_receipt *receipt, enum node_rpc_logs logs)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    struct td_hash alias;
    struct exec_u256 price;
    node_rpc_gas_price(&price, tx, site.base_fee);
    (void)exec_u256_sub(&price, &price, &receipt->rebate);
    put_hash(t, "transactionHash", &receipt->hash);
    put_quantity(t, "transactionIndex", receipt->tx_index);
    put_hash(t, "blockHash", site.block_hash);
    put_quantity(t, "blockNumber", site.height);
    put_addr(t, "from", &receipt->sender);
    if (tx->is_create)
        put_null(t, "to");
    else
        put_addr(t, "to", &tx->to);
    put_quantity(t, "cumulativeGasUsed", receipt->cumulative_gas);
    put_quantity(t, "gasUsed", receipt->gas_used);
    put_u256(t, "effectiveGasPrice", &price);
    /* A deposit's nonce is not stored, so the address that a failed one aimed at is unknown. */
    if (tx->is_create && receipt->success) {
        put_addr(t, "contractAddress", &receipt->created);
    } else if (tx->is_create && tx->type != EXEC_TX_DEPOSIT) {
        const struct td_addr created = creation_address(tx);
        put_addr(t, "contractAddress", &created);
    } else {
        put_null(t, "contractAddress");
    }
    if (logs != NODE_RPC_LOGS_NULL) {
        put_logs(t, &site, receipt, logs);
    } else {
        put_null(t, "logs");
        put_null(t, "logsBloom");
    }
    put_quantity(t, "type", receipt->type);
    put_quantity(t, "status", receipt->success ? 1 : 0);
    node_text_key(t, "tandem");
    node_text_open(t, '{');
    put_quantity(t, "nativeUsed", receipt->native_used);
    put_quantity(t, "pubdataBytes", receipt->pubdata_bytes);
    node_text_key(t, "outcome");
    node_text_cstring(t, exec_status_text((enum exec_status)receipt->status));
    const char *alias_name =
        node_rpc_request_alias(b, &alias, block->payload[receipt->payload_index]);
    if (alias_name != NULL)
        put_hash(t, alias_name, &alias);
    node_text_close(t, '}');
}

enum td_error node_rpc_put_block_receipt(struct node_text *t, const struct node_rpc_backend *b,
                                         const struct node_block *block,
                                         const struct node_receipt *receipt,
                                         enum node_rpc_logs logs, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct exec_tx tx;
    const enum td_error err = node_rpc_block_tx(&tx, b->genesis, block, receipt, arena);
    if (err == TD_OK) {
        node_text_open(t, '{');
        node_rpc_put_receipt_members(t, b, block, &tx, receipt, logs);
        node_text_close(t, '}');
    }
    td_arena_rewind(arena, mark);
    return err;
}

/* ---- blocks */

static void put_constants(struct node_text *t, const struct exec_eth_header *h)
{
    put_hash(t, "sha3Uncles", &EXEC_ETH_NO_UNCLES);
    put_quantity(t, "difficulty", 0);
    put_quantity(t, "totalDifficulty", 0);
    node_text_key(t, "extraData");
    node_text_hex(t, h->consensus_hash.b, td_hash_is_zero(&h->consensus_hash) ? 0 : TD_HASH_BYTES);
    put_quantity(t, "gasLimit", h->gas_limit);
}

static const struct td_hash *state_root_of(const struct node_block *b)
{
    return node_block_has_eth_header(b) ? &b->execution.state_root
                                        : &b->exec.result.state_commitment;
}

static void put_mints(struct node_text *t, const struct node_rpc_mints *mints)
{
    node_text_key(t, "mints");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < mints->count; i++) {
        node_text_item(t);
        node_text_open(t, '{');
        put_hash(t, "entryHash", &mints->items[i].entry);
        put_addr(t, "to", &mints->items[i].to);
        put_u256(t, "value", &mints->items[i].wei);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
}

static void put_extras(struct node_text *t, const struct node_block *b,
                       const struct node_rpc_mints *mints)
{
    const struct bft_result *r = &b->exec.result;
    node_text_key(t, "tandem");
    node_text_open(t, '{');
    put_quantity(t, "protocolVersion", bft_header_version(&b->header));
    put_quantity(t, "epoch", b->header.epoch);
    put_quantity(t, "round", b->header.round);
    put_quantity(t, "proposer", b->header.proposer);
    put_quantity(t, "timestampMs", b->header.ts_ms);
    put_quantity(t, "entries", b->header.tx_count);
    put_quantity(t, "nativeUsed", b->native_used);
    node_text_key(t, "endsBatch");
    node_text_bool(t, b->header.end_batch);
    put_hash(t, "payloadRoot", &b->header.payload_root);
    put_hash(t, "stateCommitment", &r->state_commitment);
    put_hash(t, "messagesRoot", &r->messages_root);
    put_hash(t, "daCommitment", &r->da_commitment);
    put_quantity(t, "l1Block", b->header.origin.number);
    if (mints != NULL && mints->count > 0)
        put_mints(t, mints);
    node_text_close(t, '}');
}

void node_rpc_header_of(struct exec_eth_header *out, const struct node_rpc_backend *backend,
                        const struct node_block *b)
{
    const struct bft_header *h = &b->header;
    const struct exec_block_env setting = node_rpc_block_setting(backend, h->height, &h->prev_hash);
    const bool empty = b->receipt_count == 0;
    *out = (struct exec_eth_header){
        .parent_hash = b->execution.parent_hash,
        .state_root = *state_root_of(b),
        /* Clients take a root other than the empty trie's for the promise of transactions. */
        .transactions_root = empty ? TD_TRIE_EMPTY_ROOT : h->payload_root,
        .receipts_root = empty ? TD_TRIE_EMPTY_ROOT : b->exec.result.receipts_root,
        .miner = setting.coinbase,
        .number = h->height,
        .gas_limit = setting.gas_limit,
        .gas_used = b->gas_used,
        .timestamp_s = h->ts_ms / 1000u,
        .base_fee = b->base_fee};
    if (node_block_has_eth_header(b)) {
        out->transactions_root = b->execution.transactions_root;
        out->consensus_hash = b->hash;
    }
    node_rpc_bloom(&out->bloom, b->receipts, b->receipt_count);
    exec_u256_to_be(out->mix_hash.b, &setting.prev_randao);
}

void node_rpc_put_header(struct node_text *t, const struct td_hash *hash,
                         const struct exec_eth_header *h)
{
    static const uint8_t ZEROS[8];
    put_hash(t, "hash", hash);
    put_hash(t, "parentHash", &h->parent_hash);
    put_quantity(t, "number", h->number);
    put_quantity(t, "timestamp", h->timestamp_s);
    put_quantity(t, "gasUsed", h->gas_used);
    put_u256(t, "baseFeePerGas", &h->base_fee);
    put_hash(t, "transactionsRoot", &h->transactions_root);
    put_hash(t, "stateRoot", &h->state_root);
    put_hash(t, "receiptsRoot", &h->receipts_root);
    node_text_key(t, "logsBloom");
    node_text_hex(t, h->bloom.b, sizeof h->bloom.b);
    put_hash(t, "mixHash", &h->mix_hash);
    put_addr(t, "miner", &h->miner);
    node_text_key(t, "nonce");
    node_text_hex(t, ZEROS, sizeof ZEROS);
    put_constants(t, h);
}

static struct exec_eth_header put_head_members(struct node_text *t,
                                               const struct node_rpc_backend *backend,
                                               const struct node_block *b,
                                               const struct node_rpc_mints *mints)
{
    struct exec_eth_header header;
    node_rpc_header_of(&header, backend, b);
    node_rpc_put_header(t, &b->execution.hash, &header);
    put_extras(t, b, mints);
    return header;
}

void node_rpc_put_head(struct node_text *t, const struct node_rpc_backend *backend,
                       const struct node_block *block)
{
    node_text_open(t, '{');
    put_head_members(t, backend, block, NULL);
    node_text_close(t, '}');
}

void node_rpc_put_block_members(struct node_text *t, const struct node_rpc_backend *backend,
                                const struct node_block *block, const struct node_rpc_mints *mints)
{
    const struct exec_eth_header header = put_head_members(t, backend, block, mints);
    /* The exact figure would need the payload, which polling for blocks should not load. */
    const uint64_t tx_bytes = block->receipt_count == 0 ? 0 : block->header.payload_bytes;
    put_quantity(t, "size", node_rpc_block_size(&header, tx_bytes));
}

static void put_no_uncles(struct node_text *t)
{
    node_text_key(t, "uncles");
    node_text_open(t, '[');
    node_text_close(t, ']');
}

enum td_error node_rpc_block_tx(struct exec_tx *out, const struct node_genesis *g,
                                const struct node_block *block, const struct node_receipt *receipt,
                                struct td_arena *arena)
{
    struct exec_inbox_op op;
    if (receipt->payload_index >= block->payload_count)
        return TD_E_CORRUPT;
    struct td_bytes raw = block->payload[receipt->payload_index];
    if (td_arena_left(arena) < EXEC_TX_ARENA_BYTES(raw.len))
        return TD_E_NOSPACE;
    if (raw.len > 0 && raw.ptr[0] == EXEC_TX_DEPOSIT) {
        if (exec_inbox_decode(&op, raw) != TD_OK)
            return TD_E_CORRUPT;
        if (op.kind != EXEC_INBOX_RAW) {
            exec_inbox_tx(out, &op, &receipt->hash);
            out->chain_id = g->chain_id;
            if (!node_rpc_deposit_minted(block, &op, receipt))
                out->mint = exec_u256_of(0);
            return TD_OK;
        }
        raw = op.data;
    }
    if (exec_tx_decode(out, arena, raw, g->chain_id) != EXEC_TX_OK)
        return TD_E_CORRUPT;
    out->hash = receipt->hash;
    out->sender = receipt->sender;
    return TD_OK;
}

enum td_error node_rpc_put_block(struct node_text *t, const struct node_rpc_backend *backend,
                                 const struct node_block *block, bool full,
                                 const struct node_rpc_mints *mints, struct td_arena *arena)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    node_text_open(t, '{');
    node_rpc_put_block_members(t, backend, block, mints);
    node_text_key(t, "transactions");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < block->receipt_count && !t->failed; i++) {
        const struct node_receipt *r = &block->receipts[i];
        node_text_item(t);
        if (!full) {
            node_text_hex(t, r->hash.b, TD_HASH_BYTES);
            continue;
        }
        struct td_arena_mark mark = td_arena_mark(arena);
        struct exec_tx tx;
        enum td_error err = node_rpc_block_tx(&tx, backend->genesis, block, r, arena);
        if (err != TD_OK)
            return err;
        node_rpc_put_tx(t, &tx, &site, r);
        td_arena_rewind(arena, mark);
    }
    node_text_close(t, ']');
    put_no_uncles(t);
    node_text_close(t, '}');
    return TD_OK;
}

void node_rpc_put_pending(struct node_text *t, const struct node_rpc_backend *backend,
                          const struct node_block *block, const struct exec_u256 *base_fee,
                          uint64_t now_ms)
{
    static const struct exec_bloom EMPTY;
    const struct exec_block_env setting =
        node_rpc_block_setting(backend, block->header.height + 1u, &block->hash);
    struct td_hash randao;
    uint64_t ts_ms = now_ms > block->header.ts_ms ? now_ms : block->header.ts_ms + 1u;
    exec_u256_to_be(randao.b, &setting.prev_randao);
    node_text_open(t, '{');
    put_null(t, "hash");
    put_null(t, "nonce");
    put_null(t, "miner");
    put_hash(t, "parentHash", &block->execution.hash);
    put_quantity(t, "number", block->header.height + 1u);
    put_quantity(t, "timestamp", ts_ms / 1000u);
    put_quantity(t, "gasUsed", 0);
    put_u256(t, "baseFeePerGas", base_fee);
    put_hash(t, "transactionsRoot", &TD_TRIE_EMPTY_ROOT);
    put_hash(t, "stateRoot", state_root_of(block));
    put_hash(t, "receiptsRoot", &TD_TRIE_EMPTY_ROOT);
    node_text_key(t, "logsBloom");
    node_text_hex(t, EMPTY.b, sizeof EMPTY.b);
    put_hash(t, "mixHash", &randao);
    const struct exec_eth_header sized = {.number = block->header.height + 1u,
                                          .gas_limit = setting.gas_limit,
                                          .timestamp_s = ts_ms / 1000u,
                                          .base_fee = *base_fee};
    put_constants(t, &sized);
    put_quantity(t, "size", node_rpc_block_size(&sized, 0));
    node_text_key(t, "transactions");
    node_text_open(t, '[');
    node_text_close(t, ']');
    put_no_uncles(t);
    node_text_close(t, '}');
}
