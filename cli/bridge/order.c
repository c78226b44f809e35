/* What fast transfers and withdrawals share: an order's terms, its checks, and the wait for a
 * filler. */
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "cli/bridge/bridge_internal.h"
#include "executor/tx.h"

#define FILL_SECONDS 600u

bool bridge_fast_options(struct l1_session *s)
{
    const struct node_bridge_options *o = bridge_options(s);
    const char *offer = o->filler != NULL ? "--filler" : o->max_fee != NULL ? "--max-fee" : NULL;
    const char *other = o->force               ? "--force"
                        : o->message != NULL   ? "--message"
                        : o->valid_for != NULL ? "--valid-for"
                                               : NULL;
    if (!o->fast && (o->fee != NULL || o->filler != NULL))
        return session_fail(s, NODE_EXIT_USAGE, "%s needs --fast",
                            o->fee != NULL ? "--fee" : offer);
    if (o->gas_limit != NULL && !o->force)
        return session_fail(s, NODE_EXIT_USAGE, "--gas-limit needs --force");
    if (o->fast && other != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "--fast and %s exclude each other", other);
    return o->fee == NULL || offer == NULL ||
           session_fail(s, NODE_EXIT_USAGE, "--fee and %s exclude each other", offer);
}

/* ---- what the node says */

bool bridge_node_lists_orders(struct l1_session *s, bool *out)
{
    json_t *contracts;
    if (!session_ask(s, &contracts, NULL, "tandem_l1Contracts", "[]"))
        return false;
    *out = json_is_string(json_object_get(contracts, "advance"));
    json_decref(contracts);
    return true;
}

bool bridge_fail_without_orders(struct l1_session *s)
{
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the L2 node lists no orders: it has not read L1 yet"
                        "\nName another node: --rpc URL");
}

bool bridge_order_read(struct abi_order *out, const json_t *item)
{
    const json_t *order = json_object_get(item, "order"), *token = json_object_get(order, "token");
    out->token = (struct td_addr){{0}};
    return session_get_number(&out->source, order, "source") &&
           session_get_number(&out->destination, order, "destination") &&
           session_get_fixed(out->sender.b, TD_ADDR_BYTES, json_object_get(order, "sender")) &&
           (json_is_null(token) || session_get_fixed(out->token.b, TD_ADDR_BYTES, token)) &&
           session_get_word(&out->amount, order, "amount") &&
           session_get_fixed(out->recipient.b, TD_ADDR_BYTES,
                             json_object_get(order, "recipient")) &&
           session_get_word(&out->fee, order, "fee") &&
           session_get_number(&out->fill_by, order, "fillBy") &&
           session_get_fixed(out->salt.b, TD_HASH_BYTES, json_object_get(order, "salt"));
}

struct td_wei bridge_order_net(const struct abi_order *order)
{
    struct td_wei net;
    return td_wei_sub(&net, &order->amount, &order->fee) == TD_OK ? net : td_wei_of_u64(0);
}

void bridge_order_describe(struct l1_session *s, json_t *report, const struct abi_order *order,
                           const struct bridge_asset *asset)
{
    char recipient[TD_ADDR_TEXT_BYTES], net[BRIDGE_AMOUNT_BYTES], fee[BRIDGE_AMOUNT_BYTES];
    const struct td_wei arrives = bridge_order_net(order);
    const struct td_hash id = node_order_id(order);
    session_put_hash(report, "order", &id);
    session_put_amount(report, "fee", &order->fee);
    session_put_amount(report, "arrives", &arrives);
    td_addr_print(recipient, &order->recipient);
    session_say(s, "it is an order for %s of %s, after a filler's fee of %s", recipient,
                bridge_amount_print(net, asset, &arrives),
                bridge_amount_print(fee, asset, &order->fee));
}

/* ---- before it is sent */

static bool is_withdrawal(const struct l1_session *s, const struct bridge_order *o)
{
    return o->there == s->l1;
}

/* Runs a fill by the sender. */
static bool simulate_ether(struct l1_session *s, const struct bridge_order *o)
{
    uint8_t data[L1_ABI_SELECTOR + NODE_ORDER_BYTES];
    char why[SESSION_LINE_BYTES];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    abi_advance_fill(&w, o->terms);
    const struct l1_call fill = {
        .to = o->advance, .value = bridge_order_net(&o->terms), .data = td_bytes_of(data, w.len)};
    return bridge_try_ether(s, o->there, &s->account, &fill, why) &&
           (why[0] == '\0' ||
            session_fail(s, NODE_EXIT_CHECK_FAILED,
                         "a trial of the payment to the recipient fails: %.160s\nGive "
                         "--to an account that takes ether",
                         why));
}

