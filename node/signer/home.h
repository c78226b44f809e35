/* A home whose validator key is at a remote signer (signer.remote), for commands.
 *
 * Such a home learns the validator's address from its signer and keeps it in
 * HOME/validator.address, so that the node starts, and commands work, while the signer is away.
 * Functions that take `err` return an exit code and have complained, as those of home/home.h.
 */
#pragma once

#include "home/home.h"
#include "p2p/net.h"

struct node_signer_remote {
    struct p2p_static_peer signer;
    char address_path[NODE_PATH_BYTES];
    bool yields; /* signer.yield */
};

/* Whether signer.remote is set. */
bool node_signer_is_remote(const struct node_cli *cli);
/* For `tandem start` on such a home.  It asks the signer if the address is not known yet; a signer
 * that is away is no error. */
int node_signer_start(const struct node_cli *cli, FILE *err, struct node_signer_remote *out);

/* False: there is no such file, or it holds no address. */
bool node_signer_address_read(struct td_addr *out, const char *path);
/* False with errno. */
bool node_signer_address_write(const char *path, const struct td_addr *address);

struct node_signer_identity {
    struct td_addr addr;
    bool in_use; /* a node is attached */
};
/* Ask the signer, for at most ten seconds; a node that it serves is not disturbed.  Success means
 * that it has the pinned id, accepts this home's, is of this chain, and holds the key that the home
 * knows, if it knows one. */
int node_signer_probe(const struct node_cli *cli, FILE *err, struct node_signer_identity *out);

/* node_home_signer for either kind of home.  For a remote key it fills `addr`, asking the signer if
 * the address is not known yet, and `path` is a text that names the signer. */
int node_signer_key(const struct node_cli *cli, FILE *err, struct node_key_file *out);

/* The remote key's signature of node_l1_registration_digest. */
int node_signer_register(const struct node_cli *cli, FILE *err, const struct td_addr *registry,
                         const struct td_addr *owner, struct td_sig *out);
/* Its answer to any request for a signature that needs no attachment. */
struct node_signer_request;
int node_signer_sign(const struct node_cli *cli, FILE *err,
                     const struct node_signer_request *request, struct td_sig *out);
