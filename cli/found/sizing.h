/* `tandem genesis new`: what follows from the expected load, and from how soon a transaction is to
 * be proven (docs/operate/costs.md). */
#pragma once

#include "cli/found/draft.h"

struct node_sizing {
    double load;            /* ether transfers a second; 0: not named */
    bool is_capacity_named; /* or not needed */
};

/* Sets the batches, the capacity and the target of `g`, but no key that the command has named.  At
 * a terminal it first asks, unless the capacity is named.  Mistakes go to `report`. */
struct node_sizing node_draft_size(const struct node_draft *d, struct node_genesis *g,
                                   struct node_genesis_report *report);
/* For the saved file: warns of a capacity that is a guess or too low, and prints the bill. */
void node_draft_explain(const struct node_draft *d, const struct node_genesis *g,
                        const struct node_sizing *sizing);
