#include "node/rpc/blocks/source.h"

#include "node/rpc/evm/recover.h"
#include "node/rpc/index/lookups.h"

/* ---- state */

struct exec_cursor node_rpc_cursor(const struct node_rpc_backend *b)
{
    struct exec_cursor cursor;
    if (b->source != NULL) {
        (void)b->source->cursor(b->self, node_rpc_executed(b), &cursor); /* it has its newest */
        return cursor;
    }
    node_chain_lock(b->chain);
    cursor = *node_chain_cursor(b->chain);
    node_chain_unlock(b->chain);
    return cursor;
}

uint64_t node_rpc_executed(const struct node_rpc_backend *b)
{
    return b->source != NULL ? b->heads(b->self).latest : node_chain_executed(b->chain);
}

uint64_t node_rpc_oldest(const struct node_rpc_backend *b)
{
    if (b->source != NULL)
        return 0;
    node_chain_lock(b->chain);
    const uint64_t oldest = node_chain_oldest(b->chain);
    node_chain_unlock(b->chain);
    return oldest;
}

bool node_rpc_has_off_tree(const struct node_rpc_backend *b)
{
    return b->source != NULL || node_chain_has_off_tree(b->chain);
}

enum td_error node_rpc_point_at(const struct node_rpc_backend *b, uint64_t number,
                                struct node_chain_point *out)
{
    if (b->source != NULL) {
        out->batch = (struct exec_batch){.open = false};
        return b->source->cursor(b->self, number, &out->cursor);
    }
    node_chain_lock(b->chain);
    const enum td_error err = node_chain_point_at(b->chain, number, out);
    node_chain_unlock(b->chain);
    return err;
}

enum td_error node_rpc_account(const struct node_rpc_backend *b, const struct td_addr *addr,
                               struct exec_account *out)
{
    if (b->source != NULL)
        return b->source->account(b->self, node_rpc_executed(b), addr, out);
    node_chain_lock(b->chain);
    const enum td_error err = node_chain_account(b->chain, addr, out);
    node_chain_unlock(b->chain);
    return err;
}

enum td_error node_rpc_account_at(const struct node_rpc_backend *b, uint64_t number,
                                  const struct td_addr *addr, struct exec_account *out)
{
    if (b->source != NULL)
        return b->source->account(b->self, number, addr, out);
    node_chain_lock(b->chain);
    const enum td_error err = node_chain_account_at(b->chain, number, addr, out);
    node_chain_unlock(b->chain);
    return err;
}

enum td_error node_rpc_slot_at(const struct node_rpc_backend *b, uint64_t number,
                               const struct td_addr *addr, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
    if (b->source != NULL)
        return b->source->slot(b->self, number, addr, slot, out);
    node_chain_lock(b->chain);
    const enum td_error err = node_chain_slot_at(b->chain, number, addr, slot, out);
    node_chain_unlock(b->chain);
    return err;
}

enum td_error node_rpc_code(const struct node_rpc_backend *b, const struct td_hash *hash,
                            struct td_arena *arena, struct td_bytes *out)
{
    return b->source != NULL ? b->source->code(b->self, hash, out)
                             : node_chain_code(b->chain, hash, arena, out);
}

struct exec_recoverer node_rpc_recoverer(const struct node_rpc_backend *b)
{
    return b->source != NULL ? node_rpc_plain_recoverer(b->secp) : node_chain_recoverer(b->chain);
}

void node_rpc_amend(const struct node_rpc_backend *b, struct exec_block_env *env)
{
    if (b->source != NULL)
        b->source->amend(b->self, env);
}

struct exec_block_env node_rpc_block_setting(const struct node_rpc_backend *b, uint64_t number,
                                             const struct td_hash *parent)
{
    const struct exec_header h = {.version = 1, .number = number, .prev_hash = *parent};
    struct exec_block_env env;
    exec_call_env_at(&env, &b->genesis->params, &h, &b->genesis->base_fee);
    node_rpc_amend(b, &env);
    return env;
}

/* ---- blocks */

enum td_error node_rpc_block_load(struct node_rpc_worker *w, uint64_t height, bool payload,
                                  bool receipts, struct node_block *out)
{
    const struct node_rpc_backend *b = &w->rpc->backend;
    enum td_error err;
    if (b->source != NULL)
        return b->source->block(b->self, height, &w->arena, out);
    struct store_chain_reader *r = node_rpc_reader(w, &err);
    return err != TD_OK ? err
                        : node_block_load(b->genesis, r, height, payload, receipts, &w->arena, out);
}

/* TD_E_NOTFOUND would say that the key is missing, not the database. */
static struct store_chain_reader *index_reader(struct node_rpc_worker *w, enum td_error *err)
{
    struct store_chain_reader *r = node_rpc_reader(w, err);
    *err = *err == TD_E_NOTFOUND ? TD_E_IO : *err;
    return r;
}

enum td_error node_rpc_block_height(struct node_rpc_worker *w, const struct td_hash *hash,
                                    uint64_t *height)
{
    const struct node_rpc_backend *b = &w->rpc->backend;
    enum td_error err;
    if (b->source != NULL)
        return b->source->block_height(b->self, hash, height);
    struct store_chain_reader *r = index_reader(w, &err);
    return err != TD_OK ? err : store_chain_block_height(r, hash, height);
}

enum td_error node_rpc_tx_place(struct node_rpc_worker *w, const struct td_hash *hash,
                                struct node_lookup_hit *out)
{
    const struct node_rpc_backend *b = &w->rpc->backend;
    enum td_error err;
    *out = (struct node_lookup_hit){.receipts = NULL};
    if (b->source != NULL)
        return b->source->tx(b->self, hash, &out->height, &out->place);
    struct store_chain_reader *r = index_reader(w, &err);
    return err != TD_OK ? err : node_lookup_tx(node_rpc_lookup(w->rpc), out, r, &w->arena, hash);
}
