/* A scenario as text, table by table, so that what remains after an edit reads as it was written.
 */
#pragma once

#include <stdio.h>

#include "common/config/toml.h"

#define DRAFT_VALUE_BYTES 96u

struct draft {
    /* Each table's text, from its header on; NULL: it is removed.  Entry 0 is what comes before
     * them.  All are owned. */
    char **tables;
    uint32_t count;
};

/* Returns false, with *why and an empty *out, unless the text is TOML. */
bool draft_split(struct draft *out, struct node_toml_error *why, struct td_bytes text);
/* Replaces *out, which may be zeroed. */
void draft_copy(struct draft *out, const struct draft *from);
void draft_free(struct draft *d);
void draft_print(FILE *out, const struct draft *d);
/* Returns false with errno. */
bool draft_write(const struct draft *d, const char *path);
void draft_remove(struct draft *d, uint32_t table);
/* Returns the number of a table's first line. */
uint32_t draft_line(const struct draft *d, uint32_t table);
uint32_t draft_count(const struct draft *d, const char *header);

/* ---- one table, which may be NULL */

/* `header` is such as "[[fault]]". */
bool draft_is(const char *table, const char *header);
/* Copies a value of one line, without its quotes. */
bool draft_get(char out[DRAFT_VALUE_BYTES], const char *table, const char *key);
/* Sets a key to a value, quoted if `is_text`.  NULL removes it. */
void draft_set(char **table, const char *key, const char *value, bool is_text);
bool draft_get_ms(int64_t *out, const char *table, const char *key);
void draft_set_ms(char **table, const char *key, int64_t ms);
