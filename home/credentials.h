/* Secrets that a service manager hands over as files in $CREDENTIALS_DIRECTORY (systemd.exec(5)).
 *
 *     file          sets
 *     password      signer.password_file, to the file's path
 *     l1-password   l1.password_file, to the file's path
 *     queue         prover.queue, to the file's first line
 *
 * Each is optional.  They override tandem.toml and yield to TANDEM_… variables and flags. */
#pragma once

#include "home/options.h"

/* Apply them to cli->config.  NODE_EXIT_OK, or NODE_EXIT_CONFIG with a complaint on `err`. */
int node_credentials_apply(struct node_cli *cli, FILE *err);
