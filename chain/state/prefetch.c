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
#define SLICE 32u
/* Sorted reads need one path of a tree, and buffers that are reused stay in the processor's cache.
 */
#define READER_CACHE_KIB 128u
#define USUAL_ROW_BYTES 1600u /* 16 accounts without code; a longer row reallocates */
#define TIERS 3u              /* pages above these are few, and every block uses them */

struct job {
    struct node_state *s;
    void (*read)(const struct job *job, struct store_chain_reader *db, uint32_t i);
    uint32_t count;
    _Atomic uint32_t next;
    struct node_page **pages; /* [count], for read_page; NULL after a failure */
};

struct worker {
    struct job *job;
    struct store_chain_reader *db;
    pthread_t thread;
};

void node_prefetch_want(struct node_state *s, const struct td_p2_digest *key)
{
    const struct node_hint *hint = node_cache_hint(s, key);
    const bool hinted = hint->tag == key->e[3].v && hint->index < s->leaf_count;
    if (s->wanted_count < s->wanted_max &&
        !(hinted && node_cache_find(s, 0, hint->index / NODE_PAGE_WIDTH) != NULL))
        s->wanted[s->wanted_count++] =
            (struct node_wanted){*key, hinted ? hint->index : EXEC_TREE_NONE};
}

/* ---- threads */

static void *work(void *arg)
{
    const struct worker *w = arg;
    struct job *job = w->job;
    const bool reading = store_chain_read_begin(w->db) == TD_OK;
    for (uint32_t at; (at = atomic_fetch_add(&job->next, SLICE)) < job->count;)
        for (uint32_t i = at; i < at + SLICE && i < job->count; i++)
            job->read(job, w->db, i);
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

static void read_key(const struct job *job, struct store_chain_reader *db, uint32_t i)
{
    const struct node_state *s = job->s;
    const struct node_key_list *const lists[] = {&s->draining, &s->filling};
    struct node_wanted *w = &s->wanted[i];
    const uint64_t prefix = node_key_prefix(&w->key);
    struct candidate best = {.index = EXEC_TREE_NONE};
    if (w->index != EXEC_TREE_NONE)
        return;
    for (size_t k = 0; k < 2u; k++) {
        const uint32_t rank = node_key_list_rank(lists[k], prefix);
        if (rank > 0)
            (void)offer(&best, node_key_entry_prefix(&lists[k]->at[rank - 1u]),
                        lists[k]->at[rank - 1u].index);
    }
    if (best.prefix == prefix || store_chain_keys(db, prefix, s->leaf_count, offer, &best) == TD_OK)
        w->index = best.index;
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
    uint32_t count = 0;
    qsort(s->wanted, s->wanted_count, sizeof *s->wanted, by_key);
    run(&(struct job){.s = s, .read = read_key, .count = s->wanted_count});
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

static void read_page(const struct job *job, struct store_chain_reader *db, uint32_t i)
{
    uint8_t memory[NODE_PAGE_BYTES_MAX];
    struct node_page *p = job->pages[i];
    struct td_arena arena;
    struct td_bytes row;
    td_arena_init(&arena, memory, sizeof memory);
    if (store_chain_page(db, (uint32_t)(p->id >> 32), (uint32_t)p->id, &arena, &row) == TD_OK &&
        node_page_fill(p, row) == TD_OK)
        return;
    node_page_free(p);
    job->pages[i] = NULL;
}

static void announce_logged(const struct job *job, struct store_chain_reader *db, uint32_t i)
{
    (void)db;
    node_page_log_announce(job->s->log->pages, (uint32_t)job->pages[i]->id);
}

static void read_logged(const struct job *job, struct store_chain_reader *db, uint32_t i)
{
    (void)db;
    if (node_logged_read(job->s, job->pages[i]) == TD_OK)
        return;
    node_page_free(job->pages[i]);
    job->pages[i] = NULL;
}

/* All are announced first, so that the disk has many reads to work on. */
static void run_logged(struct job *job)
{
    job->read = announce_logged;
    run(job);
    job->read = read_logged;
    job->next = 0;
    run(job);
    node_logged_check(job->s, job->pages, job->count);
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
            job->pages[job->count++] = p;
        }
    }
}

void node_prefetch_pages(struct node_state *s, uint32_t first, const uint32_t *leaves,
                         uint32_t count)
{
    struct job job = {.s = s, .read = read_page};
    if (count < WANTED_MIN || !open_reader(s, 0) ||
        (job.pages = calloc(count, TIERS * sizeof(struct node_page *))) == NULL)
        return;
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
