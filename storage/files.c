/* The folder of a converted database: its names, and the calls that change it. */
#define _XOPEN_SOURCE 700 /* realpath */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "base/host/secret.h"
#include "storage/chain_internal.h"
#include "storage/file_system.h"
#include "storage/files_internal.h"

#define NAME_FORMAT "%016" PRIx64 "-%08" PRIu64
#define NAME_BYTES 40u

/* ---- the system's calls */

/* A leftover is not truncated but replaced, so that its name is written anew too. */
static int system_open(const char *path, bool empty)
{
    if (empty && unlink(path) != 0 && errno != ENOENT)
        return -1;
    return open(path, O_RDWR | O_CLOEXEC | (empty ? O_CREAT | O_EXCL : 0), S_IRUSR | S_IWUSR);
}

static int system_write(int fd, struct td_bytes bytes, uint64_t offset)
{
    for (size_t done = 0; done < bytes.len;) {
        const ssize_t n = pwrite(fd, bytes.ptr + done, bytes.len - done, (off_t)(offset + done));
        if (n < 0 && errno != EINTR)
            return -1;
        done += n < 0 ? 0 : (size_t)n;
    }
    return 0;
}

static int system_sync_folder(const char *folder)
{
    char inside[STORE_FILES_PATH_BYTES];
    (void)snprintf(inside, sizeof inside, "%s/.", folder);
    return td_folder_sync(inside);
}

struct store_file_system store_file_system = {system_open, system_write, fdatasync,
                                              system_sync_folder, unlink};

int store_file_open(const struct store_files *f, uint64_t number, bool empty)
{
    char path[STORE_FILES_PATH_BYTES];
    store_files_path(f, path, number);
    return store_file_system.open(path, empty);
}

int store_file_write(int fd, struct td_bytes bytes, uint64_t offset)
{
    return store_file_system.write(fd, bytes, offset);
}

int store_file_sync(int fd)
{
    return store_file_system.sync(fd);
}

int store_files_sync(const struct store_files *f)
{
    return store_file_system.sync_folder(f->folder);
}

/* ---- names */

bool store_files_locate(struct store_files *out, const char *path)
{
    char target[PATH_MAX];
    out->id = 0;
    return (size_t)snprintf(out->folder, sizeof out->folder, "%s.pages",
                            realpath(path, target) != NULL ? target : path) < sizeof out->folder;
}

struct store_space store_chain_space(const char *path)
{
    struct store_files files;
    struct store_space space = {.database_bytes = td_disk_free_bytes(path)};
    space.apart = store_files_locate(&files, path) && td_disks_differ(path, files.folder);
    space.pages_bytes = space.apart ? td_disk_free_bytes(files.folder) : space.database_bytes;
    return space;
}

enum td_error store_files_create(struct store_files *f, struct store_error *error)
{
    do
        td_secret_random(&f->id, sizeof f->id);
    while (f->id == 0);
    /* A folder that is there may be left by a process that was killed before it synced the name. */
    if (td_folder_make(f->folder, NULL) != 0 || td_folder_sync(f->folder) != 0)
        return store_fail(error, TD_E_IO, f->folder, "cannot make this folder: %s",
                          strerror(errno));
    return TD_OK;
}

void store_files_path(const struct store_files *f, char out[STORE_FILES_PATH_BYTES],
                      uint64_t number)
{
    (void)snprintf(out, STORE_FILES_PATH_BYTES, "%s/" NAME_FORMAT, f->folder, f->id, number);
}

/* Accepts only what store_files_path writes. */
static struct store_files_entry entry_of(const char *name)
{
    char again[NAME_BYTES], *end;
    struct store_files_entry e = {.name = name, .id = strtoull(name, &end, 16)};
    e.number = *end == '-' ? strtoull(end + 1, NULL, 10) : 0;
    (void)snprintf(again, sizeof again, NAME_FORMAT, e.id, e.number);
    return strcmp(again, name) == 0 ? e : (struct store_files_entry){.name = name};
}

int store_files_each(const struct store_files *f,
                     void (*each)(void *ctx, const struct store_files_entry *e), void *ctx)
{
    DIR *folder = opendir(f->folder);
    int cause = 0, skipped = 0;
    if (folder == NULL)
        return errno == ENOENT || errno == ENOTDIR ? 0 : errno;
    for (const struct dirent *d; (d = td_folder_next(folder, &cause)) != NULL;) {
        struct stat st;
        if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
            continue;
        /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd cannot fail here */
        if (fstatat(dirfd(folder), d->d_name, &st, 0) != 0) {
            skipped = errno == ENOENT ? skipped : errno;
            continue;
        }
        struct store_files_entry e = entry_of(d->d_name);
        e.bytes = (uint64_t)st.st_size;
        each(ctx, &e);
    }
    (void)closedir(folder);
    return cause != 0 ? cause : skipped;
}

/* ---- deleting */

struct removal {
    const struct store_files *files;
    const struct store_list *kept; /* NULL: none is */
    int error;
};

static bool is_kept(const struct store_list *list, uint64_t number)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->files[i].number >= number)
            return list->files[i].number == number;
    return true; /* a checkpoint may be writing it */
}

static void remove_one(void *ctx, const struct store_files_entry *e)
{
    struct removal *r = ctx;
    char path[STORE_FILES_PATH_BYTES];
    if (e->id == 0 || e->id != r->files->id || (r->kept != NULL && is_kept(r->kept, e->number)))
        return;
    store_files_path(r->files, path, e->number);
    if (store_file_system.remove(path) != 0 && errno != ENOENT)
        r->error = errno;
}

void store_files_remove_unlisted(const struct store_files *f, const struct store_list *list)
{
    store_files_each(f, remove_one, &(struct removal){.files = f, .kept = list});
}

bool store_files_remove(const struct store_files *f)
{
    struct removal r = {.files = f};
    const int cause = store_files_each(f, remove_one, &r);
    (void)rmdir(f->folder);
    errno = cause != 0 ? cause : r.error;
    return errno == 0;
}
