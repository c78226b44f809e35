/* `tandem force`: a transaction that reaches L2 through L1's inbox. */
#include <inttypes.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "cli/bridge/bridge_internal.h"
#include "common/config/typed.h"
#include "home/argument.h"
#include "l1/calls/loss.h"

#define NAME "request"

static bool read_hex(struct l1_session *s, const char *name, const char *text,
                     uint8_t out[EXEC_INBOX_DATA_BYTES_MAX], size_t *len)
{
    const enum td_error err =
        td_hex_decode(out, EXEC_INBOX_DATA_BYTES_MAX, len, TD_HEX_EITHER, text, strlen(text));
    if (err == TD_E_NOSPACE)
        return session_fail(s, NODE_EXIT_USAGE, "%s is longer than the %u bytes of a request", name,
                            EXEC_INBOX_DATA_BYTES_MAX);
    return err == TD_OK ||
           session_fail(s, NODE_EXIT_USAGE, "%s is not an even number of hex digits", name);
}

/* L2 would consume anything else without effect, and keep the fee. */
static bool check_transaction(struct l1_session *s, struct td_bytes raw, struct td_addr *sender,
                              uint64_t *nonce)
{
    struct td_arena arena;
    struct exec_tx tx;
    if (td_mem_arena_new(&arena, EXEC_TX_ARENA_BYTES(raw.len)) != TD_OK)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    enum exec_tx_verdict verdict = exec_tx_decode(&tx, &arena, raw, s->chain_id);
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_check_uncapped(&tx, s->chain_id, EXEC_VERSION_MAX);
    /* Under release 0.1's contract, which has no bridge, only the block limits the gas. */
    if (verdict == EXEC_TX_OK && tx.gas_limit > EXEC_TX_GAS_MAX && !td_addr_is_zero(&s->contract))
        verdict = EXEC_TX_GAS_CAP;
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_recover(&tx);
    td_mem_arena_free(&arena);
    if (verdict != EXEC_TX_OK)
        return session_fail(s, NODE_EXIT_USAGE,
                            "that is no signed transaction that this chain could run: %s\nMake one "
                            "with `cast mktx` "
                            "or a wallet's eth_signTransaction",
                            exec_tx_verdict_text(verdict));
    *sender = tx.sender;
    *nonce = tx.nonce;
    if (node_loss_by_replay(&tx) && !s->development)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, NODE_LOSS_BY_REPLAY);
    return tx.is_create || bridge_check_call(s, &tx.to, !exec_u256_is_zero(&tx.value), tx.data);
}

/* Forcing must work without a node, and against one that censors. */
static bool check_nonce(struct l1_session *s, const struct td_addr *sender, uint64_t nonce)
{
    char refusal[SESSION_LINE_BYTES];
    struct l1_head head;
    json_t *status;
    uint64_t next;
    if (!session_has_node(s) || l1_rpc_head(s->l2, L1_LATEST, &head) != TD_OK ||
        l1_rpc_nonce(s->l2, sender, &head, &next) != TD_OK || next <= nonce)
        return s->code == NODE_EXIT_OK;
    if (!session_trusts(s, s->o->rpc)) {
        node_cli_warn(s->cli, s->err,
                      "a remote node says that its nonce is used; L2 would skip it");
        return true;
    }
    if (!session_ask(s, &status, refusal, "tandem_status", "[]"))
        return false;
    const bool is_stalled = json_is_true(json_object_get(status, "stalled"));
    json_decref(status);
    if (is_stalled) /* an escape may drop the block that has used it */
        return true;
    session_end(s);
    session_put_text(s->result, "status", "skipped");
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "nothing is sent: nonce %" PRIu64 " is used, so L2 would skip it\n"
                        "It may have run already; the account's next nonce is %" PRIu64,
                        nonce, next);
}

static const char *hash_text(char out[TD_HASH_TEXT_BYTES], struct td_bytes bytes)
{
    struct td_hash hash;
    td_keccak256(&hash, bytes.ptr, bytes.len);
    td_hash_print(out, &hash);
    return out;
}

