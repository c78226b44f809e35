#define _GNU_SOURCE /* sem_clockwait, pthread_setname_np */
#include "node/rpc/index/lookups.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#include "base/host/scheduling.h"
#include "common/codes.h"
#include "node/rpc/rpc_internal.h"

#define SECOND_NS UINT64_C(1000000000)
#define POLL_NS (SECOND_NS / 4u) /* a search adds newer blocks itself */
#define RETRY_NS (5u * SECOND_NS)
#define WARN_AGAIN_NS (60u * SECOND_NS)

struct node_rpc_lookups {
    struct node_lookup *index;
    const struct td_log *log;
    pthread_t thread;
    atomic_bool stop;
    sem_t stopping;
    uint64_t warned_ns; /* the thread's own; 0: no warning stands */
};

/* Not the backend's clock, since waits are by this one. */
static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * SECOND_NS + (uint64_t)t.tv_nsec;
}

static void report(struct node_rpc_lookups *x)
{
    struct node_lookup_status s;
    node_lookup_status(x->index, &s);
    if (s.problem[0] != '\0' && (x->warned_ns == 0 || now_ns() - x->warned_ns >= WARN_AGAIN_NS)) {
        const struct td_log_field why = TD_LOG_STR("why", s.problem);
        td_log_put(x->log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                  .mod = "index",
                                                  .msg = "the lookup index is not current",
                                                  .code = NODE_T_LOOKUP,
                                                  .hint = "see docs/reference/codes.md",
                                                  .fields = &why,
                                                  .field_count = 1});
        x->warned_ns = now_ns();
    }
    if (s.problem[0] == '\0' && x->warned_ns != 0) {
        TD_LOG(x->log, TD_LOG_INFO, "index", "the lookup index is current",
               TD_LOG_U64("bytes", s.bytes));
        x->warned_ns = 0;
    }
}

static bool may_continue(void *self)
{
    struct node_rpc_lookups *x = self;
    if (x->index != NULL)
        report(x);
    return !x->stop;
}

static void *run(void *self)
{
    struct node_rpc_lookups *x = self;
    (void)pthread_setname_np(pthread_self(), "lookup");
    td_schedule_as_batch();
    while (!x->stop) {
        const uint64_t pause_ns = node_lookup_work(x->index) ? POLL_NS : RETRY_NS;
        const uint64_t ns = now_ns() + pause_ns;
        report(x);
        (void)sem_clockwait(&x->stopping, CLOCK_MONOTONIC,
                            &(struct timespec){(time_t)(ns / SECOND_NS), (long)(ns % SECOND_NS)});
    }
    return NULL;
}

static void release(struct node_rpc_lookups *x)
{
    node_lookup_free(x->index);
    sem_destroy(&x->stopping);
    free(x);
}

enum td_error node_rpc_lookups_start(struct node_rpc *r)
{
    const struct node_rpc_backend *b = &r->backend;
    if (b->source != NULL || b->chain == NULL)
        return TD_OK;
    if (node_chain_lookup_mark(b->chain)->first == 0) {
        node_lookup_remove(b->database);
        return TD_OK;
    }
    struct node_rpc_lookups *x = calloc(1, sizeof *x);
    if (x == NULL)
        return TD_E_NOMEM;
    x->log = r->log;
    (void)sem_init(&x->stopping, 0, 0);
    const struct node_lookup_options options = {.database = b->database,
                                                .genesis = b->genesis->genesis_hash,
                                                .mark = *node_chain_lookup_mark(b->chain),
                                                .may_continue = may_continue,
                                                .ctx = x};
    enum td_error err = node_lookup_new(&x->index, &options);
    if (err == TD_OK)
        node_lookup_keep_free(x->index, UINT64_MAX);
    if (err == TD_OK && pthread_create(&x->thread, NULL, run, x) != 0)
        err = TD_E_NOMEM;
    if (err == TD_OK)
        r->lookups = x;
    else
        release(x);
    return err;
}

void node_rpc_lookups_stop(struct node_rpc *r)
{
    struct node_rpc_lookups *x = r->lookups;
    if (x == NULL)
        return;
    x->stop = true;
    (void)sem_post(&x->stopping);
    pthread_join(x->thread, NULL);
    release(x);
    r->lookups = NULL;
}

void node_rpc_lookups_allow_merges(struct node_rpc *r, uint64_t min_free_bytes)
{
    if (r->lookups != NULL)
        node_lookup_keep_free(r->lookups->index, min_free_bytes);
}

struct node_lookup *node_rpc_lookup(const struct node_rpc *r)
{
    return r->lookups == NULL ? NULL : r->lookups->index;
}

enum td_error node_rpc_lookup_explain(struct node_rpc_call *c, enum td_error err)
{
    struct node_lookup_status s;
    if (err != TD_E_BUSY || c->rpc->lookups == NULL)
        return err;
    node_lookup_status(c->rpc->lookups->index, &s);
    /* Clients of go-ethereum know the first words, and ask again. */
    node_rpc_fail(c, NODE_RPC_SERVER, "transaction indexing is in progress: %s",
                  s.problem[0] != '\0' ? s.problem : "try again");
    return err;
}
