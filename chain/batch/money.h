/* What `tandem settle` has read of a validator's pay and refunds, for the pages. */
#pragma once

#include "base/core/types.h"

/* Amounts are in wei. */
struct node_money {
    bool has_earned, has_refunds;    /* they have been read; the latter: and the chain has any */
    struct td_wei earned;            /* by the validator, ever */
    struct td_wei uncovered, credit; /* commits' costs that wait for fees; what can be claimed */
    char not_refunded[160];          /* why not, and what mends it; empty: nothing is amiss */
};
