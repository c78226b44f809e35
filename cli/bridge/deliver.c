/* `tandem bridge deliver`: what a relayer does, for the transfers of one transaction.
 *
 *     settled ─▶ relay ─▶ deliver
 *                       ╰───▶ after the deadline: send back ─▶ the same steps for the return
 *
 * Each step is chosen from the contracts' state, so a relayer may work on the transfer as well. */
#include <inttypes.h>
#include <string.h>

#include "cli/bridge/bridge_internal.h"

#define LOG_BLOCKS 10000u /* the most that a node serves at once */
#define OUTCOME_DELIVERED 1u

struct side {
    struct l1_rpc *rpc;
    uint64_t id;
    struct td_addr contract;
};

/* One direction.  The session's L2 is switched between its two sides. */
struct route {
    struct side source, destination;
    struct td_addr l2_bridge;
    const struct td_addr *redirect; /* --to, or NULL */
    bool back;                      /* opposite to what the arguments name */
};

struct crossing {
    const json_t *answer; /* of tandem_getTransfer */
    struct bridge_sent sent;
    json_t *report; /* its part of the result */
    bool has_order;
    struct abi_order order;    /* as its payload has it */
    struct bridge_asset asset; /* of an order */
};

enum action { AWAIT_FINALITY, RELAY, DELIVER, SEND_BACK, DELIVERED, RETURNED };

static void use(struct l1_session *s, const struct side *side)
{
    s->l2 = side->rpc;
    s->chain_id = side->id;
    s->chain = side->contract;
}

/* With the source in use. */
static bool read_crossing(struct l1_session *s, const struct route *r, struct crossing *c,
                          const json_t *answer)
{
    c->answer = answer;
    if (c->sent.confirmed) /* a later answer must not put another transfer in its place */
        return true;
    if (!bridge_sent_read(&c->sent, answer) || c->sent.terms.destination != r->destination.id)
        return session_bad_answer(s, "tandem_getTransfer");
    return bridge_sent_confirm(s, &c->sent, &r->l2_bridge, answer);
}

/* ---- one step */

/* --to must never end in a payment to another address. */
static bool may_redirect(struct l1_session *s, const struct route *r, const struct crossing *c,
                         bool late)
{
    const struct node_transfer *t = &c->sent.terms;
    const struct td_addr *owner = t->deadline == 0 ? &t->recipient : &t->sender;
    char address[TD_ADDR_TEXT_BYTES];
    td_addr_print(address, owner);
    if (t->deadline != 0 && !late)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "--to redirects only a return, and this transfer's deadline has not "
                            "passed\nLeave out --to, or wait for the deadline");
    if (!td_addr_eq(owner, &s->account))
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "only %s, to which it returns, can redirect it\nGive its key as --sender; a "
            "contract must call `deliverTo` itself",
            address);
    /* A late transfer has yet to turn round. */
    return late ? bridge_check_contract(s, r->destination.rpc, r->source.rpc, r->redirect, nullptr)
                : bridge_check_contract(s, r->source.rpc, r->destination.rpc, r->redirect, nullptr);
}

static bool choose(struct l1_session *s, const struct route *r, const struct crossing *c,
                   enum action *out)
{
    const struct node_transfer *t = &c->sent.terms;
    const struct abi_message *m = &c->sent.proof.abi;
    struct l1_rpc *there = r->destination.rpc;
    const uint64_t id = r->source.id;
    uint8_t outcome;
    struct td_hash root;
    struct td_wei relayed;
    struct l1_head head;
    if (!session_call(s, there, &r->l2_bridge,
                      abi_l2_bridge_outcome(id, m->batch, m->index, &outcome)) ||
        !session_call(s, there, &r->l2_bridge, abi_l2_bridge_roots(id, m->batch, &root)) ||
        !session_call(s, there, &r->l2_bridge, abi_l2_bridge_relayed(id, t->token, &relayed)) ||
        !bridge_read_head(s, there, &head))
        return false;
    const bool late = t->deadline != 0 && head.time > t->deadline;
    if (outcome != 0 && c->sent.confirmed) {
        *out = outcome == OUTCOME_DELIVERED ? DELIVERED : RETURNED;
        return true;
    }
    if (!c->sent.confirmed)
        *out = AWAIT_FINALITY;
    else if (!td_hash_is_zero(&root) && td_wei_cmp(&relayed, &t->total) >= 0)
        *out = late ? SEND_BACK : DELIVER;
    else
        *out = session_is(c->answer, "stage", "finalized") ? RELAY : AWAIT_FINALITY;
    return r->redirect == NULL || may_redirect(s, r, c, late);
}

