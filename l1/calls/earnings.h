/* What a validator has earned in `Rewards`, in all and by day, and what `Refunds` pays for its
 * commits.  The contracts that have paid the chain before a switch count too.
 *
 * The contract rounds a member's share of all that its set has earned down.  So a day's earnings
 * are the difference of two such shares, and the days add up to the contract's sum to the wei. */
#pragma once

#include "l1/calls/payers.h"

#define NODE_EARNINGS_DAYS_DEFAULT 7u
#define NODE_EARNINGS_DAYS_MAX 366u

struct node_earnings_query {
    struct node_l1_at at;
    struct td_addr chain, registry;
    uint64_t chain_id;
    struct td_addr validator;
    struct td_addr prover; /* whose pay for proofs counts too; zero: nobody's */
    uint64_t today;        /* since 1970, and not before the day of `at` */
    uint32_t day_count;    /* up to today; at most NODE_EARNINGS_DAYS_MAX */
};

/* Amounts are in wei. */
struct node_earnings {
    struct td_wei total, uncollected; /* of the validator, ever; what `collect` would still move */
    /* The account whose commits are refunded; zero: none is named, or the chain has no refunds. */
    struct td_addr committer;
    struct td_wei uncovered, credit; /* its costs that wait for fees; what it can claim */
    uint32_t known_days;             /* for the rest, the endpoint has pruned its events */
    struct node_earnings_day {
        struct td_wei validating, proving;
        struct td_wei refunded;     /* paid to `committer` */
    } days[NODE_EARNINGS_DAYS_MAX]; /* today first */
};

/* Fills *out.  It asks each contract once for each set that was ever sealed, a few dozen times for
 * each day, and for the events of those days.  TD_E_NOTFOUND: the chain has no such contract. Other
 * errors are those of settlement/client/rpc.h, and TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_earnings_read(struct node_earnings *out,
                                               const struct node_earnings_query *query);

/* node_earnings.total for a daemon, which reads each set only until a later one has been paid.
 * Zero it to begin, and when the payers have changed. */
struct node_earnings_tally {
    bool is_complete;    /* it has caught up, and then: */
    struct td_wei total; /* wei */
    uint32_t ended;      /* so many of the oldest payers are in `before` */
    uint64_t set;        /* and the next one's sets below this */
    uint64_t paid_set;   /* the newest that any of them has paid */
    struct td_wei before;
};

/* Reads on, through at most `sets` sets; the query's days and prover do not count.  After an error
 * the next call goes on. */
TD_MUST_CHECK enum td_error node_earnings_count(struct node_earnings_tally *tally,
                                                const struct node_earnings_query *query,
                                                const struct node_payers *payers, uint32_t sets);

/* Reads what `collect` would move for the query's validator in one set, and its index there. */
TD_MUST_CHECK enum td_error node_earnings_uncollected(struct td_wei *amount, uint16_t *member,
                                                      const struct node_earnings_query *query,
                                                      const struct td_addr *rewards, uint64_t set);
