/* `tandem bridge withdraw`. */
#include "cli/bridge/bridge_internal.h"

#define NAME "withdrawal"

/* `suffix` ends the command's description. */
static const struct way {
    const char *suffix, *how;
} WAYS[] = {{"0", "without --fast and --force"}, {"0 fast", "with --fast"}, {"1", "with --force"}};

struct withdrawal {
    struct bridge_asset asset;
    struct td_wei amount;
    struct td_addr to;
    uint8_t data[4u + 3u * L1_ABI_WORD];
    struct l1_call call; /* on L2 */
};

static bool make_call(struct l1_session *s, struct withdrawal *x)
{
    struct td_writer w;
    td_writer_init(&w, x->data, sizeof x->data);
    if (td_addr_is_zero(&x->asset.token)) {
        abi_l2_system_withdraw(&w, x->to);
        x->call = (struct l1_call){.to = {{[18] = 0x80, 0x01}}, .value = x->amount};
    } else {
        abi_l2_bridge_withdraw(&w, x->asset.token, x->to, x->amount);
        x->call = (struct l1_call){.create = false};
        if (!session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&x->call.to)))
            return false;
    }
    x->call.data = td_bytes_of(x->data, w.len);
    return true;
}

bool bridge_balance_on_l2(struct l1_session *s, const struct bridge_asset *asset,
                          struct td_wei *out)
{
    struct td_addr l2_token;
    bool answered;
    if (td_addr_is_zero(&asset->token))
        return session_balance(s, s->l2, out);
    if (!session_call(s, s->l1, &s->contract, abi_bridge_l2_token(asset->token, &l2_token)) ||
        !session_try_call(s, s->l2, L1_LATEST, &l2_token, abi_erc20_balance_of(s->account, out),
                          &answered))
        return false;
    if (answered)
        return true;
    session_end(s);
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "no deposit has brought this token to L2\n--token takes its address on L1");
}

/* Without a node a forced withdrawal goes unchecked; one that fails only costs its fee. */
static bool check_balance(struct l1_session *s, const struct withdrawal *x)
{
    struct td_wei have;
    if (bridge_options(s)->force && !session_has_node(s))
        return s->code == NODE_EXIT_OK;
    return bridge_balance_on_l2(s, &x->asset, &have) &&
           bridge_asset_covers(s, &x->asset, "L2", &have, &x->amount);
}

/* An order's payment has a trial of its own. */
static bool check_recipient(struct l1_session *s, const struct withdrawal *x)
{
    const bool tries = td_addr_is_zero(&x->asset.token) && !bridge_options(s)->fast;
    return bridge_check_contract(s, bridge_node_if_any(s), s->l1, &x->to,
                                 tries ? &x->amount : NULL);
}

/* Whoever has seen no result of one way may well try another. */
static bool check_other_ways(struct l1_session *s, const char *payment, const struct way *own)
{
    for (size_t i = 0; i < sizeof WAYS / sizeof WAYS[0]; i++)
        if (&WAYS[i] != own && !session_check_other_way(s, payment, WAYS[i].suffix, WAYS[i].how))
            return false;
    return true;
}

static bool send_on_l2(struct l1_session *s, const struct withdrawal *x)
{
    struct session_step step = {.name = NAME, .on_l2 = true, .call = x->call};
    if (!session_send(s, &step))
        return false;
    bridge_executed(s, &step);
    return true;
}

static bool make_order(struct l1_session *s, struct bridge_order *o, struct l1_call *out)
{
    struct td_addr l2_token;
    struct td_writer w;
    if (!bridge_order_prepare(s, o))
        return false;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_advance_withdraw(&w, o->terms);
    out->data = td_bytes_of(s->calldata, w.len);
    if (td_addr_is_zero(&o->terms.token)) {
        out->value = o->terms.amount;
        return true;
    }
    return session_call(s, s->l1, &s->contract, abi_bridge_l2_token(o->terms.token, &l2_token)) &&
           bridge_approve(s, true, &l2_token, &o->advance, &o->terms.amount);
}

/* An earlier run's order needs no offer.  Should it revert, the empty call that would be its next
 * try is refused. */
static bool send_fast(struct l1_session *s, const struct withdrawal *x, bool started)
{
    struct bridge_order o = {
        .terms = {.token = x->asset.token, .amount = x->amount, .recipient = x->to},
        .asset = &x->asset,
        .there = s->l1};
    struct session_step step = {.name = NAME, .on_l2 = true};
    if (!bridge_find_pinned(s, NODE_PINNED_ADVANCE, &o.advance) ||
        !bridge_l1_chain_id(s, &o.terms.destination))
        return false;
    step.call.to = o.advance;
    if (!(started || make_order(s, &o, &step.call)) || !session_send(s, &step))
        return false;
    session_put_number(s->result, "l2Block", step.block);
    return bridge_order_follow(s, &o, &step.tx);
}

bool bridge_withdraw(struct l1_session *s)
{
    char amount[BRIDGE_AMOUNT_BYTES], to[TD_ADDR_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES];
    const bool force = bridge_options(s)->force, fast = bridge_options(s)->fast;
    const struct way *way = &WAYS[force ? 2 : fast ? 1 : 0];
    char payment[2u * SESSION_LINE_BYTES];
    struct withdrawal x;
    bool started;
    if (!bridge_fast_options(s) || !session_need_contract(s) ||
        !bridge_asset_options(s, &x.asset, &x.amount) ||
        !session_address_option(s, "--to", bridge_options(s)->to, &x.to) ||
        !(force || session_need_node(s)) || !make_call(s, &x))
        return false;
    td_addr_print(to, &x.to);
    td_addr_print(token, &x.asset.token);
    td_wei_print(amount, &x.amount);
    snprintf(payment, sizeof payment, "withdraw %s %s %s", amount, token, to);
    if (!session_begin(s, "%s %s", payment, way->suffix))
        return false;
    bridge_asset_put(s->result, &x.asset, &x.amount);
    session_put_address(s->result, "to", &x.to);
    session_say(s, "withdrawing %s to %s", bridge_amount_print(amount, &x.asset, &x.amount), to);
    if (!session_started(s, &(struct session_step){.name = NAME, .on_l2 = !force}, &started) ||
        !(started ||
          (check_other_ways(s, payment, way) && check_balance(s, &x) && check_recipient(s, &x))) ||
        !(force  ? bridge_submit_call(s, NAME, &x.call, started)
          : fast ? send_fast(s, &x, started)
                 : send_on_l2(s, &x)))
        return false;
    if (!session_is(s->result, "status", "filled"))
        session_say(s, "Collect it on L1: tandem bridge claim %s",
                    json_string_value(json_object_get(s->result, "l2Transaction")));
    return true;
}
