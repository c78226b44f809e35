/* A spreadsheet of accounts and their balances, for `tandem genesis add-account`.
 *
 * 1. A header names the columns, in any order and among any others.  Without one, a row must have
 *    one address and one number.  Titles above the table are passed over.  All rows of a table
 *    have their account in the same column.
 * 2. An amount's unit is its own, else that of a cell beside it or of its header, else wei.
 * 3. No row is dropped, and nothing is guessed: a row that can be read in two ways has a fault. */
#pragma once

#include "base/host/csv.h"

#define NODE_ACCOUNTS_FIELD_BYTES 128u /* of an address or an amount, with room for a wrong one */

struct node_accounts_csv {
    struct td_csv csv;
    bool begun;                    /* a header or an account has been read */
    size_t width;                  /* of the header; 0: there is none */
    uint64_t addresses, amounts;   /* columns, as bits, that may hold them */
    uint64_t units, notes;         /* that the header names so */
    const char *unit, *title_unit; /* of the header, and of a title; NULL: none */
    const char *hint;              /* what a title or the header of another column mentions */
};

struct node_accounts_row {
    uint32_t line;
    char fault[320]; /* what is wrong and what to do; if it is empty, the texts below are set */
    /* Still to be checked by common/config/typed.h. */
    char address[NODE_ACCOUNTS_FIELD_BYTES], amount[NODE_ACCOUNTS_FIELD_BYTES + 8u];
};

/* Borrows `text`, which has passed td_text_begin. */
void node_accounts_csv_init(struct node_accounts_csv *r, struct td_bytes text);
/* False at the end. */
bool node_accounts_csv_next(struct node_accounts_csv *r, struct node_accounts_row *out);
