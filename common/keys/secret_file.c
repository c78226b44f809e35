/* Reading a secret from a file or a pipe: node_keystore_read of common/keys/keystore.h. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/host/secret.h"
#include "common/keys/group.h"
#include "common/keys/keystore.h"

/* Two keystores, their passwords and the transport key, with room to spare. */
#define PIPES_MAX 8u

/* What pipes have given.  Commands read some secrets twice: a keystore for its address and then
 * for its key, or one password for two keystores. */
static struct {
    pthread_mutex_t lock;
    size_t count;
    struct kept_pipe {
        dev_t device;
        ino_t inode;
        size_t len;
        char text[NODE_KEYSTORE_BYTES_MAX];
    } pipe[PIPES_MAX];
} kept = {.lock = PTHREAD_MUTEX_INITIALIZER};

__attribute__((format(printf, 3, 4))) static enum td_error
fail(struct node_keystore_error *error, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error->text, sizeof error->text, format, args);
    va_end(args);
    return err;
}

static void forget_pipes(void)
{
    td_secret_wipe(kept.pipe, sizeof kept.pipe);
}

static bool cache_get(char *out, size_t *len, const struct stat *st)
{
    bool found = false;
    pthread_mutex_lock(&kept.lock);
    for (size_t i = 0; i < kept.count && !found; i++) {
        found = kept.pipe[i].device == st->st_dev && kept.pipe[i].inode == st->st_ino;
        if (found) {
            *len = kept.pipe[i].len;
            memcpy(out, kept.pipe[i].text, *len);
        }
    }
    pthread_mutex_unlock(&kept.lock);
    return found;
}

static void keep(const char *text, size_t len, const struct stat *st)
{
    pthread_mutex_lock(&kept.lock);
    if (kept.count < PIPES_MAX && (kept.count > 0 || atexit(forget_pipes) == 0)) {
        struct kept_pipe *p = &kept.pipe[kept.count++];
        *p = (struct kept_pipe){.device = st->st_dev, .inode = st->st_ino, .len = len};
        memcpy(p->text, text, len);
    }
    pthread_mutex_unlock(&kept.lock);
}

/* Whether the open file lies in $CREDENTIALS_DIRECTORY once all links are resolved.  systemd grants
 * access there by an ACL, whose mask shows as the group's read bit. */
static bool is_credential(const char *path, const struct stat *opened)
{
    const char *named = getenv("CREDENTIALS_DIRECTORY");
    char *folder = named == NULL ? NULL : realpath(named, NULL);
    char *file = realpath(path, NULL);
    struct stat st;
    bool inside = folder != NULL && file != NULL && strncmp(file, folder, strlen(folder)) == 0 &&
                  file[strlen(folder)] == '/' && stat(file, &st) == 0 &&
                  st.st_dev == opened->st_dev && st.st_ino == opened->st_ino;
    free(folder);
    free(file);
    return inside;
}

static enum td_error check_access(int fd, const char *path, const struct stat *st,
                                  struct node_keystore_error *error)
{
    const unsigned mode = st->st_mode & 07777u, shared = mode & (S_IRWXG | S_IRWXO);
    if (S_ISFIFO(st->st_mode))
        return (mode & S_IWOTH) == 0 ? TD_OK
                                     : fail(error, TD_E_RANGE,
                                            "anybody can write to this pipe; run: chmod 600 on it");
    if (!S_ISREG(st->st_mode))
        return fail(error, TD_E_RANGE, "%s, not a regular file or a pipe",
                    S_ISDIR(st->st_mode) ? "a folder" : "a device");
    if (st->st_uid != geteuid() && st->st_uid != 0)
        return fail(error, TD_E_RANGE, "owned by user %u, who can read it; chown it",
                    (unsigned)st->st_uid);
    if (shared == 0 || (shared == S_IRGRP && is_credential(path, st)))
        return TD_OK;
    const bool as_fs_group = mode == 0660u;
    /* With an ACL the group's bits are only a mask, which may be for anybody. */
    if (as_fs_group && fgetxattr(fd, "system.posix_acl_access", NULL, 0) < 0 &&
        node_group_is_private(st->st_gid))
        return TD_OK;
    return fail(error, TD_E_RANGE, "mode %04o lets others at the key; run: chmod 600 on it%s", mode,
                shared == S_IRGRP ? " (the group may read only under $CREDENTIALS_DIRECTORY)"
                : as_fs_group     ? " (a pod's fsGroup must be a group of this user alone)"
                                  : "");
}

/* Up to the end.  A pipe that has a writer is waited for without limit: it may be asking a person.
 */
static enum td_error read_all(int fd, char *out, size_t *len, struct node_keystore_error *error)
{
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    for (int wait_ms = NODE_PIPE_WAIT_MS;;) {
        char extra;
        const bool full = *len == NODE_KEYSTORE_BYTES_MAX;
        int events = poll(&ready, 1, wait_ms);
        if (events < 0 && errno == EINTR)
            continue;
        ssize_t got =
            read(fd, full ? &extra : out + *len, full ? 1 : NODE_KEYSTORE_BYTES_MAX - *len);
        if (got == 0 && events == 0)
            return fail(error, TD_E_IO, "no process opened this pipe for writing within %d s",
                        NODE_PIPE_WAIT_MS / 1000);
        if (got == 0)
            return TD_OK;
        if (got < 0 && errno != EAGAIN && errno != EINTR)
            return fail(error, TD_E_IO, "read: %s", strerror(errno));
        if (got > 0 && full)
            return fail(error, TD_E_LIMIT, "larger than a key file (%u bytes)",
                        NODE_KEYSTORE_BYTES_MAX);
        *len += got > 0 ? (size_t)got : 0;
        wait_ms = -1;
    }
}

static enum td_error open_failed(const char *path, struct node_keystore_error *error)
{
    const int cause = errno;
    struct stat st;
    if (cause == ENOENT && lstat(path, &st) == 0)
        return fail(error, TD_E_NOTFOUND, "a symbolic link to a file that does not exist");
    return fail(error,
                cause == ENOENT                     ? TD_E_NOTFOUND
                : cause == EACCES || cause == ELOOP ? TD_E_RANGE
                                                    : TD_E_IO,
                "open: %s", strerror(cause));
}

enum td_error node_keystore_read(char out[NODE_KEYSTORE_BYTES_MAX], size_t *len,
                                 struct node_keystore_error *error, const char *path)
{
    struct stat st;
    const bool dash = strcmp(path, "-") == 0, standard = dash || strcmp(path, "/dev/stdin") == 0;
    *len = 0;
    error->text[0] = '\0';
    int fd = standard ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                      : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0)
        return open_failed(path, error);
    enum td_error err = TD_OK;
    if (fstat(fd, &st) != 0)
        err = fail(error, TD_E_IO, "stat: %s", strerror(errno));
    else if (!standard)
        err = check_access(fd, path, &st, error);
    const bool once = err == TD_OK && (standard || S_ISFIFO(st.st_mode)) && !isatty(fd);
    if (err == TD_OK && !(once && cache_get(out, len, &st))) {
        err = read_all(fd, out, len, error);
        if (err == TD_OK && once)
            keep(out, *len, &st);
    }
    close(fd);
    if (err != TD_OK) {
        td_secret_wipe(out, *len);
        *len = 0;
    }
    return err;
}
