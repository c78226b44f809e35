/* Gives malloc's free pages back to the system.  Each thread allocates from an arena of its own,
 * which no other thread uses again, so a process otherwise keeps the sum of its threads' peaks. */
#pragma once

#include <stddef.h>

/* A trim takes milliseconds under malloc's locks, and its pages may have to be faulted in again. */
#define TD_HEAP_GROWTH_BYTES ((size_t)48 << 20)

/* Trims the heap if the process's resident memory exceeds *least_bytes by TD_HEAP_GROWTH_BYTES.
 * *least_bytes is the least size that was seen since the last trim; it starts at 0, and the caller
 * keeps it between calls.  Without /proc this does nothing. */
void td_heap_trim_if_grown(size_t *least_bytes);
