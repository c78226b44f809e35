/* Between the parts of cli/verify/verify.h: verify.c reads L1 and runs the checks of its state,
 * verify_code.c those of code and verifiers, verify_history.c and verify_origins.c those that need
 * past blocks.
 *
 * The first error of L1 stays in v->err.  All answers are zero from then on, and nothing more is
 * reported.  A call that reverts answers zero too, which the comparison then reports. */
#pragma once

#include "base/core/hex.h"
#include "cli/verify/verify.h"
#include "l1/calls/timelock.h"
#include "l1/deploy/release.h"

#define VERIFY_ENTRIES_MAX 64u
#define VERIFY_REWARDS_MAX (2u * NODE_L1_LINEAGE_MAX)

struct verifying {
    const struct node_l1_verify *c;
    struct node_l1_at at;
    enum td_error err;
    struct node_l1_addresses is;
    enum node_l1_release release; /* of the chain's code */
    bool upgraded;                /* the chain has a bridge and a council */
    struct node_l1_lineage councils, factories;
    /* is.rewards first, then those of the factories, and with history the chain's earlier ones. */
    uint32_t rewards_count;
    struct td_addr rewards[VERIFY_REWARDS_MAX];
    bool by_factory; /* `beacon` created the chain */
    struct td_addr beacon;
    struct td_addr first_registry; /* is.registry, or the oldest one that it succeeds */
    struct node_l1_timelock timelock;
    bool unchecked; /* a pending operation bypasses the scheduler */
    bool validium;
    uint32_t failures;
    struct node_l1_delays delays;
    const char *check; /* under way, with */
    uint32_t findings;
    /* The hub's entries that the table or an event names, and their verifiers if they are usable.
     */
    uint32_t entry_count;
    uint64_t entries[VERIFY_ENTRIES_MAX];
    struct td_addr verifiers[VERIFY_ENTRIES_MAX];
    struct td_addr hash_verifiers[VERIFY_ENTRIES_MAX]; /* the same, or what stands behind them */
    /* History: the blocks that created the timelock and first added a verifier. */
    bool has_history;
    uint64_t first_block, verifier_block;
    uint8_t code[NODE_L1_CODE_BYTES_MAX];
    char names[4][TD_ADDR_TEXT_BYTES];
    uint32_t name_count;
};

/* ---- reporting */

void verify_begin(struct verifying *v, const char *check);
__attribute__((format(printf, 3, 4))) void
verify_report(struct verifying *v, enum node_l1_verdict is, const char *format, ...);
/* Reported only if the check had no finding. */
__attribute__((format(printf, 2, 3))) void verify_pass(struct verifying *v, const char *format,
                                                       ...);
/* A failure, unless `is` is `wanted`. */
void verify_expect_address(struct verifying *v, const char *what, struct td_addr is,
                           const char *whose, const struct td_addr *wanted);
/* For one message: it lasts for four calls. */
const char *verify_name(struct verifying *v, const struct td_addr *address);

/* ---- reading */

/* A number that is too large for its type reads as the largest. */
void verify_view(struct verifying *v, const struct td_addr *to, struct l1_view view);
uint64_t verify_number(struct verifying *v, const struct td_addr *to,
                       struct l1_view (*getter)(uint64_t *out));
struct td_addr verify_address(struct verifying *v, const struct td_addr *to,
                              struct l1_view (*getter)(struct td_addr *out));
/* A view of v->code. */
struct td_bytes verify_code_at(struct verifying *v, const struct td_addr *contract);
struct td_hash verify_slot(struct verifying *v, const struct td_addr *contract,
                           struct td_hash slot);
void verify_lineage(struct verifying *v, const struct td_addr *newest, struct node_l1_lineage *out);
/* What an ERC-1967 proxy stores as "implementation", "admin" or "beacon". */
struct td_addr verify_proxy_slot(struct verifying *v, const struct td_addr *proxy,
                                 const char *name);

/* ---- verify_code.c */

/* Which release has the code that is NAME in NAME.sol today. */
struct node_l1_code verify_identify(struct verifying *v, const struct td_addr *contract,
                                    const char *name);
/* Whether any has. */
bool verify_is(struct verifying *v, const struct td_addr *contract, const char *name);
/* The failure for a contract that has no release's code. */
void verify_report_unknown(struct verifying *v, const struct td_addr *contract, const char *name);
/* Whether `getter` names what `parent` has created with that nonce, and that is a NAME. */
bool verify_has_child(struct verifying *v, const struct td_addr *parent, uint64_t nonce,
                      struct l1_view (*getter)(struct td_addr *out), const char *name);
/* Whether it is a TransparentUpgradeableProxy that obeys the ProxyAdmin which it has created. */
bool verify_is_proxy(struct verifying *v, const struct td_addr *proxy);
struct node_l1_code verify_release(struct verifying *v, enum node_l1_proxied kind,
                                   const struct td_addr *implementation);
/* Of a registry for a chain with a bridge, and of the contracts that it has created. */
enum node_l1_release verify_registry_release(struct verifying *v, const struct td_addr *code);
void verify_note_entry(struct verifying *v, uint64_t entry);
void verify_check_code(struct verifying *v);
void verify_check_verifiers(struct verifying *v);
/* `listed`: some version names the entry. */
void verify_check_wrap(struct verifying *v, uint64_t entry, const struct node_l1_code *code,
                       bool listed);
/* The same if this scheduled call adds such an entry. */
void verify_check_pending_wrap(struct verifying *v, struct td_bytes call);

/* ---- verify_factory.c.  Each adds to the check under way, if the deployment has a factory. */

void verify_read_factory(struct verifying *v);
void verify_factory_code(struct verifying *v);
void verify_factory_owners(struct verifying *v);
void verify_factory_delays(struct verifying *v);

/* ---- verify_rewards.c.  Each adds to the check under way. */

/* Whether it is new in v->rewards. */
bool verify_note_rewards(struct verifying *v, const struct td_addr *rewards);
/* With the contracts that it has created. */
void verify_rewards_code(struct verifying *v, const struct td_addr *rewards);
void verify_rewards_peers(struct verifying *v, const struct td_addr *rewards);

/* ---- verify_tee.c */

void verify_check_data(struct verifying *v);
void verify_check_tee(struct verifying *v);

/* ---- verify_stage.c */

/* The exit window, and how many exits it passes. */
void verify_check_exit(struct verifying *v);
/* After all other checks. */
void verify_check_stage(struct verifying *v);

/* ---- verify_history.c */

/* Sets v->has_history and the blocks, and notes the hub's entries.  If L1 does not serve that much
 * history, it says so once, and the other two check only what they can without. */
void verify_find_history(struct verifying *v);
void verify_check_roles(struct verifying *v);
void verify_check_history(struct verifying *v);
/* False if `err`, from reading the past, ends the checks that need it. */
bool verify_has_past(struct verifying *v, enum td_error err);
/* Check all code that a proxy or beacon has had, unless it serves only other chains.  Returns the
 * first; zero if it is neither. */
struct td_addr verify_implementations(struct verifying *v, const struct td_addr *proxy,
                                      enum node_l1_proxied kind, bool serves_chain);

/* ---- verify_origins.c */

/* Adds to the check of history: which code the proxies had, and who created what has storage. */
void verify_check_origins(struct verifying *v);
