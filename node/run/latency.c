#include "node/run/latency.h"

#include "base/host/scheduling.h"

struct event_base *run_loop_new(bool paced)
{
    struct event_config *config = event_config_new();
    if (config == NULL)
        return NULL;
    if (paced) { /* libevent's default clock ticks every few milliseconds */
        event_config_set_flag(config, EVENT_BASE_FLAG_PRECISE_TIMER);
        td_schedule_promptly();
    }
    struct event_base *base = event_base_new_with_config(config);
    event_config_free(config);
    return base;
}
