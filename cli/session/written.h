/* L1 does not show what waits in a Safe.  So a file of the home holds the event by which the last
 * call that a command has written for a cold account will be known. */
#pragma once

#include "settlement/client/rpc.h"

struct l1_written {
    uint64_t first; /* no earlier block has the event */
    struct td_addr contract;
    struct td_hash event;
    struct td_wei amount; /* the first word of its data; zero: any */
};

/* False with errno. */
bool l1_written_store(const struct l1_written *w, const char *path);
/* False if the file is unreadable or damaged.  *digest tells it from all others of that path. */
bool l1_written_load(struct l1_written *out, struct td_hash *digest, const char *path);
/* Looks up to the block `last` for such an event whose last topic is `subject`; without one *tx is
 * zero.  It moves w->first on, so that a call after an error, which is l1_rpc_logs', continues. */
TD_MUST_CHECK enum td_error l1_written_find(struct l1_written *w, struct td_hash *tx,
                                            struct l1_rpc *rpc, const struct td_addr *subject,
                                            uint64_t last);
