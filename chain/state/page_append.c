/* Appending to the page log, and cleaning it. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "chain/state/page_log_internal.h"
#include "storage/files_leftover.h"

#define FILE_BYTES_MAX (UINT32_C(1) << 30)
#define FILES_PER_STATE 32u
#define FULL_RECORD_BYTES_MIN                                                                      \
    (NODE_PAGE_RECORD_BYTES_MIN + (size_t)(NODE_PAGE_WIDTH - 1u) * NODE_LEAF_BYTES_MIN)
/* A vote's sync waits for all that the disk still holds back (storage/chain_sweep.c). */
#define UNSYNCED_BYTES_MAX ((size_t)16 << 20)

/* The size at which the open file is closed.  A conversion knows its pages before their bytes. */
static uint32_t file_bytes(const struct node_page_log *l)
{
    const uint64_t least = (uint64_t)l->pages * FULL_RECORD_BYTES_MIN;
    const uint64_t share = (l->live_bytes > least ? l->live_bytes : least) / FILES_PER_STATE;
    if (share < l->file_bytes_min)
        return l->file_bytes_min;
    return share < FILE_BYTES_MAX ? (uint32_t)share : FILE_BYTES_MAX;
}

static enum td_error fail(const struct node_page_log *l, struct store_error *why, enum td_error err,
                          const char *text)
{
    return node_page_log_fail(l, why, err, l->files[l->last].is.number, text);
}

enum td_error node_page_log_grow(struct node_page_log *l, uint32_t pages, struct store_error *why)
{
    if (pages <= l->pages)
        return TD_OK;
    pthread_mutex_lock(&l->lock);
    struct node_page_place *places = realloc(l->places, pages * sizeof *places);
    if (places != NULL) {
        memset(places + l->pages, 0, (pages - l->pages) * sizeof *places);
        l->places = places;
        l->pages = pages;
    }
    pthread_mutex_unlock(&l->lock);
    return places != NULL ? TD_OK : fail(l, why, TD_E_NOMEM, "");
}

/* ---- the open file */

/* After a call that failed: waits if only space is missing, and tells whether to call again. */
static bool may_repeat(const struct node_page_log *l)
{
    const int error = errno;
    const bool again = (error == ENOSPC || error == EDQUOT) && l->disk.wait != NULL &&
                       l->disk.wait(l->disk.ctx) && !atomic_load(&l->stop);
    errno = error;
    return again;
}

static uint64_t spare_bytes(const struct node_page_log *l)
{
    return l->disk.spare != NULL ? l->disk.spare(l->disk.ctx) : UINT64_MAX;
}

/* As store_file_write, but the disk is full once only the commits' space is left. */
static int write_spare(const struct node_page_log *l, struct td_bytes bytes, uint64_t offset)
{
    if (bytes.len <= spare_bytes(l))
        return store_file_write(l->out, bytes, offset);
    errno = ENOSPC;
    return -1;
}

static enum td_error open_out(struct node_page_log *l, uint64_t number, bool empty,
                              struct store_error *why)
{
    while ((l->out = store_file_open(&l->folder, number, empty)) < 0)
        if (!may_repeat(l))
            return node_page_log_fail(l, why, TD_E_IO, number, strerror(errno));
    return TD_OK;
}

/* Before the first write.  What a crash has left beyond the list may hold the space for it. */
static enum td_error resume(struct node_page_log *l, struct store_error *why)
{
    const struct store_file *f = &l->files[l->last].is;
    store_files_remove_after(&l->folder, f->number);
    const enum td_error err = open_out(l, f->number, false, why);
    /* A copy-on-write file system needs space even for this, and the tail does no harm. */
    if (err == TD_OK && ftruncate(l->out, f->bytes) != 0 && errno != ENOSPC && errno != EDQUOT)
        return fail(l, why, TD_E_IO, strerror(errno));
    return err;
}

