/* A tar archive written member by member: POSIX.1-2017, pax, "ustar Interchange Format".
 *
 *     header 512 | content, padded to 512 | ...                     1,024 zeros close it
 *     header: name 100 | mode 8 | uid 8 | gid 8 | size 12 | mtime 12 | checksum 8 | type 1 |
 *             link 100 | "ustar\0" "00" | owner 32 | group 32 | device 16 | prefix 155 | 12 zeros
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* name: at most 99 bytes.  False: `to` takes no more. */
bool node_tar_put(FILE *to, const char *name, uint64_t seconds, const void *content, size_t len);
bool node_tar_end(FILE *to);
