/* A power cut. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/folder.h"
#include "testnet/virtual/kernel/unsynced.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define WALK_DESCRIPTORS 32
#define SIXTEENTHS 16u

/* nftw's callback takes no argument of the caller's. */
static struct {
    uint32_t machine;
    struct td_rng rng;
    /* For each change, its two folders; -1 where one is gone. */
    struct {
        int from, to;
    } folders[SIMK_CHANGES_MAX];
} cut;

/* ---- pages */

/* A file loses all of its unsynced pages, about half of them, or one in sixteen; and perhaps what
 * it has grown by. */
static void lose_pages(const char *path, uint32_t inode, uint64_t bytes)
{
    static const uint32_t SHARES[] = {SIXTEENTHS, SIXTEENTHS / 2u, 1};
    static const uint8_t ZEROS[SIMK_PAGE_BYTES];
    const struct simk_inode *file = &simk->inodes[inode];
    const uint32_t share = SHARES[td_rng_below(&cut.rng, 3)];
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    TD_ASSERT(fd >= 0);
    if (file->synced_bytes < bytes && td_rng_below(&cut.rng, 2) == 0)
        bytes = file->synced_bytes;
    for (uint64_t at = 0; at < bytes; at += SIMK_PAGE_BYTES) {
        const uint32_t page = simk_page_find(inode, (uint32_t)(at / SIMK_PAGE_BYTES));
        if ((page != 0 || at >= file->synced_bytes) && td_rng_below(&cut.rng, SIXTEENTHS) < share)
            (void)!pwrite(fd, page != 0 ? simk->page_bytes[page] : ZEROS, SIMK_PAGE_BYTES,
                          (off_t)at);
    }
    (void)!ftruncate(fd, (off_t)bytes);
    close(fd);
}

static void lose_abandoned_pages(const char *path, uint32_t inode)
{
    struct stat about;
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    TD_ASSERT(fd >= 0);
    const bool found = fstat(fd, &about) == 0;
    TD_ASSERT(found);
    for (uint32_t page = simk->inodes[inode].pages; page != 0;
         page = simk->pages[page].next_of_inode)
        if (simk->pages[page].is_abandoned)
            (void)!pwrite(fd, simk->page_bytes[page], SIMK_PAGE_BYTES,
                          (off_t)simk->pages[page].index * SIMK_PAGE_BYTES);
    (void)!ftruncate(fd, about.st_size);
    close(fd);
    simk_pages_reclaim(inode, 0);
    simk->inodes[inode].failed_on = 0;
}

static void open_folder(const char *path, uint32_t inode)
{
    for (uint32_t i = 0; i < simk->change_count; i++) {
        const struct simk_change *change = &simk->changes[i];
        if (change->machine == cut.machine && change->from.folder == inode)
            cut.folders[i].from = open(path, O_PATH | O_CLOEXEC);
        if (change->machine == cut.machine && change->to.folder == inode)
            cut.folders[i].to = open(path, O_PATH | O_CLOEXEC);
    }
}

/* Files and folders are known by their inodes, since they may have been renamed. */
static int visit(const char *path, const struct stat *about, int type, struct FTW *where)
{
    const uint32_t inode = (uint32_t)(about->st_ino % SIMK_INODES_MAX);
    const struct simk_inode *file = &simk->inodes[inode];
    (void)where;
    if (type == FTW_D)
        open_folder(path, inode);
    if (type != FTW_F || (file->machine != cut.machine && file->failed_on != cut.machine))
        return 0;
    if (file->machine == cut.machine && simk->now_ns - file->dirty_ns <= SIMK_WRITEBACK_NS)
        lose_pages(path, inode, (uint64_t)about->st_size);
    if (file->failed_on == cut.machine)
        lose_abandoned_pages(path, inode);
    simk_file_synced(inode);
    return 0;
}

/* ---- folders */

static bool has_inode(int folder, const char *name, uint32_t inode)
{
    struct stat about;
    return fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) == 0 && about.st_ino == inode;
}

/* A later change that is durable may have taken a name, which then stays as it is. */
static void undo(const struct simk_change *change, int from, int to)
{
    char path[SIMK_PATH_BYTES];
    const bool is_removal = change->to.folder == 0;
    if (!is_removal && !has_inode(to, change->to.name, change->inode))
        return;
    if (change->from.folder == 0) { /* a folder goes with all that is in it */
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d/%s", to, change->to.name);
        (void)td_folder_remove(path);
    } else if (!is_removal &&
               renameat2(to, change->to.name, from, change->from.name, RENAME_NOREPLACE) != 0) {
        return;
    }
    simk_kept_path(path, SIMV_DISK, change->number);
    if (change->kept_inode != 0)
        (void)linkat(AT_FDCWD, path, is_removal ? from : to,
                     is_removal ? change->from.name : change->to.name, 0);
}

/* The newest changes are lost, as if a journal had been written up to some point: all of them in
 * half of the cuts. */
static void lose_changes(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < simk->change_count; i++)
        count += simk->changes[i].machine == cut.machine;
    uint64_t lost = td_rng_below(&cut.rng, 2) == 0 ? count : td_rng_below(&cut.rng, count + 1u);
    for (uint32_t i = simk->change_count; i-- > 0;) {
        const struct simk_change *change = &simk->changes[i];
        if (change->machine != cut.machine)
            continue;
        if (lost > 0 && simk->now_ns - change->time_ns <= SIMK_WRITEBACK_NS)
            undo(change, cut.folders[i].from, cut.folders[i].to);
        lost -= lost > 0;
        close(cut.folders[i].from);
        close(cut.folders[i].to);
        simk_change_drop(i, SIMV_DISK);
    }
}

void simv_cut_power(uint32_t machine)
{
    for (uint32_t i = 1; i < SIMK_PROCESSES_MAX; i++)
        if (simk->processes[i].pid != 0 && simk->processes[i].machine == machine)
            simk_signal(i, SIGKILL);
    cut.machine = machine;
    td_rng_init(&cut.rng, simk_mix(simk->settings.seed, simk->now_ns));
    for (uint32_t i = 0; i < simk->change_count; i++)
        cut.folders[i].from = cut.folders[i].to = -1;
    (void)nftw(SIMV_DISK, visit, WALK_DESCRIPTORS, FTW_PHYS);
    lose_changes();
    simk->may_be_ready = true; /* inotify */
}
