/* What the system says of the file system that holds a path. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* No real disk has this much, so a caller that only compares needs no case for it: where the system
 * cannot tell, writing will. */
#define TD_DISK_UNKNOWN UINT64_MAX

/* Returns the bytes that an ordinary user may still write there, which is 0 if no file can be
 * created for lack of inodes, or TD_DISK_UNKNOWN with errno. */
uint64_t td_disk_free_bytes(const char *path);

/* Returns whether both paths exist and lie on different file systems. */
bool td_disks_differ(const char *a, const char *b);

/* Returns a static sentence that names the file system and says why a database or a sign guard is
 * not safe on it, or NULL if no reason is known or the path cannot be examined. */
const char *td_disk_hazard(const char *path);
