/* What a deployment would cost, found without sending or storing anything.
 *
 * L1 estimates the steps that build on no other.  The rest cannot be estimated before their
 * contracts exist: they are priced from struct node_l1_work, at what L1 estimates for a contract, a
 * byte of code and a storage slot. */
#pragma once

#include "cli/deploy/deploy.h"

/* Print owners, addresses, gas and cost of `plan`, made from `in`, to d->out, and the bill of a day
 * that is idle or has this `load`; as one JSON object with --json.  An exit code, whose reason is
 * on d->err: NODE_EXIT_CHECK_FAILED, after printing, when a step is too large for this L1 or the
 * account has sent something else. */
int node_l1_quote(const struct node_l1_deployment *d, const struct node_l1_plan_input *in,
                  const struct node_l1_plan *plan, double load);

/* Whether `account` can pay for the steps that are not `done`, and for `further` work, at the
 * present price.  If not, it names the sum on d->err and waits for it; NODE_EXIT_CHECK_FAILED after
 * `patience_s`.  Only a warning if L1 does not say. */
int node_l1_check_funds(const struct node_l1_deployment *d, const struct td_addr *account,
                        const struct node_l1_plan *plan, const bool done[NODE_L1_STEPS_MAX],
                        struct node_l1_work further, uint64_t patience_s);
