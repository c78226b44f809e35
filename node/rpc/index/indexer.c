#define _GNU_SOURCE /* pthread_cond_clockwait, pthread_setname_np */
#include "node/rpc/index/indexer.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/scheduling.h"
#include "common/codes.h"
#include "node/rpc/index/index_keys.h"

#define SECOND_NS UINT64_C(1000000000)
#define POLL_NS (SECOND_NS / 4u) /* a search wakes the thread at once */
#define RETRY_NS (5u * SECOND_NS)
#define LAG_NS NODE_RPC_CALL_NS /* further behind, searches fail instead of waiting */
#define WARN_AGAIN_NS (60u * SECOND_NS)

struct node_indexer {
    struct node_index *index;
    struct node_rpc_worker worker;
    atomic_bool stop;
    atomic_bool opened;          /* the segments are loaded, and are this chain's */
    _Atomic uint64_t current_ns; /* it has all blocks that the node had at that time */
    pthread_mutex_t lock;
    pthread_cond_t changed; /* a search waits, a pass has ended, or `stop` */
    bool wanted;
    char failure[NODE_INDEXER_PROBLEM_BYTES]; /* of the last pass */
    /* The thread's own. */
    bool loaded, replayed, skipped;
    uint64_t warned_ns; /* 0: no warning stands */
};

/* Not the backend's clock, since waits are by this one. */
static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * SECOND_NS + (uint64_t)t.tv_nsec;
}

/* Under the lock.  False: the time is over. */
static bool wait_until(struct node_indexer *x, uint64_t ns)
{
    const struct timespec t = {(time_t)(ns / SECOND_NS), (long)(ns % SECOND_NS)};
    return pthread_cond_clockwait(&x->changed, &x->lock, CLOCK_MONOTONIC, &t) == 0;
}

static struct node_rpc_heads heads_of(const struct node_indexer *x)
{
    return x->worker.rpc->backend.heads(x->worker.rpc->backend.self);
}

static bool is_late(const struct node_indexer *x)
{
    return x->current_ns + LAG_NS <= now_ns();
}

bool node_indexer_status(struct node_rpc *r, struct node_indexer_status *out)
{
    struct node_indexer *x = r->indexer;
    if (x == NULL)
        return false;
    const uint64_t latest = heads_of(x).latest;
    out->range = node_index_range(x->index);
    pthread_mutex_lock(&x->lock);
    memcpy(out->problem, x->failure, sizeof out->problem);
    pthread_mutex_unlock(&x->lock);
    if (out->problem[0] == '\0' && is_late(x) && out->range.last < latest)
        (void)snprintf(out->problem, sizeof out->problem,
                       "it is catching up, at block %" PRIu64 " of %" PRIu64, out->range.last,
                       latest);
    return true;
}

/* ---- the thread */

static void warn(const struct node_indexer *x, enum node_code code, const char *what,
                 const struct td_log_field *field)
{
    td_log_put(x->worker.rpc->log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                          .mod = "index",
                                                          .msg = what,
                                                          .code = (uint16_t)code,
                                                          .hint = "see docs/operate/explorer.md",
                                                          .fields = field,
                                                          .field_count = 1});
}

static void warn_behind(struct node_indexer *x, const char *why)
{
    const struct td_log_field field = TD_LOG_STR("why", why);
    warn(x, NODE_T_INDEX, "the address index is not current", &field);
    x->warned_ns = now_ns();
}

static void warn_partial(const struct node_indexer *x, const char *key, uint64_t height)
{
    const struct td_log_field field = TD_LOG_U64(key, height);
    warn(x, NODE_T_INDEX_PARTIAL, "the address index is incomplete", &field);
}

static void report(struct node_indexer *x)
{
    struct node_indexer_status s = {.problem = ""};
    (void)node_indexer_status(x->worker.rpc, &s);
    if (s.problem[0] != '\0' && (x->warned_ns == 0 || now_ns() - x->warned_ns >= WARN_AGAIN_NS))
        warn_behind(x, s.problem);
    if (s.problem[0] == '\0' && x->warned_ns != 0) {
        TD_LOG(x->worker.rpc->log, TD_LOG_INFO, "index", "the address index is current",
               TD_LOG_U64("from", s.range.first), TD_LOG_U64("h", s.range.last));
        x->warned_ns = 0;
    }
}

/* Both return whether all is well, and otherwise fill why[NODE_INDEXER_PROBLEM_BYTES]. */
static bool files_ok(char *why, enum td_error err)
{
    if (err != TD_OK)
        (void)snprintf(why, NODE_INDEXER_PROBLEM_BYTES,
                       "cannot use its folder beside the chain database: %s",
                       err == TD_E_IO ? strerror(errno) : td_error_text(err));
    return err == TD_OK;
}

static bool block_ok(char *why, enum td_error err, uint64_t height)
{
    if (err != TD_OK)
        (void)snprintf(why, NODE_INDEXER_PROBLEM_BYTES, "block %" PRIu64 ": %s", height,
                       err == TD_E_UNSUPPORTED
                           ? "it cannot be run again; debug_traceBlockByNumber says why"
                           : td_error_text(err));
    return err == TD_OK;
}

static bool drop_other_chains(struct node_indexer *x, char *why)
{
    struct node_rpc_worker *w = &x->worker;
    for (;;) {
        const struct node_index_range range = node_index_range(x->index);
        struct node_block block;
        enum td_error err;
        if (range.last == 0)
            return true;
        if (node_rpc_reader(w, &err) == NULL)
            return block_ok(why, err, range.last);
        err = node_block_load(w->rpc->backend.genesis, w->reader, range.last, false, false,
                              &w->arena, &block);
        node_rpc_worker_clean(w);
        if (err != TD_E_NOTFOUND &&
            (err != TD_OK || (block.executed && td_hash_eq(&block.hash, &range.last_hash))))
            return block_ok(why, err, range.last);
        node_index_drop_from(x->index, range.last);
    }
}

