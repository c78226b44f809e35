#define _POSIX_C_SOURCE 200809L
#include "storage/fault.h"

#include <errno.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "storage/fault_internal.h"
#include "storage/file_system.h"

#define SLOW_SYNC_S 2

static _Atomic int disk;
static _Atomic bool flip_due;

/* SQLite's own file follows in the same memory; vfs.szOsFile has room for both.  SQLite aligns
 * that to 8 bytes, which is all that its files ask for. */
struct file {
    sqlite3_file base;
    sqlite3_int64 last_offset; /* of the last write */
    int last_len;
    sqlite3_file real[];
};

static sqlite3_file *real_of(sqlite3_file *f)
{
    return ((struct file *)f)->real;
}

static bool is(enum store_fault fault)
{
    return atomic_load_explicit(&disk, memory_order_relaxed) == (int)fault;
}

/* ---- what may fail */

static int file_write(sqlite3_file *f, const void *data, int len, sqlite3_int64 offset)
{
    if (is(STORE_FAULT_FULL))
        return SQLITE_FULL;
    ((struct file *)f)->last_offset = offset;
    ((struct file *)f)->last_len = len;
    return real_of(f)->pMethods->xWrite(real_of(f), data, len, offset);
}

/* The second half of the last write never got to the disk. */
static void lose_power(sqlite3_file *f)
{
    const struct file *at = (const struct file *)f;
    int half = at->last_len / 2;
    void *zeros = calloc(1, (size_t)half + 1u);
    if (zeros != NULL && at->last_len > 0)
        (void)real_of(f)->pMethods->xWrite(real_of(f), zeros, at->last_len - half,
                                           at->last_offset + half);
    (void)kill(getpid(), SIGKILL);
}

static void delay_sync(void)
{
    struct timespec left = {.tv_sec = SLOW_SYNC_S};
    while (is(STORE_FAULT_SLOW) && nanosleep(&left, &left) != 0)
        ;
}

static int file_sync(sqlite3_file *f, int flags)
{
    if (is(STORE_FAULT_EIO))
        return SQLITE_IOERR_FSYNC;
    if (is(STORE_FAULT_TORN))
        lose_power(f);
    delay_sync();
    return real_of(f)->pMethods->xSync(real_of(f), flags);
}

/* ---- the same for the files of a converted database */

static struct store_file_system real_system;
static _Thread_local off_t half_written; /* the middle of this thread's last write; 0: synced */

static int log_file_write(int fd, struct td_bytes bytes, uint64_t offset)
{
    if (is(STORE_FAULT_FULL)) {
        errno = ENOSPC;
        return -1;
    }
    half_written = (off_t)(offset + bytes.len / 2u);
    return real_system.write(fd, bytes, offset);
}

static int log_file_sync(int fd)
{
    if (is(STORE_FAULT_EIO)) {
        errno = EIO;
        return -1;
    }
    if (is(STORE_FAULT_TORN) && (half_written == 0 || ftruncate(fd, half_written) == 0))
        (void)kill(getpid(), SIGKILL);
    delay_sync();
    half_written = 0;
    return real_system.sync(fd);
}

/* ---- what is passed on */

static int file_close(sqlite3_file *f)
{
    return real_of(f)->pMethods->xClose(real_of(f));
}

static int file_read(sqlite3_file *f, void *out, int len, sqlite3_int64 offset)
{
    return real_of(f)->pMethods->xRead(real_of(f), out, len, offset);
}

static int file_truncate(sqlite3_file *f, sqlite3_int64 size)
{
    return real_of(f)->pMethods->xTruncate(real_of(f), size);
}

static int file_size(sqlite3_file *f, sqlite3_int64 *out)
{
    return real_of(f)->pMethods->xFileSize(real_of(f), out);
}

static int file_lock(sqlite3_file *f, int level)
{
    return real_of(f)->pMethods->xLock(real_of(f), level);
}

static int file_unlock(sqlite3_file *f, int level)
{
    return real_of(f)->pMethods->xUnlock(real_of(f), level);
}

static int file_reserved(sqlite3_file *f, int *out)
{
    return real_of(f)->pMethods->xCheckReservedLock(real_of(f), out);
}

static int file_control(sqlite3_file *f, int op, void *arg)
{
    return real_of(f)->pMethods->xFileControl(real_of(f), op, arg);
}

static int file_sector(sqlite3_file *f)
{
    return real_of(f)->pMethods->xSectorSize(real_of(f));
}

static int file_device(sqlite3_file *f)
{
    return real_of(f)->pMethods->xDeviceCharacteristics(real_of(f));
}

static int shm_map(sqlite3_file *f, int region, int bytes, int extend, void volatile **out)
{
    return real_of(f)->pMethods->xShmMap(real_of(f), region, bytes, extend, out);
}

static int shm_lock(sqlite3_file *f, int offset, int count, int flags)
{
    return real_of(f)->pMethods->xShmLock(real_of(f), offset, count, flags);
}

static void shm_barrier(sqlite3_file *f)
{
    real_of(f)->pMethods->xShmBarrier(real_of(f));
}

