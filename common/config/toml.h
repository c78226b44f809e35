/* A reader of TOML 1.0.0 for tandem.toml and the scenarios of the local network.  It flattens the
 * document into tables, named by their dotted path, and their entries.  These three are the same:
 *
 *     [a]                 a.k = 1             a = { k = 1 }
 *     k = 1
 *
 * [[a]], or an array of inline tables, gives several tables "a", counted from 0.  A float that is
 * exactly a whole number (2e9, 200.0) is an integer.  No option takes other floats or dates, so
 * only their type is kept.  Valid TOML that neither file has a use for is refused with its name:
 * arrays of arrays or of mixed types, values outside every table, and U+0000.
 *
 * 1. Text is UTF-8, with or without a byte order mark; control characters other than tab and line
 *    ends are refused, as TOML has it.
 * 2. A key twice in a table, or a table twice, is an error that names the first line.
 * 3. Everything returned lies in the caller's arena; the text is not referred to afterwards.
 * 4. Any byte string ends in a result or in an error with line and column, both from 1; a column
 *    counts bytes. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/arena.h"
#include "base/core/types.h"

/* Twenty times the file with every option and a comment on each. */
#define NODE_TOML_BYTES_MAX (256u << 10)
/* A scenario of 512 faults with seven keys each, and its other tables. */
#define NODE_TOML_ENTRIES_MAX 4096u
#define NODE_TOML_ITEMS_MAX 256u /* of one array: as many peers as max_peers may name */
#define NODE_TOML_NAME_MAX 64u   /* of a key or a table's dotted path, in bytes */

/* Enough for a file of the greatest size: an item of a list takes two bytes there ("1,") and 56
 * here, 7 MiB in all; tables, entries and keys 1.6 MiB; the text of strings is never longer than
 * its source. */
#define NODE_TOML_ARENA_BYTES ((size_t)10u << 20)

enum node_toml_type {
    NODE_TOML_STRING,
    NODE_TOML_INTEGER,
    NODE_TOML_BOOLEAN,
    NODE_TOML_ARRAY,
    NODE_TOML_FLOAT, /* with a fraction, beyond 64 bits, inf or nan */
    NODE_TOML_DATE,  /* or a time */
};

struct node_toml_value {
    enum node_toml_type type;
    uint32_t line, column;
    const char *text; /* STRING: NUL-terminated UTF-8 without a NUL inside */
    int64_t integer;  /* FLOAT: its billionths if they are whole and fit, else 0 */
    bool boolean;
    const struct node_toml_value *items; /* ARRAY: [item_count] of one type */
    uint32_t item_count;
};

struct node_toml_entry {
    const char *table;
    uint32_t table_index; /* of [[table]]; 0 for [table] */
    const char *key;
    uint32_t line, column; /* of the key */
    struct node_toml_value value;
};

struct node_toml_table {
    const char *name;
    uint32_t index;
    uint32_t line;
    bool repeated; /* written [[name]] */
};

struct node_toml {
    const struct node_toml_table *tables; /* in file order */
    uint32_t table_count;
    const struct node_toml_entry *entries; /* in file order */
    uint32_t entry_count;
};

/* Where and why, for people: "file:line:column: text". */
struct node_toml_error {
    uint32_t line, column;
    char text[160];
};

/* "a string", "a whole number", "true or false", "a list" and so on. */
const char *node_toml_type_text(enum node_toml_type type);

/* Read `text`.  TD_E_MALFORMED with *error filled when it is not what the top of this file
 * describes; TD_E_LIMIT (error filled too) beyond a bound above; TD_E_NOSPACE when the arena has
 * less than NODE_TOML_ARENA_BYTES.  *out is empty then.  Cost: linear, and quadratic in the
 * number of keys. */
TD_MUST_CHECK enum td_error node_toml_parse(struct node_toml *out, struct node_toml_error *error,
                                            struct td_arena *arena, struct td_bytes text);

/* The entry `key` of the table (name, index), or NULL. */
const struct node_toml_entry *node_toml_find(const struct node_toml *toml, const char *table,
                                             uint32_t index, const char *key);
