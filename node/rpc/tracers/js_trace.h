/* go-ethereum's JavaScript tracers.  The script runs in a process of its own, `tandem-js`, which
 * serves one call and is killed when that ends or times out.
 *
 *     node ── a batch of events, as JSON ──▶ tandem-js
 *          ◀─ questions about the state ───
 *          ── their answers ───────────────▶
 *          ◀─ done, a result or an error ───
 *
 * 1. A message is a u32 length in host order and that many bytes; node/js/runtime.js has the forms.
 * 2. A batch is sent before the state changes, so that questions find the state of their event.
 * 3. Nothing that the process sends is trusted. */
#pragma once

#include "node/rpc/tracers/trace_run.h"

struct node_js_trace;

/* In the worker's arena; borrows `code` and `config` (may be NULL).  NULL: answered. */
struct node_js_trace *node_js_trace_new(struct node_rpc_call *c, const char *code,
                                        const json_t *config);
/* A node_tracer.  The first `begin` starts the process. */
struct exec_tracer node_js_trace_begin(void *self, const struct node_trace_run *run);
void node_js_trace_end(void *self, const struct node_trace_run *run);
/* Ends the process, if there is one, and frees what `begin` took. */
void node_js_trace_stop(struct node_js_trace *t);
