/* `tandem debug bundle`: what a bug report needs, in one archive.
 *
 *     version.json  config.toml  doctor.json  files.txt  genesis.json      from the home folder
 *     status.json  healthz.json  metrics.txt                               from the node, if it
 * runs log.txt                                                              the end of log.file
 *
 * 1. Keys, passwords, sign guard and database stay where they are: nothing of them is read.
 * 2. Addresses in URLs lose users, passwords, queries and access keys (base/host/log.h).  Peers'
 *    addresses are in it, and the text that is printed says so. */
#pragma once

#include <stdio.h>

/* argv[0] is "debug".  Returns an exit code of common/exit_codes.h. */
int node_debug_run(FILE *out, FILE *err, int argc, char **argv);
