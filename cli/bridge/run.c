#include "cli/bridge/bridge_internal.h"

int node_bridge_run(enum node_bridge_command command, const struct node_bridge_options *options,
                    const struct node_cli *cli, FILE *out, FILE *err)
{
    static bool (*const RUN[])(struct l1_session *) = {
        [NODE_BRIDGE_DEPOSIT] = bridge_deposit,   [NODE_BRIDGE_WITHDRAW] = bridge_withdraw,
        [NODE_BRIDGE_CLAIM] = bridge_claim,       [NODE_BRIDGE_REFUND] = bridge_refund,
        [NODE_BRIDGE_TRANSFER] = bridge_transfer, [NODE_BRIDGE_DELIVER] = bridge_deliver,
        [NODE_BRIDGE_FORCE] = bridge_force};
    return session_run(RUN[command], true, &options->session, cli, out, err);
}
