/* The files that an operator supplies for the dashboard and the portal.  They are read once, before
 * the node starts, since parsing a project's artifacts would hold up the loop. */
#pragma once

#include <jansson.h>

#include "home/options.h"

/* Zeroed, it is a node's without such files. */
struct node_page_files {
    json_t *signatures; /* of ops.abis, as abis.h describes them; NULL: none */
    char *logo;         /* portal.logo as a data URL; NULL: none */
};

/* Reads the files of the pages that are enabled.  Returns NODE_EXIT_OK, or NODE_EXIT_CONFIG after a
 * complaint on `err` that names the file.  Call node_page_files_reset after either. */
int node_page_files_load(struct node_page_files *out, const struct node_cli *cli, FILE *err);

/* Frees what was loaded, and zeroes `files`. */
void node_page_files_reset(struct node_page_files *files);
