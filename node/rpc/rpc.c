#include "node/rpc/rpc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/rpc/blocks/source.h"
#include "node/rpc/dispatch/stamps.h"
#include "node/rpc/dispatch/wait.h"
#include "node/rpc/index/indexer.h"
#include "node/rpc/index/lookups.h"

/* From so many calls on, a reply costs the loop more than handing it to a worker does.  Only
 * an idle one gets it, since the others may be in slow calls. */
#define LONG_BATCH_CALLS 16u

/* ---- methods */

static const struct node_rpc_method *const TABLES[] = {
    NODE_RPC_NODE,        NODE_RPC_CHAIN,     NODE_RPC_STATE,  NODE_RPC_TX,       NODE_RPC_CALLS,
    NODE_RPC_FEES,        NODE_RPC_FILTER,    NODE_RPC_TXPOOL, NODE_RPC_TANDEM,   NODE_RPC_DEBUG,
    NODE_RPC_PROTOCOL,    NODE_RPC_RAW,       NODE_RPC_CONFIG, NODE_RPC_SIMULATE, NODE_RPC_REQUESTS,
    NODE_RPC_WITHDRAWALS, NODE_RPC_ENVELOPES, NODE_RPC_TRACE,  NODE_RPC_OTTERSCAN};
#define TABLE_COUNT (sizeof TABLES / sizeof TABLES[0])

/* "eth_call" is in "eth". */
static bool is_enabled(const struct node_rpc_options *o, const char *name)
{
    size_t len = strcspn(name, "_");
    for (uint32_t i = 0; i < o->namespace_count; i++)
        if (strlen(o->namespaces[i]) == len && memcmp(o->namespaces[i], name, len) == 0)
            return true;
    return false;
}

bool node_rpc_has_namespace(const char *name)
{
    const struct node_rpc_options only = {.namespaces = &name, .namespace_count = 1};
    for (size_t t = 0; t < TABLE_COUNT; t++)
        for (const struct node_rpc_method *m = TABLES[t]; m->name != NULL; m++)
            if (is_enabled(&only, m->name))
                return true;
    return false;
}

static int by_name(const void *a, const void *b)
{
    const struct node_rpc_method *const *x = a, *const *y = b;
    return strcmp((*x)->name, (*y)->name);
}

static uint32_t count_methods(const struct node_rpc_method *table)
{
    uint32_t count = 0;
    while (table[count].name != NULL)
        count++;
    return count;
}

/* The first `own` methods are a source's, and replace those of their names. */
static void add_methods(struct node_rpc *r, const struct node_rpc_options *o,
                        const struct node_rpc_method *table, uint32_t own)
{
    for (const struct node_rpc_method *m = table; m->name != NULL; m++)
        if (is_enabled(o, m->name) &&
            bsearch(&m, r->methods, own, sizeof *r->methods, by_name) == NULL)
            r->methods[r->method_count++] = m;
}

static enum td_error make_methods(struct node_rpc *r, const struct node_rpc_options *o)
{
    static const struct node_rpc_method *const NONE[] = {NULL};
    const struct node_rpc_method *const *more =
        r->backend.source != NULL ? r->backend.source->tables : NONE;
    uint32_t count = 0;
    for (size_t t = 0; t < TABLE_COUNT; t++)
        count += count_methods(TABLES[t]);
    for (size_t t = 0; more[t] != NULL; t++)
        count += count_methods(more[t]);
    r->methods = calloc(count, sizeof *r->methods);
    r->counters = calloc(count, sizeof *r->counters);
    if (r->methods == NULL || r->counters == NULL)
        return TD_E_NOMEM;
    for (size_t t = 0; more[t] != NULL; t++)
        add_methods(r, o, more[t], 0);
    const uint32_t own = r->method_count;
    qsort(r->methods, own, sizeof *r->methods, by_name);
    for (size_t t = 0; t < TABLE_COUNT; t++)
        add_methods(r, o, TABLES[t], own);
    qsort(r->methods, r->method_count, sizeof *r->methods, by_name);
    return TD_OK;
}

