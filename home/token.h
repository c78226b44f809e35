/* What home/home.h does for a key's name that is a `pkcs11:` URI. */
#pragma once

#include "common/keys/token.h"
#include "home/home.h"

/* Completes *out as node_home_key_look does, with an error of node_token_find as its status. */
void node_home_token_look(struct node_key_file *out, const char *uri);

/* Logs in and fills *key.  Returns an exit code, after a complaint on `err`. */
int node_home_token_open(const struct node_cli *cli, FILE *err, const char *uri,
                         const struct node_password *pin, struct td_secp_key *key);

/* Complains of an error of common/keys/token.h, and returns its exit code. */
int node_home_token_fail(const struct node_cli *cli, FILE *err, const char *uri, enum td_error e,
                         const char *why);
