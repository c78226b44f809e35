/* The log of a long-running process, as the section [log] and node.name configure it. */
#pragma once

#include "base/host/log.h"
#include "common/config/options.h"

/* Borrows `options` and the sink's context for the life of `log`. */
void node_log_init(struct td_log *log, const struct node_config *options, struct td_log_sink sink);

/* Writes each line to `stream` and flushes it. */
struct td_log_sink node_log_sink_stream(FILE *stream);
