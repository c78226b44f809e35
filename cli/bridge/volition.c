/* `tandem volition`: between an ordinary balance on L2 and its off-chain twin. */
#include "executor/volition.h"

#include "base/core/assert.h"
#include "chain/twin/twin.h"
#include "cli/bridge/bridge_internal.h"
#include "l1/calls/committee.h"

#define MOVE "move"

/* Init code that follows PUSH20 of ether's twin.  It pays its value into the twin, passes the
 * credit to its sender, and reverts unless that is answered, as it is not by an address without
 * code. */
static const char PAY_IF_CREATED[] = "5f5f5f5f34855af1"               /* a = call(twin, value) */
                                     "63a9059cbb5f523360205234604052" /* transfer(caller, value) */
                                     "5f5f6044601c5f865af1"           /* b = call(twin, that) */
                                     "163d02603f575f5ffd5b"; /* require(a && b && returndatasize) */
#define PUSH20 0x73

struct move {
    struct bridge_asset asset;
    struct td_wei amount;
    struct node_twin twin;
    bool started; /* an earlier run has signed the last step */
    bool creates; /* `data` is init code */
    uint8_t data[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct td_writer w; /* of `data` */
};

/* *out is zero where no token answers. */
static bool balance_of(struct l1_session *s, const struct td_addr *token, struct td_wei *out,
                       bool *exists)
{
    *out = td_wei_of_u64(0);
    return session_try_call(s, s->l2, L1_LATEST, token, abi_erc20_balance_of(s->account, out),
                            exists);
}

/* For a token that is named as on L2.  L1 confirms what the node says. */
static bool find_original(struct l1_session *s, struct bridge_asset *asset)
{
    struct td_addr bridged = {{0}};
    bool answered;
    if (!session_try_call(s, s->l2, L1_LATEST, &asset->token,
                          abi_l2_token_l1_token(&asset->original), &answered) ||
        (answered &&
         !session_call(s, s->l1, &s->contract, abi_bridge_l2_token(asset->original, &bridged))))
        return false;
    if (!td_addr_eq(&bridged, &asset->token))
        asset->original = (struct td_addr){{0}};
    return true;
}

/* --token names a bridged token as on L1, or any token as on L2. */
static bool read_asset(struct l1_session *s, struct bridge_asset *out)
{
    struct td_addr named;
    struct td_wei balance;
    bool exists;
    *out = (struct bridge_asset){.on_l2 = true};
    if (bridge_options(s)->token == NULL)
        return true;
    if (!session_address_option(s, "--token", bridge_options(s)->token, &named) ||
        !session_call(s, s->l1, &s->contract, abi_bridge_l2_token(named, &out->token)) ||
        !balance_of(s, &out->token, &balance, &exists))
        return false;
    if (exists) {
        out->original = named;
    } else {
        out->token = named;
        if (!balance_of(s, &named, &balance, &exists) || !find_original(s, out))
            return false;
    }
    return exists ? bridge_asset_read(s, out)
                  : session_fail(s, NODE_EXIT_CHECK_FAILED,
                                 "--token: L2 has no such token\nName its address on L2, or on L1 "
                                 "after a deposit");
}

static bool check_open(struct l1_session *s)
{
    json_t *status;
    if (!session_ask(s, &status, NULL, "tandem_status", "[]"))
        return false;
    const json_t *volition = json_object_get(status, "volition");
    const char *why = volition == NULL
                          ? "the chain has no off-chain storage, which needs protocol version 3"
                      : !json_is_true(json_object_get(volition, "open"))
                          ? "off-chain storage is closed\nValidators open it once they have its "
                            "data, and the chain has a volition committee"
                      : !json_is_true(json_object_get(volition, "hasData"))
                          ? "this node lacks the off-chain storage\nName another with --rpc"
                          : NULL;
    json_decref(status);
    return why == NULL || session_fail(s, NODE_EXIT_CHECK_FAILED, "%s", why);
}

static bool begin(struct l1_session *s, struct move *m, const char *direction)
{
    char amount[BRIDGE_AMOUNT_BYTES], twin[TD_ADDR_TEXT_BYTES];
    if (bridge_options(s)->to != NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "--to: money moves between the sender's own balances");
    if (!session_need_contract(s) || !session_need_node(s) || !check_open(s) ||
        !read_asset(s, &m->asset) || !bridge_amount_option(s, &m->asset, &m->amount))
        return false;
    node_twin_of(&m->twin, &m->asset.token);
    td_writer_init(&m->w, m->data, sizeof m->data);
    td_addr_print(twin, &m->twin.address);
    td_wei_print(amount, &m->amount);
    if (!session_begin(s, "volition %s %s %s", direction, amount, twin))
        return false;
    bridge_asset_put(s->result, &m->asset, &m->amount);
    session_put_address(s->result, "twin", &m->twin.address);
    session_say(s, "moving %s %s its off-chain twin %s",
                bridge_amount_print(amount, &m->asset, &m->amount), direction, twin);
    return session_started(s, &(struct session_step){.name = MOVE, .on_l2 = true}, &m->started);
}

static bool call_twin(struct l1_session *s, const struct move *m, struct td_wei value)
{
    struct session_step step = {.name = MOVE,
                                .on_l2 = true,
                                .call = {.to = m->twin.address,
                                         .create = m->creates,
                                         .value = value,
                                         .data = td_bytes_of(m->data, m->w.len)}};
    if (!session_send(s, &step))
        return false;
    bridge_executed(s, &step);
    return true;
}

static bool show_risks(struct l1_session *s)
{
    struct node_l1_at at = {.rpc = s->l1};
    struct node_l1_committee c;
    char member[TD_ADDR_TEXT_BYTES];
    while (l1_rpc_head(s->l1, L1_LATEST, &at.head) != TD_OK ||
           node_l1_volition_read(&at, &s->chain, &c) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    session_say(s, "A committee keeps the data in place of L1; %u of its %u members sign for it:",
                (unsigned)node_l1_committee_quorum(&c), (unsigned)c.count);
    for (uint32_t i = 0; i < c.count; i++) {
        td_addr_print(member, &c.members[i]);
        session_say(s, "  %s", member);
    }
    for (const char *const *risk = NODE_TWIN_RISKS; *risk != NULL; risk++)
        session_say(s, "%s", *risk);
    return true;
}

/* Ether that reaches the address before the twin exists belongs to nobody. */
static bool create_twin(struct l1_session *s, const struct move *m)
{
    struct session_step step = {
        .name = "twin's creation",
        .on_l2 = true,
        .call = {.to = EXEC_OFF_FACTORY_ADDRESS,
                 .data = td_bytes_of(m->twin.creation, m->twin.creation_len)}};
    struct td_wei balance;
    bool exists;
    return balance_of(s, &m->twin.address, &balance, &exists) && (exists || session_send(s, &step));
}

static bool prepare_deposit(struct l1_session *s, const struct move *m)
{
    const bool ether = td_addr_is_zero(&m->asset.token);
    struct td_wei have;
    bool exists;
    return (ether ? session_balance(s, s->l2, &have)
                  : balance_of(s, &m->asset.token, &have, &exists)) &&
           bridge_asset_covers(s, &m->asset, "L2", &have, &m->amount) &&
           (ether || bridge_check_rebasing(s, &m->asset, &have)) && show_risks(s) &&
           create_twin(s, m) &&
           (ether || bridge_approve(s, true, &m->asset.token, &m->twin.address, &m->amount));
}

/* A remote node could pretend that the twin exists, so the payment itself checks that. */
static void guard_payment(struct move *m)
{
    const size_t len = sizeof PAY_IF_CREATED / 2u;
    td_put_u8(&m->w, PUSH20);
    td_put_addr(&m->w, &m->twin.address);
    const enum td_error decoded =
        td_hex_decode_fixed(td_put_space(&m->w, len), len, TD_HEX_BARE, PAY_IF_CREATED, 2u * len);
    TD_ASSERT(decoded == TD_OK);
    m->creates = true;
}

bool bridge_volition_in(struct l1_session *s)
{
    struct move m = {.started = false};
    if (!begin(s, &m, "into") || !(m.started || prepare_deposit(s, &m)))
        return false;
    if (td_addr_is_zero(&m.asset.token)) {
        if (!bridge_trusts_nodes(s))
            guard_payment(&m);
        return call_twin(s, &m, m.amount);
    }
    abi_twin_deposit_for(&m.w, s->account, m.amount);
    return call_twin(s, &m, td_wei_of_u64(0));
}

bool bridge_volition_out(struct l1_session *s)
{
    struct move m = {.started = false};
    struct td_wei have;
    bool exists;
    if (!begin(s, &m, "out of") || !balance_of(s, &m.twin.address, &have, &exists) ||
        !(m.started || bridge_asset_covers(s, &m.asset, "the twin", &have, &m.amount)))
        return false;
    abi_erc20_transfer(&m.w, m.twin.address, m.amount);
    return call_twin(s, &m, td_wei_of_u64(0));
}
