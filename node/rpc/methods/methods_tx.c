/* Transactions: handed in, looked up. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "chain/blocks/admission.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"
#include "node/rpc/blocks/raw.h"
#include "node/rpc/blocks/source.h"
#include "node/rpc/dispatch/stamps.h"
#include "node/rpc/dispatch/wait.h"
#include "node/rpc/evm/revert.h"
#include "node/rpc/methods/loss.h"

#define MS_NS UINT64_C(1000000)
/* How long eth_sendRawTransactionSync waits, as in go-ethereum. */
#define SYNC_DEFAULT_MS 20000u
#define SYNC_MAX_MS 60000u
/* How long a lookup waits for an executed block to reach the disk. */
#define COMMIT_WAIT_MS 2000u

/* ---- eth_sendRawTransaction: decoded and recovered on a worker, into the pool on the loop */

struct send {
    struct exec_tx tx; /* views of raw, lists in memory */
    struct td_bytes raw;
    struct td_arena arena;
    struct node_mempool_sender sender;
    uint64_t timeout_ms; /* of eth_sendRawTransactionSync */
    uint8_t bytes[];     /* raw, then the arena's */
};

/* go-ethereum's words where there is a case of its own; wallets match on them. */
static const char *refusal_text(enum exec_tx_verdict v, const struct exec_tx *tx)
{
    if (v == EXEC_TX_BAD_SIGNATURE)
        return "invalid sender";
    if (v == EXEC_TX_CHAIN_ID)
        return "invalid sender: invalid chain id for signer";
    if (v == EXEC_TX_MALFORMED)
        return "rlp: malformed transaction";
    if (v == EXEC_TX_NO_AUTHORIZATIONS)
        return "set code tx must have at least one authorization tuple";
    return node_rpc_verdict_text(v, tx, tx->gas_limit);
}

static bool judge(struct node_rpc_call *c, const struct exec_tx *tx, enum exec_tx_verdict v)
{
    if (v != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", refusal_text(v, tx));
    return v == EXEC_TX_OK;
}

static struct send *keep_raw(struct node_rpc_call *c, struct td_bytes raw)
{
    size_t lists = EXEC_TX_ARENA_BYTES(raw.len);
    struct send *s = node_rpc_keep(c, sizeof *s + raw.len + lists);
    if (s == NULL)
        return NULL;
    if (raw.len > 0)
        memcpy(s->bytes, raw.ptr, raw.len);
    s->raw = td_bytes_of(s->bytes, raw.len);
    td_arena_init(&s->arena, s->bytes + raw.len, lists);
    return s;
}

/* rpc.tx_fee_cap_gwei counts only what the sender offers beyond `due`, the wei a gas that everybody
 * pays, so that it locks nobody out of a congested chain.  False: answered. */
static bool check_fee(struct node_rpc_call *c, const struct exec_tx *tx,
                      const struct exec_u256 *due)
{
    const uint64_t cap = c->rpc->backend.tx_fee_cap_wei;
    struct exec_u256 tip;
    uint64_t fee;
    node_rpc_gas_price(&tip, tx, due);
    if (cap == 0 || exec_u256_sub(&tip, &tip, due) ||
        (!__builtin_mul_overflow(exec_u256_u64_or_max(&tip), tx->gas_limit, &fee) && fee <= cap))
        return true;
    double wei = 0;
    for (int i = 3; i >= 0; i--)
        wei = wei * 0x1p64 + (double)tip.w[i];
    node_rpc_fail(c, NODE_RPC_SERVER, "tx fee (%.2f ether) exceeds the configured cap (%.2f ether)",
                  wei * (double)tx->gas_limit / 1e18, (double)cap / 1e18);
    return false;
}

static void read_raw(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct td_bytes raw;
    if (!node_rpc_read_bytes(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0), &raw))
        return;
    const struct exec_cursor cursor = node_rpc_cursor(b);
    const uint32_t version = exec_cursor_version(&cursor);
    struct exec_u256 due = cursor.base_fee;
    const struct exec_u256 asked = exec_u256_of(node_rpc_backlog_tip(b));
    (void)exec_u256_add(&due, &due, &asked); /* a base fee is at most 2^128 */
    if (raw.len == 0 || (raw.len == 1 && raw.ptr[0] < 0x80u)) {
        node_rpc_fail(c, NODE_RPC_SERVER, "typed transaction too short");
        return;
    }
    if (raw.len > exec_tx_bytes_max(version)) {
        node_rpc_fail(c, NODE_RPC_SERVER, "oversized data: transaction size %zu, limit %u", raw.len,
                      exec_tx_bytes_max(version));
        return;
    }
    struct send *s = keep_raw(c, raw);
    if (s == NULL ||
        !judge(c, &s->tx, exec_tx_decode(&s->tx, &s->arena, s->raw, b->genesis->chain_id)))
        return;
    if (judge(c, &s->tx, exec_tx_admit(&b->genesis->params, version, &s->tx)) &&
        check_fee(c, &s->tx, &due))
        c->signed_tx = &s->tx;
}

