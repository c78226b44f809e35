/* What operators are told about the form of their chain database (convert.h). */
#pragma once

#include "storage/files.h"

struct node_chain;

/* From this many leaves or transactions on, the page log is the faster form. */
#define NODE_FORM_LARGE 4000000u

struct node_form {
    struct store_files files; /* id 0: the database is in rows */
    uint64_t leaves;          /* 0: it has no state yet */
    bool should_convert;      /* it is in rows, and large */
};

/* Reads a few dozen pages of the database.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_form_read(struct node_form *out, struct store_chain_reader *r,
                                           const char *path);

/* Adds up the bytes of the database at `path`, its write-ahead log and the files of a converted
 * one. */
uint64_t node_form_bytes(const char *path);

/* Says why the last checkpoint of the page log failed, even if no block has noticed; otherwise it
 * is "".  Any thread may ask, and the text is borrowed from the chain. */
const char *node_form_failure(const struct node_chain *c);
/* Is node_state_new_damage (chain/state/damage.h) for the chain's state. */
uint64_t node_form_new_damage(struct node_chain *c, struct store_error *why);
