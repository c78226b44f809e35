/* The one timelock operation that takes a deployment to this release's contracts.  Its calls come
 * from the table in cli/deploy/legacy/table.c, and it ends with what was chosen: the kind of proof,
 * stage 2, and the rewards and capacity of one chain.
 *
 * It has no value, predecessor or salt, so the same choices give everybody the same operation.
 * Source: scheduleBatch of OpenZeppelin's TimelockController.  Errors of reading are those of
 * l1/calls/calls.h. */
#pragma once

#include "l1/deploy/hub.h"
#include "l1/deploy/legacy/outdated.h"
#include "l1/deploy/plan.h"

/* Beside proxies and grants: at most five calls for the guest, five for council, TEE factor and
 * factory, four for the scheduler, two for a migration, and nine for the choices. */
#define NODE_L1_MIGRATION_CALLS (NODE_L1_OUTDATED_MAX + 2u * NODE_L1_GRANTS_MAX + 25u)
/* Of scheduleBatch: nine words, and for each call a target, a value, an offset, a length and
 * padding. */
#define NODE_L1_MIGRATION_BYTES                                                                    \
    (4u + 9u * L1_ABI_WORD + NODE_L1_MIGRATION_CALLS * (5u * L1_ABI_WORD + NODE_L1_OPERATION_BYTES))

struct node_l1_migration {
    uint32_t count;
    struct node_l1_operation calls[NODE_L1_MIGRATION_CALLS];
};

/* Append a call, for the caller to fill. */
struct node_l1_operation *node_l1_migration_add(struct node_l1_migration *m);
/* Append a call of `target`, whose data is what the caller writes to *w until it ends the call. */
void node_l1_migration_begin(struct td_writer *w, struct node_l1_migration *m,
                             const struct td_addr *target);
void node_l1_migration_end(const struct td_writer *w, struct node_l1_migration *m);

/* Put `code` behind a TransparentUpgradeableProxy, which then runs `call` unless that is empty. */
void node_l1_migration_add_code(struct node_l1_migration *m, const struct td_addr *proxy,
                                const struct td_addr *code, struct td_bytes call);
/* Replace a council's members. */
void node_l1_migration_add_members(struct node_l1_migration *m, const struct td_addr *council,
                                   const struct node_l1_council *members);
/* Give `scheduler` the place of from->scheduler, and the holders of that one's roles the same. */
void node_l1_migration_add_roles(struct node_l1_migration *m, const struct node_l1_timelock *from,
                                 const struct td_addr *scheduler,
                                 const struct node_l1_grants *grants);
/* Set the timelock's delay, and make the council strict. */
void node_l1_migration_add_stage2(struct node_l1_migration *m, const struct td_addr *timelock,
                                  const struct td_addr *council, uint32_t delay_s);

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
