/* Reads the pages that a block is expected to need, before it runs: in the order of their tables,
 * so that neighbours share the inner pages of SQLite's trees, and on several threads.
 *
 *     keys, sorted ─▶ [index of keys] ─▶ hints ─▶ missing pages, sorted ─▶ [rows] ─▶ cache
 *
 * No result depends on it.  What fails here is read again by the block, which reports the error.
 * The executing thread waits for the others, so the state stands still, and a page that the cache
 * lacks is up to date in the database. */
#include <stdatomic.h>
#include <stdlib.h>

#include "base/host/scheduling.h"
#include "chain/state/checkpoint_internal.h"

#define WANTED_MIN 32u /* fewer are not worth a thread */
#define SLICE NODE_HASH_LOW_MAX
/* Sorted reads need one path of a tree, and buffers that are reused stay in the processor's cache.
 */
#define READER_CACHE_KIB 128u
#define USUAL_ROW_BYTES 1600u /* 16 accounts without code; a longer row reallocates */
#define TIERS 3u              /* pages above these are few, and every block uses them */

struct job {
    struct node_state *s;
    void (*read)(struct job *job, struct store_chain_reader *db, uint32_t first, uint32_t end);
    uint32_t count;
    _Atomic uint32_t next;
    struct node_page **pages; /* [count], when pages are read; NULL after a failure */
    uint32_t *leaves;         /* [count]: the first wanted leaf of each */
    atomic_bool announced;    /* some pages of the log are still to come from the disk */
};

struct worker {
    struct job *job;
    struct store_chain_reader *db;
    pthread_t thread;
};

void node_prefetch_want(struct node_state *s, const struct td_p2_digest *key)
{
    const uint32_t index = node_cache_propose(s, key);
    if (s->wanted_count < s->wanted_max &&
        (index == EXEC_TREE_NONE || node_cache_find(s, 0, index / NODE_PAGE_WIDTH) == NULL))
        s->wanted[s->wanted_count++] = (struct node_wanted){*key, index};
}

/* ---- threads */

static void *work(void *arg)
{
    const struct worker *w = arg;
    struct job *job = w->job;
    const bool reading = store_chain_read_begin(w->db) == TD_OK;
    for (uint32_t at; (at = atomic_fetch_add(&job->next, SLICE)) < job->count;)
        job->read(job, w->db, at, job->count - at < SLICE ? job->count : at + SLICE);
    if (reading)
        store_chain_read_end(w->db);
    return NULL;
}

static void *help(void *worker)
{
    td_thread_name("prefetch");
    return work(worker);
}

static bool open_reader(struct node_state *s, uint32_t i)
{
    struct store_error error;
    return s->prefetch_db[i] != NULL ||
           (store_chain_reader_another(&s->prefetch_db[i], s->db, &error) == TD_OK &&
            store_chain_reader_tune(s->prefetch_db[i], READER_CACHE_KIB) == TD_OK);
}

/* The caller is the first worker, and its connection is open. */
static void run(struct job *job)
{
    struct worker workers[NODE_PREFETCH_THREADS] = {{.job = job, .db = job->s->prefetch_db[0]}};
    uint32_t count = 1;
    while (count < NODE_PREFETCH_THREADS && count * SLICE < job->count &&
           open_reader(job->s, count)) {
        workers[count] = (struct worker){.job = job, .db = job->s->prefetch_db[count]};
        if (pthread_create(&workers[count].thread, NULL, help, &workers[count]) != 0)
            break;
        count++;
    }
    (void)work(&workers[0]);
    while (--count > 0)
        pthread_join(workers[count].thread, NULL);
}

/* ---- from keys to leaves */

struct candidate {
    uint64_t prefix;
    uint32_t index;
};

static enum td_error offer(void *best, uint64_t prefix, uint32_t index)
{
    struct candidate *c = best;
    if (c->index == EXEC_TREE_NONE || prefix > c->prefix)
        *c = (struct candidate){prefix, index};
    return TD_OK;
}

