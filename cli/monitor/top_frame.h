/* The JSON of /status for people: one picture of `tandem top`, and the text of `tandem status`. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

struct node_top_size {
    unsigned lines, columns;
};

/* `status` is an object; members that are missing or of another kind are shown as "-".  Text of
 * peers and names goes out with control bytes replaced.  Never more than size.lines lines, each
 * closed with '\n' and, with `color`, clear to its end. */
void node_top_frame(FILE *out, const json_t *status, struct node_top_size size, bool color);
/* The same without a screen's limits, and with the node's details and those of L1.  The lines that
 * begin with `health` and `cause` are for scripts too, and so is that of the block tags, which
 * is there only if `piped`. */
void node_top_report(FILE *out, const json_t *status, bool color, bool piped);
