/* The parts of one snapshot in a file, put there in any order.
 *
 *     "TdSnap1\n" | part 4, bytes 4, its bytes | part 4, bytes 4, its bytes | ..      big-endian
 *
 * 1. What the process was writing when it ended is cut off at the next open: a part is whole or not
 *    there.  Whether it is right only chain/snapshot/check.h knows.
 * 2. put and get may not run at the same time; several files may. */
#pragma once

#include "chain/snapshot/format.h"

struct node_snapshot_file;

/* make: a new file, whatever was there.  write: to go on with one.  TD_E_NOTFOUND, TD_E_CORRUPT (it
 * is none), TD_E_NOMEM, TD_E_IO; *out is NULL then. */
enum node_snapshot_open { NODE_SNAPSHOT_READ, NODE_SNAPSHOT_WRITE, NODE_SNAPSHOT_MAKE };
TD_MUST_CHECK enum td_error node_snapshot_file_open(struct node_snapshot_file **out,
                                                    const char *path, enum node_snapshot_open how);
/* NULL is allowed. */
void node_snapshot_file_close(struct node_snapshot_file *f);

/* Append; a part that is there already is TD_E_EXISTS.  What is written goes to the disk piece by
 * piece, so that no sync of the chain database finds more than one part before it. */
TD_MUST_CHECK enum td_error node_snapshot_file_put(struct node_snapshot_file *f, uint32_t part,
                                                   struct td_bytes bytes);
bool node_snapshot_file_has(const struct node_snapshot_file *f, uint32_t part);
/* Bytes of a part, 0: not there. */
size_t node_snapshot_file_bytes(const struct node_snapshot_file *f, uint32_t part);
/* Fill out[node_snapshot_file_bytes].  TD_E_NOTFOUND, TD_E_IO. */
TD_MUST_CHECK enum td_error node_snapshot_file_get(const struct node_snapshot_file *f,
                                                   uint32_t part, uint8_t *out);
/* Height in the head; 0: no head. */
uint64_t node_snapshot_file_height(const struct node_snapshot_file *f);
