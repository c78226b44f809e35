/* The one file that a founding validator sends to the founder: who it is, where it is reached and
 * who owns its stake, signed with its validator key.  It holds no secret.
 *
 *     {"format":"tandem-validator","version":1,"chainId":N,"l1ChainId":N,"contract":"0x..",
 *      "name":"..","address":"0x..","key":"0x.. 33","transport":"0x.. 32","host":"..","port":N,
 *      "owner":"0x..","registration":"0x.. 64","signature":"0x.. 64"}
 *
 * 1. `registration` is the key's consent for the registry on L1 (l1/deploy/plan.h).  On a chain
 *    without an L1 it is zero, and so is `owner`.
 * 2. `signature` covers all other values: keccak("TandemValidator1" ‖ chainId 8 ‖ l1ChainId 8 ‖
 *    contract ‖ key ‖ transport ‖ port 2 ‖ owner ‖ registration ‖ host ‖ 0 ‖ name ‖ 0), numbers
 *    big-endian.  All that consensus and the registry sign begins with 0x1901 instead.
 * 3. It binds no other parameter, so the founder may still change the draft. */
#pragma once

#include <stdio.h>

#include "base/host/secp.h"
#include "chain/genesis/genesis.h"

#define NODE_REGISTRATION_WHY_BYTES 400u

struct node_registration {
    uint64_t chain_id, l1_chain_id;
    struct td_addr contract;
    struct node_genesis_validator validator; /* without its stake, which the founder sets */
    struct td_sig signature;
};

/* Complete *r for the chain `g`.  The caller has filled the validator's transport, host, port, name
 * and owner.  A chain with an L1 must name its deployer.  False: a token has failed. */
bool node_registration_sign(struct node_registration *r, const struct node_genesis *g,
                            const struct td_secp_key *key);

/* Replace the file at `path`.  0, or -1 with errno. */
int node_registration_write(const struct node_registration *r, const char *path);

/* Read it and verify `signature`.  False: `why` says what is wrong. */
bool node_registration_read(struct node_registration *r, const char *path,
                            char why[NODE_REGISTRATION_WHY_BYTES]);
/* Whether it was made for the chain `g`, and L1's registry will accept it. */
bool node_registration_fits(const struct node_registration *r, const struct node_genesis *g,
                            char why[NODE_REGISTRATION_WHY_BYTES]);

/* Whether v->registration is v's consent to v->owner in the registry of g->deployer. */
bool node_registration_consents(const struct node_genesis *g,
                                const struct node_genesis_validator *v);
