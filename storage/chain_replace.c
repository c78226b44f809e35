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

/* Does `path` hold anything that `with` has not: another chain, or blocks above its last?  One that
 * cannot be read at all holds nothing. */
static bool has_more(const char *path, const char *with)
{
    struct store_chain_reader *a = NULL, *b = NULL;
    struct td_hash genesis, same;
    struct store_error ignored;
    uint64_t final, old = 0, new = 0;
    if (access(path, F_OK) != 0)
        return false;
    if (store_reader_open(&a, with, NULL, true, &genesis, &ignored) != TD_OK)
        return true; /* whatever `path` is, this is no better */
    enum td_error err =
        store_reader_open(&b, path, &genesis, !store_has_log(path), &same, &ignored);
    bool more = err == TD_E_RANGE || err == TD_E_UNSUPPORTED;
    if (err == TD_OK)
        more = store_chain_heights(a, &final, &new) != TD_OK ||
               (store_chain_heights(b, &final, &old) == TD_OK && old >= new);
    store_chain_reader_close(a);
    store_chain_reader_close(b);
    return more;
}

enum td_error store_chain_may_replace(const char *path, const char *with, struct store_error *error)
{
    if (access(with, F_OK) != 0)
        return store_fail(error, TD_E_NOTFOUND, with, "it is not there");
    if (store_has_log(with))
        return store_fail(error, TD_E_IO, with, "it was not closed whole");
    return has_more(path, with)
               ? store_fail(error, TD_E_EXISTS, path, "it has more than what would replace it")
               : TD_OK;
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
