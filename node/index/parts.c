#define _GNU_SOURCE /* PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP */
#include "node/index/parts.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/disk.h"
#include "base/host/folder.h"

#define DIGITS 16u
#define NAME_BYTES (2u * DIGITS + 1u) /* FIRST-LAST */
#define PATH_BYTES (PATH_MAX + NAME_MAX + 2u)

static const char *path_of(char out[PATH_BYTES], const struct node_parts *p,
                           const struct node_segment_head *head)
{
    (void)snprintf(out, PATH_BYTES, "%s/%016" PRIu64 "-%016" PRIu64, p->folder, head->first,
                   head->last);
    return out;
}

static const struct node_segment_head *head_of(const struct node_parts *p, size_t i)
{
    return &p->closed[i].segment.head;
}

static bool is_file(const struct node_part *part)
{
    return part->segment.directory != NULL;
}

static void release(struct node_part *part)
{
    free(part->segment.directory);
    node_buffer_reset(&part->buffer);
}

/* A file that stays is either right for its blocks, or is refused at the next start. */
static void discard(const struct node_parts *p, struct node_part *part)
{
    char path[PATH_BYTES];
    if (is_file(part))
        (void)unlink(path_of(path, p, &part->segment.head));
    release(part);
}

/* Of an open part whose buffer is empty or has been moved. */
static void begin_at(struct node_parts *p, uint64_t first)
{
    p->open.buffer = (struct node_buffer){.entries = NULL};
    p->open.segment.head.first = first;
    p->open.segment.head.last = first - 1u;
    p->open.segment.head.count = 0;
}

/* These two need the lock for writing. */
static bool put_in(struct node_parts *p, const struct node_part *part)
{
    struct node_part *more = realloc(p->closed, (p->count + 1u) * sizeof *more);
    size_t at = p->count;
    if (more == NULL)
        return false;
    p->closed = more;
    while (at > 0 && head_of(p, at - 1u)->first > part->segment.head.first)
        at--;
    memmove(more + at + 1, more + at, (p->count++ - at) * sizeof *more);
    memcpy(more + at, part, sizeof *more);
    return true;
}

static void take_out(struct node_parts *p, struct node_part *out, size_t at, size_t count)
{
    memcpy(out, p->closed + at, count * sizeof *out);
    p->count -= count;
    memmove(p->closed + at, p->closed + at + count, (p->count - at) * sizeof *out);
}

/* Removing a large file takes long, so it happens outside the lock. */
static void drop_at(struct node_parts *p, size_t at)
{
    struct node_part part;
    pthread_rwlock_wrlock(&p->lock);
    take_out(p, &part, at, 1);
    pthread_rwlock_unlock(&p->lock);
    discard(p, &part);
}

void node_parts_init(struct node_parts *p, const char *folder, const uint8_t salt[16],
                     uint64_t first, uint64_t full_entries, uint64_t full_blocks)
{
    *p = (struct node_parts){.full_entries = full_entries,
                             .full_blocks = full_blocks,
                             .lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP,
                             .first = first};
    (void)snprintf(p->folder, sizeof p->folder, "%s", folder);
    memcpy(p->open.segment.head.salt, salt, sizeof p->open.segment.head.salt);
    begin_at(p, first);
}

void node_parts_reset(struct node_parts *p)
{
    for (size_t i = 0; i < p->count; i++)
        release(&p->closed[i]);
    release(&p->open);
    free(p->closed);
    pthread_rwlock_destroy(&p->lock);
}

/* ---- the folder */

static int is_file_or_draft(const struct dirent *e)
{
    const char *name = e->d_name;
    return strspn(name, "0123456789") == DIGITS && name[DIGITS] == '-' &&
           strspn(name + DIGITS + 1, "0123456789") == DIGITS &&
           (name[NAME_BYTES] == '\0' || strcmp(name + NAME_BYTES, ".new") == 0);
}

struct loading {
    struct node_parts *parts;
    bool (*is_canonical)(void *ctx, const struct node_segment_head *head);
    void *ctx;
};