/* The sender's account is read here, so that the loop need not. */
static void recover(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct exec_recoverer by = node_rpc_recoverer(b);
    struct send *s = c->keep;
    struct exec_account account;
    if (!judge(c, c->signed_tx, exec_tx_recover_by(c->signed_tx, &by)) ||
        !node_rpc_loss_check_tx(c, c->signed_tx))
        return;
    uint64_t height = node_rpc_executed(b);
    const enum td_error err =
        b->source != NULL
            ? node_rpc_account(b, &s->tx.sender, &account)
            : node_chain_admission_account(b->chain, &account, &height, &s->tx.sender);
    node_rpc_fail_error(c, err, "state");
    if (!c->done)
        s->sender = (struct node_mempool_sender){height, account.nonce, account.balance};
}

void node_rpc_recover_senders(struct node_rpc_call *all, uint32_t all_count,
                              struct node_rpc_worker *w)
{
    for (uint32_t first = 0; first < all_count; first += NODE_RECOVER_AHEAD_MAX) {
        const struct exec_tx *txs[NODE_RECOVER_AHEAD_MAX];
        struct node_rpc_call *calls[NODE_RECOVER_AHEAD_MAX];
        uint32_t count = 0;
        for (uint32_t i = first; i < all_count && i < first + NODE_RECOVER_AHEAD_MAX; i++) {
            calls[count] = &all[i];
            txs[count] = all[i].signed_tx;
            count += txs[count] != NULL ? 1u : 0u;
        }
        if (count > 1)
            node_chain_recover_ahead(w->rpc->backend.chain, txs, count);
        for (uint32_t i = 0; i < count; i++)
            node_rpc_call_part(calls[i], recover, w);
    }
}

static void send_prepare(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 1, 1))
        read_raw(c);
    if (!c->done) /* the answer, unless an error replaces it */
        node_text_hex(&c->out, c->signed_tx->hash.b, TD_HASH_BYTES);
}

