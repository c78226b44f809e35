/* A contract's events, searched from a block of L1 backwards in pages that the endpoint takes. */
#pragma once

#include "l1/calls/calls.h"

struct node_l1_search {
    /* Each event of a page, in order; sets `done` when no earlier page is needed. */
    enum td_error (*on_event)(struct node_l1_search *s, const struct l1_log *log);
    const struct l1_abi_entry *const
        *events;    /* as l1_scan_init takes them; `on_event` may get others too */
    uint64_t since; /* the earliest block that is read */
    uint32_t pages; /* the most that are read; 0: any number */
    bool done;
};

/* TD_OK once s->done is set or block s->since is read.  TD_E_NOSPACE: s->pages did not suffice.
 * Other errors are those of s->on_event and l1_scan_page. */
TD_MUST_CHECK enum td_error node_l1_search_back(const struct node_l1_at *at,
                                                const struct td_addr *contract,
                                                struct node_l1_search *s);
