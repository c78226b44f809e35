#include "home/argument.h"

#include "common/exit_codes.h"

static int verdict(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                   const char *why)
{
    if (text == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "%s is missing", name);
    if (why != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "%s: \"%.90s\" %s", name, text, why);
    return NODE_EXIT_OK;
}

int node_cli_address(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                     struct td_addr *out)
{
    return verdict(cli, err, name, text, node_address_parse(out, text == NULL ? "" : text));
}

int node_cli_amount(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                    struct td_wei *out)
{
    return verdict(cli, err, name, text, node_amount_parse(out, text == NULL ? "" : text));
}
