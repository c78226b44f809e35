/* `tandem bridge deposit`. */
#include "cli/bridge/bridge_internal.h"
#include "l1/deploy/factory.h"

/* Upper bounds on the data of the bridge's two requests, for their fees. */
#define CREATION_BYTES EXEC_INBOX_DATA_BYTES_MAX
#define DEPOSIT_BYTES 256u
/* Of a deposit that an earlier run has sent, should it be sent anew. */
#define GAS_RESUMED 100000u

struct deposit {
    struct bridge_asset asset;
    struct td_wei amount;
    struct td_addr to;
    bool started;
};

/* Deposits are accepted all the same, but the depositor should know. */
static bool warn_if_unbacked(struct bridge *b)
{
    const struct bridge_words call = {"unbacked(uint64)", 1, {td_wei_of_u64(b->chain_id)}};
    char shown[BRIDGE_AMOUNT_BYTES];
    struct td_wei missing;
    if (!bridge_read(b, b->l1, &b->contract, &call, &missing))
        return false;
    if (!td_wei_is_zero(&missing))
        node_cli_warn(b->cli, b->err,
                      "no ether can leave this chain until somebody pays in %s for its genesis "
                      "balances",
                      bridge_ether_print(shown, &missing));
    return true;
}

/* Its creator need not have published one. */
static bool check_genesis_file(struct bridge *b, const struct node_l1_at *at,
                               const struct td_addr *chain, const char *which)
{
    bool by_factory = false, there = true;
    enum td_error err = node_l1_factory_created(at, chain, &by_factory);
    if (err == TD_OK && by_factory)
        err = node_l1_factory_has_file(at, chain, &there);
    if (err != TD_OK)
        node_cli_warn(b->cli, b->err, "cannot check that L1 has the genesis file of %s: %s", which,
                      l1_rpc_why(b->l1));
    if (err != TD_OK || there)
        return true;
    bridge_end(b);
    return bridge_fail(
        b, NODE_EXIT_CHECK_FAILED,
        "L1 lacks the genesis file that %s was started with, so you could not escape from it\nAsk "
        "its creator to publish it; `tandem l1 verify` checks a chain",
        which);
}

bool bridge_show_data_mode(struct bridge *b, const struct td_addr *chain, const char *which)
{
    struct node_l1_at at = {.rpc = b->l1};
    struct node_l1_committee c;
    while (l1_rpc_head(b->l1, L1_LATEST, &at.head) != TD_OK ||
           node_l1_committee_read(&at, chain, &c) != TD_OK)
        if (!bridge_retry(b, b->l1))
            return false;
    if (!check_genesis_file(b, &at, chain, which))
        return false;
    bridge_put_text(b->result, "dataMode", c.count > 0 ? "validium" : "rollup");
    if (c.count > 0)
        node_cli_warn(b->cli, b->err,
                      "%s is a validium: its data is with a committee, not on L1\n"
                      "Its validators and %u of the %u members together can freeze your funds, "
                      "but not take them",
                      which, (unsigned)node_l1_committee_quorum(&c), (unsigned)c.count);
    else
        bridge_say(b, "%s is a rollup: its data is on L1", which);
    return true;
}

static bool deposit_ether(struct bridge *b, const struct deposit *d)
{
    struct exec_inbox_op op = {.kind = EXEC_INBOX_CALL, .to = d->to, .gas_limit = GAS_RESUMED};
    uint8_t bytes[TD_WEI_BYTES];
    struct td_wei have;
    td_wei_encode(bytes, &d->amount);
    exec_u256_from_be(&op.value, bytes, sizeof bytes);
    if (!d->started &&
        !(bridge_balance(b, b->l1, &have) &&
          bridge_asset_covers(b, &d->asset, "L1", &have, &d->amount) && warn_if_unbacked(b) &&
          bridge_l2_gas(b, &(struct l1_call){.to = d->to, .value = d->amount}, true,
                        &op.gas_limit)))
        return false;
    return bridge_submit(b, "deposit", &op);
}

static struct l1_call call_of(struct bridge *b, const struct td_addr *to,
                              const struct bridge_words *words)
{
    struct td_writer w;
    td_writer_init(&w, b->calldata, sizeof b->calldata);
    bridge_put_call(&w, words);
    return (struct l1_call){.to = *to, .data = td_bytes_of(b->calldata, w.len)};
}

/* The fee of one of the bridge's own requests, whose gas limit its function `gas` returns. */
static bool fee_of(struct bridge *b, uint8_t kind, const char *gas, size_t bytes,
                   struct td_wei *out)
{
    struct td_wei limit;
    return bridge_read(b, b->l1, &b->contract, &(struct bridge_words){.function = gas}, &limit) &&
           bridge_fee(b, kind, limit.limb[0], bytes, out);
}

