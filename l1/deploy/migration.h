/* The one timelock operation that takes a deployment to this release's contracts.  From 0.1:
 *
 *     add the verifier ─▶ fill the version table ─▶ set the council ─▶ declare the genesis ether
 *     ─▶ give the message hub to the factory
 *     ─▶ upgrade the proxy, which moves its ether to the bridge and switches to Registry2
 *
 * From 0.2, it lists version 3, and replaces council, TEE factor and factory, and the code behind
 * the bridge and all chains.  Either gives the timelock's roles to the scheduler, and ends with
 * what was chosen: stage 2, and the capacity of one chain.
 *
 * It has no value, predecessor or salt, so the same choices give everybody the same operation.
 * Source: scheduleBatch of OpenZeppelin's TimelockController.  Errors of reading are those of
 * l1/calls/calls.h. */
#pragma once

#include "l1/deploy/hub.h"
#include "l1/deploy/outdated.h"
#include "l1/deploy/plan.h"

/* Two for the guest, four for council and factory, two for the scheduler, three for the choices. */
#define NODE_L1_MIGRATION_CALLS (NODE_L1_OUTDATED_MAX + 2u * NODE_L1_GRANTS_MAX + 20u)
/* Of scheduleBatch: nine words, and for each call a target, a value, an offset, a length and
 * padding. */
#define NODE_L1_MIGRATION_BYTES                                                                    \
    (4u + 9u * L1_ABI_WORD + NODE_L1_MIGRATION_CALLS * (5u * L1_ABI_WORD + NODE_L1_OPERATION_BYTES))

struct node_l1_migration {
    uint32_t count;
    struct node_l1_operation calls[NODE_L1_MIGRATION_CALLS];
};

/* With the contracts of node_l1_plan_upgrade at `to`.  The verifier goes into the hub's first free
 * entry from 2 on, unless one before it is that verifier already. */
TD_MUST_CHECK enum td_error node_l1_migration_init(struct node_l1_migration *out,
                                                   const struct node_l1_at *at,
                                                   const struct node_l1_addresses *to,
                                                   const struct node_l1_plan_input *in);

/* Two calls that list `keys` for the newest version in the deployment of `chain`, in a new entry.
 * `verifier` has their verifying key. */
TD_MUST_CHECK enum td_error node_l1_migration_init_listing(struct node_l1_migration *out,
                                                           const struct node_l1_at *at,
                                                           const struct td_addr *chain,
                                                           const struct td_addr *verifier,
                                                           const struct node_l1_keys *keys);

/* The following append.  With the contracts of node_l1_plan_replacement at `to`: */
TD_MUST_CHECK enum td_error
node_l1_migration_add_replacement(struct node_l1_migration *m, const struct node_l1_at *at,
                                  const struct node_l1_outdated *outdated,
                                  const struct node_l1_addresses *to);
/* The scheduler gets the timelock's roles, and their holders the scheduler's. */
void node_l1_migration_add_roles(struct node_l1_migration *m, const struct node_l1_timelock *to,
                                 const struct node_l1_grants *grants);
void node_l1_migration_add_stage2(struct node_l1_migration *m, const struct td_addr *timelock,
                                  const struct td_addr *council, uint32_t delay_s);
void node_l1_migration_add_capacity(struct node_l1_migration *m,
                                    const struct node_l1_plan_input *in);

/* L1's time, in seconds, from which it may be executed; 0: it is not scheduled. */
TD_MUST_CHECK enum td_error node_l1_migration_due(const struct node_l1_migration *m,
                                                  const struct node_l1_at *at,
                                                  const struct td_addr *scheduler, uint64_t *out);

/* Look for a scheduled operation with other choices that installs the same code, in the timelock's
 * events from block `since` on.  If there is one, *m becomes it and *due_s is its time; else both
 * stay. */
TD_MUST_CHECK enum td_error node_l1_migration_find(struct node_l1_migration *m, uint64_t *due_s,
                                                   const struct node_l1_at *at,
                                                   const struct node_l1_addresses *to,
                                                   const struct node_l1_timelock *timelock,
                                                   uint64_t since);

/* Calldata for the timelock.  Anybody may execute. */
void node_l1_migration_put_schedule(struct td_writer *w, const struct node_l1_migration *m,
                                    uint64_t delay_s);
void node_l1_migration_put_execute(struct td_writer *w, const struct node_l1_migration *m);
