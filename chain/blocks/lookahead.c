#define _GNU_SOURCE /* pthread_setname_np */
#include "chain/blocks/lookahead.h"

#include "chain/blocks/prepare.h"

#define SLOTS 2u

enum phase { PHASE_FREE, PHASE_ANNOUNCED, PHASE_PREPARING, PHASE_READY, PHASE_TAKEN };

struct slot {
    enum phase phase;
    uint64_t height;               /* the last that was announced or taken */
    struct node_blob *payload;     /* as announced, or NULL */
    struct node_prepared prepared; /* without the mutex: the thread's, or the taker's */
};

struct node_lookahead {
    const struct node_chain *chain;
    pthread_mutex_t mutex; /* of all below */
    pthread_cond_t announced, ready;
    pthread_t thread;
    bool started, stop;
    uint64_t hits;
    struct slot slots[SLOTS];
};

static struct slot *next_announced(struct node_lookahead *l)
{
    struct slot *next = NULL;
    for (struct slot *s = l->slots; s < l->slots + SLOTS; s++)
        if (s->phase == PHASE_ANNOUNCED && (next == NULL || s->height < next->height))
            next = s;
    return next;
}

static void *work(void *arg)
{
    struct node_lookahead *l = arg;
    pthread_mutex_lock(&l->mutex);
    while (!l->stop) {
        struct slot *s = next_announced(l);
        if (s == NULL) {
            pthread_cond_wait(&l->announced, &l->mutex);
            continue;
        }
        s->phase = PHASE_PREPARING;
        pthread_mutex_unlock(&l->mutex);
        node_prepare(&s->prepared, l->chain, node_blob_view(s->payload));
        pthread_mutex_lock(&l->mutex);
        s->phase = PHASE_READY;
        pthread_cond_signal(&l->ready);
    }
    pthread_mutex_unlock(&l->mutex);
    return NULL;
}

struct node_lookahead *node_lookahead_new(const struct node_chain *c)
{
    struct node_lookahead *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->chain = c;
    pthread_mutex_init(&l->mutex, NULL);
    pthread_cond_init(&l->announced, NULL);
    pthread_cond_init(&l->ready, NULL);
    for (struct slot *s = l->slots; s < l->slots + SLOTS; s++) {
        if (!node_prepared_init(&s->prepared, c->ledger.params.gas_limit)) {
            node_lookahead_free(l);
            return NULL;
        }
    }
    return l;
}

void node_lookahead_free(struct node_lookahead *l)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->mutex);
    l->stop = true;
    pthread_cond_signal(&l->announced);
    pthread_mutex_unlock(&l->mutex);
    if (l->started)
        pthread_join(l->thread, NULL);
    for (struct slot *s = l->slots; s < l->slots + SLOTS; s++) {
        node_blob_drop(s->payload);
        node_prepared_free(&s->prepared);
    }
    pthread_cond_destroy(&l->announced);
    pthread_cond_destroy(&l->ready);
    pthread_mutex_destroy(&l->mutex);
    free(l);
}

void node_chain_announce(struct node_chain *c, uint64_t height, struct node_blob *payload)
{
    struct node_lookahead *l = c->lookahead;
    struct slot *s = &l->slots[height % SLOTS];
    pthread_mutex_lock(&l->mutex);
    if (!l->started && pthread_create(&l->thread, NULL, work, l) == 0) {
        pthread_setname_np(l->thread, "decode");
        l->started = true;
    }
    if (l->started && s->phase == PHASE_FREE && height > s->height) {
        s->phase = PHASE_ANNOUNCED;
        s->height = height;
        s->payload = node_blob_ref(payload);
        pthread_cond_signal(&l->announced);
    }
    pthread_mutex_unlock(&l->mutex);
}

struct node_prepared *node_lookahead_take(struct node_lookahead *l, uint64_t height,
                                          struct td_bytes payload)
{
    struct slot *s = &l->slots[height % SLOTS];
    pthread_mutex_lock(&l->mutex);
    while (s->phase == PHASE_ANNOUNCED || s->phase == PHASE_PREPARING)
        pthread_cond_wait(&l->ready, &l->mutex);
    const bool hit = s->phase == PHASE_READY && s->payload->bytes == payload.ptr &&
                     s->payload->len == payload.len;
    s->phase = PHASE_TAKEN;
    s->height = height;
    l->hits += hit;
    pthread_mutex_unlock(&l->mutex);
    if (hit) /* gossip may have brought more keys meanwhile */
        node_recovered_recall(&s->prepared.recovered, l->chain);
    else
        node_prepare(&s->prepared, l->chain, payload);
    return &s->prepared;
}

void node_lookahead_release(struct node_lookahead *l, uint64_t height)
{
    struct slot *s = &l->slots[height % SLOTS];
    pthread_mutex_lock(&l->mutex);
    struct node_blob *payload = s->payload;
    s->payload = NULL;
    s->phase = PHASE_FREE;
    pthread_mutex_unlock(&l->mutex);
    node_blob_drop(payload);
}

uint64_t node_lookahead_hits(struct node_lookahead *l)
{
    pthread_mutex_lock(&l->mutex);
    const uint64_t hits = l->hits;
    pthread_mutex_unlock(&l->mutex);
    return hits;
}
