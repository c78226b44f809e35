/* `tandem chain create`, which is `tandem l1 deploy` for a chain behind an existing bridge, and
 * `tandem chain equip`. */
#include <stdlib.h>
#include <string.h>

#include "cli/deploy/equip.h"
#include "cli/l1/l1.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"

static const char USAGE[] =
    "usage: tandem chain create [HOME|FILE…] [--genesis FILE] [--sender FILE] [--l1 URL] "
    "[--json]\n\n"
    "Creates the chain of `tandem genesis new --factory ADDRESS` behind that deployment's bridge,\n"
    "and starts it.  It needs nobody's permission, and continues when it is run again.  Unless "
    "the\n"
    "file has the registrations, name the validators' HOMEs or the FILEs of `tandem l1 "
    "register`.\n\n"
    "  --sender FILE     keystore or hex key of l1.deployer, which pays stakes and gas\n"
    "  --data MODE       rollup (the default), or validium with\n"
    "  --committee LIST  up to 16 addresses with commas; or development\n"
    "  --admission ADDR  admits validators; with one sequencer, appoints it\n"
    "  --open            accept that anybody can buy a production chain's quorum\n"
    "  --stake-unit AMT  the stake that weighs 1 (1ether)\n"
    "  --inbox-rate GAS  of requests a second that pays no surcharge, 5000 to 32000\n"
    "  --fund AMT        for the owner of each stake\n"
    "  --deposit AMT --for LIST  deposit that much for each of these addresses at the start\n"
    "  --trust-recipient  accept any fee vault, and deposits for contracts of L1, such as a Safe\n"
    "  --wait            for a factory that is not on L1 yet\n"
    "  --dry-run         print the steps and their cost, and send nothing\n"
    "  --load N          transfers a second of its busy day; else those at which fees rise\n\n"
    "Exit: 0 done; 1 refused; 69 L1 does not answer; 78 genesis, account or options do not fit.";

static const char EQUIP_USAGE[] =
    "usage: tandem chain equip [--sender FILE] [--rpc URL] [--l1 URL] [--contract ADDR]\n\n"
    "Creates the contracts of fast transfers and of tokens born on a chain, on the chain and on\n"
    "L1, where they are missing.  It needs nobody's permission, and may be run again.\n\n"
    "  --sender FILE  keystore or hex key; it pays for 4 M gas on each layer that lacks them\n"
    "  --rpc URL      a node of the chain; else the home's\n"
    "  --l1 URL       a node of L1; else [l1] endpoints\n"
    "  --contract ADDR  the chain on L1; else that of the home, or of a node on loopback\n"
    "  --max-fee AMOUNT the most for a transaction's gas at a remote node (0.05ether)\n\n"
    "Exit: 0 both layers have them; 1 refused; 69 no answer.";

struct equip_options {
    struct session_options session;
    const char *max_fee;
};

static bool run_equip(struct l1_session *s)
{
    return session_limit_gas(s, ((const struct equip_options *)s->o)->max_fee,
                             session_trusts(s, s->o->rpc)) &&
           node_l1_equip(s);
}

static int equip(FILE *out, FILE *err, int argc, char **argv)
{
    struct equip_options o = {.max_fee = NULL};
    const struct node_cli_flag flags[] = {{"--l1", NULL, &o.session.l1},
                                          {"--rpc", NULL, &o.session.rpc},
                                          {"--sender", NULL, &o.session.sender},
                                          {"--contract", NULL, &o.session.contract},
                                          {"--max-fee", NULL, &o.max_fee}};
    const struct node_cli_spec spec = {.command = "chain equip",
                                       .prints_json = true,
                                       .usage = EQUIP_USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = session_run(run_equip, true, &o.session, &cli, out, err);
    node_cli_free(&cli);
    return code;
}

static int create(FILE *out, FILE *err, int argc, char **argv)
{
    struct l1_command *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NODE_EXIT_INTERNAL;
    const struct node_cli_flag flags[] = {{"--l1", NULL, &c->url},
                                          {"--genesis", NULL, &c->genesis_file},
                                          {"--sender", NULL, &c->sender},
                                          {"--data", NULL, &c->choices.data},
                                          {"--committee", NULL, &c->choices.committee},
                                          {"--admission", NULL, &c->choices.admission},
                                          {"--open", &c->open, NULL},
                                          {"--stake-unit", NULL, &c->unit},
                                          {"--inbox-rate", NULL, &c->choices.inbox_rate},
                                          {"--fund", NULL, &c->gift},
                                          {"--deposit", NULL, &c->deposit},
                                          {"--for", NULL, &c->deposit_for},
                                          {"--trust-recipient", &c->trust_recipient, NULL},
                                          {"--wait", &c->wait, NULL},
                                          {"--load", NULL, &c->load},
                                          {"--dry-run", &c->dry_run, NULL}};
    const struct node_cli_spec spec = {.command = "chain create",
                                       .prints_json = true,
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_max = NODE_CLI_WORDS_MAX};
    c->prover.out = out;
    c->prover.err = err;
    c->by_factory = true;
    int code = node_cli_parse(&c->prover.cli, &spec, out, err, argc, argv);
    code = l1_execute(c, code, l1_deploy);
    free(c);
    return code;
}

int node_chain_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    const bool help = strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
    if (strcmp(word, "create") == 0)
        return create(out, err, argc - 1, argv + 1);
    if (strcmp(word, "equip") == 0)
        return equip(out, err, argc - 1, argv + 1);
    fputs("usage: tandem chain create|equip [OPTION]…\n", help ? out : err);
    if (help)
        fputs("\n  create  create another chain behind an existing bridge, and start it\n"
              "  equip   give a chain the contracts of fast transfers and exported tokens\n\n"
              "`tandem chain COMMAND --help` says more.\n",
              out);
    return help ? NODE_EXIT_OK : NODE_EXIT_USAGE;
}
