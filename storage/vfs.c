#include "storage/vfs.h"

#include <errno.h>
#include <sqlite3.h>
#include <stddef.h>

#include "base/core/assert.h"
#include "base/host/folder.h"

/* It follows the system's own state of a file, so that all other methods need no wrapper. */
struct tail {
    sqlite3_io_methods methods;
    int (*read)(sqlite3_file *file, void *out, int len, sqlite3_int64 at);
    int (*sync)(sqlite3_file *file, int flags);
    const char *unlisted; /* the name of a log or journal whose folder is not synced yet */
    bool is_database, has_lost_writes;
};

static sqlite3_vfs *system_vfs;
static size_t tail_offset;
static _Thread_local uint64_t failed_reads;

static struct tail *tail_of(sqlite3_file *file)
{
    return (void *)((char *)file + tail_offset);
}

static int read_file(sqlite3_file *file, void *out, int len, sqlite3_int64 at)
{
    const int rc = tail_of(file)->read(file, out, len, at);
    if (rc == SQLITE_OK || rc == SQLITE_IOERR_SHORT_READ)
        return rc;
    failed_reads++;
    return SQLITE_IOERR_READ;
}

/* A folder that cannot be read cannot be synced, now or later. */
static int sync_file(sqlite3_file *file, int flags)
{
    struct tail *tail = tail_of(file);
    if (tail->unlisted != NULL && td_folder_sync(tail->unlisted) != 0 && errno != EACCES)
        return SQLITE_IOERR_DIR_FSYNC;
    tail->unlisted = NULL;
    const int rc = tail->has_lost_writes ? SQLITE_IOERR_FSYNC : tail->sync(file, flags);
    tail->has_lost_writes = tail->is_database && rc != SQLITE_OK;
    return rc;
}

static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags,
                     int *out_flags)
{
    (void)vfs;
    const int rc = system_vfs->xOpen(system_vfs, name, file, flags, out_flags);
    if (rc == SQLITE_OK) {
        struct tail *tail = tail_of(file);
        *tail = (struct tail){
            .methods = *file->pMethods,
            .read = file->pMethods->xRead,
            .sync = file->pMethods->xSync,
            .is_database = flags & SQLITE_OPEN_MAIN_DB,
            .unlisted = flags & (SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL) ? name : NULL};
        tail->methods.xRead = read_file;
        tail->methods.xSync = sync_file;
        file->pMethods = &tail->methods;
    }
    return rc;
}

void store_vfs_register(void)
{
    static sqlite3_vfs vfs;
    const size_t align = _Alignof(struct tail);
    TD_ASSERT(system_vfs == NULL);
    system_vfs = sqlite3_vfs_find(NULL);
    TD_ASSERT(system_vfs != NULL);
    tail_offset = ((size_t)system_vfs->szOsFile + align - 1u) / align * align;
    vfs = *system_vfs;
    vfs.pNext = NULL;
    vfs.zName = "tandem";
    vfs.szOsFile = (int)(tail_offset + sizeof(struct tail));
    vfs.xOpen = open_file;
    const int rc = sqlite3_vfs_register(&vfs, 1);
    TD_ASSERT(rc == SQLITE_OK);
}

uint64_t store_failed_reads(void)
{
    return failed_reads;
}
