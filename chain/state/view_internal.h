/* A view's parts, which opening the state takes over. */
#pragma once

#include "chain/state/change_rows.h"
#include "chain/state/page_log_internal.h"
#include "chain/state/view.h"

struct node_state_view {
    struct store_chain_reader *reader;
    struct store_listed listed;
    bool tried; /* to load, with this result */
    enum td_error loaded;
    struct node_page_log *log;
    struct td_p2_digest *roots; /* of the listed pages, before the changes */
    struct node_change_rows changes;
    struct store_error why;
    uint8_t record[NODE_PAGE_RECORD_BYTES_MAX], changed[NODE_PAGE_BYTES_MAX];
};

/* Reads a listed page into *page, which is empty for a later one, and lays the changes over it. The
 * result is in the view's memory, and its nodes are not hashed yet. */
TD_MUST_CHECK enum td_error node_view_read(struct node_state_view *v,
                                           struct node_changed_page *changed, struct td_bytes *page,
                                           uint32_t number);
