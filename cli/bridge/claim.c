/* `tandem bridge claim`, and the way of any message from its batch to its payment. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/core/keccak.h"
#include "cli/bridge/bridge_internal.h"
#include "l1/format/message.h"
#include "settlement/client/revert.h"

#define METHOD "tandem_getWithdrawal"

struct claim {
    const struct bridge_entry *entry;
    /* The token that was asked for, if it was found without a hash; any stranger may then have sent
     * it.  Else NULL. */
    const struct td_addr *listed;
    bool is_sure; /* that it is the one that was asked for, since L1 knows no transaction's hash */
    bool redirects;
    struct td_addr to; /* if it redirects */
    bool closed;       /* its batch is: `message` is known */
    uint64_t batch, index;
    struct bridge_message message;
    struct bridge_asset asset;
    struct td_addr payee; /* of a withdrawal, as the node describes it */
    struct td_wei value;
    bool has_order; /* then the withdrawal pays `escrow`, which only `advance` can empty */
    struct abi_order order;
    struct td_addr advance, escrow;
    json_t *report;                   /* borrowed from s->result */
    char awaited[SESSION_LINE_BYTES]; /* empty: nothing */
};

/* ---- the message */

static bool decode_proof(struct claim *c, const json_t *answer)
{
    const json_t *proof = json_object_get(answer, "proof");
    c->closed = json_is_object(proof);
    return session_get_number(&c->batch, answer, "batch") &&
           session_get_number(&c->index, answer, "index") &&
           (!c->closed || (bridge_message_read(&c->message, answer) &&
                           session_get_fixed(c->message.abi.sender.b, TD_ADDR_BYTES,
                                             json_object_get(proof, "sender"))));
}

/* The escrow's address commits to every member of the order. */
static bool take_order(struct l1_session *s, struct claim *c, const json_t *answer,
                       const struct td_addr *paid)
{
    c->has_order = json_object_get(answer, "order") != NULL;
    if (!c->has_order)
        return true;
    if (!bridge_order_read(&c->order, answer))
        return session_bad_answer(s, METHOD);
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &c->advance))
        return false;
    const struct td_hash id = node_order_id(&c->order);
    c->escrow = node_order_escrow(&c->advance, &id);
    /* Anybody can fill an order of their own invention, in a token without worth, and withdraw
     * dust to its escrow. */
    const bool is_its = td_addr_eq(&c->escrow, paid) && c->order.source == s->chain_id &&
                        td_addr_eq(&c->order.token, &c->asset.token) &&
                        td_wei_cmp(&c->order.amount, &c->value) == 0;
    return (is_its || session_bad_answer(s, METHOD)) &&
           (c->listed != NULL || bridge_need_pinned(s, NODE_PINNED_ADVANCE, s->l1, "L1"));
}

static bool describe(struct l1_session *s, struct claim *c, const json_t *answer)
{
    char amount[BRIDGE_AMOUNT_BYTES], shown[TD_ADDR_TEXT_BYTES];
    struct td_addr to;
    struct td_wei value;
    if (c->entry != NULL) {
        struct abi_l2_bridge_finalize_deposit_args deposit;
        session_put_number(c->report, "request", c->entry->op.index);
        return !c->redirects ||
               !abi_l2_bridge_finalize_deposit_decode(&deposit, c->entry->op.data) ||
               bridge_check_asset(s, &deposit.l1_token, &c->to);
    }
    if (!session_get_word(&value, answer, "amount") ||
        !session_get_fixed(to.b, TD_ADDR_BYTES, json_object_get(answer, "to")) ||
        (session_is(answer, "type", "token") &&
         !session_get_fixed(c->asset.token.b, TD_ADDR_BYTES, json_object_get(answer, "token"))))
        return session_bad_answer(s, METHOD);
    c->payee = to;
    c->value = value;
    if (!bridge_asset_read(s, &c->asset) || !take_order(s, c, answer, &to) ||
        (c->redirects && !bridge_check_asset(s, &c->asset.token, &c->to)))
        return false;
    if (c->has_order) {
        to = c->order.recipient;
        value = bridge_order_net(&c->order);
    }
    /* A node could list strangers' withdrawals, for whose claims the sender would pay. */
    if (c->listed != NULL &&
        (!td_addr_eq(&to, &s->account) || !td_addr_eq(&c->asset.token, c->listed)))
        return session_bad_answer(s, METHOD "s");
    if (c->redirects)
        to = c->to;
    bridge_asset_put(c->report, &c->asset, &value);
    session_put_address(c->report, "to", &to);
    td_addr_print(shown, &to);
    if (c->has_order)
        bridge_order_describe(s, c->report, &c->order, &c->asset);
    else
        session_say(s, "claiming %s for %s", bridge_amount_print(amount, &c->asset, &value), shown);
    return true;
}

