/* What is in the log goes to the database: 64 MiB at a time, a third of a second of writing.  A
 * commit that did it itself would keep everybody waiting for that long; so a thread with a
 * connection of its own does it beside the writer, and the writer only what was logged meanwhile.
 *
 *     commit: log is long ─▶ [sweep: most of it] ─▶ commit: the rest ─▶ the log starts over
 *
 * Readers and the writer go on during a sweep; SQLite sees to it that nobody's view loses a page.
 *
 * A sweep begins only after a commit has added to the log, and no other checkpoint runs until it
 * ends.  So no commit can restart the log under it, which SQLite up to 3.51.2 would not survive
 * (see jobs_sqlite.c).
 */
#include "base/host/scheduling.h"
#include "storage/chain_writer.h"

#define READERS_WAIT_MS 20

/* Where a reader's old view is in the way the rest waits for the next time.  Without space the next
 * commit tries again: what was committed stays in the log. */
static int copy_log(sqlite3 *db)
{
    int rc = sqlite3_wal_checkpoint_v2(db, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
    return (rc & 0xFF) == SQLITE_BUSY || (rc & 0xFF) == SQLITE_LOCKED ? SQLITE_OK : rc;
}

/* SQLite syncs the database only in a checkpoint that reaches the end of the log, which a sweep
 * beside commits does not.  The writer's sync would then wait for all of the sweep's pages. */
static int sync_database(sqlite3 *db)
{
    sqlite3_file *f = NULL;
    const int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&f);
    return rc == SQLITE_OK && f->pMethods->xSync(f, SQLITE_SYNC_NORMAL) == SQLITE_OK
               ? SQLITE_OK
               : SQLITE_IOERR_FSYNC;
}

/* The log starts over only when nobody reads it, and execution reads the state nearly all the time,
 * in short transactions: the writer waits for the one under way, but not for a long reader. */
static int copy_rest(sqlite3 *db)
{
    sqlite3_busy_timeout(db, READERS_WAIT_MS);
    int rc = sqlite3_wal_checkpoint_v2(db, NULL, SQLITE_CHECKPOINT_RESTART, NULL, NULL);
    sqlite3_busy_timeout(db, STORE_BUSY_TIMEOUT_MS);
    return (rc & 0xFF) == SQLITE_BUSY || (rc & 0xFF) == SQLITE_LOCKED ? SQLITE_OK : rc;
}

static void *sweep(void *arg)
{
    struct store_chain *c = arg;
    struct store_error why;
    sqlite3 *db;
    td_thread_name("sweep");
    td_schedule_as_batch();
    c->sweep_rc = SQLITE_OK;
    /* Without a connection the writer does it all. */
    if (store_sql_open(&db, c->path, SQLITE_OPEN_READWRITE, &why) == TD_OK) {
        sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        c->sweep_rc = copy_log(db);
        if (c->sweep_rc == SQLITE_OK)
            c->sweep_rc = sync_database(db);
        sqlite3_close(db);
    }
    atomic_store(&c->swept, true);
    return NULL;
}

/* SQLITE_OK, or why something may not be on disk. */
static int end_sweep(struct store_chain *c)
{
    pthread_join(c->sweeper, NULL);
    c->sweeping = false;
    return store_sql_full(c->sweep_rc) ? SQLITE_OK : c->sweep_rc;
}

int store_sweep_next(struct store_chain *c)
{
    int rc = SQLITE_OK;
    bool due = c->log_pages - c->log_checkpointed >= c->checkpoint_pages;
    if (c->sweeping && !atomic_load(&c->swept))
        return SQLITE_OK;
    if (c->sweeping)
        rc = end_sweep(c);
    else if (!due)
        return SQLITE_OK;
    else if (c->background) {
        atomic_store(&c->swept, false);
        c->sweeping = pthread_create(&c->sweeper, NULL, sweep, c) == 0;
        if (c->sweeping)
            return SQLITE_OK;
    }
    if (rc == SQLITE_OK)
        rc = copy_rest(c->db);
    if (store_sql_full(rc))
        return SQLITE_OK;
    c->log_checkpointed = c->log_pages;
    return rc;
}

void store_sweep_stop(struct store_chain *c)
{
    if (c->sweeping && end_sweep(c) != SQLITE_OK)
        c->dead = true; /* so that closing keeps the log */
}
