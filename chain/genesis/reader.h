/* Shared by the files that read a genesis file: read.c (the whole, validators), parameters.c (keys
 * with one value) and read_alloc.c (accounts).  A mistake becomes a finding and reading goes on;
 * only a syntax error ends it. */
#pragma once

#include "chain/genesis/genesis.h"
#include "chain/genesis/scan.h"

#define NODE_PARAMETERS_MAX 32u
#define NODE_PATH_TEXT_BYTES 128u /* of a key's path, such as "validators[2].stake" */

struct node_reader {
    struct node_genesis *g;
    struct node_genesis_report *report;
    struct node_scan scan;
    /* By parameter: whether the file has it, whether its value is usable, and a number's digits,
     * whose bounds depend on a version that may come later in the file. */
    bool seen[NODE_PARAMETERS_MAX], good[NODE_PARAMETERS_MAX];
    char digits[NODE_PARAMETERS_MAX][24];
    bool is_geth; /* the file is a genesis of geth, Besu or anvil */
    /* Room in g->arena. */
    struct node_genesis_slot *slots;
    uint32_t accounts_max, slots_max, slot_count;
};

/* ---- read.c.  Each of these takes the next value, and returns false after a finding on `path`. */

/* The value is of this kind; if not, it is skipped. */
bool node_read_kind(struct node_reader *r, const char *path, enum node_token kind);
/* Printable ASCII into out[cap]. */
bool node_read_text(struct node_reader *r, const char *path, char *out, size_t cap);

/* The index of r->scan.key in names[count], whose bit in *seen it sets.  For an unknown or repeated
 * key it skips the value and returns `count`.  `path` gets PREFIX.KEY. */
uint32_t node_read_key(struct node_reader *r, char path[NODE_PATH_TEXT_BYTES], const char *prefix,
                       const char *const *names, uint32_t count, uint32_t *seen);

/* These judge text that is read already.  A wrong checksum is NODE_FINDING_UNSAFE and no failure.
 */
bool node_check_address(struct node_genesis_report *report, const char *path, const char *text,
                        struct td_addr *out);
bool node_check_number(struct node_genesis_report *report, const char *path, const char *digits,
                       uint64_t least, uint64_t most, uint64_t *out);
/* At most 2^128 - 1 wei. */
bool node_check_amount(struct node_genesis_report *report, const char *path, const char *text,
                       struct exec_u256 *out);

/* ---- parameters.c */

/* The value of `path`, which is the key of a parameter. */
void node_read_parameter(struct node_reader *r, const char *path);
/* After the file: missing keys, bounds, and bounds that depend on other keys. */
void node_read_parameters_end(struct node_reader *r);

/* ---- read_alloc.c */

/* Reserve address space for a file of `bytes`; false without it. */
bool node_read_alloc_begin(struct node_reader *r, uint64_t bytes);
void node_read_alloc(struct node_reader *r);

/* ---- read.c: all of the file into r->g */

void node_read_genesis(struct node_reader *r, bool draft);
