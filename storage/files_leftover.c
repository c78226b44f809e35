#define _GNU_SOURCE /* statx */
#include "storage/files_leftover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "storage/chain_internal.h"
#include "storage/file_system.h"

#define NOTE_BYTES 64u

struct identity {
    uint64_t inode, birth_ns; /* an inode's number is used again */
};

static bool identify(struct identity *out, const char *path)
{
    struct statx file;
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &file) != 0)
        return false;
    *out = (struct identity){file.stx_ino, (uint64_t)file.stx_btime.tv_sec * UINT64_C(1000000000) +
                                               file.stx_btime.tv_nsec};
    return true;
}

static const char *note_of(char out[STORE_FILES_PATH_BYTES], const struct store_files *f)
{
    (void)snprintf(out, STORE_FILES_PATH_BYTES, "%s.draft", f->folder);
    return out;
}

enum td_error store_leftover_note(const struct store_files *f, const char *path,
                                  struct store_error *error)
{
    char name[STORE_FILES_PATH_BYTES], line[NOTE_BYTES];
    struct identity file = {0, 0};
    if (path != NULL && !identify(&file, path))
        return store_fail(error, TD_E_IO, path, "%s", strerror(errno));
    (void)snprintf(line, sizeof line, "%016" PRIx64 " %" PRIx64 " %" PRIx64 "\n", f->id, file.inode,
                   file.birth_ns);
    const struct td_bytes text = td_bytes_of_text(line);
    return td_file_replace(note_of(name, f), 0600, &text, 1) == 0
               ? TD_OK
               : store_fail(error, TD_E_IO, name, "cannot write it: %s", strerror(errno));
}

bool store_leftover_find(struct store_leftover *out, const char *path)
{
    char name[STORE_FILES_PATH_BYTES], *at;
    struct identity noted, file;
    size_t len;
    uint8_t *text = store_files_locate(&out->files, path)
                        ? td_file_read(note_of(name, &out->files), NOTE_BYTES, &len)
                        : NULL;
    if (text == NULL)
        return false;
    out->files.id = strtoull((const char *)text, &at, 16);
    noted.inode = strtoull(at, &at, 16);
    noted.birth_ns = strtoull(at, NULL, 16);
    free(text);
    out->undecided = noted.inode != 0;
    return !out->undecided ||
           (identify(&file, path) && file.inode == noted.inode && file.birth_ns == noted.birth_ns);
}

/* A power cut must not bring back files whose note is gone. */
static bool remove_durably(const struct store_files *f)
{
    return store_files_remove(f) &&
           (store_files_sync(f) == 0 || (errno == ENOENT && td_folder_sync(f->folder) == 0));
}

void store_leftover_end(const struct store_files *f, bool listed)
{
    char name[STORE_FILES_PATH_BYTES];
    if (listed || remove_durably(f))
        (void)unlink(note_of(name, f));
}

struct later {
    const struct store_files *files;
    uint64_t last;
};

static void remove_later(void *ctx, const struct store_files_entry *e)
{
    const struct later *l = ctx;
    char path[STORE_FILES_PATH_BYTES];
    if (e->id != l->files->id || e->number <= l->last)
        return;
    store_files_path(l->files, path, e->number);
    (void)store_file_system.remove(path);
}

void store_files_remove_after(const struct store_files *f, uint64_t last)
{
    store_files_each(f, remove_later, &(struct later){f, last});
}
