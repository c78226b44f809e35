/* Writing options into a tandem.toml, whose other lines and comments stay as they are. */
#pragma once

#include "home/options.h"

/* Returns the file of a new home: the chosen options and the ten usual ones, each with its default
 * and its meaning.  The text ends with NUL, and the caller frees it. */
char *node_settings_template(const bool chosen[NODE_OPTIONS_COUNT]);

/* Make *text, a malloc'ed configuration file that parses, set `option` as `wanted` has it.  Each
 * edit is parsed back and kept only if it changes that option and no other.  False, and *text is
 * unchanged, when the file's layout allows none, as with an inline table. */
bool node_settings_put(char **text, const struct node_config *wanted, enum node_option option);