static void read_key(const struct node_state *s, struct store_chain_reader *db,
                     struct node_wanted *w)
{
    const struct node_key_list *const lists[] = {&s->draining, &s->filling};
    const uint64_t prefix = node_key_prefix(&w->key);
    struct candidate best = {.index = EXEC_TREE_NONE};
    for (size_t k = 0; k < 2u; k++) {
        const uint32_t rank = node_key_list_rank(lists[k], prefix);
        if (rank > 0)
            (void)offer(&best, node_key_entry_prefix(&lists[k]->at[rank - 1u]),
                        lists[k]->at[rank - 1u].index);
    }
    if (best.prefix == prefix || store_chain_keys(db, prefix, s->leaf_count, offer, &best) == TD_OK)
        w->index = best.index;
}

static void read_keys(struct job *job, struct store_chain_reader *db, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end; i++)
        read_key(job->s, db, &job->s->wanted[i]);
}

static int by_key(const void *a, const void *b)
{
    const uint64_t x = node_key_prefix(&((const struct node_wanted *)a)->key);
    const uint64_t y = node_key_prefix(&((const struct node_wanted *)b)->key);
    return (x > y) - (x < y);
}

/* Fills indexes[wanted_count] with the leaves, sorted; returns how many. */
static uint32_t find_leaves(struct node_state *s, uint32_t *indexes)
{
    uint32_t count = 0, unknown = 0;
    for (uint32_t i = 0; i < s->wanted_count; i++) {
        const struct node_wanted w = s->wanted[i];
        if (w.index != EXEC_TREE_NONE)
            continue;
        s->wanted[i] = s->wanted[unknown];
        s->wanted[unknown++] = w;
    }
    qsort(s->wanted, unknown, sizeof *s->wanted, by_key);
    run(&(struct job){.s = s, .read = read_keys, .count = unknown});
    node_cache_lock(s);
    for (const struct node_wanted *w = s->wanted; w < s->wanted + s->wanted_count; w++) {
        if (w->index == EXEC_TREE_NONE)
            continue;
        *node_cache_hint(s, &w->key) = (struct node_hint){w->key.e[3].v, w->index};
        indexes[count++] = w->index;
    }
    (void)node_cache_unlock(s, TD_OK);
    return node_indexes_sort(indexes, count);
}

/* ---- from leaves to pages */

static void drop(struct node_page **p)
{
    node_page_free(*p);
    *p = NULL;
}

static void read_rows(struct job *job, struct store_chain_reader *db, uint32_t first, uint32_t end)
{
    uint8_t memory[NODE_PAGE_BYTES_MAX];
    for (struct node_page **p = job->pages + first; p < job->pages + end; p++) {
        const uint64_t id = (*p)->id;
        struct td_arena arena;
        struct td_bytes row;
        td_arena_init(&arena, memory, sizeof memory);
        if (store_chain_page(db, (uint32_t)(id >> 32), (uint32_t)id, &arena, &row) != TD_OK ||
            node_page_fill(*p, row) != TD_OK)
            drop(p);
    }
}

/* Checks pages that were just read.  While they are in the processor's cache, it also hashes the
 * two lowest siblings on the path of each wanted leaf, which the witness will ask for. */
static void finish_logged(const struct job *job, uint32_t first, uint32_t end)
{
    struct node_page *pages[SLICE];
    uint32_t siblings[2][SLICE], count = 0;
    node_logged_check(job->s, job->pages + first, end - first);
    for (uint32_t i = first; i < end; i++) {
        if (job->pages[i] == NULL)
            continue;
        siblings[0][count] = job->leaves[i] ^ 1u;
        siblings[1][count] = job->leaves[i] / 2u ^ 1u;
        pages[count++] = job->pages[i];
    }
    for (uint32_t level = 0; level < 2u; level++)
        if (node_pages_hash_low(pages, level, siblings[level], count) != TD_OK)
            return;
}

