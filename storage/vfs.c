#define _POSIX_C_SOURCE 200809L
#include "storage/vfs.h"

#include <errno.h>
#include <stddef.h>
#include <sys/stat.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "storage/chain_internal.h"

#define REWRITE_BYTES (64 << 10)
/* SQLite leaves the numbers above 100 to applications. */
#define CONTROL_REWRITE_LOG 0x5401
#define CONTROL_ASK_REWRITE_LOG 0x5402
#define CONTROL_CHECK_FILE 0x5403

/* It follows the system's own state of a file, so that all other methods need no wrapper. */
struct tail {
    sqlite3_io_methods methods;
    int (*read)(sqlite3_file *file, void *out, int len, sqlite3_int64 at);
    int (*write)(sqlite3_file *file, const void *data, int len, sqlite3_int64 at);
    int (*sync)(sqlite3_file *file, int flags);
    int (*control)(sqlite3_file *file, int operation, void *argument);
    const char *unlisted; /* the name of a log or journal whose folder is not synced yet */
    const char *name;     /* NULL: the system has no such file */
    ino_t inode;
    struct timespec modified; /* at the last check */
    bool is_unwritten;        /* by this connection, since that check */
    bool is_database, has_lost_writes, rewrites_log;
};

static size_t tail_offset; /* the same for all layers */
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

static int write_file(sqlite3_file *file, const void *data, int len, sqlite3_int64 at)
{
    tail_of(file)->is_unwritten = false;
    return tail_of(file)->write(file, data, len, at);
}

static bool is_displaced(struct tail *tail)
{
    struct stat now;
    if (tail->name == NULL)
        return false;
    if (stat(tail->name, &now) != 0)
        return !td_errno_may_pass(errno);
    const bool is_overwritten = tail->rewrites_log && tail->is_unwritten &&
                                (now.st_mtim.tv_sec != tail->modified.tv_sec ||
                                 now.st_mtim.tv_nsec != tail->modified.tv_nsec);
    tail->modified = now.st_mtim;
    tail->is_unwritten = true;
    return is_overwritten || now.st_ino != tail->inode;
}

/* A folder that cannot be read cannot be synced, now or later. */
static int sync_file(sqlite3_file *file, int flags)
{
    struct tail *tail = tail_of(file);
    if (tail->unlisted != NULL && td_folder_sync(tail->unlisted) != 0 && errno != EACCES)
        return SQLITE_IOERR_DIR_FSYNC;
    tail->unlisted = NULL;
    const int rc = tail->has_lost_writes ? SQLITE_IOERR_FSYNC : tail->sync(file, flags);
    tail->has_lost_writes = tail->is_database && (rc & 0xFF) == SQLITE_IOERR;
    return rc;
}

/* A layer above this one may have wrapped the database's file, but passes its controls on. */
static int control_file(sqlite3_file *file, int operation, void *argument)
{
    struct tail *tail = tail_of(file);
    if (operation == CONTROL_REWRITE_LOG)
        tail->rewrites_log = true;
    else if (operation == CONTROL_ASK_REWRITE_LOG)
        *(bool *)argument = tail->rewrites_log;
    else if (operation == CONTROL_CHECK_FILE)
        *(bool *)argument = is_displaced(tail);
    else
        return tail->control(file, operation, argument);
    return SQLITE_OK;
}

int store_vfs_rewrite(sqlite3_file *file)
{
    uint8_t piece[REWRITE_BYTES];
    sqlite3_int64 size = 0;
    int rc = file->pMethods->xFileSize(file, &size);
    for (sqlite3_int64 at = 0; at < size && rc == SQLITE_OK; at += REWRITE_BYTES) {
        const int len = size - at < REWRITE_BYTES ? (int)(size - at) : REWRITE_BYTES;
        rc = file->pMethods->xRead(file, piece, len, at);
        if (rc == SQLITE_OK)
            rc = file->pMethods->xWrite(file, piece, len, at);
    }
    return rc;
}

static int prepare_log(sqlite3_file *log, const char *name)
{
    sqlite3_file *database = sqlite3_database_file_object(name);
    bool rewrites = false;
    (void)database->pMethods->xFileControl(database, CONTROL_ASK_REWRITE_LOG, &rewrites);
    const int rc = rewrites ? store_vfs_rewrite(log) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        (void)log->pMethods->xClose(log);
        log->pMethods = NULL;
    }
    return rc;
}

static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags,
                     int *out_flags)
{
    sqlite3_vfs *below = ((struct store_vfs *)vfs)->below;
    const int rc = below->xOpen(below, name, file, flags, out_flags);
    if (rc == SQLITE_OK) {
        struct tail *tail = tail_of(file);
        struct stat about = {};
        const bool exists = name != NULL && stat(name, &about) == 0;
        *tail = (struct tail){
            .methods = *file->pMethods,
            .read = file->pMethods->xRead,
            .write = file->pMethods->xWrite,
            .sync = file->pMethods->xSync,
            .control = file->pMethods->xFileControl,
            .name = exists ? name : NULL,
            .inode = about.st_ino,
            .modified = about.st_mtim,
            .is_unwritten = true,
            .is_database = flags & SQLITE_OPEN_MAIN_DB,
            .unlisted = flags & (SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL) ? name : NULL};
        tail->methods.xRead = read_file;
        tail->methods.xWrite = write_file;
        tail->methods.xSync = sync_file;
        tail->methods.xFileControl = control_file;
        file->pMethods = &tail->methods;
    }
    return rc == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0 ? prepare_log(file, name) : rc;
}

void store_vfs_register(struct store_vfs *layer)
{
    const size_t align = _Alignof(struct tail);
    sqlite3_vfs *below = sqlite3_vfs_find(NULL);
    TD_ASSERT(below != NULL && layer->below == NULL);
    if (tail_offset == 0)
        tail_offset = ((size_t)below->szOsFile + align - 1u) / align * align;
    TD_ASSERT((size_t)below->szOsFile <= tail_offset);
    *layer = (struct store_vfs){*below, below};
    layer->vfs.pNext = NULL;
    layer->vfs.zName = "tandem";
    layer->vfs.szOsFile = (int)(tail_offset + sizeof(struct tail));
    layer->vfs.xOpen = open_file;
    const int rc = sqlite3_vfs_register(&layer->vfs, 1);
    TD_ASSERT(rc == SQLITE_OK);
}

void store_vfs_rewrite_log(sqlite3 *db)
{
    (void)sqlite3_file_control(db, "main", CONTROL_REWRITE_LOG, NULL);
}

int store_vfs_check_files(sqlite3 *db)
{
    sqlite3_file *log = store_log_file(db);
    bool displaced = false;
    (void)sqlite3_file_control(db, "main", CONTROL_CHECK_FILE, &displaced);
    if (!displaced && log != NULL)
        (void)log->pMethods->xFileControl(log, CONTROL_CHECK_FILE, &displaced);
    return displaced ? SQLITE_READONLY_DBMOVED : SQLITE_OK;
}

/* Without space, or with a reader in the way, the next commit tries again. */
static int on_commit(void *limit, sqlite3 *db, const char *name, int frames)
{
    if (frames < (intptr_t)limit)
        return SQLITE_OK;
    const int rc = sqlite3_wal_checkpoint_v2(db, name, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
    return (rc & 0xFF) == SQLITE_IOERR ? rc : SQLITE_OK;
}

void store_vfs_checkpoint_at(sqlite3 *db, int frames)
{
    (void)sqlite3_wal_hook(db, on_commit, (void *)(intptr_t)frames);
}

uint64_t store_failed_reads(void)
{
    return failed_reads;
}
