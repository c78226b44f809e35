/* The proving backlog in native units: a sum over a window of heights whose ends only advance. */
#include <stdlib.h>

#include "node/shell/shell_internal.h"

/* Blocks read for each end of the window in one call, some milliseconds of the loop.  Called once a
 * second, a day of blocks is counted in three minutes. */
#define READS_MAX 512u
#define RECORD_ROOM ((size_t)1u << 20) /* a header and its record take a few KiB */

/* A block that cannot be read counts as none: mend.c reports and repairs damage. */
static uint64_t units_of(struct node_shell *s, void *memory, uint64_t height)
{
    struct td_arena arena;
    struct node_block b;
    td_arena_init(&arena, memory, RECORD_ROOM);
    return node_block_load(s->o.genesis, s->reader, height, false, false, &arena, &b) == TD_OK
               ? b.native_used
               : 0;
}

uint64_t node_shell_unproven_units(struct node_shell *s, uint64_t proven)
{
    struct shell_backlog *w = &s->backlog;
    const uint64_t head = node_shell_head(s);
    void *memory = malloc(RECORD_ROOM);
    if (memory == NULL)
        return w->units;
    if (proven >= w->to)
        *w = (struct shell_backlog){.from = proven, .to = proven};
    for (uint32_t i = 0; i < READS_MAX && w->from < proven; i++) {
        const uint64_t units = units_of(s, memory, ++w->from);
        w->units -= units < w->units ? units : w->units;
    }
    for (uint32_t i = 0; i < READS_MAX && w->to < head; i++)
        w->units += units_of(s, memory, ++w->to);
    free(memory);
    return w->units;
}