/* Number of the method, or method_count. */
static uint32_t find(const struct node_rpc *r, const char *name)
{
    uint32_t low = 0, high = r->method_count;
    while (low < high) {
        uint32_t mid = low + (high - low) / 2u;
        int order = strcmp(name, r->methods[mid]->name);
        if (order == 0)
            return mid;
        if (order < 0)
            high = mid;
        else
            low = mid + 1u;
    }
    return r->method_count;
}

const struct node_rpc_method *node_rpc_method_find(const struct node_rpc *r, const char *name)
{
    uint32_t i = find(r, name);
    return i < r->method_count ? r->methods[i] : NULL;
}

uint32_t node_rpc_stats(const struct node_rpc *r, struct node_rpc_method_stats *out, uint32_t cap)
{
    for (uint32_t i = 0; i < r->method_count && i < cap; i++) {
        const struct node_rpc_counters *n = &r->counters[i];
        out[i] = (struct node_rpc_method_stats){.name = r->methods[i]->name,
                                                .calls = n->seconds.count,
                                                .errors = n->errors,
                                                .seconds = &n->seconds};
    }
    return r->method_count;
}

/* The last stands for all other codes. */
static const struct {
    int code;
    const char *label;
} ERROR_KINDS[NODE_RPC_ERROR_KINDS] = {{NODE_RPC_REVERTED, "3"},     {NODE_RPC_PARSE, "-32700"},
                                       {NODE_RPC_REQUEST, "-32600"}, {NODE_RPC_METHOD, "-32601"},
                                       {NODE_RPC_PARAMS, "-32602"},  {NODE_RPC_INTERNAL, "-32603"},
                                       {NODE_RPC_SERVER, "-32000"},  {NODE_RPC_LIMIT, "-32005"},
                                       {NODE_RPC_PRUNED, "4444"},    {NODE_RPC_OK, "other"}};

static uint32_t error_kind(int code)
{
    uint32_t kind = 0;
    while (kind + 1u < NODE_RPC_ERROR_KINDS && ERROR_KINDS[kind].code != code)
        kind++;
    return kind;
}

void node_rpc_errors(const struct node_rpc *r, struct node_ops_count *out)
{
    for (uint32_t i = 0; i < NODE_RPC_ERROR_KINDS; i++)
        out[i] = (struct node_ops_count){ERROR_KINDS[i].label, r->errors[i]};
}

/* ---- requests */

static void count_calls(struct node_rpc *r, const struct node_rpc_request *q)
{
    uint32_t index = 0;
    for (uint32_t i = 0; i < q->count; i++) {
        const struct node_rpc_call *c = &q->calls[i];
        if (c->code != NODE_RPC_OK)
            r->errors[error_kind(c->code)]++;
        if (c->method == NULL)
            continue;
        if (r->methods[index] != c->method) /* batches tend to repeat one */
            index = find(r, c->method->name);
        struct node_rpc_counters *n = &r->counters[index];
        n->errors += c->code != 0;
        node_histogram_observe(&n->seconds, c->ns);
    }
}

static void request_drop(struct node_rpc_job *job)
{
    struct node_rpc_request *q = (struct node_rpc_request *)job;
    struct node_rpc *r = q->rpc;
    if (q->before != NULL)
        q->before->after = q->after;
    else
        r->requests = q->after;
    if (q->after != NULL)
        q->after->before = q->before;
    if (q->timer != NULL)
        event_free(q->timer);
    node_rpc_request_reset(q);
    free(q);
}

static void request_reply(struct node_rpc *r, struct node_rpc_request *q)
{
    if (!q->sealed)
        node_rpc_request_seal(q);
    node_http_reply(q->http, 200, "application/json", td_bytes_of(q->answer.ptr, q->answer.len));
    count_calls(r, q);
    for (uint32_t i = 0; q->scan == NODE_RPC_SCAN_OK && i < q->count; i++)
        if (q->calls[i].method != NULL && q->calls[i].method->replied != NULL)
            q->calls[i].method->replied(&q->calls[i]);
    request_drop(&q->job);
}

static void serve_in_order(struct node_rpc_request *q, struct node_rpc_worker *w)
{
    const struct node_rpc_backend *b = &q->rpc->backend;
    node_rpc_request_parse(q, w);
    for (uint32_t i = 0; q->scan == NODE_RPC_SCAN_OK && i < q->count; i++)
        if (q->calls[i].method != NULL)
            b->source->serve(b->self, &q->calls[i], w);
    q->finishing = true;
}

