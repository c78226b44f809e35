#include "settlement/client/scan.h"

#include "base/core/assert.h"

void l1_scan_init(struct l1_scan *s, struct l1_rpc *rpc, const struct td_addr *contract,
                  const struct l1_abi_entry *const *events)
{
    *s = (struct l1_scan){.rpc = rpc, .contract = *contract};
    for (; *events != NULL; events++) {
        TD_ASSERT(s->filter.event_count < L1_FILTER_EVENTS);
        s->filter.events[s->filter.event_count++] = l1_abi_id(*events);
    }
    l1_range_init(&s->range);
}

enum td_error l1_scan_page(struct l1_scan *s, bool backward, struct l1_logs *out)
{
    TD_ASSERT(s->from < s->end);
    for (;;) {
        const uint32_t blocks = l1_range_next(&s->range, s->end - s->from);
        const uint64_t first = backward ? s->end - blocks : s->from;
        const enum td_error err =
            l1_rpc_logs_of(s->rpc, &s->contract, first, first + blocks - 1u, &s->filter, out);
        if (err == TD_OK) {
            l1_range_served(&s->range, blocks);
            if (backward)
                s->end = first;
            else
                s->from += blocks;
            return TD_OK;
        }
        l1_range_failed(&s->range, blocks, err == TD_E_LIMIT);
        if (err != TD_E_LIMIT || blocks == 1)
            return err;
    }
}
