/* `tandem bridge transfer`: the source's part, and watching the destination. */
#include <inttypes.h>
#include <string.h>

#include "base/core/keccak.h"
#include "cli/bridge/bridge_internal.h"
#include "home/argument.h"
#include "settlement/client/inspect.h"

#define NAME "transfer"
#define LIFETIME_DEFAULT_S (UINT64_C(30) * 86400u)
/* Of an order: its filler loses the fill if the transfer goes back. */
#define LIFETIME_FAST_S (UINT64_C(365) * 86400u)
#define LIFETIME_MAX_S (UINT64_C(3650) * 86400u)
/* Only a development chain settles this soon, and tests let its transfers expire. */
#define DEVELOPMENT_DELAY_MAX_S 60u
#define TIMEOUT_MS 15000u

struct transfer {
    struct bridge_asset asset;
    struct td_wei amount;
    struct td_addr to, l2_bridge;
    uint64_t destination, lifetime_s;
    uint64_t deadline; /* 0: an earlier run has chosen it */
    uint8_t message[NODE_TRANSFER_MESSAGE_BYTES_MAX];
    size_t message_len;
    struct l1_rpc *there; /* a node of the destination, or NULL */
};

/* ---- options */

static bool read_message(struct l1_session *s, struct transfer *t)
{
    const char *text = bridge_options(s)->message;
    if (text == NULL)
        return true;
    const size_t len = strlen(text);
    const bool hex = strncmp(text, "0x", 2) == 0;
    if (!hex && len <= sizeof t->message)
        memcpy(t->message, text, t->message_len = len);
    if (hex && td_hex_decode(t->message, sizeof t->message, &t->message_len, TD_HEX_PREFIXED, text,
                             len) != TD_OK)
        t->message_len = 0;
    return t->message_len > 0 ||
           session_fail(s, NODE_EXIT_USAGE, "--message takes 1 to %u bytes: text, or hex behind 0x",
                        NODE_TRANSFER_MESSAGE_BYTES_MAX);
}

static bool read_options(struct l1_session *s, struct transfer *t)
{
    const struct node_bridge_options *o = bridge_options(s);
    t->lifetime_s = o->fast ? LIFETIME_FAST_S : LIFETIME_DEFAULT_S;
    if (!bridge_fast_options(s))
        return false;
    if (o->fast && o->destination_rpc == NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "--fast checks the destination first\nAdd --destination-rpc URL");
    if (o->chain == NULL || !node_cli_number(&t->destination, o->chain, 1, INT64_MAX))
        return session_fail(s, NODE_EXIT_USAGE,
                            "--chain ID names the destination, by its chain id");
    if (t->destination == s->chain_id)
        return session_fail(s, NODE_EXIT_USAGE, "--chain: %" PRIu64 " is the source itself",
                            t->destination);
    if (o->valid_for != NULL &&
        !node_cli_duration(&t->lifetime_s, o->valid_for, NODE_CLI_SECOND_NS, 1, LIFETIME_MAX_S))
        return session_fail(s, NODE_EXIT_USAGE,
                            "--valid-for: 1 to %" PRIu64 " seconds, or a time such as 7d",
                            LIFETIME_MAX_S);
    if (!read_message(s, t) || !session_address_option(s, "--to", o->to, &t->to))
        return false;
    const bool only_message =
        t->message_len > 0 && o->token == NULL && strcmp(o->argument, "0") == 0;
    return only_message || bridge_asset_options(s, &t->asset, &t->amount);
}

bool bridge_open_destination(struct l1_session *s, struct l1_rpc **out, uint64_t *id)
{
    const char *url = bridge_options(s)->destination_rpc;
    const struct l1_rpc_config config = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
    char why[160];
    if (l1_rpc_new(out, &config, why) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "--destination-rpc: %s", why);
    return l1_rpc_chain_id(*out, id) == TD_OK ||
           session_fail(s, NODE_EXIT_UNAVAILABLE, "--destination-rpc: no answer: %s",
                        l1_rpc_why(*out));
}

static bool open_destination(struct l1_session *s, struct transfer *t)
{
    uint64_t id = 0;
    return bridge_options(s)->destination_rpc == NULL ||
           (bridge_open_destination(s, &t->there, &id) &&
            (id == t->destination || session_fail(s, NODE_EXIT_CONFIG,
                                                  "--destination-rpc serves chain %" PRIu64
                                                  "\nName a node of chain %" PRIu64,
                                                  id, t->destination)));
}

/* ---- before anything is burned */

bool bridge_find_chain(struct l1_session *s, uint64_t id, const char *option, struct td_addr *out)
{
    struct td_addr hub;
    if (!session_call(s, s->l1, &s->contract, abi_bridge_message_hub(&hub)) ||
        !session_call(s, s->l1, &hub, abi_message_hub_chains(id, out)))
        return false;
    return !td_addr_is_zero(out) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "UnknownChain: chain %" PRIu64 " is not behind this bridge\nCheck %s", id,
                        option);
}

