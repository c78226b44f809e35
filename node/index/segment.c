#define _POSIX_C_SOURCE 200809L
#include "node/index/segment.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/checksum.h"
#include "base/host/file.h"

#define MAGIC UINT64_C(0x3172646441645400) /* "\0TdAddr1" */
#define PAGE_ENTRIES ((size_t)1024)

struct node_segment_page {
    struct node_segment_entry first;
    uint64_t checksum;
};

static size_t page_count(const struct node_segment *s)
{
    return (s->head.count + PAGE_ENTRIES - 1u) / PAGE_ENTRIES;
}

static size_t entries_in(const struct node_segment *s, size_t page)
{
    const size_t rest = s->head.count - page * PAGE_ENTRIES;
    return rest < PAGE_ENTRIES ? rest : PAGE_ENTRIES;
}

static struct td_bytes directory_of(const struct node_segment *s)
{
    return td_bytes_of(s->directory, page_count(s) * sizeof *s->directory);
}

static uint64_t offset_of(const struct node_segment *s, uint64_t entry)
{
    return sizeof s->head + directory_of(s).len + entry * sizeof(struct node_segment_entry);
}

uint64_t node_segment_bytes(const struct node_segment *s)
{
    return offset_of(s, s->head.count);
}

static uint64_t head_checksum(struct node_segment_head head)
{
    head.checksum = 0;
    return td_checksum(td_bytes_of(&head, sizeof head));
}

static int by_entry(const void *a, const void *b)
{
    const struct node_segment_entry *x = a, *y = b;
    return x->key != y->key ? (x->key > y->key) - (x->key < y->key)
                            : (x->value > y->value) - (x->value < y->value);
}

static enum td_error release_on_error(struct node_segment *s, enum td_error err)
{
    if (err != TD_OK) {
        free(s->directory);
        s->directory = NULL;
    }
    return err;
}

enum td_error node_segment_write(struct node_segment *s, const char *path,
                                 const struct node_segment_entry *entries)
{
    const size_t bytes = s->head.count * sizeof *entries;
    s->directory = calloc(page_count(s) + 1u, sizeof *s->directory);
    struct node_segment_entry *sorted =
        s->directory == NULL ? NULL : malloc(bytes + sizeof *sorted);
    if (sorted == NULL)
        return release_on_error(s, TD_E_NOMEM);
    if (bytes > 0)
        memcpy(sorted, entries, bytes);
    qsort(sorted, s->head.count, sizeof *sorted, by_entry);
    for (size_t i = 0; i < page_count(s); i++) {
        const struct node_segment_entry *page = sorted + i * PAGE_ENTRIES;
        s->directory[i] = (struct node_segment_page){
            *page, td_checksum(td_bytes_of(page, entries_in(s, i) * sizeof *page))};
    }
    s->head.magic = MAGIC;
    s->head.directory_checksum = td_checksum(directory_of(s));
    s->head.checksum = head_checksum(s->head);
    const struct td_bytes parts[] = {td_bytes_of(&s->head, sizeof s->head), directory_of(s),
                                     td_bytes_of(sorted, bytes)};
    const bool written = td_file_replace(path, 0600, parts, 3) == 0;
    free(sorted);
    return release_on_error(s, written ? TD_OK : TD_E_IO);
}

/* No descriptor is kept, since there may be thousands of segments. */
static enum td_error read_at(void *out, size_t len, const char *path, uint64_t offset)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? TD_E_CORRUPT : TD_E_IO;
    const ssize_t got = pread(fd, out, len, (off_t)offset);
    const bool passing = got < 0 && errno != EIO; /* a bad sector needs a new file */
    close(fd);
    return passing ? TD_E_IO : (size_t)got == len ? TD_OK : TD_E_CORRUPT;
}

static enum td_error read_checked(void *out, size_t len, const char *path, uint64_t offset,
                                  uint64_t checksum)
{
    const enum td_error err = read_at(out, len, path, offset);
    return err == TD_OK && td_checksum(td_bytes_of(out, len)) != checksum ? TD_E_CORRUPT : err;
}

enum td_error node_segment_open(struct node_segment *out, const char *path)
{
    *out = (struct node_segment){.directory = NULL};
    const enum td_error err = read_at(&out->head, sizeof out->head, path, 0);
    if (err != TD_OK)
        return err;
    if (out->head.magic != MAGIC || out->head.checksum != head_checksum(out->head))
        return TD_E_CORRUPT;
    out->directory = calloc(page_count(out) + 1u, sizeof *out->directory);
    if (out->directory == NULL)
        return TD_E_NOMEM;
    return release_on_error(out, read_checked(out->directory, directory_of(out).len, path,
                                              sizeof out->head, out->head.directory_checksum));
}

bool node_segment_scan_entries(const struct node_segment_scan *scan,
                               const struct node_segment_entry *entries, size_t count)
{
    const struct node_segment_scan s = *scan;
    for (size_t i = 0; i < count; i++) {
        const struct node_segment_entry *e = &entries[s.descending ? count - 1u - i : i];
        if (e->key == s.key && e->value >= s.low && e->value <= s.high && !s.each(s.ctx, e->value))
            return false;
    }
    return true;
}

/* The last page that begins at or before this entry, or else the first. */
static size_t page_of(const struct node_segment *s, struct node_segment_entry entry)
{
    size_t low = 0, end = page_count(s);
    while (end - low > 1u) {
        const size_t middle = low + (end - low) / 2u;
        if (by_entry(&s->directory[middle].first, &entry) <= 0)
            low = middle;
        else
            end = middle;
    }
    return low;
}

enum td_error node_segment_scan(const struct node_segment *s, const char *path,
                                const struct node_segment_scan *scan)
{
    struct node_segment_entry entries[PAGE_ENTRIES];
    const size_t first = page_of(s, (struct node_segment_entry){scan->key, scan->low}),
                 last = page_of(s, (struct node_segment_entry){scan->key, scan->high});
    for (size_t i = 0; s->head.count > 0 && first + i <= last; i++) {
        const size_t page = scan->descending ? last - i : first + i, count = entries_in(s, page);
        const enum td_error err =
            read_checked(entries, count * sizeof *entries, path, offset_of(s, page * PAGE_ENTRIES),
                         s->directory[page].checksum);
        if (err != TD_OK || !node_segment_scan_entries(scan, entries, count))
            return err;
    }
    return TD_OK;
}
