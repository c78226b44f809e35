#include "cli/bridge/bridge_internal.h"

static const struct command {
    bool (*run)(struct l1_session *s);
    enum bridge_recipient to;
} COMMANDS[] = {
    [NODE_BRIDGE_DEPOSIT] = {bridge_deposit, BRIDGE_OF_DEPOSIT},
    [NODE_BRIDGE_WITHDRAW] = {bridge_withdraw, BRIDGE_ON_L1},
    [NODE_BRIDGE_CLAIM] = {bridge_claim, BRIDGE_ON_L1},
    [NODE_BRIDGE_REFUND] = {bridge_refund, BRIDGE_ON_L1},
    [NODE_BRIDGE_TRANSFER] = {bridge_transfer, BRIDGE_ON_L2},
    [NODE_BRIDGE_DELIVER] = {bridge_deliver, BRIDGE_ON_L2},
    [NODE_BRIDGE_EXPORT] = {bridge_export, BRIDGE_CALLEE},
    [NODE_BRIDGE_WRAP] = {bridge_wrap, BRIDGE_CALLEE},
    [NODE_BRIDGE_UNWRAP] = {bridge_unwrap, BRIDGE_CALLEE},
    [NODE_BRIDGE_FORCE] = {bridge_force, BRIDGE_CALLEE},
    [NODE_VOLITION_IN] = {bridge_volition_in, BRIDGE_CALLEE},
    [NODE_VOLITION_OUT] = {bridge_volition_out, BRIDGE_CALLEE},
};

struct running {
    struct node_bridge_options options; /* first, so that the session leads here */
    const struct command *command;
};

static bool run(struct l1_session *s)
{
    const struct command *c = ((const struct running *)s->o)->command;
    return (c->to == BRIDGE_CALLEE || bridge_check_recipient(s, c->to)) && c->run(s);
}

int node_bridge_run(enum node_bridge_command command, const struct node_bridge_options *options,
                    const struct node_cli *cli, FILE *out, FILE *err)
{
    const struct running r = {*options, &COMMANDS[command]};
    return session_run(run, true, &r.options.session, cli, out, err);
}
