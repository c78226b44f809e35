/* Which release the code at an address of L1 belongs to, by the artifacts of this release and of
 * earlier ones.  Code that several releases share counts as the newest one's.
 *
 * Errors of reading are those of l1/calls/calls.h.  TD_E_MALFORMED: an artifact cannot be read. */
#pragma once

#include "l1/deploy/released.h"

/* The contracts that stand behind proxies. */
enum node_l1_proxied { NODE_L1_CHAIN, NODE_L1_BRIDGE, NODE_L1_COUNCIL };
/* Returns "Chain" or the like. */
const char *node_l1_proxied_name(enum node_l1_proxied kind);

struct node_l1_code {
    enum node_l1_release release;
    /* Unless it is a release's: the first contract or library that is not. */
    const char *name;
    struct td_addr address;
    struct node_l1_filling filling; /* after node_l1_read_named_release */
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
    return node_l1_is_release(code->release);
}

/* An implementation, with its libraries and its extension.  `contracts` is the folder of the
 * artifacts; with NULL this release's code counts as unknown. */
TD_MUST_CHECK enum td_error node_l1_read_release(const struct node_l1_at *at, const char *contracts,
                                                 enum node_l1_proxied kind,
                                                 const struct td_addr *implementation,
                                                 struct node_l1_code *out);

/* A FinalVerifier with the true checks, whose pages hold the key that it names, *key_hash; or a
 * verifier of wraps in front of one.  What the contract says of itself proves nothing. */
TD_MUST_CHECK enum td_error node_l1_read_verifier_release(const struct node_l1_at *at,
                                                          const char *contracts,
                                                          const struct td_addr *verifier,
                                                          struct node_l1_code *out,
                                                          struct td_hash *key_hash);

/* The runtime code of the contract that is NAME in NAME.sol today. */
TD_MUST_CHECK enum td_error node_l1_read_named_release(const struct node_l1_at *at,
                                                       const char *contracts, const char *name,
                                                       const struct td_addr *address,
                                                       struct node_l1_code *out);

/* What a council's getters say; zero for each that it lacks. */
TD_MUST_CHECK enum td_error node_l1_read_council_config(const struct node_l1_at *at,
                                                        const struct td_addr *council,
                                                        struct abi_council_config *out);

/* Each takes an operation of the timelock, and there is at most one for each release. */
#define NODE_L1_LINEAGE_MAX 8u

/* A council, a factory or a TEE factor, and those that it has replaced. */
struct node_l1_lineage {
    uint32_t count;
    struct td_addr items[NODE_L1_LINEAGE_MAX]; /* the newest first */
};

/* Follow `previous()` from `newest`, as far as NODE_L1_LINEAGE_MAX allows.  Zero has no lineage. */
TD_MUST_CHECK enum td_error node_l1_read_lineage(const struct node_l1_at *at,
                                                 const struct td_addr *newest,
                                                 struct node_l1_lineage *out);
/* Whether `contract` is among them. */
bool node_l1_lineage_has(const struct node_l1_lineage *l, const struct td_addr *contract);
/* Returns the one that replaced none; zero if the lineage is empty. */
struct td_addr node_l1_lineage_oldest(const struct node_l1_lineage *l);

/* Whether the scheduler names this council, its timelock, and the scheduler of the council before.
 */
TD_MUST_CHECK enum td_error node_l1_scheduler_serves(const struct node_l1_at *at,
                                                     const struct td_addr *scheduler,
                                                     const struct td_addr *council, bool *out);

/* Whether two implementations, or proxies of them, name the same contracts and delays.  The council
 * of `b` may also be one that has that of `a` in its lineage. */
TD_MUST_CHECK enum td_error node_l1_same_constants(const struct node_l1_at *at,
                                                   enum node_l1_proxied kind,
                                                   const struct td_addr *a, const struct td_addr *b,
                                                   bool *out);

/* What an ERC-1967 proxy stores as "implementation", "admin" or "beacon". */
TD_MUST_CHECK enum td_error node_l1_read_proxy_slot(const struct node_l1_at *at,
                                                    const struct td_addr *proxy, const char *name,
                                                    struct td_addr *out);
