/* A deployment's timelock, and the Scheduler in front of it (Scheduler.sol).  The scheduler has the
 * timelock's functions and ids, so calldata is the same for both.  Errors as in calls.h. */
#pragma once

#include "l1/calls/calls.h"

#define NODE_L1_EXECUTED 1u /* in place of an operation's time */
/* From an operation's time until it expires. */
#define NODE_L1_GRACE_S (UINT64_C(7) * 86400u)

struct node_l1_timelock {
    struct td_addr address;   /* makes the calls, and has the events */
    struct td_addr scheduler; /* takes operations; `address`, until an upgrade brings one */
};

TD_MUST_CHECK enum td_error node_l1_timelock_read(const struct node_l1_at *at,
                                                  const struct td_addr *chain,
                                                  struct node_l1_timelock *out);

static inline bool node_l1_has_scheduler(const struct node_l1_timelock *t)
{
    return !td_addr_eq(&t->address, &t->scheduler);
}

/* Returns whether one key controls an account with this code: it has none, or a delegation of
 * EIP-7702, which no contract's code can begin like (EIP-3541). */
static inline bool node_l1_is_plain_key(struct td_bytes code)
{
    return code.len == 0 || code.ptr[0] == 0xef;
}

/* Of "PROPOSER_ROLE" and the like. */
struct td_hash node_l1_role(const char *name);

/* L1's time, in seconds, from which an operation may be executed; 0: it is not scheduled, or has
 * expired. */
TD_MUST_CHECK enum td_error node_l1_read_timestamp(const struct node_l1_at *at,
                                                   const struct td_addr *scheduler,
                                                   const struct td_hash *id, uint64_t *out);

/* Whether a pending operation cannot run unless the council acts again.  An authorization counts
 * as an approval, since anybody can turn it into one. */
TD_MUST_CHECK enum td_error node_l1_is_held_back(const struct node_l1_at *at,
                                                 const struct node_l1_timelock *t,
                                                 const struct td_hash *id, bool *out);

struct node_l1_scheduled {
    struct td_hash id; /* as the scheduler has it */
    uint64_t due_s;    /* 0: it is not pending */
    bool checked;      /* its first call in the timelock is the scheduler's own, and it expires */
    /* Its id in the scheduler that the present one has replaced, which `cancelPrevious` takes; zero
     * if it is not that one's.  `id` is then the timelock's. */
    struct td_hash previous_id;
};

/* The operation that the timelock's events call `id`. */
TD_MUST_CHECK enum td_error node_l1_read_scheduled(const struct node_l1_at *at,
                                                   const struct node_l1_timelock *t,
                                                   const struct td_hash *id,
                                                   struct node_l1_scheduled *out);
/* The same for an event, which gets that id and the index that its proposer gave the call.  The
 * scheduler's own call counts as not pending. */
TD_MUST_CHECK enum td_error node_l1_unwrap_call(const struct node_l1_at *at,
                                                const struct node_l1_timelock *t,
                                                struct abi_timelock_call_scheduled_event *call,
                                                struct node_l1_scheduled *out);

/* Whether it is the event with which the timelock's constructor makes it its own admin. */
bool node_l1_is_first_grant(const struct l1_log *log);

#define NODE_L1_GRANTS_MAX 24u

struct node_l1_grants {
    uint32_t count;
    struct node_l1_grant {
        struct td_hash role;
        struct td_addr account;
    } items[NODE_L1_GRANTS_MAX]; /* ascending */
};

/* The proposers and cancellers of t->scheduler, from all its events.  TD_E_RANGE: there are too
 * many. TD_E_BUSY: the endpoints withhold events. */
TD_MUST_CHECK enum td_error node_l1_read_grants(const struct node_l1_at *at,
                                                const struct node_l1_timelock *t,
                                                struct node_l1_grants *out);
