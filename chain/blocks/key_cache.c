#include "chain/blocks/key_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"

#define PARTS 16u
/* A bucket has one key on average.  Who makes many collide only loses what was remembered. */
#define STEPS_MAX 16u

/* A part numbers its keys from 1, and key n lies at n % capacity until a later one overwrites it.
 * Links are the low halves of these numbers: one that has wrapped around leads to some other key,
 * which the comparison refuses. */
struct entry {
    uint32_t older; /* the key before it in its bucket */
    struct node_key key;
};

struct part {
    pthread_mutex_t lock;
    uint64_t newest;
    struct entry *ring; /* [capacity] */
    uint32_t *buckets;  /* [capacity]: the newest key of each */
};

struct node_key_cache {
    uint32_t capacity; /* of a part */
    struct entry *entries;
    uint32_t *buckets;
    struct part parts[PARTS];
};

bool node_key_same_signature(const struct node_key *a, const struct node_key *b)
{
    return td_hash_eq(&a->digest, &b->digest) && memcmp(a->r, b->r, sizeof a->r) == 0 &&
           memcmp(a->s, b->s, sizeof a->s) == 0 && a->parity == b->parity;
}

struct node_key_cache *node_key_cache_new(uint32_t capacity)
{
    TD_ASSERT(capacity >= 1 && capacity <= NODE_KEY_CACHE_MAX);
    struct node_key_cache *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->capacity = (capacity + PARTS - 1u) / PARTS;
    c->entries = calloc((size_t)PARTS * c->capacity, sizeof *c->entries);
    c->buckets = calloc((size_t)PARTS * c->capacity, sizeof *c->buckets);
    if (c->entries == NULL || c->buckets == NULL) {
        free(c->entries);
        free(c->buckets);
        free(c);
        return NULL;
    }
    for (size_t i = 0; i < PARTS; i++) {
        pthread_mutex_init(&c->parts[i].lock, NULL);
        c->parts[i].ring = c->entries + i * c->capacity;
        c->parts[i].buckets = c->buckets + i * c->capacity;
    }
    return c;
}

void node_key_cache_free(struct node_key_cache *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < PARTS; i++)
        pthread_mutex_destroy(&c->parts[i].lock);
    free(c->entries);
    free(c->buckets);
    free(c);
}

/* Equal transactions of different senders have one digest, but not one s. */
static uint32_t hash_of(const struct node_key *key)
{
    uint32_t digest, s;
    memcpy(&digest, key->digest.b, sizeof digest);
    memcpy(&s, key->s + sizeof key->s - sizeof s, sizeof s);
    return digest ^ s;
}

bool node_key_cache_find(struct node_key_cache *c, struct node_key *key)
{
    const uint32_t hash = hash_of(key);
    struct part *p = &c->parts[hash % PARTS];
    bool hit = false;
    pthread_mutex_lock(&p->lock);
    uint32_t link = p->buckets[hash / PARTS % c->capacity];
    for (uint32_t step = 0; step < STEPS_MAX && !hit; step++) {
        const uint32_t age = (uint32_t)p->newest - link;
        if (age >= c->capacity || age >= p->newest)
            break;
        const struct entry *e = &p->ring[(p->newest - age) % c->capacity];
        hit = node_key_same_signature(&e->key, key);
        if (hit)
            *key = e->key;
        link = e->older;
    }
    pthread_mutex_unlock(&p->lock);
    return hit;
}

void node_key_cache_put(struct node_key_cache *c, const struct node_key *key)
{
    const uint32_t hash = hash_of(key);
    struct part *p = &c->parts[hash % PARTS];
    uint32_t *bucket = &p->buckets[hash / PARTS % c->capacity];
    pthread_mutex_lock(&p->lock);
    p->newest++;
    p->ring[p->newest % c->capacity] = (struct entry){*bucket, *key};
    *bucket = (uint32_t)p->newest;
    pthread_mutex_unlock(&p->lock);
}
