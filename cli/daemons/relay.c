#include "cli/bridge/command.h"

#include "common/exit_codes.h"
#include "services/relayer/relayer.h"

static const char USAGE[] =
    "usage: tandem relay URL URL… --sender FILE [--l1 URL] [--listen HOST:PORT] [--once]\n\n"
    "Connects the chains that these nodes serve, relays their settled transfers through L1, and\n"
    "delivers them.  It may be stopped at any time.\n\n"
    "  --sender FILE    keystore or hex key; it pays on L1 and on every chain\n"
    "  --l1 URL         a node of L1; else [l1] endpoints\n"
    "  --contract ADDR  one of the chains on L1, if a node is remote; else that of the home\n"
    "  --tokens LIST    only these: `ether` and L1 addresses, with commas; else all\n"
    "  --max-gas N      the most that a delivery may need (2000000)\n"
    "  --max-fee AMOUNT the most for a request, and for gas at a remote node (0.05ether)\n"
    "  --daily-budget AMOUNT\n"
    "                   what it spends in a day on L1, and on each chain (0.5ether)\n"
    "  --gather TIME    hold a relay back so long, so that up to 16 batches share it (0s)\n"
    "  --listen ADDR    serve /healthz and /metrics there\n"
    "  --once           end when nothing more can be done now\n\n"
    "Exit: 0 stopped or done; with --once 1 refused, 69 no answer; 78 the chains do not fit.";

int node_relay_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_relayer_options o = {.l1 = NULL};
    const struct node_cli_flag flags[] = {
        {"--l1", NULL, &o.l1},           {"--sender", NULL, &o.sender},
        {"--tokens", NULL, &o.tokens},   {"--max-gas", NULL, &o.max_gas},
        {"--max-fee", NULL, &o.max_fee}, {"--daily-budget", NULL, &o.daily_budget},
        {"--listen", NULL, &o.listen},   {"--gather", NULL, &o.gather},
        {"--once", &o.once, NULL},       {"--contract", NULL, &o.contract}};
    const struct node_cli_spec spec = {.command = "relay",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_min = 2,
                                       .words_max = NODE_RELAYER_CHAINS_MAX};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_relayer_run(&o, &cli, err);
    node_cli_free(&cli);
    return code;
}
