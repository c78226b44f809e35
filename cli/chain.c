/* `tandem chain create`: `tandem l1 deploy` for a chain behind an existing bridge. */
#include <stdlib.h>
#include <string.h>

#include "cli/l1.h"
#include "cli/l1_internal.h"
#include "common/exit_codes.h"

static const char USAGE[] =
    "usage: tandem chain create [HOME|FILE…] [--genesis FILE] [--sender FILE] [--l1 URL]\n\n"
    "Creates the chain of `tandem genesis new --factory ADDRESS` behind that deployment's bridge,\n"
    "and starts it.  It needs nobody's permission, and continues when it is run again.  Unless "
    "the\n"
    "file has the registrations, name the validators' HOMEs or the FILEs of `tandem l1 "
    "register`.\n\n"
    "  --sender FILE     keystore or hex key of l1.deployer, which pays stakes and gas\n"
    "  --data MODE       rollup (the default), or validium with\n"
    "  --committee LIST  up to 16 addresses with commas; or development\n"
    "  --admission ADDR  admits validators; with one sequencer appoints it (else the sender)\n"
    "  --stake-unit AMT  the stake that weighs 1 (1ether)\n"
    "  --inbox-rate GAS  of requests a second that pays no surcharge, 5000 to 32000\n"
    "  --fund AMT        for the L1 account of each validator\n"
    "  --deposit AMT --for LIST  deposit that much for each of these addresses at the start\n"
    "  --wait            for a factory that is not on L1 yet\n"
    "  --dry-run         print the steps and their cost, and send nothing\n\n"
    "Exit: 0 done; 1 refused; 69 L1 does not answer; 78 genesis, account or options do not fit.";

int node_chain_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    const bool help = strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
    if (strcmp(word, "create") != 0) {
        fprintf(help ? out : err, "%.*s\n", (int)strcspn(USAGE, help ? "" : "\n"), USAGE);
        return help ? NODE_EXIT_OK : NODE_EXIT_USAGE;
    }
    struct l1_command *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NODE_EXIT_INTERNAL;
    const struct node_cli_flag flags[] = {{"--l1", NULL, &c->url},
                                          {"--genesis", NULL, &c->genesis_file},
                                          {"--sender", NULL, &c->sender},
                                          {"--data", NULL, &c->choices.data},
                                          {"--committee", NULL, &c->choices.committee},
                                          {"--admission", NULL, &c->choices.admission},
                                          {"--stake-unit", NULL, &c->unit},
                                          {"--inbox-rate", NULL, &c->choices.inbox_rate},
                                          {"--fund", NULL, &c->gift},
                                          {"--deposit", NULL, &c->deposit},
                                          {"--for", NULL, &c->deposit_for},
                                          {"--wait", &c->wait, NULL},
                                          {"--dry-run", &c->dry_run, NULL}};
    const struct node_cli_spec spec = {.command = "chain create",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_max = NODE_CLI_WORDS_MAX};
    c->prover.out = out;
    c->prover.err = err;
    c->by_factory = true;
    int code = node_cli_parse(&c->prover.cli, &spec, out, err, argc - 1, argv + 1);
    code = l1_execute(c, code, l1_deploy);
    free(c);
    return code;
}
