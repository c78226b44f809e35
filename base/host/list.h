/* Lists as people type or paste them: "a,b", "a, b,", or one item a line.
 *
 *     for (const char *rest = text; td_list_next(item, sizeof item, &rest, TD_LIST_WORDS);)
 *
 * Blank lines and a comma at the end are passed over.  Nothing before a comma, as in "a,,b", is an
 * empty item for the caller to refuse: a shell variable that is not set must not shorten a list. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

enum td_list_kind {
    TD_LIST_TEXTS, /* an item may contain spaces and semicolons: URLs, paths, labels */
    TD_LIST_WORDS, /* those part items too: addresses, names */
};

/* Copy the next item of *rest to out[size], without white space around it, and move past it.  False
 * at the end, or if *rest is NULL.  What does not fit is cut off, so make `size` larger than a good
 * item needs. */
bool td_list_next(char *out, size_t size, const char **rest, enum td_list_kind kind);
