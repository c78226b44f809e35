#include "executor/ethereum.h"

#include "base/core/assert.h"
#include "base/core/rlp.h"
#include "base/core/trie.h"
#include "executor/block/block_internal.h"
#include "executor/shortcuts.h"

const struct td_hash EXEC_ETH_NO_UNCLES = {{0x1d, 0xcc, 0x4d, 0xe8, 0xde, 0xc7, 0x5d, 0x7a,
                                            0xab, 0x85, 0xb5, 0x67, 0xb6, 0xcc, 0xd4, 0x1a,
                                            0xd3, 0x12, 0x45, 0x1b, 0x94, 0x8a, 0x74, 0x13,
                                            0xf0, 0xa1, 0x42, 0xfd, 0x40, 0xd4, 0x93, 0x47}};

/* ---- encodings */

static void put_hash(struct td_writer *w, const struct td_hash *hash)
{
    td_rlp_put_bytes(w, hash->b, TD_HASH_BYTES);
}

static void put_u256(struct td_writer *w, const struct exec_u256 *v)
{
    struct td_wei wei;
    memcpy(wei.limb, v->w, sizeof wei.limb);
    td_rlp_put_wei(w, &wei);
}

void exec_eth_header_encode(struct td_writer *w, const struct exec_eth_header *h)
{
    static const uint8_t NONCE[8];
    const size_t list = td_rlp_list_begin(w);
    put_hash(w, &h->parent_hash);
    put_hash(w, &EXEC_ETH_NO_UNCLES);
    td_rlp_put_bytes(w, h->miner.b, TD_ADDR_BYTES);
    put_hash(w, &h->state_root);
    put_hash(w, &h->transactions_root);
    put_hash(w, &h->receipts_root);
    td_rlp_put_bytes(w, h->bloom.b, sizeof h->bloom.b);
    td_rlp_put_u64(w, 0); /* difficulty */
    td_rlp_put_u64(w, h->number);
    td_rlp_put_u64(w, h->gas_limit);
    td_rlp_put_u64(w, h->gas_used);
    td_rlp_put_u64(w, h->timestamp_s);
    td_rlp_put_bytes(w, h->consensus_hash.b,
                     td_hash_is_zero(&h->consensus_hash) ? 0 : TD_HASH_BYTES);
    put_hash(w, &h->mix_hash);
    td_rlp_put_bytes(w, NONCE, sizeof NONCE);
    put_u256(w, &h->base_fee);
    td_rlp_list_end(w, list);
}

void exec_eth_header_hash(struct td_hash *out, const struct exec_eth_header *h)
{
    uint8_t bytes[EXEC_ETH_HEADER_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    exec_eth_header_encode(&w, h);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(out, bytes, w.len);
}

void exec_eth_state_root(struct td_hash *out, const struct exec_cursor *after)
{
    TD_ASSERT(td_protocol_has_execution_hash(exec_cursor_version(after)));
    struct exec_cursor c = *after;
    c.execution_hash = (struct td_hash){{0}};
    exec_cursor_commit(out, &c);
}

void exec_eth_deposit_encode(struct td_writer *w, const struct exec_tx *deposit)
{
    td_put_u8(w, EXEC_TX_DEPOSIT);
    const size_t list = td_rlp_list_begin(w);
    put_hash(w, &deposit->hash);
    td_rlp_put_bytes(w, deposit->sender.b, TD_ADDR_BYTES);
    td_rlp_put_bytes(w, deposit->to.b, deposit->is_create ? 0 : TD_ADDR_BYTES);
    put_u256(w, &deposit->mint);
    put_u256(w, &deposit->value);
    td_rlp_put_u64(w, deposit->gas_limit);
    td_rlp_put_u64(w, 0); /* isSystemTx */
    td_rlp_put_bytes(w, deposit->data.ptr, deposit->data.len);
    td_rlp_list_end(w, list);
}

/* ---- the header of a block that has run */

/* What the trie holds for an entry with a receipt: a view of it, or a deposit in the arena. */
static enum td_error trie_value(struct td_bytes *out, struct td_bytes entry,
                                const struct exec_tx_result *x, struct td_arena *arena)
{
    struct exec_inbox_op op;
    struct exec_tx deposit;
    struct td_writer w;
    *out = entry;
    if (!is_inbox(entry))
        return TD_OK;
    const enum td_error decoded = exec_inbox_decode(&op, entry);
    TD_ASSERT(decoded == TD_OK); /* it has run */
    *out = op.data;
    if (op.kind == EXEC_INBOX_RAW)
        return TD_OK;
    exec_inbox_tx(&deposit, &op, &x->hash);
    if (x->receipt.unminted)
        deposit.mint = exec_u256_of(0);
    const size_t bytes = EXEC_ETH_DEPOSIT_EXTRA_BYTES + deposit.data.len;
    void *room = td_arena_get(arena, bytes, 1);
    if (room == NULL)
        return TD_E_NOSPACE;
    td_writer_init(&w, room, bytes);
    exec_eth_deposit_encode(&w, &deposit);
    TD_ASSERT(w.err == TD_OK);
    *out = td_bytes_of(room, w.len);
    return TD_OK;
}

static enum td_error hash_transactions(const struct run *r, struct td_hash *out)
{
    const struct exec_shortcuts *s = r->ports->shortcuts;
    struct td_bytes *items = TD_ARENA_NEW(r->arena, struct td_bytes, r->out->tx_count);
    enum td_error err = items == NULL ? TD_E_NOSPACE : TD_OK;
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->block->payload_count && err == TD_OK; i++)
        if (r->out->txs[i].verdict == EXEC_TX_OK)
            err = trie_value(&items[count++], r->block->payload[i], &r->out->txs[i], r->arena);
    if (err != TD_OK)
        return err;
    return s != NULL ? s->list_root(out, items, count, s->workers, r->arena)
                     : td_trie_list_root(out, items, count, r->arena);
}

enum td_error exec_block_eth_header(struct run *r)
{
    struct exec_result *o = r->out;
    struct exec_eth_header *h = &o->eth;
    h->miner = o->env.coinbase;
    h->receipts_root = o->receipts_root;
    h->number = r->header.number;
    h->gas_limit = o->env.gas_limit;
    h->gas_used = o->gas_used;
    h->timestamp_s = r->seconds;
    h->consensus_hash = r->header.hash;
    h->base_fee = o->env.base_fee;
    exec_u256_to_be(h->mix_hash.b, &o->env.prev_randao);
    exec_eth_state_root(&h->state_root, r->cursor);
    const struct td_arena_mark mark = td_arena_mark(r->arena);
    const enum td_error err = hash_transactions(r, &h->transactions_root);
    td_arena_rewind(r->arena, mark);
    return err;
}
