/* A few numbers about a chain's contract that outlive a restart, as one file:
 *
 *     the numbers, 8 bytes each and big-endian | keccak(contract ‖ those bytes) */
#pragma once

#include "base/core/types.h"

#define NODE_MARK_NUMBERS_MAX 8u
/* The file `progress` has counts of batches, and then heights. */
#define NODE_PROGRESS_COUNTS 3u
#define NODE_PROGRESS_NUMBERS 7u

/* Replaces the file atomically.  False with errno. */
bool node_mark_write(const char *path, const struct td_addr *contract, const uint64_t *numbers,
                     size_t count);
/* False, and out[count] stays, if the file is missing, damaged or of another contract.  Then
 * errno is that of a failed call, or EINVAL. */
bool node_mark_read(const char *path, const struct td_addr *contract, uint64_t *out, size_t count);
