#define _POSIX_C_SOURCE 200809L
#include "chain/snapshot/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/codec.h"

#define MAGIC "TdSnap1\n"
#define MAGIC_BYTES 8u
#define ENTRY_BYTES 8u
/* Parts of a state of 2^32 leaves, its headers and codes: no file names more than this. */
#define PARTS_MAX (1u << 22)

struct place {
    uint64_t at; /* 0: not there */
    uint32_t len;
};

struct node_snapshot_file {
    int fd;
    uint64_t end;
    struct place *parts; /* [cap] by number */
    uint32_t cap;
};

static bool read_at(int fd, uint8_t *out, size_t len, uint64_t at)
{
    while (len > 0) {
        ssize_t n = pread(fd, out, len, (off_t)at);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        out += n;
        at += (uint64_t)n;
        len -= (size_t)n;
    }
    return true;
}

static bool write_at(int fd, const uint8_t *bytes, size_t len, uint64_t at)
{
    while (len > 0) {
        ssize_t n = pwrite(fd, bytes, len, (off_t)at);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        bytes += n;
        at += (uint64_t)n;
        len -= (size_t)n;
    }
    return true;
}

static bool note(struct node_snapshot_file *f, uint32_t part, uint64_t at, uint32_t len)
{
    if (part >= f->cap) {
        uint32_t cap = f->cap == 0 ? 64u : f->cap;
        while (cap <= part)
            cap *= 2u;
        struct place *more = realloc(f->parts, cap * sizeof *more);
        if (more == NULL)
            return false;
        memset(more + f->cap, 0, (cap - f->cap) * sizeof *more);
        f->parts = more;
        f->cap = cap;
    }
    f->parts[part] = (struct place){at, len};
    return true;
}

/* Where each part is.  The first entry that is not whole ends it. */
static enum td_error scan(struct node_snapshot_file *f)
{
    uint8_t head[MAGIC_BYTES];
    struct stat st;
    if (fstat(f->fd, &st) != 0)
        return TD_E_IO;
    if (!read_at(f->fd, head, sizeof head, 0) || memcmp(head, MAGIC, sizeof head) != 0)
        return TD_E_CORRUPT;
    uint64_t size = (uint64_t)st.st_size;
    f->end = MAGIC_BYTES;
    while (f->end + ENTRY_BYTES <= size) {
        uint8_t entry[ENTRY_BYTES];
        struct td_reader r;
        if (!read_at(f->fd, entry, sizeof entry, f->end))
            return TD_E_IO;
        td_reader_init(&r, entry, sizeof entry);
        uint32_t part = td_get_u32(&r), len = td_get_u32(&r);
        if (part >= PARTS_MAX || len == 0 || len > NODE_SNAPSHOT_PART_BYTES ||
            f->end + ENTRY_BYTES + len > size || node_snapshot_file_has(f, part))
            break;
        if (!note(f, part, f->end + ENTRY_BYTES, len))
            return TD_E_NOMEM;
        f->end += ENTRY_BYTES + len;
    }
    return TD_OK;
}

enum td_error node_snapshot_file_open(struct node_snapshot_file **out, const char *path,
                                      enum node_snapshot_open how)
{
    *out = NULL;
    struct node_snapshot_file *f = calloc(1, sizeof *f);
    if (f == NULL)
        return TD_E_NOMEM;
    int flags = how == NODE_SNAPSHOT_READ    ? O_RDONLY
                : how == NODE_SNAPSHOT_WRITE ? O_RDWR
                                             : O_RDWR | O_CREAT | O_TRUNC;
    f->fd = open(path, flags | O_CLOEXEC, 0644);
    enum td_error err = f->fd >= 0 ? TD_OK : errno == ENOENT ? TD_E_NOTFOUND : TD_E_IO;
    if (err == TD_OK && how == NODE_SNAPSHOT_MAKE)
        err = write_at(f->fd, (const uint8_t *)MAGIC, MAGIC_BYTES, 0) ? TD_OK : TD_E_IO;
    if (err == TD_OK)
        err = scan(f);
    if (err == TD_OK && how == NODE_SNAPSHOT_WRITE && ftruncate(f->fd, (off_t)f->end) != 0)
        err = TD_E_IO;
    if (err != TD_OK) {
        node_snapshot_file_close(f);
        return err;
    }
    *out = f;
    return TD_OK;
}

void node_snapshot_file_close(struct node_snapshot_file *f)
{
    if (f == NULL)
        return;
    if (f->fd >= 0)
        close(f->fd);
    free(f->parts);
    free(f);
}

enum td_error node_snapshot_file_put(struct node_snapshot_file *f, uint32_t part,
                                     struct td_bytes bytes)
{
    uint8_t entry[ENTRY_BYTES];
    struct td_writer w;
    if (node_snapshot_file_has(f, part))
        return TD_E_EXISTS;
    if (part >= PARTS_MAX || bytes.len == 0 || bytes.len > NODE_SNAPSHOT_PART_BYTES)
        return TD_E_LIMIT;
    td_writer_init(&w, entry, sizeof entry);
    td_put_u32(&w, part);
    td_put_u32(&w, (uint32_t)bytes.len);
    /* The entry last: without it the bytes are not there. */
    if (!write_at(f->fd, bytes.ptr, bytes.len, f->end + ENTRY_BYTES) ||
        !write_at(f->fd, entry, sizeof entry, f->end) || fdatasync(f->fd) != 0)
        return TD_E_IO;
    if (!note(f, part, f->end + ENTRY_BYTES, (uint32_t)bytes.len))
        return TD_E_NOMEM;
    f->end += ENTRY_BYTES + bytes.len;
    return TD_OK;
}

bool node_snapshot_file_has(const struct node_snapshot_file *f, uint32_t part)
{
    return part < f->cap && f->parts[part].at != 0;
}

size_t node_snapshot_file_bytes(const struct node_snapshot_file *f, uint32_t part)
{
    return node_snapshot_file_has(f, part) ? f->parts[part].len : 0;
}

enum td_error node_snapshot_file_get(const struct node_snapshot_file *f, uint32_t part,
                                     uint8_t *out)
{
    if (!node_snapshot_file_has(f, part))
        return TD_E_NOTFOUND;
    return read_at(f->fd, out, f->parts[part].len, f->parts[part].at) ? TD_OK : TD_E_IO;
}

uint64_t node_snapshot_file_height(const struct node_snapshot_file *f)
{
    uint8_t head[9]; /* version, height */
    struct td_reader r;
    if (node_snapshot_file_bytes(f, 0) < sizeof head ||
        !read_at(f->fd, head, sizeof head, f->parts[0].at))
        return 0;
    td_reader_init(&r, head + 1, sizeof head - 1u);
    return td_get_u64(&r);
}
