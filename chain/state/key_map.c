/* A key's first element picks a window of slots, so sorted keys fill the map from one end to the
 * other.  A slot has a leaf's number, and in its remaining bits some of the key's second element.
 */
#include "chain/state/key_map.h"

#include <stdlib.h>

#include "base/host/mem.h"
#include "base/host/scheduling.h"
#include "chain/state/checkpoint_internal.h"

#define WINDOW 8u
/* Rows of one read transaction, which keeps the writer from starting its log over. */
#define BATCH_KEYS 2048u
#define READER_CACHE_KIB 128u

struct node_key_map {
    struct td_arena memory;
    uint64_t windows;
    uint32_t *words; /* [windows + WINDOW]: a leaf's number under `mask`, and bits of its key */
    uint8_t *tags;   /* likewise: more of those bits, or 0 if the slot is free */
    uint32_t mask;

    /* The thread's. */
    struct node_state *s;
    struct store_chain_reader *db;
    uint32_t leaf_count, batch_count;
    struct node_key_entry batch[BATCH_KEYS];
    pthread_t thread;
    bool started;
    atomic_bool filling; /* cleared to stop it */
};

/* Where a key may be, and what it looks like there. */
struct window {
    uint64_t first;
    uint32_t word;
    uint8_t tag;
};

static struct window window_of(const struct node_key_map *m, uint32_t high, uint32_t low)
{
    return (struct window){high % TD_KB_P * m->windows / TD_KB_P, low << 1 & ~m->mask,
                           (uint8_t)(1u + low % UINT8_MAX)};
}

static uint32_t find_in(const struct node_key_map *m, struct window w)
{
    for (uint64_t i = w.first; i < w.first + WINDOW; i++)
        if (m->tags[i] == w.tag && (m->words[i] & ~m->mask) == w.word)
            return m->words[i] & m->mask;
    return EXEC_TREE_NONE;
}

uint32_t node_key_map_find(const struct node_key_map *m, const struct td_p2_digest *key)
{
    return m == NULL ? EXEC_TREE_NONE : find_in(m, window_of(m, key->e[0].v, key->e[1].v));
}

void node_key_map_prefetch(const struct node_key_map *m, const struct td_p2_digest *key)
{
    if (m == NULL)
        return;
    const uint64_t first = window_of(m, key->e[0].v, key->e[1].v).first;
    __builtin_prefetch(&m->tags[first]);
    __builtin_prefetch(&m->words[first]);
    __builtin_prefetch(&m->words[first + WINDOW - 1u]);
}

/* The table gives its keys in descending order, so the last free slot is the one that the next keys
 * need least. */
static void add(struct node_key_map *m, const struct node_key_entry *e)
{
    const struct window w = window_of(m, e->high, e->low);
    uint64_t end = w.first + WINDOW;
    while (end > w.first && m->tags[end - 1u] != 0)
        end--;
    if (end == w.first || e->index > m->mask || find_in(m, w) != EXEC_TREE_NONE)
        return;
    m->tags[end - 1u] = w.tag;
    m->words[end - 1u] = w.word | e->index;
}

void node_key_map_add(struct node_key_map *m, const struct node_key_entry *entries, uint32_t count)
{
    for (uint32_t i = 0; m != NULL && i < count; i++)
        add(m, &entries[i]);
}

/* ---- filling */

static enum td_error take(void *map, uint64_t prefix, uint32_t index)
{
    struct node_key_map *m = map;
    m->batch[m->batch_count++] =
        (struct node_key_entry){(uint32_t)(prefix >> 31), (uint32_t)prefix & INT32_MAX, index};
    return m->batch_count < BATCH_KEYS ? TD_E_NOTFOUND : TD_OK;
}

/* It ends at a damaged row too, which a search for that key reports. */
static void *fill(void *map)
{
    struct node_key_map *m = map;
    td_thread_name("keys");
    td_schedule_as_batch();
    for (uint64_t most = INT64_MAX; atomic_load(&m->filling);) {
        m->batch_count = 0;
        const enum td_error err = store_chain_keys(m->db, most, m->leaf_count, take, m);
        pthread_mutex_lock(&m->s->lock);
        node_key_map_add(m, m->batch, m->batch_count);
        pthread_mutex_unlock(&m->s->lock);
        const uint64_t least = node_key_entry_prefix(&m->batch[BATCH_KEYS - 1u]);
        if (err != TD_OK || least == 0 || least > most)
            break;
        most = least - 1u;
    }
    store_chain_reader_close(m->db);
    m->db = NULL;
    atomic_store(&m->filling, false);
    return NULL;
}

/* ---- life */

static struct node_key_map *map_new(struct node_state *s)
{
    struct node_key_map *m = calloc(1, sizeof *m);
    const uint64_t windows = (uint64_t)s->leaf_count + s->leaf_count / 8u, slots = windows + WINDOW;
    if (m == NULL ||
        td_mem_arena_new(&m->memory, slots * (sizeof *m->words + sizeof *m->tags)) != TD_OK) {
        free(m);
        return NULL;
    }
    td_mem_arena_dense(&m->memory);
    m->windows = windows;
    m->words = (void *)m->memory.base;
    m->tags = (uint8_t *)(m->words + slots);
    while (m->mask < s->log->keys_leaves_max && m->mask < UINT32_MAX)
        m->mask = m->mask << 1 | 1u;
    m->s = s;
    m->leaf_count = s->leaf_count;
    return m;
}

static void publish(struct node_state *s, struct node_key_map *m)
{
    struct node_key_map *old = s->log->keys;
    pthread_mutex_lock(&s->lock);
    s->log->keys = m;
    pthread_mutex_unlock(&s->lock);
    node_key_map_free(old);
}

void node_key_map_renew(struct node_state *s)
{
    struct store_error error;
    publish(s, NULL); /* two would take twice the memory */
    s->log->keys_leaves_max = (uint64_t)s->leaf_count + s->leaf_count / 4u;
    struct node_key_map *m = map_new(s);
    if (m == NULL)
        return;
    node_key_map_add(m, s->draining.at, s->draining.count); /* the table may lack these */
    node_key_map_add(m, s->filling.at, s->filling.count);
    atomic_store(&m->filling, true);
    m->started = store_chain_reader_another(&m->db, s->db, &error) == TD_OK &&
                 store_chain_reader_tune(m->db, READER_CACHE_KIB) == TD_OK &&
                 pthread_create(&m->thread, NULL, fill, m) == 0;
    publish(s, m);
}

bool node_key_map_filling(const struct node_key_map *m)
{
    return m != NULL && m->started && atomic_load(&m->filling);
}

void node_key_map_free(struct node_key_map *m)
{
    if (m == NULL)
        return;
    atomic_store(&m->filling, false);
    if (m->started)
        pthread_join(m->thread, NULL);
    store_chain_reader_close(m->db);
    td_mem_arena_free(&m->memory);
    free(m);
}