/* Reads what the system has in its cache.  From the first page that it lacks, the slice is only
 * announced, so that the disk has many reads to work on. */
static void read_cached(struct job *job, struct store_chain_reader *db, uint32_t first,
                        uint32_t end)
{
    uint32_t i = first;
    (void)db;
    while (i < end && node_logged_read(job->s, job->pages[i], false) == TD_OK)
        i++;
    if (i == end) {
        finish_logged(job, first, end);
        return;
    }
    atomic_store(&job->announced, true);
    job->pages[i]->leaf_count = 0; /* it may be malformed, and half filled */
    for (; i < end; i++)
        node_page_log_announce(job->s->log->pages, (uint32_t)job->pages[i]->id);
}

/* A page has no leaves until it is read, and a slice is finished once its last page is. */
static void read_announced(struct job *job, struct store_chain_reader *db, uint32_t first,
                           uint32_t end)
{
    (void)db;
    if (job->pages[end - 1u] == NULL || job->pages[end - 1u]->leaf_count > 0)
        return;
    for (struct node_page **p = job->pages + first; p < job->pages + end; p++)
        if ((*p)->leaf_count == 0 && node_logged_read(job->s, *p, true) != TD_OK)
            drop(p);
    finish_logged(job, first, end);
}

static void run_logged(struct job *job)
{
    job->read = read_cached;
    run(job);
    job->read = read_announced;
    job->next = 0;
    if (atomic_load(&job->announced))
        run(job);
}

/* Entries and their rows are allocated by this thread: a cache that is spread over the heaps of
 * several would leave each with free memory that the others cannot use. */
static void list_missing(struct job *job, uint32_t tier, const uint32_t *indexes, uint32_t count)
{
    const uint32_t shift = (tier + 1u) * NODE_PAGE_LEVELS;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t number = indexes[i] >> shift;
        if (i > 0 && indexes[i - 1u] >> shift == number)
            continue;
        struct node_page *p = node_cache_find(job->s, tier, number);
        if (p != NULL) {
            p->used = true;
        } else if ((p = node_page_new(tier, number)) != NULL) {
            if (tier == 0 && node_cache_reserve_row(p, USUAL_ROW_BYTES))
                p->len = USUAL_ROW_BYTES;
            job->leaves[job->count] = indexes[i];
            job->pages[job->count++] = p;
        }
    }
}

void node_prefetch_pages(struct node_state *s, uint32_t first, const uint32_t *leaves,
                         uint32_t count)
{
    struct job job = {.s = s, .read = read_rows};
    if (count < WANTED_MIN || !open_reader(s, 0) ||
        (job.pages = calloc(count, TIERS * (sizeof(struct node_page *) + sizeof *leaves))) == NULL)
        return;
    job.leaves = (uint32_t *)(job.pages + (size_t)count * TIERS);
    for (uint32_t tier = first; tier < (s->log != NULL ? 1u : TIERS); tier++) {
        node_cache_lock(s);
        list_missing(&job, tier, leaves, count);
        (void)node_cache_unlock(s, TD_OK);
    }
    if (job.count > 0)
        (s->log != NULL ? run_logged : run)(&job);
    for (uint32_t at = 0; at < job.count; at += SLICE) {
        node_cache_lock(s);
        for (uint32_t i = at; i < at + SLICE && i < job.count; i++)
            if (job.pages[i] != NULL)
                node_cache_adopt(s, job.pages[i]);
        (void)node_cache_unlock(s, TD_OK);
    }
    free(job.pages);
}

void node_prefetch_run(struct node_state *s)
{
    uint32_t *leaves = s->wanted_count >= WANTED_MIN && open_reader(s, 0)
                           ? malloc(s->wanted_count * sizeof *leaves)
                           : NULL;
    if (leaves != NULL)
        node_prefetch_pages(s, 0, leaves, find_leaves(s, leaves));
    free(leaves);
    s->wanted_count = 0;
}
