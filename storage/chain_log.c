/* SQLite writes each page to its write-ahead log with two system calls, which is a fifth of what a
 * changed page of the state costs.  This gathers them, between SQLite and the log's file.
 *
 *     log = header 32 | frames        frame = page number 4 | commit mark 4 | 16 | page
 *
 * Only the writer's own connection reads the frames of an open transaction, so only those may wait.
 * From the frame that commits until the next one that does not, every write goes through at once.
 * Source: sqlite.org/fileformat2.html, section 4.1. */
#include <string.h>

#include "storage/chain_internal.h"
#include "storage/vfs.h"

#define LOG_HEAD_BYTES 32
#define FRAME_HEAD_BYTES 24

static struct store_log *log_of(const sqlite3_file *f)
{
    return (struct store_log *)(uintptr_t)f->pMethods;
}

/* After a failure the bytes are gone, as is their transaction. */
static int flush(sqlite3_file *f)
{
    struct store_log *log = log_of(f);
    const int len = log->len;
    log->len = 0;
    return len == 0 ? SQLITE_OK : log->below->xWrite(f, log->bytes, len, log->offset);
}

static int log_write(sqlite3_file *f, const void *data, int len, sqlite3_int64 offset)
{
    struct store_log *log = log_of(f);
    if (len == FRAME_HEAD_BYTES && (offset - LOG_HEAD_BYTES) % log->frame_bytes == 0)
        log->gathering = memcmp((const uint8_t *)data + 4, "\0\0\0", 4) == 0;
    if (offset != log->offset + log->len || len > STORE_LOG_BYTES - log->len) {
        const int rc = flush(f);
        if (rc != SQLITE_OK)
            return rc;
        log->offset = offset;
    }
    if (len > STORE_LOG_BYTES)
        return log->below->xWrite(f, data, len, offset);
    memcpy(log->bytes + log->len, data, (size_t)len);
    log->len += len;
    return log->gathering ? SQLITE_OK : flush(f);
}

static int log_read(sqlite3_file *f, void *out, int len, sqlite3_int64 offset)
{
    const struct store_log *log = log_of(f);
    const bool waits = offset < log->offset + log->len && offset + len > log->offset;
    const int rc = waits ? flush(f) : SQLITE_OK;
    return rc == SQLITE_OK ? log->below->xRead(f, out, len, offset) : rc;
}

static int log_truncate(sqlite3_file *f, sqlite3_int64 size)
{
    const int rc = flush(f);
    return rc == SQLITE_OK ? log_of(f)->below->xTruncate(f, size) : rc;
}

static int log_sync(sqlite3_file *f, int flags)
{
    const int rc = flush(f);
    return rc == SQLITE_OK ? log_of(f)->below->xSync(f, flags) : rc;
}

static int log_size(sqlite3_file *f, sqlite3_int64 *out)
{
    const int rc = flush(f);
    return rc == SQLITE_OK ? log_of(f)->below->xFileSize(f, out) : rc;
}

int store_log_gather(struct store_log *log, sqlite3 *db)
{
    sqlite3_file *f = NULL;
    int64_t page_bytes = 0;
    int rc =
        store_sql_number(db, "SELECT page_size FROM pragma_page_size, sqlite_schema", &page_bytes);
    if (rc == SQLITE_OK) /* reading a table has opened the log */
        rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, (void *)&f);
    if (rc != SQLITE_OK || f == NULL || f->pMethods == NULL)
        return rc;
    log->below = f->pMethods;
    log->frame_bytes = FRAME_HEAD_BYTES + page_bytes;
    log->methods = *log->below;
    log->methods.xWrite = log_write;
    log->methods.xRead = log_read;
    log->methods.xTruncate = log_truncate;
    log->methods.xSync = log_sync;
    log->methods.xFileSize = log_size;
    f->pMethods = &log->methods;
    return SQLITE_OK;
}

sqlite3_file *store_log_file(sqlite3 *db)
{
    sqlite3_file *f = NULL;
    const int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, (void *)&f);
    return rc == SQLITE_OK && f != NULL && f->pMethods != NULL ? f : NULL;
}

int store_log_rewrite(sqlite3 *db)
{
    sqlite3_file *f = store_log_file(db);
    return f == NULL ? SQLITE_OK : store_vfs_rewrite(f);
}

int store_log_sync(sqlite3 *db)
{
    sqlite3_file *f = store_log_file(db);
    return f != NULL && f->pMethods->xSync(f, SQLITE_SYNC_NORMAL) == SQLITE_OK ? SQLITE_OK
                                                                               : SQLITE_IOERR_FSYNC;
}
