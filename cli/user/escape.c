#include "cli/user/escape.h"

#include "common/exit_codes.h"
#include "home/argument.h"
#include "services/escape/escape.h"

static const char USAGE[] =
    "usage: tandem escape [--status] [--request INDEX] [--sender FILE] [--json]\n\n"
    "Takes the requests that wait on L1 into settled batches without any validator: opens a\n"
    "round once one is overdue, proves the round's batch, and settles it after the delay.\n\n"
    "  --status               only say what comes next\n"
    "  --request INDEX        end when this request is settled; else when all that wait now are\n"
    "  --sender FILE          keystore or hex key that pays; else [l1] keystore\n"
    "  --beneficiary ADDRESS  gets the reward for the proofs; else [l1] beneficiary, or the "
    "sender\n"
    "  --no-worker            leave proving to the workers of the job store\n"
    "  --l1 URL               a node of L1; else [l1] endpoints\n\n"
    "Interrupted, it goes on when it is run again.";

int node_escape_command(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_cli cli;
    struct node_escape_options o = {.cli = &cli, .out = out, .err = err};
    const char *request = NULL, *beneficiary = NULL;
    bool no_worker = false;
    const struct node_cli_flag flags[] = {
        {.name = "--status", .seen = &o.status},  {.name = "--request", .value = &request},
        {.name = "--sender", .value = &o.sender}, {.name = "--beneficiary", .value = &beneficiary},
        {.name = "--l1", .value = &o.url},        {.name = "--no-worker", .seen = &no_worker}};
    const struct node_cli_spec spec = {"escape", USAGE, flags, sizeof flags / sizeof *flags,
                                       0,        0,     true};
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    if (o.status && (beneficiary != NULL || no_worker))
        return node_cli_fail(
            &cli, err, NODE_EXIT_USAGE,
            "--status proves nothing, so it takes no --beneficiary or --no-worker");
    o.has_request = request != NULL;
    o.own_worker = !no_worker;
    if (request != NULL && !node_cli_number(&o.request, request, 0, INT64_MAX))
        return node_cli_fail(&cli, err, NODE_EXIT_USAGE, "--request: expected a whole number");
    if (beneficiary != NULL)
        code = node_cli_address(&cli, err, "--beneficiary", beneficiary, &o.beneficiary);
    if (code == NODE_EXIT_OK)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK)
        code = node_escape_run(&o);
    node_cli_free(&cli);
    return code;
}
