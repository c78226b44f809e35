/* A guard for JSON that is about to be parsed into a tree.  Jansson takes about 230 bytes for the
 * two bytes of `{}`, so a limit on a text's size alone does not bound memory usefully. */
#pragma once

#include <stdbool.h>

#include "base/core/types.h"

/* A tree may take this much, and TD_JSON_TREE_RATIO bytes for each byte of text.  The densest real
 * documents, lists of accounts without white space, reach a ratio of about 12. */
#define TD_JSON_TREE_BASE_BYTES (8u << 20)
#define TD_JSON_TREE_RATIO 16u

/* What to tell the user when td_json_affordable is false. */
#define TD_JSON_TOO_DENSE "too many tiny values: parsing would take over 16 times the text's size"

/* Whether the tree of `text` stays within the bound above, by an estimate from its punctuation.
 * One pass, no allocation; `text` need not be valid JSON. */
bool td_json_affordable(struct td_bytes text);

/* The offset of the quote that closes the one at offset `at`; text.len if there is none. */
size_t td_json_string_end(struct td_bytes text, size_t at);
