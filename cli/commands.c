#include "cli/commands.h"

#include <stdbool.h>
#include <string.h>

#include "cli/bridge.h"
#include "cli/bundle.h"
#include "cli/db.h"
#include "cli/devtools/exec.h"
#include "cli/devtools/guest.h"
#include "cli/devtools/ordering.h"
#include "cli/doctor/doctor.h"
#include "cli/escape.h"
#include "cli/genesis.h"
#include "cli/governance.h"
#include "cli/guard.h"
#include "cli/init.h"
#include "cli/keys.h"
#include "cli/l1.h"
#include "cli/prover.h"
#include "cli/rebuild.h"
#include "cli/services.h"
#include "cli/settle.h"
#include "cli/signer.h"
#include "cli/snapshot.h"
#include "cli/start.h"
#include "cli/status.h"
#include "cli/top.h"
#include "cli/validator.h"
#include "common/config/suggest.h"
#include "common/exit_codes.h"
#include "td_version.h"

typedef int (*run_fn)(FILE *out, FILE *err, int argc, char **argv);

static int run_version(FILE *out, FILE *err, int argc, char **argv);

/* A command without a function is the caller's (struct node_commands), or help. */
static const struct {
    const char *name;
    const char *arguments;
    const char *summary;
    run_fn run;
} COMMANDS[] = {
    {"init", "[--genesis F]", "make a home folder: options, keys, genesis", node_init_run},
    {"genesis", "new|check|…", "make and check the genesis file of a new chain", node_genesis_run},
    {"keys", "new|list|…", "make, list, import, export the keys of a home", node_keys_run},
    {"guard", "show|…", "what the validator key signed: show, export, import", node_guard_run},
    {"config", "check|show|…", "the options a node would run with, and their defaults",
     node_config_run},
    {"doctor", "", "check keys, machine, ports, L1, and a running node", node_doctor_run},
    {"start", "", "run the node of a home folder until it is told to stop", node_start_run},
    {"signer", "", "hold the validator key for a node on another machine", node_signer_run},
    {"db", "check|backup|…", "check, back up or restore the chain database", node_db_run},
    {"snapshot", "make|load F", "a file of the chain's state, and a new node out of one",
     node_snapshot_run},
    {"rebuild", "--from-l1", "make a node's home from what L1 holds", node_rebuild_run},
    {"status", "[--watch]", "ask a running node how it is", node_status_run},
    {"top", "", "the same as a picture, drawn again every second", node_top_run},
    {"validator", "COMMAND", "the validator key of a home: join, exit, evict, …",
     node_validator_run},
    {"bridge", "COMMAND", "assets: deposit, withdraw, claim, refund, transfer, deliver",
     node_bridge_cli_run},
    {"chain", "create", "a further chain behind an existing bridge", node_chain_cli_run},
    {"relay", "URL URL…", "take transfers between chains to their destination", node_relay_cli_run},
    {"force", "TRANSACTION", "send a transaction through L1, past the validators", node_force_run},
    {"rewards", "show|claim", "what provers and validators have earned from fees",
     node_governance_cli_run},
    {"council", "sign|send|…", "the security council's freezes: propose, sign, send",
     node_governance_cli_run},
    {"gov", "list|…", "the timelock's operations: list, schedule, execute, cancel",
     node_governance_cli_run},
    {"debug", "bundle", "an archive for a bug report, without keys and passwords", node_debug_run},
    {"testnet", "up|down|…", "a local network of several nodes, with funded accounts", NULL},
    {"bench", "ordering", "how fast validators of its own put payloads in order", node_bench_run},
    {"exec", "KIND FILE…", "run blocks or Ethereum state tests from JSON on the executor",
     node_exec_run},
    {"guest", "run WITNESS", "run a guest image in the proof machine's emulator", node_guest_run},
    {"prover", "run|verify|…", "prove guest programs, verify proofs, work on a queue of them",
     node_prover_run},
    {"l1", "deploy|status|…", "a chain's contracts on L1: put them there, look at them",
     node_l1_run},
    {"settle", "", "take a node's batches to L1: commit, prove, finalize", node_settle_run},
    {"da", "serve", "keep and sign a validium's data, as a committee member", node_da_run},
    {"attest", "", "execute and sign batches inside a TDX virtual machine", node_attest_run},
    {"escape", "[--status]", "get waiting requests settled without any validator",
     node_escape_command},
    {"sim", "[OPTION]…", "run the consensus core through a simulated, faulty network", NULL},
    {"version", "[--json]", "print version and commit", run_version},
    {"help", "", "print this text", NULL},
};

#define ARGUMENTS_LETTERS 13 /* of the longest */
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

/* Letters of UTF-8 text: printf pads by bytes, and an ellipsis has three. */
static int letters(const char *text)
{
    int n = 0;
    for (; *text != '\0'; text++)
        n += ((unsigned char)*text & 0xC0u) != 0x80u ? 1 : 0;
    return n;
}

static void print_help(FILE *to)
{
    fprintf(to, "usage: tandem COMMAND [OPTION]…\n\n");
    for (size_t i = 0; i < COMMANDS_COUNT; i++)
        fprintf(to, "  %-9s %s%*s  %s\n", COMMANDS[i].name, COMMANDS[i].arguments,
                ARGUMENTS_LETTERS - letters(COMMANDS[i].arguments), "", COMMANDS[i].summary);
    fprintf(to, "\nResults go to standard output, logs to standard error.  `tandem COMMAND --help` "
                "says more;\n"
                "every command takes --home DIR (~/.tandem), --config FILE, --log-level L, "
                "--log-format F,\n"
                "--json, --no-color, -v and --section.key=VALUE.\n");
}

static int run_version(FILE *out, FILE *err, int argc, char **argv)
{
    bool json = argc == 2 && strcmp(argv[1], "--json") == 0;
    if (argc > 1 && !json) {
        fprintf(err, "tandem version: unexpected argument \"%s\"\nusage: tandem version [--json]\n",
                argv[argc > 2 ? 2 : 1]);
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

    fprintf(err, "tandem: unknown command \"%.*s\"\n", (int)NODE_COMMAND_NAME_MAX, word);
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