static bool relay_fee(struct l1_session *s, struct td_wei *out)
{
    uint64_t gas;
    return session_call(s, s->l1, &s->contract, abi_bridge_relay_gas(&gas)) &&
           bridge_fee(s, EXEC_INBOX_SPEND, gas, BRIDGE_RELAY_BYTES, out);
}

/* Once for each transfer, as soon as L1 confirms it.  With the source in use. */
static bool describe_order(struct l1_session *s, struct crossing *c)
{
    struct td_addr advance;
    uint64_t deadline;
    if (c->has_order || !c->sent.confirmed)
        return true;
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &advance))
        return false;
    c->has_order = node_order_of_transfer(&c->order, &deadline, s->chain_id, &advance,
                                          c->sent.proof.abi.payload);
    if (!c->has_order)
        return true;
    c->asset.token = c->order.token;
    if (!bridge_asset_read(s, &c->asset))
        return false;
    bridge_order_describe(s, c->report, &c->order, &c->asset);
    return true;
}

/* An order's delivery pays its filler, if it has one, and waits for Advance to exist. */
static bool explain_order(struct l1_session *s, const struct crossing *c)
{
    char filler[TD_ADDR_TEXT_BYTES], amount[BRIDGE_AMOUNT_BYTES];
    struct abi_advance_orders_result record;
    struct l1_head head;
    if (!c->has_order)
        return true;
    if (!bridge_need_pinned(s, NODE_PINNED_ADVANCE, s->l2, "the destination") ||
        !bridge_read_head(s, s->l2, &head) ||
        !session_call(s, s->l2, &c->sent.terms.recipient,
                      abi_advance_orders(node_order_id(&c->order), &record)))
        return false;
    if (td_addr_is_zero(&record.payee)) {
        /* A fill may still come first, or another's delivery has just cleared the payee. */
        if (head.time <= c->order.fill_by || record.settled || !bridge_trusts_nodes(s))
            return true;
        session_put_amount(c->report, "arrives", &c->order.amount);
        session_say(s, "nobody has filled this order, so its recipient gets the whole %s",
                    bridge_amount_print(amount, &c->asset, &c->order.amount));
        return true;
    }
    td_addr_print(filler, &record.payee);
    session_put_address(c->report, "filler", &record.payee);
    bridge_say_outcome(s, bridge_trusts_nodes(s),
                       "the filler %s has paid the recipient, and the delivery repays it", filler);
    return true;
}

/* RELAY, DELIVER or SEND_BACK, with the destination in use.  A refusal is no failure. */
static bool perform(struct l1_session *s, const struct route *r, const struct crossing *c,
                    enum action action, struct session_step *step)
{
    const struct abi_message m = c->sent.proof.abi;
    struct td_writer w;
    bool started = false;
    step->on_l2 = action != RELAY;
    /* Undelivered, it returns after its deadline. */
    if (action == DELIVER &&
        !(bridge_check_delivery(s, &r->l2_bridge, m.payload, r->redirect) && explain_order(s, c))) {
        session_end(s);
        return false;
    }
    if (action == RELAY &&
        (!session_started(s, step, &started) || (!started && !relay_fee(s, &step->call.value))))
        return false;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    if (action == RELAY)
        abi_bridge_relay(&w, m, &m.batch, 1);
    else if (action == SEND_BACK)
        abi_l2_bridge_send_back(&w, m);
    else if (r->redirect != NULL)
        abi_l2_bridge_deliver_to(&w, m, *r->redirect);
    else
        abi_l2_bridge_deliver(&w, m);
    step->call.to = action == RELAY ? s->contract : r->l2_bridge;
    step->call.data = td_bytes_of(s->calldata, w.len);
    if (!session_try(s, step))
        return false;
    if (!step->refused)
        session_put_hash(c->report, action == RELAY ? "l1Transaction" : "l2Transaction", &step->tx);
    return true;
}

