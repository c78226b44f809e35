/* Opening and reading the page log. */
#define _GNU_SOURCE /* preadv2 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "chain/state/page_log_internal.h"

#define FILE_BYTES_MIN (UINT32_C(4) << 20)
#define PATH_TAIL_BYTES 90u
#define AT_ONCE 64u

struct node_page_log *node_page_log_new(struct store_listed *listed)
{
    struct node_page_log *l = calloc(1, sizeof *l);
    if (l == NULL || (l->files = calloc(listed->list.count + 1u, sizeof *l->files)) == NULL) {
        free(l);
        return NULL;
    }
    pthread_mutex_init(&l->lock, NULL);
    pthread_cond_init(&l->unread, NULL);
    l->folder = listed->files;
    l->file_bytes_min = FILE_BYTES_MIN;
    l->out = -1;
    for (; l->slots < listed->list.count; l->last = l->slots++) {
        l->files[l->slots] = (struct node_page_file){.is = listed->list.files[l->slots],
                                                     .fd = listed->fds[l->slots]};
        listed->fds[l->slots] = -1;
        (void)posix_fadvise(l->files[l->slots].fd, 0, 0, POSIX_FADV_RANDOM);
    }
    return l;
}

void node_page_log_free(struct node_page_log *l)
{
    if (l == NULL)
        return;
    for (uint32_t i = 0; i < l->slots; i++)
        if (l->files[i].fd >= 0)
            (void)close(l->files[i].fd);
    if (l->out >= 0)
        (void)close(l->out);
    pthread_cond_destroy(&l->unread);
    pthread_mutex_destroy(&l->lock);
    free(l->places);
    free(l->files);
    free(l->directory);
    free(l);
}

enum td_error node_page_log_fail(const struct node_page_log *l, struct store_error *why,
                                 enum td_error err, uint64_t file, const char *text)
{
    char path[STORE_FILES_PATH_BYTES];
    store_files_path(&l->folder, path, file);
    const size_t len = strlen(path);
    (void)snprintf(why->text, sizeof why->text, "%.90s: %.66s%s",
                   path + (len > PATH_TAIL_BYTES ? len - PATH_TAIL_BYTES : 0),
                   err == TD_E_NOMEM ? "out of memory" : text,
                   err == TD_E_CORRUPT ? "; see docs/operate/troubleshooting.md" : "");
    return err;
}

enum td_error node_page_log_pread(const struct node_page_log *l, void *out, size_t len,
                                  const struct node_page_file *f, uint32_t offset,
                                  struct store_error *why)
{
    for (size_t done = 0; done < len;) {
        const ssize_t n = pread(f->fd, (uint8_t *)out + done, len - done, (off_t)(offset + done));
        if (n == 0)
            return node_page_log_fail(l, why, TD_E_CORRUPT, f->is.number, "it ends too early");
        if (n < 0 && errno != EINTR)
            return node_page_log_fail(l, why, TD_E_IO, f->is.number, strerror(errno));
        done += n < 0 ? 0 : (size_t)n;
    }
    return TD_OK;
}

/* ---- loading */

enum td_error node_page_log_directory(const struct node_page_log *l, struct node_page_entry **out,
                                      const struct node_page_file *f, struct store_error *why)
{
    const size_t len = node_page_directory_bytes(f->is.records);
    const uint32_t begin = (uint32_t)(f->is.bytes - len);
    *out = malloc((f->is.records + 1u) * sizeof **out);
    if (*out == NULL)
        return node_page_log_fail(l, why, TD_E_NOMEM, f->is.number, "");
    const enum td_error err = node_page_log_pread(l, *out, len, f, begin, why);
    if (err != TD_OK)
        return err;
    if (!node_page_directory_check(*out, f->is.records, begin))
        return node_page_log_fail(l, why, TD_E_CORRUPT, f->is.number, "its directory is damaged");
    (*out)[f->is.records].offset = begin;
    return TD_OK;
}

bool node_page_log_reserve(struct node_page_log *l, uint32_t entries)
{
    if (entries < l->directory_max)
        return true;
    const uint32_t most = entries + entries / 2u + 1u;
    struct node_page_entry *more = realloc(l->directory, most * sizeof *more);
    if (more == NULL)
        return false;
    l->directory = more;
    l->directory_max = most;
    return true;
}

void node_page_log_place(struct node_page_log *l, uint32_t number, struct node_page_place place)
{
    const struct node_page_place old = l->places[number];
    TD_ASSERT(l->files[old.slot].live_bytes >= old.bytes);
    l->files[old.slot].live_bytes -= old.bytes;
    l->files[place.slot].live_bytes += place.bytes;
    l->live_bytes = l->live_bytes - old.bytes + place.bytes;
    l->places[number] = place;
}

