/* The text that `tandem guard export` writes, read back; cli/home/guard.h has its form.
 *
 * It comes from another machine, so anything may be in it: what is taken is of the key and chain
 * asked for, names each slot once, and has a record that decodes. */
#pragma once

#include "consensus/guard.h"
#include "storage/guard.h"

/* A guard of STORE_GUARD_SLOTS slots of STORE_GUARD_BYTES_MAX bytes in hex is 2 MiB. */
#define NODE_GUARD_JSON_BYTES_MAX ((2u << 20) + 65536u)

struct node_guard_file {
    struct store_guard_item items[STORE_GUARD_SLOTS]; /* views of bytes */
    size_t count;
    uint8_t *bytes;
    struct bft_guard record; /* what slot 0 says */
};

/* Read `json`.  True: *f is filled, for node_guard_file_free.  False: *f holds nothing, and `why`
 * says what is wrong, to be put behind the file's name (":line:column: ..." or ": ..."). */
bool node_guard_file_read(struct node_guard_file *f, char why[160], struct td_bytes json,
                          const struct store_guard_identity *whose);
void node_guard_file_free(struct node_guard_file *f);
