/* `tandem bridge export`, `wrap` and `unwrap`: tokens that were born on a chain
 * (docs/use/own-tokens.md). */
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "cli/bridge/bridge_internal.h"

struct own_token {
    struct bridge_asset asset; /* on L2 */
    struct td_addr lockbox, l2_bridge;
    struct td_addr mirror, bridged;
    bool arrived; /* the mirror's supply has reached the chain */
};

static bool check_token(struct l1_session *s, const struct own_token *t)
{
    const struct td_addr template = node_l1_created_by(&t->l2_bridge, 1);
    uint8_t code[NODE_L1_CLONE_BYTES], clone[NODE_L1_CLONE_BYTES];
    char address[TD_ADDR_TEXT_BYTES];
    json_t *mode;
    size_t len;
    td_addr_print(address, &t->asset.token);
    node_l1_clone_code(clone, &template);
    if (!bridge_read_code(s, s->l2, &t->asset.token, code, sizeof code, &len) ||
        !session_ask(s, &mode, NULL, "tandem_getDataMode", "[\"%s\"]", address))
        return false;
    const bool off_chain =
        json_is_string(mode) && strcmp(json_string_value(mode), "committee") == 0;
    json_decref(mode);
    const char *why =
        len == 0 ? "has no code on L2\nName a token by its address on its home chain"
        : len == sizeof clone && memcmp(code, clone, len) == 0
            ? "came over the bridge, and needs no mirror\nSend it as it is, by its address on L1"
        : off_chain ? "is an off-chain contract, so its committee could freeze what backs the "
                      "mirror\nFor a twin, use the token behind it"
                    : NULL;
    return why == NULL || session_fail(s, NODE_EXIT_CHECK_FAILED, "%s %s", address, why);
}

static bool find_mirror(struct l1_session *s, struct own_token *t)
{
    struct abi_metadata metadata;
    struct td_wei supply = {{0}};
    bool exists;
    if (!session_call(s, s->l2, &t->lockbox, abi_lockbox_mirrors(t->asset.token, &t->mirror)))
        return false;
    const bool fixed = !td_addr_is_zero(&t->mirror);
    if (!fixed &&
        !(session_call(s, s->l2, &t->lockbox, abi_lockbox_metadata_of(t->asset.token, &metadata)) &&
          session_call(s, s->l2, &t->lockbox,
                       abi_lockbox_mirror_of(s->chain_id, t->asset.token, metadata, &t->mirror))))
        return false;
    t->bridged = node_l1_bridged_token(&t->l2_bridge, &t->mirror);
    session_put_address(s->result, "token", &t->asset.token);
    if (!session_try_call(s, s->l2, L1_LATEST, &t->bridged,
                          abi_erc20_balance_of(t->lockbox, &supply), &exists))
        return false;
    t->arrived = fixed || (exists && !td_wei_is_zero(&supply));
    return true;
}

/* Sets t->asset.token to the address at home, whichever of the three was typed. */
static bool read_token_option(struct l1_session *s, struct own_token *t,
                              struct bridge_mirror *named)
{
    struct td_addr address;
    if (!session_address_option(s, "--token", bridge_options(s)->token, &address) ||
        !session_need_contract(s) || !session_need_node(s) ||
        !bridge_mirror_find(s, &address, named))
        return false;
    t->asset.token = named->home != 0 ? named->token : address;
    /* Anybody can export a mirror with other decimals, so only one that the user names counts. */
    if (!td_addr_eq(&t->asset.token, &address))
        t->asset.original = named->mirror;
    return named->home == 0 || named->home == s->chain_id ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "this is the mirror of a token of chain %" PRIu64
                        "\nIt is wrapped and unwrapped only there, and travels as it is",
                        named->home);
}

/* Without `checks` any token is taken, so that what is locked can always come out. */
static bool open_token(struct l1_session *s, struct own_token *t, bool checks)
{
    const struct node_bridge_options *o = bridge_options(s);
    struct bridge_mirror named;
    *t = (struct own_token){.asset.on_l2 = true};
    if (o->token == NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "--token ADDR names the token, by its address on its home chain");
    if (o->to != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "--to: this command pays nobody but the sender");
    if (!(read_token_option(s, t, &named) &&
          bridge_need_pinned(s, NODE_PINNED_LOCKBOX, s->l2, "L2") &&
          bridge_find_pinned(s, NODE_PINNED_LOCKBOX, &t->lockbox) &&
          session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&t->l2_bridge)) &&
          (!checks || check_token(s, t)) && find_mirror(s, t)))
        return false;
    bridge_mirror_say(s,
                      &(struct bridge_mirror){s->chain_id, t->asset.token, t->mirror, t->bridged});
    if (named.home != 0 && !td_addr_eq(&named.mirror, &t->mirror))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "--token names another mirror, which was exported with other metadata\n"
                            "Nobody can get any of that one");
    return bridge_asset_read(s, &t->asset);
}