/* Enters up to AT_ONCE records into the open file's directory, from entry *count on, whose offset
 * is known and which `piece` begins with.  Returns their bytes. */
static size_t scan_some(struct node_page_log *l, uint32_t *count, struct td_bytes piece)
{
    struct td_p2_digest tops[2u * AT_ONCE];
    struct node_page_entry *e = l->directory + *count;
    struct td_bytes page;
    size_t at = 0, n = 0;
    for (; n < AT_ONCE && *count < l->files[l->last].is.records; n++, (*count)++) {
        const size_t len =
            node_page_record_read(&e[n].number, &page, td_bytes_of(piece.ptr + at, piece.len - at));
        if (len == 0)
            break;
        memcpy(&tops[2u * n], page.ptr + NODE_PAGE_HEAD_BYTES - 2u * sizeof *tops,
               2u * sizeof *tops);
        e[n + 1u].offset = e[n].offset + (uint32_t)len;
        at += len;
    }
    (void)node_tree_fold(tops, tops, 2u * n, NODE_PAGE_LEVELS - 1u);
    for (size_t i = 0; i < n; i++)
        e[i].root = tops[i];
    return at;
}

/* Derives the directory of the open file from its records, as node_page_log_directory gives one. */
static enum td_error scan(struct node_page_log *l, struct store_error *why)
{
    const struct node_page_file *f = &l->files[l->last];
    uint8_t *piece = malloc(NODE_PAGE_PIECE_BYTES);
    if (piece == NULL || !node_page_log_reserve(l, f->is.records)) {
        free(piece);
        return node_page_log_fail(l, why, TD_E_NOMEM, f->is.number, "");
    }
    enum td_error err = TD_OK;
    uint32_t count = 0, offset = 0;
    l->directory[0].offset = 0;
    for (size_t at = 1; at > 0 && offset < f->is.bytes && err == TD_OK; offset += (uint32_t)at) {
        const size_t left = f->is.bytes - offset;
        const size_t len = left < NODE_PAGE_PIECE_BYTES ? left : NODE_PAGE_PIECE_BYTES;
        err = node_page_log_pread(l, piece, len, f, offset, why);
        at = 0;
        for (size_t n = 1; n > 0 && err == TD_OK; at += n)
            n = scan_some(l, &count, td_bytes_of(piece + at, len - at));
    }
    free(piece);
    if (err == TD_OK && (count != f->is.records || offset != f->is.bytes))
        return node_page_log_fail(l, why, TD_E_CORRUPT, f->is.number, "a record is damaged");
    return err;
}

static enum td_error load_file(struct node_page_log *l, struct td_p2_digest *roots, uint32_t slot,
                               struct store_error *why)
{
    const struct node_page_file *f = &l->files[slot];
    struct node_page_entry *closed = NULL;
    enum td_error err =
        slot == l->last ? scan(l, why) : node_page_log_directory(l, &closed, f, why);
    const struct node_page_entry *e = slot == l->last ? l->directory : closed;
    for (uint32_t i = 0; i < f->is.records && err == TD_OK; i++) {
        TD_ASSERT(e != NULL);
        if (e[i].number >= l->pages) {
            err = node_page_log_fail(l, why, TD_E_CORRUPT, f->is.number, "it has a foreign page");
            break;
        }
        node_page_log_place(l, e[i].number,
                            (struct node_page_place){e[i].offset, (uint16_t)slot,
                                                     (uint16_t)(e[i + 1u].offset - e[i].offset)});
        roots[e[i].number] = e[i].root;
    }
    free(closed);
    return err;
}

/* The files are as long as the list says, so this bounds what the list can have allocated. */
static bool is_possible(const struct node_page_log *l, uint32_t pages)
{
    uint64_t records = 0;
    for (const struct node_page_file *f = l->files; f < l->files + l->slots; f++) {
        if (f->is.records == 0 || f->is.records > f->is.bytes / NODE_PAGE_RECORD_BYTES_MIN)
            return false;
        records += f->is.records;
    }
    return l->slots <= UINT16_MAX && pages > 0 && pages <= records &&
           pages <= UINT32_MAX / NODE_PAGE_WIDTH + 1u;
}