static enum td_error sync_out(struct node_page_log *l, struct store_error *why)
{
    if (l->unsynced_bytes > 0 && store_file_sync(l->out) != 0)
        return fail(l, why, TD_E_IO, strerror(errno));
    l->unsynced_bytes = 0;
    return TD_OK;
}

/* Writes at the end of the open file, whose length the caller then moves. */
static enum td_error write_out(struct node_page_log *l, struct td_bytes bytes,
                               struct store_error *why)
{
    const struct store_file *f = &l->files[l->last].is;
    if (atomic_load(&l->stop))
        return fail(l, why, TD_E_CANCELLED, "the state is being closed");
    const enum td_error err = l->out < 0 ? resume(l, why) : TD_OK;
    if (err != TD_OK)
        return err;
    while (write_spare(l, bytes, f->bytes) != 0)
        if (!may_repeat(l))
            return fail(l, why, TD_E_IO, strerror(errno));
    if (l->disk.written != NULL)
        l->disk.written(l->disk.ctx);
    l->unsynced_bytes += bytes.len;
    return l->unsynced_bytes < UNSYNCED_BYTES_MAX ? TD_OK : sync_out(l, why);
}

static enum td_error close_file(struct node_page_log *l, struct store_error *why)
{
    struct store_file *f = &l->files[l->last].is;
    const size_t len = node_page_directory_bytes(f->records);
    node_page_directory_seal(l->directory, f->records);
    enum td_error err = write_out(l, td_bytes_of(l->directory, len), why);
    if (err == TD_OK)
        err = sync_out(l, why);
    if (err != TD_OK)
        return err;
    pthread_mutex_lock(&l->lock);
    f->bytes += (uint32_t)len;
    pthread_mutex_unlock(&l->lock);
    (void)close(l->out);
    l->out = -1;
    return TD_OK;
}

static enum td_error add_file(struct node_page_log *l, struct store_error *why)
{
    const uint64_t number = l->files[l->last].is.number + 1u;
    uint32_t slot = 0;
    while (slot < l->slots && l->files[slot].fd >= 0)
        slot++;
    const enum td_error err = open_out(l, number, true, why);
    if (err != TD_OK)
        return err;
    l->unsynced_name = true;
    const int fd = fcntl(l->out, F_DUPFD_CLOEXEC, 0);
    if (fd < 0)
        return node_page_log_fail(l, why, TD_E_IO, number, strerror(errno));
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    pthread_mutex_lock(&l->lock);
    struct node_page_file *files =
        slot < UINT16_MAX ? realloc(l->files, (l->slots + 1u) * sizeof *files) : NULL;
    if (files != NULL) {
        files[slot] = (struct node_page_file){.is = {.number = number}, .fd = fd};
        l->files = files;
        l->slots += slot == l->slots ? 1u : 0u;
        l->last = slot;
    }
    pthread_mutex_unlock(&l->lock);
    if (files != NULL)
        return TD_OK;
    (void)close(fd);
    return fail(l, why, TD_E_NOMEM, "");
}

/* ---- appending */

static size_t offset_in(const struct node_page_batch *b, uint32_t i)
{
    return i < b->count ? b->entries[i].offset : b->len;
}

/* Appends one write's worth of records, from *next on, to a file that is not full. */
static enum td_error append_some(struct node_page_log *l, const struct node_page_batch *b,
                                 uint32_t *next, struct store_error *why)
{
    struct store_file *f = &l->files[l->last].is;
    const size_t begin = offset_in(b, *next), left = file_bytes(l) - f->bytes;
    const size_t room = left < NODE_PAGE_PIECE_BYTES ? left : NODE_PAGE_PIECE_BYTES;
    uint32_t end = *next + 1u;
    while (end < b->count && offset_in(b, end) - begin < room)
        end++;
    if (!node_page_log_reserve(l, f->records + end - *next))
        return fail(l, why, TD_E_NOMEM, "");
    const enum td_error err =
        write_out(l, td_bytes_of(b->bytes + begin, offset_in(b, end) - begin), why);
    if (err != TD_OK)
        return err;
    pthread_mutex_lock(&l->lock);
    for (; *next < end; (*next)++) {
        const struct node_page_entry *e = &b->entries[*next];
        const uint16_t bytes = (uint16_t)(offset_in(b, *next + 1u) - e->offset);
        TD_ASSERT(e->number < l->pages);
        node_page_log_place(l, e->number,
                            (struct node_page_place){f->bytes, (uint16_t)l->last, bytes});
        l->directory[f->records++] = (struct node_page_entry){e->number, f->bytes, e->root};
        f->bytes += bytes;
    }
    pthread_mutex_unlock(&l->lock);
    return TD_OK;
}

