#include <strings.h>

#include "cli/bridge/bridge_internal.h"

static const struct command {
    bool (*run)(struct l1_session *s);
    enum bridge_recipient to;
    bool takes_l1_token; /* --token is a token of L1, which may be a mirror */
} COMMANDS[] = {
    [NODE_BRIDGE_DEPOSIT] = {bridge_deposit, BRIDGE_OF_DEPOSIT, true},
    [NODE_BRIDGE_WITHDRAW] = {bridge_withdraw, BRIDGE_ON_L1, true},
    [NODE_BRIDGE_CLAIM] = {bridge_claim, BRIDGE_ON_L1, true},
    [NODE_BRIDGE_REFUND] = {bridge_refund, BRIDGE_ON_L1, false},
    [NODE_BRIDGE_TRANSFER] = {bridge_transfer, BRIDGE_ON_L2, true},
    [NODE_BRIDGE_DELIVER] = {bridge_deliver, BRIDGE_ON_L2, false},
    [NODE_BRIDGE_EXPORT] = {bridge_export, BRIDGE_CALLEE, false},
    [NODE_BRIDGE_WRAP] = {bridge_wrap, BRIDGE_CALLEE, false},
    [NODE_BRIDGE_UNWRAP] = {bridge_unwrap, BRIDGE_CALLEE, false},
    [NODE_BRIDGE_FORCE] = {bridge_force, BRIDGE_CALLEE, false},
    [NODE_VOLITION_IN] = {bridge_volition_in, BRIDGE_CALLEE, false},
    [NODE_VOLITION_OUT] = {bridge_volition_out, BRIDGE_CALLEE, false},
};

struct running {
    struct node_bridge_options options; /* first, so that the session leads here */
    const struct command *command;
};

/* Runs the command as if --token were the mirror's address on L1. */
static bool run_with_mirror(struct l1_session *s, const struct command *c,
                            const struct bridge_mirror *m)
{
    const struct session_options *typed = s->o;
    struct node_bridge_options options = *bridge_options(s);
    char mirror[TD_ADDR_TEXT_BYTES];
    td_addr_print(mirror, &m->mirror);
    if (strcasecmp(options.token, mirror) != 0) /* an unfinished claim is known by that text */
        options.token = mirror;
    options.token_is_mirror = true;
    bridge_mirror_say(s, m);
    s->o = &options.session;
    const bool good = bridge_check_recipient(s, c->to) && c->run(s);
    s->o = typed;
    return good;
}

static bool run(struct l1_session *s)
{
    const struct command *c = ((const struct running *)s->o)->command;
    const char *token = bridge_options(s)->token;
    struct bridge_mirror m = {.home = 0};
    struct td_addr address;
    /* With --fast, --max-fee bounds the filler's offer instead. */
    if (!session_limit_gas(s, bridge_options(s)->fast ? NULL : bridge_options(s)->max_fee,
                           bridge_trusts_nodes(s)))
        return false;
    if (c->to != BRIDGE_CALLEE && !bridge_check_recipient(s, c->to))
        return false;
    if (c->takes_l1_token && token != NULL &&
        !(session_need_contract(s) && session_address_option(s, "--token", token, &address) &&
          bridge_mirror_find(s, &address, &m)))
        return false;
    return m.home != 0 ? run_with_mirror(s, c, &m) : c->run(s);
}

int node_bridge_run(enum node_bridge_command command, const struct node_bridge_options *options,
                    const struct node_cli *cli, FILE *out, FILE *err)
{
    const struct running r = {*options, &COMMANDS[command]};
    return session_run(run, true, &r.options.session, cli, out, err);
}
