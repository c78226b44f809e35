#include "cli/daemons/signer.h"

#include "common/exit_codes.h"
#include "services/signer/daemon.h"

int node_signer_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct node_cli_spec SPEC = {
        .command = "signer",
        .usage =
            "usage: tandem signer [--home DIR] [--signer.listen HOST:PORT] [--signer.nodes "
            "ID,…]\n\n"
            "Holds the validator key and sign guard of a home, and signs for the listed nodes,\n"
            "one at a time.  A node names it in signer.remote.  SIGINT and SIGTERM stop it."};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &SPEC, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_signer_daemon(&cli, err);
    node_cli_free(&cli);
    return code;
}
