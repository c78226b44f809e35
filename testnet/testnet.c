#include "testnet/testnet.h"

#include <string.h>

#include "common/exit_codes.h"
#include "home/options.h"
#include "testnet/commands/commands.h"
#include "testnet/l1/mock.h"
#include "testnet/virtual/swarm/hunt.h"
#include "testnet/virtual/virtual.h"

static const struct command {
    const char *name;
    int (*run)(FILE *out, FILE *err, int argc, char **argv);
    const char *summary; /* NULL: only `up` runs it, so the help leaves it out */
} COMMANDS[] = {
    {"up", testnet_up, "start a network, or the one of the folder again; Ctrl-C stops it"},
    {"down", testnet_down, "stop it from another terminal"},
    {"status", testnet_status, "its addresses, contracts and accounts; --json for scripts"},
    {"ps", testnet_ps, "its processes and heights"},
    {"logs", testnet_logs, "what a node wrote, or what serves L1: logs N [-f]"},
    {"load", testnet_load_run, "send transfers at a rate and time their way into blocks"},
    {"fault", testnet_fault, "kill, pause, partition, delay, …; clear and list them"},
    {"run", testnet_run, "a scenario of faults and what must come of it"},
    {"report", testnet_report, "compare all nodes' chains, and the blocks' rhythm"},
    {"mock", testnet_mock, "let a development chain that you have founded settle without proofs"},
    {"door", testnet_door, NULL},
    {"gateway", testnet_gateway, NULL},
    {"filler", testnet_filler, NULL},
};

static const struct command SIM_COMMANDS[] = {
    {"rollup", testnet_sim_rollup, "generate users and faults for a whole rollup, and check it"},
    {"shrink", testnet_sim_shrink, "shorten a scenario that fails with `testnet run --virtual`"},
    {"run", testnet_sim_run, "run a program of yours, and all that it starts, in virtual time"},
    {"diff", testnet_sim_diff, "name the first call in which two traces differ"},
};

static int run_command(const struct command *command, int argc, char **argv)
{
    int code = command->run(stdout, stderr, argc - 1, argv + 1);
    if (fflush(stdout) == 0 && !ferror(stdout))
        return code;
    fprintf(stderr, "tandem %s: cannot write to standard output\n", argv[0]);
    return code == NODE_EXIT_OK ? NODE_EXIT_IO : code;
}

static const struct command *sim_command(const char *word)
{
    for (size_t i = 0; i < sizeof SIM_COMMANDS / sizeof SIM_COMMANDS[0]; i++)
        if (strcmp(word, SIM_COMMANDS[i].name) == 0)
            return &SIM_COMMANDS[i];
    return NULL;
}

bool testnet_sim_has(const char *word)
{
    return sim_command(word) != NULL;
}

int testnet_sim_main(int argc, char **argv)
{
    return run_command(sim_command(argv[1]), argc, argv);
}

void testnet_sim_help(FILE *to)
{
    fputs("usage: tandem sim COMMAND [OPTION]…\n"
          "Simulate the shipped programs as whole processes, so that a seed replays them.\n\n",
          to);
    for (size_t i = 0; i < sizeof SIM_COMMANDS / sizeof SIM_COMMANDS[0]; i++)
        fprintf(to, "  %-7s %s\n", SIM_COMMANDS[i].name, SIM_COMMANDS[i].summary);
    fputc('\n', to);
}

static void print_help(FILE *to)
{
    fputs("usage: tandem testnet COMMAND [OPTION]…\n\n", to);
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++)
        if (COMMANDS[i].summary != NULL)
            fprintf(to, "  %-7s %s\n", COMMANDS[i].name, COMMANDS[i].summary);
    fputs("\nThe network lives in --dir DIR, $TANDEM_TESTNET or ./.testnet.  `tandem testnet "
          "COMMAND --help` says more.\n",
          to);
}

int testnet_main(int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        print_help(stdout);
        return NODE_EXIT_OK;
    }
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++)
        if (strcmp(word, COMMANDS[i].name) == 0)
            return run_command(&COMMANDS[i], argc, argv);
    if (word[0] == '\0') {
        print_help(stderr);
        return NODE_EXIT_USAGE;
    }
    fprintf(stderr,
            "tandem testnet: unknown command \"%.*s\"\n`tandem testnet --help` lists them\n",
            node_cli_name_len(word), word);
    return NODE_EXIT_USAGE;
}
