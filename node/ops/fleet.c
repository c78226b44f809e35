#include "node/ops/fleet.h"

#include <inttypes.h>

#include "node/ops/ops_internal.h"

static const char *const JOB_STATES[STORE_JOB_STATES] = {"waiting", "proving", "done", "failed"};
static const char *const WORKER_STATES[STORE_WORKER_STATES] = {"proving", "idle", "gone"};
static const char *const GPU_STATES[] = {"usable", "unusable"};
static const char *const GPU_FIGURES[] = {"memory_bytes", "proofs", "failures", "fallbacks"};
static const char *const FAULTS[] = {"silent", "proof", "memory", "other", "program"};
_Static_assert(sizeof FAULTS / sizeof FAULTS[0] == STORE_FAULTS - 1, "all but STORE_FAULT_NONE");

const char *node_ops_worker_state(enum store_worker_state state)
{
    return WORKER_STATES[state];
}

/* ---- JSON */

static void members(struct node_ops_text *t, const char *const *names, const uint64_t *counts,
                    size_t len)
{
    for (size_t i = 0; i < len; i++)
        node_ops_print(t, "%s\"%s\":%" PRIu64, i == 0 ? "" : ",", names[i], counts[i]);
}

static void gpu_of_worker(struct node_ops_text *t, const struct store_device *d)
{
    if (d->name[0] == '\0') {
        node_ops_print(t, "null");
        return;
    }
    node_ops_print(t, "{\"name\":");
    node_ops_json_string(t, d->name);
    node_ops_print(t, ",\"usable\":%s,", d->usable ? "true" : "false");
    members(t, GPU_FIGURES, (uint64_t[]){d->memory_bytes, d->proofs, d->failures, d->fallbacks}, 4);
    node_ops_print(t, "}");
}

static void gpus_of_fleet(struct node_ops_text *t, const struct store_gpus *g)
{
    node_ops_print(t, "{\"workers\":{");
    members(t, GPU_STATES, (uint64_t[]){g->usable, g->unusable}, 2);
    node_ops_print(t, "},");
    members(t, GPU_FIGURES, (uint64_t[]){g->memory_bytes, g->proofs, g->failures, g->fallbacks}, 4);
    node_ops_print(t, "}");
}

void node_ops_fleet_status(struct node_ops_text *t, const struct store_fleet *fleet)
{
    node_ops_print(t, "{\"jobs\":{");
    members(t, JOB_STATES, fleet->jobs, STORE_JOB_STATES);
    node_ops_print(t, ",\"ready\":%" PRIu64 ",\"oldest_ms\":%" PRIu64 "}", fleet->ready,
                   fleet->oldest_ms);
    node_ops_print(t, ",\"artefacts\":{\"count\":%" PRIu64 ",\"bytes\":%" PRIu64 "}",
                   fleet->artefacts, fleet->artefact_bytes);
    node_ops_print(
        t, ",\"last_hour\":{\"proofs\":%" PRIu64 ",\"proving_ms\":%" PRIu64 ",\"failures\":{",
        fleet->proofs, fleet->proving_ms);
    members(t, FAULTS, fleet->failures + 1, STORE_FAULTS - 1);
    node_ops_print(t, "}},\"gpu\":");
    gpus_of_fleet(t, &fleet->gpus);
    node_ops_print(t, ",\"workers\":{");
    members(t, WORKER_STATES, fleet->workers, STORE_WORKER_STATES);
    node_ops_print(t, ",\"list\":[");
    for (size_t i = 0; i < fleet->listed_count; i++) {
        const struct store_worker *w = &fleet->listed[i];
        node_ops_print(t, "%s{\"name\":", i == 0 ? "" : ",");
        node_ops_json_string(t, w->name);
        node_ops_print(t, ",\"state\":\"%s\",\"job\":", WORKER_STATES[w->state]);
        if (w->job == 0)
            node_ops_print(t, "null");
        else
            node_ops_print(t, "%" PRIu64, w->job);
        node_ops_print(t, ",\"proofs\":%" PRIu64 ",\"failures\":%" PRIu64 ",\"gpu\":", w->proofs,
                       w->failures);
        gpu_of_worker(t, &w->device);
        node_ops_print(t, "}");
    }
    node_ops_print(t, "]}}\n");
}

/* ---- metrics: none by worker, whose names change with every start */

static void head(struct node_ops_text *t, const char *name, const char *help)
{
    node_ops_print(t, "# HELP tandem_fleet_%s %s\n# TYPE tandem_fleet_%s gauge\n", name, help,
                   name);
}

static void gauge(struct node_ops_text *t, const char *name, const char *help, uint64_t value)
{
    head(t, name, help);
    node_ops_print(t, "tandem_fleet_%s %" PRIu64 "\n", name, value);
}

static void counter(struct node_ops_text *t, const char *name, const char *help, uint64_t value)
{
    node_ops_print(t, "# HELP tandem_fleet_%s %s\n# TYPE tandem_fleet_%s counter\n", name, help,
                   name);
    node_ops_print(t, "tandem_fleet_%s %" PRIu64 "\n", name, value);
}

static void seconds(struct node_ops_text *t, const char *name, const char *help, uint64_t ms)
{
    head(t, name, help);
    node_ops_print(t, "tandem_fleet_%s %" PRIu64 ".%03" PRIu64 "\n", name, ms / 1000, ms % 1000);
}

static void gauges(struct node_ops_text *t, const char *name, const char *help, const char *label,
                   const char *const *values, const uint64_t *counts, size_t len)
{
    head(t, name, help);
    for (size_t i = 0; i < len; i++)
        node_ops_print(t, "tandem_fleet_%s{%s=\"%s\"} %" PRIu64 "\n", name, label, values[i],
                       counts[i]);
}

void node_ops_fleet_metrics(struct node_ops_text *t, const struct store_fleet *fleet)
{
    gauge(t, "up", "Whether the job store could be read.", fleet != NULL);
    if (fleet == NULL)
        return;
    gauges(t, "workers", "Workers by state.", "state", WORKER_STATES, fleet->workers,
           STORE_WORKER_STATES);
    gauges(t, "jobs", "Jobs in the store by state.", "state", JOB_STATES, fleet->jobs,
           STORE_JOB_STATES);
    gauge(t, "jobs_ready", "Waiting jobs that lack only a worker.", fleet->ready);
    seconds(t, "oldest_job_seconds", "Age of the oldest job that is not done.", fleet->oldest_ms);
    gauge(t, "artefact_bytes", "Inputs and proofs in the store.", fleet->artefact_bytes);
    gauge(t, "last_hour_proofs", "Proofs finished in the last hour.", fleet->proofs);
    seconds(t, "last_hour_proving_seconds", "Time that the last hour's proofs took together.",
            fleet->proving_ms);
    gauges(t, "last_hour_failures", "Attempts that failed in the last hour.", "fault", FAULTS,
           fleet->failures + 1, STORE_FAULTS - 1);
    const struct store_gpus *g = &fleet->gpus;
    gauges(t, "gpu_workers", "Live workers with a GPU, by its state.", "state", GPU_STATES,
           (uint64_t[]){g->usable, g->unusable}, 2);
    gauge(t, "gpu_memory_bytes", "GPU memory that live workers hold.", g->memory_bytes);
    counter(t, "gpu_proofs_total", "Proofs made on a GPU.", g->proofs);
    counter(t, "gpu_failures_total", "Attempts on a GPU that failed.", g->failures);
    counter(t, "gpu_fallbacks_total", "Proofs that a GPU left to the CPU.", g->fallbacks);
}
