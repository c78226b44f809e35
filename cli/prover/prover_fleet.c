#define _POSIX_C_SOURCE 200809L
#include "cli/prover/prover_fleet.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/codes.h"
#include "common/exit_codes.h"
#include "common/http/server.h"
#include "home/ports.h"
#include "node/ops/fleet.h"

#define CONNECTIONS_MAX 64u
#define BODY_BYTES_MAX 1024u
#define FRESH_NS UINT64_C(1000000000) /* however many ask, the store is read once in this time */

struct view {
    struct node_worker *c;
    struct store_jobs *jobs;
    struct store_fleet fleet;
    struct store_error error;
    enum td_error err;
    uint64_t stale_ns; /* from then on */
};

static void refresh(struct view *v)
{
    if (prover_now_ns() < v->stale_ns)
        return;
    v->err = store_fleet_get(v->jobs, prover_now_ms(), &v->fleet, &v->error);
    v->stale_ns = prover_now_ns() + FRESH_NS;
}

/* ---- status */

static void print_totals(FILE *to, const struct store_fleet *f)
{
    fprintf(to, "workers    %" PRIu64 " proving, %" PRIu64 " idle, %" PRIu64 " gone\n",
            f->workers[STORE_WORKER_PROVING], f->workers[STORE_WORKER_IDLE],
            f->workers[STORE_WORKER_GONE]);
    fprintf(to, "jobs       %" PRIu64 " waiting (%" PRIu64 " for a worker), ",
            f->jobs[STORE_JOB_WAITING], f->ready);
    fprintf(to, "%" PRIu64 " proving, %" PRIu64 " done, %" PRIu64 " failed",
            f->jobs[STORE_JOB_LEASED], f->jobs[STORE_JOB_DONE], f->jobs[STORE_JOB_FAILED]);
    if (f->oldest_ms > 0)
        fprintf(to, "; the oldest is open for %" PRIu64 " s", f->oldest_ms / 1000);
    fprintf(to, "\nlast hour  %" PRIu64 " proof%s", f->proofs, f->proofs == 1 ? "" : "s");
    if (f->proofs > 0)
        fprintf(to, ", %.1f s on average", (double)f->proving_ms / 1000 / (double)f->proofs);
    for (enum store_fault fault = STORE_FAULT_SILENT; fault < STORE_FAULTS; fault++) {
        if (f->failures[fault] > 0)
            fprintf(to, "; %" PRIu64 " x %s", f->failures[fault], store_fault_text(fault));
    }
    fprintf(to, "\nstored     %" PRIu64 " inputs and proofs, %.1f MiB\n", f->artefacts,
            (double)f->artefact_bytes / (1 << 20));
}

static void print_gpu_counts(FILE *to, uint64_t proofs, uint64_t failures, uint64_t fallbacks)
{
    fprintf(to, "; %" PRIu64 " proven, %" PRIu64 " failed, %" PRIu64 " left to the CPU\n", proofs,
            failures, fallbacks);
}

static void print_gpus(FILE *to, const struct store_gpus *g)
{
    if (g->usable + g->unusable + g->proofs + g->failures + g->fallbacks == 0)
        return;
    fprintf(to, "GPU        usable for %" PRIu64 " of %" PRIu64 " workers, %" PRIu64 " MiB",
            g->usable, g->usable + g->unusable, g->memory_bytes >> 20);
    print_gpu_counts(to, g->proofs, g->failures, g->fallbacks);
}

/* Below its worker's name. */
static void print_device(FILE *to, const struct store_device *d)
{
    if (d->name[0] == '\0')
        return;
    fprintf(to, "%39s%s%s", "", d->name, d->usable ? "" : ", UNUSABLE");
    if (d->memory_bytes > 0)
        fprintf(to, ", %" PRIu64 " MiB", d->memory_bytes >> 20);
    print_gpu_counts(to, d->proofs, d->failures, d->fallbacks);
}

static void print_workers(FILE *to, const struct store_fleet *f)
{
    fputs(f->listed_count == 0 ? "\nno workers: `tandem prover work` is one\n"
                               : "\nstate         job  proofs  failures  worker\n",
          to);
    for (size_t i = 0; i < f->listed_count; i++) {
        const struct store_worker *w = &f->listed[i];
        char job[24] = "-";
        if (w->job != 0)
            snprintf(job, sizeof job, "%" PRIu64, w->job);
        fprintf(to, "%-7s  %8s  %6" PRIu64 "  %8" PRIu64 "  %s\n", node_ops_worker_state(w->state),
                job, w->proofs, w->failures, w->name);
        print_device(to, &w->device);
    }
}

