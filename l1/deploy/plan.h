/* The contracts of a chain on L1, as the transactions that make them, one per nonce.
 *
 *     0 timelock  1 verifier hub  2 message hub  3 chain's code ─▶ 4 chain (proxy)  5 registry
 *     6, 7 two of the chain's libraries  8 council's code ─▶ 9 council (proxy)
 *     10 bridge's code ─▶ 11 bridge (proxy)  12 rewards  13 the L2 bridge's code  14 chain factory
 *     perhaps a test token; genesis files; the TEE factor; the scheduler; the other libraries
 *     checks of proofs and the verifying key's pages ─▶ verifier of proofs
 *     ─▶ the hubs know chain and verifier, the bridge knows the genesis ether, the timelock owns
 * all ─▶ perhaps the backing is paid in; the genesis file is published ─▶ and listed and the
 * genesis' validators are registered ─▶ sealed ─▶ the chain is started
 *
 * All from the genesis file on is the chain's own part.  A further chain has only that, after a
 * call of the factory: node_l1_plan_chain.
 *
 * 1. The account has sent nothing before.  So each contract's address is known before anything is
 *    sent, and a genesis file can name the chain's.
 * 2. The same input gives the same plan: whoever is interrupted makes it again and goes on.
 * 3. An arrow waits for a block, as does the second registration: L1 can estimate a step's gas only
 *    once what it builds on is there.  Everything else goes out at once.
 * 4. A page is no larger than the larger check, whose size nobody can choose: so pages pass on
 * every L1 that takes the contracts, whatever it charges for code, and the plan depends on no
 * price. */
#pragma once

#include "base/core/arena.h"
#include "base/core/versions.h"
#include "l1/calls/create2.h"
#include "l1/deploy/artifact.h"
#include "l1/deploy/genesis_file.h"
#include "l1/deploy/governance.h"
#include "l1/deploy/hub.h"
#include "settlement/client/tx.h"

#define NODE_L1_CHAIN_NONCE 4u
#define NODE_L1_REGISTRY_NONCE 5u
#define NODE_L1_PROXY_ADMIN_NONCE 1u /* a proxy creates its admin */
#define NODE_L1_PAGES_MAX 6u         /* settlement/contracts/Program.sol */
/* Twenty-five contracts and twelve calls beside pages and parts; a registration and a gift for
 * each validator, a gift for each candidate; deposits. */
#define NODE_L1_STEPS_MAX                                                                          \
    (37u + NODE_L1_PAGES_MAX + NODE_L1_PARTS_MAX + 3u * BFT_SIGNERS_MAX + NODE_L1_DEPOSITS_MAX)
#define NODE_L1_PLAN_TEXT_BYTES NODE_L1_ARTIFACT_TEXT_BYTES

/* Where what the account creates with this nonce will be. */
void node_l1_created(struct td_addr *out, const struct td_addr *account, uint64_t nonce);

/* Zero where a deployment has none. */
struct node_l1_addresses {
    struct td_addr timelock, verifier_hub, message_hub, verifier;
    struct td_addr chain, chain_code, libraries[NODE_L1_LIBRARIES];
    struct td_addr registry, previous_registry;
    struct td_addr council, council_code, genesis_files, bridge, bridge_code, rewards, test_token;
    struct td_addr l2_code, factory;
    struct td_addr scheduler, previous_scheduler, tee_factor;
    struct td_addr previous_council, previous_factory; /* what an upgrade has replaced */
    struct td_addr registry_code;                      /* what the factory clones */
};
/* Those that follow from the deploying account alone: all but the verifier. */
void node_l1_addresses_init(struct node_l1_addresses *out, const struct td_addr *account,
                            bool test_token);
/* Those that users need, as a JSON object without a line break, or a line for each. */
void node_l1_addresses_write(FILE *out, const struct node_l1_addresses *a, bool json);

/* A validator's key agrees to be `owner`'s. */
struct node_l1_registration {
    struct td_addr owner;
    struct td_sig sig; /* of the digest below */
};
void node_l1_registration_digest(struct td_hash *out, uint64_t l1_chain_id,
                                 const struct td_addr *registry, const struct td_addr *owner);
/* Whose key signed it; false when none did. */
bool node_l1_registration_signer(struct td_secp_signer *out, const struct td_secp *secp,
                                 const struct td_hash *digest,
                                 const struct node_l1_registration *r);

/* Accounts of those who may become validators later. */
struct node_l1_candidates {
    uint32_t count;
    struct td_addr accounts[BFT_SIGNERS_MAX];
};

/* Ether that a factory's chain gets from its creator at the start: `amount` for each account. */
#define NODE_L1_DEPOSITS_MAX 64u
struct node_l1_deposits {
    struct td_wei amount; /* below 2^128 */
    uint32_t count;
    uint32_t made; /* L1 has those of the first so many accounts */
    struct td_addr accounts[NODE_L1_DEPOSITS_MAX];
};

/* How far a factory's chain is on L1. */
enum node_l1_chain_stage { NODE_L1_ABSENT, NODE_L1_CREATED, NODE_L1_STARTED };

