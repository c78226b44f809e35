/* Takes the supervisor's place in a build that cannot simulate. */
#include <stdio.h>

#include "common/exit_codes.h"
#include "testnet/virtual/supervisor/supervisor.h"

int simv_run(const struct simv_options *options, struct simv_result *out)
{
    (void)options;
    *out = (struct simv_result){0};
    fputs("tandem sim: it needs x86-64, and a build without sanitizers\n", stderr);
    return NODE_EXIT_UNAVAILABLE;
}

void simv_fingerprint(char out[SIMV_FINGERPRINT_BYTES], const struct simv_options *options)
{
    (void)options;
    out[0] = '\0';
}

const char *simv_fingerprint_part(size_t index)
{
    (void)index;
    return "the processor";
}

bool simv_copy(const char *from, const char *to)
{
    (void)from;
    (void)to;
    return false;
}
