/* The steps of cli/found/init.h.  Those named "plan" write nothing. */
#pragma once

#include "cli/found/init.h"

#define NODE_INIT_FAIL(n, code, ...) node_cli_fail((n)->cli, (n)->err, code, __VA_ARGS__)

/* ---- init.c */

/* One line about a file: `verb` is "made", "kept" or "changed". */
void node_init_report(const struct node_init *n, const char *verb, const char *path);
const char *node_init_option(const struct node_init *n, enum node_option option);
/* Set an option, here and in tandem.toml; `flag` is what a complaint names. */
int node_init_choose(struct node_init *n, const char *flag, enum node_option option,
                     const char *value);

/* ---- init_genesis.c */

int node_init_plan_genesis(struct node_init *n);
int node_init_make_genesis(struct node_init *n);
/* The genesis that the home has or will have; NULL for none or a draft. */
const struct node_genesis *node_init_final(const struct node_init *n);

/* ---- init_keys.c, for --validator */

int node_init_plan_keys(struct node_init *n);
int node_init_make_keys(struct node_init *n);
