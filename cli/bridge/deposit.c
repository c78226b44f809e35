/* `tandem bridge deposit`. */
#include "cli/bridge/bridge_internal.h"
#include "home/assets.h"
#include "l1/deploy/factory.h"
#include "l1/deploy/pending.h"

/* Upper bounds on the data of the bridge's two requests, for their fees. */
#define CREATION_BYTES EXEC_INBOX_DATA_BYTES_MAX
#define DEPOSIT_BYTES 256u
/* The L1 gas of a request and its approval, with what a pool wants in advance, in new slots. */
#define REQUEST_SLOTS 26u
/* Of a deposit that an earlier run has sent, should it be sent anew. */
#define GAS_RESUMED 100000u
/* Of the timelock's events, so that an endpoint with narrow ranges does not hold a deposit up. */
#define TIMELOCK_PAGES 32u

struct deposit {
    struct bridge_asset asset;
    struct td_wei amount;
    struct td_addr to;
    bool started;
};

static void warn_of_pending_code(struct l1_session *s)
{
    char contracts[NODE_PATH_BYTES], suspect[NODE_L1_SUSPECT_BYTES] = "";
    struct node_l1_at at = {.rpc = s->l1};
    const bool compiled = node_asset_find(contracts, NODE_ASSET_CONTRACTS, NULL);
    if (l1_rpc_head(s->l1, L1_LATEST, &at.head) != TD_OK ||
        node_l1_review_pending(&at, compiled ? contracts : NULL, &s->chain, TIMELOCK_PAGES,
                               suspect) != TD_OK)
        session_say(s, "not all of the timelock's operations could be checked");
    if (suspect[0] != '\0')
        node_cli_warn(s->cli, s->err, "%s\nOnce it is executed, that code may take your deposit",
                      suspect);
}

/* Its creator need not have published one. */
static bool check_genesis_file(struct l1_session *s, const struct node_l1_at *at,
                               const struct td_addr *chain, const char *which)
{
    bool by_factory = false, there = true;
    enum td_error err = node_l1_factory_created(at, chain, &by_factory);
    if (err == TD_OK && by_factory)
        err = node_l1_factory_has_file(at, chain, &there);
    if (err != TD_OK)
        node_cli_warn(s->cli, s->err, "cannot check that L1 has the genesis file of %s: %s", which,
                      l1_rpc_why(s->l1));
    if (err != TD_OK || there)
        return true;
    session_end(s);
    return session_fail(
        s, NODE_EXIT_CHECK_FAILED,
        "L1 lacks the genesis file that %s was started with, so you could not escape from it\nAsk "
        "its creator to publish it; `tandem l1 verify` checks a chain",
        which);
}