/* L1 checks and pays the payload alone (Bridge.sol), so that must end in what is reported. */
static bool pays_as_described(const struct claim *c)
{
    uint8_t payment[2u * TD_ADDR_BYTES + TD_WEI_BYTES];
    const struct td_bytes payload = c->message.abi.payload;
    const size_t skipped = td_addr_is_zero(&c->asset.token) ? TD_ADDR_BYTES : 0;
    if (c->entry != NULL)
        return payload.len == 1u + TD_HASH_BYTES &&
               memcmp(payload.ptr + 1, c->entry->hash.b, TD_HASH_BYTES) == 0;
    memcpy(payment, c->asset.token.b, TD_ADDR_BYTES);
    memcpy(payment + TD_ADDR_BYTES, c->payee.b, TD_ADDR_BYTES);
    td_wei_encode(payment + sizeof payment - TD_WEI_BYTES, &c->value);
    return payload.len == 1u + sizeof payment - skipped &&
           memcmp(payload.ptr + 1, payment + skipped, payload.len - 1u) == 0;
}

/* Asked at every look: a new era can move a withdrawal into another batch. */
static bool fetch(struct l1_session *s, struct claim *c, const char *params, bool first)
{
    json_t *answer;
    if (!session_ask(s, &answer, NULL, METHOD, "%s", params))
        return false;
    if (answer == NULL)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "the L2 node no longer has this message");
    const bool good = (decode_proof(c, answer) || session_bad_answer(s, METHOD)) &&
                      (!first || describe(s, c, answer)) &&
                      (!c->closed || pays_as_described(c) || session_bad_answer(s, METHOD));
    json_decref(answer);
    session_put_number(c->report, "batch", c->batch);
    session_put_number(c->report, "index", c->index);
    return good;
}

/* ---- the call */

static struct abi_entry entry_to_abi(const struct exec_inbox_op *op)
{
    struct abi_entry entry = {.index = op->index,
                              .kind = op->kind,
                              .sender = op->sender,
                              .to = op->to,
                              .gas_limit = op->gas_limit,
                              .l1_block = op->l1_block,
                              .data = op->data};
    memcpy(entry.value.limb, op->value.w, sizeof entry.value.limb);
    return entry;
}

static struct abi_message message_of(const struct l1_session *s, const struct claim *c)
{
    struct abi_message m = c->message.abi;
    m.chain_id = s->chain_id;
    m.batch = c->batch;
    m.index = c->index;
    return m;
}

static struct l1_call call_of(struct l1_session *s, const struct claim *c)
{
    static const struct td_wei NO_LIMIT = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    const struct abi_message m = message_of(s, c);
    struct td_writer w;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    if (c->entry != NULL && c->redirects)
        abi_bridge_claim_failed_to(&w, m, entry_to_abi(&c->entry->op), c->to);
    else if (c->entry != NULL)
        abi_bridge_claim_failed(&w, m, entry_to_abi(&c->entry->op));
    else if (c->has_order && c->redirects)
        abi_advance_collect_to(&w, c->order, m, c->to, NO_LIMIT);
    else if (c->has_order)
        abi_advance_collect(&w, c->order, m);
    else if (c->redirects)
        abi_bridge_withdraw_to(&w, m, c->to);
    else
        abi_bridge_withdraw(&w, m);
    return (struct l1_call){.to = c->has_order ? c->advance : s->contract,
                            .data = td_bytes_of(s->calldata, w.len)};
}

/* ---- what it waits for */

const char *bridge_time_print(char out[BRIDGE_TIME_BYTES], uint64_t seconds)
{
    const time_t time = (time_t)seconds;
    struct tm parts;
    if (gmtime_r(&time, &parts) == NULL ||
        strftime(out, BRIDGE_TIME_BYTES, "%F %T UTC", &parts) == 0)
        snprintf(out, BRIDGE_TIME_BYTES, "an unknown time");
    return out;
}

