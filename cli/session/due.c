#include "cli/session/due.h"

#include <inttypes.h>

bool session_try_due(struct l1_session *s, struct session_step *step)
{
    char name[48];
    const char *first = step->name;
    bool good = true, started = true;
    for (uint32_t runs = 2; good && started; runs++) {
        good = session_started(s, step, &started) && session_try(s, step);
        snprintf(name, sizeof name, "%.30s, time %" PRIu32, first, runs);
        step->name = name;
    }
    step->name = first;
    return good;
}
