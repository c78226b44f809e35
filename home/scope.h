/* Which options each command reads.  A home's file serves all of its commands, but a flag is meant
 * for one, so the parser refuses a flag that is outside that command's scope.
 *
 * `command` is the name in a node_cli_spec, such as "prover work".  One that has no scope of its
 * own reads every option. */
#pragma once

#include <stdbool.h>
#include <stdio.h>

/* Whether --home and --config mean anything to it. */
bool node_scope_has_home(const char *command);

/* `option` is "section.key". */
bool node_scope_has(const char *command, const char *option);

/* Prints the last paragraph of its --help. */
void node_scope_print(FILE *out, const char *command, bool prints_json);