/* The user trusts the destination from here on, so its mode is shown. */
static bool check_destination(struct l1_session *s, const struct transfer *t)
{
    struct td_addr chain;
    return bridge_find_chain(s, t->destination, "--chain", &chain) &&
           bridge_show_data_mode(s, &chain, "the destination") &&
           (bridge_options(s)->to == NULL ||
            bridge_check_recipient_there(s, &chain, t->there, &t->to));
}

static bool check_route(struct l1_session *s, const struct transfer *t)
{
    bool announced = false, answered, exists;
    uint8_t reason[L1_REVERT_BYTES] = {0};
    struct td_hash id;
    if (!session_try_call(s, s->l2, L1_LATEST, &t->l2_bridge,
                          abi_l2_bridge_announced(t->destination, &announced), &answered) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_has_l2_bridge(s->chain_id, &exists)))
        return false;
    /* Without an L2 bridge the call would succeed, and strand its ether, so L1 is asked too. */
    td_keccak256(&id, ABI_ERROR_UnknownDestination, sizeof ABI_ERROR_UnknownDestination - 1u);
    memcpy(reason, id.b, L1_ABI_SELECTOR);
    return (announced && exists) || session_refused(s, "the " NAME, reason);
}

static bool check_lifetime(struct l1_session *s, const struct transfer *t)
{
    struct abi_rules rules;
    return bridge_options(s)->valid_for == NULL ||
           (session_call(s, s->l1, &s->chain, abi_chain_rules(&rules)) &&
            (t->lifetime_s > rules.finality_delay ||
             rules.finality_delay <= DEVELOPMENT_DELAY_MAX_S ||
             session_fail(s, NODE_EXIT_USAGE,
                          "--valid-for: it would expire before it can be delivered, since this "
                          "chain settles %" PRIu32 " seconds after a proof",
                          rules.finality_delay)));
}

static void warn_of_recipient(struct l1_session *s, const struct transfer *t)
{
    struct l1_head head;
    uint8_t byte;
    size_t len = 1;
    if (t->message_len > 0 && t->there != NULL &&
        l1_rpc_head(t->there, L1_LATEST, &head) == TD_OK &&
        l1_rpc_code(t->there, &t->to, &head, &byte, sizeof byte, &len) == TD_OK && len == 0)
        node_cli_warn(s->cli, s->err,
                      "the recipient has no code, and a message needs `receiveMessage`: unless it "
                      "gets some, the transfer comes back after its deadline");
}

static bool prepare(struct l1_session *s, const struct transfer *t)
{
    struct td_wei have;
    /* With a message, a transfer to an address without code comes back. */
    if (!check_destination(s, t) || !check_route(s, t) || !check_lifetime(s, t) ||
        (t->message_len == 0 && !bridge_check_contract(s, s->l2, t->there, &t->to, NULL)) ||
        !bridge_balance_on_l2(s, &t->asset, &have) ||
        !bridge_asset_covers(s, &t->asset, "L2", &have, &t->amount)) {
        session_end(s);
        return false;
    }
    warn_of_recipient(s, t);
    return true;
}

/* ---- sending */

static bool make_call(struct l1_session *s, struct transfer *t, const struct td_addr *to,
                      struct td_bytes message, struct l1_call *out)
{
    uint64_t now_s;
    struct td_writer w;
    if (!bridge_read_time(s, s->l2, &now_s))
        return false;
    t->deadline = now_s + t->lifetime_s;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_l2_bridge_send(&w, t->destination, t->asset.token, *to, t->amount, message, t->deadline);
    *out = (struct l1_call){.to = t->l2_bridge, .data = td_bytes_of(s->calldata, w.len)};
    if (td_addr_is_zero(&t->asset.token))
        out->value = t->amount;
    return true;
}

/* The place that the node names must hold this transfer, and not just any that was delivered. */
static bool confirm_own(struct l1_session *s, const struct transfer *t, struct bridge_sent *sent,
                        const json_t *answer)
{
    sent->terms =
        (struct node_transfer){.destination = t->destination,
                               .token = t->asset.token,
                               .sender = s->account,
                               .recipient = t->to,
                               .amount = t->amount,
                               .total = sent->terms.total,
                               .deadline = t->deadline != 0 ? t->deadline : sent->terms.deadline};
    return bridge_sent_confirm(s, sent, &t->l2_bridge, answer) &&
           (!sent->confirmed ||
            td_bytes_eq(sent->terms.message, td_bytes_of(t->message, t->message_len)) ||
            session_bad_answer(s, "tandem_getTransfer"));
}

/* One look at both chains.  `awaited` stays empty once the transfer is finished, and *status gets
 * its outcome. */
