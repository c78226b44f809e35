/* Offers a batch to the members in da.members, and collects their signatures.
 *
 * 1. A round asks all who have not signed at once, each on a thread of its own.  It ends as soon as
 *    a quorum has signed, and after two seconds at the latest.  Slower members are served on in the
 *    background until the next batch is offered; what they miss they load by themselves.
 * 2. An address in da.members stands for nobody: a signature counts for the member who made it. */
#pragma once

#include "common/config/options.h"
#include "l1/calls/committee.h"
#include "l1/data/chunks.h"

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
    /* Members that are being asked, have not failed at this batch, and answered the time before. */
    uint32_t working;
    char why[160]; /* what the first member without a signature answered */
};

struct node_da_collector;

/* TD_E_RANGE: an address is not http:// or https://, or there are too many.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_da_collector_new(struct node_da_collector **out,
                                                  const struct node_config *options);
/* NULL is allowed. */
void node_da_collector_free(struct node_da_collector *c);

/* One round; it copies what it keeps of the offer.  The result is valid until the next. */
const struct node_da_tally *node_da_collect(struct node_da_collector *c,
                                            const struct node_da_offer *offer);
