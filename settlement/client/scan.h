/* Reads some of a contract's events page by page, from either end of a stretch of blocks, with
 * pages as wide as the endpoints allow (range.h). */
#pragma once

#include "settlement/client/abi.h"
#include "settlement/client/range.h"

struct l1_scan {
    struct l1_rpc *rpc; /* borrowed */
    struct td_addr contract;
    struct l1_log_filter filter;
    struct l1_range range;
    uint64_t from, end; /* blocks from .. end - 1 are still to be read; the caller sets them */
};

/* `events`: up to L1_FILTER_EVENTS, then NULL.  No block is to be read yet. */
void l1_scan_init(struct l1_scan *s, struct l1_rpc *rpc, const struct td_addr *contract,
                  const struct l1_abi_entry *const *events);

/* Read the oldest page, or with `backward` the newest, and take it off the stretch, which must not
 * be empty.  Its events are in ascending order.  Errors as l1_rpc_logs; *out is then empty. */
TD_MUST_CHECK enum td_error l1_scan_page(struct l1_scan *s, bool backward, struct l1_logs *out);
