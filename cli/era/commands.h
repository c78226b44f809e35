/* `tandem validator evict`, `endorse` and `restart`: each operator signs, and anybody sends a
 * quorum's signatures to L1.  [P-18.1, P-18.6, P-19.2]
 *
 * Functions return exit codes and have complained on `err`. */
#pragma once

#include "home/options.h"
#include "l1/calls/eras.h"
#include "settlement/client/sender.h"

/* Pointers are borrowed. */
struct node_era_command {
    const struct node_cli *cli;
    FILE *out, *err;
    const struct node_genesis *genesis;
    struct l1_rpc *rpc;
    struct td_addr validator; /* to evict */
    bool discard;             /* a restart drops the unproven batches */
    bool force;               /* a restart is signed although endorsed blocks are not committed */
    const char *file;         /* gets the signature as well; NULL: none */
    bool yes;                 /* the operator need not be asked */
    /* Signatures, and files that hold some; "-" is standard input.  Without any, the command signs.
     */
    const char *const *words;
    size_t word_count;
    /* Waits until the call is confirmed.  *refusal: NULL, or why L1 refuses it, which is no
     * failure. */
    int (*send)(void *ctx, const char **refusal, const char *what, const struct l1_call *call);
    void *ctx;
};

int node_era_evict(const struct node_era_command *c);
int node_era_endorse(const struct node_era_command *c);
int node_era_restart(const struct node_era_command *c);
