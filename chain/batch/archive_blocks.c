/* The files in DIR/blocks of archive.h.  Each has one block or a pack, and its last block's name.
 *
 *     block = "TDB1" | units 8 | start words 4 | run bytes 8 | data bytes 4 | run | data
 *     pack  = "TDP1" | count 4 | for each block where it ends, from the first one's start 4 |
 * blocks
 */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "base/host/file.h"
#include "chain/batch/archive.h"

#define MAGIC_BLOCK UINT32_C(0x31424454)
#define MAGIC_PACK UINT32_C(0x31504454)
#define PACK_HEAD_BYTES 8u
#define PACK_TABLE_BYTES_MAX (PACK_HEAD_BYTES + 4u * NODE_ARCHIVE_PACK_BLOCKS)
#define BLOCK_BYTES_MAX ((size_t)1 << 30) /* a witness fits the guest's input region, 512 MiB */
#define PATH_BYTES 4096u

static void name_of(char path[PATH_BYTES], const char *dir, uint64_t height)
{
    (void)snprintf(path, PATH_BYTES, "%s/blocks/%020" PRIu64, dir, height);
}

/* ---- writing and removing */

static bool has_settle_status(const char *dir)
{
    char path[PATH_BYTES];
    struct stat s;
    (void)snprintf(path, sizeof path, "%s/status.json", dir);
    return stat(path, &s) == 0 && time(NULL) - s.st_mtime < NODE_ARCHIVE_SETTLER_SECONDS;
}

static void remove_range(const char *dir, uint64_t first, uint64_t last)
{
    char path[PATH_BYTES];
    for (uint64_t height = first; height <= last; height++) {
        name_of(path, dir, height);
        (void)unlink(path);
    }
}

static enum td_error put(const char *dir, uint64_t first, uint64_t last,
                         const struct td_bytes *parts, size_t count)
{
    char path[PATH_BYTES];
    name_of(path, dir, last);
    if (td_file_replace(path, 0666, parts, count) != 0)
        return TD_E_IO;
    if (first < last) /* files of an earlier execution would be found before this one */
        remove_range(dir, first, last - 1u);
    if (first > NODE_ARCHIVE_BLOCKS && !has_settle_status(dir))
        remove_range(dir, first - NODE_ARCHIVE_BLOCKS, last - NODE_ARCHIVE_BLOCKS);
    return TD_OK;
}

void node_archive_block_put_head(struct td_writer *w, const struct node_archive_block *block)
{
    td_put_u32(w, MAGIC_BLOCK);
    td_put_u64(w, block->native_used);
    td_put_u32(w, block->start_words);
    td_put_u64(w, block->run.len);
    td_put_u32(w, (uint32_t)block->data.len);
}

enum td_error node_archive_put_block(const char *dir, uint64_t height,
                                     const struct node_archive_block *block)
{
    uint8_t head[NODE_ARCHIVE_BLOCK_HEAD_BYTES];
    struct td_writer w;
    td_writer_init(&w, head, sizeof head);
    node_archive_block_put_head(&w, block);
    const struct td_bytes parts[] = {td_bytes_of(head, w.len), block->run, block->data};
    return put(dir, height, height, parts, 3);
}

enum td_error node_archive_put_pack(const char *dir, const struct node_archive_pack *pack)
{
    uint8_t table[PACK_TABLE_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, table, sizeof table);
    td_put_u32(&w, MAGIC_PACK);
    td_put_u32(&w, pack->count);
    for (uint32_t i = 0; i < pack->count; i++)
        td_put_u32(&w, pack->ends[i]);
    const struct td_bytes parts[] = {td_bytes_of(table, w.len),
                                     td_bytes_of(pack->bytes, pack->ends[pack->count - 1u])};
    return put(dir, pack->first, pack->first + pack->count - 1u, parts, 2);
}

void node_archive_drop(const char *dir, const struct node_archive_batch *batch)
{
    char path[PATH_BYTES];
    name_of(path, dir, batch->closed.last_block);
    if (access(path, F_OK) == 0) /* it goes last */
        remove_range(dir, batch->closed.first_block, batch->closed.last_block);
}

/* ---- finding a block */

