#define _DEFAULT_SOURCE /* mincore */
#include <criterion/criterion.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/host/heap.h"

#define PIECE_BYTES ((size_t)32 << 10) /* malloc maps only larger ones for themselves */
#define PIECES_MAX (2u * TD_HEAP_GROWTH_BYTES / PIECE_BYTES)

/* Touches `bytes` and frees them, below a piece that stays.  Returns an address in the middle. */
static uintptr_t use_and_free(size_t bytes)
{
    static void *volatile pieces[PIECES_MAX + 1u];
    const size_t count = bytes / PIECE_BYTES;
    for (size_t i = 0; i <= count; i++) {
        pieces[i] = malloc(PIECE_BYTES);
        cr_assert_not_null(pieces[i]);
        memset(pieces[i], 1, PIECE_BYTES);
    }
    const uintptr_t middle = (uintptr_t)pieces[count / 2u] + PIECE_BYTES / 2u;
    for (size_t i = 0; i < count; i++)
        free(pieces[i]);
    return middle;
}

static bool is_resident(uintptr_t address)
{
    unsigned char page = 0;
    address -= address % (uintptr_t)sysconf(_SC_PAGESIZE);
    return mincore((void *)address, 1, &page) == 0 && (page & 1u) != 0;
}

Test(heap, free_pages_go_back_each_time_that_the_process_has_grown_enough)
{
    size_t least = 0;
    for (int turn = 0; turn < 2; turn++) {
        const uintptr_t much = use_and_free(2u * TD_HEAP_GROWTH_BYTES);
        cr_assert(is_resident(much));
        td_heap_trim_if_grown(&least);
        cr_expect_not(is_resident(much));

        const uintptr_t little = use_and_free(TD_HEAP_GROWTH_BYTES / 2u);
        td_heap_trim_if_grown(&least);
        cr_expect(is_resident(little));
    }
}