/* Returns whether the file stays.  Names ascend, so a merged file follows its first input. */
static bool load(const struct loading *l, const char *path)
{
    struct node_parts *p = l->parts;
    struct node_part part = {.damaged = false};
    const struct node_segment_head *head = &part.segment.head;
    char named[PATH_BYTES];
    const enum td_error err = node_segment_open(&part.segment, path);
    if (err != TD_OK)
        return err != TD_E_CORRUPT;
    bool wanted = strcmp(path, path_of(named, p, head)) == 0 && head->first <= head->last &&
                  memcmp(head->salt, p->open.segment.head.salt, sizeof head->salt) == 0 &&
                  l->is_canonical(l->ctx, head);
    if (wanted && p->count > 0 && head_of(p, p->count - 1u)->first == head->first)
        drop_at(p, p->count - 1u);
    wanted = wanted && (p->count == 0 || head_of(p, p->count - 1u)->last < head->first);
    if (!wanted || !put_in(p, &part))
        release(&part);
    return wanted;
}

/* Removes the files that `l`, which may be NULL, does not want. */
static void remove_unwanted(const char *folder, const struct loading *l)
{
    char path[PATH_BYTES];
    struct dirent **names = NULL;
    const int count = scandir(folder, &names, is_file_or_draft, alphasort);
    for (int i = 0; i < count; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", folder, names[i]->d_name);
        if (l == NULL || !load(l, path))
            (void)unlink(path);
        free(names[i]);
    }
    free((void *)names);
}

void node_parts_load(struct node_parts *p,
                     bool (*is_canonical)(void *ctx, const struct node_segment_head *head),
                     void *ctx)
{
    remove_unwanted(p->folder, &(struct loading){p, is_canonical, ctx});
    if (p->count > 0 && head_of(p, p->count - 1u)->last >= p->first)
        begin_at(p, head_of(p, p->count - 1u)->last + 1u);
}

void node_parts_remove(const char *folder)
{
    remove_unwanted(folder, NULL);
    (void)rmdir(folder);
}

/* ---- buffers */

struct node_segment_head node_parts_open_head(struct node_parts *p)
{
    pthread_rwlock_rdlock(&p->lock);
    const struct node_segment_head head = p->open.segment.head;
    pthread_rwlock_unlock(&p->lock);
    return head;
}

bool node_parts_is_full(const struct node_parts *p, const struct node_segment_head *head,
                        uint32_t times)
{
    return head->count >= times * p->full_entries ||
           head->last + 1u - head->first >= times * p->full_blocks;
}

enum td_error node_parts_extend(struct node_parts *p, uint64_t height,
                                const struct node_segment_entry *entries, size_t count)
{
    struct node_segment_head *head = &p->open.segment.head;
    pthread_rwlock_wrlock(&p->lock);
    const bool next = height == head->last + 1u;
    const enum td_error err = next ? node_buffer_add(&p->open.buffer, entries, count) : TD_OK;
    if (next && err == TD_OK) {
        head->last = height;
        head->count = p->open.buffer.count;
    }
    pthread_rwlock_unlock(&p->lock);
    return err;
}

enum td_error node_parts_turn(struct node_parts *p, uint64_t next)
{
    const struct node_segment_head *head = &p->open.segment.head;
    pthread_rwlock_wrlock(&p->lock);
    const bool closed = head->last < head->first || put_in(p, &p->open);
    if (closed)
        begin_at(p, next > head->last ? next : head->last + 1u);
    pthread_rwlock_unlock(&p->lock);
    return closed ? TD_OK : TD_E_NOMEM;
}

bool node_parts_gap(const struct node_parts *p, uint64_t *first, uint64_t *last)
{
    size_t i = 0;
    *first = *first > p->first ? *first : p->first;
    for (; i < p->count && head_of(p, i)->first <= *first; i++)
        if (head_of(p, i)->last >= *first)
            *first = head_of(p, i)->last + 1u;
    *last = (i < p->count ? head_of(p, i)->first : p->open.segment.head.first) - 1u;
    return *first <= *last;
}

