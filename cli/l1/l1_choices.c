/* Flags that take effect only once: a later run must not succeed as if it had applied them. */
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "l1/calls/timelock.h"

/* What an earlier release's contracts lack is zero. */
struct deployed {
    const struct node_l1_plan_input *wanted;
    struct td_addr council, gatekeeper, members[NODE_L1_COUNCIL_MEMBERS];
    struct abi_address_list listed; /* in `members` */
    struct td_wei stake_unit, unbacked;
    uint64_t inbox_rate;
    bool governs, strict;
};

static enum td_error read_deployed(const struct node_l1_at *at, const struct node_genesis *g,
                                   void *deployed)
{
    struct deployed *out = deployed;
    struct td_addr registry = {}, bridge = {};
    struct node_l1_timelock timelock;
    const struct {
        const struct td_addr *contract;
        struct l1_view view;
    } questions[] = {{&g->contract, abi_chain_registry(&registry)},
                     {&g->contract, abi_chain_bridge(&bridge)},
                     {&g->contract, abi_chain_council(&out->council)},
                     {&g->contract, abi_chain_inbox_rate(&out->inbox_rate)},
                     {&registry, abi_registry_gatekeeper(&out->gatekeeper)},
                     {&registry, abi_registry_stake_unit(&out->stake_unit)},
                     {&bridge, abi_bridge_unbacked(g->chain_id, &out->unbacked)},
                     {&out->council, abi_council_strict(&out->strict)},
                     {&out->council, abi_council_members(&out->listed, L1_ABI_ROOM(out->members))}};
    for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
        const enum td_error err = node_l1_view(at, questions[i].contract, questions[i].view);
        if (err != TD_OK && err != TD_E_NOTFOUND)
            return err;
    }
    const enum td_error err = node_l1_timelock_read(at, &g->contract, &timelock);
    return err != TD_OK ? err
                        : node_l1_read_may_schedule(at, &timelock.scheduler, &out->wanted->governor,
                                                    &out->governs);
}

static bool has_council(const struct deployed *is, const struct node_l1_council *wanted)
{
    uint32_t shared = 0;
    for (size_t i = 0; i < is->listed.count; i++)
        for (uint32_t k = 0; k < wanted->count; k++)
            shared += td_addr_eq(&is->members[i], &wanted->members[k]);
    return shared == wanted->count && shared == is->listed.count;
}

/* The first flag that was given and does not hold; or NULL.  The upgrade from release 0.1, which
 * has no council's contract, sets the members and the inbox rate. */
static const char *unmet_flag(const struct l1_command *c, const struct deployed *is, bool upgrades)
{
    const struct node_l1_choice_flags *given = &c->choices;
    const struct node_l1_choices *wanted = &is->wanted->choices;
    const bool migrates = upgrades && td_addr_is_zero(&is->council);
    const struct {
        const char *name;
        bool counts, holds;
    } flags[] = {
        {"--governor", c->governor != NULL, is->governs},
        {"--council", given->council != NULL && !migrates, has_council(is, &wanted->council)},
        {"--no-council", c->no_council, is->listed.count == 0},
        {"--admission", given->admission != NULL, td_addr_eq(&is->gatekeeper, &wanted->gatekeeper)},
        {"--open", c->open, td_addr_is_zero(&is->gatekeeper)},
        {"--stake-unit", c->unit != NULL,
         td_wei_cmp(&is->stake_unit, &is->wanted->stake_unit) == 0},
        {"--inbox-rate", given->inbox_rate != NULL && !migrates,
         is->inbox_rate == wanted->inbox_rate},
        {"--governance", given->governance != NULL && !(upgrades && wanted->stage2),
         is->strict == wanted->stage2},
        {"--back", given->back && !upgrades, td_wei_is_zero(&is->unbacked)}};
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
        if (flags[i].counts && !flags[i].holds)
            return flags[i].name;
    return NULL;
}

#define UNMET                                                                                      \
    "the chain on L1 is not as %s asks, and this command does not change that\nLeave the option "  \
    "out; docs/operate/found.md says who can change it"

int l1_check_choices(struct l1_command *c, const struct node_l1_plan_input *in, bool upgrades)
{
    const struct node_l1_deployment on = l1_deployment(c);
    struct deployed is = {.wanted = in};
    const int code = node_l1_deploy_read(&on, read_deployed, &is);
    const char *flag = code == NODE_EXIT_OK ? unmet_flag(c, &is, upgrades) : NULL;
    if (flag != NULL && !c->genesis.development)
        return node_cli_fail(on.cli, on.err, NODE_EXIT_CHECK_FAILED, UNMET, flag);
    if (flag != NULL)
        node_cli_warn(on.cli, on.err, UNMET, flag);
    return code;
}
