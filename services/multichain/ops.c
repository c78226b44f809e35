#define _POSIX_C_SOURCE 200809L
#include "services/multichain/ops.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/http/server.h"
#include "home/ports.h"

#define CONNECTIONS_MAX 64u
#define BODY_BYTES_MAX 1024u
/* Far more than the timeouts of all layers in one round. */
#define STUCK_MS 600000u

struct multichain_ops {
    const struct multichain *m;
    struct multichain_pages pages;
    char index[96]; /* the answer to any other path */
    struct event_base *base;
    struct node_http *http;
    pthread_t thread;
    atomic_bool stop;
    pthread_mutex_t lock; /* of the rest */
    char *metrics, *errors, *json;
    uint64_t published_ms;
};

static void on_request(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    struct multichain_ops *ops = ctx;
    const char *text = ops->index, *type = "text/plain; version=0.0.4";
    int status = 404;
    (void)kind;
    (void)body;
    pthread_mutex_lock(&ops->lock);
    if (strcmp(path, "/metrics") == 0) {
        text = ops->metrics;
        status = 200;
    } else if (strcmp(path, "/healthz") == 0) {
        const bool stuck = layer_now_ms() - ops->published_ms > STUCK_MS;
        status = stuck || ops->errors[0] != '\0' ? 503 : 200;
        text = stuck ? "no round for ten minutes\n" : status == 200 ? "ok\n" : ops->errors;
    } else if (ops->json != NULL && strcmp(path, ops->pages.json_path) == 0) {
        text = ops->json;
        type = "application/json";
        status = 200;
    }
    node_http_reply(q, status, type, td_bytes_of_text(text));
    pthread_mutex_unlock(&ops->lock);
}

static void *serve(void *ctx)
{
    struct multichain_ops *ops = ctx;
    while (!atomic_load(&ops->stop)) {
        event_base_loopexit(ops->base, &(struct timeval){.tv_usec = 250000});
        event_base_dispatch(ops->base);
    }
    return NULL;
}

int multichain_ops_start(struct multichain_ops **out, struct multichain *m, const char *address,
                         struct multichain_pages pages)
{
    char host[256], why[160] = "it is not HOST:PORT";
    struct multichain_ops *ops = calloc(1, sizeof *ops);
    TD_ASSERT(ops != NULL);
    ops->base = event_base_new();
    TD_ASSERT(ops->base != NULL);
    struct node_http_options options = {.base = ops->base,
                                        .host = host,
                                        .max_conns = CONNECTIONS_MAX,
                                        .max_body_bytes = BODY_BYTES_MAX,
                                        .ctx = ops,
                                        .request = on_request};
    if (!node_socket_split(host, sizeof host, &options.port, address) ||
        node_http_new(&ops->http, &options, why) != TD_OK) {
        event_base_free(ops->base);
        free(ops);
        return node_cli_fail(m->cli, m->err, NODE_EXIT_UNAVAILABLE, "--listen %.100s: %s", address,
                             why);
    }
    const bool initialized = pthread_mutex_init(&ops->lock, NULL) == 0;
    TD_ASSERT(initialized);
    ops->m = m;
    ops->pages = pages;
    snprintf(ops->index, sizeof ops->index, "the %s serves %s%s/healthz and /metrics\n",
             m->kind->name, pages.json_path != NULL ? pages.json_path : "",
             pages.json_path != NULL ? ", " : "");
    (void)layer_fail(&m->l1, "not asked yet");
    multichain_ops_publish(ops);
    const bool started = pthread_create(&ops->thread, NULL, serve, ops) == 0;
    TD_ASSERT(started);
    *out = ops;
    return NODE_EXIT_OK;
}

void multichain_ops_stop(struct multichain_ops *ops)
{
    if (ops == NULL)
        return;
    atomic_store(&ops->stop, true);
    pthread_join(ops->thread, NULL);
    node_http_free(ops->http);
    event_base_free(ops->base);
    pthread_mutex_destroy(&ops->lock);
    free(ops->metrics);
    free(ops->errors);
    free(ops->json);
    free(ops);
}

/* ---- the pages */

static const struct layer *layer_of(const struct multichain *m, uint32_t index)
{
    return index == 0 ? &m->l1 : m->chains[index - 1u];
}

void multichain_put_family(FILE *f, const struct multichain *m, const char *name, const char *type,
                           const char *help)
{
    fprintf(f, "# HELP tandem_%s_%s %s\n# TYPE tandem_%s_%s %s\n", m->kind->name, name, help,
            m->kind->name, name, type);
}

void multichain_put_blocked(FILE *f, const struct multichain *m)
{
    multichain_put_family(f, m, "blocked", "gauge", "1 while something stops work on a layer.");
    for (uint32_t i = 0; i <= m->count; i++)
        fprintf(f, "tandem_%s_blocked{layer=\"%s\"} %d\n", m->kind->name, layer_of(m, i)->name,
                layer_of(m, i)->error[0] != '\0');
}

static void put_errors(FILE *f, const void *ctx)
{
    const struct multichain *m = ctx;
    for (uint32_t i = 0; i <= m->count; i++)
        if (layer_of(m, i)->error[0] != '\0')
            fprintf(f, "%s: %s\n", layer_of(m, i)->name, layer_of(m, i)->error);
}

static void replace(char **page, void (*put)(FILE *f, const void *ctx), const void *ctx)
{
    size_t len;
    free(*page);
    FILE *f = open_memstream(page, &len);
    TD_ASSERT(f != NULL);
    put(f, ctx);
    const bool closed = fclose(f) == 0;
    TD_ASSERT(closed); /* memory only */
}

void multichain_ops_publish(struct multichain_ops *ops)
{
    if (ops == NULL)
        return;
    pthread_mutex_lock(&ops->lock);
    replace(&ops->metrics, ops->pages.metrics, ops->pages.ctx);
    replace(&ops->errors, put_errors, ops->m);
    if (ops->pages.json_path != NULL)
        replace(&ops->json, ops->pages.json, ops->pages.ctx);
    ops->published_ms = layer_now_ms();
    pthread_mutex_unlock(&ops->lock);
}