enum td_error node_parts_insert(struct node_parts *p, struct node_buffer *buffer, uint64_t first,
                                uint64_t last)
{
    struct node_part part = {.segment.head = node_parts_open_head(p), .buffer = *buffer};
    part.segment.head.first = first;
    part.segment.head.last = last;
    part.segment.head.count = buffer->count;
    pthread_rwlock_wrlock(&p->lock);
    const bool put = put_in(p, &part);
    pthread_rwlock_unlock(&p->lock);
    if (!put)
        release(&part);
    return put ? TD_OK : TD_E_NOMEM;
}

enum td_error node_parts_write(struct node_parts *p,
                               struct td_hash (*hash_of)(void *ctx, uint64_t height), void *ctx)
{
    char path[PATH_BYTES];
    for (size_t i = 0; i < p->count; i++) {
        struct node_part *part = &p->closed[i];
        struct node_segment s = part->segment;
        if (is_file(part))
            continue;
        s.head.last_hash = hash_of(ctx, s.head.last);
        if (td_folder_make(p->folder, NULL) != 0)
            return TD_E_IO;
        const enum td_error err =
            node_segment_write(&s, path_of(path, p, &s.head), part->buffer.entries);
        if (err != TD_OK)
            return err;
        pthread_rwlock_wrlock(&p->lock);
        part->segment = s;
        node_buffer_reset(&part->buffer);
        pthread_rwlock_unlock(&p->lock);
    }
    return TD_OK;
}

/* ---- dropping and merging */

void node_parts_drop(struct node_parts *p, uint64_t first)
{
    if (first > p->first) {
        pthread_rwlock_wrlock(&p->lock);
        p->first = first;
        pthread_rwlock_unlock(&p->lock);
    }
    for (size_t i = p->count; i-- > 0;)
        if (p->closed[i].damaged || head_of(p, i)->last < p->first)
            drop_at(p, i);
}

bool node_parts_has_damage(const struct node_parts *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->closed[i].damaged)
            return true;
    return false;
}

/* In full buffers.  A merged file has the sum of its inputs' sizes. */
static double size_of(const struct node_parts *p, size_t i)
{
    const struct node_segment_head *head = head_of(p, i);
    return (double)head->count / (double)p->full_entries +
           (double)(head->last + 1u - head->first) / (double)p->full_blocks;
}

static uint32_t level_of(const struct node_parts *p, size_t i)
{
    uint32_t level = 0;
    for (uint64_t size = (uint64_t)size_of(p, i); size >= NODE_SEGMENT_MERGED; level++)
        size /= NODE_SEGMENT_MERGED;
    return level;
}

/* Eight files in a row are due unless the oldest has a higher level than the newest.  So once none
 * are due, the level falls at least every seventh file, whatever gaps and damage have left.
 * Returns the first of the smallest such eight, or p->count. */
static size_t find_due(const struct node_parts *p)
{
    size_t best = p->count;
    double best_size = 0;
    for (size_t at = 0; at + NODE_SEGMENT_MERGED <= p->count; at++) {
        bool due = level_of(p, at) <= level_of(p, at + NODE_SEGMENT_MERGED - 1u);
        double size = 0;
        for (size_t i = at; due && i < at + NODE_SEGMENT_MERGED; i++) {
            due = is_file(&p->closed[i]) &&
                  (i == at || head_of(p, i - 1u)->last + 1u == head_of(p, i)->first);
            size += size_of(p, i);
        }
        /* Among about equal ones the oldest wins, so that no small file is left before a large. */
        if (due && (best == p->count || 2 * size < best_size)) {
            best = at;
            best_size = size;
        }
    }
    return best;
}

/* The merged file is no larger than its inputs, which stay until it is whole. */
static bool has_room(const struct node_parts *p, size_t at, uint64_t keep_free)
{
    uint64_t bytes = 0;
    for (size_t i = at; i < at + NODE_SEGMENT_MERGED; i++)
        bytes += node_segment_bytes(&p->closed[i].segment);
    const uint64_t left = td_disk_free_bytes(p->folder);
    return left >= bytes && left - bytes >= keep_free;
}

