/* The commands for a deployment's council, its timelock and its rewards (docs/use/governance.md).
 * They find the chain, report and send as those of cli/session/session.h do: an interrupted command
 * continues when it is run again. */
#pragma once

#include "cli/session/session.h"
#include "l1/deploy/hub.h"

enum node_gov_command {
    NODE_GOV_COUNCIL_STATUS,
    NODE_GOV_COUNCIL_NEW,
    NODE_GOV_COUNCIL_SIGN,
    NODE_GOV_COUNCIL_COLLECT,
    NODE_GOV_COUNCIL_SEND,
    NODE_GOV_LIST,
    NODE_GOV_TEE,
    NODE_GOV_SCHEDULE,
    NODE_GOV_REPAIR,
    NODE_GOV_NEW_REGISTRY,
    NODE_GOV_EXECUTE,
    NODE_GOV_CANCEL,
    NODE_GOV_GATEKEEPER,
    NODE_GOV_REWARDS_SHOW,
    NODE_GOV_REWARDS_CLAIM,
    NODE_GOV_REWARDS_FUND,
    NODE_GOV_COMMANDS,
};

/* As typed; NULL where left out.  The arguments are cli->words. */
struct node_gov_options {
    struct session_options session;
    const char *to, *value, *out, *valid_for, *proofs, *verifier, *after, *admission;
    bool print;
    struct node_l1_keys keys; /* this program's, for a repair without `after` */
};

/* `cli` is loaded.  Returns an exit code (common/exit_codes.h), whose reason is on `err`. */
int node_gov_run(enum node_gov_command command, const struct node_gov_options *options,
                 const struct node_cli *cli, FILE *out, FILE *err);