/* The rest of a sentence about a batch that is not settled. */
static void await_batch(struct claim *c, const struct node_l1_at *at, const struct td_addr *chain,
                        const struct abi_status *s)
{
    char when[BRIDGE_TIME_BYTES], rest[128];
    uint64_t final_at;
    if (s->frozen)
        snprintf(rest, sizeof rest, "be settled, which a fault freeze prevents");
    else if (s->committed <= c->batch)
        snprintf(rest, sizeof rest, "be committed to L1");
    else if (s->proven <= c->batch)
        snprintf(rest, sizeof rest, "be proven");
    else if (node_l1_view(at, chain, abi_chain_final_at(c->batch, &final_at)) == TD_OK)
        snprintf(rest, sizeof rest, "be settled, from %s on", bridge_time_print(when, final_at));
    else
        snprintf(rest, sizeof rest, "be settled");
    snprintf(c->awaited, sizeof c->awaited, "batch %" PRIu64 " to %s", c->batch, rest);
}

static void await_thaw(struct l1_session *s, struct claim *c, const struct node_l1_at *at)
{
    char when[BRIDGE_TIME_BYTES];
    struct td_addr council;
    uint64_t until;
    if (node_l1_view(at, &s->contract, abi_bridge_council(&council)) != TD_OK ||
        node_l1_view(at, &council, abi_council_frozen_until(&until)) != TD_OK)
        until = UINT64_MAX >> 1;
    snprintf(c->awaited, sizeof c->awaited, "the council's freeze of payouts to end, at %s",
             bridge_time_print(when, until));
}

/* What the contracts say of the claim, all at one block. */
static bool try_out(struct l1_session *s, struct claim *c, const struct l1_call *call,
                    struct l1_estimate *out)
{
    const struct l1_rpc_call trial = {.from = s->account, .to = call->to, .data = call->data};
    struct node_l1_at at = {.rpc = s->l1};
    struct abi_status status;
    while (l1_rpc_head(s->l1, L1_LATEST, &at.head) != TD_OK ||
           node_l1_read_status(&at, &s->chain, &status) != TD_OK ||
           (status.finalized > c->batch && l1_rpc_estimate(s->l1, &trial, &at.head, out) != TD_OK))
        if (!session_retry(s, s->l1))
            return false;
    if (status.finalized <= c->batch)
        await_batch(c, &at, &s->chain, &status);
    else if (out->result == L1_ESTIMATE_REVERTS && l1_revert_is(out->reason, "PayoutsFrozen"))
        await_thaw(s, c, &at);
    return true;
}

static bool is_spent(struct l1_session *s, enum l1_tag tag, uint64_t batch, uint64_t index,
                     bool *out)
{
    bool answered;
    *out = false;
    return session_try_call(s, s->l1, tag, &s->contract,
                            abi_bridge_spent(s->chain_id, batch, index, out), &answered);
}

static bool paid_by_another(struct l1_session *s, struct claim *c)
{
    bool confirmed;
    if (!is_spent(s, node_l1_final(&s->cli->config), c->batch, c->index, &confirmed))
        return false;
    (void)json_object_del(c->report, "to"); /* the other claim may have been redirected */
    if (!confirmed) {
        snprintf(c->awaited, sizeof c->awaited, "L1 to confirm an earlier claim of it");
        return true;
    }
    bridge_put_outcome(c->report, c->is_sure, "already claimed");
    bridge_say_outcome(s, c->is_sure, "it has been paid already");
    if (c->redirects)
        node_cli_warn(s->cli, s->err, "it was claimed earlier, so --to changes nothing");
    return true;
}

