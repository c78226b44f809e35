#define _GNU_SOURCE /* flock, renameat2 */
#include "base/host/draft.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/folder.h"

#define PREFIX ".tandem-draft-"
#define PATTERN PREFIX "XXXXXX"
/* A file, since NFS and SMB show a lock on a folder only to the host that holds it. */
#define LOCK "/lock"
#define SUFFIX_BYTES_MAX 32u
/* A try fails only if another writer's sweep falls between two of its calls. */
#define TRIES 8u

static int open_lock(const char *folder, int flags)
{
    char path[TD_DRAFT_PATH_BYTES + NAME_MAX + sizeof LOCK];
    (void)snprintf(path, sizeof path, "%s" LOCK, folder);
    return open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC | flags, S_IRUSR | S_IWUSR);
}

/* Another user could replace parts of the tree by links while it is being removed. */
static bool is_own_folder(const char *path)
{
    struct stat about;
    return lstat(path, &about) == 0 && S_ISDIR(about.st_mode) && about.st_uid == geteuid();
}

/* `parent` is empty or ends with a slash. */
static void sweep(const char *parent)
{
    DIR *listing = opendir(parent[0] != '\0' ? parent : ".");
    if (listing == NULL)
        return;
    for (const struct dirent *e; (e = readdir(listing)) != NULL;) {
        char path[TD_DRAFT_PATH_BYTES + NAME_MAX];
        if (strlen(e->d_name) != strlen(PATTERN) || strncmp(e->d_name, PREFIX, strlen(PREFIX)) != 0)
            continue;
        (void)snprintf(path, sizeof path, "%s%s", parent, e->d_name);
        const int lock = is_own_folder(path) ? open_lock(path, 0) : -1;
        if (lock < 0)
            continue;
        if (flock(lock, LOCK_EX | LOCK_NB) == 0)
            (void)td_folder_remove(path);
        close(lock);
    }
    closedir(listing);
}

/* Makes a folder, whose name it completes.  Returns the descriptor of its lock, or -1 with errno.
 */
static int make_folder(char *pattern)
{
    if (mkdtemp(pattern) == NULL)
        return -1;
    const int lock = open_lock(pattern, O_CREAT | O_EXCL);
    if (lock < 0) {
        const int cause = errno;
        (void)rmdir(pattern);
        errno = cause;
        return -1;
    }
    /* Where the file system has no locks, no sweep gets one either. */
    const bool is_taken = flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (!is_taken && access(pattern, F_OK) == 0)
        return lock;
    close(lock);
    errno = EAGAIN;
    return -1;
}

int td_draft_begin(struct td_draft *d, const char *path)
{
    const char *slash = strrchr(path, '/');
    const size_t parent_len = slash != NULL ? (size_t)(slash - path) + 1u : 0;
    if (parent_len + sizeof PATTERN "/draft" + SUFFIX_BYTES_MAX > sizeof d->path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(d->path, path, parent_len);
    d->path[parent_len] = '\0';
    sweep(d->path);
    for (unsigned i = 0; i < TRIES; i++) {
        memcpy(d->path + parent_len, PATTERN, sizeof PATTERN);
        d->lock = make_folder(d->path);
        if (d->lock >= 0) {
            memcpy(d->path + parent_len + strlen(PATTERN), "/draft", sizeof "/draft");
            return 0;
        }
        /* NOLINTNEXTLINE(clang-analyzer-unix.Errno): it takes a failed mkdtemp for a success */
        if (errno != EAGAIN)
            break;
    }
    return -1;
}

static bool is_unsupported(int cause)
{
    return cause == EPERM || cause == EINVAL || cause == ENOSYS || cause == EOPNOTSUPP;
}

/* NFS has only the first of these ways, exFAT and SMB the second, and some FUSE mounts neither. */
static int move_unless_taken(const char *from, const char *to)
{
    struct stat about;
    if (link(from, to) == 0)
        return 0;
    if (!is_unsupported(errno))
        return -1;
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return 0;
    if (!is_unsupported(errno))
        return -1;
    /* Another writer may come between the two calls, but its file is whole too. */
    if (lstat(to, &about) == 0)
        errno = EEXIST;
    return errno == ENOENT ? rename(from, to) : -1;
}

int td_draft_publish(const struct td_draft *d, const char *path)
{
    return move_unless_taken(d->path, path) == 0 ? td_folder_sync(path) : -1;
}

void td_draft_end(struct td_draft *d)
{
    const int cause = errno;
    *strrchr(d->path, '/') = '\0';
    close(d->lock); /* first, since NFS keeps an open file under another name */
    (void)td_folder_remove(d->path);
    errno = cause;
}
