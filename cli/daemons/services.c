#include "cli/daemons/services.h"

#include <string.h>

#include "common/exit_codes.h"
#include "services/attest/daemon.h"
#include "services/da/daemon.h"

static const char DA[] =
    "usage: tandem da serve [--home DIR] [--key FILE] [--da.listen HOST:PORT]\n\n"
    "A member of a validium's data committee: checks and stores each batch's data, signs for it,\n"
    "and serves it to anybody.  The home needs the genesis and [l1] endpoints.\n\n"
    "  --key FILE             keystore or hex key of the member; else [l1] keystore\n"
    "  --da.members URL,URL   other members, for data that this one lacks";

static const char ATTEST[] =
    "usage: tandem attest [--tee.listen HOST:PORT] [--quote FILE] [--software]\n\n"
    "Inside an Intel TDX virtual machine: executes the batches that nodes send, and signs them\n"
    "with a key that it generates.  This has not run on TDX hardware.\n\n"
    "  --quote FILE   only write a quote, for the admission of platform and measurement\n"
    "  --software     without TDX, for the development chain of the home\n"
    "  --tsm DIR      the kernel's report folder (/sys/kernel/config/tsm/report)";

int node_da_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *key = NULL;
    const struct node_cli_flag flags[] = {{.name = "--key", .value = &key}};
    const struct node_cli_spec spec = {"da", DA, flags, 1, 1, 1, false};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = strcmp(cli.words[0], "serve") == 0
               ? node_cli_load(&cli, err)
               : node_cli_fail(&cli, err, NODE_EXIT_USAGE, "the only subcommand is serve");
    if (code == NODE_EXIT_OK)
        code = node_da_daemon(&cli, err, key);
    node_cli_free(&cli);
    return code;
}

int node_attest_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_attest_flags f = {.software = false};
    const struct node_cli_flag flags[] = {{.name = "--quote", .value = &f.quote},
                                          {.name = "--software", .seen = &f.software},
                                          {.name = "--tsm", .value = &f.tsm}};
    const struct node_cli_spec spec = {"attest", ATTEST, flags, sizeof flags / sizeof *flags,
                                       0,        0,      true};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = cli.json && f.quote == NULL
               ? node_cli_fail(&cli, err, NODE_EXIT_USAGE, "the daemon has no result in JSON")
               : node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK)
        code = node_attest_daemon(&cli, out, err, &f);
    node_cli_free(&cli);
    return code;
}
