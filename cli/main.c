#include "cli/commands.h"
#include "sim/sim.h"
#include "testnet/dev/dev.h"
#include "testnet/testnet.h"

int main(int argc, char **argv)
{
    const struct node_commands commands = {
        .sim = sim_main, .testnet = testnet_main, .dev = testnet_dev_main};
    return node_cli_run(&commands, stdout, stderr, argc, argv);
}
