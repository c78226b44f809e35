/* Which release the code at an address of L1 belongs to.  This release is known from its artifacts,
 * and the contracts in which release 0.2 differs from it by their hashes.
 *
 * Errors of reading are those of l1/calls/calls.h.  TD_E_MALFORMED: an artifact cannot be read. */
#pragma once

#include "l1/calls/calls.h"
#include "l1/deploy/artifact.h"

enum node_l1_release {
    NODE_L1_NO_CODE,
    NODE_L1_UNKNOWN_CODE,
    NODE_L1_RELEASE_0_2,
    NODE_L1_THIS_RELEASE
};

/* The contracts that stand behind proxies. */
enum node_l1_proxied { NODE_L1_CHAIN, NODE_L1_BRIDGE };

struct node_l1_code {
    enum node_l1_release release;
    /* Unless it is a release's: the first contract or library that is not. */
    const char *name;
    struct td_addr address;
    bool by_deployer; /* of a verifier: its CREATE2 address vouches for its constructor */
    /* Of a verifier.  One of wraps has no storage, so only the one behind it can have a history. */
    struct td_addr hash_verifier;
    struct {
        bool present, development;
        struct td_addr message_hub, verifier_hub;
        struct td_hash key_hash;
    } wrap;
    char text[NODE_L1_ARTIFACT_TEXT_BYTES]; /* after TD_E_MALFORMED */
};

static inline bool node_l1_is_released(const struct node_l1_code *code)
{
    return code->release >= NODE_L1_RELEASE_0_2;
}

/* An implementation, with its libraries and its extension.  `contracts` is the folder of the
 * artifacts; with NULL this release's code counts as unknown. */
TD_MUST_CHECK enum td_error node_l1_read_release(const struct node_l1_at *at, const char *contracts,
                                                 enum node_l1_proxied kind,
                                                 const struct td_addr *implementation,
                                                 struct node_l1_code *out);

/* Whether it is a Bridge at the address where release 0.2's `tandem l1 upgrade` creates it.  That
 * address is a hash of the creation code, so it never had other code. */
TD_MUST_CHECK enum td_error node_l1_is_upgrade_bridge_0_2(const struct node_l1_at *at,
                                                          const struct td_addr *implementation,
                                                          bool *out);

/* A FinalVerifier with the true checks, whose pages hold the key that it names, *key_hash; or a
 * verifier of wraps in front of one.  What the contract says of itself proves nothing. */
TD_MUST_CHECK enum td_error node_l1_read_verifier_release(const struct node_l1_at *at,
                                                          const char *contracts,
                                                          const struct td_addr *verifier,
                                                          struct node_l1_code *out,
                                                          struct td_hash *key_hash);

/* This release's runtime code of the contract NAME in NAME.sol. */
TD_MUST_CHECK enum td_error node_l1_read_named_release(const struct node_l1_at *at,
                                                       const char *contracts, const char *name,
                                                       const struct td_addr *address,
                                                       struct node_l1_code *out);

/* A TEE factor for this council, at the address where `tandem l1 upgrade` creates one. */
TD_MUST_CHECK enum td_error node_l1_read_tee_release(const struct node_l1_at *at,
                                                     const char *contracts,
                                                     const struct td_addr *council,
                                                     const struct td_addr *factor,
                                                     struct node_l1_code *out);

/* Whether `council` is at the address where `tandem l1 upgrade` creates the successor of the
 * chain's.  That address is a hash of its creation code and arguments. */
TD_MUST_CHECK enum td_error node_l1_is_next_council(const struct node_l1_at *at,
                                                    const char *contracts,
                                                    const struct td_addr *chain,
                                                    const struct td_addr *council, bool *out);

/* Whether two implementations, or proxies of them, name the same contracts and delays.  The council
 * of `b` may also be one that says it succeeds that of `a`. */
TD_MUST_CHECK enum td_error node_l1_same_constants(const struct node_l1_at *at,
                                                   enum node_l1_proxied kind,
                                                   const struct td_addr *a, const struct td_addr *b,
                                                   bool *out);

/* What an ERC-1967 proxy stores as "implementation", "admin" or "beacon". */
TD_MUST_CHECK enum td_error node_l1_read_proxy_slot(const struct node_l1_at *at,
                                                    const struct td_addr *proxy, const char *name,
                                                    struct td_addr *out);
