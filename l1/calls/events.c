#include "l1/calls/events.h"

#include "settlement/client/scan.h"

enum td_error node_l1_search_back(const struct node_l1_at *at, const struct td_addr *contract,
                                  struct node_l1_search *s)
{
    struct l1_scan scan;
    enum td_error err = TD_OK;
    l1_scan_init(&scan, at->rpc, contract, s->events);
    scan.from = s->since;
    scan.end = at->head.number + 1u;
    for (uint32_t made = 0; err == TD_OK && scan.end > scan.from && !s->done; made++) {
        struct l1_logs events;
        struct l1_log log;
        if (s->pages != 0 && made == s->pages)
            return TD_E_NOSPACE;
        err = l1_scan_page(&scan, true, &events);
        while (err == TD_OK && l1_logs_next(&events, &log))
            err = s->on_event(s, &log);
        l1_logs_free(&events);
    }
    return err;
}
