#include "node/ops/fleet.h"

#include <inttypes.h>

#include "node/ops/ops_internal.h"

static const char *const JOB_STATES[STORE_JOB_STATES] = {"waiting", "proving", "done", "failed"};
static const char *const WORKER_STATES[STORE_WORKER_STATES] = {"proving", "idle", "gone"};
static const char *const FAULTS[] = {"silent", "proof", "memory", "other"};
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
    node_ops_print(t, "}},\"workers\":{");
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
        node_ops_print(t, ",\"proofs\":%" PRIu64 ",\"failures\":%" PRIu64 "}", w->proofs,
                       w->failures);
    }
    node_ops_print(t, "]}}\n");
}

/* ---- metrics: all gauges, and none by worker, whose names change with every start */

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
}
