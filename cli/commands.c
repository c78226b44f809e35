#include "cli/commands.h"

#include <stdbool.h>
#include <string.h>

#include "cli/bridge/command.h"
#include "cli/daemons/services.h"
#include "cli/daemons/settle.h"
#include "cli/daemons/signer.h"
#include "cli/daemons/start.h"
#include "cli/devtools/exec.h"
#include "cli/devtools/guest.h"
#include "cli/devtools/ordering.h"
#include "cli/devtools/program.h"
#include "cli/doctor/doctor.h"
#include "cli/found/genesis.h"
#include "cli/governance/command.h"
#include "cli/home/db.h"
#include "cli/home/guard.h"
#include "cli/home/init.h"
#include "cli/home/keys.h"
#include "cli/home/rebuild.h"
#include "cli/home/snapshot.h"
#include "cli/l1/l1.h"
#include "cli/monitor/bundle.h"
#include "cli/monitor/status.h"
#include "cli/monitor/top.h"
#include "cli/pool/command.h"
#include "cli/prover/prover.h"
#include "cli/user/encrypt.h"
#include "cli/user/escape.h"
#include "cli/validator/validator.h"
#include "common/config/suggest.h"
#include "common/exit_codes.h"
#include "home/options.h"
#include "td_version.h"

typedef int (*run_fn)(FILE *out, FILE *err, int argc, char **argv);

static int run_version(FILE *out, FILE *err, int argc, char **argv);

enum group { TEST, START, USE, OPERATE, SERVE, GOVERN, DEVELOP, ABOUT };

static const char *const GROUPS[] = {
    [START] = "Start a node",     [TEST] = "Test networks",
    [USE] = "Use a chain",        [OPERATE] = "Operate a node",
    [SERVE] = "Run a service",    [GOVERN] = "Launch and govern a chain",
    [DEVELOP] = "Develop Tandem", [ABOUT] = "About this program",
};

/* In the order of the help, whose lines fit 80 columns.  A command without a function is the
 * caller's (struct node_commands), or help. */
static const struct {
    enum group group;
    const char *name;
    const char *summary;
    run_fn run;
} COMMANDS[] = {
    {TEST, "testnet", "run a local network with an L1, inject faults, and play scenarios", NULL},
    {TEST, "dev", "run a chain for tests, with snapshots, time travel and forks", NULL},
    {TEST, "sim", "replay a whole rollup, or its consensus, under faults from a seed", NULL},
    {START, "init", "create a home folder with options, keys and genesis", node_init_run},
    {START, "start", "run the node of a home folder", node_start_run},
    {START, "status", "show the state of a running node", node_status_run},
    {START, "doctor", "check keys, machine, ports, L1 and a running node", node_doctor_run},
    {USE, "bridge", "deposit, withdraw, claim, refund and transfer assets", node_bridge_cli_run},
    {USE, "force", "send a transaction through L1, past the validators", node_force_run},
    {USE, "volition", "move money off chain, where it is cheaper to spend, and back",
     node_volition_run},
    {USE, "encrypt", "hide a transaction until its place in a block is final", node_encrypt_run},
    {USE, "escape", "settle waiting requests without any validator", node_escape_command},
    {USE, "pool", "delegate stake to a validator, redeem it, or open a pool", node_pool_run},
    {USE, "program", "start, pack and try a native program in C or Rust", node_program_run},
    {OPERATE, "config", "check and show the options, or print their defaults", node_config_run},
    {OPERATE, "keys", "create, list, import and export keys", node_keys_run},
    {OPERATE, "validator", "list, join or leave the validator set; report turns and earnings",
     node_validator_run},
    {OPERATE, "rewards", "show and claim the fees that provers and validators earn",
     node_governance_cli_run},
    {OPERATE, "guard", "show, export and import the slashing-protection database", node_guard_run},
    {OPERATE, "top", "watch a running node in the terminal", node_top_run},
    {OPERATE, "db", "check, back up, restore or convert the chain database", node_db_run},
    {OPERATE, "snapshot", "write the chain's state to a file, or start a node from one",
     node_snapshot_run},
    {OPERATE, "rebuild", "rebuild a node's home from L1", node_rebuild_run},
    {OPERATE, "debug", "write an archive for a bug report, without keys and passwords",
     node_debug_run},
    {SERVE, "settle", "commit, prove and settle a node's batches on L1", node_settle_run},
    {SERVE, "prover", "make and verify proofs, or work on a queue of them", node_prover_run},
    {SERVE, "signer", "hold the validator key for a node on another machine", node_signer_run},
    {SERVE, "relay", "deliver transfers between chains", node_relay_cli_run},
    {SERVE, "fill", "pay fast transfers and withdrawals in advance, for a fee", node_fill_cli_run},
    {SERVE, "da", "store and sign a validium's data as a committee member", node_da_run},
    {SERVE, "attest", "execute and sign batches inside a TDX virtual machine", node_attest_run},
    {GOVERN, "genesis", "create and check the genesis file of a new chain", node_genesis_run},
    {GOVERN, "l1", "deploy, upgrade, verify and inspect the contracts on L1", node_l1_run},
    {GOVERN, "chain", "create another chain behind an existing bridge", node_chain_cli_run},
    {GOVERN, "gov", "list, schedule, execute and cancel the timelock's operations",
     node_governance_cli_run},
    {GOVERN, "council", "propose, sign and send the security council's actions",
     node_governance_cli_run},
    {DEVELOP, "exec", "run blocks or Ethereum state tests from JSON on the executor",
     node_exec_run},
    {DEVELOP, "guest", "run a guest image in the proof machine's emulator", node_guest_run},
    {DEVELOP, "bench", "measure the throughput and latency of ordering", node_bench_run},
    {ABOUT, "version", "print the version and commit", run_version},
    {ABOUT, "help", "list the commands", NULL},
};

