#include "cli/found/genesis.h"

#include <string.h>

#include "cli/found/draft.h"
#include "common/exit_codes.h"

#define FILE_HELP "  --genesis FILE    the file (genesis.json)"

static const struct {
    const char *name, *command, *usage;
    int (*run)(const struct node_draft *d);
    size_t first_flag, flag_count, words_min, words_max;
} COMMANDS[] = {
    {"new", "genesis new",
     "usage: tandem genesis new --name NAME --chain-id N --fee-vault ADDR --l1 URL [KEY=VALUE]…\n\n"
     "Writes a draft for the validators. KEY=VALUE sets any other key, such as epochLength=600.\n\n"
     "  --profile P       production (default), testnet, or development, for rehearsals;\n"
     "                    single: production with one sequencer; fast: with a block every 250 ms.\n"
     "                    Add profile=single or profile=fast to the others\n"
     "  --name NAME       of the chain\n"
     "  --chain-id N      its EIP-155 id\n"
     "  --load N          ether transfers a second that you expect on a busy day, or N/day\n"
     "  --proven-within TIME  the longest from a transaction to its proof on L1 (1h)\n"
     "  --capacity UNITS  native units a second that its provers sustain (tandem prover bench);\n"
     "                    else all three are asked for, or it follows from the other two\n"
     "  --data MODE       rollup, or volition: checks that the chain can have it, and says how\n"
     "  --factory ADDR    for a chain behind an existing bridge: see tandem chain create\n"
     "  --fee-vault ADDR  receives the tips\n"
     "  --l1 URL          an endpoint of L1; or, without asking it, --l1-chain-id N; or --no-l1\n"
     "  --sender FILE     key of the account that will deploy on L1, unused so far; or only its\n"
     "                    address, --deployer ADDR. Else deployer.json is made beside the file\n"
     "  --sender-password-file F  for that key; else it is asked for\n"
     "  --light           encrypt it with 4 MiB of scrypt, for tests\n" FILE_HELP,
     node_draft_new, 2, 16, 0, 64},
    {"add-account", "genesis add-account",
     "usage: tandem genesis add-account [ADDRESS AMOUNT]… [--csv FILE]\n\n"
     "Gives accounts a balance: 32ether, 1.5gwei, or a number of wei.\n\n"
     "  --csv FILE        lines of ADDRESS,AMOUNT, or a spreadsheet whose header names these two;\n"
     "                    under \"amount (ETH)\", a bare number is ether\n" FILE_HELP,
     node_draft_add_accounts, 17, 2, 0, NODE_CLI_WORDS_MAX},
    {"add-validator", "genesis add-validator",
     "usage: tandem genesis add-validator REGISTRATION… [--stake AMOUNT]\n\n"
     "Adds validators from the signed files that `tandem init --validator` wrote for them.\n\n"
     "  --stake AMOUNT    of each, in whole ether (1ether); the deployer pays it on L1\n" FILE_HELP,
     node_draft_add_validators, 0, 2, 1, NODE_CLI_WORDS_MAX},
    {"check", "genesis check",
     "usage: tandem genesis check [FILE]\n\n"
     "Lists every mistake, and shows the chain and its hash. Exit 78 unless a new chain can be\n"
     "started and deployed with it.\n\n" FILE_HELP,
     node_draft_check, 1, 1, 0, 1},
};

static int dispatch(size_t which, FILE *out, FILE *err, int argc, char **argv)
{
    struct node_cli cli;
    struct node_draft d = {.cli = &cli, .out = out, .err = err};
    /* Each command takes a run of these. */
    const struct node_cli_flag flags[] = {
        {.name = "--stake", .value = &d.stake},
        {.name = "--genesis", .value = &d.path},
        {.name = "--profile", .value = &d.profile},
        {.name = "--name", .value = &d.name},
        {.name = "--chain-id", .value = &d.chain_id},
        {.name = "--capacity", .value = &d.capacity},
        {.name = "--load", .value = &d.load},
        {.name = "--proven-within", .value = &d.proven_within},
        {.name = "--fee-vault", .value = &d.fee_vault},
        {.name = "--l1", .value = &d.l1},
        {.name = "--l1-chain-id", .value = &d.l1_chain_id},
        {.name = "--no-l1", .seen = &d.no_l1},
        {.name = "--sender", .value = &d.sender},
        {.name = "--deployer", .value = &d.deployer},
        {.name = "--factory", .value = &d.factory},
        {.name = "--data", .value = &d.data},
        {.name = "--light", .seen = &d.light},
        {.name = "--genesis", .value = &d.path},
        {.name = "--csv", .value = &d.csv},
    };
    const struct node_cli_spec spec = {.command = COMMANDS[which].command,
                                       .prints_json = true,
                                       .usage = COMMANDS[which].usage,
                                       .flags = flags + COMMANDS[which].first_flag,
                                       .flag_count = COMMANDS[which].flag_count,
                                       .words_min = COMMANDS[which].words_min,
                                       .words_max = COMMANDS[which].words_max};
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    const bool names_file = COMMANDS[which].run == node_draft_check && cli.word_count == 1;
    if (names_file && d.path != NULL)
        return node_cli_fail(&cli, err, NODE_EXIT_USAGE, "FILE or --genesis, not both");
    if (d.path == NULL)
        d.path = names_file ? cli.words[0] : "genesis.json";
    code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK)
        code = COMMANDS[which].run(&d);
    node_cli_free(&cli);
    return code;
}

int node_genesis_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    const bool help = strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++)
        if (strcmp(word, COMMANDS[i].name) == 0)
            return dispatch(i, out, err, argc - 1, argv + 1);
    if (word[0] != '\0' && !help)
        fprintf(err, "tandem genesis: unknown subcommand \"%.*s\"\n", node_cli_name_len(word),
                word);
    fputs("usage: tandem genesis new|add-account|add-validator|check [OPTION]…\n"
          "`tandem genesis new --help` and so on say more.\n",
          help ? out : err);
    return help ? NODE_EXIT_OK : NODE_EXIT_USAGE;
}