/* The first depositor of any token pays for the L2 bridge. */
static bool create_l2_bridge(struct bridge *b)
{
    const struct bridge_words exists = {"hasL2Bridge(uint64)", 1, {td_wei_of_u64(b->chain_id)}};
    const struct bridge_words create = {"createL2Bridge(uint64)", 1, {td_wei_of_u64(b->chain_id)}};
    struct bridge_step step = {.name = "creation of the L2 bridge", .preparatory = true};
    struct td_wei has;
    if (!bridge_read(b, b->l1, &b->contract, &exists, &has))
        return false;
    if (!td_wei_is_zero(&has))
        return true;
    step.call = call_of(b, &b->contract, &create);
    if (!fee_of(b, EXEC_INBOX_SPEND, "CREATION_GAS()", CREATION_BYTES, &step.call.value) ||
        !bridge_try(b, &step) || !bridge_read(b, b->l1, &b->contract, &exists, &has))
        return false;
    if (!step.refused || !td_wei_is_zero(&has)) /* somebody else may have been first */
        return true;
    bridge_end(b);
    return bridge_refused(b, "the creation of the L2 bridge", step.reason);
}

static bool approve(struct bridge *b, const struct deposit *d, const char *name,
                    struct td_wei amount)
{
    const struct bridge_words words = {
        "approve(address,uint256)", 2, {bridge_word_of(&b->contract), amount}};
    struct bridge_step step = {
        .name = name, .preparatory = true, .call = call_of(b, &d->asset.token, &words)};
    return bridge_send(b, &step);
}

static bool prepare_token(struct bridge *b, const struct deposit *d)
{
    const struct td_wei owner = bridge_word_of(&b->account);
    const struct bridge_words balance = {"balanceOf(address)", 1, {owner}};
    const struct bridge_words allowance = {
        "allowance(address,address)", 2, {owner, bridge_word_of(&b->contract)}};
    struct td_wei have, allowed;
    if (!bridge_read(b, b->l1, &d->asset.token, &balance, &have) ||
        !bridge_asset_covers(b, &d->asset, "L1", &have, &d->amount) || !create_l2_bridge(b) ||
        !bridge_read(b, b->l1, &d->asset.token, &allowance, &allowed))
        return false;
    if (td_wei_cmp(&allowed, &d->amount) >= 0)
        return true;
    /* Some tokens change an allowance only from or to zero. */
    return (td_wei_is_zero(&allowed) || approve(b, d, "reset of the approval", td_wei_of_u64(0))) &&
           approve(b, d, "approval", d->amount);
}

static bool deposit_token(struct bridge *b, const struct deposit *d)
{
    const struct bridge_words where = {"l2Token(address)", 1, {bridge_word_of(&d->asset.token)}};
    const struct bridge_words words = {"depositToken(uint64,address,address,uint256)",
                                       4,
                                       {td_wei_of_u64(b->chain_id), bridge_word_of(&d->asset.token),
                                        bridge_word_of(&d->to), d->amount}};
    char shown[TD_ADDR_TEXT_BYTES];
    struct bridge_step step = {.name = "deposit"};
    struct td_wei word;
    if ((!d->started && !prepare_token(b, d)) ||
        !bridge_read(b, b->l1, &b->contract, &where, &word))
        return false;
    const struct td_addr l2_token = bridge_address_of(&word);
    bridge_put_address(b->result, "l2Token", &l2_token);
    td_addr_print(shown, &l2_token);
    bridge_say(b, "the token's address on L2 is %s", shown);
    step.call = call_of(b, &b->contract, &words);
    return fee_of(b, EXEC_INBOX_REFUNDABLE, "DEPOSIT_GAS()", DEPOSIT_BYTES, &step.call.value) &&
           bridge_send(b, &step) && bridge_follow(b, &step.tx);
}

bool bridge_deposit(struct bridge *b)
{
    char amount[BRIDGE_AMOUNT_BYTES], to[TD_ADDR_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES];
    struct deposit d;
    if (!bridge_need_contract(b) || !bridge_asset_options(b, &d.asset, &d.amount) ||
        !bridge_address_option(b, "--to", b->o->to, &d.to) ||
        !(b->o->no_wait || bridge_need_node(b)) ||
        !bridge_show_data_mode(b, &b->chain, "this chain"))
        return false;
    td_addr_print(to, &d.to);
    td_addr_print(token, &d.asset.token);
    td_wei_print(amount, &d.amount);
    if (!bridge_begin(b, "deposit %s %s %s", amount, token, to))
        return false;
    bridge_asset_put(b->result, &d.asset, &d.amount);
    bridge_put_address(b->result, "to", &d.to);
    bridge_say(b, "depositing %s for %s", bridge_amount_print(amount, &d.asset, &d.amount), to);
    return bridge_started(b, &(struct bridge_step){.name = "deposit"}, &d.started) &&
           (td_addr_is_zero(&d.asset.token) ? deposit_ether(b, &d) : deposit_token(b, &d));
}