static int status(struct view *v, bool json)
{
    struct node_worker *c = v->c;
    struct node_ops_text text = {0};
    refresh(v);
    if (v->err != TD_OK)
        return prover_store_failed(c, v->err, &v->error);
    if (!json) {
        print_totals(c->config.out, &v->fleet);
        print_gpus(c->config.out, &v->fleet.gpus);
        print_workers(c->config.out, &v->fleet);
        return NODE_EXIT_OK;
    }
    node_ops_fleet_status(&text, &v->fleet);
    if (!text.failed)
        fwrite(text.data, 1, text.len, c->config.out);
    free(text.data);
    return text.failed ? prover_fail(c, NODE_EXIT_INTERNAL, "out of memory") : NODE_EXIT_OK;
}

/* ---- serve */

/* The loop waits for the store: it has nothing else to do. */
static void on_request(void *self, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    struct view *v = self;
    struct node_ops_text text = {0};
    (void)body;
    if (kind != NODE_HTTP_GET || strcmp(path, "/metrics") != 0) {
        node_http_reply(q, 404, "text/plain", td_bytes_of_text("the only page is /metrics\n"));
        return;
    }
    bool was_up = v->err == TD_OK;
    refresh(v);
    if (was_up && v->err != TD_OK)
        prover_warn(v->c, NODE_T_FLEET_UNREAD, "the job store cannot be read for metrics", 0,
                    v->error.text);
    node_ops_fleet_metrics(&text, v->err == TD_OK ? &v->fleet : NULL);
    node_http_reply(q, text.failed ? 500 : 200, "text/plain; version=0.0.4; charset=utf-8",
                    td_bytes_of(text.data, text.failed ? 0 : text.len));
    free(text.data);
}

/* Until a signal ends the process; there is nothing to save. */
static int serve(struct view *v)
{
    struct node_worker *c = v->c;
    const char *address = node_config_text(c->config.options, NODE_OPT_OPS_LISTEN);
    char host[256], why[160] = "cannot listen there";
    const char *hosts[NODE_OPTION_ITEMS_MAX];
    const uint32_t host_count = node_config_count(c->config.options, NODE_OPT_OPS_ALLOWED_HOSTS);
    for (uint32_t i = 0; i < host_count; i++)
        hosts[i] = node_config_item(c->config.options, NODE_OPT_OPS_ALLOWED_HOSTS, i)->text;
    struct node_http *http;
    struct node_http_options options = {.base = event_base_new(),
                                        .host = host,
                                        .hosts = hosts,
                                        .host_count = host_count,
                                        .max_conns = CONNECTIONS_MAX,
                                        .max_body_bytes = BODY_BYTES_MAX,
                                        .ctx = v,
                                        .request = on_request};
    if (options.base == NULL)
        return prover_fail(c, NODE_EXIT_INTERNAL, "out of memory");
    if (node_socket_split(host, sizeof host, &options.port, address) &&
        node_http_new(&http, &options, why) == TD_OK) {
        signal(SIGPIPE, SIG_IGN);
        fprintf(c->config.out, "metrics at http://%s/metrics; Ctrl-C ends\n", address);
        fflush(c->config.out);
        event_base_dispatch(options.base);
        node_http_free(http);
    }
    event_base_free(options.base);
    return prover_fail(c, NODE_EXIT_UNAVAILABLE,
                       "%s: %s\n--ops.listen HOST:PORT names another address", address, why);
}

int prover_fleet(struct node_worker *c, enum prover_fleet_form form)
{
    bool serves = form == PROVER_FLEET_SERVE;
    struct view *v = calloc(1, sizeof *v);
    if (v == NULL)
        return prover_fail(c, NODE_EXIT_INTERNAL, "out of memory");
    v->c = c;
    int code = prover_store_open(c, serves, &v->jobs);
    if (code == NODE_EXIT_OK)
        code = serves ? serve(v) : status(v, form == PROVER_FLEET_JSON);
    store_jobs_close(v->jobs);
    free(v);
    return code;
}
