/* `tandem l1 upgrade`: the command's arguments for cli/deploy/upgrade.h. */
#include "cli/deploy/upgrade.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"

static int find_contracts(void *command, char out[NODE_PATH_BYTES])
{
    return l1_find_contracts(command, out);
}

static int check_one_time_choices(struct l1_command *c, const struct node_l1_choices *choices)
{
    const struct node_l1_deployment on = l1_deployment(c);
    bool started = false;
    const int code = c->choices.council == NULL && c->choices.inbox_rate == NULL
                         ? NODE_EXIT_OK
                         : node_l1_deploy_check(&on, false, &started);
    return code == NODE_EXIT_OK && started
               ? l1_check_choices(c, &(struct node_l1_plan_input){.choices = *choices}, true)
               : code;
}

int l1_upgrade(struct l1_command *c)
{
    struct l1_keys keys = {.encoded.len = 0};
    struct node_l1_choices choices;
    const struct plonk_key *wrap_key = NULL;
    int code = l1_genesis(c);
    if (code == NODE_EXIT_OK)
        code =
            node_l1_choices_read(&choices, &c->prover.cli, c->prover.err, &c->choices, &c->genesis);
    choices.gatekeeper = (struct td_addr){{0}};
    if (code == NODE_EXIT_OK)
        code = l1_open_to_sign(c);
    if (code == NODE_EXIT_OK && !c->upgrade)
        code = check_one_time_choices(c, &choices);
    if (code == NODE_EXIT_OK)
        code = l1_wrap_key(c, &choices, &wrap_key);
    if (code == NODE_EXIT_OK)
        code = l1_keys_init_to_list(&keys, &c->prover.cli, c->prover.err);
    if (code == NODE_EXIT_OK)
        code = node_l1_upgrade(
            &(struct node_l1_upgrade){.cli = &c->prover.cli,
                                      .out = c->prover.out,
                                      .err = c->prover.err,
                                      .rpc = c->rpc,
                                      .genesis = &c->genesis,
                                      .keys = &keys.pinned,
                                      .choices = choices,
                                      .key = keys.encoded,
                                      .wrap_key = wrap_key,
                                      .sender = c->sender,
                                      .cold = c->cold.file != NULL ? &c->cold : NULL,
                                      .names_capacity = c->choices.capacity != NULL,
                                      .keeps_rewards = c->keep_rewards,
                                      .wait = c->wait,
                                      .find_contracts = find_contracts,
                                      .ctx = c});
    l1_keys_free(&keys);
    return code;
}