/* Do all that is possible now.  *action is, before and after, the last one that was chosen. */
static bool advance(struct l1_session *s, const struct route *r, const struct crossing *c,
                    enum action *action)
{
    static const char *const NAMES[] = {
        [RELAY] = "relay", [DELIVER] = "delivery", [SEND_BACK] = "return"};
    char name[41], what[48];
    struct session_step step = {.refused = false};
    use(s, &r->destination);
    for (;;) {
        const enum action last = *action;
        if (!choose(s, r, c, action))
            return false;
        /* A refusal after which another step is due has only lost a race. */
        if (*action == last && step.refused) {
            session_end(s);
            return session_refused(s, what, step.reason);
        }
        if (*action == last || *action < RELAY || *action > SEND_BACK)
            return true;
        snprintf(name, sizeof name, "%s of %s %" PRIu64 "/%" PRIu64, NAMES[*action],
                 r->back ? "return" : "transfer", c->sent.proof.abi.batch, c->sent.proof.abi.index);
        snprintf(what, sizeof what, "the %s", name);
        step = (struct session_step){.name = name};
        if (!perform(s, r, c, *action, &step))
            return false;
    }
}

/* ---- one transfer */

/* The transaction that sent it back, from the newest block to the deadline. */
static bool find_return(struct l1_session *s, const struct route *r, const struct crossing *c,
                        struct td_hash *out)
{
    char address[TD_ADDR_TEXT_BYTES], topic[TD_HASH_TEXT_BYTES];
    const struct td_hash event = l1_abi_id(&ABI_L2_BRIDGE_TRANSFER_RETURNED_EVENT);
    struct l1_head head;
    td_hash_print(topic, &event);
    td_addr_print(address, &r->l2_bridge);
    if (!bridge_read_head(s, r->destination.rpc, &head))
        return false;
    for (uint64_t end = head.number + 1u; end > 0;) {
        const uint64_t first = end > LOG_BLOCKS ? end - LOG_BLOCKS : 0;
        json_t *logs;
        if (!session_ask(s, &logs, NULL, "eth_getLogs",
                         "[{\"address\":\"%s\",\"fromBlock\":\"0x%" PRIx64
                         "\",\"toBlock\":\"0x%" PRIx64 "\",\"topics\":[\"%s\",\"0x%064" PRIx64
                         "\",\"0x%064" PRIx64 "\",\"0x%064" PRIx64 "\"]}]",
                         address, first, end - 1u, topic, r->source.id, c->sent.proof.abi.batch,
                         c->sent.proof.abi.index))
            return false;
        const bool found = session_get_fixed(
            out->b, TD_HASH_BYTES, json_object_get(json_array_get(logs, 0), "transactionHash"));
        json_decref(logs);
        if (found)
            return true;
        end = first;
    }
    return session_fail(s, NODE_EXIT_UNAVAILABLE,
                        "it was sent back, but the destination's node has no log of that\nName a "
                        "node that keeps all blocks: --destination-rpc URL");
}

/* Returns false when the command ends, with or without a failure. */
static bool await(struct l1_session *s, const struct route *r, const struct crossing *c,
                  enum action action)
{
    char awaited[SESSION_LINE_BYTES];
    if (action == AWAIT_FINALITY)
        snprintf(awaited, sizeof awaited, "batch %" PRIu64 " of chain %" PRIu64 " to be settled",
                 c->sent.proof.abi.batch, r->source.id);
    else
        snprintf(awaited, sizeof awaited, "the %s to reach chain %" PRIu64,
                 action == RELAY ? "relay" : "transaction", r->destination.id);
    if (!s->o->no_wait) {
        session_wait(s, "%s", awaited);
        return true;
    }
    session_put_text(s->result, "status", "waiting");
    session_put_text(c->report, "waitingFor", awaited);
    session_say(s, "not yet: it waits for %s", awaited);
    return false;
}

