/* What operators sign by command, and collecting those signatures: the eviction of a validator
 * [P-19.2] and the start of an era [P-18.1].
 *
 * A signature travels as text: "0x" and 128 hex digits, anywhere in a word or a file.  It does not
 * say what it is of; that follows from L1's newest block, so one for another set or batch is found
 * to be nobody's.
 *
 * Functions return exit codes and have complained on `err`. */
#pragma once

#include "home/options.h"
#include "l1/calls/eras.h"

/* Pointers are borrowed. */
struct node_era_command {
    const struct node_cli *cli;
    FILE *out, *err;
    const struct node_genesis *genesis;
    struct l1_rpc *rpc;
    const char *file; /* gets the signature as well; NULL: none */
    bool yes;         /* the operator need not be asked */
    /* Signatures, and files that hold some; "-" is standard input. */
    const char *const *words;
    size_t word_count;
};

/* A transaction that is ready to be sent. */
struct node_era_call {
    struct td_addr to;
    size_t len;
    uint8_t data[NODE_L1_ERAS_CALL_BYTES];
};

/* Sign with the home's validator key, and print the signature.  The first also tells the home's
 * node to do the same, the second what is lost. */
int node_era_sign_absent(const struct node_era_command *c, const struct td_addr *validator);
int node_era_sign_restart(const struct node_era_command *c);

/* List who has signed, and make the call. */
int node_era_collect_absent(const struct node_era_command *c, const struct td_addr *validator,
                            struct node_era_call *out);
int node_era_collect_restart(const struct node_era_command *c, struct node_era_call *out);
