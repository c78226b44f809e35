#define _POSIX_C_SOURCE 200809L
#include "base/host/heap.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* 0: unknown.  The file's second number counts the resident pages. */
static size_t resident_bytes(void)
{
    char line[128];
    FILE *f = fopen("/proc/self/statm", "re");
    if (f == NULL)
        return 0;
    const char *second = fgets(line, sizeof line, f) != NULL ? strchr(line, ' ') : NULL;
    (void)fclose(f);
    return second == NULL ? 0 : strtoul(second, NULL, 10) * (size_t)sysconf(_SC_PAGESIZE);
}

void td_heap_trim_if_grown(size_t *least_bytes)
{
    const size_t bytes = resident_bytes();
    if (bytes >= *least_bytes + TD_HEAP_GROWTH_BYTES) {
        (void)malloc_trim(0);
        *least_bytes = resident_bytes();
    } else if (bytes != 0 && bytes < *least_bytes) {
        *least_bytes = bytes;
    }
}
