/* A safety halt outlasts its process, since not every supervisor reads exit codes.  It is a file
 * beside the sign guard, which names the cause and which only the operator removes. */
#pragma once

#include <stddef.h>

/* `guard` is the sign guard's path, or NULL if there is none. */
void node_halt_store(const char *guard, const char *cause);
/* Returns NODE_EXIT_OK, or an exit code with a complaint in text[cap] if a halt is stored or the
 * disk cannot tell. */
int node_halt_check(const char *guard, char *text, size_t cap);
