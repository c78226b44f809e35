/* A genesis file as commands judge it: chain/genesis' findings, and those that need L1's formats.
 */
#pragma once

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "home/options.h"

struct node_checked {
    struct node_genesis genesis;
    struct node_genesis_report report;
};

/* Read `path` with node_genesis_read's `flags`.  Never NULL; `genesis` is usable if report.err is
 * TD_OK.  The caller frees it with node_checked_free, which takes NULL too. */
struct node_checked *node_checked_read(const char *path, unsigned flags);
/* Adds the state's commitment to one that was read without, from the home if that remembers it. */
void node_checked_complete(struct node_checked *c, const struct node_cli *cli);
void node_checked_free(struct node_checked *c);

/* Add a warning for each validator without which the others are no quorum.  This is for founders
 * only: a running chain's stakes are no longer those of its genesis. */
void node_checked_review_stakes(struct node_checked *c);

/* Print all findings under `name`.  NODE_EXIT_OK if none is of level `fatal` or worse; else the
 * exit code for a missing, unreadable or wrong file. */
int node_checked_print(const struct node_checked *c, FILE *err, const char *name,
                       enum node_finding_level fatal);

/* Whether validators are still being collected for it. */
bool node_genesis_is_draft(const struct node_genesis *g);

/* Before anything is sent to L1: print the findings of `g`; NODE_EXIT_CONFIG if its deployment
 * cannot succeed. */
int node_genesis_deployable(const struct node_genesis *g, FILE *err, const char *name);

/* A warning for each finding of a genesis that a node starts with. */
void node_genesis_log(const struct node_genesis *g, struct td_log *log);

/* What the chain is, for people or as one JSON object. */
void node_genesis_describe(const struct node_genesis *g, FILE *out, bool json);
