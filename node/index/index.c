#define _GNU_SOURCE /* PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP */
#include "node/index/index.h"

#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/checksum.h"
#include "base/host/folder.h"
#include "base/host/secret.h"
#include "node/index/segment.h"

/* A full buffer is 16 MiB, which a search scans in about 2 ms.  Its blocks are read again after a
 * crash, in seconds. */
#define BUFFER_ENTRIES (1u << 20)
#define BUFFER_BLOCKS (1u << 18)
#define DATA_MAX ((1u << NODE_INDEX_DATA_BITS) - 1u)
#define NAME_DIGITS 16u
#define PATH_BYTES (PATH_MAX + NAME_DIGITS + 8u)

struct node_index {
    char folder[PATH_MAX];
    pthread_rwlock_t lock; /* the writer reads without it */
    uint64_t first;
    struct node_segment *segments; /* oldest first */
    size_t segment_count;
    struct node_segment_head buffer;    /* `count` entries are published */
    struct node_segment_entry *entries; /* in the order of add */
    size_t added, cap;
    bool failed;              /* an add found no memory */
    _Atomic uint64_t damaged; /* a segment's last height; 0: none */
};

static const char *path_of(char out[PATH_BYTES], const struct node_index *x, uint64_t first)
{
    (void)snprintf(out, PATH_BYTES, "%s/%016" PRIu64, x->folder, first);
    return out;
}

static uint64_t hash_of(const struct node_segment_head *head, const struct node_index_key *key)
{
    _Static_assert(sizeof *key == 32u, "no padding");
    uint8_t bytes[sizeof head->salt + sizeof *key];
    memcpy(bytes, head->salt, sizeof head->salt);
    memcpy(bytes + sizeof head->salt, key, sizeof *key);
    return td_checksum(td_bytes_of(bytes, sizeof bytes));
}

/* An empty buffer behind the segments. */
static void reset_buffer(struct node_index *x)
{
    x->buffer.last = x->first - 1u;
    if (x->segment_count > 0)
        x->buffer = x->segments[x->segment_count - 1u].head;
    x->buffer.first = x->buffer.last + 1u;
    x->buffer.count = x->added = 0;
}

struct node_index *node_index_new(const char *folder)
{
    struct node_index *x = malloc(sizeof *x);
    if (x == NULL)
        return NULL;
    *x = (struct node_index){.lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP, .first = 1};
    (void)snprintf(x->folder, sizeof x->folder, "%s", folder);
    td_secret_random(x->buffer.salt, sizeof x->buffer.salt);
    reset_buffer(x);
    return x;
}

void node_index_free(struct node_index *x)
{
    if (x == NULL)
        return;
    for (size_t i = 0; i < x->segment_count; i++)
        free(x->segments[i].directory);
    pthread_rwlock_destroy(&x->lock);
    free(x->segments);
    free(x->entries);
    free(x);
}

/* ---- segments */

/* Takes s->directory, also after an error. */
static enum td_error append(struct node_index *x, const struct node_segment *s)
{
    pthread_rwlock_wrlock(&x->lock);
    struct node_segment *more = realloc(x->segments, (x->segment_count + 1u) * sizeof *more);
    if (more == NULL) {
        free(s->directory);
    } else {
        if (x->segment_count == 0 && x->first < s->head.first)
            x->first = s->head.first;
        x->segments = more;
        x->segments[x->segment_count++] = *s;
        reset_buffer(x);
    }
    pthread_rwlock_unlock(&x->lock);
    return more == NULL ? TD_E_NOMEM : TD_OK;
}

/* A file that stays is either valid for its blocks, or fails the checks at the next start. */
static void discard(const struct node_index *x, struct node_segment *s)
{
    char path[PATH_BYTES];
    (void)unlink(path_of(path, x, s->head.first));
    free(s->directory);
}

static int is_segment(const struct dirent *e)
{
    return strspn(e->d_name, "0123456789") == NAME_DIGITS && e->d_name[NAME_DIGITS] == '\0';
}

enum td_error node_index_load(struct node_index *x)
{
    char path[PATH_BYTES];
    struct dirent **names = NULL;
    const int count = td_folder_make(x->folder, NULL) == 0
                          ? scandir(x->folder, &names, is_segment, alphasort)
                          : -1;
    enum td_error err = count < 0 ? TD_E_IO : TD_OK;
    for (int i = 0; i < count; i++) {
        const uint64_t first = strtoull(names[i]->d_name, NULL, 10);
        struct node_segment s = {.directory = NULL};
        free(names[i]);
        if ((size_t)i < x->segment_count) /* from an earlier try */
            continue;
        if (err == TD_OK)
            err = node_segment_open(&s, path_of(path, x, first));
        if (err == TD_OK && (s.head.first != first || (i > 0 && first != x->buffer.first)))
            err = TD_E_CORRUPT;
        s.head.first = first;
        if (err == TD_E_CORRUPT)
            discard(x, &s);
        else if (err == TD_OK)
            err = append(x, &s);
    }
    free(names);
    return err == TD_E_CORRUPT ? TD_OK : err;
}

enum td_error node_index_flush(struct node_index *x, bool now)
{
    char path[PATH_BYTES];
    struct node_segment s = {.head = x->buffer};
    const uint64_t blocks = s.head.last + 1u - s.head.first;
    if (blocks == 0 || (!now && blocks < BUFFER_BLOCKS && s.head.count < BUFFER_ENTRIES))
        return TD_OK;
    const enum td_error err = node_segment_write(&s, path_of(path, x, s.head.first), x->entries);
    return err == TD_OK ? append(x, &s) : err;
}

