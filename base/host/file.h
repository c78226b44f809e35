/* Whole files: read one within a bound, replace one atomically.  Functions that return int give 0,
 * or -1 with errno. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/types.h"
#include "base/host/draft.h"

/* Zero bytes behind what td_file_read returns: a terminator, and padding up to a 64-bit word. */
#define TD_FILE_PADDING_BYTES 8u

/* All of a file, pipe or device, at most `max` bytes.  The caller frees the result.  NULL with
 * errno and *len = 0; EFBIG when there is more than `max`, which a regular file shows before any
 * read. */
uint8_t *td_file_read(const char *path, size_t max, size_t *len);
/* The same from an open descriptor, which stays open. */
uint8_t *td_file_read_fd(int fd, size_t max, size_t *len);

/* Returns whether the system says that nothing has the name.  After any other error it is false,
 * since the file may well be there. */
bool td_file_is_missing(const char *path);

/* Returns whether a call that has failed with this errno may succeed later, with the same file and
 * permissions: after an error of the disk or network, or a lack of space, memory or descriptors. */
bool td_errno_may_pass(int cause);

/* Write all `len` bytes, whatever signals interrupt.  False with errno. */
bool td_file_write_all(int fd, const char *at, size_t len);

enum td_file_sync {
    TD_FILE_SYNCED,   /* after a power loss the name has the old or the new content, whole */
    TD_FILE_UNSYNCED, /* for content that has its own checksum and may be lost */
};

/* A replacement in progress. */
struct td_file_draft {
    FILE *stream;
    char path[4096];
    struct td_draft draft; /* without a lock, -1, it is PATH.new */
};

/* After 0, write to d->stream and end with td_file_commit or td_file_discard.  `mode` is subject to
 * the umask.  It writes to PATH.new, so it is for a folder that only Tandem uses, and for one
 * writer at a time. */
int td_file_begin(struct td_file_draft *d, const char *path, unsigned mode);
/* Does the same with a draft of base/host/draft.h: for a folder in which users keep files too, or a
 * path that several processes may write at once. */
int td_file_begin_shared(struct td_file_draft *d, const char *path, unsigned mode);
/* Closes the stream and removes the draft.  The old file and errno stay. */
void td_file_discard(struct td_file_draft *d);
/* Close the stream and rename the draft over the path.  Fails if any write to the stream did; the
 * draft is then removed and the old file stays. */
int td_file_commit(struct td_file_draft *d, enum td_file_sync sync);

/* Replace `path` by the concatenation of `parts`, synced. */
int td_file_replace(const char *path, unsigned mode, const struct td_bytes *parts, size_t count);
/* Does the same by way of td_file_begin_shared. */
int td_file_replace_shared(const char *path, unsigned mode, const struct td_bytes *parts,
                           size_t count);
/* Give a finished and synced file its final name, and sync that name's folder. */
int td_file_rename(const char *from, const char *to);