struct node_l1_plan_input {
    struct td_addr account;  /* that pays */
    struct td_addr governor; /* may schedule what the timelock does */
    const struct node_genesis *genesis;
    const struct node_l1_genesis_file *file; /* the same, for publishing */
    struct node_l1_choices choices;          /* as node_l1_choices_read accepts them */
    struct td_wei stake_unit;                /* wei that weigh 1 */
    struct td_wei gift;                      /* for each registration's owner, to pay for L1 with */
    const char *contracts;                   /* folder that forge filled: NAME.sol/NAME.json */
    struct td_bytes key;                     /* as prv_contract_encode has it */
    const struct plonk_key *wrap_key;        /* NULL: hash proofs alone */
    struct td_p2_digest list, blocks;        /* W and the program, as the hub pins them */
    /* [genesis->validator_count], in its set's order; NULL: no validator is registered, and the
     * chain is not started. */
    const struct node_l1_registration *registrations;
    struct node_l1_candidates candidates; /* they get the gift, too */
    struct node_l1_deposits deposits;
    bool factory_lacks_capacity; /* a further chain's factory has no `startWithCapacity` */
};

/* Whether the chain's registry is closed: its gatekeeper appoints and evicts the members. */
static inline bool node_l1_is_closed(const struct node_genesis *g)
{
    return g->profile == NODE_PROFILE_SINGLE && td_protocol_has_escape(g->version);
}

/* A closed registry needs an owner, by default the account that governs. */
static inline struct td_addr node_l1_gatekeeper(const struct node_l1_plan_input *in)
{
    return node_l1_is_closed(in->genesis) && td_addr_is_zero(&in->choices.gatekeeper)
               ? in->governor
               : in->choices.gatekeeper;
}

/* What a step does besides carrying its data: enough to price it before L1 can estimate it. */
struct node_l1_work {
    uint32_t gas;        /* of running */
    uint32_t slots;      /* of storage that it fills */
    uint32_t contracts;  /* that it creates, its own included */
    uint32_t code_bytes; /* of those */
};

struct node_l1_step {
    char name[32];
    struct l1_call call;
    bool waits;   /* for a block with the step before */
    bool creates; /* at `created` */
    struct td_addr created;
    struct node_l1_work work; /* all zero: it builds on no other step */
};

struct node_l1_plan {
    struct td_arena arena; /* holds the calls */
    struct node_l1_addresses at;
    bool by_factory; /* of a further chain, whose steps may have any nonces */
    uint32_t count;
    struct node_l1_step steps[NODE_L1_STEPS_MAX]; /* by nonce */
};

/* node_l1_plan_free after TD_OK.  TD_E_NOTFOUND: a contract is not in the folder; TD_E_MALFORMED:
 * or no contract; TD_E_RANGE: the key has too many pages; TD_E_NOMEM.  `text` says it. */
TD_MUST_CHECK enum td_error node_l1_plan_init(struct node_l1_plan *out,
                                              const struct node_l1_plan_input *in,
                                              char text[NODE_L1_PLAN_TEXT_BYTES]);

/* A chain in the factory of in->genesis, with the addresses of node_l1_factory_ask.  It leaves out
 * what lies before `stage`.  `in` needs no contracts and no keys.  Errors as above.
 */
TD_MUST_CHECK enum td_error node_l1_plan_chain(struct node_l1_plan *out,
                                               const struct node_l1_plan_input *in,
                                               const struct node_l1_addresses *at,
                                               enum node_l1_chain_stage stage,
                                               char text[NODE_L1_PLAN_TEXT_BYTES]);

/* Whether the CREATE2 deployer puts this creation code, with these arguments and salt 0, at
 * `address`. */
bool node_l1_deployer_creates(const struct node_l1_artifact *code, struct td_bytes arguments,
                              const struct td_addr *address);

/* The verifier of in->key, as an upgrade creates it: each contract by a call of
 * NODE_L1_CREATE2_DEPLOYER with salt 0.  Their addresses follow from their code, whoever sends
 * them, so L1 itself says which are done.  `in` has genesis, contracts and key.  Errors as above.
 */
TD_MUST_CHECK enum td_error node_l1_plan_verifier(struct node_l1_plan *out,
                                                  const struct node_l1_plan_input *in,
                                                  char text[NODE_L1_PLAN_TEXT_BYTES]);

/* A verifier of wraps in front of old->verifier, created in the same way.  `old` has the hubs, too.
 */
TD_MUST_CHECK enum td_error node_l1_plan_wrap(struct node_l1_plan *out,
                                              const struct node_l1_plan_input *in,
                                              const struct node_l1_addresses *old,
                                              char text[NODE_L1_PLAN_TEXT_BYTES]);

void node_l1_plan_free(struct node_l1_plan *p);

/* Calldata of the bridge, for a genesis that node_l1_choices_read accepts. */
void node_l1_put_declare(struct td_writer *w, const struct node_genesis *g,
                         const struct td_addr *rewards);
/* Calldata of the registry; `who` has signed `r`. */
void node_l1_put_register(struct td_writer *w, const struct node_l1_registration *r,
                          const struct td_secp_signer *who, const struct td_addr *weaker);