/* What has reached an escrow and not left it; zero for a token that does not answer. */
static bool escrow_balance(struct l1_session *s, const struct td_addr *escrow,
                           const struct td_addr *token, struct td_wei *out)
{
    struct l1_head head;
    bool answered;
    *out = td_wei_of_u64(0);
    if (!td_addr_is_zero(token))
        return session_try_call(s, s->l1, L1_LATEST, token, abi_erc20_balance_of(*escrow, out),
                                &answered);
    while (l1_rpc_head(s->l1, L1_LATEST, &head) != TD_OK ||
           l1_rpc_balance(s->l1, escrow, &head, out) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

/* Anybody can claim a withdrawal into its escrow, or add to that, and `collect` then pays what is
 * there. */
static bool describe_escrow(struct l1_session *s, struct claim *c)
{
    char amount[BRIDGE_AMOUNT_BYTES];
    struct td_wei held;
    bool spent;
    if (!is_spent(s, L1_LATEST, c->batch, c->index, &spent) ||
        (spent && !escrow_balance(s, &c->escrow, &c->order.token, &held)))
        return false;
    if (spent) {
        session_put_amount(c->report, "amount", &held);
        session_say(s, "the withdrawal is claimed, and its escrow holds %s",
                    bridge_amount_print(amount, &c->asset, &held));
    } else {
        session_say(s, "collecting the whole %s",
                    bridge_amount_print(amount, &c->asset, &c->order.amount));
    }
    return true;
}

/* Whom an order's withdrawal pays.  *filled: another's fill has left the sender nothing to claim.
 */
static bool find_due(struct l1_session *s, struct claim *c, bool *filled)
{
    char when[BRIDGE_TIME_BYTES], filler[TD_ADDR_TEXT_BYTES], amount[BRIDGE_AMOUNT_BYTES];
    const struct td_wei net = bridge_order_net(&c->order);
    struct abi_advance_orders_result record;
    struct l1_head head;
    if (!bridge_read_head(s, s->l1, &head) ||
        !session_call(s, s->l1, &c->advance, abi_advance_orders(node_order_id(&c->order), &record)))
        return false;
    if (td_addr_is_zero(&record.payee)) {
        const bool open = head.time <= c->order.fill_by;
        session_put_amount(c->report, "amount", open ? &net : &c->order.amount);
        session_put_amount(c->report, "arrives", open ? &net : &c->order.amount);
        if (open)
            snprintf(c->awaited, sizeof c->awaited,
                     "the order's fillBy, %s, until which a filler may pay the recipient",
                     bridge_time_print(when, c->order.fill_by));
        return true;
    }
    *filled = !td_addr_eq(&record.payee, &s->account);
    session_put_amount(c->report, "amount", *filled ? &net : &c->order.amount);
    session_put_amount(c->report, "arrives", &net);
    session_put_address(c->report, "filler", &record.payee);
    session_put_address(c->report, "to",
                        *filled        ? &c->order.recipient
                        : c->redirects ? &c->to
                                       : &record.payee);
    if (!*filled)
        return true;
    td_addr_print(filler, &record.payee);
    /* A fill names no withdrawal, so it could be an older one's. */
    bridge_put_outcome(c->report, bridge_trusts_nodes(s), "filled");
    bridge_say_outcome(s, bridge_trusts_nodes(s),
                       "the filler %s has paid the recipient %s, so the withdrawal is the filler's",
                       filler, bridge_amount_print(amount, &c->asset, &net));
    if (c->redirects)
        node_cli_warn(s->cli, s->err, "it was filled earlier, so --to changes nothing");
    return true;
}

/* A node that lists no orders still shows that Advance has sent the next message, which is the
 * order.  The claim would only fill the escrow. */
static bool check_no_hidden_order(struct l1_session *s, const struct claim *c)
{
    char refusal[SESSION_LINE_BYTES];
    struct td_addr advance, sender;
    json_t *next;
    bool orders;
    if (c->has_order || c->entry != NULL || !bridge_node_lists_orders(s, &orders) || orders)
        return s->code == NODE_EXIT_OK;
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &advance) ||
        !session_ask(s, &next, refusal, METHOD,
                     "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", c->batch,
                     c->index + 1u))
        return false;
    const json_t *proof = json_object_get(next, "proof");
    const bool hidden =
        session_get_fixed(sender.b, TD_ADDR_BYTES, json_object_get(proof, "sender")) &&
        td_addr_eq(&sender, &advance);
    json_decref(next);
    return !hidden || bridge_fail_without_orders(s);
}

/* A stranger's order must not keep the sender from its other withdrawals.  Always true. */
static bool skip_order(struct l1_session *s, struct claim *c, const char *why)
{
    session_put_text(c->report, "status", "skipped");
    session_put_text(c->report, "reason", why);
    node_cli_warn(s->cli, s->err, "this order is skipped: %s", why);
    return true;
}

