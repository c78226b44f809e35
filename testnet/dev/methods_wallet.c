/* Unlocked and impersonated accounts: transactions and signatures without a key in the caller. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "common/json/json.h"
#include "node/rpc/evm/arguments.h"
#include "node/rpc/evm/revert.h"
#include "node/rpc/methods/loss.h"
#include "testnet/dev/dev_internal.h"
#include "testnet/dev/typed_data.h"

/* ---- accounts */

/* Its place in the list, or `count`. */
static uint32_t place_of(const struct td_addr *list, uint32_t count, const struct td_addr *addr)
{
    uint32_t i = 0;
    while (i < count && !td_addr_eq(&list[i], addr))
        i++;
    return i;
}

static const struct td_secp_key *key_of(const struct dev *d, const struct td_addr *addr)
{
    const uint32_t i = place_of(d->accounts, d->account_count, addr);
    return i < d->account_count ? &d->keys[i] : NULL;
}

static bool is_impersonated(const struct dev *d, const struct td_addr *addr)
{
    return place_of(d->impersonated, d->impersonated_count, addr) < d->impersonated_count;
}

static void fail_unknown(struct node_rpc_call *c, const struct td_addr *addr, const char *advice)
{
    char name[TD_ADDR_TEXT_BYTES];
    td_addr_print(name, addr);
    node_rpc_fail(c, NODE_RPC_SERVER, "unknown account %s: %s", name, advice);
}

static void accounts(struct node_rpc_call *c)
{
    const struct dev *d = dev_of(c);
    if (!node_rpc_params(c, 0, 0))
        return;
    node_text_open(&c->out, '[');
    for (uint32_t i = 0; i < d->account_count; i++) {
        node_text_item(&c->out);
        node_text_hex(&c->out, d->accounts[i].b, TD_ADDR_BYTES);
    }
    node_text_close(&c->out, ']');
    node_rpc_answer(c);
}

static void impersonate(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    struct td_addr addr;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_addr(c, 0, &addr))
        return;
    struct td_addr *list = realloc(d->impersonated, (d->impersonated_count + 1u) * sizeof *list);
    if (list != NULL)
        d->impersonated = list;
    if (list != NULL && !is_impersonated(d, &addr))
        list[d->impersonated_count++] = addr;
    dev_answer_done(c, list != NULL ? TD_OK : TD_E_NOMEM);
}

static void stop_impersonating(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    struct td_addr addr;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_addr(c, 0, &addr))
        return;
    const uint32_t i = place_of(d->impersonated, d->impersonated_count, &addr);
    if (i < d->impersonated_count)
        d->impersonated[i] = d->impersonated[--d->impersonated_count];
    dev_answer_done(c, TD_OK);
}

static void impersonate_all(struct node_rpc_call *c)
{
    bool on;
    if (node_rpc_params(c, 1, 1) &&
        node_rpc_read_bool(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0), &on))
        dev_of(c)->impersonates_all = on;
    dev_answer_done(c, TD_OK);
}

/* ---- signatures */

/* r, s and the parity, which becomes 27 or 28 for messages. */
struct signature {
    uint8_t r[32], s[32], v;
};

static struct signature sign(const struct dev *d, const struct td_secp_key *key,
                             const struct td_hash *digest)
{
    struct signature out;
    struct td_sig sig;
    const enum td_error signing = td_secp_sign(d->secp, key, digest, &sig);
    TD_ASSERT(signing == TD_OK); /* but for a chance of 2^-127 */
    memcpy(out.r, sig.b, sizeof out.r);
    memcpy(out.s, sig.b + sizeof out.r, sizeof out.s);
    out.v = out.s[0] >> 7;
    out.s[0] &= 0x7fu;
    return out;
}

static void answer_signature(struct node_rpc_call *c, size_t signer, const struct td_hash *digest)
{
    struct td_addr addr;
    if (!node_rpc_param_addr(c, signer, &addr))
        return;
    const struct td_secp_key *key = key_of(dev_of(c), &addr);
    if (key == NULL) {
        fail_unknown(c, &addr, "only those of eth_accounts can sign");
        return;
    }
    struct signature signature = sign(dev_of(c), key, digest);
    signature.v += 27u;
    node_text_hex(&c->out, &signature, sizeof signature);
    node_rpc_answer(c);
}