static bool try_transfer(struct l1_session *s, const struct td_addr *token, struct td_addr from,
                         struct td_addr to, struct td_wei amount, bool *reverted)
{
    uint8_t transfer[L1_ABI_SELECTOR + 2u * L1_ABI_WORD], reason[L1_ABI_SELECTOR];
    const struct l1_rpc_call call = {
        .from = from, .to = *token, .data = td_bytes_of(transfer, sizeof transfer)};
    struct l1_head head;
    struct td_writer w;
    td_writer_init(&w, transfer, sizeof transfer);
    abi_erc20_transfer(&w, to, amount);
    while (l1_rpc_head(s->l1, L1_LATEST, &head) != TD_OK ||
           l1_rpc_try(s->l1, &call, &head, reverted, reason) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

/* A token of L1 may bar a recipient, or the escrow.  The bridge holds enough of it for a trial. The
 * escrow can only try to send nothing, which tells something if the bridge may do that. */
static bool simulate_token(struct l1_session *s, const struct bridge_order *o)
{
    const struct abi_order *t = &o->terms;
    const struct td_hash id = node_order_id(t);
    const struct td_addr escrow = node_order_escrow(&o->advance, &id);
    const struct td_wei nothing = {{0}};
    bool bars_recipient, bars_entry, bars_exit, bars_nothing;
    if (!try_transfer(s, &t->token, s->contract, t->recipient, t->amount, &bars_recipient) ||
        !try_transfer(s, &t->token, s->contract, escrow, t->amount, &bars_entry) ||
        !try_transfer(s, &t->token, escrow, t->recipient, nothing, &bars_exit) ||
        !try_transfer(s, &t->token, s->contract, t->recipient, nothing, &bars_nothing))
        return false;
    if (bars_recipient)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the token refuses to pay the recipient on L1\nGive --to an "
                            "account that may hold it");
    return !(bars_entry || (bars_exit && !bars_nothing)) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "it would be lost: the token bars the escrow through which a fast "
                        "withdrawal goes, so only a standard one arrives");
}

/* An account without code takes any ether, and a bridged token bars nobody. */
static bool simulate(struct l1_session *s, const struct bridge_order *o)
{
    uint8_t byte;
    size_t len;
    if (!td_addr_is_zero(&o->terms.token))
        return !is_withdrawal(s, o) || simulate_token(s, o);
    return bridge_read_code(s, o->there, &o->terms.recipient, &byte, 1, &len) &&
           (len == 0 || simulate_ether(s, o));
}

static bool need_orders(struct l1_session *s)
{
    bool listed;
    return bridge_node_lists_orders(s, &listed) && (listed || bridge_fail_without_orders(s));
}

static void name_run(const struct l1_session *s, struct abi_order *terms)
{
    terms->source = s->chain_id;
    terms->sender = s->account;
    /* The run's name is random, and outlives an interruption. */
    td_keccak256(&terms->salt, s->run, strlen(s->run));
}

bool bridge_order_prepare(struct l1_session *s, struct bridge_order *o)
{
    char fee[BRIDGE_AMOUNT_BYTES], net[BRIDGE_AMOUNT_BYTES], whole[BRIDGE_AMOUNT_BYTES];
    const bool withdraws = is_withdrawal(s, o);
    uint64_t source_s, destination_s;
    name_run(s, &o->terms);
    bool good = need_orders(s) &&
                bridge_need_pinned(s, NODE_PINNED_ADVANCE, withdraws ? s->l2 : o->there,
                                   withdraws ? "L2" : "the destination") &&
                bridge_order_fee(s, o->asset, &o->terms) && bridge_read_time(s, s->l2, &source_s) &&
                bridge_read_time(s, o->there, &destination_s);
    if (good) {
        /* An idle chain's head may be old. */
        o->terms.fill_by = FILL_SECONDS + (source_s > destination_s ? source_s : destination_s);
        good = simulate(s, o);
    }
    if (!good) {
        session_end(s);
        return false;
    }
    const struct td_wei arrives = bridge_order_net(&o->terms);
    session_say(s, "a filler pays the recipient %s, and keeps a fee of %s",
                bridge_amount_print(net, o->asset, &arrives),
                bridge_amount_print(fee, o->asset, &o->terms.fee));
    session_say(s, "if nobody fills it within %u minutes, the whole %s %s at the standard time",
                FILL_SECONDS / 60u, bridge_amount_print(whole, o->asset, &o->terms.amount),
                withdraws ? "can be claimed" : "arrives");
    return true;
}

/* ---- afterwards */

static bool read_call(struct abi_order *out, struct td_bytes data)
{
    struct abi_advance_withdraw_args withdraw;
    struct abi_l2_bridge_send_args send;
    if (!abi_advance_withdraw_decode(&withdraw, data))
        return abi_l2_bridge_send_decode(&send, data) && node_order_read_message(out, send.message);
    *out = withdraw.order;
    return true;
}

/* Only an earlier run knew the order's fee and time.  The sender's signature vouches for them, and
 * the salt for the run. */