bool bridge_show_data_mode(struct l1_session *s, const struct td_addr *chain, const char *which)
{
    struct node_l1_at at = {.rpc = s->l1};
    struct node_l1_committee c;
    while (l1_rpc_head(s->l1, L1_LATEST, &at.head) != TD_OK ||
           node_l1_committee_read(&at, chain, &c) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    if (!check_genesis_file(s, &at, chain, which))
        return false;
    session_put_text(s->result, "dataMode", c.count > 0 ? "validium" : "rollup");
    if (c.count > 0)
        node_cli_warn(s->cli, s->err,
                      "%s is a validium: its data is with a committee, not on L1\n"
                      "Its validators and %u of the %u members together can freeze your funds, "
                      "but not take them",
                      which, (unsigned)node_l1_committee_quorum(&c), (unsigned)c.count);
    else
        session_say(s, "%s is a rollup: its data is on L1", which);
    return true;
}

/* Warns of genesis ether that nobody has paid in.  A chain that release 0.2 declared takes deposits
 * all the same. */
static bool warn_if_unbacked(struct l1_session *s)
{
    char shown[BRIDGE_AMOUNT_BYTES];
    struct td_wei missing;
    if (!session_call(s, s->l1, &s->contract, abi_bridge_unbacked(s->chain_id, &missing)))
        return false;
    if (!td_wei_is_zero(&missing))
        node_cli_warn(s->cli, s->err,
                      "no ether can leave this chain until somebody pays in %s for its genesis "
                      "balances",
                      session_ether_print(shown, &missing));
    return true;
}

static bool deposit_ether(struct l1_session *s, const struct deposit *d)
{
    struct exec_inbox_op op = {.kind = EXEC_INBOX_CALL, .to = d->to, .gas_limit = GAS_RESUMED};
    uint8_t bytes[TD_WEI_BYTES];
    struct td_wei have;
    td_wei_encode(bytes, &d->amount);
    exec_u256_from_be(&op.value, bytes, sizeof bytes);
    if (!d->started &&
        !(session_balance(s, s->l1, &have) &&
          bridge_asset_covers(s, &d->asset, "L1", &have, &d->amount) && warn_if_unbacked(s) &&
          bridge_l2_gas(s, &(struct l1_call){.to = d->to, .value = d->amount}, true,
                        &op.gas_limit)))
        return false;
    return bridge_submit(s, "deposit", &op);
}

static struct td_writer calldata(struct l1_session *s)
{
    return (struct td_writer){.ptr = s->calldata, .cap = sizeof s->calldata};
}

static struct l1_call call_of(const struct td_addr *to, const struct td_writer *w)
{
    return (struct l1_call){.to = *to, .data = td_bytes_of(w->ptr, w->len)};
}

/* The fee of one of the bridge's own requests, whose gas limit its function `gas` returns. */
static bool fee_of(struct l1_session *s, uint8_t kind, struct l1_view (*gas)(uint64_t *out),
                   size_t bytes, struct td_wei *out)
{
    uint64_t limit;
    return session_call(s, s->l1, &s->contract, gas(&limit)) &&
           bridge_fee(s, kind, limit, bytes, out);
}

bool bridge_token_deposit_fee(struct l1_session *s, struct td_wei *out)
{
    return fee_of(s, EXEC_INBOX_REFUNDABLE, abi_bridge_deposit_gas, DEPOSIT_BYTES, out);
}

/* The first depositor of any token pays for the L2 bridge. */
static bool create_l2_bridge(struct l1_session *s)
{
    struct session_step step = {.name = "creation of the L2 bridge", .preparatory = true};
    struct td_writer w = calldata(s);
    bool has;
    const struct l1_view exists = abi_bridge_has_l2_bridge(s->chain_id, &has);
    if (!session_call(s, s->l1, &s->contract, exists))
        return false;
    if (has)
        return true;
    abi_bridge_create_l2_bridge(&w, s->chain_id);
    step.call = call_of(&s->contract, &w);
    if (!fee_of(s, EXEC_INBOX_SPEND, abi_bridge_creation_gas, CREATION_BYTES, &step.call.value) ||
        !session_try(s, &step) || !session_call(s, s->l1, &s->contract, exists))
        return false;
    if (!step.refused || has) /* somebody else may have been first */
        return true;
    session_end(s);
    return session_refused(s, "the creation of the L2 bridge", step.reason);
}

/* Of the L2 bridge's creation, if that is due, the approval and the deposit. */
static bool check_ether(struct l1_session *s)
{
    struct td_wei fee, creation = {{0}};
    bool has;
    if (!session_call(s, s->l1, &s->contract, abi_bridge_has_l2_bridge(s->chain_id, &has)) ||
        !bridge_token_deposit_fee(s, &fee) ||
        (!has && !fee_of(s, EXEC_INBOX_SPEND, abi_bridge_creation_gas, CREATION_BYTES, &creation)))
        return false;
    return td_wei_add(&fee, &fee, &creation) != TD_OK ||
           session_afford(s, fee, has ? REQUEST_SLOTS : 2u * REQUEST_SLOTS);
}

bool bridge_prepare_token_deposit(struct l1_session *s)
{
    return check_ether(s) && warn_if_unbacked(s) && create_l2_bridge(s);
}

static bool prepare_token(struct l1_session *s, const struct deposit *d)
{
    struct td_wei have;
    return session_call(s, s->l1, &d->asset.token, abi_erc20_balance_of(s->account, &have)) &&
           bridge_asset_covers(s, &d->asset, "L1", &have, &d->amount) &&
           bridge_check_rebasing(s, &d->asset, &have) && bridge_prepare_token_deposit(s) &&
           bridge_approve(s, false, &d->asset.token, &s->contract, &d->amount);
}

static bool deposit_token(struct l1_session *s, const struct deposit *d)
{
    char shown[TD_ADDR_TEXT_BYTES];
    struct session_step step = {.name = "deposit"};
    struct td_writer w = calldata(s);
    struct td_addr l2_token;
    if ((!d->started && !prepare_token(s, d)) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_l2_token(d->asset.token, &l2_token)))
        return false;
    session_put_address(s->result, "l2Token", &l2_token);
    td_addr_print(shown, &l2_token);
    session_say(s, "the token's address on L2 is %s", shown);
    abi_bridge_deposit_token(&w, s->chain_id, d->asset.token, d->to, d->amount);
    step.call = call_of(&s->contract, &w);
    return bridge_token_deposit_fee(s, &step.call.value) && session_send(s, &step) &&
           bridge_follow(s, &step.tx);
}

bool bridge_deposit(struct l1_session *s)
{
    char amount[BRIDGE_AMOUNT_BYTES], to[TD_ADDR_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES];
    struct deposit d;
    if (bridge_options(s)->token != NULL && bridge_options(s)->gas_limit != NULL)
        return session_fail(
            s, NODE_EXIT_USAGE,
            "--gas-limit is for ether: the bridge sets the gas of a token's deposit");
    if (!session_need_contract(s) || !bridge_asset_options(s, &d.asset, &d.amount) ||
        !session_address_option(s, "--to", bridge_options(s)->to, &d.to) ||
        !(s->o->no_wait || session_need_node(s)) ||
        !bridge_show_data_mode(s, &s->chain, "this chain"))
        return false;
    warn_of_pending_code(s);
    td_addr_print(to, &d.to);
    td_addr_print(token, &d.asset.token);
    td_wei_print(amount, &d.amount);
    if (!session_begin(s, "deposit %s %s %s", amount, token, to))
        return false;
    bridge_asset_put(s->result, &d.asset, &d.amount);
    session_put_address(s->result, "to", &d.to);
    session_say(s, "depositing %s for %s", bridge_amount_print(amount, &d.asset, &d.amount), to);
    return session_started(s, &(struct session_step){.name = "deposit"}, &d.started) &&
           (d.started || bridge_options(s)->to == NULL ||
            bridge_check_contract(s, s->l1, bridge_node_if_any(s), &d.to, NULL)) &&
           (td_addr_is_zero(&d.asset.token) ? deposit_ether(s, &d) : deposit_token(s, &d));
}
