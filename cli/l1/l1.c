#define _POSIX_C_SOURCE 200809L
#include "cli/l1/l1.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/home.h"

/* An L1 that is started at the same moment answers soon. */
#define ANSWER_NS (30 * UINT64_C(1000000000))
#define LOOK_NS 200000000L

/* ---- what commands share */

static int await_l1(struct l1_command *c, uint64_t *chain_id)
{
    struct node_cli *cli = &c->prover.cli;
    uint64_t until = prover_now_ns() + ANSWER_NS;
    while (l1_rpc_chain_id(c->rpc, chain_id) != TD_OK) {
        if (prover_now_ns() > until)
            return node_cli_fail(cli, c->prover.err, NODE_EXIT_UNAVAILABLE,
                                 "L1 does not answer: %s", l1_rpc_why(c->rpc));
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return NODE_EXIT_OK;
}

int l1_genesis(struct l1_command *c)
{
    struct node_genesis_error why;
    int code = NODE_EXIT_OK;
    if (!c->has_genesis && c->genesis_file == NULL)
        code = node_home_genesis(&c->prover.cli, c->prover.err, &c->genesis);
    else if (!c->has_genesis && node_genesis_load(&c->genesis, c->genesis_file, &why) != TD_OK)
        code = node_cli_fail(&c->prover.cli, c->prover.err,
                             access(c->genesis_file, F_OK) == 0 ? NODE_EXIT_CONFIG
                                                                : NODE_EXIT_NO_INPUT,
                             "%s", why.text);
    c->has_genesis = code == NODE_EXIT_OK;
    return code;
}

int l1_open(struct l1_command *c)
{
    struct node_cli *cli = &c->prover.cli;
    uint64_t chain_id = 0;
    if (c->rpc != NULL)
        return NODE_EXIT_OK;
    int code = l1_genesis(c);
    if (code == NODE_EXIT_OK)
        code = node_l1_connect(cli, c->prover.err, c->url, &c->rpc);
    if (code == NODE_EXIT_OK)
        code = await_l1(c, &chain_id);
    if (code == NODE_EXIT_OK && chain_id != c->genesis.l1_chain_id)
        code = node_cli_fail(cli, c->prover.err, NODE_EXIT_CONFIG,
                             "that L1 has chain id %" PRIu64 ", the genesis file says %" PRIu64,
                             chain_id, c->genesis.l1_chain_id);
    return code;
}

int l1_open_to_sign(struct l1_command *c)
{
    const int code = l1_open(c);
    return code == NODE_EXIT_OK && !node_l1_await_fresh(c->prover.err, c->rpc)
               ? node_l1_fail_behind(&c->prover.cli, c->prover.err, c->rpc)
               : code;
}

int l1_execute(struct l1_command *c, int code, int (*run)(struct l1_command *c))
{
    struct node_cli *cli = &c->prover.cli;
    if (code == NODE_EXIT_OK && !cli->help)
        code = node_cli_load(cli, c->prover.err);
    if (code == NODE_EXIT_OK && !cli->help)
        code = run(c);
    l1_rpc_free(c->rpc);
    if (c->has_genesis)
        node_genesis_free(&c->genesis);
    node_cli_free(cli);
    return code;
}

/* ---- account */

int l1_account(struct l1_command *c)
{
    char text[TD_ADDR_TEXT_BYTES];
    struct td_secp_key secret;
    struct td_addr account, made;
    int code = node_l1_secret(&c->prover.cli, c->prover.err, c->sender, &secret);
    if (code == NODE_EXIT_OK)
        account = node_key_account(&secret);
    td_secp_key_reset(&secret);
    if (code != NODE_EXIT_OK)
        return code;
    td_addr_print(text, &account);
    fprintf(c->prover.out, "account   %s\n", text);
    node_l1_created(&made, &account, NODE_L1_CHAIN_NONCE);
    td_addr_print(text, &made);
    fprintf(c->prover.out, "contract  %s   l1.contract of a genesis file, if it deploys\n", text);
    node_l1_created(&made, &account, NODE_L1_REGISTRY_NONCE);
    td_addr_print(text, &made);
    fprintf(c->prover.out, "registry  %s   for `tandem l1 register`\n", text);
    return NODE_EXIT_OK;
}

/* ---- dispatch */

/* A subcommand accepts the options that its help names, and no others. */
static const struct {
    const char *commands, *lines;
} OPTIONS[] = {
    {"deploy upgrade verify status", "  --l1 URL          a node of L1; else [l1] endpoints\n"},
    {"deploy upgrade verify status register", "  --genesis FILE    the chain; else the home's\n"},
    {"deploy upgrade account",
     "  --sender FILE     keystore or hex key of the account that pays; else [l1] keystore\n"
     "  --sender-password-file F  opens that keystore\n"},
    {"deploy upgrade verify build",
     "  --contracts DIR   what forge compiled (by default those that come with this program)\n"
     "  --source DIR      compile them first, in that checkout: minutes, with npm's packages\n"},
    {"deploy verify",
     "  --governor ADDR   who may schedule upgrades; development chains: the account that pays\n"},
    {"deploy",
     "  --stake-unit AMT  the stake that weighs 1 (1ether); amounts: 32ether, 1.5gwei, or wei\n"
     "  --fund AMT        for the owner of each stake, and the L1 account of any other HOME\n"},
    {"deploy upgrade",
     "  --council LIST    twelve addresses with commas; none (the default); or development\n"
     "  --governance STAGE  stage1 (the default); or stage2: upgrades wait 45 days, and the\n"
     "                    council acts only on a proven fault\n"},
    {"deploy",
     "  --data MODE       deploy: rollup (the default); or validium or volition, with\n"
     "  --committee LIST  up to 16 addresses with commas; or development\n"
     "  --admission ADDR  deploy: validators join only when this account admits them\n"
     "  --no-council      deploy: accept that nobody can freeze a production chain\n"
     "  --open            deploy: accept that anybody can buy its quorum\n"
     "  --trust-recipient  deploy: accept any fee vault and genesis balance, such as a Safe's\n"},
    {"deploy upgrade",
     "  --inbox-rate GAS  of requests a second that pays no surcharge; else from the genesis\n"},
    {"upgrade", "  --capacity UNITS  upgrade: declare what the provers sustain a second; sets the "
                "inbox rate\n"},
    {"deploy upgrade",
     "  --back            pay the genesis balances into the bridge; until then no funds move\n"},
    {"deploy",
     "  --test-token      development chains: also deploy a token for the ten known accounts\n"},
    {"register", "  --registry ADDR   as `tandem l1 account` names it to who deploys\n"
                 "  --owner ADDR      whose the stake is\n"},
    {"upgrade",
     "  --keep-rewards    upgrade: this chain keeps its rewards contract, without refunds and "
     "pools\n"
     "  --wait            upgrade: also wait for the timelock, and until L1 cannot undo it\n"
     "  " L1_UNSIGNED_USAGE "  upgrade: write the call of that proposer to FILE;\n"
     "                    the sender still pays for what anybody may send\n"},
    {"deploy upgrade",
     "  --proofs KIND     hash (the default); or pairing: a tenth of the gas, with a trusted "
     "set-up\n"},
    {"deploy upgrade verify",
     "  --setup FILE      that set-up (prover.setup); verify needs it too\n"},
    {"deploy upgrade", "  --provisional     accept that no release has proven with that file\n"},
    {"deploy",
     "  --dry-run         deploy: print owners, addresses and cost, and send nothing\n"
     "  --load N          deploy: transfers a second of its busy day; else those at which fees "
     "rise\n"
     "  --upgrade         deploy: then go on with `tandem l1 upgrade`, and wait for it\n"},
};
static const char EXIT_CODES[] =
    "Exit: 0 done; 1 the contracts do not say what they should; 66 no such file; 69 L1 does not "
    "answer;\n78 genesis, account or options do not fit.\n";

static const struct {
    const char *name;
    int (*run)(struct l1_command *c);
    size_t words_max;
    const char *words, *about;
} COMMANDS[] = {
    {"deploy", l1_deploy, NODE_CLI_WORDS_MAX,
     "[HOME|FILE…] [--dry-run] [--source DIR] [--sender FILE] [--l1 URL] [--json]",
     "put the contracts of the home's genesis on L1 and start the chain there.  Interrupted, it\n"
     "      goes on.  Unless the genesis has the registrations, name validators' HOMEs, or the "
     "FILEs\n"
     "      that `register` wrote"},
    {"upgrade", l1_upgrade, 0,
     "[--wait] [--capacity UNITS] [--council LIST] [--back] [--sender FILE] [--l1 URL] [--json]",
     "take the contracts of an earlier release to this release's: read L1, do what is next\n"
     "      and say what remains.  It may be run again at any time"},
    {"verify", l1_verify, 0, "[--genesis FILE] [--l1 URL] [--governor ADDR] [--json]",
     "compare code, start, verifiers, owners, roles, delays and backing on L1 with this release\n"
     "      and the genesis file, and list the contracts"},
    {"status", l1_status, 0, "[--json]",
     "what L1 says of the chain, and what `tandem settle` is doing for it"},
    {"resubmit", l1_resubmit, 0, "",
     "have this home's `tandem settle` send what is due at once, whoever's turn it is, raise\n"
     "      the fees of what is in no block, and try failed jobs again"},
    {"account", l1_account, 0, "[--sender FILE]",
     "the account that pays, and where its contracts will be"},
    {"register", l1_register, 0, "--registry ADDR --owner ADDR",
     "this home's validator agrees to be registered: a line for who deploys"},
    {"build", l1_build, 1, "[DIR]", "compile the contracts of a checkout, offline"},
};
#define COMMANDS_COUNT (sizeof COMMANDS / sizeof COMMANDS[0])

/* Of that subcommand, or of all for "". */
static void print_options(FILE *to, const char *command)
{
    fputc('\n', to);
    for (size_t i = 0; i < sizeof OPTIONS / sizeof OPTIONS[0]; i++)
        if (strstr(OPTIONS[i].commands, command) != NULL)
            fputs(OPTIONS[i].lines, to);
    fprintf(to, "\n%s", EXIT_CODES);
}

static void print_usage(FILE *to)
{
    fputs("usage: tandem l1 COMMAND …\n\n", to);
    for (size_t i = 0; i < COMMANDS_COUNT; i++)
        fprintf(to, "  tandem l1 %s %s\n      %s\n", COMMANDS[i].name, COMMANDS[i].words,
                COMMANDS[i].about);
    print_options(to, "");
}

static int dispatch(struct l1_command *c, size_t which, int argc, char **argv)
{
    char name[32], usage[4096];
    struct node_cli *cli = &c->prover.cli;
    struct node_cli_flag flags[] = {
        {.name = "--l1", .value = &c->url},
        {.name = "--genesis", .value = &c->genesis_file},
        {.name = "--sender", .value = &c->sender},
        {.name = "--contracts", .value = &c->contracts},
        {.name = "--source", .value = &c->source},
        {.name = "--governor", .value = &c->governor},
        {.name = "--stake-unit", .value = &c->unit},
        {.name = "--fund", .value = &c->gift},
        {.name = "--council", .value = &c->choices.council},
        {.name = "--governance", .value = &c->choices.governance},
        {.name = "--admission", .value = &c->choices.admission},
        {.name = "--data", .value = &c->choices.data},
        {.name = "--committee", .value = &c->choices.committee},
        {.name = "--inbox-rate", .value = &c->choices.inbox_rate},
        {.name = "--capacity", .value = &c->choices.capacity},
        {.name = "--no-council", .seen = &c->no_council},
        {.name = "--open", .seen = &c->open},
        {.name = "--trust-recipient", .seen = &c->trust_recipient},
        {.name = "--back", .seen = &c->choices.back},
        {.name = "--test-token", .seen = &c->choices.test_token},
        {.name = "--registry", .value = &c->registry},
        {.name = "--owner", .value = &c->owner},
        {.name = "--keep-rewards", .seen = &c->keep_rewards},
        {.name = "--wait", .seen = &c->wait},
        {.name = "--provisional", .seen = &c->provisional},
        {.name = "--proofs", .value = &c->choices.proofs},
        {.name = "--setup", .value = &c->prover.setup_name},
        {.name = "--dry-run", .seen = &c->dry_run},
        {.name = "--load", .value = &c->load},
        {.name = "--upgrade", .seen = &c->upgrade},
        {.name = "--unsigned", .value = &c->cold.file},
        {.name = "--from", .value = &c->cold.from},
    };
    snprintf(name, sizeof name, "l1 %s", COMMANDS[which].name);
    FILE *text = fmemopen(usage, sizeof usage, "w");
    if (text == NULL)
        return NODE_EXIT_INTERNAL;
    fprintf(text, "usage: tandem l1 %s %s\n      %s\n", COMMANDS[which].name, COMMANDS[which].words,
            COMMANDS[which].about);
    print_options(text, COMMANDS[which].name);
    (void)fclose(text);
    const struct node_cli_spec spec = {
        .command = name,
        .prints_json = strstr("deploy upgrade verify status", COMMANDS[which].name) != NULL,
        .usage = usage,
        .flags = flags,
        .flag_count = node_cli_select_flags(flags, sizeof flags / sizeof flags[0], usage),
        .words_max = COMMANDS[which].words_max};
    int code = node_cli_parse(cli, &spec, c->prover.out, c->prover.err, argc, argv);
    if (code == NODE_EXIT_OK && c->choices.capacity != NULL && c->choices.inbox_rate != NULL)
        code = node_cli_fail(cli, c->prover.err, NODE_EXIT_USAGE,
                             "--capacity or --inbox-rate, not both");
    if (code == NODE_EXIT_OK && c->cold.file != NULL && c->choices.back && c->sender == NULL)
        code = node_cli_fail(
            cli, c->prover.err, NODE_EXIT_USAGE,
            "--back is paid by the sender, and not by --from\nName that account with --sender");
    if (code == NODE_EXIT_OK && !cli->help) /* --sender pays for the new contracts */
        code = l1_unsigned_open(&c->cold, cli, c->prover.err, NULL);
    code = l1_execute(c, code, COMMANDS[which].run);
    l1_unsigned_close(&c->cold);
    return code;
}

int node_l1_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        print_usage(out);
        return NODE_EXIT_OK;
    }
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (strcmp(word, COMMANDS[i].name) != 0)
            continue;
        struct l1_command *c = calloc(1, sizeof *c);
        if (c == NULL)
            return NODE_EXIT_INTERNAL;
        c->prover.out = out;
        c->prover.err = err;
        int code = dispatch(c, i, argc - 1, argv + 1);
        free(c);
        return code;
    }
    fprintf(err, "tandem l1: %s%.*s%s\n`tandem l1 --help` lists the commands.\n",
            word[0] == '\0' ? "a subcommand is missing" : "unknown subcommand \"",
            node_cli_name_len(word), word, word[0] == '\0' ? "" : "\"");
    return NODE_EXIT_USAGE;
}
