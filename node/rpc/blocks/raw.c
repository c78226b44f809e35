#include "node/rpc/blocks/raw.h"

#include <string.h>

#include "base/core/rlp.h"

#define RLP_LIST_FIRST 0xc0u

static struct td_writer writer_in(struct td_arena *arena, size_t bytes)
{
    struct td_writer w;
    uint8_t *room = td_arena_get(arena, bytes, 1);
    td_writer_init(&w, room, room == NULL ? 0 : bytes);
    return w;
}

static struct td_bytes written(const struct td_writer *w)
{
    return w->err == TD_OK ? td_bytes_of(w->ptr, w->len) : td_bytes_of(NULL, 0);
}

struct td_bytes node_rpc_raw_header(const struct exec_eth_header *h, struct td_arena *arena)
{
    struct td_writer w = writer_in(arena, EXEC_ETH_HEADER_BYTES_MAX);
    exec_eth_header_encode(&w, h);
    return written(&w);
}

struct td_bytes node_rpc_raw_tx(const struct exec_tx *tx, struct td_arena *arena)
{
    /* That bound takes an authorization's parity for one byte; any word is well-formed there. */
    struct td_writer w = writer_in(arena, exec_tx_longest_bytes(tx) + 33u * (size_t)tx->auth_count);
    if (tx->type == EXEC_TX_DEPOSIT)
        exec_eth_deposit_encode(&w, tx);
    else
        exec_tx_encode(&w, tx);
    /* Unsigned, it ends in v, r and s of one byte each, and v is zero like the others. */
    if (w.err == TD_OK && tx->type == 0 && exec_u256_is_zero(&tx->r))
        w.ptr[w.len - 3u] = w.ptr[w.len - 1u];
    return written(&w);
}

struct td_bytes node_rpc_raw_receipt(const struct node_receipt *r, struct td_arena *arena)
{
    struct exec_log *logs = TD_ARENA_NEW(arena, struct exec_log, r->log_count);
    if (logs == NULL)
        return td_bytes_of(NULL, 0);
    for (uint32_t i = 0; i < r->log_count; i++) {
        const struct node_log *l = &r->logs[i];
        logs[i] =
            (struct exec_log){.addr = l->addr, .topic_count = l->topic_count, .data = l->data};
        memcpy(logs[i].topic, l->topic, sizeof l->topic);
    }
    const struct exec_receipt receipt = {.type = r->type,
                                         .success = r->success,
                                         .cumulative_gas = r->cumulative_gas,
                                         .log_count = r->log_count,
                                         .logs = logs};
    struct td_writer w = writer_in(arena, exec_receipt_size(&receipt));
    exec_receipt_encode(&w, &receipt);
    return written(&w);
}

struct td_bytes node_rpc_raw_block(struct td_bytes header, const struct td_bytes *txs,
                                   uint32_t count, struct td_arena *arena)
{
    size_t bytes = header.len + (size_t)3 * TD_RLP_HEADER_BYTES_MAX;
    bool whole = header.ptr != NULL;
    for (uint32_t i = 0; i < count; i++) {
        bytes += TD_RLP_HEADER_BYTES_MAX + txs[i].len;
        whole = whole && txs[i].ptr != NULL;
    }
    if (!whole)
        return td_bytes_of(NULL, 0);
    struct td_writer w = writer_in(arena, bytes);
    const size_t block = td_rlp_list_begin(&w);
    td_put_bytes(&w, header.ptr, header.len);
    const size_t list = td_rlp_list_begin(&w);
    for (uint32_t i = 0; i < count; i++) {
        /* EIP-2718: a legacy transaction is a list, a typed one a string. */
        if (txs[i].ptr[0] >= RLP_LIST_FIRST)
            td_put_bytes(&w, txs[i].ptr, txs[i].len);
        else
            td_rlp_put_bytes(&w, txs[i].ptr, txs[i].len);
    }
    td_rlp_list_end(&w, list);
    td_rlp_put_list(&w, 0); /* uncles */
    td_rlp_list_end(&w, block);
    return written(&w);
}

uint64_t node_rpc_listed_tx_bytes(struct td_bytes tx)
{
    return tx.ptr[0] >= RLP_LIST_FIRST ? tx.len : td_rlp_bytes_size(tx.ptr, tx.len);
}

uint64_t node_rpc_block_size(const struct exec_eth_header *h, uint64_t tx_bytes)
{
    /* The roots of withdrawals, beacon block and requests, and two zeros for blob gas. */
    const size_t since_london = 3u * (1u + TD_HASH_BYTES) + 2u;
    const size_t empty_lists = 2; /* uncles and withdrawals */
    uint8_t header[EXEC_ETH_HEADER_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, header, sizeof header);
    exec_eth_header_encode(&w, h);
    /* With those fields, the list's length still takes two bytes. */
    return td_rlp_list_size(w.len + since_london + td_rlp_list_size(tx_bytes) + empty_lists);
}
