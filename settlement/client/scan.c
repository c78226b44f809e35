#include "settlement/client/scan.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"

void l1_scan_init(struct l1_scan *s, struct l1_rpc *rpc, const struct td_addr *contract,
                  const char *const *events)
{
    *s = (struct l1_scan){.rpc = rpc, .contract = *contract};
    for (; *events != NULL; events++) {
        TD_ASSERT(s->filter.event_count < L1_FILTER_EVENTS);
        td_keccak256(&s->filter.events[s->filter.event_count++], *events, strlen(*events));
    }
    l1_range_init(&s->range);
}

uint32_t l1_scan_event(const struct l1_scan *s, const struct l1_log *log)
{
    uint32_t i = 0;
    while (i < s->filter.event_count &&
           (log->topic_count == 0 || !td_hash_eq(&log->topics[0], &s->filter.events[i])))
        i++;
    return i;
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