/* One attempt.  It leaves c->awaited empty when the message is paid. */
static bool attempt(struct l1_session *s, struct claim *c)
{
    char name[41], digest[TD_HASH_TEXT_BYTES], why[L1_REVERT_TEXT_BYTES];
    const struct abi_message m = message_of(s, c);
    struct l1_estimate trial = {.result = L1_ESTIMATE_OK};
    struct td_hash hash;
    bool started = false, confirmed = true;
    /* Of a claimed message, an escrow checks only the place. */
    if (c->has_order && !bridge_confirm_message(s, &m, METHOD, &confirmed))
        return false;
    struct session_step step = {.name = name, .call = call_of(s, c)};
    if (!check_no_hidden_order(s, c) || !try_out(s, c, &step.call, &trial) || c->awaited[0] != '\0')
        return s->code == NODE_EXIT_OK;
    if (!confirmed) { /* it was settled between the two questions */
        snprintf(c->awaited, sizeof c->awaited, "L1 to show the messages of batch %" PRIu64,
                 c->batch);
        return true;
    }
    td_keccak256(&hash, step.call.data.ptr, step.call.data.len);
    td_hash_print(digest, &hash);
    snprintf(name, sizeof name, "%s %.8s", c->entry != NULL ? "refund" : "claim", digest + 2);
    if (trial.result == L1_ESTIMATE_REVERTS) {
        if (!l1_revert_is(trial.reason, "AlreadyClaimed|NothingToCollect"))
            return c->listed && c->has_order
                       ? skip_order(s, c, l1_revert_text(why, trial.reason))
                       : session_refused(s, c->entry != NULL ? "the refund" : "the claim",
                                         trial.reason);
        if (!session_started(s, &step, &started))
            return false;
        if (!started)
            return paid_by_another(s, c);
    } else if (c->has_order && !describe_escrow(s, c)) {
        return false;
    }
    if (!session_try(s, &step))
        return false;
    if (step.refused) { /* L1 has changed since the trial, and the next one says how */
        snprintf(c->awaited, sizeof c->awaited, "L1 to accept the %s", name);
        return true;
    }
    session_put_text(c->report, "status", "claimed");
    session_put_hash(c->report, "l1Transaction", &step.tx);
    return true;
}

static bool collect(struct l1_session *s, const char *params, const struct bridge_entry *entry,
                    const struct td_addr *listed)
{
    struct claim c = {.entry = entry,
                      .listed = listed,
                      .is_sure = listed != NULL || entry != NULL || bridge_trusts_nodes(s),
                      .redirects = bridge_options(s)->to != NULL,
                      .report = json_object()};
    if (json_array_append_new(json_object_get(s->result, "claims"), c.report) != 0)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    session_put_text(c.report, "status", "unclaimed");
    if (!session_address_option(s, "--to", bridge_options(s)->to, &c.to) ||
        (c.redirects && !bridge_check_contract(s, s->l2, s->l1, &c.to, nullptr)))
        return false;
    for (bool first = true; fetch(s, &c, params, first); first = false) {
        bool filled = false;
        uint8_t byte;
        size_t code_bytes = SIZE_MAX;
        c.awaited[0] = '\0';
        if (first && listed != NULL && c.has_order &&
            !bridge_read_code(s, s->l1, &c.advance, &byte, 1, &code_bytes))
            return false;
        if (code_bytes == 0)
            return skip_order(s, &c,
                              "L1 lacks the contract Advance, which `tandem chain equip` creates");
        if (c.has_order && !find_due(s, &c, &filled))
            return false;
        const bool due = !filled && c.awaited[0] == '\0';
        if (due && !c.closed)
            snprintf(c.awaited, sizeof c.awaited, "batch %" PRIu64 " to end", c.batch);
        else if (due && !attempt(s, &c))
            return false;
        if (c.awaited[0] == '\0')
            return true;
        if (s->o->no_wait) {
            session_put_text(c.report, "status", "waiting");
            session_put_text(c.report, "waitingFor", c.awaited);
            session_say(s, "not yet: it waits for %s", c.awaited);
            return true;
        }
        session_wait(s, "%s", c.awaited);
    }
    return false;
}

bool bridge_collect(struct l1_session *s, const char *params, const struct bridge_entry *entry)
{
    return collect(s, params, entry, NULL);
}

/* ---- which messages */

