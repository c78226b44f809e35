/* Tables as spreadsheets save them: RFC 4180 with any separator, any line end and # comments.  Pass
 * the file through td_text_begin first. */
#pragma once

#include <stdbool.h>

#include "base/core/types.h"

#define TD_CSV_SEPARATORS ",;\t|"
#define TD_CSV_FIELDS_MAX 64u /* further columns are passed over */

struct td_csv {
    struct td_bytes rest;
    uint32_t line; /* of `rest`; begin with 1 */
    char separator;
};

struct td_csv_row {
    /* In the text, without white space and quotes around them; doubled quotes stay doubled.  A
     * quote that is never closed makes the rest of the text one field. */
    struct td_bytes fields[TD_CSV_FIELDS_MAX];
    size_t count; /* up to the last field that is not empty */
    uint32_t line;
};

/* The next row that is neither empty nor a comment; false at the end. */
bool td_csv_next(struct td_csv *csv, struct td_csv_row *out);

/* Copy a number without its groups of thousands and with a decimal point: "1.234,5" becomes
 * "1234.5".  `out` needs as much room as `text`.  Signs and exponents are copied unchecked.  NULL,
 * or a static phrase that says what is wrong, as for "1,234". */
const char *td_csv_number(char *out, const char *text);
