/* A safety halt outlasts its process, since not every supervisor reads exit codes.  It is a file
 * beside the sign guard, which has the log's code and text and which only the operator removes. */
#pragma once

#include "node/shell/shell_internal.h"

void shell_halt_store(const struct node_shell *s, enum node_code code, const char *what);
/* False, with *error filled, if a halt is stored or the disk cannot tell. */
bool shell_halt_check(const struct node_shell *s, struct node_shell_error *error);
