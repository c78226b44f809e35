#define _POSIX_C_SOURCE 200809L
#include "base/host/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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
    return rc;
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
        } else if (stat(part, &about) != 0 || !S_ISDIR(about.st_mode)) {
            errno = ENOTDIR;
            return -1;
        }
    }
    return 0;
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