static bool submit_encrypted(struct node_rpc_call *c, const struct send *s)
{
    const struct node_rpc_payer *payer = &c->rpc->backend.payer;
    const char *why = payer->self != NULL
                          ? payer->submit(payer->self, &s->tx, s->raw, c->request->client)
                          : "this node has no rpc.envelope_payer and does not encrypt";
    if (why != NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", why);
    return why == NULL;
}

/* `unready`: the code for a node that takes no transaction at present. */
static bool submit(struct node_rpc_call *c, enum node_rpc_code unready)
{
    const struct send *s = c->keep;
    if (c->request->encrypted)
        return submit_encrypted(c, s);
    enum node_mempool_verdict v = node_rpc_stamps_submit(c, &s->tx, s->raw, &s->sender);
    const bool later = v == NODE_MEMPOOL_PAUSED || v == NODE_MEMPOOL_FULL;
    if (v == NODE_MEMPOOL_UNDERPRICED && exec_u256_is_zero(&s->tx.fee_cap))
        node_rpc_fail(c, NODE_RPC_SERVER, "transaction gas price below minimum: %s",
                      node_mempool_text(v));
    else if (v != NODE_MEMPOOL_OK && v != NODE_MEMPOOL_QUEUED)
        node_rpc_fail(c, later ? unready : NODE_RPC_SERVER, "%s", node_mempool_text(v));
    return !c->done;
}

static void send_loop(struct node_rpc_call *c)
{
    if (submit(c, NODE_RPC_SERVER))
        node_rpc_answer(c);
}

/* ---- receipts */

/* False: there is none, and the call is not answered. */
static bool answer_receipt(struct node_rpc_call *c, const struct td_hash *hash)
{
    struct node_block block;
    const struct node_receipt *receipt;
    enum td_error err = node_rpc_find_tx_cached(c, hash, &block, &receipt);
    if (err == TD_E_NOTFOUND)
        return false;
    if (err == TD_OK)
        err = node_rpc_put_block_receipt(&c->out, &c->rpc->backend, &block, receipt,
                                         NODE_RPC_LOGS_FULL, &c->worker->arena);
    node_rpc_fail_error(c, err, "receipt");
    node_rpc_answer(c);
    return true;
}

static void receipt_by_hash(struct node_rpc_call *c)
{
    struct td_hash hash;
    if (node_rpc_params(c, 1, 1) && node_rpc_param_hash(c, 0, &hash) && !answer_receipt(c, &hash))
        node_rpc_answer_null(c);
}

/* ---- eth_sendRawTransactionSync (EIP-7966) */

/* The timeout is a JSON number or a quantity. */
static void sync_prepare(struct node_rpc_call *c)
{
    const json_t *v = node_rpc_param(c, 1);
    const double number = json_number_value(v);
    uint64_t ms = number > SYNC_MAX_MS ? SYNC_MAX_MS : number > 0 ? (uint64_t)number : 0;
    if (number != 0 && number < 1)
        node_rpc_bad(c, (struct node_rpc_place){.argument = 1}, "want whole milliseconds, or 0");
    if (!node_rpc_params(c, 1, 2) ||
        (v != NULL && !json_is_number(v) && !node_rpc_param_u64(c, 1, &ms)))
        return;
    if (ms == 0)
        ms = c->rpc->backend.sync_timeout_ms;
    read_raw(c);
    if (!c->done)
        ((struct send *)c->keep)->timeout_ms = ms == 0            ? SYNC_DEFAULT_MS
                                               : ms < SYNC_MAX_MS ? ms
                                                                  : SYNC_MAX_MS;
}

static void sync_loop(struct node_rpc_call *c)
{
    const struct send *s = c->keep;
    const struct td_hash hash = s->tx.hash;
    const uint64_t timeout_ms = s->timeout_ms;
    if (!node_rpc_may_wait(c->rpc))
        node_rpc_fail(c, NODE_RPC_LIMIT,
                      "busy: %u calls wait for a block, use eth_sendRawTransaction",
                      NODE_RPC_WAITING_MAX);
    if (c->done || !submit(c, NODE_RPC_SYNC_UNREADY))
        return;
    uint64_t *kept = node_rpc_keep(c, sizeof *kept); /* the pool has the transaction now */
    if (kept == NULL)
        return;
    *kept = timeout_ms;
    node_rpc_wait(c, &hash, timeout_ms * MS_NS);
}

static void sync_finish(struct node_rpc_call *c)
{
    const uint64_t latest = c->rpc->backend.heads(c->rpc->backend.self).latest;
    char message[128];
    if (answer_receipt(c, &c->wait.hash))
        return;
    c->wait.height = latest + 1u; /* this pool dropped it, but another validator may have it */
    if (!c->wait.expired)
        return;
    (void)snprintf(message, sizeof message,
                   "the transaction was added to the mempool but was not processed in %" PRIu64
                   " ms",
                   *(const uint64_t *)c->keep);
    node_rpc_fail_data(c, NODE_RPC_SYNC_TIMEOUT, message,
                       td_bytes_of(c->wait.hash.b, TD_HASH_BYTES));
}

/* ---- lookups: the chain, then the pool, then the blocks that left the pool meanwhile */

static bool wants_bytes(const struct node_rpc_call *c)
{
    return strstr(c->method->name, "_getRaw") != NULL;
}

struct lookup {
    struct td_hash hash;
    uint64_t searched; /* the chain up to this block */
};

/* A transaction of the pool, copied for a worker. */
struct pooled {
    struct td_addr sender;
    size_t len;
    uint8_t raw[];
};

/* go-ethereum has empty bytes for a transaction that it does not know. */
static void answer_none(struct node_rpc_call *c)
{
    node_text_raw(&c->out, wants_bytes(c) ? "\"0x\"" : "null");
    node_rpc_answer(c);
}

static void answer_mined(struct node_rpc_call *c, const struct node_block *block,
                         const struct node_receipt *receipt)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    struct exec_tx tx;
    enum td_error err =
        node_rpc_block_tx(&tx, c->rpc->backend.genesis, block, receipt, &c->worker->arena);
    if (err == TD_OK && !wants_bytes(c)) {
        node_rpc_put_tx(&c->out, &tx, &site, receipt);
    } else if (err == TD_OK) {
        const struct td_bytes raw = node_rpc_raw_tx(&tx, &c->worker->arena);
        err = raw.ptr == NULL ? TD_E_NOSPACE : TD_OK;
        node_text_hex(&c->out, raw.ptr, raw.len);
    }
    node_rpc_fail_error(c, err, "transaction");
    node_rpc_answer(c);
}

