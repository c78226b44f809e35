/* What a validator has earned in `Rewards`, in all and by day, and what `Refunds` pays for its
 * commits.  The contracts that have paid the chain before a switch count too.
 *
 * The contract rounds a member's share of all that its set has earned down.  So a day's earnings
 * are the difference of two such shares, and the days add up to the contract's sum to the wei. */
#pragma once

#include "l1/calls/calls.h"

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

/* Fills *out.  It asks once for each set that was ever sealed, a few dozen times for each day, and
 * for the events of those days.  TD_E_NOTFOUND: the chain has no such contract.  Other errors are
 * those of settlement/client/rpc.h, and TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_earnings_read(struct node_earnings *out,
                                               const struct node_earnings_query *query);
