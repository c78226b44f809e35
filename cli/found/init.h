/* `tandem init`: make a home, or bring one a step further.  It may be run again at any time.
 *
 *     prepare: options and genesis are checked, nothing is written
 *     make:    folders ─▶ tandem.toml ─▶ transport key ─▶ validator key with its sign guard,
 *              L1 account ─▶ genesis, or for a draft registration.json
 *
 * 1. No key is ever replaced.
 * 2. An empty sign guard is made only together with a new key.  Without a final genesis it names
 *    the zero hash.  A missing guard is never made again: its key may have signed.
 * 3. A guard follows the home to another genesis only while it has no history.
 * 4. The genesis is replaced only on request, and only while there is no chain database and the
 *    guard has no history.  A draft is never stored in a home.
 *
 * Functions return exit codes and have complained on `err`. */
#pragma once

#include "cli/found/check.h"
#include "home/home.h"

/* The flags of `tandem init`, NULL or false when not given. */
struct node_init_flags {
    const char *genesis, *address, *l1, *owner, *password_file, *node, *registration, *protocol;
    bool validator, replace, existing_chain, light;
    bool follower; /* a new home has that role, unless an option names another */
};

/* The caller zeroes it and fills the first four. */
struct node_init {
    struct node_cli *cli; /* parsed; node_init_prepare loads it */
    FILE *out, *err;
    struct node_init_flags flags;

    bool chosen[NODE_OPTIONS_COUNT]; /* options that go into tandem.toml */
    bool any_chosen;
    char *config_text;          /* tandem.toml as it will be; NULL: it stays */
    struct node_checked *given; /* --genesis, else the home's own; or NULL */
    bool store_genesis;         /* HOME/genesis.json is to be written */
    bool other_chain;           /* in the place of one with another hash */
    uint8_t transport[32];      /* public */
    bool has_key;
    struct node_key_file key;
    struct node_password password;      /* of the keys; empty until it is needed */
    struct td_addr account, owner;      /* on L1; zero: none */
    char registration[NODE_PATH_BYTES]; /* where one was written; else empty */
};

int node_init_prepare(struct node_init *n);
int node_init_make(struct node_init *n);
/* After either, whatever they returned. */
void node_init_free(struct node_init *n);
