/* A node through the eras of its chain: whenever L1 leaves the one it is in, it closes, brings its
 * home along (l1/era/home.h), and opens again.  [P-18.5] */
#pragma once

#include "home/options.h"
#include "node/run/run.h"
#include "node/watch/watch.h"

/* As node_run, with a watcher made from `watch`, whose rpc is not used; NULL: nobody reads L1.
 * options->genesis is `genesis`, whose era changes between runs. */
int node_run_eras(const struct node_run_options *options, struct node_genesis *genesis,
                  const struct node_cli *cli, const struct node_l1_watch_config *watch, FILE *err);
