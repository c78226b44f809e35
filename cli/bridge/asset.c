/* Ether and tokens, and their amounts as people write them. */
#include <string.h>
#include <strings.h>

#include "cli/bridge/bridge_internal.h"
#include "home/argument.h"

#define DECIMALS_DEFAULT 18u /* as TokenMetadata.sol */

const char *bridge_amount_parse(struct td_wei *out, const struct bridge_asset *asset,
                                const char *text)
{
    if (td_addr_is_zero(&asset->token))
        return node_amount_parse(out, text);
    return node_token_amount_parse(out, text, asset->decimals, asset->symbol);
}

const char *bridge_amount_print(char out[BRIDGE_AMOUNT_BYTES], const struct bridge_asset *asset,
                                const struct td_wei *amount)
{
    return td_addr_is_zero(&asset->token)
               ? session_ether_print(out, amount)
               : node_token_amount_print(out, amount, asset->decimals, asset->symbol);
}

bool bridge_asset_read(struct l1_session *s, struct bridge_asset *out)
{
    const bool by_original = !td_addr_is_zero(&out->original) && !bridge_trusts_nodes(s);
    const struct td_addr *token = by_original ? &out->original : &out->token;
    struct l1_rpc *rpc = out->on_l2 && !by_original ? s->l2 : s->l1;
    struct td_hash word;
    struct td_bytes symbol;
    uint8_t decimals;
    bool known;
    if (td_addr_is_zero(&out->token))
        return true;
    if (!session_try_call(s, rpc, L1_LATEST, token, abi_erc20_decimals(&decimals), &known))
        return false;
    out->decimals = known ? decimals : DECIMALS_DEFAULT;
    if (!session_try_call(s, rpc, L1_LATEST, token, abi_erc20_symbol(&symbol, L1_ABI_ROOM(word.b)),
                          &known))
        return false;
    if (!known) {
        if (!session_try_call(s, rpc, L1_LATEST, token, abi_early_token_symbol(&word), &known))
            return false;
        symbol = td_bytes_of(word.b, known ? sizeof word.b : 0);
    }
    node_token_symbol(out->symbol, symbol);
    return true;
}

bool bridge_asset_options(struct l1_session *s, struct bridge_asset *asset, struct td_wei *amount)
{
    *asset = (struct bridge_asset){.decimals = 0};
    if (bridge_options(s)->token != NULL &&
        (!session_address_option(s, "--token", bridge_options(s)->token, &asset->token) ||
         !bridge_asset_read(s, asset)))
        return false;
    return bridge_amount_option(s, asset, amount);
}

bool bridge_amount_option(struct l1_session *s, const struct bridge_asset *asset,
                          struct td_wei *amount)
{
    const char *text = bridge_options(s)->argument;
    if (asset->on_l2 && !td_addr_is_zero(&asset->token) && td_addr_is_zero(&asset->original) &&
        !bridge_trusts_nodes(s) && strcasecmp(text + strspn(text, "0123456789. "), "wei") != 0)
        return session_fail(s, NODE_EXIT_USAGE,
                            "a remote node is not trusted to name the token's decimals\nGive the "
                            "amount in its smallest unit, as 125wei, or add --trust-nodes");
    const char *why = bridge_amount_parse(amount, asset, text);
    if (why == NULL && td_addr_is_zero(&asset->token))
        node_cli_warn_of_dust(s->cli, s->err, "the amount", text, amount);
    if (why == NULL && td_wei_is_zero(amount))
        why = "is zero";
    return why == NULL || session_fail(s, NODE_EXIT_USAGE, "the amount \"%.80s\" %s", text, why);
}

bool bridge_asset_covers(struct l1_session *s, const struct bridge_asset *asset, const char *where,
                         const struct td_wei *have, const struct td_wei *need)
{
    char account[TD_ADDR_TEXT_BYTES], had[BRIDGE_AMOUNT_BYTES], needed[BRIDGE_AMOUNT_BYTES];
    td_addr_print(account, &s->account);
    if (td_wei_cmp(have, need) >= 0)
        return true;
    session_end(s);
    return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s has %s on %s, less than %s%s", account,
                        bridge_amount_print(had, asset, have), where,
                        bridge_amount_print(needed, asset, need),
                        bridge_options(s)->token_is_mirror
                            ? "\nOnly the mirror counts; get it at home with `tandem bridge wrap`"
                            : "");
}

bool bridge_check_rebasing(struct l1_session *s, const struct bridge_asset *asset,
                           const struct td_wei *balance)
{
    /* Such tokens keep shares, and show them: sharesOf of Lido's stETH, scaledBalanceOf of Aave's
     * and Ampleforth's tokens, and creditsBalanceOf of Origin's. */
    static const uint32_t SELECTORS[] = {0xf5eb42dc, 0x1da24f3e, 0xf9854bfc};
    struct l1_rpc *rpc = asset->on_l2 ? s->l2 : s->l1;
    for (size_t i = 0;
         i < sizeof SELECTORS / sizeof SELECTORS[0] && !bridge_options(s)->trust_token; i++) {
        struct td_wei shares;
        struct td_writer w;
        bool answered;
        struct l1_view view = abi_erc20_balance_of(s->account, &shares);
        td_writer_init(&w, view.calldata, L1_ABI_SELECTOR);
        td_put_u32(&w, SELECTORS[i]);
        view.may_be_longer = true;
        if (!session_try_call(s, rpc, L1_LATEST, &asset->token, view, &answered))
            return false;
        if (answered && td_wei_cmp(&shares, balance) != 0) {
            session_end(s);
            return session_fail(
                s, NODE_EXIT_CHECK_FAILED,
                "the token rebases, so its yield would be lost, or the last holders' "
                "money\nUse its wrapped form; if its balances change only by transfers, add "
                "--trust-token");
        }
    }
    return true;
}

void bridge_asset_put(json_t *object, const struct bridge_asset *asset, const struct td_wei *amount)
{
    if (td_addr_is_zero(&asset->token))
        (void)json_object_set_new(object, "token", json_null());
    else
        session_put_address(object, "token", &asset->token);
    session_put_amount(object, "amount", amount);
}

static bool set_allowance(struct l1_session *s, struct session_step step,
                          const struct td_addr *spender, struct td_wei amount)
{
    uint8_t data[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    abi_erc20_approve(&w, *spender, amount);
    step.call.data = td_bytes_of(data, w.len);
    return session_send(s, &step);
}

bool bridge_approve(struct l1_session *s, bool on_l2, const struct td_addr *token,
                    const struct td_addr *spender, const struct td_wei *amount)
{
    struct session_step step = {
        .name = "reset of the approval", .on_l2 = on_l2, .preparatory = !on_l2, .call.to = *token};
    struct td_wei allowed;
    if (!session_call(s, on_l2 ? s->l2 : s->l1, token,
                      abi_erc20_allowance(s->account, *spender, &allowed)))
        return false;
    if (td_wei_cmp(&allowed, amount) >= 0)
        return true;
    /* Some tokens change an allowance only from or to zero. */
    if (!td_wei_is_zero(&allowed) && !set_allowance(s, step, spender, td_wei_of_u64(0)))
        return false;
    step.name = "approval";
    return set_allowance(s, step, spender, *amount);
}
