#include "cli/home/init.h"

#include <string.h>

#include "chain/genesis/profile.h"
#include "cli/doctor/rules.h"
#include "cli/found/check.h"
#include "cli/found/init.h"
#include "common/exit_codes.h"

/* ---- init */

static const char INIT_USAGE[] =
    "usage: tandem init [--home DIR] [--genesis F] [--validator] [--address HOST:PORT] [--l1 "
    "URL]\n\n"
    "Makes HOME with tandem.toml and a transport key, or completes it: keys are never replaced.\n"
    "Each --section.key VALUE is written to tandem.toml.\n\n"
    "  --genesis F          the chain's file; for a founding validator at first its draft\n"
    "  --validator          also a validator key with its sign guard, an L1 account, and for a\n"
    "                       draft HOME/registration.json, which goes to the founder\n"
    "  --address HOST:PORT  where peers reach this node\n"
    "  --l1 URL[,URL]       endpoints of L1\n"
    "  --owner ADDR         who owns a founding validator's stake; else the L1 account\n"
    "  --password-file F    encrypts the keys; else HOME/password is made\n"
    "  --registration F     also write the registration there\n"
    "  --protocol VERSION   sets upgrade.version; a new chain gets 4, or stays on 3 or 2\n"
    "  --node ID            make the home of a `tandem signer` for the node with this id\n"
    "  --replace            take another genesis, if the node has neither run nor signed\n"
    "  --existing-chain     accept an unsafe genesis, because its chain runs already\n"
    "  --light              4 MiB of scrypt in place of 256: quick, for tests";

int node_init_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_cli cli;
    struct node_init n = {.cli = &cli, .out = out, .err = err};
    const struct node_cli_flag flags[] = {
        {.name = "--genesis", .value = &n.flags.genesis},
        {.name = "--validator", .seen = &n.flags.validator},
        {.name = "--address", .value = &n.flags.address},
        {.name = "--l1", .value = &n.flags.l1},
        {.name = "--owner", .value = &n.flags.owner},
        {.name = "--password-file", .value = &n.flags.password_file},
        {.name = "--registration", .value = &n.flags.registration},
        {.name = "--protocol", .value = &n.flags.protocol},
        {.name = "--node", .value = &n.flags.node},
        {.name = "--replace", .seen = &n.flags.replace},
        {.name = "--existing-chain", .seen = &n.flags.existing_chain},
        {.name = "--light", .seen = &n.flags.light},
    };
    const struct node_cli_spec spec = {.command = "init",
                                       .prints_json = true,
                                       .usage = INIT_USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = node_init_prepare(&n);
    if (code == NODE_EXIT_OK && n.any_chosen)
        code = node_rules_enforce(&cli, NULL, err);
    if (code == NODE_EXIT_OK)
        code = node_init_make(&n);
    node_init_free(&n);
    node_cli_free(&cli);
    return code;
}

/* ---- config */

static void apply_profile(struct node_cli *cli)
{
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, cli, "genesis.json");
    struct node_checked *c = node_checked_read(path, NODE_GENESIS_NO_STATE);
    if (c->report.err == TD_OK)
        node_profile_configure(&cli->config, &c->genesis);
    node_checked_free(c);
}

static int show_config(FILE *out, FILE *err, int argc, char **argv)
{
    bool origin = false;
    const struct node_cli_flag flags[] = {{.name = "--origin", .seen = &origin}};
    const struct node_cli_spec spec = {
        .command = "config show",
        .usage = "usage: tandem config show [--origin]\n\n"
                 "Every option with the value a node would run with.\n\n"
                 "  --origin  and where it came from: flag, environment, file or default",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
    };
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help) {
        apply_profile(&cli);
        node_config_print(&cli.config, out, origin);
    }
    node_cli_free(&cli);
    return code;
}

static int check_config(FILE *out, FILE *err, int argc, char **argv)
{
    const struct node_cli_spec spec = {
        .command = "config check",
        .usage = "usage: tandem config check\n\n"
                 "Reads tandem.toml, the environment and the flags, and lists what cannot work; "
                 "exit 78\non any mistake. `tandem doctor` also tries keys, ports and L1."};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_rules_report(&cli, out, err);
    node_cli_free(&cli);
    return code;
}

static int print_defaults(FILE *out, FILE *err, int argc, char **argv)
{
    const struct node_cli_spec spec = {
        .command = "config defaults",
        .usage = "usage: tandem config defaults\n\nA tandem.toml of every option's default."};
    struct node_cli cli;
    struct node_config defaults;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    node_config_init(&defaults);
    node_config_print_commented(&defaults, out);
    node_config_reset(&defaults);
    return NODE_EXIT_OK;
}

int node_config_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const char usage[] = "usage: tandem config check|show [--origin]|defaults\n";
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "show") == 0)
        return show_config(out, err, argc - 1, argv + 1);
    if (strcmp(word, "check") == 0)
        return check_config(out, err, argc - 1, argv + 1);
    if (strcmp(word, "defaults") == 0)
        return print_defaults(out, err, argc - 1, argv + 1);
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fputs(usage, out);
        return NODE_EXIT_OK;
    }
    if (word[0] != '\0')
        fprintf(err, "tandem config: unknown subcommand \"%.*s\"\n", node_cli_name_len(word), word);
    fputs(usage, err);
    return NODE_EXIT_USAGE;
}
