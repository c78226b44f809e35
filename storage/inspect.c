/* Opening a database only to learn whether its owner could: nothing on disk changes. */
#define _XOPEN_SOURCE 700 /* realpath */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "storage/chain_internal.h"

/* SQLite keeps its side files beside the target of a symbolic link. */
static const char *target_of(const char *path, char room[PATH_MAX])
{
    return realpath(path, room) != NULL ? room : path;
}

static bool stat_log(const char *path, struct stat *st)
{
    char room[PATH_MAX], name[PATH_MAX];
    return (size_t)snprintf(name, sizeof name, "%s-wal", target_of(path, room)) < sizeof name &&
           stat(name, st) == 0;
}

/* A log that cannot be examined counts, since the file alone would be read without its commits. */
bool store_has_log(const char *path)
{
    struct stat st;
    errno = ENAMETOOLONG;
    return stat_log(path, &st) || td_errno_may_pass(errno);
}

uint64_t store_log_bytes(const char *path)
{
    struct stat st;
    return stat_log(path, &st) ? (uint64_t)st.st_size : 0;
}

static enum td_error check_parts(const char *path, struct store_error *error)
{
    static const char *const PARTS[] = {"", "-wal", "-shm", ".lock"};
    char name[PATH_MAX];
    struct stat st;
    if (strlen(path) + 8u >= sizeof name)
        return store_fail(error, TD_E_IO, path, "the path is too long");
    for (size_t i = 0; i < sizeof PARTS / sizeof PARTS[0]; i++) {
        (void)snprintf(name, sizeof name, "%s%s", path, PARTS[i]);
        if (stat(name, &st) != 0)
            continue;
        if (!S_ISREG(st.st_mode))
            return store_fail(error, TD_E_IO, name, "this is not a plain file; move it away");
        if (access(name, R_OK | W_OK) != 0)
            return store_fail(error, TD_E_IO, name, "%s; check its owner and mode",
                              strerror(errno));
    }
    (void)snprintf(name, sizeof name, "%s", path);
    const char *folder = dirname(name);
    if (stat(folder, &st) == 0 && !S_ISDIR(st.st_mode))
        errno = ENOTDIR;
    else if (access(folder, W_OK | X_OK) == 0)
        return TD_OK;
    return store_fail(error, errno == ENOENT ? TD_E_NOTFOUND : TD_E_IO, path,
                      "its folder cannot be written: %s", strerror(errno));
}

enum td_error store_check_access(const char *path, struct store_error *error)
{
    char room[PATH_MAX];
    const enum td_error err = check_parts(path, error);
    return err == TD_OK ? check_parts(target_of(path, room), error) : err;
}

/* A reader of a file without a log would make one and leave it, unless it takes the file for
 * immutable. */
enum td_error store_sql_inspect(sqlite3 **db, const char *path, struct store_error *error)
{
    const enum td_error err = store_check_access(path, error);
    const int flags = SQLITE_OPEN_READONLY | (store_has_log(path) ? 0 : SQLITE_OPEN_URI);
    *db = NULL;
    return err == TD_OK ? store_sql_open(db, path, flags, error) : err;
}

/* The writer needs more tables than a reader. */
static enum td_error touch_tables(struct store_chain_reader *r, struct store_error *error)
{
    int rc = SQLITE_DONE;
    for (int t = STORE_META; t < r->tables_end && (rc == SQLITE_ROW || rc == SQLITE_DONE); t++) {
        sqlite3_stmt *q = NULL;
        rc = store_sql_select(r->db, &q, (enum store_table)t, "LIMIT 1");
        if (rc == SQLITE_OK)
            rc = sqlite3_step(q);
        sqlite3_finalize(q);
    }
    return store_sql_error(rc) == TD_OK ? TD_OK : store_sql_fail(error, r->path, r->db, rc);
}

enum td_error store_chain_inspect(struct store_chain_reader **out, const char *path,
                                  const struct td_hash *genesis, struct store_error *error)
{
    struct td_hash found;
    *out = NULL;
    enum td_error err = store_check_access(path, error);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_E_IO : err;
    if (td_file_is_missing(path) && store_log_bytes(path) > 0)
        return store_fail(error, TD_E_CORRUPT, path,
                          "a log (-wal) of an earlier one is beside it; move it away first");
    err = store_reader_open(out, path, genesis, !store_has_log(path), &found, error);
    if (err == TD_OK && (err = touch_tables(*out, error)) != TD_OK) {
        store_chain_reader_close(*out);
        *out = NULL;
    }
    return err;
}
