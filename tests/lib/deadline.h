/* A test's deadlines only end a hang, so they grow with the runner's timeout multiplier. */
#pragma once

#include <stdint.h>
#include <stdlib.h>

/* Returns the duration, in any unit, times TD_TIMEOUT_MULTIPLIER if that is a number above 0. */
static inline uint64_t deadline_scaled(uint64_t duration)
{
    const char *text = getenv("TD_TIMEOUT_MULTIPLIER");
    const double multiplier = text == NULL ? 0 : strtod(text, NULL);
    return multiplier > 0 ? (uint64_t)((double)duration * multiplier) : duration;
}