enum td_error node_page_log_append(struct node_page_log *l, const struct node_page_batch *b,
                                   struct store_error *why)
{
    enum td_error err = TD_OK;
    TD_ASSERT(!l->failed);
    for (uint32_t next = 0; next < b->count && err == TD_OK;) {
        const bool full = l->files[l->last].is.bytes >= file_bytes(l);
        if (full)
            err = close_file(l, why);
        if (err == TD_OK && (full || l->slots == 0))
            err = add_file(l, why);
        if (err == TD_OK)
            err = append_some(l, b, &next, why);
    }
    l->failed = err != TD_OK;
    return err;
}

/* ---- cleaning */

/* The slot of the file to clean next; l->last if there is none.  While the closed files are too
 * large, the emptiest is less than half live.  While there are too many, as a growing state leaves
 * small ones behind, the one with the fewest live bytes has a third of a new file at most.  Either
 * way cleaning gains more than it adds. */
static uint32_t choose(const struct node_page_log *l)
{
    uint32_t emptiest = l->last, least = l->last, count = 0;
    uint64_t closed_bytes = 0;
    for (uint32_t slot = 0; slot < l->slots; slot++) {
        const struct node_page_file *f = &l->files[slot], *e = &l->files[emptiest];
        if (f->fd < 0 || slot == l->last)
            continue;
        if (count == 0 ||
            (uint64_t)f->live_bytes * e->is.bytes < (uint64_t)e->live_bytes * f->is.bytes)
            emptiest = slot;
        if (count == 0 || f->live_bytes < l->files[least].live_bytes)
            least = slot;
        closed_bytes += f->is.bytes;
        count++;
    }
    if (closed_bytes > 2u * l->live_bytes)
        return emptiest;
    return count > 3u * FILES_PER_STATE && count > 3u * l->live_bytes / file_bytes(l) ? least
                                                                                      : l->last;
}

static bool is_live(const struct node_page_log *l, uint32_t slot, const struct node_page_entry *e)
{
    const struct node_page_place *place = e->number < l->pages ? &l->places[e->number] : NULL;
    return place != NULL && place->slot == slot && place->offset == e->offset;
}

/* Reads the records of entries e[0 .. count) at once, and appends the live ones.  They become a
 * batch in place, and keep their checksums. */
static enum td_error move_some(struct node_page_log *l, uint8_t *piece, uint32_t slot,
                               struct node_page_entry *e, uint32_t count, struct store_error *why)
{
    const struct node_page_file *f = &l->files[slot];
    const uint32_t begin = e[0].offset;
    struct node_page_batch b = {.bytes = piece, .entries = e};
    const enum td_error err = node_page_log_pread(l, piece, e[count].offset - begin, f, begin, why);
    if (err != TD_OK)
        return err;
    for (uint32_t i = 0; i < count; i++) {
        const struct td_bytes record =
            td_bytes_of(piece + (e[i].offset - begin), e[i + 1u].offset - e[i].offset);
        struct td_bytes page;
        uint32_t number;
        if (!is_live(l, slot, &e[i]))
            continue;
        if (node_page_record_read(&number, &page, record) != record.len || number != e[i].number)
            return node_page_log_fail(l, why, TD_E_CORRUPT, f->is.number, "a record is damaged");
        memmove(piece + b.len, record.ptr, record.len);
        e[b.count++] = (struct node_page_entry){number, (uint32_t)b.len, e[i].root};
        b.len += record.len;
    }
    return node_page_log_append(l, &b, why);
}

