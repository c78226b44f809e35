#define _POSIX_C_SOURCE 200809L
#include "cli/monitor/status.h"

#include <jansson.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/monitor/ask.h"
#include "cli/monitor/top_frame.h"
#include "common/exit_codes.h"

#define WATCH_SECONDS 2

static bool is_ready(const json_t *status)
{
    const char *health = json_string_value(json_object_get(status, "health"));
    return health != NULL && (strcmp(health, "ready") == 0 || strcmp(health, "affected") == 0);
}

static int ask(const struct node_cli *cli, struct node_ask *node, bool check, FILE *out, FILE *err)
{
    json_t *root = node_ask_status(node);
    if (root == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "%s", node->why);
    if (cli->json) {
        json_dumpf(root, out, JSON_COMPACT);
        fputc('\n', out);
    } else {
        node_top_report(out, root, cli->color, isatty(fileno(out)) != 1);
    }
    const bool fails = check && !is_ready(root);
    json_decref(root);
    return fails ? NODE_EXIT_CHECK_FAILED : NODE_EXIT_OK;
}

static int watch(const struct node_cli *cli, struct node_ask *node, FILE *out, FILE *err)
{
    for (;;) {
        if (cli->color)
            fputs("\033[H\033[J", out);
        int code = ask(cli, node, false, out, err);
        if (code != NODE_EXIT_OK && code != NODE_EXIT_UNAVAILABLE)
            return code;
        if (fflush(out) != 0)
            return NODE_EXIT_IO;
        const struct timespec pause = {.tv_sec = WATCH_SECONDS};
        nanosleep(&pause, NULL);
    }
}

int node_status_run(FILE *out, FILE *err, int argc, char **argv)
{
    bool again = false, check = false;
    const struct node_cli_flag flags[] = {{.name = "--watch", .seen = &again},
                                          {.name = "--ready", .seen = &check}};
    const struct node_cli_spec spec = {
        .command = "status",
        .prints_json = true,
        .usage = "usage: tandem status [--json] [--watch|--ready]\n\n"
                 "Asks the node at [ops] listen.\n\n"
                 "  --watch  again every two seconds, until Ctrl-C\n"
                 "  --ready  exit with 1 unless the node is ready, as /readyz judges",
        .flags = flags,
        .flag_count = 2};
    struct node_cli cli;
    struct node_ask node;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && again && check)
        code = node_cli_fail(&cli, err, NODE_EXIT_USAGE, "--watch or --ready, not both");
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_ask_init(&node, &cli, err);
    if (code == NODE_EXIT_OK && !cli.help) {
        code = again ? watch(&cli, &node, out, err) : ask(&cli, &node, check, out, err);
        node_ask_reset(&node);
    }
    node_cli_free(&cli);
    return code;
}
