/* A database that goes, and another that takes its place. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "storage/chain_form.h"
#include "storage/chain_internal.h"

/* With the lock held.  The log first: left alone it would be read into whatever takes the name. */
static enum td_error remove_parts(const char *path, struct store_error *error)
{
    static const char *const ENDS[] = {"-wal", "-shm", ""};
    struct store_files files;
    store_chain_own_files(&files, path);
    for (size_t i = 0; i < sizeof ENDS / sizeof ENDS[0]; i++) {
        char name[PATH_MAX];
        if ((size_t)snprintf(name, sizeof name, "%s%s", path, ENDS[i]) >= sizeof name)
            return store_fail(error, TD_E_IO, path, "the path is too long");
        if (unlink(name) != 0 && errno != ENOENT)
            return store_fail(error, TD_E_IO, path, "cannot remove it: %s", strerror(errno));
    }
    if (files.id != 0 && (td_folder_sync(path) != 0 || !store_files_remove(&files)))
        return store_fail(error, TD_E_IO, path, "cannot remove its files (.pages): %s",
                          strerror(errno));
    return TD_OK;
}

enum td_error store_chain_remove(const char *path, struct store_error *error)
{
    int lock;
    enum td_error err = store_lock_take(&lock, path, error);
    if (err != TD_OK)
        return err;
    err = remove_parts(path, error);
    close(lock);
    return err;
}

static bool may_pass(enum td_error err)
{
    return err == TD_E_IO || err == TD_E_NOMEM || err == TD_E_BUSY;
}

/* Opens the database for the number of its last block.  *genesis: whose it must be, or NULL. */
static enum td_error read_height(uint64_t *out, struct td_hash *found, const char *path,
                                 const struct td_hash *genesis, struct store_error *error)
{
    struct store_chain_reader *r = NULL;
    uint64_t final;
    enum td_error err = store_reader_open(&r, path, genesis, !store_has_log(path), found, error);
    if (err == TD_OK && (err = store_chain_heights(r, &final, out)) != TD_OK)
        (void)store_fail(error, err, path, "cannot be read: %s", td_error_text(err));
    store_chain_reader_close(r);
    return err;
}

/* TD_E_EXISTS: `path` holds something that `with` has not: another chain, or blocks above its last.
 * A damaged one holds nothing.  An error that may pass decides nothing, and is returned. */
static enum td_error expect_less(const char *path, const char *with, struct store_error *error)
{
    struct td_hash genesis, same;
    struct store_error why;
    uint64_t old = 0, new = 0;
    if (td_file_is_missing(path))
        return TD_OK;
    enum td_error err = read_height(&new, &genesis, with, NULL, &why);
    bool has_more = true; /* if `with` is unusable, whatever `path` is */
    if (err == TD_OK) {
        err = read_height(&old, &same, path, &genesis, &why);
        has_more = err == TD_OK ? old >= new : err == TD_E_RANGE || err == TD_E_UNSUPPORTED;
    }
    if (may_pass(err)) {
        *error = why;
        return err;
    }
    return has_more ? store_fail(error, TD_E_EXISTS, path, "it has more than what would replace it")
                    : TD_OK;
}

enum td_error store_chain_may_replace(const char *path, const char *with, struct store_error *error)
{
    if (access(with, F_OK) != 0)
        return store_fail(error, TD_E_NOTFOUND, with, "it is not there");
    if (store_has_log(with))
        return store_fail(error, TD_E_IO, with, "it was not closed whole");
    return expect_less(path, with, error);
}

enum td_error store_chain_replace(const char *path, const char *with, struct store_error *error)
{
    int lock;
    if (access(with, F_OK) != 0) /* the usual case, which needs no lock */
        return store_fail(error, TD_E_NOTFOUND, with, "it is not there");
    enum td_error err = store_lock_take(&lock, path, error);
    if (err != TD_OK)
        return err;
    err = store_chain_may_replace(path, with, error);
    if (err == TD_OK)
        err = remove_parts(path, error);
    if (err == TD_OK && (td_folder_sync(path) != 0 || td_file_rename(with, path) != 0))
        err = store_fail(error, TD_E_IO, path, "cannot put it in place: %s", strerror(errno));
    close(lock);
    return err;
}
