/* What settling a chain costs in a day, and what its fees bring (docs/operate/costs.md).  Days of
 * steady load are played through chain/batch/due.h, with the nodes' default options.
 *
 * A load is in ether transfers a second.  Figures are estimates, and so are floating point. */
#pragma once

#include <stdio.h>

#include "chain/genesis/genesis.h"

/* Native units of an ether transfer in the newest protocol version. */
#define NODE_TRANSFER_UNITS 14254u

#define NODE_LOAD_RULE "transfers a second, such as 2.5, or 20000/day; from 1/day to 1000000"

/* False unless the text follows NODE_LOAD_RULE, and then *out stays. */
bool node_load_parse(double *out, const char *text);
/* Returns the load above which the chain's base fee rises. */
double node_load_target(const struct node_genesis *g);

struct node_l1_terms {
    uint64_t gas_wei, blob_gas_wei;
    /* What forks of L1 reprice, in gas: a new slot of storage, and the least for a byte of
     * calldata.  Osaka's prices hold where they are higher. */
    uint64_t slot_gas, calldata_byte_gas;
    bool pairing, is_validium;
};

/* For a day. */
struct node_l1_bill {
    double batches, proofs;
    double gas, cost_wei; /* the cost includes blobs */
    double fees_wei;      /* base fees at their least, which provers and validators share */
    double urgent_wei;    /* the most that withdrawals and forced transactions add to the cost */
};

/* A draft without validators is billed for four, or for one sequencer. */
struct node_l1_bill node_l1_bill(const struct node_genesis *g, const struct node_l1_terms *terms,
                                 double load);
/* Returns the gas of an idle day with only the proofs that deadlines demand, as under a budget. */
double node_l1_bill_least_gas(const struct node_genesis *g, const struct node_l1_terms *terms);
/* Returns the load from which fees cover the cost, or 0 if they do not at node_load_target. */
double node_l1_break_even(const struct node_genesis *g, const struct node_l1_terms *terms);

/* Prints an idle day, a day of this load, which is not 0, and what follows from them. */
void node_l1_bill_print(FILE *out, const struct node_genesis *g, const struct node_l1_terms *terms,
                        double load);
