/* The timelock's pending operations that name code which nobody can review.  Without the scheduler,
 * operations do not expire, so one that names an empty address can wait until everybody has
 * forgotten it, get code there, and run at once.  Errors as in l1/deploy/release.h. */
#pragma once

#include "l1/deploy/release.h"

#define NODE_L1_SUSPECT_BYTES 256u

/* An upgrade names the holders of roles when it is scheduled, and one may have renounced since.
 * *account is zero unless `data` grants it a role in a scheduler, `target`, that is not in office,
 * and it lacks that role now. */
TD_MUST_CHECK enum td_error node_l1_read_stale_grant(const struct node_l1_at *at,
                                                     const struct td_addr *chain,
                                                     const struct td_addr *target,
                                                     struct td_bytes data, struct td_addr *account);

/* One call of a pending operation of the timelock of `chain`.  `out` is empty unless
 * its target has no code, or it installs a Chain, a Bridge, a Council, a verifier, a factory, a
 * registry, a Rewards, a scheduler or a TEE factor that is no release's, or it is a stale grant, or
 * it should have expired.  Then it says so. */
TD_MUST_CHECK enum td_error
node_l1_review_call(const struct node_l1_at *at, const char *contracts, const struct td_addr *chain,
                    const struct abi_timelock_call_scheduled_event *call,
                    char out[NODE_L1_SUSPECT_BYTES]);

/* The same for all calls, until one is found.  TD_E_NOSPACE: `pages` of events do not reach back to
 * the deployment. */
TD_MUST_CHECK enum td_error node_l1_review_pending(const struct node_l1_at *at,
                                                   const char *contracts,
                                                   const struct td_addr *chain, uint32_t pages,
                                                   char out[NODE_L1_SUSPECT_BYTES]);

typedef enum td_error (*node_l1_call_visitor)(void *ctx,
                                              const struct abi_timelock_call_scheduled_event *call);

/* What a pending upgrade means for another operation. */
enum node_l1_conflict {
    NODE_L1_NO_CONFLICT,
    NODE_L1_CANCELLABLE, /* by anybody, after the upgrade */
    NODE_L1_HELD_BACK,   /* as below, but the upgrade still needs the council's approval */
    NODE_L1_EXCLUDED,    /* it calls council, TEE factor, scheduler or a frozen chain */
};

/* For an operation with these `targets` that is about to be scheduled.  *upgrade is the id of the
 * one that *out is about.  Where a conflict is possible, it reads all events. */
TD_MUST_CHECK enum td_error node_l1_review_against_upgrade(const struct node_l1_at *at,
                                                           const struct td_addr *chain,
                                                           const struct td_addr *targets,
                                                           size_t count, enum node_l1_conflict *out,
                                                           struct td_hash *upgrade);

struct node_l1_excluded {
    struct td_hash id;
    bool held_back; /* it still needs the council's approval, and so does every other such one */
};

/* The converse: out->id is zero unless `id` is a pending upgrade, and then the id of a pending
 * operation that it excludes, if there is one. */
TD_MUST_CHECK enum td_error node_l1_find_excluded(const struct node_l1_at *at,
                                                  const struct td_addr *chain,
                                                  const struct td_hash *id,
                                                  struct node_l1_excluded *out);

/* The calls of all pending operations of the chain's timelock, until `visit` returns an error,
 * which is returned.  `pages` as above; 0: all. */
TD_MUST_CHECK enum td_error node_l1_each_pending(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint32_t pages,
                                                 node_l1_call_visitor visit, void *ctx);