/* EIP-191.  The message is hex, or else text. */
static void sign_message(struct node_rpc_call *c, size_t signer, size_t argument)
{
    const json_t *v = node_rpc_param(c, argument);
    struct td_bytes message = td_bytes_of(json_string_value(v), json_string_length(v));
    struct td_keccak k;
    struct td_hash digest;
    char prefix[64];
    if ((!json_is_string(v) || strncmp(json_string_value(v), "0x", 2) == 0) &&
        !node_rpc_read_bytes(c, (struct node_rpc_place){.argument = argument}, v, &message))
        return;
    snprintf(prefix, sizeof prefix, "\031Ethereum Signed Message:\n%zu", message.len);
    td_keccak_init(&k);
    td_keccak_update(&k, prefix, strlen(prefix));
    td_keccak_update(&k, message.ptr, message.len);
    td_keccak_final(&k, &digest);
    answer_signature(c, signer, &digest);
}

static void eth_sign(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 2, 2))
        sign_message(c, 0, 1);
}

static void personal_sign(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 2, 3)) /* the third is a password */
        sign_message(c, 1, 0);
}

/* The data is an object, or its text. */
static void sign_typed_data(struct node_rpc_call *c)
{
    const json_t *v = node_rpc_param(c, 1);
    struct td_hash digest;
    char why[DEV_TYPED_WHY_BYTES] = "want typed data, as an object or as its JSON";
    if (!node_rpc_params(c, 2, 2))
        return;
    json_t *parsed = json_is_string(v)
                         ? node_json_load(td_bytes_of(json_string_value(v), json_string_length(v)),
                                          JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL)
                         : NULL;
    v = parsed != NULL ? parsed : v;
    if (json_is_object(v) && dev_typed_digest(&digest, v, why))
        answer_signature(c, 0, &digest);
    else
        node_rpc_bad(c, (struct node_rpc_place){.argument = 1}, why);
    json_decref(parsed);
}

/* ---- transactions */

/* A tip of 1 wei as the node suggests it, but none where gas is free. */
static void fill_fees(struct exec_tx *tx, const json_t *in, const struct exec_u256 *base_fee)
{
    const char *type = json_string_value(node_rpc_member(in, "type"));
    const bool has_cap = node_rpc_member(in, "maxFeePerGas") != NULL;
    if (node_rpc_member(in, "gasPrice") != NULL)
        return;
    if (node_rpc_member(in, "maxPriorityFeePerGas") == NULL)
        tx->tip_cap = exec_u256_of(!exec_u256_is_zero(has_cap ? &tx->fee_cap : base_fee));
    if (has_cap)
        return;
    if (exec_u256_add(&tx->fee_cap, &tx->tip_cap, base_fee) ||
        exec_u256_add(&tx->fee_cap, &tx->fee_cap, base_fee))
        tx->fee_cap = tx->tip_cap;
    if (tx->type < 2u && type != NULL && strcmp(type, tx->type == 0 ? "0x0" : "0x1") == 0)
        tx->tip_cap = tx->fee_cap;
    else if (tx->type < 2u)
        tx->type = 2;
}

/* Hardhat gives every transaction the greatest gas limit, and expects an error with the revert's
 * data.  So that limit counts as none, but is kept. */
static bool fill_gas(struct node_rpc_call *c, struct exec_tx *tx, const json_t *in, bool sends)
{
    struct dev *d = dev_of(c);
    const bool mines = sends && d->automine;
    const bool good = node_rpc_member(in, "gas") == NULL
                          ? dev_try(c, in, &tx->gas_limit)
                          : !mines || tx->gas_limit != EXEC_TX_GAS_MAX || dev_try(c, in, NULL);
    d->plan.is_pin_tried = d->plan.is_pin_tried || (mines && !good);
    return good;
}

/* Reads argument 0 without what is left out.  False: answered. */
static bool read_request(struct node_rpc_call *c, struct exec_tx *tx)
{
    const struct dev *d = dev_of(c);
    json_t *in = json_array_get(c->params, 0);
    if (node_rpc_member(in, "from") == NULL)
        (void)json_object_set_new(in, "from",
                                  node_json_hex(td_bytes_of(d->accounts[0].b, TD_ADDR_BYTES)));
    return node_rpc_params(c, 1, 1) && node_rpc_read_tx(c, 0, in, tx);
}

static bool fill(struct node_rpc_call *c, struct exec_tx *tx, bool sends)
{
    const struct dev *d = dev_of(c);
    const struct exec_cursor cursor = node_rpc_cursor(&c->rpc->backend);
    const json_t *in = node_rpc_param(c, 0);
    struct exec_account sender;
    node_rpc_fail_error(c, node_rpc_account(&c->rpc->backend, &tx->sender, &sender), "state");
    if (c->done)
        return false;
    const uint64_t pending = node_mempool_nonce(d->pool, &tx->sender);
    if (node_rpc_member(in, "nonce") == NULL)
        tx->nonce = pending > sender.nonce ? pending : sender.nonce;
    tx->has_chain_id = true;
    tx->chain_id = d->genesis.chain_id;
    fill_fees(tx, in, &cursor.base_fee);
    return fill_gas(c, tx, in, sends);
}