bool bridge_list(struct l1_session *s, const struct td_addr *to,
                 bool (*visit)(struct l1_session *s, const json_t *item, void *ctx), void *ctx)
{
    char filter[2u * TD_ADDR_TEXT_BYTES + 20u] = "null", address[TD_ADDR_TEXT_BYTES];
    uint64_t batch = 0, index = 0;
    if (to != NULL) {
        td_addr_print(address, to);
        snprintf(filter, sizeof filter, "\"%s\",\"recipient\":\"%s\"", address, address);
    }
    for (bool more = true; more;) {
        const uint64_t batch_before = batch, index_before = index;
        json_t *page;
        if (!session_ask(s, &page, NULL, METHOD "s",
                         "[{\"to\":%s,\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]",
                         filter, batch, index))
            return false;
        uint64_t oldest;
        if (session_get_number(&oldest, page, "oldest"))
            session_put_number(s->result, "oldestBatch", oldest);
        const json_t *items = json_object_get(page, "withdrawals");
        const json_t *next = json_object_get(page, "next");
        for (size_t i = 0; more && i < json_array_size(items); i++)
            more = visit(s, json_array_get(items, i), ctx);
        more = more && session_get_number(&batch, next, "batch") &&
               session_get_number(&index, next, "index");
        json_decref(page);
        if (more && (batch < batch_before || (batch == batch_before && index <= index_before)))
            return session_bad_answer(s, METHOD "s");
    }
    return s->code == NODE_EXIT_OK;
}

/* Whether an order for the sender is done with.  Less than half of its amount in the escrow is a
 * stranger's gift, which may not be worth the gas; a token's fee leaves more. */
static bool is_order_paid(struct l1_session *s, const struct abi_order *order, bool spent,
                          bool *out)
{
    const struct td_hash id = node_order_id(order);
    struct abi_advance_orders_result record = {.settled = false};
    struct td_wei held, half = order->amount;
    struct td_addr advance;
    bool answered;
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &advance) ||
        !session_try_call(s, s->l1, L1_LATEST, &advance, abi_advance_orders(id, &record),
                          &answered))
        return false;
    *out = !td_addr_is_zero(&record.payee) && !td_addr_eq(&record.payee, &s->account);
    if (*out || !spent)
        return true;
    const struct td_addr escrow = node_order_escrow(&advance, &id);
    (void)td_wei_div_u32(&half, 2);
    if (!escrow_balance(s, &escrow, &order->token, &held))
        return false;
    *out = td_wei_cmp(&held, &half) <= 0;
    return true;
}

/* Only the asset that was named: anybody can send anybody tokens that waste the claimant's gas. */
static bool claim_listed(struct l1_session *s, const json_t *item, void *ctx)
{
    const struct td_addr *wanted = ctx;
    struct td_addr token = {{0}};
    struct abi_order order;
    char params[96];
    uint64_t batch, index;
    bool paid;
    if (!session_get_number(&batch, item, "batch") || !session_get_number(&index, item, "index") ||
        (session_is(item, "type", "token") &&
         !session_get_fixed(token.b, TD_ADDR_BYTES, json_object_get(item, "token"))))
        return session_bad_answer(s, METHOD "s");
    if (!td_addr_eq(&token, wanted) || session_is(item, "amount", "0x0"))
        return true;
    snprintf(params, sizeof params, "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]",
             batch, index);
    return is_spent(s, node_l1_final(&s->cli->config), batch, index, &paid) &&
           (!bridge_order_read(&order, item) || is_order_paid(s, &order, paid, &paid)) &&
           (paid || collect(s, params, NULL, wanted));
}

/* Whether the node lacks the last batch that L1 has proven, or has another of that number, as after
 * an escape.  A node that refuses the question has pruned the batch or keeps none. */
static bool node_is_behind(struct l1_session *s, uint64_t *batch, bool *out)
{
    char refusal[SESSION_LINE_BYTES];
    struct abi_status status;
    struct td_hash proven, held;
    json_t *answer;
    *out = false;
    if (!session_call(s, s->l1, &s->chain, abi_chain_status(&status)) || status.proven == 0)
        return s->code == NODE_EXIT_OK;
    *batch = status.proven - 1u;
    if (!session_call(s, s->l1, &s->chain, abi_chain_batch_hash(*batch, &proven)) ||
        !session_ask(s, &answer, refusal, "tandem_getBatch", "[\"0x%" PRIx64 "\"]", *batch))
        return false;
    *out = refusal[0] == '\0' &&
           !(session_get_fixed(held.b, TD_HASH_BYTES, json_object_get(answer, "hash")) &&
             td_hash_eq(&held, &proven));
    json_decref(answer);
    return true;
}

