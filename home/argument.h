/* Addresses, amounts and quantities on a command line (common/config/typed.h).  `name` is the flag
 * or argument that the complaint names.  The first two return NODE_EXIT_OK, or NODE_EXIT_USAGE
 * after a complaint on `err`; a NULL `text` is a missing argument. */
#pragma once

#include "common/config/typed.h"
#include "home/options.h"

int node_cli_address(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                     struct td_addr *out);
/* Warns on `err` if `text`, which parsed to `amount`, is bare dust. */
void node_cli_warn_of_dust(const struct node_cli *cli, FILE *err, const char *name,
                           const char *text, const struct td_wei *amount);
/* Gives that warning too. */
int node_cli_amount(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                    struct td_wei *out);

/* Moves the flags that are words of `text` to the front, and returns how many they are. */
size_t node_cli_select_flags(struct node_cli_flag *flags, size_t count, const char *text);

#define NODE_CLI_SECOND_NS INT64_C(1000000000)

/* A number least .. most of the flag's own unit, which is `unit_ns` or `unit_bytes` long: bare, or
 * with any unit of base/host/quantity.h.  A duration must be a whole number of them; a size is
 * rounded down. */
bool node_cli_duration(uint64_t *out, const char *text, int64_t unit_ns, uint64_t least,
                       uint64_t most);
bool node_cli_size(uint64_t *out, const char *text, int64_t unit_bytes, uint64_t least,
                   uint64_t most);