static bool check_verdict(struct node_rpc_call *c, const struct exec_tx *tx, enum exec_tx_verdict v)
{
    if (v != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", node_rpc_verdict_text(v, tx, tx->gas_limit));
    return !c->done;
}

/* Encodes *tx and decodes it again, which gives it its hashes.  False: answered. */
static bool encode(struct node_rpc_call *c, struct exec_tx *tx, struct td_bytes *raw)
{
    struct td_arena *arena = &c->worker->arena;
    const size_t room = exec_tx_longest_bytes(tx) + 64u; /* a list's header begins at its longest */
    const struct td_addr sender = tx->sender;
    uint8_t *bytes = td_arena_get(arena, room, 1);
    struct td_writer w;
    td_writer_init(&w, bytes, bytes != NULL ? room : 0);
    exec_tx_encode(&w, tx);
    *raw = td_bytes_of(bytes, w.len);
    if (w.err != TD_OK || td_arena_left(arena) < EXEC_TX_ARENA_BYTES(w.len))
        return check_verdict(c, tx, EXEC_TX_SIZE);
    const bool good = check_verdict(c, tx, exec_tx_decode(tx, arena, *raw, 0));
    tx->sender = sender;
    return good;
}

/* With `key` NULL the sender is impersonated.  False: answered. */
static bool seal(struct node_rpc_call *c, struct exec_tx *tx, const struct td_secp_key *key,
                 struct td_bytes *raw)
{
    dev_impersonate(tx);
    if (!encode(c, tx, raw) || key == NULL)
        return !c->done;
    const struct signature signature = sign(dev_of(c), key, &tx->signing_hash);
    exec_u256_from_be(&tx->r, signature.r, sizeof signature.r);
    exec_u256_from_be(&tx->s, signature.s, sizeof signature.s);
    tx->y_parity = signature.v;
    return encode(c, tx, raw);
}

static void send_as(struct node_rpc_call *c, bool anybody)
{
    struct dev *d = dev_of(c);
    struct exec_tx tx;
    struct td_bytes raw;
    if (!read_request(c, &tx))
        return;
    /* An account with code cannot sign (EIP-3607), so impersonation goes before a key. */
    const bool named = is_impersonated(d, &tx.sender);
    const struct td_secp_key *key = named ? NULL : key_of(d, &tx.sender);
    if (key == NULL && !named && !anybody)
        fail_unknown(c, &tx.sender, "call anvil_impersonateAccount first");
    if (c->done || !fill(c, &tx, true) || !seal(c, &tx, key, &raw) ||
        !check_verdict(c, &tx, exec_tx_admit(&d->genesis.params, d->genesis.version, &tx)) ||
        !node_rpc_loss_check_tx(c, &tx))
        return;
    const enum node_mempool_verdict v = dev_submit(d, &tx, raw);
    if (v != NODE_MEMPOOL_OK && v != NODE_MEMPOOL_QUEUED)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", node_mempool_text(v));
    if (!c->done)
        node_text_hex(&c->out, tx.hash.b, TD_HASH_BYTES);
    node_rpc_answer(c);
}

static void send_transaction(struct node_rpc_call *c)
{
    send_as(c, dev_of(c)->impersonates_all);
}

static void send_unsigned(struct node_rpc_call *c)
{
    send_as(c, true);
}

static void sign_transaction(struct node_rpc_call *c)
{
    struct exec_tx tx;
    struct td_bytes raw;
    if (!read_request(c, &tx))
        return;
    const struct td_secp_key *key = key_of(dev_of(c), &tx.sender);
    if (key == NULL)
        fail_unknown(c, &tx.sender, "only those of eth_accounts can sign");
    else if (fill(c, &tx, false) && seal(c, &tx, key, &raw))
        node_text_hex(&c->out, raw.ptr, raw.len);
    node_rpc_answer(c);
}

const struct node_rpc_method DEV_WALLET[] = {
    {.name = "eth_accounts", .prepare = accounts},
    {.name = "eth_requestAccounts", .prepare = accounts},
    {.name = "eth_sign", .prepare = eth_sign},
    {.name = "personal_sign", .prepare = personal_sign},
    {.name = "eth_signTypedData_v4", .prepare = sign_typed_data},
    {.name = "eth_signTransaction", .prepare = sign_transaction},
    {.name = "eth_sendTransaction", .prepare = send_transaction},
    {.name = "eth_sendUnsignedTransaction", .prepare = send_unsigned},
    DEV_METHOD("impersonateAccount", impersonate),
    DEV_METHOD("stopImpersonatingAccount", stop_impersonating),
    DEV_METHOD("autoImpersonateAccount", impersonate_all),
    {.name = NULL},
};
