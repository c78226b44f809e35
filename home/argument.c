#include "home/argument.h"

#include <string.h>

#include "base/host/quantity.h"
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

static bool has_word(const char *text, const char *word)
{
    for (const char *at = text; (at = strstr(at, word)) != NULL;) {
        at += strlen(word);
        if (*at != '-' && (*at < 'a' || *at > 'z'))
            return true;
    }
    return false;
}

size_t node_cli_select_flags(struct node_cli_flag *flags, size_t count, const char *text)
{
    size_t selected = 0;
    for (size_t i = 0; i < count; i++)
        if (has_word(text, flags[i].name))
            flags[selected++] = flags[i];
    return selected;
}

int node_cli_address(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                     struct td_addr *out)
{
    return verdict(cli, err, name, text, node_address_parse(out, text == NULL ? "" : text));
}

void node_cli_warn_of_dust(const struct node_cli *cli, FILE *err, const char *name,
                           const char *text, const struct td_wei *amount)
{
    if (node_amount_is_bare_dust(amount, text))
        node_cli_warn(cli, err, "%s: %s without a unit is %s wei; for ether, write %sether", name,
                      text, text, text);
}

int node_cli_amount(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                    struct td_wei *out)
{
    const int code =
        verdict(cli, err, name, text, node_amount_parse(out, text == NULL ? "" : text));
    if (code == NODE_EXIT_OK)
        node_cli_warn_of_dust(cli, err, name, text, out);
    return code;
}

bool node_cli_duration(uint64_t *out, const char *text, int64_t unit_ns, uint64_t least,
                       uint64_t most)
{
    int64_t ns;
    if (!node_cli_number(out, text, 0, UINT64_MAX)) {
        if (!td_duration_parse(&ns, text) || ns % unit_ns != 0)
            return false;
        *out = (uint64_t)(ns / unit_ns);
    }
    return *out >= least && *out <= most;
}

bool node_cli_size(uint64_t *out, const char *text, int64_t unit_bytes, uint64_t least,
                   uint64_t most)
{
    int64_t bytes;
    if (!node_cli_number(out, text, 0, UINT64_MAX)) {
        if (!td_size_parse(&bytes, text))
            return false;
        *out = (uint64_t)(bytes / unit_bytes);
    }
    return *out >= least && *out <= most;
}
