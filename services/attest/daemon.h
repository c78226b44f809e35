/* `tandem attest`: an attester with the options of a command line. */
#pragma once

#include "home/options.h"

/* NULL or false when not given. */
struct node_attest_flags {
    const char *quote, *tsm;
    bool software;
};

/* `cli` is loaded.  Returns an exit code, after a signal or with its reason on `err`. */
int node_attest_daemon(const struct node_cli *cli, FILE *out, FILE *err,
                       const struct node_attest_flags *flags);
