/* The prover fleet for scripts and for Prometheus; docs/operate/proving.md explains each figure. */
#pragma once

#include "node/ops/ops.h"
#include "storage/jobs_fleet.h"

/* "proving", "idle", "gone". */
const char *node_ops_worker_state(enum store_worker_state state);

/* Append one JSON object and a line end. */
void node_ops_fleet_status(struct node_ops_text *t, const struct store_fleet *fleet);
/* Append the metrics; fleet is NULL when the job store could not be read. */
void node_ops_fleet_metrics(struct node_ops_text *t, const struct store_fleet *fleet);
