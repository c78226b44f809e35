/* Opening, resizing and syncing files. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/kernel_internal.h"

/* A sync takes between half of this and one and a half. */
#define SYNC_NS SIMK_MS
/* Linux moves a terminal's bytes in a thread of its own, at moments that no seed decides. */
#define PTMX makedev(5, 2)

uint32_t simk_inode_of(const struct stat *about)
{
    if (about->st_dev != simk->settings.disk_device)
        return 0;
    if (about->st_ino >= SIMK_INODES_MAX)
        simk_stop(SIMK_UNSUPPORTED, "more than %u files were made", SIMK_INODES_MAX);
    return (uint32_t)about->st_ino;
}

bool simk_is_fragile(const char *path)
{
    /* HOME/fault is how a test talks to a node, and no part of the machine. */
    return simk_process()->machine != 0 && path != NULL && strstr(path, "/fault/") == NULL;
}

void simk_name_inode(uint32_t inode, const char *path)
{
    struct simk_inode *file = &simk->inodes[inode];
    if (!file->is_known && inode > simk->settings.copied_inodes)
        simk_touch(inode);
    file->is_known = true;
    if (inode >= simk->inode_end)
        simk->inode_end = inode + 1u;
    simk_file_pattern(file->pattern, path);
}

/* ---- opening */

/* A truncation is durable at once, which is one of the outcomes that a real disk allows. */
static void note_size(uint32_t inode, uint64_t bytes)
{
    struct simk_inode *file = &simk->inodes[inode];
    simk_touch(inode);
    simk_pages_reclaim(inode, (uint32_t)((bytes + SIMK_PAGE_BYTES - 1u) / SIMK_PAGE_BYTES));
    if (bytes == 0)
        simk_file_synced(inode);
    else if (bytes < file->synced_bytes)
        file->synced_bytes = bytes;
}

static long fault_at_open(struct simk_call *c, const char *path, bool exists)
{
    char pattern[SIMK_FILE_BYTES];
    simk_file_pattern(pattern, path);
    return simk_fault_at(c, SIMK_AT_OPEN, pattern, !exists);
}

static void note_open(int fd, int folder, const char *path, long flags)
{
    struct stat about;
    struct simk_descriptor *d = simk_descriptor_opened(fd, &about);
    if (d->inode == 0 || d->kind != SIMK_PLAIN)
        return;
    const bool is_new = (flags & O_CREAT) != 0 && !simk->inodes[d->inode].is_known &&
                        d->inode > simk->settings.copied_inodes;
    d->is_fragile = simk_is_fragile(path);
    d->is_synchronous = (flags & O_DSYNC) != 0;
    if (!simk->inodes[d->inode].is_known)
        simk_name_inode(d->inode, path);
    if ((flags & O_TRUNC) != 0)
        note_size(d->inode, 0);
    if (is_new)
        simk_note_creation(folder, path, d->inode);
}

long simk_call_open(struct simk_call *c)
{
    const union simk_argument *a = c->number == SYS_openat ? c->a + 1 : c->a;
    const int folder = c->number == SYS_openat ? (int)c->a[0].n : AT_FDCWD;
    const char *path = simk_real_path(a[0].p);
    struct stat about;
    const long mode = a[c->number == SYS_creat ? 1 : 2].n;
    long flags = c->number == SYS_creat ? O_WRONLY | O_CREAT | O_TRUNC : a[1].n, fd;
    if (path == NULL)
        return -EFAULT;
    simk_sum_text(c, path);
    if (simk_open_made_up(&fd, path, flags))
        return fd;
    /* To a program these are pipes or terminals, which `> /dev/stderr` does not empty. */
    if (strcmp(path, "/dev/stdout") == 0 || strcmp(path, "/dev/stderr") == 0)
        flags = (flags & ~O_TRUNC) | O_APPEND;
    const bool exists = SYS(newfstatat, folder, path, &about, 0) == 0;
    const bool is_on_disk = exists ? simk_inode_of(&about) != 0 : (flags & O_CREAT) != 0;
    if (exists && S_ISCHR(about.st_mode) && about.st_rdev == PTMX)
        simk_stop(SIMK_UNSUPPORTED, "a pseudo-terminal is not simulated");
    if (is_on_disk && simk_is_fragile(path) && (fd = fault_at_open(c, path, exists)) != 0)
        return fd;
    simk->may_be_ready = true; /* inotify */
    fd = exists && is_on_disk && S_ISFIFO(about.st_mode) ? simk_open_fifo(c, folder, path, flags)
                                                         : SYS(openat, folder, path, flags, mode);
    if (fd >= 0)
        note_open((int)fd, folder, path, flags);
    return fd;
}

/* ---- writing */

static uint32_t new_page(uint32_t inode, uint32_t index)
{
    const uint32_t page = simk_page_add(inode, index);
    if (page == 0)
        simk_stop(SIMK_UNSUPPORTED, "more than %u pages are overwritten and not synced",
                  SIMK_PAGES_MAX);
    return page;
}

