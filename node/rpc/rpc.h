/* JSON-RPC 2.0 over common/http/server.h: parsing, batches, dispatch, subscriptions, filters.
 *
 *     body ─▶ bounded queue ─▶ a worker: parse (depth, size), run ─▶ the loop: what needs it, reply
 *     new block ─▶ node_rpc_block ─▶ a worker reads and formats it ─▶ eth_subscribe pushes
 *
 * 1. Errors: -32700 parse, -32600 request, -32601 method, -32602 params, -32603 internal, 3 revert
 *    with data, -32000 with go-ethereum's texts, -32005 limits.
 * 2. Bounds: batch_max calls, 10,000 blocks and 20,000 logs an eth_getLogs, 5 s and the block's
 *    native limit a call, 10,000 filters (idle 5 min), 1,024 subscriptions, 16 MiB an answer; when
 *    the workers' queue is full the answer is -32005 "busy", at once.
 * 3. Namespaces that are not enabled answer -32601, as unknown methods do. */
#pragma once

#include "common/http/server.h"
#include "node/rpc/backend.h"

#define NODE_RPC_BATCH_DEFAULT 1000u /* as go-ethereum */

struct node_rpc;

struct node_rpc_options {
    const struct node_rpc_backend *backend; /* borrowed, with all it names */
    struct event_base *base;
    uint32_t threads;   /* workers, >= 1; a source has none */
    uint32_t batch_max; /* calls in one request; 0: NODE_RPC_BATCH_DEFAULT */
    const char *const *namespaces;
    uint32_t namespace_count;
    const struct td_log *log;
};

TD_MUST_CHECK enum td_error node_rpc_new(struct node_rpc **out,
                                         const struct node_rpc_options *options, char why[160]);
/* Waits for the workers; what is under way is not replied to.  When the loop turns no more, and
 * before the servers whose ports name it: the workers read bodies of requests, which those own. */
void node_rpc_free(struct node_rpc *r);

/* Whether some method belongs to this namespace ("eth"). */
bool node_rpc_has_namespace(const char *name);

/* The request callback of a server whose ctx is a node_rpc_port: several servers (HTTP, WS) share
 * one node_rpc. */
struct node_rpc_port {
    struct node_rpc *rpc;
    struct node_http *http;     /* filled after node_http_new */
    const char *const *methods; /* NULL: all; else only these, up to a NULL */
};
void node_rpc_request(void *port, struct node_http_request *q, enum node_http_kind kind,
                      const char *path, struct td_bytes body);
void node_rpc_closed(void *port, uint64_t conn);

/* [loop] Blocks up to `height` are final, executed and committed: feed subscriptions and filters.
 */
void node_rpc_block(struct node_rpc *r, uint64_t height);
/* [loop] A source has taken back the blocks above `kept`, and its newest is now `head`.  Filters
 * and subscriptions that had come so far go on after `head`. */
void node_rpc_rewind(struct node_rpc *r, uint64_t kept, uint64_t head);
/* [loop] A transaction entered the pool. */
void node_rpc_pending(struct node_rpc *r, const struct td_hash *hash);

struct node_histogram;
/* Seconds and errors per method, for /metrics; methods in static order. */
struct node_rpc_method_stats {
    const char *name;
    uint64_t calls, errors;
    const struct node_histogram *seconds; /* lives as long as `r`, and changes on the loop */
};
uint32_t node_rpc_stats(const struct node_rpc *r, struct node_rpc_method_stats *out, uint32_t cap);

#define NODE_RPC_ERROR_KINDS 10u
/* [loop] Gives the number of calls that were answered with each common code, and with any other,
 * in out[NODE_RPC_ERROR_KINDS]. */
struct node_ops_count;
void node_rpc_errors(const struct node_rpc *r, struct node_ops_count *out);
