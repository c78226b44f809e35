#define _POSIX_C_SOURCE 200809L
#include "cli/status.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <time.h>

#include "base/host/text.h"
#include "cli/ask.h"
#include "common/exit_codes.h"

#define WATCH_SECONDS 2
#define DEPTH_MAX 4 /* of the names printed; deeper parts are printed as JSON */
#define LIST_MAX 16 /* lines of a list; --json has all */

/* Strings hold names that others chose, so they are escaped for the terminal. */
static void print_value(FILE *out, const json_t *v)
{
    char *text = json_is_string(v) ? NULL : json_dumps(v, JSON_ENCODE_ANY | JSON_COMPACT);
    td_text_print(out, td_bytes_of_text(json_is_string(v) ? json_string_value(v)
                                        : text == NULL    ? "?"
                                                          : text));
    free(text);
}

static void print_scalar(FILE *out, const char *name, const json_t *v)
{
    fprintf(out, "%-28s ", name);
    print_value(out, v);
    fputc('\n', out);
}

/* A validator, a peer, a block: "name=n0 stake=1 online=true", without what is not known. */
static void print_row(FILE *out, const char *name, json_t *row)
{
    const char *key;
    json_t *value;
    char shown[41];
    fprintf(out, "%-28s", name);
    json_object_foreach(row, key, value)
    {
        if (json_is_null(value))
            continue;
        fprintf(out, " %s=", td_text_printable(shown, sizeof shown, key));
        print_value(out, value);
    }
    fputc('\n', out);
}

static void print_list(FILE *out, const char *name, const json_t *list)
{
    size_t count = json_array_size(list), shown = count < LIST_MAX ? count : LIST_MAX;
    if (count == 0)
        fprintf(out, "%-28s none\n", name);
    for (size_t i = 0; i < shown; i++) {
        json_t *row = json_array_get(list, i);
        if (json_is_object(row))
            print_row(out, i == 0 ? name : "", row);
        else
            print_scalar(out, i == 0 ? name : "", row);
    }
    if (shown < count)
        fprintf(out, "%-28s and %zu more: --json\n", "", count - shown);
}

/* "consensus.round  130": a line for each value. */
static void print_tree(FILE *out, const char *prefix, json_t *object, int depth)
{
    const char *key;
    json_t *value;
    char name[128], shown[61];
    json_object_foreach(object, key, value)
    {
        snprintf(name, sizeof name, "%.60s%s%.60s", prefix, prefix[0] == '\0' ? "" : ".",
                 td_text_printable(shown, sizeof shown, key));
        if (json_is_object(value) && depth < DEPTH_MAX)
            print_tree(out, name, value, depth + 1);
        else if (json_is_array(value))
            print_list(out, name, value);
        else
            print_scalar(out, name, value);
    }
}

static int ask(const struct node_cli *cli, struct node_ask *node, FILE *out, FILE *err)
{
    json_t *root = node_ask_status(node);
    if (root == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "%s", node->why);
    if (cli->json) {
        json_dumpf(root, out, JSON_COMPACT);
        fputc('\n', out);
    } else {
        print_tree(out, "", root, 0);
    }
    json_decref(root);
    return NODE_EXIT_OK;
}

static int watch(const struct node_cli *cli, struct node_ask *node, FILE *out, FILE *err)
{
    for (;;) {
        if (cli->color)
            fputs("\033[H\033[J", out);
        int code = ask(cli, node, out, err);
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
    bool again = false;
    const struct node_cli_flag flags[] = {{.name = "--watch", .seen = &again}};
    const struct node_cli_spec spec = {.command = "status",
                                       .usage = "usage: tandem status [--json|--watch]\n\n"
                                                "Asks the node at [ops] listen.\n\n"
                                                "  --watch  again every two seconds, until Ctrl-C",
                                       .flags = flags,
                                       .flag_count = 1};
    struct node_cli cli;
    struct node_ask node;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_ask_init(&node, &cli, err);
    if (code == NODE_EXIT_OK && !cli.help) {
        code = again ? watch(&cli, &node, out, err) : ask(&cli, &node, out, err);
        node_ask_reset(&node);
    }
    node_cli_free(&cli);
    return code;
}
