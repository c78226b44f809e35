#define _XOPEN_SOURCE 700 /* nftw */
#include "base/host/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REMOVE_DESCRIPTORS 16 /* open at once while a tree is walked */

int td_folder_sync(const char *path)
{
    char copy[PATH_MAX];
    size_t len = strlen(path);
    if (len >= sizeof copy) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(copy, path, len + 1u);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    int rc = fsync(fd), kept = errno;
    close(fd);
    errno = kept;
    /* Some network and FUSE file systems cannot sync a folder, and offer nothing in its place. */
    return rc != 0 && errno == EINVAL ? 0 : rc;
}

static int remove_entry(const char *path, const struct stat *about, int kind, struct FTW *walk)
{
    (void)about;
    (void)kind;
    (void)walk;
    return remove(path);
}

int td_folder_remove(const char *path)
{
    return nftw(path, remove_entry, REMOVE_DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}

int td_folder_make(const char *path, bool *made)
{
    char part[PATH_MAX];
    struct stat about;
    size_t len = strlen(path);
    if (made != NULL)
        *made = false;
    if (len == 0 || len >= sizeof part) {
        errno = len == 0 ? ENOENT : ENAMETOOLONG;
        return -1;
    }
    for (size_t i = 1; i <= len; i++) {
        if (i < len && path[i] != '/')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        if (mkdir(part, S_IRWXU) == 0) {
            if (made != NULL)
                *made = true;
            if (td_folder_sync(part) != 0)
                return -1;
        } else if (errno != EEXIST) {
            return -1;
        } else if (stat(part, &about) != 0) {
            errno = errno == ENOENT ? ENOTDIR : errno; /* a link that leads nowhere */
            return -1;
        } else if (!S_ISDIR(about.st_mode)) {
            errno = ENOTDIR;
            return -1;
        }
    }
    return 0;
}

const struct dirent *td_folder_next(DIR *folder, int *cause)
{
    errno = 0;
    const struct dirent *entry = readdir(folder);
    *cause = entry == NULL ? errno : 0;
    return entry;
}

bool td_program_path(char *out, size_t cap, const char *name)
{
    ssize_t len = readlink("/proc/self/exe", out, cap);
    bool good = len > 0 && out[0] == '/' && (size_t)len + (name != NULL ? strlen(name) : 0) < cap;
    out[good ? len : 0] = '\0';
    if (good && name != NULL)
        memcpy(strrchr(out, '/') + 1, name, strlen(name) + 1);
    return good;
}
