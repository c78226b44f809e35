/* What a user does with the bridge and the inbox (docs/use/bridge.md).
 *
 *     deposit, force   L1 transaction ─▶ confirmed on L1 ─▶ consumed on L2
 *     withdraw         L2 transaction, or a request on L1 ─▶ executed on L2
 *     transfer         L2 transaction ─▶ finalized ─▶ a relayer delivers it on another chain
 *       with --fast    L2 transaction ─▶ a filler pays at the destination; so for withdraw
 *     deliver          finalized ─▶ relay on L1 ─▶ transaction on the other chain
 *     claim, refund    batch closed ─▶ committed ─▶ proven ─▶ finalized ─▶ L1 transaction
 *     export           as a deposit
 *     wrap, unwrap     L2 transaction
 *
 * 1. A command that is interrupted continues when it is run again with the same arguments; it sends
 *    nothing twice.  Once it has written its result, the same arguments begin a new one.
 * 2. An L1 transaction counts when its block is confirmed as [l1] confirmations says.  Until then
 *    it is sent again if a reorg drops it.
 * 3. Progress goes to `out`, or with --json to `err`, and `out` gets one object at the end. */
#pragma once

#include "cli/session/session.h"

enum node_bridge_command {
    NODE_BRIDGE_DEPOSIT,
    NODE_BRIDGE_WITHDRAW,
    NODE_BRIDGE_CLAIM,
    NODE_BRIDGE_REFUND,
    NODE_BRIDGE_TRANSFER,
    NODE_BRIDGE_DELIVER,
    NODE_BRIDGE_EXPORT,
    NODE_BRIDGE_WRAP,
    NODE_BRIDGE_UNWRAP,
    NODE_BRIDGE_FORCE,
    NODE_VOLITION_IN,
    NODE_VOLITION_OUT,
};

/* As typed; NULL where left out. */
struct node_bridge_options {
    struct session_options session;
    const char *argument;
    const char *token, *to, *value, *data, *gas_limit, *max_fee;
    const char *chain, *message, *valid_for, *destination_rpc;
    const char *filler, *fee;
    bool force, fast, trust_token;
    bool token_is_mirror; /* never typed: node_bridge_run sets it, and `token` to the mirror */
};

/* Fails if ether that any session pays to `to` on L1 would be lost.  Without a node of L2,
 * a contract that exists only there passes. */
bool bridge_check_recipient_on_l1(struct l1_session *s, const struct td_addr *to);

/* `cli` is loaded.  Returns an exit code (common/exit_codes.h), whose reason is on `err`. */
int node_bridge_run(enum node_bridge_command command, const struct node_bridge_options *options,
                    const struct node_cli *cli, FILE *out, FILE *err);