static bool recall_terms(struct l1_session *s, struct abi_order *terms, const char *hash)
{
    uint8_t raw[SESSION_CALLDATA_BYTES];
    struct abi_order sent = {};
    struct td_arena arena;
    struct exec_tx tx;
    size_t len;
    json_t *answer;
    if (!session_ask(s, &answer, NULL, "eth_getRawTransactionByHash", "[\"%s\"]", hash))
        return false;
    bool good = session_get_bytes(raw, sizeof raw, &len, answer);
    json_decref(answer);
    if (td_mem_arena_new(&arena, EXEC_TX_ARENA_BYTES(sizeof raw)) != TD_OK)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    name_run(s, terms);
    good = good && exec_tx_decode(&tx, &arena, td_bytes_of(raw, len), s->chain_id) == EXEC_TX_OK &&
           exec_tx_recover(&tx) == EXEC_TX_OK && td_addr_eq(&tx.sender, &s->account) &&
           read_call(&sent, tx.data) && td_hash_eq(&sent.salt, &terms->salt);
    td_mem_arena_free(&arena);
    terms->fee = sent.fee;
    terms->fill_by = sent.fill_by;
    return good || session_bad_answer(s, "eth_getRawTransactionByHash");
}

static bool read_sent(struct l1_session *s, struct bridge_order *o, const struct td_hash *tx)
{
    const char *method = is_withdrawal(s, o) ? "tandem_getWithdrawal" : "tandem_getTransfer";
    char hash[TD_HASH_TEXT_BYTES];
    uint64_t batch, index;
    struct abi_order shown = {};
    json_t *item;
    td_hash_print(hash, tx);
    if (!need_orders(s) || (o->terms.fill_by == 0 && !recall_terms(s, &o->terms, hash)) ||
        !session_ask(s, &item, NULL, method, "[\"%s\"]", hash))
        return false;
    const bool good = bridge_order_read(&shown, item) &&
                      session_get_number(&batch, item, "batch") &&
                      session_get_number(&index, item, "index");
    json_decref(item);
    const struct td_wei arrives = bridge_order_net(&o->terms);
    const struct td_hash id = node_order_id(&o->terms), named = node_order_id(&shown);
    if (!good || !td_hash_eq(&id, &named)) /* another's fill would be reported */
        return session_bad_answer(s, method);
    session_put_number(s->result, "batch", batch);
    session_put_number(s->result, "index", index);
    session_put_hash(s->result, "order", &id);
    session_put_amount(s->result, "fee", &o->terms.fee);
    session_put_amount(s->result, "arrives", &arrives);
    session_put_number(s->result, "fillBy", o->terms.fill_by);
    return true;
}

static void report(struct l1_session *s, const struct bridge_order *o,
                   const struct abi_advance_orders_result *record, bool late)
{
    char amount[BRIDGE_AMOUNT_BYTES], filler[TD_ADDR_TEXT_BYTES];
    const struct td_wei net = bridge_order_net(&o->terms);
    /* L1 knows a withdrawal's fill by the id that this command has computed. */
    const bool is_sure =
        is_withdrawal(s, o) || session_trusts(s, bridge_options(s)->destination_rpc);
    if (!td_addr_is_zero(&record->payee)) {
        td_addr_print(filler, &record->payee);
        bridge_put_outcome(s->result, is_sure, "filled");
        session_put_address(s->result, "filler", &record->payee);
        bridge_say_outcome(s, is_sure, "filled: %s has paid the recipient %s", filler,
                           bridge_amount_print(amount, o->asset, &net));
    } else if (record->settled) {
        bridge_put_outcome(s->result, is_sure, "delivered");
        bridge_say_outcome(s, is_sure, "delivered: the recipient has been paid");
    } else if (late) {
        /* Only the source's node says that the order exists. */
        const bool is_due = bridge_trusts_nodes(s);
        bridge_put_outcome(s->result, is_due, "unfilled");
        session_put_amount(s->result, "arrives", is_due ? &o->terms.amount : &net);
        bridge_say_outcome(s, is_due,
                           "nobody has filled it, so the recipient gets the whole amount at the "
                           "standard time");
    }
}

bool bridge_order_follow(struct l1_session *s, struct bridge_order *o, const struct td_hash *tx)
{
    char when[BRIDGE_TIME_BYTES];
    session_put_text(s->result, "status", "sent");
    session_put_hash(s->result, "l2Transaction", tx);
    if (!read_sent(s, o, tx))
        return false;
    for (;;) {
        struct abi_advance_orders_result record;
        struct l1_head head;
        /* In this order, so that a fill in the last second is not missed. */
        if (!bridge_read_head(s, o->there, &head) ||
            !session_call(s, o->there, &o->advance,
                          abi_advance_orders(node_order_id(&o->terms), &record)))
            return false;
        report(s, o, &record, head.time > o->terms.fill_by);
        if (s->o->no_wait || !session_is(s->result, "status", "sent"))
            break;
        session_wait(s, "a filler, until %s", bridge_time_print(when, o->terms.fill_by));
    }
    if (session_is(s->result, "status", "sent"))
        bridge_sent_only(s);
    session_end(s);
    return true;
}
