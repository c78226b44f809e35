#define _POSIX_C_SOURCE 200809L
#include "base/host/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/folder.h"

#define FIRST_READ_BYTES 4096u

static uint8_t *read_failed(uint8_t *bytes, size_t *len, int cause)
{
    free(bytes);
    *len = 0;
    errno = cause;
    return NULL;
}

uint8_t *td_file_read_fd(int fd, size_t max, size_t *len)
{
    struct stat about;
    if (fstat(fd, &about) != 0)
        return read_failed(NULL, len, errno);
    size_t size = S_ISREG(about.st_mode) ? (size_t)about.st_size : 0;
    if (size > max)
        return read_failed(NULL, len, EFBIG);
    /* One byte more than expected, so that the end shows without another allocation. */
    size_t cap = size > 0 ? size + 1u : FIRST_READ_BYTES;
    uint8_t *bytes = NULL;
    *len = 0;
    for (;; cap = cap > max / 2u ? max + 1u : 2u * cap) {
        uint8_t *more = realloc(bytes, cap + TD_FILE_PADDING_BYTES);
        if (more == NULL)
            return read_failed(bytes, len, ENOMEM);
        bytes = more;
        while (*len < cap) {
            ssize_t got = read(fd, bytes + *len, cap - *len);
            if (got == 0) {
                memset(bytes + *len, 0, TD_FILE_PADDING_BYTES);
                return bytes;
            }
            if (got < 0 && errno != EINTR)
                return read_failed(bytes, len, errno);
            *len += got > 0 ? (size_t)got : 0;
            if (*len > max)
                return read_failed(bytes, len, EFBIG);
        }
    }
}

uint8_t *td_file_read(const char *path, size_t max, size_t *len)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return read_failed(NULL, len, errno);
    uint8_t *bytes = td_file_read_fd(fd, max, len);
    int cause = errno;
    close(fd);
    errno = cause;
    return bytes;
}

bool td_file_is_missing(const char *path)
{
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

bool td_errno_may_pass(int cause)
{
    static const int CAUSES[] = {EIO,    ENOSPC, EDQUOT,    ENOMEM, EMFILE,  ENFILE,
                                 EAGAIN, EINTR,  ETIMEDOUT, ESTALE, ENOTCONN};
    for (size_t i = 0; i < sizeof CAUSES / sizeof CAUSES[0]; i++)
        if (CAUSES[i] == cause)
            return true;
    return false;
}

bool td_file_write_all(int fd, const char *at, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, at, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        at += n;
        len -= (size_t)n;
    }
    return true;
}

void td_file_discard(struct td_file_draft *d)
{
    const int cause = errno;
    if (d->stream != NULL)
        fclose(d->stream);
    d->stream = NULL;
    if (d->draft.lock >= 0)
        td_draft_end(&d->draft);
    else
        unlink(d->draft.path);
    errno = cause;
}

static int begin(struct td_file_draft *d, const char *path, unsigned mode, bool shared)
{
    d->stream = NULL;
    d->draft.lock = -1;
    if ((size_t)snprintf(d->draft.path, sizeof d->draft.path, "%s.new", path) >= sizeof d->path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    snprintf(d->path, sizeof d->path, "%s", path);
    if (!shared) /* a draft that a crash left would keep its mode */
        unlink(d->draft.path);
    else if (td_draft_begin(&d->draft, path) != 0)
        return -1;
    int fd = open(d->draft.path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, (mode_t)mode);
    d->stream = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (d->stream != NULL)
        return 0;
    td_file_discard(d);
    if (fd >= 0)
        close(fd);
    return -1;
}

int td_file_begin(struct td_file_draft *d, const char *path, unsigned mode)
{
    return begin(d, path, mode, false);
}

int td_file_begin_shared(struct td_file_draft *d, const char *path, unsigned mode)
{
    return begin(d, path, mode, true);
}

int td_file_commit(struct td_file_draft *d, enum td_file_sync sync)
{
    bool synced = sync == TD_FILE_SYNCED;
    bool good =
        fflush(d->stream) == 0 && !ferror(d->stream) && (!synced || fsync(fileno(d->stream)) == 0);
    int cause = good ? 0 : errno != 0 ? errno : EIO;
    if (fclose(d->stream) != 0 && cause == 0)
        cause = errno;
    d->stream = NULL;
    if (cause == 0 && (synced ? td_file_rename : rename)(d->draft.path, d->path) != 0)
        cause = errno;
    if (cause != 0 || d->draft.lock >= 0)
        td_file_discard(d);
    if (cause != 0)
        errno = cause;
    return cause == 0 ? 0 : -1;
}

static int write_parts(struct td_file_draft *d, const struct td_bytes *parts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (parts[i].len > 0 && fwrite(parts[i].ptr, parts[i].len, 1, d->stream) != 1)
            break;
    return td_file_commit(d, TD_FILE_SYNCED);
}

int td_file_replace(const char *path, unsigned mode, const struct td_bytes *parts, size_t count)
{
    struct td_file_draft d;
    return td_file_begin(&d, path, mode) == 0 ? write_parts(&d, parts, count) : -1;
}

int td_file_replace_shared(const char *path, unsigned mode, const struct td_bytes *parts,
                           size_t count)
{
    struct td_file_draft d;
    return td_file_begin_shared(&d, path, mode) == 0 ? write_parts(&d, parts, count) : -1;
}

int td_file_rename(const char *from, const char *to)
{
    return rename(from, to) == 0 ? td_folder_sync(to) : -1;
}