/* Where a block's bytes are. */
struct place {
    int fd;
    size_t offset, len;
    uint32_t before, after; /* other blocks in that file */
};

static enum td_error read_at(int fd, uint8_t *out, size_t len, size_t offset)
{
    for (size_t done = 0; done < len;) {
        const ssize_t got = pread(fd, out + done, len - done, (off_t)(offset + done));
        if (got == 0)
            return TD_E_CORRUPT;
        if (got < 0 && errno != EINTR)
            return TD_E_IO;
        done += got > 0 ? (size_t)got : 0;
    }
    return TD_OK;
}

/* The block that is `back` blocks before the last one of the file at->fd. */
static enum td_error place_in_file(struct place *at, uint64_t back)
{
    uint8_t table[PACK_TABLE_BYTES_MAX];
    struct td_reader r;
    struct stat s;
    if (fstat(at->fd, &s) != 0)
        return TD_E_IO;
    if (!S_ISREG(s.st_mode) || (uint64_t)s.st_size > BLOCK_BYTES_MAX)
        return TD_E_CORRUPT;
    const size_t size = (size_t)s.st_size, len = size < sizeof table ? size : sizeof table;
    const enum td_error err = read_at(at->fd, table, len, 0);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, table, len);
    if (td_get_u32(&r) != MAGIC_PACK) {
        *at = (struct place){.fd = at->fd, .len = size};
        return back == 0 ? TD_OK : TD_E_NOTFOUND;
    }
    const uint32_t count = td_get_u32(&r);
    if (count == 0 || count > NODE_ARCHIVE_PACK_BLOCKS)
        return TD_E_CORRUPT;
    if (back >= count)
        return TD_E_NOTFOUND;
    uint32_t start = 0, end = 0;
    for (uint64_t i = back; i < count; i++) {
        start = end;
        end = td_get_u32(&r);
    }
    const size_t first = PACK_HEAD_BYTES + (size_t)4 * count;
    at->offset = first + start;
    at->len = end - start;
    at->after = (uint32_t)back;
    at->before = count - 1u - at->after;
    return r.err == TD_OK && start <= end && first + end <= size ? TD_OK : TD_E_CORRUPT;
}

static enum td_error place_in(struct place *at, const char *dir, uint64_t name, uint64_t height)
{
    char path[PATH_BYTES];
    name_of(path, dir, name);
    at->fd = open(path, O_RDONLY | O_CLOEXEC);
    if (at->fd < 0)
        return errno == ENOENT ? TD_E_NOTFOUND : TD_E_IO;
    const enum td_error err = place_in_file(at, name - height);
    if (err != TD_OK)
        (void)close(at->fd);
    return err;
}

/* After TD_OK the caller closes at->fd. */
static enum td_error find(struct place *at, const char *dir, uint64_t height)
{
    /* Readers go block by block, so the last file is the first guess. */
    static _Thread_local uint64_t guess;
    const uint64_t ahead = (0u - height) % NODE_ARCHIVE_PACK_BLOCKS;
    if (guess > height && guess - height <= ahead && place_in(at, dir, guess, height) == TD_OK)
        return TD_OK;
    enum td_error err = TD_E_NOTFOUND;
    for (uint64_t i = 0; i <= ahead && err == TD_E_NOTFOUND; i++) {
        guess = height + i;
        err = place_in(at, dir, guess, height);
    }
    return err;
}

/* ---- reading */

/* Reads the head only: the views of *out are NULL. */
static enum td_error read_head(struct node_archive_block *out, const struct place *at)
{
    uint8_t head[NODE_ARCHIVE_BLOCK_HEAD_BYTES];
    struct td_reader r;
    const enum td_error err =
        at->len < sizeof head ? TD_E_CORRUPT : read_at(at->fd, head, sizeof head, at->offset);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, head, sizeof head);
    const bool known = td_get_u32(&r) == MAGIC_BLOCK;
    out->native_used = td_get_u64(&r);
    out->start_words = td_get_u32(&r);
    const uint64_t run = td_get_u64(&r), data = td_get_u32(&r), body = at->len - sizeof head;
    out->run = (struct td_bytes){.len = run};
    out->data = (struct td_bytes){.len = data};
    return known && run % 4 == 0 && out->start_words <= run / 4 && run <= body && data == body - run
               ? TD_OK
               : TD_E_CORRUPT;
}