enum td_error node_page_log_load(struct node_page_log *l, struct td_p2_digest **roots,
                                 uint32_t pages, struct store_error *why)
{
    const uint64_t newest = l->files[l->last].is.number;
    enum td_error err = TD_OK;
    *roots = NULL;
    if (!is_possible(l, pages))
        return node_page_log_fail(l, why, TD_E_CORRUPT, newest, "its list is damaged");
    *roots = malloc(pages * sizeof **roots);
    l->places = calloc(pages, sizeof *l->places);
    if (*roots == NULL || l->places == NULL)
        return node_page_log_fail(l, why, TD_E_NOMEM, newest, "");
    l->pages = pages;
    for (uint32_t slot = 0; slot < l->slots; slot++) { /* the disk works while this thread does */
        const struct node_page_file *f = &l->files[slot];
        const size_t len = slot == l->last ? f->is.bytes : node_page_directory_bytes(f->is.records);
        (void)posix_fadvise(f->fd, (off_t)(f->is.bytes - len), (off_t)len, POSIX_FADV_WILLNEED);
    }
    for (uint32_t slot = 0; slot < l->slots && err == TD_OK; slot++)
        err = load_file(l, *roots, slot, why);
    for (uint32_t i = 0; i < pages && err == TD_OK; i++)
        if (l->places[i].bytes == 0)
            err = node_page_log_fail(l, why, TD_E_CORRUPT, newest, "a page is in no file");
    return err;
}

/* ---- reading */

/* Finds a page, whose file then stays open until release.  False: the log has no such page. */
static bool acquire(struct node_page_log *l, struct node_page_place *place,
                    struct node_page_file *file, uint32_t number)
{
    pthread_mutex_lock(&l->lock);
    const bool found = number < l->pages && l->places[number].bytes > 0;
    if (found) {
        *place = l->places[number];
        struct node_page_file *f = &l->files[place->slot];
        TD_ASSERT(f->fd >= 0 && f->live_bytes >= place->bytes);
        f->readers++;
        *file = *f;
    }
    pthread_mutex_unlock(&l->lock);
    return found;
}

static void release(struct node_page_log *l, uint32_t slot)
{
    pthread_mutex_lock(&l->lock);
    TD_ASSERT(l->files[slot].readers > 0);
    if (--l->files[slot].readers == 0 && l->files[slot].live_bytes == 0)
        pthread_cond_signal(&l->unread);
    pthread_mutex_unlock(&l->lock);
}

void node_page_log_announce(struct node_page_log *l, uint32_t number)
{
    struct node_page_place place;
    struct node_page_file file;
    if (!acquire(l, &place, &file, number))
        return;
    (void)posix_fadvise(file.fd, place.offset, place.bytes, POSIX_FADV_WILLNEED);
    release(l, place.slot);
}

/* Whatever goes wrong is left to a read that waits, also a file system without this flag. */
static enum td_error pread_cached(void *out, int fd, struct node_page_place place)
{
    const struct iovec part = {out, place.bytes};
    return preadv2(fd, &part, 1, place.offset, RWF_NOWAIT) == place.bytes ? TD_OK : TD_E_BUSY;
}

static enum td_error read_record(struct node_page_log *l, struct td_bytes *page, uint8_t *room,
                                 uint32_t number, bool waits, struct store_error *why)
{
    struct node_page_place place;
    struct node_page_file file;
    uint32_t found;
    if (!acquire(l, &place, &file, number)) {
        (void)snprintf(why->text, sizeof why->text, "the page log has no page %u", number);
        return TD_E_CORRUPT;
    }
    const enum td_error err =
        waits ? node_page_log_pread(l, room, place.bytes, &file, place.offset, why)
              : pread_cached(room, file.fd, place);
    release(l, place.slot);
    if (err == TD_OK &&
        (node_page_record_read(&found, page, td_bytes_of(room, place.bytes)) != place.bytes ||
         found != number))
        return node_page_log_fail(l, why, TD_E_CORRUPT, file.is.number, "a record is damaged");
    return err;
}

enum td_error node_page_log_read(struct node_page_log *l, struct td_bytes *page,
                                 uint8_t room[NODE_PAGE_RECORD_BYTES_MAX], uint32_t number,
                                 struct store_error *why)
{
    return read_record(l, page, room, number, true, why);
}

enum td_error node_page_log_read_cached(struct node_page_log *l, struct td_bytes *page,
                                        uint8_t room[NODE_PAGE_RECORD_BYTES_MAX], uint32_t number,
                                        struct store_error *why)
{
    return read_record(l, page, room, number, false, why);
}

enum td_error node_page_log_refuse(struct node_page_log *l, struct store_error *why,
                                   uint32_t number)
{
    pthread_mutex_lock(&l->lock);
    const uint64_t file = l->files[l->places[number].slot].is.number;
    pthread_mutex_unlock(&l->lock);
    return node_page_log_fail(l, why, TD_E_CORRUPT, file,
                              "a record does not match the state's root");
}
