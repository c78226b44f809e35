#include "node/rpc/load.h"

#include <inttypes.h>

#include "chain/blocks/requests.h"

static struct node_rpc_heads heads_of(const struct node_rpc_call *c)
{
    return c->rpc->backend.heads(c->rpc->backend.self);
}

enum td_error node_rpc_height(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                              uint64_t *height)
{
    *height = ref->number;
    if (!ref->by_hash)
        return ref->number <= heads_of(c).latest ? TD_OK : TD_E_NOTFOUND;
    if (td_hash_eq(&ref->hash, &c->rpc->backend.genesis->genesis_hash)) {
        *height = 0;
        return TD_OK;
    }
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK) {
        err = store_chain_block_height(r, &ref->hash, height);
        if (err == TD_E_NOTFOUND || (err == TD_OK && *height > heads_of(c).latest))
            return TD_E_NOTFOUND;
    }
    node_rpc_fail_error(c, err, "database");
    return err;
}

void node_rpc_fail_pruned(struct node_rpc_call *c, uint64_t height)
{
    node_rpc_fail(c, NODE_RPC_PRUNED, "pruned history unavailable: block %" PRIu64 " is pruned",
                  height);
}

enum td_error node_rpc_load(struct node_rpc_call *c, uint64_t height, bool payload, bool receipts,
                            struct node_block *out)
{
    if (height > heads_of(c).latest)
        return TD_E_NOTFOUND;
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = node_block_load(c->rpc->backend.genesis, r, height, payload, receipts,
                              &c->worker->arena, out);
    if (err == TD_OK && (out->bare || !out->executed)) /* from before the snapshot it began with */
        err = TD_E_NOTFOUND;
    if (err == TD_E_NOTFOUND)
        node_rpc_fail_pruned(c, height);
    node_rpc_fail_error(c, err, "database");
    return err == TD_E_NOTFOUND ? TD_E_RANGE : err;
}

enum td_error node_rpc_load_ref(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                                bool payload, bool receipts, struct node_block *out)
{
    uint64_t height;
    enum td_error err = node_rpc_height(c, ref, &height);
    return err != TD_OK ? err : node_rpc_load(c, height, payload, receipts, out);
}

/* A copy of the receipt with another of its transaction's hashes. */
static enum td_error rename_receipt(struct node_rpc_call *c, const struct node_receipt **receipt,
                                    const struct td_hash *hash)
{
    struct node_receipt *copy = TD_ARENA_NEW(&c->worker->arena, struct node_receipt, 1);
    if (copy == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "receipt");
        return TD_E_NOSPACE;
    }
    *copy = **receipt;
    copy->hash = *hash;
    *receipt = copy;
    return TD_OK;
}

/* The block that the index of transactions names under `key`, and the place that it gives. */
static enum td_error load_indexed(struct node_rpc_call *c, const struct td_hash *key,
                                  struct node_block *block, uint32_t *place)
{
    uint64_t height;
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK) {
        err = store_chain_tx(r, key, &height, place);
        if (err == TD_E_NOTFOUND || (err == TD_OK && height > heads_of(c).latest))
            return TD_E_NOTFOUND;
    }
    node_rpc_fail_error(c, err, "database");
    return err == TD_OK ? node_rpc_load(c, height, true, true, block) : err;
}

static enum td_error find_op_deposit(struct node_rpc_call *c, const struct td_hash *hash,
                                     struct node_block *block, const struct node_receipt **receipt)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    struct td_hash key;
    uint64_t index;
    uint32_t place = 0;
    if (l1 == NULL || l1->op_deposit == NULL || !l1->op_deposit(l1->ctx, hash, &index))
        return TD_E_NOTFOUND;
    node_request_key(&key, index);
    const enum td_error err = load_indexed(c, &key, block, &place);
    for (uint32_t i = 0; err == TD_OK && i < block->receipt_count; i++) {
        *receipt = &block->receipts[i];
        if ((*receipt)->payload_index == place)
            return rename_receipt(c, receipt, hash);
    }
    return err == TD_OK ? TD_E_NOTFOUND : err;
}

enum td_error node_rpc_find_tx(struct node_rpc_call *c, const struct td_hash *hash,
                               struct node_block *block, const struct node_receipt **receipt)
{
    struct td_hash forced;
    uint32_t place = 0;
    const enum td_error err = load_indexed(c, hash, block, &place);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? find_op_deposit(c, hash, block, receipt) : err;
    for (uint32_t i = 0; i < block->receipt_count; i++) {
        *receipt = &block->receipts[i];
        if (td_hash_eq(&(*receipt)->hash, hash))
            return TD_OK;
        if (i == place &&
            node_request_signed_hash(&forced, block->payload[(*receipt)->payload_index]) &&
            td_hash_eq(&forced, hash))
            return rename_receipt(c, receipt, hash);
    }
    return TD_E_NOTFOUND;
}

const char *node_rpc_keeps(const struct node_rpc_call *c)
{
    return node_chain_is_archive(c->rpc->backend.chain) ? "an archive that began later"
                                                        : "no archive";
}

/* Users know no block above heads.latest, and below the oldest nothing is kept. */
static bool find_state(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                       uint64_t oldest, uint64_t newest, uint64_t *number)
{
    if (c->done)
        return false;
    *number = ref->pending ? newest : heads_of(c).latest;
    if (ref->pending || ref->latest)
        return true;
    enum td_error err = node_rpc_height(c, ref, number);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "header not found");
    else if (err == TD_OK && *number < oldest)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "state of block %" PRIu64 " is not available: this node keeps %s, "
                      "only what stood after block %" PRIu64 " and newer ones",
                      *number, node_rpc_keeps(c), oldest);
    return !c->done;
}

bool node_rpc_state_number(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                           uint64_t *number)
{
    struct node_chain *chain = c->rpc->backend.chain;
    node_chain_lock(chain);
    uint64_t oldest = node_chain_oldest(chain), newest = node_chain_cursor(chain)->number;
    node_chain_unlock(chain);
    return find_state(c, ref, oldest, newest, number);
}

bool node_rpc_proof_number(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                           uint64_t *number)
{
    struct node_chain *chain = c->rpc->backend.chain;
    node_chain_lock(chain);
    uint64_t oldest = node_chain_oldest_proof(chain), newest = node_chain_cursor(chain)->number;
    node_chain_unlock(chain);
    const uint64_t latest = heads_of(c).latest;
    return find_state(c, ref, latest < oldest ? latest : oldest, newest, number);
}