enum td_error node_parts_merge(struct node_parts *p, uint64_t keep_free,
                               bool (*may_continue)(void *ctx), void *ctx)
{
    char paths[NODE_SEGMENT_MERGED][PATH_BYTES], path[PATH_BYTES];
    struct node_segment_merge merge = {.may_continue = may_continue, .ctx = ctx};
    struct node_part inputs[NODE_SEGMENT_MERGED];
    const size_t at = find_due(p);
    if (at == p->count)
        return TD_E_NOTFOUND;
    if (!has_room(p, at, keep_free))
        return TD_E_NOSPACE;
    struct node_segment merged = {.head = *head_of(p, at + NODE_SEGMENT_MERGED - 1u)};
    merged.head.first = head_of(p, at)->first;
    for (size_t i = 0; i < NODE_SEGMENT_MERGED; i++) {
        merge.inputs[i] = p->closed[at + i].segment;
        merge.paths[i] = path_of(paths[i], p, head_of(p, at + i));
    }
    const enum td_error err = node_segment_merge(&merged, path_of(path, p, &merged.head), &merge);
    if (err == TD_E_CORRUPT)
        p->closed[at + merge.last_read].damaged = true;
    if (err != TD_OK)
        return err;
    pthread_rwlock_wrlock(&p->lock);
    take_out(p, inputs + 1, at + 1u, NODE_SEGMENT_MERGED - 1u);
    memcpy(inputs, p->closed + at, sizeof *inputs);
    p->closed[at].segment = merged;
    p->closed[at].damaged = false;
    pthread_rwlock_unlock(&p->lock);
    for (size_t i = 0; i < NODE_SEGMENT_MERGED; i++)
        discard(p, &inputs[i]);
    return TD_OK;
}

/* ---- reading */

struct scanning {
    const struct node_segment_scan *scan;
    bool enough;
};

static bool visit(void *ctx, uint64_t value)
{
    struct scanning *s = ctx;
    s->enough = !s->scan->each(s->scan->ctx, value);
    return !s->enough;
}

static enum td_error scan_part(const struct node_parts *p, struct node_part *part,
                               const struct node_segment_scan *scan)
{
    char path[PATH_BYTES];
    if (!is_file(part)) {
        node_buffer_scan(&part->buffer, scan);
        return TD_OK;
    }
    const enum td_error err =
        node_segment_scan(&part->segment, path_of(path, p, &part->segment.head), scan);
    if (err == TD_E_CORRUPT)
        part->damaged = true;
    return err == TD_E_CORRUPT ? TD_E_BUSY : err;
}

enum td_error node_parts_scan(struct node_parts *p, const struct node_segment_scan *scan)
{
    struct scanning s = {.scan = scan};
    const struct node_segment_scan inner = {scan->key, scan->low, scan->high, true, visit, &s};
    uint64_t low = scan->low >> NODE_INDEX_DATA_BITS, high = scan->high >> NODE_INDEX_DATA_BITS;
    enum td_error result = TD_OK;
    pthread_rwlock_rdlock(&p->lock);
    low = low > p->first ? low : p->first;
    /* The blocks from `low` to `high` are still to be searched. */
    for (size_t i = p->count + 1u; i-- > 0 && low <= high && !s.enough;) {
        struct node_part *part = i == p->count ? &p->open : &p->closed[i];
        const struct node_segment_head *head = &part->segment.head;
        if (head->first > high || head->last < low)
            continue;
        const enum td_error err = scan_part(p, part, &inner);
        if (err != TD_OK || head->last < high)
            result = err != TD_OK ? err : TD_E_BUSY;
        high = head->first - 1u;
    }
    pthread_rwlock_unlock(&p->lock);
    return low <= high && !s.enough ? TD_E_BUSY : result;
}

uint64_t node_parts_bytes(struct node_parts *p)
{
    uint64_t bytes = 0;
    pthread_rwlock_rdlock(&p->lock);
    for (size_t i = 0; i < p->count; i++)
        bytes += is_file(&p->closed[i]) ? node_segment_bytes(&p->closed[i].segment) : 0;
    pthread_rwlock_unlock(&p->lock);
    return bytes;
}