/* The file cache is dropped here, so that the writer's thread deletes the file quickly. */
static void retire_file(struct node_page_log *l, uint32_t slot)
{
    struct node_page_file *f = &l->files[slot];
    const int fd = f->fd;
    TD_ASSERT(slot != l->last && f->live_bytes == 0);
    pthread_mutex_lock(&l->lock);
    while (f->readers > 0)
        pthread_cond_wait(&l->unread, &l->lock);
    f->fd = -1;
    pthread_mutex_unlock(&l->lock);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    (void)close(fd);
}

static enum td_error clean_file(struct node_page_log *l, uint32_t slot, struct store_error *why)
{
    const struct store_file file = l->files[slot].is;
    struct node_page_entry *e = NULL;
    uint8_t *piece = malloc(NODE_PAGE_PIECE_BYTES);
    if (piece == NULL)
        return fail(l, why, TD_E_NOMEM, "");
    enum td_error err = node_page_log_directory(l, &e, &l->files[slot], why);
    for (uint32_t first = 0, end; first < file.records && err == TD_OK; first = end) {
        end = first + 1u;
        if (!is_live(l, slot, &e[first]))
            continue;
        while (end < file.records && e[end + 1u].offset - e[first].offset <= NODE_PAGE_PIECE_BYTES)
            end++;
        err = move_some(l, piece, slot, e + first, end - first, why);
    }
    free(piece);
    free(e);
    if (err == TD_OK && l->files[slot].live_bytes > 0)
        return node_page_log_fail(l, why, TD_E_CORRUPT, file.number, "its directory has changed");
    if (err == TD_OK)
        retire_file(l, slot);
    return err;
}

/* Cleaning frees nothing before its list is committed, so it must not wait for space.  Half of the
 * spare bytes are left for directories, and for what others write meanwhile. */
static bool has_room(const struct node_page_log *l, uint32_t slot)
{
    return l->files[slot].live_bytes <= spare_bytes(l) / 2u;
}

enum td_error node_page_log_clean(struct node_page_log *l, struct store_error *why)
{
    enum td_error err = TD_OK;
    TD_ASSERT(!l->failed);
    for (uint32_t slot; err == TD_OK && (slot = choose(l)) != l->last && has_room(l, slot);)
        err = clean_file(l, slot, why);
    l->failed = err != TD_OK;
    return err;
}

/* ---- the list */

static int by_number(const void *a, const void *b)
{
    const struct store_file *x = a, *y = b;
    return (x->number > y->number) - (x->number < y->number);
}

static enum td_error sync_and_list(struct node_page_log *l, struct store_list *out,
                                   struct store_error *why)
{
    *out = (struct store_list){.pages = l->pages};
    const enum td_error err = sync_out(l, why);
    if (err != TD_OK)
        return err;
    if (l->unsynced_name && store_files_sync(&l->folder) != 0)
        return fail(l, why, TD_E_IO, strerror(errno));
    l->unsynced_name = false;
    out->files = malloc(l->slots * sizeof *out->files);
    if (out->files == NULL)
        return fail(l, why, TD_E_NOMEM, "");
    for (uint32_t slot = 0; slot < l->slots; slot++)
        if (l->files[slot].fd >= 0)
            out->files[out->count++] = l->files[slot].is;
    qsort(out->files, out->count, sizeof *out->files, by_number);
    return TD_OK;
}

enum td_error node_page_log_sync(struct node_page_log *l, struct store_list *out,
                                 struct store_error *why)
{
    TD_ASSERT(!l->failed);
    TD_ASSERT(l->pages == 0 || l->places[l->pages - 1u].bytes > 0); /* what grew was appended */
    const enum td_error err = sync_and_list(l, out, why);
    l->failed = err != TD_OK;
    return err;
}
