/* The times and other properties of files.  The kernel's own come from the real clock. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/statfs.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* The kernel numbers each new tmpfs anew. */
#define DISK_DEVICE 0x801u

/* The kernel numbers pipes and sockets across the whole host.  Here they count in the order in
 * which programs first ask. */
static uint64_t stream_number(uint64_t host_number)
{
    uint64_t slot = simk_mix(host_number, 0) % SIMK_STREAMS_MAX;
    while (simk->streams[slot].number != 0 && simk->streams[slot].host_number != host_number)
        slot = (slot + 1u) % SIMK_STREAMS_MAX;
    if (simk->streams[slot].number == 0) {
        if (simk->stream_count == SIMK_STREAMS_MAX / 2u)
            simk_stop(SIMK_UNSUPPORTED, "more than %u pipes and sockets were examined",
                      SIMK_STREAMS_MAX / 2u);
        simk->streams[slot].host_number = host_number;
        simk->streams[slot].number = ++simk->stream_count;
    }
    return simk->streams[slot].number;
}

void simk_touch(uint32_t inode)
{
    struct simk_inode *file = &simk->inodes[inode];
    file->modified = simk_timespec(SIMK_WALL_NS + simk->now_ns);
    if (file->changed_ns == 0)
        file->accessed = file->modified;
    file->changed_ns = SIMK_WALL_NS + simk->now_ns;
}

static void make_up(struct stat *about)
{
    const struct simk_settings *s = &simk->settings;
    const uint32_t inode = simk_inode_of(about);
    const struct simk_inode *file = &simk->inodes[inode];
    const bool is_stored = S_ISREG(about->st_mode) || S_ISDIR(about->st_mode);
    /* The host's files and their copies keep their time, or Python would compile each again. */
    const bool keeps_time = inode != 0 ? inode <= s->copied_inodes && S_ISREG(about->st_mode)
                                       : is_stored && about->st_dev != s->root_device &&
                                             about->st_dev != s->proc_device && about->st_nlink > 0;
    if (!keeps_time)
        about->st_mtim = simk_timespec(SIMK_WALL_NS);
    about->st_atim = about->st_ctim = about->st_mtim;
    if (inode != 0 && file->changed_ns != 0) {
        about->st_atim = file->accessed;
        about->st_mtim = file->modified;
        about->st_ctim = simk_timespec(file->changed_ns);
    }
    if (inode != 0) {
        about->st_nlink -= file->kept;
        about->st_dev = DISK_DEVICE;
    } else if (S_ISFIFO(about->st_mode) || S_ISSOCK(about->st_mode)) {
        about->st_ino = stream_number(about->st_ino);
    }
}

long simk_call_stat(struct simk_call *c)
{
    const long result = simk_call_quiet(c);
    if (result == 0)
        make_up(c->a[c->number == SYS_newfstatat ? 2 : 1].p);
    return result;
}

/* Only the disk has room, since the host's is read-only and changes. */
long simk_call_statfs(struct simk_call *c)
{
    struct statfs *out = c->a[1].p;
    struct stat about = {0};
    const long result = simk_call_quiet(c);
    if (result != 0)
        return result;
    (void)simk_raw(c->number == SYS_statfs ? SYS_stat : SYS_fstat, c->a[0].n, (long)&about, 0, 0, 0,
                   0);
    if (simk_inode_of(&about) == 0)
        out->f_bfree = out->f_bavail = out->f_files = out->f_ffree = 0;
    memset(&out->f_fsid, 0, sizeof out->f_fsid);
    return 0;
}

static void set_time(struct timespec *time, const struct timespec *wanted, struct timespec before)
{
    if (wanted != NULL && wanted->tv_nsec != UTIME_NOW)
        *time = wanted->tv_nsec == UTIME_OMIT ? before : *wanted;
}

long simk_call_utimensat(struct simk_call *c)
{
    const struct timespec *times = c->a[2].p;
    const char *path = c->a[1].p;
    struct stat before;
    const long found =
        SYS(newfstatat, c->a[0].n, path != NULL ? path : "", &before, c->a[3].n | AT_EMPTY_PATH);
    const long result = simk_call_pass(c);
    if (result != 0 || found != 0)
        return result;
    const uint32_t inode = simk_inode_of(&before);
    struct simk_inode *file = &simk->inodes[inode];
    make_up(&before);
    simk_touch(inode);
    file->accessed = file->modified;
    set_time(&file->accessed, times, before.st_atim);
    set_time(&file->modified, times != NULL ? times + 1 : NULL, before.st_mtim);
    return 0;
}
