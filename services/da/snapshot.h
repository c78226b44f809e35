/* A member's snapshot: the leaves of its final state, in parts of 4,096 (chain/state/leaf.h).  Code
 * is served by its hash.  l1/rebuild/snapshot.h is the reader, which checks all of it against L1.
 *
 * A snapshot is made when somebody asks for one, and stays the same for an hour, so that a download
 * can finish and requests cannot keep the member busy. */
#pragma once

#include "chain/snapshot/file.h"
#include "services/da/replica.h"

/* Zero it first. */
struct node_da_snapshot {
    struct node_snapshot_file *file; /* NULL: there is none */
    uint64_t batches;                /* it is the state after so many */
    uint32_t part_count;             /* so far */
    bool making;                     /* more parts are to come: `final` must not change meanwhile */
    uint64_t made_ns; /* or when making it failed: it is not tried again for a minute */
};

/* Begin one of `final` in the store's folder, unless the present one will do.  TD_E_NOTFOUND: no
 * batch is final.  TD_E_IO, TD_E_CORRUPT, TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_da_snapshot_update(struct node_da_snapshot *s,
                                                    const struct node_da_replica *final);
/* Add a few parts while s->making.  After an error, as above, there is no snapshot. */
TD_MUST_CHECK enum td_error node_da_snapshot_step(struct node_da_snapshot *s,
                                                  const struct node_da_replica *final);
void node_da_snapshot_close(struct node_da_snapshot *s);

/* The caller frees the bytes of both; NULL and 0 if there are none. */
struct td_bytes node_da_snapshot_part(const struct node_da_snapshot *s, uint64_t batches,
                                      uint64_t part);
struct td_bytes node_da_snapshot_code(const struct node_da_replica *final,
                                      const struct td_hash *hash);
