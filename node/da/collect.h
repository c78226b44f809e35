/* Offers a batch to the members in da.members, and collects their signatures.
 *
 * 1. A round asks all who have not signed at once, each on a thread of its own.  A member gets two
 *    seconds for chunks, and the rest in the next round.  One that holds up a complete quorum is
 *    asked only when it is needed for the next ten minutes, and loads those batches by itself.
 * 2. An address in da.members stands for nobody: a signature counts for the member who made it. */
#pragma once

#include "node/config/options.h"
#include "node/l1/chunks.h"
#include "node/l1/committee.h"

#define NODE_DA_MEMBERS_RULE "da.members: at most 32 addresses that begin with http:// or https://"

/* Pointers are borrowed. */
struct node_da_offer {
    const struct node_archive_batch *batch;
    const struct bft_batch_cert *cert;
    const struct node_l1_chunks *chunks;
    const struct node_l1_committee *committee;
    struct td_hash digest; /* node_l1_committee_digest; signatures are kept while it is the same */
};

struct node_da_tally {
    struct node_l1_data_cert cert;
    uint32_t signed_count;
    uint32_t receiving; /* members that took chunks in this round, and need more */
    char why[160];      /* what the first member without a signature answered */
};

struct node_da_collector;

/* TD_E_RANGE: an address is not http:// or https://, or there are too many.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_da_collector_new(struct node_da_collector **out,
                                                  const struct node_config *options);
/* NULL is allowed. */
void node_da_collector_free(struct node_da_collector *c);

/* One round.  The result is valid until the next. */
const struct node_da_tally *node_da_collect(struct node_da_collector *c,
                                            const struct node_da_offer *offer);