void node_index_drop_before(struct node_index *x, uint64_t height)
{
    size_t old = 0;
    if (height <= x->first)
        return;
    pthread_rwlock_wrlock(&x->lock);
    x->first = height;
    while (old < x->segment_count && x->segments[old].head.last < height)
        discard(x, &x->segments[old++]);
    x->segment_count -= old;
    if (old > 0)
        memmove(x->segments, x->segments + old, x->segment_count * sizeof *x->segments);
    if (x->buffer.last < height)
        reset_buffer(x);
    pthread_rwlock_unlock(&x->lock);
}

void node_index_drop_from(struct node_index *x, uint64_t height)
{
    pthread_rwlock_wrlock(&x->lock);
    while (x->segment_count > 0 && x->segments[x->segment_count - 1u].head.last >= height)
        discard(x, &x->segments[--x->segment_count]);
    if (x->segment_count == 0)
        x->first = 1;
    reset_buffer(x);
    atomic_store(&x->damaged, 0);
    pthread_rwlock_unlock(&x->lock);
}

bool node_index_drop_damaged(struct node_index *x)
{
    const uint64_t height = atomic_load(&x->damaged);
    if (height != 0)
        node_index_drop_from(x, height);
    return height != 0;
}

/* ---- the buffer */

void node_index_add(struct node_index *x, const struct node_index_key *key, uint32_t data)
{
    TD_ASSERT(data <= DATA_MAX);
    if (x->added == x->cap) {
        const size_t cap = x->cap + BUFFER_ENTRIES / 8u;
        pthread_rwlock_wrlock(&x->lock);
        struct node_segment_entry *more = realloc(x->entries, cap * sizeof *more);
        x->failed |= more == NULL;
        if (more != NULL) {
            x->entries = more;
            x->cap = cap;
        }
        pthread_rwlock_unlock(&x->lock);
    }
    if (!x->failed)
        x->entries[x->added++] = (struct node_segment_entry){
            hash_of(&x->buffer, key), (x->buffer.last + 1u) << NODE_INDEX_DATA_BITS | data};
}

enum td_error node_index_end_block(struct node_index *x, const struct td_hash *hash)
{
    const enum td_error err = x->failed ? TD_E_NOMEM : TD_OK;
    if (hash != NULL && err == TD_OK) {
        pthread_rwlock_wrlock(&x->lock);
        x->buffer.count = x->added;
        x->buffer.last++;
        x->buffer.last_hash = *hash;
        pthread_rwlock_unlock(&x->lock);
    }
    x->added = x->buffer.count;
    x->failed = false;
    return err;
}

/* ---- reading */

struct node_index_range node_index_range(struct node_index *x)
{
    pthread_rwlock_rdlock(&x->lock);
    struct node_index_range out = {x->first, x->buffer.last, x->buffer.last_hash, 0};
    for (size_t i = 0; i < x->segment_count; i++)
        out.bytes += node_segment_bytes(&x->segments[i]);
    pthread_rwlock_unlock(&x->lock);
    return out;
}

static bool collect(void *ctx, uint64_t value)
{
    struct node_index_query *q = ctx;
    const struct node_index_hit hit = {value >> NODE_INDEX_DATA_BITS, (uint32_t)value & DATA_MAX};
    const bool same_block = q->count > 0 && q->hits[q->count - 1u].height == hit.height;
    if (same_block && q->hits[q->count - 1u].data == hit.data)
        return true;
    q->more = q->count == q->cap || (q->count >= q->want && !same_block);
    if (!q->more)
        q->hits[q->count++] = hit;
    return !q->more;
}

/* In segment i; one past the last is the buffer. */
static enum td_error find_in(struct node_index *x, struct node_index_query *q, size_t i)
{
    char path[PATH_BYTES];
    const struct node_segment_head *head = i < x->segment_count ? &x->segments[i].head : &x->buffer;
    if (head->last < q->first || head->first > q->last)
        return TD_OK;
    const struct node_segment_scan scan = {.key = hash_of(head, &q->key),
                                           .low = q->first << NODE_INDEX_DATA_BITS,
                                           .high = q->last << NODE_INDEX_DATA_BITS | DATA_MAX,
                                           .descending = q->descending,
                                           .each = collect,
                                           .ctx = q};
    if (i == x->segment_count) {
        (void)node_segment_scan_entries(&scan, x->entries, head->count);
        return TD_OK;
    }
    const enum td_error err =
        node_segment_scan(&x->segments[i], path_of(path, x, head->first), &scan);
    if (err == TD_E_CORRUPT)
        atomic_store(&x->damaged, head->last);
    return err;
}

enum td_error node_index_find(struct node_index *x, struct node_index_query *q)
{
    q->count = 0;
    q->more = false;
    pthread_rwlock_rdlock(&x->lock);
    enum td_error err = q->last > x->buffer.last ? TD_E_BUSY : TD_OK;
    if (q->first < x->first)
        q->first = x->first;
    for (size_t i = 0; i <= x->segment_count && err == TD_OK && !q->more; i++)
        err = find_in(x, q, q->descending ? x->segment_count - i : i);
    pthread_rwlock_unlock(&x->lock);
    return err;
}