static void run_parts(struct node_rpc_request *q, struct node_rpc_worker *w)
{
    if (q->finishing) {
        node_rpc_request_finish(q, w);
        return;
    }
    if (q->rpc->backend.source != NULL) {
        serve_in_order(q, w);
        return;
    }
    if (!q->deferred)
        node_rpc_request_parse(q, w);
    q->deferred = node_rpc_stamps_forfeited(q);
    if (!q->deferred)
        node_rpc_request_prepare(q, w);
}

static void request_work(struct node_rpc_job *job, struct node_rpc_worker *w)
{
    struct node_rpc_request *q = (struct node_rpc_request *)job;
    run_parts(q, w);
    if (!q->deferred && node_rpc_request_answered(q))
        node_rpc_request_seal(q);
}

static bool waits_on(const struct node_rpc_request *q)
{
    for (uint32_t i = 0; i < q->count; i++)
        if (!q->calls[i].done && q->calls[i].wait.on && !q->calls[i].wait.expired)
            return true;
    return false;
}

static void request_done(struct node_rpc_job *job, struct node_rpc *r)
{
    struct node_rpc_request *q = (struct node_rpc_request *)job;
    if (q->deferred) {
        node_rpc_stamps_release(q);
        (void)node_rpc_pool_add(&r->pool, job, true);
        return;
    }
    if (!q->finishing) {
        if (node_rpc_stamps_wait(q))
            return;
        node_rpc_request_loop(q);
        node_rpc_stamps_pass(q);
    }
    const bool seals = !q->sealed && q->scan == NODE_RPC_SCAN_OK && q->count >= LONG_BATCH_CALLS &&
                       node_rpc_pool_has_idle(&r->pool);
    const bool more = q->finishing ? waits_on(q) : seals || node_rpc_request_unfinished(q);
    q->finishing = true;
    if (more)
        node_rpc_wait_schedule(q);
    else
        request_reply(r, q);
}

static void refuse(struct node_http_request *http, int status, enum node_rpc_code code,
                   const char *message)
{
    char text[256];
    int len = snprintf(text, sizeof text,
                       "{\"jsonrpc\":\"2.0\",\"id\":null,\"error\":{\"code\":%d,\"message\":\"%s\"}"
                       "}",
                       (int)code, message);
    node_http_reply(http, status, "application/json", td_bytes_of(text, (size_t)len));
}

static bool has_text(const char *path, const char *text, bool ends_segment)
{
    const size_t len = strlen(text);
    for (; *path != '\0'; path++)
        if (strncasecmp(path, text, len) == 0 &&
            (!ends_segment || strchr("/?&", path[len]) != NULL))
            return true;
    return false;
}

void node_rpc_request(void *port, struct node_http_request *http, enum node_http_kind kind,
                      const char *path, struct td_bytes body)
{
    const struct node_rpc_port *p = port;
    struct node_rpc *r = p->rpc;
    if (kind == NODE_HTTP_GET) {
        refuse(http, 405, NODE_RPC_REQUEST, "JSON-RPC: POST a call as application/json");
        return;
    }
    /* JSON-RPC is on every path, as with other nodes, so a near miss would publish a transaction.
     * Without a payer it may be an ordinary address in use. */
    const bool encrypted = has_text(path, "/encrypted", true);
    if (!encrypted && r->backend.payer.self != NULL && has_text(path, "encrypt", false)) {
        refuse(http, 200, NODE_RPC_REQUEST, "this address does not encrypt: end it in /encrypted");
        return;
    }
    struct node_rpc_request *q = calloc(1, sizeof *q);
    if (q == NULL) {
        refuse(http, 200, NODE_RPC_INTERNAL, "out of memory");
        return;
    }
    *q = (struct node_rpc_request){
        .job = {.work = request_work, .done = request_done, .drop = request_drop},
        .rpc = r,
        .port = p,
        .http = http,
        .conn = kind == NODE_HTTP_SOCKET_MESSAGE ? node_http_conn(http) : 0,
        .encrypted = encrypted,
        .client = node_http_address(http),
        .body = body,
        .after = r->requests};
    node_rpc_stamps_reserve(q);
    if (!node_rpc_pool_add(&r->pool, &q->job, false)) {
        node_rpc_stamps_release(q);
        free(q);
        refuse(http, 200, NODE_RPC_LIMIT, "busy: too many requests wait, try again");
        return;
    }
    if (r->requests != NULL)
        r->requests->before = q;
    r->requests = q;
}

