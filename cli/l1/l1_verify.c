/* `tandem l1 verify`: the command's arguments for cli/verify/verify.h. */
#include "cli/l1/subcommands.h"
#include "cli/verify/verify.h"
#include "common/exit_codes.h"
#include "home/argument.h"

/* Six years of Ethereum, at the widest range that is asked for. */
#define PAGES 1024u

int l1_verify(struct l1_command *c)
{
    const struct node_cli *cli = &c->prover.cli;
    char contracts[NODE_PATH_BYTES];
    struct l1_keys keys = {.encoded.len = 0};
    struct td_addr governor;
    int code = c->governor == NULL
                   ? NODE_EXIT_OK
                   : node_cli_address(cli, c->prover.err, "--governor", c->governor, &governor);
    if (code == NODE_EXIT_OK)
        code = l1_open(c);
    if (code == NODE_EXIT_OK)
        code = l1_find_contracts(c, contracts);
    if (code == NODE_EXIT_OK)
        code = l1_keys_init(&keys, cli, c->prover.err);
    const struct node_l1_verify config = {.rpc = c->rpc,
                                          .genesis = &c->genesis,
                                          .keys = &keys,
                                          .contracts = contracts,
                                          .governor = c->governor != NULL ? &governor : NULL,
                                          .cli = cli,
                                          .setup = c->prover.setup_name,
                                          .pages = PAGES};
    if (code == NODE_EXIT_OK)
        code = node_l1_verify_print(&config, cli, c->prover.out, c->prover.err);
    l1_keys_free(&keys);
    return code;
}
