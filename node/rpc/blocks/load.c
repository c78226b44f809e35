#include "node/rpc/blocks/load.h"

#include <inttypes.h>

#include "node/rpc/blocks/requests.h"

/* The most memory that a worker's cached block keeps; 16,384 transfers take about 7 MiB. */
#define CACHED_BYTES_MAX (8u << 20)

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
    const enum td_error err = node_rpc_block_height(c->worker, &ref->hash, height);
    if (err == TD_E_NOTFOUND || (err == TD_OK && *height > heads_of(c).latest))
        return TD_E_NOTFOUND;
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
    enum td_error err = node_rpc_block_load(c->worker, height, payload, receipts, out);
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

/* Receipts that confirmed the hit are not read a second time. */
static enum td_error load_hit(struct node_rpc_call *c, const struct node_lookup_hit *hit,
                              struct node_block *out)
{
    const enum td_error err = node_rpc_load(c, hit->height, true, hit->receipts == NULL, out);
    if (err != TD_OK || hit->receipts == NULL)
        return err;
    out->receipts = hit->receipts;
    out->receipt_count = hit->receipt_count;
    if (hit->receipts[hit->receipt_count - 1u].payload_index < out->payload_count)
        return TD_OK;
    node_rpc_fail_error(c, TD_E_CORRUPT, "database");
    return TD_E_CORRUPT;
}

enum td_error node_rpc_find_tx(struct node_rpc_call *c, const struct td_hash *hash,
                               struct node_block *block, const struct node_receipt **receipt)
{
    struct td_hash key = *hash, alias;
    struct node_lookup_hit hit;
    enum td_error err = node_rpc_request_find(c, &hit, &key);
    if (err != TD_E_NOTFOUND)
        node_rpc_fail_error(c, err, "database");
    if (err == TD_OK)
        err = load_hit(c, &hit, block);
    for (uint32_t i = 0; err == TD_OK && i < block->receipt_count; i++) {
        const struct node_receipt *r = *receipt = &block->receipts[i];
        if (td_hash_eq(&r->hash, hash))
            return TD_OK;
        /* The place is among the receipts or in the payload, depending on the key. */
        if ((i == hit.place || r->payload_index == hit.place) &&
            node_rpc_request_alias(&c->rpc->backend, &alias, block->payload[r->payload_index]) !=
                NULL &&
            td_hash_eq(&alias, hash))
            return TD_OK;
    }
    return err == TD_OK ? TD_E_NOTFOUND : err;
}

/* TD_E_NOTFOUND also if the block has been pruned since. */
static enum td_error find_in_cached(struct node_rpc_call *c, const struct td_hash *hash,
                                    const struct node_receipt **receipt)
{
    const struct node_block *b = &c->worker->cached;
    uint64_t height;
    for (uint32_t i = 0; i < b->receipt_count; i++) {
        *receipt = &b->receipts[i];
        if (td_hash_eq(&b->receipts[i].hash, hash))
            return node_rpc_height(
                c, &(struct node_rpc_block_ref){.by_hash = true, .hash = b->hash}, &height);
    }
    return TD_E_NOTFOUND;
}

enum td_error node_rpc_find_tx_cached(struct node_rpc_call *c, const struct td_hash *hash,
                                      struct node_block *block, const struct node_receipt **receipt)
{
    struct node_rpc_worker *w = c->worker;
    enum td_error err = find_in_cached(c, hash, receipt);
    *block = w->cached;
    if (err != TD_E_NOTFOUND)
        return err;
    err = node_rpc_find_tx(c, hash, block, receipt);
    /* A source's block may lie in the source's own memory. */
    if (err == TD_OK && c->rpc->backend.source == NULL && w->arena.peak <= CACHED_BYTES_MAX) {
        const struct td_arena other = w->cached_arena;
        w->cached = *block;
        w->cached_arena = w->arena;
        w->arena = other;
        td_arena_reset(&w->arena);
    }
    return err;
}

const char *node_rpc_keeps(const struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    return b->source != NULL || node_chain_is_archive(b->chain) ? "an archive that began later"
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
    if (ref->number > INT64_MAX)
        node_rpc_fail_no_block(c, ref);
    else if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "header %snot found", ref->by_hash ? "for hash " : "");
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
    const struct node_rpc_backend *b = &c->rpc->backend;
    const uint64_t oldest = node_rpc_oldest(b);
    return find_state(c, ref, oldest, node_rpc_cursor(b).number, number);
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
