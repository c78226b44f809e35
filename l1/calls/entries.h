/* Inbox entries and committed batches, found in the chain contract's events.  The search goes back
 * from at->head, so it is quickest from a block soon after the event.
 *
 * Errors as in calls.h.  TD_E_NOTFOUND: the endpoints serve no such event. */
#pragma once

#include "l1/calls/calls.h"

/* The payload form (executor/inbox.h) of a Requested event; the caller frees out->ptr.  False: the
 * event is malformed, or there is no memory. */
bool node_l1_entry_of(struct td_bytes *out, uint64_t index, const struct l1_log *log);

/* Fills out[to - from] with the entries from .. to - 1; free them with node_l1_entries_free, after
 * an error too.  The caller checks their accumulator. */
TD_MUST_CHECK enum td_error node_l1_entries_read(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint64_t from,
                                                 uint64_t to, struct td_bytes *out);
void node_l1_entries_free(struct td_bytes *entries, uint64_t count);

struct node_l1_committed {
    struct node_archive_batch batch; /* without header and units */
    uint64_t block;                  /* of L1, that has the event */
    struct td_hash tx;
    bool escape; /* then the rest is its round's, and its proof's */
    uint64_t round_time, round_limit;
    struct td_addr beneficiary;
};

/* The batch that L1 holds under this number; its members are checked against its hash. */
TD_MUST_CHECK enum td_error node_l1_committed_read(const struct node_l1_at *at,
                                                   const struct exec_chain *chain, uint64_t number,
                                                   struct node_l1_committed *out);
/* The same for the batch with this hash, which L1 may have dropped since. */
TD_MUST_CHECK enum td_error node_l1_committed_find(const struct node_l1_at *at,
                                                   const struct exec_chain *chain, uint64_t number,
                                                   const struct td_hash *hash,
                                                   struct node_l1_committed *out);
