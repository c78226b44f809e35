/* What a chain's registry says of a key, and who is to be sealed next
 * (settlement/contracts/chain/IRegistry.sol, or release 0.1's ValidatorRegistry).
 *
 *     register ─▶ active ─ seal ─▶ in a set ─ an epoch ends [P-8.1] ─▶ signs
 *
 * 1. All answers are of one block of L1, the newest when node_stakes_read was called.
 * 2. Errors are those of settlement/client/rpc.h; TD_E_MALFORMED: that is no registry's answer.
 *    After one, outputs mean nothing. */
#pragma once

#include "consensus/validators.h"
#include "settlement/client/range.h"
#include "settlement/client/rpc.h"

#define NODE_STAKE_NEVER UINT64_MAX

struct node_stakes {
    struct l1_rpc *rpc; /* borrowed */
    struct l1_head at;
    struct td_addr chain, registry;
    struct td_wei unit;                   /* that weigh 1 */
    uint64_t unbond_s;                    /* from unstake to withdraw */
    uint64_t epochs, sets;                /* opened on L1; sealed: both at least 1 */
    uint64_t active_count, active_weight; /* of the set to come */
    uint64_t sealed_weight;               /* of the newest one */
};

/* The contract's numbers. */
enum node_stake_state {
    NODE_STAKE_UNKNOWN,
    NODE_STAKE_ACTIVE,
    NODE_STAKE_LEAVING,
    NODE_STAKE_GONE,
    NODE_STAKE_SLASHED,
};

struct node_stake {
    enum node_stake_state state;
    struct td_addr owner;
    struct td_wei amount;
    uint64_t weight;
    uint64_t left_s, left_set; /* after unstake: when that was; the first set without it */
    /* The first set with it, and the first epoch that L1 has opened with such a set; or
     * NODE_STAKE_NEVER, also for a slashed key that is in the newest set no more. */
    uint64_t first_set, first_epoch;
    bool signs; /* in L1's newest epoch */
    /* After an upgrade, stake may lie in the previous registry.  `amount` includes it if the key
     * was carried over; a key that only that registry knows, and that has left it, is described by
     * it. */
    bool carried;
    struct node_stake_part {
        struct td_addr registry; /* zero: there is no previous one */
        enum node_stake_state state;
        struct td_wei amount;
    } present, previous;
};

/* What is on its way out of a stake, in wei. */
struct node_unbonding {
    bool has_reductions;         /* false: a registry up to release 0.5, and the rest is zero */
    struct td_wei waiting, paid; /* of reductions; `paid` ever */
    uint64_t count, since_s;     /* of those that wait; when the first was made */
    struct td_wei penalty;       /* what a slashed key loses at its withdrawal, as far as known */
};

/* Weight that may join (docs/operate/join.md). */
struct node_allowance {
    uint64_t available, capacity; /* now; when it is full */
    uint64_t refill_s;            /* from empty to full */
};

struct node_members {
    uint32_t count;
    struct td_addr list[BFT_SIGNERS_MAX]; /* ascending */
};

/* TD_E_NOTFOUND: the chain is not on L1, or not started. */
TD_MUST_CHECK enum td_error node_stakes_read(struct node_stakes *out, struct l1_rpc *rpc,
                                             const struct td_addr *chain);

/* Questions: logarithmic in sets and epochs. */
TD_MUST_CHECK enum td_error node_stakes_get(const struct node_stakes *s, struct node_stake *out,
                                            const struct td_addr *validator);

/* The same for any registry, without sets and epochs. */
TD_MUST_CHECK enum td_error node_stakes_get_in(const struct node_stakes *s, struct node_stake *out,
                                               const struct td_addr *registry,
                                               const struct td_addr *validator);

/* Of the key in any registry. */
TD_MUST_CHECK enum td_error node_stakes_unbonding(const struct node_stakes *s,
                                                  struct node_unbonding *out,
                                                  const struct td_addr *registry,
                                                  const struct td_addr *validator);

/* TD_E_NOTFOUND: the registry is release 0.1's, which has none. */
TD_MUST_CHECK enum td_error node_stakes_allowance(const struct node_stakes *s,
                                                  struct node_allowance *out);
/* For people, in two lines: what may join now, and when more. */
#define NODE_ALLOWANCE_TEXT_BYTES 360u
void node_allowance_print(char out[NODE_ALLOWANCE_TEXT_BYTES], const struct node_allowance *a,
                          const struct td_wei *unit);

/* The active validators, as `seal` wants them; *changed: they or their weights are not the newest
 * set's, or a reduction waits for a set that can be sealed now.  The registry keeps no list:
 * newcomers are found in its events, from the newest block back until none is missing. */
TD_MUST_CHECK enum td_error node_stakes_active(const struct node_stakes *s,
                                               struct node_members *out, bool *changed);

/* How far the search for newcomers has come; zero it to begin.  It makes passes from the head back,
 * each deeper than the last, so that an event which a lagging endpoint left out is found by the
 * next.
 */
struct node_stakes_search {
    struct node_members found; /* by earlier calls; active then */
    uint64_t depth, end, stop; /* of this pass; the blocks stop .. end - 1 are still to be read */
    struct l1_range range;
};
/* As node_stakes_active, with at most `requests` for events.  TD_E_NOSPACE: they did not suffice.
 * After any error the next call with *search goes on. */
TD_MUST_CHECK enum td_error node_stakes_search(const struct node_stakes *s,
                                               struct node_stakes_search *search, uint32_t requests,
                                               struct node_members *out, bool *changed);