/* False: the call is not answered. */
static bool look_in_chain(struct node_rpc_call *c, const struct td_hash *hash)
{
    struct node_block block;
    const struct node_receipt *receipt;
    if (node_rpc_find_tx_cached(c, hash, &block, &receipt) == TD_OK)
        answer_mined(c, &block, receipt);
    return c->done;
}

static void lookup_prepare(struct node_rpc_call *c)
{
    struct lookup l = {.searched = c->rpc->backend.heads(c->rpc->backend.self).latest};
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_hash(c, 0, &l.hash) ||
        look_in_chain(c, &l.hash))
        return;
    struct lookup *kept = node_rpc_keep(c, sizeof *kept);
    if (kept != NULL)
        *kept = l;
}

static void lookup_loop(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct lookup *l = c->keep;
    struct node_mempool_tx found;
    if (node_mempool_find(b->mempool(b->self), &l->hash, &found) ||
        (c->request->encrypted && b->payer.self != NULL &&
         b->payer.find(b->payer.self, &l->hash, &found))) {
        struct pooled *p = node_rpc_keep_copy(c, sizeof *p + found.raw.len);
        if (p == NULL)
            return;
        p->sender = found.sender;
        p->len = found.raw.len;
        memcpy(p->raw, found.raw.ptr, found.raw.len);
    } else if (node_rpc_executed(b) > l->searched && node_rpc_may_wait(c->rpc)) {
        node_rpc_wait(c, &l->hash, COMMIT_WAIT_MS * MS_NS);
    } else {
        answer_none(c);
    }
}

static void lookup_finish(struct node_rpc_call *c)
{
    if (c->wait.on) {
        if (!look_in_chain(c, &c->wait.hash))
            answer_none(c);
        return;
    }
    const struct pooled *p = c->keep;
    struct exec_tx tx;
    const enum exec_tx_verdict verdict = exec_tx_decode(
        &tx, &c->worker->arena, td_bytes_of(p->raw, p->len), c->rpc->backend.genesis->chain_id);
    if (!judge(c, &tx, verdict))
        return;
    tx.sender = p->sender;
    if (!wants_bytes(c))
        node_rpc_put_tx(&c->out, &tx, NULL, NULL);
    else
        node_text_hex(&c->out, p->raw, p->len);
    node_rpc_answer(c);
}

/* ---- by block and index */

static void answer_at(struct node_rpc_call *c, bool by_hash)
{
    struct node_rpc_block_ref ref = {.by_hash = true};
    struct node_block block;
    uint64_t index;
    if (!node_rpc_params(c, 2, 2) ||
        !(by_hash ? node_rpc_param_hash(c, 0, &ref.hash) : node_rpc_param_block(c, 0, &ref)) ||
        !node_rpc_param_u64(c, 1, &index))
        return;
    enum td_error err =
        ref.pending ? TD_E_NOTFOUND : node_rpc_load_ref(c, &ref, true, true, &block);
    if (err == TD_E_NOTFOUND || (err == TD_OK && index >= block.receipt_count))
        answer_none(c);
    else if (err == TD_OK)
        answer_mined(c, &block, &block.receipts[index]);
}

static void by_number_at(struct node_rpc_call *c)
{
    answer_at(c, false);
}

static void by_block_hash_at(struct node_rpc_call *c)
{
    answer_at(c, true);
}

const struct node_rpc_method NODE_RPC_TX[] = {
    {.name = "eth_sendRawTransaction", .prepare = send_prepare, .loop = send_loop},
    {.name = "eth_sendRawTransactionSync",
     .prepare = sync_prepare,
     .loop = sync_loop,
     .finish = sync_finish},
    {.name = "eth_getTransactionByHash",
     .prepare = lookup_prepare,
     .loop = lookup_loop,
     .finish = lookup_finish},
    {.name = "eth_getRawTransactionByHash",
     .prepare = lookup_prepare,
     .loop = lookup_loop,
     .finish = lookup_finish},
    {.name = "debug_getRawTransaction",
     .prepare = lookup_prepare,
     .loop = lookup_loop,
     .finish = lookup_finish},
    {.name = "eth_getTransactionByBlockNumberAndIndex", .prepare = by_number_at},
    {.name = "eth_getTransactionByBlockHashAndIndex", .prepare = by_block_hash_at},
    {.name = "eth_getRawTransactionByBlockNumberAndIndex", .prepare = by_number_at},
    {.name = "eth_getRawTransactionByBlockHashAndIndex", .prepare = by_block_hash_at},
    {.name = "eth_getTransactionReceipt", .prepare = receipt_by_hash},
    {.name = NULL},
};
