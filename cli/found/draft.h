/* `tandem genesis`: the founder's file, from a draft to the one that all nodes start with.
 *
 *     new ─▶ draft ─▶ validators: tandem init --validator ─▶ registrations ─▶ add-validator ─▶
 * final ╰─ add-account
 *
 * 1. A command reports all its mistakes at once, and then changes nothing.
 * 2. The file is replaced atomically, and only by one that reads back without an unsafe finding.
 *
 * Each function returns an exit code, has complained on `err`, and describes the chain on `out`. */
#pragma once

#include "cli/found/check.h"
#include "home/options.h"

/* The flags of `tandem genesis`, NULL or false when not given.  Its words are in cli->words. */
struct node_draft {
    const struct node_cli *cli; /* loaded */
    FILE *out, *err;
    const char *path;
    const char *profile, *name, *chain_id, *fee_vault, *capacity, *load, *proven_within;
    const char *l1, *l1_chain_id, *sender, *deployer, *factory, *data;
    bool no_l1, light;
    const char *csv, *stake;
};

/* Words: KEY=VALUE.  Unless one is named, it makes the deployer's key beside the file. */
int node_draft_new(const struct node_draft *d);
/* Words: ADDRESS AMOUNT, repeated. */
int node_draft_add_accounts(const struct node_draft *d);
/* The part of that which needs no file: adds the words' accounts, and those of `csv`, which is the
 * text of d->csv after td_text_begin.  Mistakes go to c->report.  After NODE_EXIT_OK the caller
 * frees c->genesis.accounts, which are not sorted and may repeat. */
int node_draft_merge_accounts(const struct node_draft *d, struct node_checked *c,
                              struct td_bytes csv);
/* Words: files of cli/found/registration.h.  A validator that is there already is updated. */
int node_draft_add_validators(const struct node_draft *d);
/* Fails for all but warnings.  Changes nothing. */
int node_draft_check(const struct node_draft *d);
