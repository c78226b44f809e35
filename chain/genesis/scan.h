/* A pull reader of JSON (RFC 8259) in constant memory, for genesis files of any size.  No tree is
 * built: the caller asks for one value, member or element after the other.
 *
 *     token = node_scan_value(s);              a scalar is now in s->text
 *     if (token == NODE_TOKEN_OBJECT)
 *         for (bool first = true; node_scan_member(s, &first);)      its name is in s->key
 *             node_scan_skip(s, node_scan_value(s));
 *
 * After a syntax or read error s->err is set, values are NODE_TOKEN_BROKEN and all loops end. */
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_SCAN_TEXT_BYTES (50u << 10) /* the largest contract in hex has 49,154 characters */
#define NODE_SCAN_KEY_BYTES 256u
#define NODE_SCAN_DEPTH_MAX 64u /* of what is skipped; a genesis file has four levels */

enum node_token {
    NODE_TOKEN_BROKEN,
    NODE_TOKEN_OBJECT,
    NODE_TOKEN_ARRAY,
    NODE_TOKEN_STRING,
    NODE_TOKEN_INTEGER,
    NODE_TOKEN_REAL,
    NODE_TOKEN_TRUE,
    NODE_TOKEN_FALSE,
    NODE_TOKEN_NULL,
};

struct node_scan {
    FILE *in; /* borrowed; NULL: all input is between `at` and `end` */
    const uint8_t *at, *end;
    uint64_t bytes_left; /* that may still be read from `in` */
    uint64_t line, column;
    enum td_error err; /* TD_E_MALFORMED, TD_E_LIMIT or TD_E_IO */
    char error[240];
    /* NUL-terminated and unescaped.  One that does not fit ends in a DEL character, which no key or
     * value of a genesis file may hold. */
    char key[NODE_SCAN_KEY_BYTES], text[NODE_SCAN_TEXT_BYTES];
    uint8_t buffer[64u << 10];
};

/* Read `in`, at most `bytes_max` of it, or else `text`.  A UTF-8 byte order mark is skipped. */
void node_scan_init(struct node_scan *s, FILE *in, uint64_t bytes_max, struct td_bytes text);

enum node_token node_scan_value(struct node_scan *s);
/* Inside an object or array: true when a value follows, false behind the closing bracket. */
bool node_scan_member(struct node_scan *s, bool *first);
bool node_scan_element(struct node_scan *s, bool *first);
/* Pass over the rest of the value that node_scan_value returned `token` for. */
void node_scan_skip(struct node_scan *s, enum node_token token);
/* Only white space may be left. */
void node_scan_end(struct node_scan *s);
