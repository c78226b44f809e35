#define _POSIX_C_SOURCE 200809L
#include "base/host/disk.h"

#include <stddef.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

#define VOLATILE " loses its files when the machine restarts"
#define REMOTE " may ignore locks and syncs, and SQLite's write-ahead log does not support it"
#define NO_MODES " has no hard links, and cannot keep a key private"

/* The numbers are those of statfs(2). */
static const struct {
    uint32_t magic;
    const char *hazard;
} HAZARDS[] = {
    {0x01021994, "tmpfs" VOLATILE}, {0x858458F6, "ramfs" VOLATILE}, {0x00006969, "NFS" REMOTE},
    {0xFF534D42, "SMB" REMOTE},     {0xFE534D42, "SMB" REMOTE},     {0x01021997, "9P" REMOTE},
    {0x00C36400, "CephFS" REMOTE},  {0x65735546, "FUSE" REMOTE},    {0x00004D44, "FAT" NO_MODES},
    {0x2011BAB0, "exFAT" NO_MODES},
};

uint64_t td_disk_free_bytes(const char *path)
{
    struct statvfs fs;
    if (statvfs(path, &fs) != 0)
        return TD_DISK_UNKNOWN;
    /* A file system that has no fixed number of inodes, such as Btrfs, reports 0 in all. */
    return fs.f_files != 0 && fs.f_favail == 0 ? 0 : (uint64_t)fs.f_bavail * fs.f_frsize;
}

bool td_disks_differ(const char *a, const char *b)
{
    struct stat first, second;
    return stat(b, &second) == 0 && stat(a, &first) == 0 && first.st_dev != second.st_dev;
}

const char *td_disk_hazard(const char *path)
{
    struct statfs fs;
    if (statfs(path, &fs) != 0)
        return NULL;
    for (size_t i = 0; i < sizeof HAZARDS / sizeof HAZARDS[0]; i++)
        if (HAZARDS[i].magic == (uint32_t)fs.f_type)
            return HAZARDS[i].hazard;
    return NULL;
}
