/* The relayer's /healthz and /metrics.  Its loop blocks on endpoints, so a thread serves what the
 * last round left. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/http/server.h"
#include "home/ports.h"
#include "services/relayer/relayer_internal.h"

#define CONNECTIONS_MAX 64u
#define BODY_BYTES_MAX 1024u
/* Far more than the timeouts of all layers in one round. */
#define STUCK_MS 600000u

struct relayer_ops {
    struct event_base *base;
    struct node_http *http;
    pthread_t thread;
    atomic_bool stop;
    pthread_mutex_t lock; /* of the rest */
    char *metrics, *troubles;
    uint64_t published_ms;
};

static void on_request(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    struct relayer_ops *ops = ctx;
    const char *text = "the relayer serves /healthz and /metrics\n";
    int status = 404;
    (void)kind;
    (void)body;
    pthread_mutex_lock(&ops->lock);
    if (strcmp(path, "/metrics") == 0) {
        text = ops->metrics;
        status = 200;
    } else if (strcmp(path, "/healthz") == 0) {
        const bool stuck = relayer_now_ms() - ops->published_ms > STUCK_MS;
        status = stuck || ops->troubles[0] != '\0' ? 503 : 200;
        text = stuck ? "no round for ten minutes\n" : status == 200 ? "ok\n" : ops->troubles;
    }
    node_http_reply(q, status, "text/plain; version=0.0.4", td_bytes_of_text(text));
    pthread_mutex_unlock(&ops->lock);
}

static void *serve(void *ctx)
{
    struct relayer_ops *ops = ctx;
    while (!atomic_load(&ops->stop)) {
        event_base_loopexit(ops->base, &(struct timeval){.tv_usec = 250000});
        event_base_dispatch(ops->base);
    }
    return NULL;
}

int relayer_ops_start(struct relayer *r, const char *address)
{
    char host[256], why[160] = "it is not HOST:PORT";
    struct relayer_ops *ops = calloc(1, sizeof *ops);
    TD_ASSERT(ops != NULL && (ops->base = event_base_new()) != NULL);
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
        return node_cli_fail(r->cli, r->err, NODE_EXIT_UNAVAILABLE, "--listen %.100s: %s", address,
                             why);
    }
    TD_ASSERT(pthread_mutex_init(&ops->lock, NULL) == 0);
    r->ops = ops;
    (void)relayer_trouble(&r->l1, "not asked yet");
    relayer_ops_publish(r);
    TD_ASSERT(pthread_create(&ops->thread, NULL, serve, ops) == 0);
    return NODE_EXIT_OK;
}

void relayer_ops_stop(struct relayer *r)
{
    struct relayer_ops *ops = r->ops;
    if (ops == NULL)
        return;
    atomic_store(&ops->stop, true);
    pthread_join(ops->thread, NULL);
    node_http_free(ops->http);
    event_base_free(ops->base);
    pthread_mutex_destroy(&ops->lock);
    free(ops->metrics);
    free(ops->troubles);
    free(ops);
}

/* ---- the pages */

static const struct relayer_layer *layer_of(const struct relayer *r, uint32_t index)
{
    return index == 0 ? &r->l1 : &r->chains[index - 1u].at;
}

static void put_family(FILE *f, const char *name, const char *type, const char *help)
{
    fprintf(f, "# HELP tandem_relayer_%s %s\n# TYPE tandem_relayer_%s %s\n", name, help, name,
            type);
}

static const char *const STAGES[] = {"relaying", "delivering", "failing"};

static size_t stage_of(const struct relayer_item *item)
{
    return item->stage != RELAYER_ARRIVED ? 0 : item->sent || item->tries == 0 ? 1 : 2;
}

static void put_chains(FILE *f, const struct relayer *r)
{
    put_family(f, "transfers", "gauge", "Settled transfers from a chain that are not finished.");
    for (uint32_t i = 0; i < r->count; i++) {
        const struct relayer_chain *chain = &r->chains[i];
        uint32_t counts[3] = {0};
        for (uint32_t k = 0; k < chain->count; k++)
            if (chain->items[k].stage != RELAYER_FINISHED)
                counts[stage_of(&chain->items[k])]++;
        for (uint32_t k = 0; k < 3; k++)
            fprintf(f, "tandem_relayer_transfers{layer=\"%s\",stage=\"%s\"} %" PRIu32 "\n",
                    chain->at.name, STAGES[k], counts[k]);
    }
    put_family(f, "destinations", "gauge", "Chains of this relayer to which a chain can send.");
    for (uint32_t i = 0; i < r->count; i++)
        fprintf(f, "tandem_relayer_destinations{layer=\"%s\"} %d\n", r->chains[i].at.name,
                __builtin_popcount(r->chains[i].announced));
}

static void put_metrics(FILE *f, const struct relayer *r)
{
    put_family(f, "transactions_total", "counter", "Transactions that this process has sent.");
    for (size_t i = 0; i < RELAYER_ACTS; i++)
        fprintf(f, "tandem_relayer_transactions_total{kind=\"%s\"} %" PRIu64 "\n",
                RELAYER_ACT_NAMES[i], r->acts[i]);
    put_family(f, "failures_total", "counter", "Deliveries that would have failed.");
    fprintf(f, "tandem_relayer_failures_total %" PRIu64 "\n", r->failures);
    put_family(f, "blocked", "gauge", "1 while something stops work on a layer.");
    for (uint32_t i = 0; i <= r->count; i++)
        fprintf(f, "tandem_relayer_blocked{layer=\"%s\"} %d\n", layer_of(r, i)->name,
                layer_of(r, i)->trouble[0] != '\0');
    put_family(f, "balance_wei", "gauge", "The account's ether, as last seen.");
    for (uint32_t i = 0; i <= r->count; i++) {
        struct l1_sender_state state = {.has_balance = false};
        char wei[TD_WEI_TEXT_BYTES];
        if (layer_of(r, i)->txmgr.sender != NULL)
            l1_sender_state(layer_of(r, i)->txmgr.sender, &state);
        td_wei_print(wei, &state.balance);
        if (state.has_balance)
            fprintf(f, "tandem_relayer_balance_wei{layer=\"%s\"} %s\n", layer_of(r, i)->name, wei);
    }
    put_chains(f, r);
}

static void put_troubles(FILE *f, const struct relayer *r)
{
    for (uint32_t i = 0; i <= r->count; i++)
        if (layer_of(r, i)->trouble[0] != '\0')
            fprintf(f, "%s: %s\n", layer_of(r, i)->name, layer_of(r, i)->trouble);
}

static void replace(char **page, void (*put)(FILE *f, const struct relayer *r),
                    const struct relayer *r)
{
    size_t len;
    free(*page);
    FILE *f = open_memstream(page, &len);
    TD_ASSERT(f != NULL);
    put(f, r);
    TD_ASSERT(fclose(f) == 0); /* memory only */
}

void relayer_ops_publish(struct relayer *r)
{
    if (r->ops == NULL)
        return;
    pthread_mutex_lock(&r->ops->lock);
    replace(&r->ops->metrics, put_metrics, r);
    replace(&r->ops->troubles, put_troubles, r);
    r->ops->published_ms = relayer_now_ms();
    pthread_mutex_unlock(&r->ops->lock);
}
