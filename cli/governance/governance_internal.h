/* What the commands of governance.h share.  Failures are reported as in cli/session/session.h. */
#pragma once

#include "cli/governance/governance.h"
#include "cli/session/session.h"
#include "l1/deploy/governance.h"
#include "l1/format/when.h"

static inline const struct node_gov_options *gov_options(const struct l1_session *s)
{
    return (const struct node_gov_options *)s->o; /* `session` is the first member */
}

bool gov_council_status(struct l1_session *s);
bool gov_council_new(struct l1_session *s);
bool gov_council_sign(struct l1_session *s);
bool gov_council_collect(struct l1_session *s);
bool gov_council_send(struct l1_session *s);
bool gov_list(struct l1_session *s);
bool gov_tee(struct l1_session *s);
bool gov_schedule(struct l1_session *s);
bool gov_gatekeeper(struct l1_session *s);
bool gov_repair(struct l1_session *s);
bool gov_new_registry(struct l1_session *s);
bool gov_execute(struct l1_session *s);
bool gov_cancel(struct l1_session *s);
bool gov_rewards_show(struct l1_session *s);
bool gov_rewards_claim(struct l1_session *s);
bool gov_rewards_fund(struct l1_session *s);

/* ---- contracts.c: questions to L1's newest block */

bool gov_head(struct l1_session *s, struct node_l1_at *out);
bool gov_timelock(struct l1_session *s, struct node_l1_timelock *out);
bool gov_l1_chain_id(struct l1_session *s, uint64_t *out);
static inline bool gov_call(struct l1_session *s, const struct td_addr *to, struct l1_view view)
{
    return session_call(s, s->l1, to, view);
}
/* Fails, with L1's reason, unless `err` is TD_OK. */
bool gov_answered(struct l1_session *s, enum td_error err);
/* Reads a chain's committed batch of that number from L1's events. */
bool gov_committed_batch(struct l1_session *s, struct abi_batch *out,
                         const struct td_addr *contract, uint64_t number);
/* For revertTo: the last of the `count` batches that stay.  Fails unless there are proven batches
 * behind it and none of them is final. */
bool gov_last_kept(struct l1_session *s, struct abi_batch *out, const struct td_addr *contract,
                   uint64_t count);
/* A decimal argument from 0 to INT64_MAX; `name` is for the complaint. */
bool gov_number_argument(struct l1_session *s, const char *name, const char *text, uint64_t *out);

/* ---- proposal.c: an action of the council and its signatures
 *
 * The file is EIP-712 typed data, as wallets take it, with one more member: "signatures", an array
 * of 64-byte signatures (ERC-2098) in hex, or of "MEMBER:SIGNATURE" for a contract (ERC-1271). */

/* Council.Kind. */
enum gov_action {
    GOV_FREEZE_SHORT,
    GOV_FREEZE_LONG,
    GOV_UNFREEZE,
    GOV_RENEW,
    GOV_FAULT_FREEZE,
    GOV_REVERT_TO,
    GOV_TEE_REVOKE,
    GOV_TEE_OFF,
    GOV_APPROVE,
    GOV_AUTHORIZE,
    GOV_LIFT,
    GOV_ACTIONS,
};

static inline bool gov_action_has_chain(enum gov_action a)
{
    return a == GOV_FAULT_FREEZE || a == GOV_REVERT_TO || a == GOV_TEE_OFF || a == GOV_LIFT;
}

static inline bool gov_action_has_count(enum gov_action a)
{
    return a == GOV_REVERT_TO || a == GOV_TEE_REVOKE;
}

static inline bool gov_action_has_operation(enum gov_action a)
{
    return a == GOV_APPROVE || a == GOV_AUTHORIZE;
}

/* Twenty owners of a multisig.  Twelve of these fit the session's calldata. */
#define GOV_SIGNATURE_BYTES_MAX 1300u

struct gov_signature {
    struct td_addr signer; /* recovered, unless it is a contract */
    bool by_contract;
    size_t len;
    uint8_t bytes[GOV_SIGNATURE_BYTES_MAX];
};

