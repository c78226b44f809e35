/* storage/jobs in a file: damage, other files, older versions. */
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <utime.h>

#include "base/host/checksum.h"
#include "base/host/mem.h"
#include "tests/storage/chain_folder.h"
#include "tests/storage/jobs_fixture.h"

static const char *path_of(void)
{
    return chain_folder_file("jobs.db");
}

void fixture_make(void)
{
    chain_folder_make();
}

void fixture_remove(void)
{
    chain_folder_remove();
}

enum td_error fixture_open(struct store_jobs **out, bool create, struct store_error *error)
{
    return store_jobs_open(out, path_of(), create, error);
}

void fixture_sql(const char *sql)
{
    sqlite3 *db;
    cr_assert_eq(sqlite3_open(path_of(), &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK, "%s", sqlite3_errmsg(db));
    sqlite3_close(db);
}

TestSuite(storage_jobs_sqlite, .init = fixture_make, .fini = fixture_remove);

Test(storage_jobs_sqlite, files_of_others_and_damage)
{
    struct store_jobs *jobs;
    cr_assert_eq(fixture_open(&jobs, false, &e), TD_E_NOTFOUND);
    jobs = open_jobs();
    uint64_t id = add(jobs, "some bytes that are easy to find", 0);
    store_jobs_close(jobs);

    FILE *f = fopen(path_of(), "r+b");
    static char all[1 << 17];
    size_t len = fread(all, 1, sizeof all, f), at = 0;
    while (at < len && memcmp(all + at, "easy to find", 12) != 0)
        at++;
    cr_assert_lt(at, len);
    fseek(f, (long)at, SEEK_SET);
    fputc('E', f);
    fclose(f);
    jobs = open_jobs();
    struct td_arena arena;
    struct td_bytes bytes;
    cr_assert_eq(td_mem_arena_new(&arena, 1u << 16), TD_OK);
    cr_assert_eq(store_jobs_input(jobs, id, &arena, &bytes, &e), TD_E_CORRUPT);
    td_mem_arena_free(&arena);
    store_jobs_close(jobs);

    f = fopen(path_of(), "wb");
    fputs("this is no database, but long enough to look like something", f);
    fclose(f);
    cr_assert_neq(fixture_open(&jobs, true, &e), TD_OK);
}

/* ---- checkpoints, seen through the locks of all connections in this process */

enum { WRITE_LOCK, CHECKPOINT_LOCK }; /* their offsets in SQLite's WAL index */

static sqlite3_io_methods watching, watched;
static bool write_locked;
static unsigned checkpoints, unguarded;

static int watch_lock(sqlite3_file *file, int offset, int count, int flags)
{
    const int rc = watched.xShmLock(file, offset, count, flags);
    const bool taken = (flags & SQLITE_SHM_LOCK) != 0;
    if (rc == SQLITE_OK && offset == WRITE_LOCK)
        write_locked = taken;
    if (rc == SQLITE_OK && offset == CHECKPOINT_LOCK && count == 1 && taken) {
        checkpoints++;
        unguarded += write_locked ? 0u : 1u;
    }
    return rc;
}

static int watch_connection(sqlite3 *db, char **error, const void *api)
{
    sqlite3_file *file;
    (void)error, (void)api;
    cr_assert_eq(sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file), SQLITE_OK);
    watching = watched = *file->pMethods;
    watching.xShmLock = watch_lock;
    file->pMethods = &watching;
    return SQLITE_OK;
}

Test(storage_jobs_sqlite, no_commit_can_run_beside_a_checkpoint_and_the_log_stays_short)
{
    static char input[1 << 20];
    struct stat log;
    cr_assert_eq(sqlite3_auto_extension((void (*)(void))watch_connection), SQLITE_OK);
    struct store_jobs *jobs[2] = {open_jobs(), open_jobs()};
    memset(input, 'x', sizeof input - 1u);
    for (unsigned i = 0; i < 14; i++) {
        input[0] = (char)('a' + i);
        add(jobs[i % 2u], input, 0);
    }
    cr_expect_geq(checkpoints, 3);
    cr_assert_eq(stat(chain_folder_file("jobs.db-wal"), &log), 0);
    cr_expect_lt(log.st_size, 6 << 20);
    store_jobs_close(jobs[0]);
    cr_expect_eq(unguarded, 0);
    cr_expect_eq(get(jobs[1], 14).id, 14);
    store_jobs_close(jobs[1]);
    sqlite3_reset_auto_extension();
}

static void put_old(const char *table, int id, const char *text, const char *summed)
{
    char sql[200];
    snprintf(sql, sizeof sql, "INSERT INTO %s VALUES (%d, CAST('%s' AS BLOB), %" PRId64 ")", table,
             id, text, (int64_t)td_checksum(td_bytes_of_text(summed)));
    fixture_sql(sql);
}

/* Version 1 had jobs that need no others, and their bytes by id with a checksum. */
Test(storage_jobs_sqlite, an_older_store_goes_on)
{
    struct td_bytes bytes;
    uint64_t old = 2;
    fixture_sql("PRAGMA application_id = 1415858786; PRAGMA user_version = 1;"
                "CREATE TABLE jobs(id INTEGER PRIMARY KEY AUTOINCREMENT, key UNIQUE, kind, state,"
                " attempt, added, changed, lease_end, worker, reason);"
                "CREATE TABLE inputs(id, bytes, sum); CREATE TABLE proofs(id, bytes, sum);"
                "INSERT INTO jobs VALUES (1, randomblob(32), 7, 2, 1, 0, 0, 0, 'a', ''),"
                " (2, randomblob(32), 7, 0, 0, 0, 0, 0, '', '')");
    put_old("inputs", 1, "damaged", "whole");
    put_old("proofs", 1, "proof", "proof");
    put_old("inputs", 2, "old", "old");
    struct store_jobs *jobs = open_jobs();
    cr_assert_eq(store_jobs_input(jobs, 1, NULL, &bytes, &e), TD_E_CORRUPT);
    expect_text(jobs, 1, true, "proof");
    expect_text(jobs, old, false, "old");
    uint64_t next = add_after(jobs, "next", &old, 1);
    finish(jobs, lease(jobs, "a", 20), "p", 21);
    cr_assert_eq(lease(jobs, "a", 22).id, next);
    store_jobs_close(jobs);
}

static bool was_touched(void)
{
    struct stat status;
    cr_assert_eq(stat(path_of(), &status), 0);
    cr_assert_eq(utime(path_of(), &(struct utimbuf){}), 0);
    return status.st_mtime != 0;
}

Test(storage_jobs_sqlite, waiting_workers_hear_of_jobs_and_not_of_heartbeats)
{
    struct store_jobs *jobs = open_jobs();
    (void)was_touched();
    cr_expect(nothing_for(jobs, "a", 0) && !was_touched());
    add(jobs, "one", 0);
    cr_expect(was_touched());
    const struct store_job job = lease(jobs, "a", 0);
    cr_expect(!was_touched());
    finish(jobs, job, "proof", 1);
    cr_expect(was_touched());
    store_jobs_close(jobs);
}
