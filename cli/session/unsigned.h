/* Calls that a command writes to a file in place of sending them, for an account whose key is not
 * on this machine: `--unsigned FILE --from ADDRESS`.
 *
 * FILE is a batch of Safe's transaction builder.  It has the calls that can be made now.  Commands
 * decide from L1's state what is left to do, so running one again continues it.
 *
 * Functions that return an exit code have complained. */
#pragma once

#include <jansson.h>

#include "home/l1_client.h"

#define L1_UNSIGNED_USAGE "--unsigned FILE --from ADDR"

/* Zero it, and let the flags fill `file` and `from`.  It is in use if `file` is not NULL. */
struct l1_unsigned {
    const char *file, *from;
    struct td_addr account;
    bool has_more; /* the command sets it if further calls may follow these */
    json_t *calls; /* owned */
};

/* Checks the flags, of which `sender` is --sender, and removes FILE if it is such a batch.  Any
 * other file of that name is an error. */
int l1_unsigned_open(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                     const char *sender);

/* Adds a call under a name for people.  The first is tried at L1's head: if it reverts, *refused is
 * set, `reason` filled, and nothing added.  Later ones may build on it, and are not tried. */
int l1_unsigned_add(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                    struct l1_rpc *rpc, const char *name, const struct l1_call *call, bool *refused,
                    uint8_t reason[L1_REVERT_BYTES]);

/* Writes FILE, and shows the calls on `out` or as the member "calls" of `result`, whichever is not
 * NULL.  Without calls, it writes no FILE. */
int l1_unsigned_finish(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                       struct l1_rpc *rpc, FILE *out, json_t *result);

/* Frees the calls. */
void l1_unsigned_close(struct l1_unsigned *u);
