/* `tandem bridge withdraw`. */
#include "cli/bridge/bridge_internal.h"

#define NAME "withdrawal"

struct withdrawal {
    struct bridge_asset asset;
    struct td_wei amount;
    struct td_addr to;
    uint8_t data[4u + 3u * L1_ABI_WORD];
    struct l1_call call; /* on L2 */
};

static bool make_call(struct bridge *b, struct withdrawal *x)
{
    const struct td_wei to = bridge_word_of(&x->to), token = bridge_word_of(&x->asset.token);
    struct td_writer w;
    struct td_wei word;
    td_writer_init(&w, x->data, sizeof x->data);
    if (td_addr_is_zero(&x->asset.token)) {
        bridge_put_call(&w, &(struct bridge_words){"withdraw(address)", 1, {to}});
        x->call = (struct l1_call){.to = {{[18] = 0x80, 0x01}}, .value = x->amount};
    } else {
        if (!bridge_read(b, b->l1, &b->contract, &(struct bridge_words){.function = "l2Bridge()"},
                         &word))
            return false;
        bridge_put_call(&w, &(struct bridge_words){
                                "withdraw(address,address,uint256)", 3, {token, to, x->amount}});
        x->call = (struct l1_call){.to = bridge_address_of(&word)};
    }
    x->call.data = td_bytes_of(x->data, w.len);
    return true;
}

bool bridge_balance_on_l2(struct bridge *b, const struct bridge_asset *asset, struct td_wei *out)
{
    const struct bridge_words where = {"l2Token(address)", 1, {bridge_word_of(&asset->token)}};
    const struct bridge_words balance = {"balanceOf(address)", 1, {bridge_word_of(&b->account)}};
    uint8_t word[TD_WEI_BYTES];
    size_t len;
    if (td_addr_is_zero(&asset->token))
        return bridge_balance(b, b->l2, out);
    if (!bridge_read(b, b->l1, &b->contract, &where, out))
        return false;
    const struct td_addr l2_token = bridge_address_of(out);
    if (!bridge_view(b, b->l2, L1_LATEST, &l2_token, &balance, word, sizeof word, &len))
        return false;
    if (len == sizeof word) {
        td_wei_decode(out, word);
        return true;
    }
    bridge_end(b);
    return bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                       "no deposit has brought this token to L2\n--token takes its address on L1");
}

/* Without a node a forced withdrawal goes unchecked; one that fails only costs its fee. */
static bool check_balance(struct bridge *b, const struct withdrawal *x)
{
    struct td_wei have;
    if (b->o->force && !bridge_has_node(b))
        return b->code == NODE_EXIT_OK;
    return bridge_balance_on_l2(b, &x->asset, &have) &&
           bridge_asset_covers(b, &x->asset, "L2", &have, &x->amount);
}

static bool send_on_l2(struct bridge *b, const struct withdrawal *x)
{
    struct bridge_step step = {.name = NAME, .on_l2 = true, .call = x->call};
    if (!bridge_send(b, &step))
        return false;
    bridge_end(b);
    bridge_put_text(b->result, "status", "executed");
    bridge_put_hash(b->result, "l2Transaction", &step.tx);
    bridge_put_number(b->result, "l2Block", step.block);
    return true;
}

bool bridge_withdraw(struct bridge *b)
{
    char amount[BRIDGE_AMOUNT_BYTES], to[TD_ADDR_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES];
    const bool force = b->o->force;
    struct withdrawal x;
    bool started;
    if (!bridge_need_contract(b) || !bridge_asset_options(b, &x.asset, &x.amount) ||
        !bridge_address_option(b, "--to", b->o->to, &x.to) || !(force || bridge_need_node(b)) ||
        !make_call(b, &x))
        return false;
    td_addr_print(to, &x.to);
    td_addr_print(token, &x.asset.token);
    td_wei_print(amount, &x.amount);
    if (!bridge_begin(b, "withdraw %s %s %s %d", amount, token, to, force))
        return false;
    bridge_asset_put(b->result, &x.asset, &x.amount);
    bridge_put_address(b->result, "to", &x.to);
    bridge_say(b, "withdrawing %s to %s", bridge_amount_print(amount, &x.asset, &x.amount), to);
    if (!bridge_started(b, &(struct bridge_step){.name = NAME, .on_l2 = !force}, &started) ||
        !(started || check_balance(b, &x)) ||
        !(force ? bridge_submit_call(b, NAME, &x.call, started) : send_on_l2(b, &x)))
        return false;
    bridge_say(b, "Collect it on L1: tandem bridge claim %s",
               json_string_value(json_object_get(b->result, "l2Transaction")));
    return true;
}
