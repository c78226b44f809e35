/* `tandem signer` as a process: the key and guard of a home, served until SIGINT or SIGTERM. */
#pragma once

#include "home/options.h"

/* `cli` is loaded.  Returns an exit code of common/exit_codes.h; what keeps the signer from
 * starting goes to `err`, and so does its log unless log.file is set. */
int node_signer_daemon(const struct node_cli *cli, FILE *err);
