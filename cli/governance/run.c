#include "cli/governance/governance_internal.h"

static const struct {
    bool (*run)(struct l1_session *s);
    bool with_key;
} COMMANDS[NODE_GOV_COMMANDS] = {
    [NODE_GOV_COUNCIL_STATUS] = {gov_council_status, false},
    [NODE_GOV_COUNCIL_NEW] = {gov_council_new, false},
    [NODE_GOV_COUNCIL_SIGN] = {gov_council_sign, true},
    [NODE_GOV_COUNCIL_COLLECT] = {gov_council_collect, false},
    [NODE_GOV_COUNCIL_SEND] = {gov_council_send, true},
    [NODE_GOV_LIST] = {gov_list, false},
    [NODE_GOV_TEE] = {gov_tee, false},
    [NODE_GOV_SCHEDULE] = {gov_schedule, true},
    [NODE_GOV_REPAIR] = {gov_repair, true},
    [NODE_GOV_NEW_REGISTRY] = {gov_new_registry, true},
    [NODE_GOV_EXECUTE] = {gov_execute, true},
    [NODE_GOV_CANCEL] = {gov_cancel, true},
    [NODE_GOV_GATEKEEPER] = {gov_gatekeeper, true},
    [NODE_GOV_REWARDS_SHOW] = {gov_rewards_show, false},
    [NODE_GOV_REWARDS_CLAIM] = {gov_rewards_claim, true},
    [NODE_GOV_REWARDS_FUND] = {gov_rewards_fund, true},
};

int node_gov_run(enum node_gov_command command, const struct node_gov_options *options,
                 const struct node_cli *cli, FILE *out, FILE *err)
{
    return session_run(COMMANDS[command].run, COMMANDS[command].with_key && !options->print,
                       &options->session, cli, out, err);
}