static bool add_block(struct node_indexer *x, char *why, uint64_t height)
{
    if (!files_ok(why, node_index_flush(x->index, false)))
        return false;
    enum node_index_source source;
    const enum td_error err = node_rpc_index_block(x->index, &source, &x->worker, height);
    x->replayed |= source == NODE_INDEX_REPLAYED;
    if (err == TD_OK && source == NODE_INDEX_LOST)
        warn_partial(x, "damaged", height);
    if (err != TD_E_RANGE)
        return block_ok(why, err, height);
    node_index_drop_before(x->index, height + 1u);
    x->skipped |= height >= heads_of(x).earliest;
    return true;
}

/* Up to the head as it is now. */
static bool run_pass(struct node_indexer *x, char *why)
{
    const uint64_t began_ns = now_ns();
    const struct node_rpc_heads heads = heads_of(x);
    x->loaded = x->loaded || files_ok(why, node_index_load(x->index));
    x->opened = x->opened || (x->loaded && drop_other_chains(x, why));
    if (!x->opened)
        return false;
    if (node_index_drop_damaged(x->index))
        warn_behind(x, "a file was damaged, and is made again");
    node_index_drop_before(x->index, heads.earliest);
    for (uint64_t h = node_index_range(x->index).last + 1u; h <= heads.latest; h++) {
        if (x->stop || !add_block(x, why, h))
            return false;
        if (is_late(x))
            report(x);
    }
    x->current_ns = began_ns;
    /* After a crash, the state to run those blocks again from may be gone. */
    if (!files_ok(why, node_index_flush(x->index, x->replayed || x->skipped)))
        return false;
    if (x->skipped)
        warn_partial(x, "from", node_index_range(x->index).first);
    x->replayed = x->skipped = false;
    return true;
}

static void *run(void *self)
{
    struct node_indexer *x = self;
    char why[NODE_INDEXER_PROBLEM_BYTES] = "";
    (void)pthread_setname_np(pthread_self(), "index");
    td_schedule_as_batch();
    while (!x->stop) {
        why[0] = '\0';
        const bool ok = run_pass(x, why);
        const uint64_t next_ns = now_ns() + (ok ? POLL_NS : RETRY_NS);
        pthread_mutex_lock(&x->lock);
        memcpy(x->failure, why, sizeof why);
        pthread_cond_broadcast(&x->changed);
        pthread_mutex_unlock(&x->lock);
        report(x);
        pthread_mutex_lock(&x->lock);
        while (!x->stop && !(ok && x->wanted) && wait_until(x, next_ns))
            continue;
        x->wanted = false;
        pthread_mutex_unlock(&x->lock);
    }
    if (!files_ok(why, node_index_flush(x->index, true)))
        warn_behind(x, why);
    return NULL;
}

static void release(struct node_rpc *r)
{
    node_index_free(r->indexer->index);
    node_rpc_worker_reset(&r->indexer->worker);
    free(r->indexer);
    r->indexer = NULL;
}

enum td_error node_indexer_start(struct node_rpc *r)
{
    char folder[PATH_MAX];
    struct node_indexer *x = r->indexer = malloc(sizeof *x);
    if (x == NULL)
        return TD_E_NOMEM;
    (void)snprintf(folder, sizeof folder, "%s.addresses", r->backend.database);
    *x = (struct node_indexer){.index = node_index_new(folder),
                               .current_ns = now_ns(),
                               .lock = PTHREAD_MUTEX_INITIALIZER,
                               .changed = PTHREAD_COND_INITIALIZER};
    if (x->index != NULL && node_rpc_worker_init(&x->worker, r) == TD_OK &&
        pthread_create(&x->worker.thread, NULL, run, x) == 0)
        return TD_OK;
    release(r);
    return TD_E_NOMEM;
}

void node_indexer_stop(struct node_rpc *r)
{
    struct node_indexer *x = r->indexer;
    if (x == NULL)
        return;
    pthread_mutex_lock(&x->lock);
    x->stop = true;
    pthread_cond_broadcast(&x->changed);
    pthread_mutex_unlock(&x->lock);
    pthread_join(x->worker.thread, NULL);
    release(r);
}

/* ---- searches */

static void await_block(struct node_indexer *x, uint64_t height)
{
    pthread_mutex_lock(&x->lock);
    while (x->failure[0] == '\0' && (!x->opened || node_index_range(x->index).last < height)) {
        if (!x->wanted)
            pthread_cond_broadcast(&x->changed);
        x->wanted = true;
        if (!wait_until(x, x->current_ns + LAG_NS))
            break;
    }
    pthread_mutex_unlock(&x->lock);
}

bool node_indexer_find(struct node_rpc_call *c, struct node_index_query *q)
{
    struct node_indexer *x = c->rpc->indexer;
    struct node_indexer_status s;
    if (x == NULL) {
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "this node has no address index: its operator can set storage.address_index");
        return false;
    }
    const struct node_rpc_heads heads = heads_of(x);
    q->first = q->first > heads.earliest ? q->first : heads.earliest;
    q->last = q->last < heads.latest ? q->last : heads.latest;
    await_block(x, q->last);
    const enum td_error err = x->opened ? node_index_find(x->index, q) : TD_E_BUSY;
    if (err == TD_E_BUSY && node_indexer_status(c->rpc, &s))
        node_rpc_fail(c, NODE_RPC_SERVER, "the address index is not current: %s",
                      s.problem[0] != '\0' ? s.problem : "try again");
    node_rpc_fail_error(c, err, "address index");
    return err == TD_OK;
}
