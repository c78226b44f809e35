/* This program's keys as L1 holds them: what `tandem l1 deploy` and `upgrade` put there, and what a
 * node compares the hub's entry with. */
#pragma once

#include "home/image.h"
#include "home/options.h"
#include "l1/deploy/hub.h"

struct l1_keys {
    struct node_l1_keys pinned; /* of the newest guest */
    bool knows_version_4;       /* false: its image is an earlier release's */
    struct td_bytes encoded; /* the final verifying key as prv_contract_encode has it; in `arena` */
    struct td_arena arena;
};

/* Takes a second: it commits to the guest's program.  An exit code, whose reason is on `err`.  The
 * caller zeroes *out before, and calls l1_keys_free whatever the result.  It first warns of a
 * guest image that is not the release's, unless quietly. */
int l1_keys_init(struct l1_keys *out, const struct node_cli *cli, FILE *err);
int l1_keys_init_quietly(struct l1_keys *out, const struct node_cli *cli, FILE *err);
/* Also refuses the image of an earlier release. */
int l1_keys_init_to_list(struct l1_keys *out, const struct node_cli *cli, FILE *err);
void l1_keys_free(struct l1_keys *k);
/* Those of any guest, quietly. */
int l1_keys_of_guest(struct node_l1_keys *out, const struct node_cli *cli, FILE *err,
                     enum node_guest guest);

/* `keys` of struct node_l1_watch_config, with a struct node_cli; a reason goes to standard error.
 */
bool l1_keys_of_node(void *cli, enum node_guest guest, struct node_l1_keys *out);