/* Forces a signed transaction, in a step of this name, and follows it.  Release 0.1's contract has
 * only `request`, and takes no fee for this kind. */
static bool force_without_bridge(struct l1_session *s, const char *name, struct td_bytes raw)
{
    struct session_step step = {.name = name, .call.to = s->chain};
    struct td_writer w;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_chain_request(&w, EXEC_INBOX_RAW, (struct td_addr){{0}}, 0, raw);
    step.call.data = td_bytes_of(s->calldata, w.len);
    return session_send(s, &step) && bridge_follow(s, &step.tx);
}

/* Asks the L2 node for s->chain_id if it is unknown, since release 0.1's contract does not tell it.
 */
static bool learn_chain_id(struct l1_session *s)
{
    json_t *id;
    if (s->chain_id != 0)
        return true;
    if (!session_need_node(s) || !session_ask(s, &id, NULL, "eth_chainId", "[]"))
        return false;
    const bool good = session_get_number(&s->chain_id, id, NULL);
    json_decref(id);
    return good || session_bad_answer(s, "eth_chainId");
}

static bool force_signed(struct l1_session *s)
{
    uint8_t raw[EXEC_INBOX_DATA_BYTES_MAX];
    char hash[TD_HASH_TEXT_BYTES];
    struct exec_inbox_op op = {.kind = EXEC_INBOX_RAW, .data.ptr = raw};
    struct td_addr sender;
    uint64_t nonce;
    bool started;
    if (!read_hex(s, "the transaction", bridge_options(s)->argument, raw, &op.data.len) ||
        !learn_chain_id(s) || !check_transaction(s, op.data, &sender, &nonce) ||
        !session_begin(s, "force %s", hash_text(hash, op.data)))
        return false;
    session_say(s, "forcing transaction %s", hash);
    if (!session_started(s, &(struct session_step){.name = NAME}, &started) ||
        !(started || check_nonce(s, &sender, nonce)))
        return false;
    return td_addr_is_zero(&s->contract) ? force_without_bridge(s, NAME, op.data)
                                         : bridge_submit(s, NAME, &op);
}

static bool force_call(struct l1_session *s)
{
    uint8_t data[EXEC_INBOX_DATA_BYTES_MAX];
    char to[TD_ADDR_TEXT_BYTES], value[BRIDGE_AMOUNT_BYTES], hash[TD_HASH_TEXT_BYTES];
    struct l1_call call = {.data.ptr = data};
    const char *why = bridge_options(s)->value != NULL
                          ? node_amount_parse(&call.value, bridge_options(s)->value)
                          : NULL;
    bool started;
    if (why != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "--value \"%.80s\" %s", bridge_options(s)->value,
                            why);
    if (bridge_options(s)->value != NULL)
        node_cli_warn_of_dust(s->cli, s->err, "--value", bridge_options(s)->value, &call.value);
    if (!session_need_contract(s) ||
        !session_address_option(s, "--to", bridge_options(s)->to, &call.to) ||
        (bridge_options(s)->data != NULL &&
         !read_hex(s, "--data", bridge_options(s)->data, data, &call.data.len)) ||
        !bridge_check_call(s, &call.to, !td_wei_is_zero(&call.value), call.data))
        return false;
    td_addr_print(to, &call.to);
    if (!session_begin(s, "force %s %s %s", to, session_ether_print(value, &call.value),
                       hash_text(hash, call.data)))
        return false;
    session_say(s, "forcing a call of %s with %s from the sender's balance on L2", to, value);
    return session_started(s, &(struct session_step){.name = NAME}, &started) &&
           (started || td_wei_is_zero(&call.value) ||
            bridge_check_contract(s, s->l1, bridge_node_if_any(s), &call.to, nullptr)) &&
           bridge_submit_call(s, NAME, &call, started);
}

bool bridge_force(struct l1_session *s)
{
    const struct node_bridge_options *o = bridge_options(s);
    if (o->argument == NULL
            ? o->to == NULL
            : o->to != NULL || o->value != NULL || o->data != NULL || o->gas_limit != NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "name either a signed transaction, or a call with --to ADDRESS");
    return o->argument != NULL ? force_signed(s) : force_call(s);
}
