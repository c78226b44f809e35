/* Checkpoints: the changed pages go from the cache to the page log. */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/scheduling.h"
#include "chain/state/checkpoint_internal.h"

static void write_checkpoint(struct node_state_log *l)
{
    const uint64_t height = l->list.height;
    node_page_batch_seal(&l->batch);
    enum td_error err = node_page_log_grow(l->pages, l->list.pages, &l->why);
    if (err == TD_OK)
        err = node_page_log_append(l->pages, &l->batch, &l->why);
    if (err == TD_OK)
        err = node_page_log_clean(l->pages, &l->why);
    if (err == TD_OK)
        err = node_page_log_sync(l->pages, &l->list, &l->why);
    l->list.height = height;
    atomic_store(&l->result, err);
}

static void *work(void *arg)
{
    struct node_state_log *l = arg;
    td_thread_name("pages");
    td_schedule_as_batch();
    write_checkpoint(l);
    atomic_store(&l->done, true);
    return NULL;
}

/* Only this thread changes a page's bytes, and changed pages are not evicted, so it needs the lock
 * only to hand them from one hold to the other. */
static enum td_error start(struct node_state *s)
{
    struct node_state_log *l = s->log;
    TD_ASSERT(!l->running && l->failed == TD_OK && l->appending_bytes == 0);
    l->batch.len = 0;
    l->batch.count = 0;
    for (const struct node_page *p = s->first_dirty; p != NULL; p = p->next_dirty)
        if (!node_page_batch_add(&l->batch, (uint32_t)p->id, td_bytes_of(p->bytes, p->len),
                                 &l->nodes[NODE_PAGE_LEVELS][p->id]))
            return TD_E_NOMEM;
    l->list = (struct store_list){.height = s->height, .pages = node_page_count(s->leaf_count)};
    atomic_store(&l->done, false);
    if (pthread_create(&l->thread, NULL, work, l) != 0)
        return TD_E_NOMEM;
    l->running = true;
    node_cache_lock(s);
    for (struct node_page *p = s->first_dirty; p != NULL; p = p->next_dirty) {
        p->dirty_since = 0;
        p->checkpoint = s->stats.checkpoints + 1u;
    }
    s->first_dirty = NULL;
    s->dirty_count = 0;
    l->appending_bytes = l->dirty_bytes;
    l->blocks = l->changes = l->dirty_bytes = 0;
    return node_cache_unlock(s, TD_OK);
}

/* After a failure the pages stay held, so that readers still get them. */
void node_checkpoint_wait(struct node_state *s)
{
    struct node_state_log *l = s->log;
    if (!l->running)
        return;
    pthread_join(l->thread, NULL);
    l->running = false;
    l->failed = atomic_load(&l->result);
    if (l->failed != TD_OK) {
        node_cache_lock(s);
        (void)node_cache_unlock(s, l->failed); /* which counts it */
        return;
    }
    free(l->ready.files);
    l->ready = l->list;
    node_cache_lock(s);
    s->stats.checkpoints++;
    l->appending_bytes = 0;
    (void)node_cache_unlock(s, TD_OK);
}

enum td_error node_checkpoint_turn(struct node_state *s)
{
    struct node_state_log *l = s->log;
    const bool due = s->durable > l->opened_height &&
                     (l->dirty_bytes >= s->cache_bytes / 4u || l->changes >= l->changes_max ||
                      l->blocks >= l->blocks_max);
    const bool done = atomic_load(&l->done);
    if (l->running && due && !done) {
        node_cache_lock(s);
        s->stats.checkpoint_waits++;
        (void)node_cache_unlock(s, TD_OK);
    }
    if (due || done)
        node_checkpoint_wait(s);
    return l->failed == TD_OK && due ? start(s) : l->failed;
}

enum td_error node_state_checkpoint(struct node_state *s, struct store_chain *writer)
{
    struct node_state_log *l = s->log;
    if (l == NULL)
        return TD_OK;
    node_checkpoint_wait(s);
    const enum td_error err = l->failed == TD_OK && l->blocks > 0 ? start(s) : l->failed;
    node_checkpoint_wait(s);
    if (err != TD_OK || l->failed != TD_OK)
        return err != TD_OK ? err : l->failed;
    if (l->ready.count > 0) {
        store_chain_drop_redo(writer, l->ready.height);
        store_chain_put_list(writer, &l->ready);
        l->ready.count = 0;
    }
    return TD_OK;
}