static bool deliver_all(struct l1_session *s, const struct route *r, const struct td_hash *tx,
                        const struct td_addr *returns_to);

static bool conclude(struct l1_session *s, const struct route *r, const struct crossing *c,
                     enum action action)
{
    const struct route home = {r->destination, r->source, r->l2_bridge, r->redirect, !r->back};
    const bool own = json_object_get(c->report, "l2Transaction") != NULL;
    const bool is_sure = bridge_trusts_nodes(s);
    struct td_hash tx;
    bridge_put_outcome(c->report, is_sure, action == DELIVERED ? "delivered" : "returned");
    if (action == DELIVERED) {
        bridge_say_outcome(s, is_sure, "%s on chain %" PRIu64,
                           own ? "delivered" : "it is delivered already", r->destination.id);
        if (!own && r->redirect != NULL)
            node_cli_warn(s->cli, s->err, "it was delivered earlier, so --to changes nothing");
        return true;
    }
    bridge_put_outcome(s->result, is_sure, "returned");
    (void)json_object_del(c->report, "arrives");
    bridge_say_outcome(s, is_sure,
                       "it was not delivered before its deadline, and goes back to chain %" PRIu64,
                       r->source.id);
    /* A message without value ends here. */
    return td_wei_is_zero(&c->sent.terms.amount) ||
           (find_return(s, r, c, &tx) && deliver_all(s, &home, &tx, &c->sent.terms.sender));
}

static bool ask_transfer(struct l1_session *s, const struct route *r, const char *tx, uint64_t nth,
                         json_t **answer, char refusal[SESSION_LINE_BYTES])
{
    use(s, &r->source);
    return session_ask(s, answer, refusal, "tandem_getTransfer", "[\"%s\",\"0x%" PRIx64 "\"]", tx,
                       nth);
}

static bool deliver_one(struct l1_session *s, const struct route *r, const char *tx, uint64_t nth)
{
    struct crossing c = {.report = json_object()};
    enum action action = AWAIT_FINALITY;
    bool good = json_array_append_new(json_object_get(s->result, "transfers"), c.report) == 0 ||
                session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    while (good && action < DELIVERED) {
        json_t *answer;
        if (!ask_transfer(s, r, tx, nth, &answer, NULL))
            return false;
        good = read_crossing(s, r, &c, answer);
        session_put_number(c.report, "source", r->source.id);
        session_put_number(c.report, "batch", c.sent.proof.abi.batch);
        session_put_number(c.report, "index", c.sent.proof.abi.index);
        good = good && describe_order(s, &c) && advance(s, r, &c, &action) &&
               (action < DELIVERED ? await(s, r, &c, action) : conclude(s, r, &c, action));
        json_decref(answer);
    }
    return good;
}

/* ---- one transaction */

static bool count_messages(struct l1_session *s, const struct route *r, const char *tx,
                           uint64_t *out)
{
    json_t *first;
    use(s, &r->source);
    if (!session_ask(s, &first, NULL, "tandem_getWithdrawal", "[\"%s\"]", tx))
        return false;
    const bool known = session_get_number(out, first, "messageCount");
    json_decref(first);
    return known || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                 "chain %" PRIu64 " has no transaction %s\nName the one that sent "
                                 "the transfer, and a node of its chain: --rpc URL",
                                 r->source.id, tx);
}

/* A remote node could go on for ever with strangers' transfers, at the sender's cost.  `first` is
 * the index of this transaction's first report. */
