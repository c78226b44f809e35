/* The verifier hub as C sees it (settlement/contracts/chain/VerifierHub.sol): whether an entry
 * takes this release's proofs, which versions the hub's chains have finalized, and the operations
 * of the timelock that owns it.  docs/operate/upgrade.md says how they follow one another.
 *
 * Errors of reading are those of l1/calls/calls.h. */
#pragma once

#include "chain/genesis/genesis.h"
#include "l1/calls/calls.h"
#include "l1/calls/l1.h"
#include "l1/calls/timelock.h"

/* What an entry pins. */
struct node_l1_keys {
    struct td_p2_digest whitelist, program;
    struct td_hash key_hash; /* Keccak-256 of the final verifying key, as its contract stores it */
};

/* What `entry`, as read at `at`, is to the holder of `own`; never NODE_L1_VERIFIER_UNKNOWN. */
TD_MUST_CHECK enum td_error node_l1_check_entry(const struct node_l1_at *at,
                                                const struct node_l1_program *entry,
                                                const struct node_l1_keys *own,
                                                enum node_l1_verifier *out);

/* ---- chains */

/* The version of the last batch that `chain` has finalized; 0: it has none.  Reads the chain's
 * events backwards to where that batch was committed. */
TD_MUST_CHECK enum td_error node_l1_read_final_version(const struct node_l1_at *at,
                                                       const struct td_addr *chain, uint64_t *out);

/* Call `on_event` for each chain that the message hub has enrolled, in no fixed order, until it
 * fails. *first_block: where the hub was created. */
TD_MUST_CHECK enum td_error
node_l1_each_chain(const struct node_l1_at *at, const struct td_addr *message_hub,
                   enum td_error (*on_event)(void *ctx, const struct td_addr *chain), void *ctx,
                   uint64_t *first_block);

/* A chain on the hub of `chain`, that one included, which as of `final` has not finalized a batch
 * of `version` or later; the zero address when there is none.  The hub keeps no list: its chains
 * are those that the message hub has enrolled up to `latest` and that name it, but for a
 * factory's.
 * With `final` NULL, one that has no council yet, and so takes version 1 alone. */
TD_MUST_CHECK enum td_error node_l1_find_chain_behind(const struct node_l1_at *latest,
                                                      const struct node_l1_at *final,
                                                      const struct td_addr *chain, uint64_t version,
                                                      struct td_addr *out);

/* ---- the timelock (OpenZeppelin's TimelockController) */

/* Of `add`: selector, version, verifier and two digests. */
#define NODE_L1_OPERATION_BYTES (4u + (2u + 2u * TD_P2_DIGEST) * L1_ABI_WORD)
/* Of `schedule`: selector, six arguments and a length around the padded call. */
#define NODE_L1_TIMELOCK_CALL_BYTES (NODE_L1_OPERATION_BYTES + 8u * L1_ABI_WORD)

/* A call by the timelock, without value, predecessor or salt: so everybody who makes the
 * same call finds the same operation. */
struct node_l1_operation {
    struct td_addr target;
    size_t len;
    uint8_t data[NODE_L1_OPERATION_BYTES];
};

void node_l1_operation_add(struct node_l1_operation *out, const struct td_addr *hub,
                           uint64_t version, const struct td_addr *verifier,
                           const struct td_p2_digest *whitelist,
                           const struct td_p2_digest *program);
void node_l1_operation_disable(struct node_l1_operation *out, const struct td_addr *hub,
                               uint64_t version);
void node_l1_operation_set_version(struct node_l1_operation *out, const struct td_addr *council,
                                   uint64_t version, uint64_t entry);
void node_l1_operation_set_capacity(struct node_l1_operation *out, const struct node_genesis *g,
                                    uint64_t capacity);

/* An operation's id: the hash of the arguments of the `execute` or `executeBatch` in `w`. */
struct td_hash node_l1_operation_id(const struct td_writer *w);

/* L1's time, in seconds, from which it may be executed; 0: it is not scheduled. */
TD_MUST_CHECK enum td_error node_l1_read_due(const struct node_l1_at *at,
                                             const struct td_addr *scheduler,
                                             const struct node_l1_operation *op, uint64_t *out);
TD_MUST_CHECK enum td_error node_l1_read_may_schedule(const struct node_l1_at *at,
                                                      const struct td_addr *scheduler,
                                                      const struct td_addr *account, bool *out);

/* Calldata for the timelock, NODE_L1_TIMELOCK_CALL_BYTES at most.  Anybody may execute. */
void node_l1_put_schedule(struct td_writer *w, const struct node_l1_operation *op,
                          uint64_t delay_s);
void node_l1_put_execute(struct td_writer *w, const struct node_l1_operation *op);