static enum td_error read_body(struct node_archive_block *out, uint8_t **room,
                               const struct place *at)
{
    const size_t len = out->run.len + out->data.len;
    uint8_t *bytes = malloc(len + TD_FILE_PADDING_BYTES); /* words of a run are read as such */
    const enum td_error err =
        bytes == NULL ? TD_E_IO
                      : read_at(at->fd, bytes, len, at->offset + NODE_ARCHIVE_BLOCK_HEAD_BYTES);
    if (err != TD_OK) {
        free(bytes);
        return err;
    }
    memset(bytes + len, 0, TD_FILE_PADDING_BYTES);
    out->run.ptr = *room = bytes;
    out->data.ptr = bytes + out->run.len;
    return TD_OK;
}

enum td_error node_archive_block(const char *dir, uint64_t height, uint8_t **room,
                                 struct node_archive_block *out)
{
    struct place at;
    *room = NULL;
    enum td_error err = find(&at, dir, height);
    if (err != TD_OK)
        return err;
    err = read_head(out, &at);
    if (err == TD_OK)
        err = read_body(out, room, &at);
    (void)close(at.fd);
    return err;
}

enum td_error node_archive_block_head(const char *dir, uint64_t height,
                                      struct node_archive_block *out)
{
    struct place at;
    enum td_error err = find(&at, dir, height);
    if (err != TD_OK)
        return err;
    err = read_head(out, &at);
    (void)close(at.fd);
    return err;
}

enum td_error node_archive_block_header(const char *dir, uint64_t height,
                                        struct node_archive_block *out, struct exec_header *header)
{
    uint8_t bytes[EXEC_HEADER_BYTES];
    struct place at;
    enum td_error err = find(&at, dir, height);
    if (err != TD_OK)
        return err;
    err = read_head(out, &at);
    const size_t offset = err == TD_OK ? exec_run_header_at(out->start_words) : 0;
    if (err == TD_OK && offset + sizeof bytes > out->run.len)
        err = out->run.len == 0 ? TD_E_NOTFOUND : TD_E_CORRUPT;
    if (err == TD_OK)
        err =
            read_at(at.fd, bytes, sizeof bytes, at.offset + NODE_ARCHIVE_BLOCK_HEAD_BYTES + offset);
    if (err == TD_OK && exec_header_read(header, td_bytes_of(bytes, sizeof bytes)) != TD_OK)
        err = TD_E_CORRUPT;
    (void)close(at.fd);
    return err;
}

/* ---- splitting */

static enum td_error put_prefix(const char *dir, uint64_t height, const struct place *at)
{
    struct node_archive_pack pack = {.first = height - at->before, .count = at->before + 1u};
    const size_t start = PACK_HEAD_BYTES + (size_t)4 * (pack.count + at->after);
    const size_t len = at->offset + at->len - start;
    uint8_t ends[4u * NODE_ARCHIVE_PACK_BLOCKS];
    struct td_reader r;
    enum td_error err = at->before >= height
                            ? TD_E_CORRUPT
                            : read_at(at->fd, ends, (size_t)4 * pack.count, PACK_HEAD_BYTES);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, ends, sizeof ends);
    for (uint32_t i = 0; i < pack.count; i++)
        pack.ends[i] = td_get_u32(&r);
    pack.bytes = malloc(len + 1u);
    err = pack.bytes == NULL ? TD_E_IO : read_at(at->fd, pack.bytes, len, start);
    if (err == TD_OK)
        err = node_archive_put_pack(dir, &pack);
    free(pack.bytes);
    return err;
}

enum td_error node_archive_split(const char *dir, uint64_t height)
{
    struct node_archive_block block;
    struct place at;
    enum td_error err = find(&at, dir, height);
    if (err != TD_OK)
        return err;
    err = read_head(&block, &at);
    if (err == TD_OK && at.after > 0)
        err = put_prefix(dir, height, &at);
    (void)close(at.fd);
    return err;
}
