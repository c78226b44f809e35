/* What is wrong with a genesis file: all findings of one reading, each with its key and bound. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "base/core/error.h"

#define NODE_FINDINGS_KEPT 64u /* of each level; further ones are only counted */
#define NODE_FINDING_BYTES 300u

enum node_finding_level {
    NODE_FINDING_INVALID,      /* the file describes no chain */
    NODE_FINDING_UNSAFE,       /* refused for a new chain; one that exists runs on with a warning */
    NODE_FINDING_UNDEPLOYABLE, /* the chain runs, but its contracts cannot be started on L1 */
    NODE_FINDING_WARNING,      /* probably not what was meant */
    NODE_FINDING_LEVELS,
};

/* Zeroed, it is empty.  77 KB: keep it off small stacks. */
struct node_genesis_report {
    enum td_error err; /* of the first NODE_FINDING_INVALID */
    uint64_t count[NODE_FINDING_LEVELS];
    char text[NODE_FINDING_LEVELS][NODE_FINDINGS_KEPT][NODE_FINDING_BYTES]; /* "key: what" */
};

/* Add a finding; its text is made safe for a terminal.  The second form is for invalid files. */
__attribute__((format(printf, 3, 4))) void node_genesis_note(struct node_genesis_report *r,
                                                             enum node_finding_level level,
                                                             const char *format, ...);
__attribute__((format(printf, 3, 4))) void
node_genesis_refuse(struct node_genesis_report *r, enum td_error err, const char *format, ...);

/* One line each, "NAME: error: key: what".  Levels up to `fatal` are called errors, the others
 * warnings.  Returns the number of errors. */
uint64_t node_genesis_report_print(const struct node_genesis_report *r, FILE *to, const char *name,
                                   enum node_finding_level fatal);

static inline uint32_t node_genesis_kept(const struct node_genesis_report *r, uint32_t level)
{
    return r->count[level] < NODE_FINDINGS_KEPT ? (uint32_t)r->count[level] : NODE_FINDINGS_KEPT;
}