bool bridge_listed_all(struct l1_session *s)
{
    const json_t *oldest = json_object_get(s->result, "oldestBatch");
    return oldest == nullptr ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the L2 node began with a snapshot, and knows nothing before batch %lld\n"
                        "Name an older node: --rpc URL",
                        json_integer_value(oldest));
}

static bool claim_all(struct l1_session *s)
{
    char shown[TD_ADDR_TEXT_BYTES];
    struct td_addr token = {{0}};
    uint64_t batch = 0;
    bool behind, any;
    if (bridge_options(s)->token != NULL &&
        !session_address_option(s, "--token", bridge_options(s)->token, &token))
        return false;
    for (;;) {
        if (!node_is_behind(s, &batch, &behind) ||
            !bridge_list(s, &s->account, claim_listed, &token))
            return false;
        any = json_array_size(json_object_get(s->result, "claims")) > 0;
        if (!behind || any || s->o->no_wait)
            break;
        session_wait(s, "the L2 node to have batch %" PRIu64 ", which L1 has proven", batch);
    }
    td_addr_print(shown, &s->account);
    if (!any && !bridge_listed_all(s))
        return false;
    if (json_object_get(s->result, "oldestBatch") != nullptr)
        session_say(s, "the L2 node began with a snapshot, so an older one may list more");
    if (behind)
        session_say(s, "the L2 node lacks batch %" PRIu64 " of L1, so it may not list all", batch);
    else if (!any)
        session_say(s, "no withdrawal of %s to %s is unclaimed",
                    bridge_options(s)->token != NULL ? "this token" : "ether", shown);
    return true;
}

static bool claim_transaction(struct l1_session *s, const char *tx)
{
    bool any = false;
    for (uint64_t nth = 0, count = 1; nth < count; nth++) {
        char params[128], refusal[SESSION_LINE_BYTES];
        json_t *answer;
        snprintf(params, sizeof params, "[\"%s\",\"0x%" PRIx64 "\"]", tx, nth);
        if (!session_ask(s, &answer, refusal, METHOD, "%s", params))
            return false;
        if (answer == NULL)
            return session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "%s\n`tandem bridge claim` without a hash finds the sender's "
                                "withdrawals",
                                refusal[0] != '\0' ? refusal
                                                   : "the L2 node does not know this transaction");
        const bool pays =
            session_is(answer, "type", "ether") || session_is(answer, "type", "token");
        const bool good = session_get_number(&count, answer, "messageCount");
        json_decref(answer);
        if (!good)
            return session_bad_answer(s, METHOD);
        if (pays && !bridge_collect(s, params, NULL))
            return false;
        any = any || pays;
        /* It could go on for ever with strangers' withdrawals, at the sender's cost. */
        const json_t *claims = json_object_get(s->result, "claims");
        if (pays && nth + 1u < count && !bridge_trusts_nodes(s) &&
            session_is(json_array_get(claims, json_array_size(claims) - 1u), "status", "claimed"))
            return session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "one withdrawal is claimed, and only a remote node says that this "
                                "transaction has further messages\nRun this again for the next");
    }
    return any || session_fail(s, NODE_EXIT_CHECK_FAILED,
                               "this transaction made no withdrawal\nFor a failed deposit use "
                               "`tandem bridge refund`");
}

bool bridge_claim(struct l1_session *s)
{
    const char *tx = bridge_options(s)->argument;
    struct td_hash hash;
    if (tx != NULL &&
        td_hex_decode_fixed(hash.b, TD_HASH_BYTES, TD_HEX_PREFIXED, tx, strlen(tx)) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE,
                            "\"%.80s\" is not a transaction's hash: 0x and 64 hex digits", tx);
    if (tx != NULL && bridge_options(s)->token != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "--token is for a claim without a hash");
    if ((tx != NULL && !bridge_check_redirect_by_hash(s)) || !session_need_contract(s) ||
        !session_need_node(s) ||
        !session_begin(s, "claim %s %s", tx != NULL ? tx : "",
                       bridge_options(s)->token != NULL ? bridge_options(s)->token : ""))
        return false;
    (void)json_object_set_new(s->result, "claims", json_array());
    const bool good = tx != NULL ? claim_transaction(s, tx) : claim_all(s);
    if (good || s->code == NODE_EXIT_CHECK_FAILED)
        session_end(s);
    return good;
}
