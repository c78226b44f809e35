#define _POSIX_C_SOURCE 200809L
#include "l1/format/when.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

const char *node_era_when(char out[NODE_ERA_WHEN_BYTES], uint64_t time, uint64_t now)
{
    const uint64_t left = time > now ? time - now : 0, hours = left / 3600u;
    const time_t seconds = (time_t)time;
    struct tm parts;
    const size_t len = gmtime_r(&seconds, &parts) == NULL
                           ? 0
                           : strftime(out, NODE_ERA_WHEN_BYTES, "%Y-%m-%d %H:%M:%S UTC ", &parts);
    char *rest = out + len;
    const size_t room = NODE_ERA_WHEN_BYTES - len;
    if (hours >= 24)
        (void)snprintf(rest, room, "(in %" PRIu64 " d %" PRIu64 " h)", hours / 24u, hours % 24u);
    else if (hours > 0)
        (void)snprintf(rest, room, "(in %" PRIu64 " h %" PRIu64 " min)", hours, left / 60u % 60u);
    else if (left >= 120)
        (void)snprintf(rest, room, "(in %" PRIu64 " min)", left / 60u);
    else
        (void)snprintf(rest, room, "(in %" PRIu64 " s)", left);
    return out;
}