static bool check_none_paid(struct l1_session *s, size_t first)
{
    const json_t *reports = json_object_get(s->result, "transfers");
    for (size_t i = first; i < json_array_size(reports) && !bridge_trusts_nodes(s); i++)
        if (json_object_get(json_array_get(reports, i), "l1Transaction") != NULL ||
            json_object_get(json_array_get(reports, i), "l2Transaction") != NULL)
            return session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "one transfer is paid for, and only a remote node says that this "
                                "transaction has further ones\nRun this again for the next");
    return true;
}

/* Its transfers on this route; with `returns_to` only the returns to that account. */
static bool deliver_all(struct l1_session *s, const struct route *r, const struct td_hash *tx,
                        const struct td_addr *returns_to)
{
    char hash[TD_HASH_TEXT_BYTES], why[SESSION_LINE_BYTES] = "";
    uint64_t count;
    bool any = false;
    const size_t first = json_array_size(json_object_get(s->result, "transfers"));
    td_hash_print(hash, tx);
    if (!count_messages(s, r, hash, &count))
        return false;
    for (uint64_t nth = 0; nth < count; nth++) {
        struct bridge_sent sent;
        uint64_t destination = 0;
        json_t *answer;
        if (!ask_transfer(s, r, hash, nth, &answer, why))
            return false;
        const bool wanted =
            session_get_number(&destination, answer, "destination") &&
            destination == r->destination.id &&
            (returns_to == NULL || (bridge_sent_read(&sent, answer) && sent.terms.deadline == 0 &&
                                    td_addr_eq(&sent.terms.recipient, returns_to)));
        json_decref(answer);
        if (why[0] == '\0')
            snprintf(why, sizeof why, "It names chain %" PRIu64 ": check --destination-rpc",
                     destination);
        if (wanted && !(check_none_paid(s, first) && deliver_one(s, r, hash, nth)))
            return false;
        any = any || wanted;
    }
    return any || session_fail(s, NODE_EXIT_CHECK_FAILED,
                               "the transaction sent no transfer to chain %" PRIu64 "\n%s",
                               r->destination.id, why);
}

static bool run(struct l1_session *s, struct route *r)
{
    const struct node_bridge_options *o = bridge_options(s);
    char hash[TD_HASH_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES] = "";
    struct td_hash tx;
    struct td_addr to;
    if (td_hex_decode_fixed(tx.b, TD_HASH_BYTES, TD_HEX_PREFIXED, o->argument,
                            strlen(o->argument)) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE,
                            "\"%.80s\" is no transaction hash: 0x and 64 hex digits", o->argument);
    if (o->destination_rpc == NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "no node of the destination is named\nAdd --destination-rpc URL");
    if (!session_address_option(s, "--to", o->to, &to) || !bridge_check_redirect_by_hash(s) ||
        !session_need_contract(s) || !session_need_node(s) ||
        !bridge_open_destination(s, &r->destination.rpc, &r->destination.id) ||
        !bridge_find_chain(s, r->destination.id, "--destination-rpc", &r->destination.contract) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&r->l2_bridge)))
        return false;
    td_hash_print(hash, &tx);
    if (o->to != NULL)
        td_addr_print(address, &to);
    if (!session_begin(s, "deliver %s %" PRIu64 " %s", hash, r->destination.id, address))
        return false;
    (void)json_object_set_new(s->result, "transfers", json_array());
    const struct route named = {r->source, r->destination, r->l2_bridge, o->to != NULL ? &to : NULL,
                                false};
    const bool done = deliver_all(s, &named, &tx, NULL);
    if (done && json_object_get(s->result, "status") == NULL)
        bridge_put_outcome(s->result, bridge_trusts_nodes(s), "delivered");
    if (!done && s->code != NODE_EXIT_OK)
        (void)json_object_del(s->result, "status");
    if (done)
        session_end(s);
    return done;
}

bool bridge_deliver(struct l1_session *s)
{
    struct route r = {.source = {s->l2, s->chain_id, s->chain}};
    const bool good = run(s, &r);
    use(s, &r.source);
    l1_rpc_free(r.destination.rpc);
    return good;
}
