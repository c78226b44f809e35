#include <string.h>

#include "cli/commands.h"
#include "sim/sim.h"
#include "testnet/dev/dev.h"
#include "testnet/testnet.h"

static int run_sim(int argc, char **argv)
{
    if (argc > 1 && testnet_sim_has(argv[1]))
        return testnet_sim_main(argc, argv);
    if (argc == 2 && strcmp(argv[1], "--help") == 0)
        testnet_sim_help(stdout);
    return sim_main(argc, argv);
}

int main(int argc, char **argv)
{
    const struct node_commands commands = {
        .sim = run_sim, .testnet = testnet_main, .dev = testnet_dev_main};
    return node_cli_run(&commands, stdout, stderr, argc, argv);
}
