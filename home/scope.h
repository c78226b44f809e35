/* Which options each command reads.  Scripts give one list of flags to several commands, so the
 * parser only warns of a flag outside a command's scope.  It refuses one that would seem to hold:
 * a limit on spending, the log's file, or the address at which the command listens or asks.
 *
 * `command` is the name in a node_cli_spec, such as "prover work".  One that has no scope of its
 * own reads every option. */
#pragma once

#include <stdbool.h>
#include <stdio.h>

/* Whether --home and --config mean anything to it. */
bool node_scope_has_home(const char *command);

enum node_scope_use { NODE_SCOPE_READ, NODE_SCOPE_IDLE, NODE_SCOPE_REFUSED };

/* `option` is "section.key". */
enum node_scope_use node_scope_use(const char *command, const char *option);
/* Whether that is NODE_SCOPE_READ. */
bool node_scope_has(const char *command, const char *option);

/* Prints the last paragraph of its --help. */
void node_scope_print(FILE *out, const char *command, bool prints_json);
