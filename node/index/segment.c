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
/* A merge syncs every 8 MiB, since a vote's sync waits for all that the disk holds back. */
#define SYNC_PAGES ((size_t)512)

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

static void note_page(struct node_segment *s, size_t page, const struct node_segment_entry *entries)
{
    s->directory[page] = (struct node_segment_page){
        *entries, td_checksum(td_bytes_of(entries, entries_in(s, page) * sizeof *entries))};
}

static void seal(struct node_segment *s)
{
    s->head.magic = MAGIC;
    s->head.directory_checksum = td_checksum(directory_of(s));
    s->head.checksum = head_checksum(s->head);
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
    for (size_t i = 0; i < page_count(s); i++)
        note_page(s, i, sorted + i * PAGE_ENTRIES);
    seal(s);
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

static enum td_error read_page(struct node_segment_entry *out, const struct node_segment *s,
                               const char *path, size_t page)
{
    return read_checked(out, entries_in(s, page) * sizeof *out, path,
                        offset_of(s, page * PAGE_ENTRIES), s->directory[page].checksum);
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
        const enum td_error err = read_page(entries, s, path, page);
        if (err != TD_OK || !node_segment_scan_entries(scan, entries, count))
            return err;
    }
    return TD_OK;
}

/* ---- merging */

struct merging {
    struct node_segment_merge *m;
    uint64_t taken[NODE_SEGMENT_MERGED];
    /* Each input's next entry, or one above all others. */
    struct node_segment_entry next[NODE_SEGMENT_MERGED];
    struct node_segment_entry in[NODE_SEGMENT_MERGED][PAGE_ENTRIES], out[PAGE_ENTRIES];
};

static enum td_error advance(struct merging *g, size_t i)
{
    const uint64_t at = g->taken[i]++;
    enum td_error err = TD_OK;
    g->next[i] = (struct node_segment_entry){UINT64_MAX, UINT64_MAX};
    if (at >= g->m->inputs[i].head.count)
        return TD_OK;
    if (at % PAGE_ENTRIES == 0) {
        g->m->last_read = i;
        err = read_page(g->in[i], &g->m->inputs[i], g->m->paths[i], at / PAGE_ENTRIES);
    }
    g->next[i] = g->in[i][at % PAGE_ENTRIES];
    return err;
}

static enum td_error merge_page(struct merging *g, size_t count)
{
    enum td_error err = TD_OK;
    for (size_t n = 0; n < count && err == TD_OK; n++) {
        size_t least = 0;
        for (size_t i = 1; i < NODE_SEGMENT_MERGED; i++)
            if (by_entry(&g->next[i], &g->next[least]) < 0)
                least = i;
        g->out[n] = g->next[least];
        err = advance(g, least);
    }
    return err;
}

/* The head and the directory come first in the file, but are known last. */
static enum td_error merge_into(struct node_segment *s, FILE *out, struct merging *g)
{
    enum td_error err = fseeko(out, (off_t)offset_of(s, 0), SEEK_SET) == 0 ? TD_OK : TD_E_IO;
    for (size_t i = 0; i < NODE_SEGMENT_MERGED && err == TD_OK; i++)
        err = advance(g, i);
    for (size_t page = 0; page < page_count(s) && err == TD_OK; page++) {
        const size_t count = entries_in(s, page);
        err = merge_page(g, count);
        note_page(s, page, g->out);
        if (err == TD_OK && fwrite(g->out, sizeof *g->out, count, out) != count)
            err = TD_E_IO;
        if (err != TD_OK || page % SYNC_PAGES != 0)
            continue;
        if (fflush(out) != 0 || fdatasync(fileno(out)) != 0)
            err = TD_E_IO;
        else if (!g->m->may_continue(g->m->ctx))
            err = TD_E_CANCELLED;
    }
    if (err != TD_OK)
        return err;
    seal(s);
    const bool written =
        fseeko(out, 0, SEEK_SET) == 0 && fwrite(&s->head, sizeof s->head, 1, out) == 1 &&
        fwrite(s->directory, sizeof *s->directory, page_count(s), out) == page_count(s);
    return written ? TD_OK : TD_E_IO;
}

enum td_error node_segment_merge(struct node_segment *s, const char *path,
                                 struct node_segment_merge *m)
{
    struct td_file_draft draft;
    s->head.count = 0;
    for (size_t i = 0; i < NODE_SEGMENT_MERGED; i++)
        s->head.count += m->inputs[i].head.count;
    s->directory = calloc(page_count(s) + 1u, sizeof *s->directory);
    struct merging *g = s->directory == NULL ? NULL : calloc(1, sizeof *g);
    if (g == NULL)
        return release_on_error(s, TD_E_NOMEM);
    g->m = m;
    enum td_error err =
        td_file_begin(&draft, path, 0600) == 0 ? merge_into(s, draft.stream, g) : TD_E_IO;
    if (err == TD_OK)
        err = td_file_commit(&draft, TD_FILE_SYNCED) == 0 ? TD_OK : TD_E_IO;
    else if (draft.stream != NULL)
        td_file_discard(&draft);
    free(g);
    return release_on_error(s, err);
}