static bool poll_transfer(struct l1_session *s, const struct transfer *t, const char *tx,
                          const json_t *answer, char awaited[SESSION_LINE_BYTES],
                          const char **status)
{
    struct bridge_sent sent;
    uint8_t outcome;
    if (!bridge_sent_read(&sent, answer))
        return session_bad_answer(s, "tandem_getTransfer");
    const uint64_t batch = sent.proof.abi.batch, index = sent.proof.abi.index;
    session_put_number(s->result, "batch", batch);
    session_put_number(s->result, "index", index);
    if (t->there == NULL || s->o->no_wait)
        return true;
    if (!session_call(s, t->there, &t->l2_bridge,
                      abi_l2_bridge_outcome(s->chain_id, batch, index, &outcome)) ||
        (outcome != 0 && !confirm_own(s, t, &sent, answer)))
        return false;
    if (sent.confirmed)
        *status = outcome == 1 ? "delivered" : "returned";
    else if (outcome == 0 && session_is(answer, "stage", "finalized"))
        snprintf(awaited, SESSION_LINE_BYTES, "a relayer, or `tandem bridge deliver %s`", tx);
    else
        snprintf(awaited, SESSION_LINE_BYTES, "batch %" PRIu64 " to be settled", batch);
    return true;
}

static bool follow(struct l1_session *s, const struct transfer *t, const struct session_step *step)
{
    char tx[TD_HASH_TEXT_BYTES];
    const char *status = NULL;
    const bool is_sure = bridge_trusts_nodes(s);
    td_hash_print(tx, &step->tx);
    session_put_text(s->result, "status", "sent");
    session_put_hash(s->result, "l2Transaction", &step->tx);
    for (;;) {
        char awaited[SESSION_LINE_BYTES] = "";
        json_t *answer;
        if (!session_ask(s, &answer, NULL, "tandem_getTransfer", "[\"%s\"]", tx))
            return false;
        const bool good = poll_transfer(s, t, tx, answer, awaited, &status);
        json_decref(answer);
        if (!good)
            return false;
        if (awaited[0] == '\0')
            break;
        session_wait(s, "%s", awaited);
    }
    if (status == NULL) {
        session_end(s);
        bridge_sent_only(s);
        session_say(
            s,
            "a relayer delivers it once its batch is settled, and so does `tandem bridge deliver`");
        return true;
    }
    const bool has_arrived = strcmp(status, "delivered") == 0;
    if (has_arrived || is_sure)
        session_end(s);
    bridge_put_outcome(s->result, is_sure, status);
    bridge_say_outcome(s, is_sure, "%s", status);
    return has_arrived ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "it was not delivered before its deadline\nIts value is on the way back "
                        "to the sender");
}

/* An earlier run's order needs no offer.  Should it revert, the empty call that would be its next
 * try is refused. */
static bool send_fast(struct l1_session *s, struct transfer *t, struct session_step *step,
                      bool started)
{
    struct bridge_order o = {.terms = {.destination = t->destination,
                                       .token = t->asset.token,
                                       .amount = t->amount,
                                       .recipient = t->to},
                             .asset = &t->asset,
                             .there = t->there};
    uint8_t message[NODE_ORDER_MESSAGE_BYTES];
    step->call.to = t->l2_bridge;
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &o.advance) ||
        !(started || bridge_order_prepare(s, &o)))
        return false;
    node_order_message(message, &o.terms);
    return (started ||
            make_call(s, t, &o.advance, td_bytes_of(message, sizeof message), &step->call)) &&
           session_send(s, step) && bridge_order_follow(s, &o, &step->tx);
}

static bool run(struct l1_session *s, struct transfer *t)
{
    char amount[BRIDGE_AMOUNT_BYTES], to[TD_ADDR_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES];
    char message[TD_HASH_TEXT_BYTES], payment[2u * SESSION_LINE_BYTES];
    const bool fast = bridge_options(s)->fast;
    struct session_step step = {.name = NAME, .on_l2 = true};
    struct td_hash digest;
    bool started;
    if (!session_need_contract(s) || !read_options(s, t) || !session_need_node(s) ||
        !open_destination(s, t) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&t->l2_bridge)))
        return false;
    td_addr_print(to, &t->to);
    td_addr_print(token, &t->asset.token);
    td_wei_print(amount, &t->amount);
    td_keccak256(&digest, t->message, t->message_len);
    td_hash_print(message, &digest);
    snprintf(payment, sizeof payment, NAME " %s %s %s %" PRIu64, amount, token, to, t->destination);
    if (!session_begin(s, "%s %s", payment, fast ? "fast" : message))
        return false;
    bridge_asset_put(s->result, &t->asset, &t->amount);
    session_put_address(s->result, "to", &t->to);
    session_put_number(s->result, "destination", t->destination);
    session_say(s, "sending %s to %s on chain %" PRIu64,
                bridge_amount_print(amount, &t->asset, &t->amount), to, t->destination);
    if (!session_started(s, &step, &started))
        return false;
    if (!started && t->message_len == 0 &&
        !(fast ? session_check_other_way(s, payment, message, "without --fast")
               : session_check_other_way(s, payment, "fast", "with --fast")))
        return false;
    if (!started && !prepare(s, t))
        return false;
    if (fast)
        return send_fast(s, t, &step, started);
    if (!make_call(s, t, &t->to, td_bytes_of(t->message, t->message_len), &step.call))
        return false;
    if (started)
        t->deadline = 0;
    return session_send(s, &step) && follow(s, t, &step);
}

bool bridge_transfer(struct l1_session *s)
{
    struct transfer t = {.there = NULL};
    const bool good = run(s, &t);
    l1_rpc_free(t.there);
    return good;
}