void node_rpc_closed(void *port, uint64_t conn)
{
    const struct node_rpc_port *p = port;
    for (struct node_rpc_request *q = p->rpc->requests; q != NULL; q = q->after)
        if (q->port == p && q->conn == conn)
            q->gone = true;
    node_rpc_filters_closed(p->rpc, p, conn);
    node_rpc_wait_wake(p->rpc);
}

static void on_done(evutil_socket_t fd, short what, void *ctx)
{
    struct node_rpc *r = ctx;
    (void)fd, (void)what;
    struct node_rpc_job *job = node_rpc_pool_take(&r->pool);
    while (job != NULL) {
        struct node_rpc_job *next = job->next;
        job->done(job, r);
        job = next;
    }
}

/* ---- life */

enum td_error node_rpc_new(struct node_rpc **out, const struct node_rpc_options *options,
                           char why[160])
{
    struct node_rpc *r = calloc(1, sizeof *r);
    *out = NULL;
    snprintf(why, 160, "out of memory");
    if (r == NULL)
        return TD_E_NOMEM;
    json_object_seed(0); /* before there are threads */
    r->backend = *options->backend;
    if (r->backend.answer_bytes_max == 0)
        r->backend.answer_bytes_max = NODE_RPC_ANSWER_BYTES_DEFAULT;
    if (r->backend.gas_cap == 0)
        r->backend.gas_cap = NODE_RPC_GAS_CAP_DEFAULT;
    r->log = options->log;
    r->base = options->base;
    r->batch_max = options->batch_max == 0 ? NODE_RPC_BATCH_DEFAULT : options->batch_max;
    r->pool.event_fd = -1;
    enum td_error err = make_methods(r, options);
    if (err == TD_OK)
        err = node_rpc_filters_new(r);
    if (err == TD_OK && r->backend.address_index)
        err = node_indexer_start(r);
    if (err == TD_OK)
        err = node_rpc_lookups_start(r);
    const uint32_t threads = options->threads == 0 ? 1 : options->threads;
    if (err == TD_OK)
        err = node_rpc_pool_init(&r->pool, r, r->backend.source != NULL ? 0 : threads);
    if (err == TD_OK) {
        r->event = event_new(options->base, r->pool.event_fd, EV_READ | EV_PERSIST, on_done, r);
        if (r->event == NULL || event_add(r->event, NULL) != 0)
            err = TD_E_NOMEM;
    }
    if (err != TD_OK) {
        snprintf(why, 160, "JSON-RPC: the database, threads or memory: %s", td_error_text(err));
        node_rpc_free(r);
        return err;
    }
    why[0] = '\0';
    *out = r;
    return TD_OK;
}

void node_rpc_free(struct node_rpc *r)
{
    if (r == NULL)
        return;
    if (r->event != NULL)
        event_free(r->event);
    if (r->pool.event_fd >= 0)
        node_rpc_pool_reset(&r->pool);
    for (struct node_rpc_request *q = r->requests, *next; q != NULL; q = next) { /* parked ones */
        next = q->after;
        request_drop(&q->job);
    }
    node_indexer_stop(r);
    node_rpc_lookups_stop(r);
    node_rpc_filters_free(r);
    free(r->methods);
    free(r->counters);
    free(r);
}

void node_rpc_block(struct node_rpc *r, uint64_t height)
{
    node_rpc_filters_block(r, height);
    node_rpc_wait_wake(r);
}

void node_rpc_rewind(struct node_rpc *r, uint64_t kept, uint64_t head)
{
    node_rpc_filters_rewind(r, kept, head);
    node_rpc_wait_wake(r);
}

void node_rpc_pending(struct node_rpc *r, const struct td_hash *hash)
{
    node_rpc_filters_pending(r, hash);
}