static void save_page(int fd, uint32_t inode, uint32_t index)
{
    const uint64_t offset = (uint64_t)index * SIMK_PAGE_BYTES;
    uint8_t *bytes = simk->page_bytes[new_page(inode, index)];
    long len = SYS(pread64, fd, bytes, SIMK_PAGE_BYTES, offset);
    if (len == -EBADF) { /* it is open only for writing */
        char path[32];
        (void)simk_format(path, sizeof path, "/proc/self/fd/%d", fd);
        const long readable = SYS(open, path, O_RDONLY);
        len = SYS(pread64, readable, bytes, SIMK_PAGE_BYTES, offset);
        SYS(close, readable);
    }
    if (len < 0)
        simk_stop(SIMK_UNSUPPORTED, "a file that is overwritten cannot be read: errno %ld", -len);
    memset(bytes + len, 0, SIMK_PAGE_BYTES - (size_t)len);
}

void simk_before_write(int fd, int64_t offset, uint64_t len)
{
    const uint32_t inode = simk_descriptor(fd)->inode;
    struct simk_inode *file = &simk->inodes[inode];
    struct stat about = {0};
    if (file->machine != 0 && simk->now_ns - file->dirty_ns > SIMK_WRITEBACK_NS)
        simk_file_synced(inode);
    if (file->machine == 0 || offset < 0)
        SYS(fstat, fd, &about);
    if (file->machine == 0) {
        file->machine = simk_process()->machine;
        file->dirty_ns = simk->now_ns;
        file->synced_bytes = (uint64_t)about.st_size;
    }
    if (offset < 0)
        offset =
            (SYS(fcntl, fd, F_GETFL) & O_APPEND) != 0 ? about.st_size : SYS(lseek, fd, 0, SEEK_CUR);
    /* Pages behind the synced end were zero, and need no copy. */
    for (uint64_t at = (uint64_t)offset / SIMK_PAGE_BYTES * SIMK_PAGE_BYTES;
         at < (uint64_t)offset + len && at < file->synced_bytes; at += SIMK_PAGE_BYTES) {
        const uint32_t page = simk_page_find(inode, (uint32_t)(at / SIMK_PAGE_BYTES));
        if (page == 0)
            save_page(fd, inode, (uint32_t)(at / SIMK_PAGE_BYTES));
        else
            simk->pages[page].is_abandoned = false;
    }
}

long simk_call_resize(struct simk_call *c)
{
    struct stat about;
    const struct simk_descriptor d =
        c->number == SYS_truncate ? (struct simk_descriptor){0} : *simk_descriptor((int)c->a[0].n);
    long result = d.is_fragile ? simk_fault_at(c, SIMK_AT_WRITE, simk->inodes[d.inode].pattern,
                                               c->number == SYS_fallocate)
                               : 0;
    if (result == 0)
        result = simk_call_pass(c);
    const long number = c->number == SYS_truncate ? SYS_stat : SYS_fstat;
    if (result == 0 && simk_raw(number, c->a[0].n, (long)&about, 0, 0, 0, 0) == 0)
        note_size(simk_inode_of(&about), (uint64_t)about.st_size);
    return result;
}

/* ---- syncing */

static void take_sync_time(struct simk_call *c)
{
    const uint64_t draw = td_splitmix64(&simk_process()->streams.faults);
    const uint64_t usual_ns = SYNC_NS + simk_stall_ns() / 16u;
    simk_wait(c, SIMK_STALLS, simk->now_ns + usual_ns / 2u + draw % usual_ns);
}

/* Linux marks the pages of a failed sync as clean, so that no later sync writes them. */
static void abandon_pages(int fd, uint32_t inode)
{
    struct simk_inode *file = &simk->inodes[inode];
    struct stat about = {0};
    if (file->machine == 0)
        return;
    SYS(fstat, fd, &about);
    for (uint32_t index = 0; (uint64_t)index * SIMK_PAGE_BYTES < (uint64_t)about.st_size; index++) {
        uint32_t page = simk_page_find(inode, index);
        if (page == 0 && (uint64_t)index * SIMK_PAGE_BYTES >= file->synced_bytes) {
            page = new_page(inode, index);
            memset(simk->page_bytes[page], 0, SIMK_PAGE_BYTES);
        }
        if (page != 0)
            simk->pages[page].is_abandoned = true;
    }
    file->failed_on = file->machine;
    simk_file_synced(inode);
}

/* Others run while the disk works.  What they write to the file meanwhile is synced too. */
long simk_call_sync_file(struct simk_call *c)
{
    const struct simk_descriptor d = *simk_descriptor((int)c->a[0].n);
    const char *pattern = simk->inodes[d.inode].pattern;
    if (d.kind != SIMK_PLAIN && d.kind != SIMK_OUTPUT)
        return simk_call_quiet(c);
    take_sync_time(c);
    const long failed = d.is_fragile ? simk_fault_at(c, SIMK_AT_SYNC, pattern, false) : 0;
    if (failed != 0)
        abandon_pages((int)c->a[0].n, d.inode);
    if (failed != 0 || d.inode == 0 || simk_ignores_sync(pattern))
        return failed;
    simk_file_synced(d.inode);
    simk_folder_synced(d.inode);
    return 0;
}

long simk_call_sync_all(struct simk_call *c)
{
    take_sync_time(c);
    for (uint32_t inode = 1; inode < simk->inode_end; inode++)
        simk_file_synced(inode);
    simk_folder_synced(0);
    return 0;
}
