#include "testnet/virtual/kernel/unsynced.h"

#include <inttypes.h>
#include <string.h>

#include "testnet/virtual/kernel/format.h"
#include "testnet/virtual/kernel/raw.h"
#include "testnet/virtual/kernel/scheduler.h"

static uint32_t *bucket_of(uint32_t inode, uint32_t index)
{
    return &simk->buckets[simk_mix(inode, index) % SIMK_PAGES_MAX];
}

uint32_t simk_page_find(uint32_t inode, uint32_t index)
{
    uint32_t page = *bucket_of(inode, index);
    while (page != 0 && (simk->pages[page].inode != inode || simk->pages[page].index != index))
        page = simk->pages[page].next_of_bucket;
    return page;
}

uint32_t simk_page_add(uint32_t inode, uint32_t index)
{
    uint32_t page = simk->free_page;
    if (page != 0)
        simk->free_page = simk->pages[page].next_of_inode;
    else if (simk->page_end + 1u < SIMK_PAGES_MAX)
        page = ++simk->page_end;
    else
        return 0;
    uint32_t *bucket = bucket_of(inode, index);
    simk->pages[page] = (struct simk_page){.inode = inode,
                                           .index = index,
                                           .next_of_inode = simk->inodes[inode].pages,
                                           .next_of_bucket = *bucket};
    *bucket = simk->inodes[inode].pages = page;
    return page;
}

void simk_file_synced(uint32_t inode)
{
    struct simk_inode *file = &simk->inodes[inode];
    for (uint32_t *next = &file->pages; *next != 0;) {
        const uint32_t page = *next;
        struct simk_page *saved = &simk->pages[page];
        if (saved->is_abandoned) {
            next = &saved->next_of_inode;
            continue;
        }
        uint32_t *link = bucket_of(inode, saved->index);
        while (*link != page)
            link = &simk->pages[*link].next_of_bucket;
        *link = saved->next_of_bucket;
        *next = saved->next_of_inode;
        saved->next_of_inode = simk->free_page;
        simk->free_page = page;
    }
    file->machine = 0;
}

void simk_pages_reclaim(uint32_t inode, uint32_t first)
{
    for (uint32_t page = simk->inodes[inode].pages; page != 0;
         page = simk->pages[page].next_of_inode)
        if (simk->pages[page].index >= first)
            simk->pages[page].is_abandoned = false;
}

void simk_kept_path(char out[SIMK_FILE_BYTES], const char *disk, uint64_t number)
{
    (void)simk_format(out, SIMK_FILE_BYTES, "%s" SIMK_KEPT "/%" PRIu64, disk, number);
}

void simk_change_drop(uint32_t index, const char *disk)
{
    struct simk_change *change = &simk->changes[index];
    if (change->kept_inode != 0) {
        char path[SIMK_FILE_BYTES];
        simk_kept_path(path, disk, change->number);
        SYS(unlink, path);
        simk->inodes[change->kept_inode].kept--;
    }
    memmove(change, change + 1, (--simk->change_count - index) * sizeof *change);
}