#define COMMANDS_COUNT (sizeof COMMANDS / sizeof COMMANDS[0])

static const char *command_name(size_t index)
{
    return COMMANDS[index].name;
}

const char *node_command_suggest(const char *word)
{
    size_t found = node_suggest(word, command_name, COMMANDS_COUNT);
    return found < COMMANDS_COUNT ? command_name(found) : NULL;
}

/* Every command ends here: a full disk or a closed pipe must not look like success. */
static int finish(FILE *out, FILE *err)
{
    if (fflush(out) == 0 && !ferror(out))
        return NODE_EXIT_OK;
    fprintf(err, "tandem: cannot write the result to standard output\n");
    return NODE_EXIT_IO;
}

static void print_help(FILE *to)
{
    fputs("usage: tandem COMMAND [OPTION]…\n", to);
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (i == 0 || COMMANDS[i].group != COMMANDS[i - 1u].group)
            fprintf(to, "\n%s:\n", GROUPS[COMMANDS[i].group]);
        fprintf(to, "  %-10s %s\n", COMMANDS[i].name, COMMANDS[i].summary);
    }
    fputs("\n`tandem COMMAND --help` says more.  Results go to standard output, logs to\n"
          "standard error.  Commands that use a home folder take --home DIR (~/.tandem),\n"
          "--config FILE, --log-level L, --log-format F, --no-color, -v and\n"
          "--section.key=VALUE for the options that they read, and most take --json.\n",
          to);
}

static int run_version(FILE *out, FILE *err, int argc, char **argv)
{
    static const char usage[] = "usage: tandem version [--json]\n";
    if (argc == 2 && strcmp(argv[1], "--help") == 0) {
        fputs(usage, out);
        return NODE_EXIT_OK;
    }
    bool json = argc == 2 && strcmp(argv[1], "--json") == 0;
    if (argc > 1 && !json) {
        fprintf(err, "tandem version: unexpected argument \"%s\"\n%s", argv[argc > 2 ? 2 : 1],
                usage);
        return NODE_EXIT_USAGE;
    }
    if (json)
        fprintf(out, "{\"name\":\"tandem\",\"version\":\"%s\",\"commit\":\"%s\"}\n", TD_VERSION,
                TD_COMMIT);
    else
        fprintf(out, "tandem %s (%s)\n", TD_VERSION, TD_COMMIT);
    return NODE_EXIT_OK;
}

static int run_unknown(FILE *err, const char *word)
{
    const char *near = node_command_suggest(word);

    fprintf(err, "tandem: unknown command \"%.*s\"\n", node_cli_name_len(word), word);
    if (near != NULL)
        fprintf(err, "Did you mean `tandem %s`?\n", near);
    fprintf(err, "`tandem help` lists the commands.\n");
    return NODE_EXIT_USAGE;
}

int node_cli_run(const struct node_commands *commands, FILE *out, FILE *err, int argc, char **argv)
{
    if (argc < 2) {
        print_help(err);
        return NODE_EXIT_USAGE;
    }
    const char *word = argv[1];
    if (strcmp(word, "help") == 0 || strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        print_help(out);
        return finish(out, err);
    }
    if (strcmp(word, "sim") == 0 && commands->sim != NULL)
        return commands->sim(argc - 1, argv + 1);
    if (strcmp(word, "testnet") == 0 && commands->testnet != NULL)
        return commands->testnet(argc - 1, argv + 1);
    if (strcmp(word, "dev") == 0 && commands->dev != NULL)
        return commands->dev(argc - 1, argv + 1);
    if (strcmp(word, "--version") == 0)
        word = "version";
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (COMMANDS[i].run == NULL || strcmp(word, COMMANDS[i].name) != 0)
            continue;
        int code = COMMANDS[i].run(out, err, argc - 1, argv + 1);
        int written = finish(out, err);
        return written == NODE_EXIT_OK ? code : written;
    }
    return run_unknown(err, word);
}
