/* Addresses and amounts on a command line (common/config/typed.h).  `name` is the flag or argument
 * that the complaint names.  Both return NODE_EXIT_OK, or NODE_EXIT_USAGE after a complaint on
 * `err`; a NULL `text` is a missing argument. */
#pragma once

#include "common/config/typed.h"
#include "home/options.h"

int node_cli_address(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                     struct td_addr *out);
int node_cli_amount(const struct node_cli *cli, FILE *err, const char *name, const char *text,
                    struct td_wei *out);