struct gov_proposal {
    uint64_t l1_chain_id;
    struct td_addr council;
    enum gov_action action;
    struct td_addr chain; /* zero unless the action concerns one chain */
    uint64_t count;       /* the batches that stay, or the admission that ends */
    struct td_hash operation;
    uint64_t nonce, expiry_s;
    uint32_t signed_count;
    struct gov_signature signatures[NODE_L1_COUNCIL_MEMBERS]; /* of distinct signers */
};

/* Computed here, so that an endpoint cannot choose what a member signs. */
void gov_proposal_digest(struct td_hash *out, const struct gov_proposal *p);
bool gov_proposal_read(struct l1_session *s, struct gov_proposal *out, const char *path);
bool gov_proposal_write(struct l1_session *s, const struct gov_proposal *p, const char *path);
/* It replaces an earlier one of its signer.  `source` is for the complaint. */
bool gov_proposal_add(struct l1_session *s, struct gov_proposal *p, struct gov_signature signature,
                      const char *source);
/* One as the file has it, or 65 bytes as wallets print them.  NULL, or what is wrong with it. */
const char *gov_signature_parse(struct gov_signature *out, const char *text);
/* Sign with the session's key. */
bool gov_proposal_sign(struct l1_session *s, struct gov_proposal *p);

/* ---- effects.c */

/* Fails, with the reason, if the council would refuse the action for what it does, or if it
 * conflicts with a pending upgrade.  Warns of a pending operation that it endangers. */
bool gov_check_action(struct l1_session *s, const struct gov_proposal *p);
/* Fails if a pending upgrade excludes an operation that calls `targets`, and warns if it endangers
 * one. */
bool gov_check_targets(struct l1_session *s, const struct node_l1_at *at,
                       const struct td_addr *targets, size_t count);

/* ---- tee.c */

/* The deployment's TeeFactor, and whether it is on for the chain. */
bool gov_tee_factor(struct l1_session *s, struct td_addr *factor, bool *required);
/* Calldata of a platform's or a measurement's admission, from cli->words[1]. */
bool gov_put_tee_platform(struct l1_session *s, struct td_writer *w);
bool gov_put_tee_measurement(struct l1_session *s, struct td_writer *w);

/* ---- registry.c */

struct gov_seats {
    size_t count;
    struct abi_seat items[BFT_SIGNERS_MAX]; /* ascending */
};

/* "ADDRESS:WEIGHT,…", for the chain's registry. */
bool gov_read_seats(struct l1_session *s, struct gov_seats *out, const char *text);
/* *id becomes that of a pending replacement of the registry, if there is one. */
bool gov_find_replacement(struct l1_session *s, struct td_hash *id);
/* Fails unless it can succeed the chain's registry; shows its seats. */
bool gov_show_successor(struct l1_session *s, const struct td_addr *registry);

/* ---- schedule.c */

#define GOV_CALLS_MAX 48u

/* As the timelock's calldata, it must fit that of struct l1_session. */
struct gov_operation {
    size_t count;
    struct td_addr targets[GOV_CALLS_MAX];
    struct td_wei values[GOV_CALLS_MAX];
    struct td_bytes payloads[GOV_CALLS_MAX];
    struct td_hash predecessor; /* an operation that must be done first, or zero */
};

/* The id under which it is pending, or would be scheduled. */
bool gov_operation_id(struct l1_session *s, const struct gov_operation *op, struct td_hash *out);
/* Show it, and schedule or print it. */
bool gov_schedule_operation(struct l1_session *s, const struct gov_operation *op);

/* ---- operations.c */

/* As node_l1_read_timestamp. */
bool gov_operation_time(struct l1_session *s, const struct td_addr *scheduler,
                        const struct td_hash *id, uint64_t *out);
/* Fails unless the operation is pending. */
bool gov_show_pending(struct l1_session *s, const struct td_hash *id);
/* For people: the target, and in words what the call does. */
bool gov_show_call(struct l1_session *s, const struct l1_call *call);
/* Print calldata for another wallet, in place of sending it. */
bool gov_print_call(struct l1_session *s, const struct l1_call *call);

/* Fails if the call would leave a listed protocol version from 2 on without a usable verifier.
 * If only a pending operation prevents that, *after, zero before, becomes its id. */
bool gov_keeps_versions(struct l1_session *s, const struct l1_call *call, struct td_hash *after);