static int shm_unmap(sqlite3_file *f, int forget)
{
    return real_of(f)->pMethods->xShmUnmap(real_of(f), forget);
}

/* Version 2: without memory-mapped pages, whose writes nobody here would see. */
static const sqlite3_io_methods METHODS = {.iVersion = 2,
                                           .xClose = file_close,
                                           .xRead = file_read,
                                           .xWrite = file_write,
                                           .xTruncate = file_truncate,
                                           .xSync = file_sync,
                                           .xFileSize = file_size,
                                           .xLock = file_lock,
                                           .xUnlock = file_unlock,
                                           .xCheckReservedLock = file_reserved,
                                           .xFileControl = file_control,
                                           .xSectorSize = file_sector,
                                           .xDeviceCharacteristics = file_device,
                                           .xShmMap = shm_map,
                                           .xShmLock = shm_lock,
                                           .xShmBarrier = shm_barrier,
                                           .xShmUnmap = shm_unmap};

static int vfs_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *f, int flags, int *out_flags)
{
    sqlite3_vfs *below = vfs->pAppData;
    int rc = below->xOpen(below, name, real_of(f), flags, out_flags);
    /* SQLite closes a file whose methods are set, even after a failure. */
    f->pMethods = real_of(f)->pMethods != NULL ? &METHODS : NULL;
    return rc;
}

bool store_fault_install(void)
{
    static sqlite3_vfs vfs;
    if (vfs.zName != NULL)
        return true;
    sqlite3_vfs *below = sqlite3_vfs_find(NULL);
    if (below == NULL)
        return false;
    real_system = store_file_system;
    store_file_system.write = log_file_write;
    store_file_system.sync = log_file_sync;
    vfs = *below; /* paths, time and the rest are the system's; they take no file of ours */
    vfs.pNext = NULL;
    vfs.zName = "tandem-fault";
    vfs.szOsFile = (int)offsetof(struct file, real) + below->szOsFile;
    vfs.pAppData = below;
    vfs.xOpen = vfs_open;
    return sqlite3_vfs_register(&vfs, 1) == SQLITE_OK;
}

void store_fault_disk_set(enum store_fault fault)
{
    if (atomic_exchange(&disk, (int)fault) != (int)fault && fault == STORE_FAULT_FLIP)
        atomic_store(&flip_due, true);
}

enum store_fault store_fault_disk(void)
{
    return (enum store_fault)atomic_load(&disk);
}

enum store_fault store_fault_disk_parse(const char *word)
{
    static const char *const words[] = {"", "full", "eio", "slow", "torn", "flip"};
    for (int i = 1; i < 6; i++)
        if (strcmp(word, words[i]) == 0)
            return (enum store_fault)i;
    return STORE_FAULT_NONE;
}

/* ---- rot */

/* One bit in the middle of a blob, through SQLite: the page stays well formed, as it does where a
 * disk damages what a row holds. */
static bool flip(sqlite3 *db, const char *table, const char *column, const char *where)
{
    char sql[400];
    sqlite3_stmt *q = NULL;
    uint8_t *copy = NULL;
    int len = 0;
    snprintf(sql, sizeof sql, "SELECT %s FROM %s WHERE %s", column, table, where);
    if (sqlite3_prepare_v2(db, sql, -1, &q, NULL) == SQLITE_OK && sqlite3_step(q) == SQLITE_ROW &&
        (len = sqlite3_column_bytes(q, 0)) > 0 && (copy = malloc((size_t)len)) != NULL) {
        memcpy(copy, sqlite3_column_blob(q, 0), (size_t)len);
        copy[len / 2] ^= 1u;
    }
    sqlite3_finalize(q);
    q = NULL;
    snprintf(sql, sizeof sql, "UPDATE %s SET %s = ?1 WHERE %s", table, column, where);
    bool good = copy != NULL && sqlite3_prepare_v2(db, sql, -1, &q, NULL) == SQLITE_OK &&
                sqlite3_bind_blob(q, 1, copy, len, SQLITE_STATIC) == SQLITE_OK &&
                sqlite3_step(q) == SQLITE_DONE;
    sqlite3_finalize(q);
    free(copy);
    return good;
}

/* The oldest block with a payload. */
#define OLD                                                                                        \
    "(SELECT min(height) FROM blocks WHERE payload_root IN (SELECT root FROM payloads)"            \
    " AND height IN (SELECT number FROM certs WHERE kind = 0))"

void store_fault_rot(sqlite3 *db)
{
    if (!atomic_load_explicit(&flip_due, memory_order_relaxed) ||
        !atomic_exchange(&flip_due, false))
        return;
    bool all = flip(db, "payloads", "payload",
                    "root = (SELECT payload_root FROM blocks WHERE height = " OLD ")") &&
               flip(db, "certs", "bytes", "kind = 0 AND number = " OLD) &&
               flip(db, "blocks", "header", "height = " OLD);
    if (!all) /* there is no such block yet */
        atomic_store(&flip_due, true);
}

bool store_fault_guard_flip(const char *path)
{
    sqlite3 *db = NULL;
    bool good = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK &&
                flip(db, "slots", "bytes", "slot = 0");
    return sqlite3_close(db) == SQLITE_OK && good;
}