bool bridge_export(struct l1_session *s)
{
    char token[TD_ADDR_TEXT_BYTES];
    uint8_t data[L1_ABI_SELECTOR + 5u * L1_ABI_WORD];
    struct session_step step = {.name = "export", .call.data = td_bytes_of(data, sizeof data)};
    struct abi_metadata metadata;
    struct own_token t;
    struct td_writer w;
    bool started;
    if (bridge_options(s)->argument != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "an export takes only --token ADDR, and no amount");
    if (!open_token(s, &t, true))
        return false;
    td_addr_print(token, &t.asset.token);
    if (!session_begin(s, "export %s", token) || !session_started(s, &step, &started))
        return false;
    if (t.arrived && !started) {
        session_end(s);
        bridge_put_outcome(s->result, bridge_trusts_nodes(s), "already exported");
        bridge_say_outcome(s, bridge_trusts_nodes(s), "it is exported already");
        return true;
    }
    if (!session_call(s, s->l2, &t.lockbox, abi_lockbox_metadata_of(t.asset.token, &metadata)))
        return false;
    td_writer_init(&w, data, sizeof data);
    abi_lockbox_export(&w, s->chain_id, t.asset.token, metadata);
    TD_ASSERT(w.err == TD_OK && w.len == sizeof data);
    step.call.to = t.lockbox;
    return (started || bridge_prepare_token_deposit(s)) &&
           bridge_token_deposit_fee(s, &step.call.value) && session_send(s, &step) &&
           bridge_follow(s, &step.tx);
}

/* A token with a fee on transfers brings Lockbox less than the amount. */
static bool read_wrapped(struct l1_session *s, const struct own_token *t, const struct td_hash *tx,
                         struct td_wei *out)
{
    struct abi_lockbox_wrapped_event event;
    struct l1_receipt receipt;
    struct l1_logs logs = {.bytes = NULL};
    struct l1_log log;
    enum td_error err;
    while ((err = l1_rpc_receipt(s->l2, tx, &receipt, &logs)) != TD_OK && err != TD_E_NOTFOUND)
        if (!session_retry(s, s->l2))
            return false;
    while (err == TD_OK && l1_logs_next(&logs, &log))
        if (td_addr_eq(&log.contract, &t->lockbox) && abi_lockbox_wrapped_event(&event, &log))
            *out = event.amount;
    l1_logs_free(&logs);
    return true;
}

static bool exchange(struct l1_session *s, bool wraps)
{
    char shown[BRIDGE_AMOUNT_BYTES], token[TD_ADDR_TEXT_BYTES];
    uint8_t data[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct session_step step = {.name = wraps ? "wrap" : "unwrap",
                                .on_l2 = true,
                                .call.data = td_bytes_of(data, sizeof data)};
    struct td_wei amount, have;
    struct own_token t;
    struct td_writer w;
    bool started;
    if (!open_token(s, &t, wraps) || !bridge_amount_option(s, &t.asset, &amount))
        return false;
    if (!t.arrived)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the token's mirror has not arrived on this chain\nRun `tandem bridge "
                            "export` first, or wait for its deposit");
    const struct td_addr *given = wraps ? &t.asset.token : &t.bridged;
    td_addr_print(token, &t.asset.token);
    td_wei_print(shown, &amount);
    if (!session_begin(s, "%s %s %s", step.name, shown, token))
        return false;
    session_say(s, "%sping %s", step.name, bridge_amount_print(shown, &t.asset, &amount));
    td_writer_init(&w, data, sizeof data);
    (wraps ? abi_lockbox_wrap : abi_lockbox_unwrap)(&w, t.asset.token, amount);
    step.call.to = t.lockbox;
    if (!session_started(s, &step, &started) ||
        !(started ||
          (session_call(s, s->l2, given, abi_erc20_balance_of(s->account, &have)) &&
           bridge_asset_covers(s, &t.asset, wraps ? "L2" : "L2 as the mirror", &have, &amount) &&
           (!wraps || bridge_check_rebasing(s, &t.asset, &have)) &&
           bridge_approve(s, true, given, &t.lockbox, &amount))) ||
        !session_send(s, &step) || (wraps && !read_wrapped(s, &t, &step.tx, &amount)))
        return false;
    bridge_executed(s, &step);
    session_put_amount(s->result, "amount", &amount);
    if (wraps)
        session_say(s, "%s are wrapped", bridge_amount_print(shown, &t.asset, &amount));
    return true;
}

bool bridge_wrap(struct l1_session *s)
{
    return exchange(s, true);
}

bool bridge_unwrap(struct l1_session *s)
{
    return exchange(s, false);
}
