/* A library to preload that makes the system's calls on one folder fail.
 *
 * FAILURE_FOLDER: the absolute path below which calls count.
 * FAILURE_CALL:   the number of the one call that fails with EIO, from 1.  It is named on standard
 *                 error, in a line that begins with "injected:".
 * FAILURE_LINKS:  if set, the folder is like a FUSE mount that has no hard links, no flags for
 *                 rename, no flock and no sync of a folder. */
#define _GNU_SOURCE 1 /* RTLD_NEXT, syscall, renameat2 */
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static atomic_long calls;

static bool is_inside(const char *path)
{
    const char *folder = getenv("FAILURE_FOLDER");
    return folder != NULL && strncmp(path, folder, strlen(folder)) == 0;
}

static bool fails(const char *call, const char *path)
{
    const char *number = getenv("FAILURE_CALL");
    if (number == NULL || !is_inside(path) || ++calls != strtol(number, NULL, 10))
        return false;
    (void)dprintf(STDERR_FILENO, "injected: %s %s\n", call, path);
    errno = EIO;
    return true;
}

static const char *path_of(char path[PATH_MAX], int fd)
{
    char name[32];
    (void)snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    const ssize_t len = readlink(name, path, PATH_MAX - 1);
    path[len > 0 ? len : 0] = '\0';
    return path;
}

static bool fails_on(const char *call, int fd)
{
    char path[PATH_MAX];
    return fails(call, path_of(path, fd));
}

static bool is_refused(const char *path, int cause)
{
    if (getenv("FAILURE_LINKS") == NULL || !is_inside(path))
        return false;
    errno = cause;
    return true;
}

static bool is_refused_folder(int fd, int cause)
{
    char path[PATH_MAX];
    struct stat about;
    return fstat(fd, &about) == 0 && S_ISDIR(about.st_mode) && is_refused(path_of(path, fd), cause);
}

/* With 64-bit offsets the headers give these functions the names that Tandem and SQLite call. */

int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    const int mode = (flags & O_CREAT) != 0 ? va_arg(args, int) : 0;
    va_end(args);
    return fails("open", path) ? -1 : (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

FILE *fopen(const char *restrict path, const char *restrict mode)
{
    FILE *(*real)(const char *, const char *);
    void *symbol = dlsym(RTLD_NEXT, "fopen64");
    memcpy(&real, &symbol, sizeof symbol);
    return fails("fopen", path) ? NULL : real(path, mode);
}

DIR *opendir(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? NULL : fdopendir(fd);
}

struct dirent *readdir(DIR *folder)
{
    struct dirent *(*real)(DIR *);
    void *symbol = dlsym(RTLD_NEXT, "readdir64");
    memcpy(&real, &symbol, sizeof symbol);
    return fails_on("readdir", dirfd(folder)) ? NULL : real(folder);
}

int stat(const char *restrict path, struct stat *restrict out)
{
    return fails("stat", path) ? -1 : fstatat(AT_FDCWD, path, out, 0);
}

int access(const char *path, int mode)
{
    return fails("access", path) ? -1 : faccessat(AT_FDCWD, path, mode, 0);
}

ssize_t read(int fd, void *out, size_t len)
{
    return fails_on("read", fd) ? -1 : syscall(SYS_read, fd, out, len);
}

ssize_t pread(int fd, void *out, size_t len, off_t at)
{
    return fails_on("pread", fd) ? -1 : syscall(SYS_pread64, fd, out, len, at);
}

int fsync(int fd)
{
    return fails_on("fsync", fd) || is_refused_folder(fd, EINVAL) ? -1
                                                                  : (int)syscall(SYS_fsync, fd);
}

int flock(int fd, int operation)
{
    char path[PATH_MAX];
    return is_refused(path_of(path, fd), ENOLCK) ? -1 : (int)syscall(SYS_flock, fd, operation);
}

int link(const char *from, const char *to)
{
    return is_refused(to, EPERM) ? -1 : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int renameat2(int from_folder, const char *from, int to_folder, const char *to, unsigned flags)
{
    return is_refused(to, EINVAL)
               ? -1
               : (int)syscall(SYS_renameat2, from_folder, from, to_folder, to, flags);
}
