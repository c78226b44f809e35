#include "chain/batch/closed.h"

#include <string.h>

#include "base/core/codec.h"
#include "executor/block/abi.h"

static const char TAG[] = "TandemBatch1"; /* executor/batch.h */

void node_closed_encode(uint8_t *out, const struct node_closed *c)
{
    const uint64_t numbers[] = {c->number,     c->epoch,      c->first_block,
                                c->last_block, c->first_time, c->last_time,
                                c->inbox_from, c->inbox_to,   c->tx_count};
    const struct td_hash *const hashes[] = {&c->parent,          &c->pre_state, &c->post_state,
                                            &c->last_block_hash, &c->inputs,    &c->messages,
                                            &c->imports,         &c->on,        &c->off};
    struct td_writer w;
    td_writer_init(&w, out, node_closed_bytes(c->version));
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        td_put_u64(&w, numbers[i]);
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++)
        td_put_hash(&w, hashes[i]);
    if (c->version != 1u)
        td_put_u8(&w, (uint8_t)c->version);
    TD_ASSERT(w.err == TD_OK && w.len == w.cap);
}

enum td_error node_closed_decode(struct node_closed *out, struct td_bytes bytes)
{
    struct td_reader r;
    uint64_t *const numbers[] = {&out->number,     &out->epoch,      &out->first_block,
                                 &out->last_block, &out->first_time, &out->last_time,
                                 &out->inbox_from, &out->inbox_to,   &out->tx_count};
    struct td_hash *const hashes[] = {&out->parent,          &out->pre_state, &out->post_state,
                                      &out->last_block_hash, &out->inputs,    &out->messages,
                                      &out->imports,         &out->on,        &out->off};
    td_reader_init(&r, bytes.ptr, bytes.len);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        *numbers[i] = td_get_u64(&r);
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++)
        td_get_hash(&r, hashes[i]);
    out->version = 1u;
    if (bytes.len > NODE_CLOSED_BYTES &&
        ((out->version = td_get_u8(&r)) < 2u || out->version > EXEC_VERSION_MAX))
        return TD_E_CORRUPT;
    return td_reader_finish(&r) == TD_OK ? TD_OK : TD_E_CORRUPT;
}

void node_closed_hash(struct td_hash *out, const struct node_closed *c,
                      const struct exec_chain *chain, const struct td_hash *inbox_acc)
{
    const uint64_t numbers[] = {c->number,     c->version,    c->epoch,     c->first_block,
                                c->last_block, c->first_time, c->last_time, c->inbox_from,
                                c->inbox_to,   c->tx_count};
    const struct td_hash *const hashes[] = {
        &c->parent, &c->pre_state, &c->post_state, &c->last_block_hash,
        &c->inputs, inbox_acc,     &c->messages,   &c->imports,
        &c->on,     &c->off};
    struct td_hash tag;
    struct td_keccak k;
    td_keccak256(&tag, TAG, sizeof TAG - 1u);
    td_keccak_init(&k);
    abi_hash(&k, &tag);
    abi_u64(&k, chain->l1_chain_id);
    abi_addr(&k, &chain->contract);
    abi_u64(&k, chain->chain_id);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        abi_u64(&k, numbers[i]);
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++)
        abi_hash(&k, hashes[i]);
    td_keccak_final(&k, out);
}

void node_closed_next(struct exec_batch *out, const struct node_closed *c,
                      const struct td_hash *hash)
{
    memset(out, 0, sizeof *out);
    out->number = c->number + 1u;
    out->parent = *hash;
    out->post_state = c->post_state;
}

bool node_closed_of(struct node_closed *out, const struct node_ledger *l,
                    const struct bft_header *h)
{
    const struct exec_result *r = &l->result;
    const struct exec_cursor *now = &l->next_cursor;
    struct exec_batch b = l->batch; /* without this block */
    struct td_hash hash;
    if (!b.open && !exec_batch_begin(&b, &l->cursor, h->epoch, h->height, h->ts_ms / 1000u))
        return false;
    *out = (struct node_closed){.version = exec_cursor_version(now),
                                .number = b.number,
                                .epoch = b.epoch,
                                .first_block = b.first_block,
                                .last_block = h->height,
                                .first_time = b.first_time,
                                .last_time = h->ts_ms / 1000u,
                                .inbox_from = b.inbox_from,
                                .inbox_to = now->inbox_index,
                                .tx_count = b.l2_tx_count + r->l2_tx_count,
                                .parent = b.parent,
                                .pre_state = b.pre_state,
                                .post_state = r->state_commitment,
                                .last_block_hash = r->block_hash,
                                .messages = r->messages_root,
                                .imports = b.imports,
                                .inputs = r->inputs,
                                .on = r->da_on,
                                .off = r->da_off};
    node_closed_hash(&hash, out, &l->params, &now->inbox_acc);
    return td_hash_eq(&hash, &r->batch_hash);
}
