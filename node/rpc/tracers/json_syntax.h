/* A check of JSON's grammar in constant memory.  Parsing can take a hundred times a text's size. */
#pragma once

#include "base/core/types.h"

/* Twice what a tree of calls needs, with an object and an array for each of 1,024 frames. */
#define NODE_JSON_SYNTAX_DEPTH 4096u

/* Whether `text` is exactly one value, in printable ASCII and without space between tokens. */
bool node_json_syntax_is_value(struct td_bytes text);
