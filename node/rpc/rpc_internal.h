/* What the parts of JSON-RPC tell each other: calls, requests under way, workers, tables.
 *
 *     loop                worker                     loop                  worker       loop
 *     request ─▶ queue ─▶ scan, parse, prepare.. ─▶ loop parts in order ─▶ finish.. ─▶ reply
 *                                                 └─ few, and none wants to finish ──▶ reply
 *
 * 1. A call belongs to one thread at a time, and goes from one to the next under the pool's lock.
 * 2. A call without an answer after its last part is a bug of its method: it is answered -32603.
 * 3. The calls of a request share one allowance of backend.answer_bytes_max for answers, as much
 *    again for what the loop copies for them, and NODE_RPC_REQUEST_NS of the workers' time. */
#pragma once

#include <event2/event.h>
#include <jansson.h>
#include <pthread.h>
#include <stdarg.h>

#include "base/core/arena.h"
#include "executor/call.h"
#include "node/ops/ops.h"
#include "node/rpc/dispatch/scan.h"
#include "node/rpc/dispatch/text.h"
#include "node/rpc/rpc.h"

#define NODE_RPC_LOG_BLOCKS_MAX 10000u
#define NODE_RPC_LOGS_MAX 20000u
#define NODE_RPC_CALL_NS UINT64_C(5000000000)
#define NODE_RPC_REQUEST_NS UINT64_C(30000000000) /* as go-ethereum */
/* Requests that wait for a worker: a second's worth at the rate the slowest kind (a signature to
 * recover, 50 µs) is served by one thread is 20,000; a tenth of a second of that is 2,000. */
#define NODE_RPC_QUEUE_MAX 2048u
#define NODE_RPC_FILTERS_MAX 10000u
#define NODE_RPC_FILTER_IDLE_NS UINT64_C(300000000000)
#define NODE_RPC_SUBS_MAX 1024u
#define NODE_RPC_SUBS_PER_CONN_MAX 64u

enum node_rpc_code {
    NODE_RPC_OK = 0,
    NODE_RPC_REVERTED = 3,
    NODE_RPC_PARSE = -32700,
    NODE_RPC_REQUEST = -32600,
    NODE_RPC_METHOD = -32601,
    NODE_RPC_PARAMS = -32602,
    NODE_RPC_INTERNAL = -32603,
    NODE_RPC_SERVER = -32000,
    NODE_RPC_LIMIT = -32005,
    NODE_RPC_PRUNED = 4444,    /* as geth answers; EIP-4444 */
    NODE_RPC_SYNC_TIMEOUT = 4, /* EIP-7966 */
    NODE_RPC_SYNC_UNREADY = 5,
    /* eth_simulateV1 */
    NODE_RPC_SIM_TIMEOUT = -32016,
    NODE_RPC_SIM_NONCE_LOW = -38010,
    NODE_RPC_SIM_NONCE_HIGH = -38011,
    NODE_RPC_SIM_BASE_FEE = -38012,
    NODE_RPC_SIM_INTRINSIC_GAS = -38013,
    NODE_RPC_SIM_FUNDS = -38014,
    NODE_RPC_SIM_BLOCK_GAS = -38015,
    NODE_RPC_SIM_BLOCK_NUMBER = -38020,
    NODE_RPC_SIM_BLOCK_TIME = -38021,
    NODE_RPC_SIM_MOVE_SELF = -38022,
    NODE_RPC_SIM_MOVE_TWICE = -38023,
    NODE_RPC_SIM_INITCODE = -38025,
    NODE_RPC_SIM_LIMIT = -38026,
};

struct node_rpc_worker {
    struct node_rpc *rpc;
    pthread_t thread;
    struct store_chain_reader *reader; /* opened when first needed */
    struct node_rpc_part *parts;       /* [batch_max] of the request being read */
    /* Reset before each part of a call: arguments and stored blocks; the state of a run; its
     * frames. */
    struct td_arena arena, state_arena, vm_arena;
    /* What node_rpc_find_tx_cached found last, and the former `arena` that holds it. */
    struct node_block cached;
    struct td_arena cached_arena;
};

struct node_rpc_call;
typedef void node_rpc_part_fn(struct node_rpc_call *c);

struct node_rpc_method {
    const char *name;
    /* In this order, those that are there; after an answer no further one is called.  prepare and
     * finish run on a worker (c->worker is set), loop on the loop. */
    node_rpc_part_fn *prepare, *loop, *finish;
    /* On the loop, once the reply is out, whatever it was. */
    node_rpc_part_fn *replied;
};

/* What a call's finish part waits for (node/rpc/dispatch/wait.h). */
struct node_rpc_wait {
    bool on, expired;
    bool pooled;     /* `hash` was in the mempool at the last look */
    uint64_t height; /* afterwards: the head that it waits for */
    uint64_t deadline_ns;
    struct td_hash hash;
};

struct node_rpc_call {
    const struct node_rpc_method *method; /* NULL: refused */
    struct node_rpc *rpc;
    struct node_rpc_worker *worker; /* NULL on the loop */
    struct node_rpc_request *request;
    json_t *root;         /* owned */
    const json_t *params; /* an array, or NULL */
    struct td_bytes id;   /* as it was written; empty: a notification */
    bool done;
    int code;                  /* other than 0: `out` holds an error's members behind its code */
    struct node_text out;      /* the result */
    void *keep;                /* from part to part: malloc'ed, freed with the call */
    struct exec_tx *signed_tx; /* in `keep`, set by prepare: its sender is still to be recovered */
    uint64_t ns;
    struct node_rpc_wait wait;
};

/* Answers tandem_getTurns, on a worker (methods_turns.c). */
void node_rpc_get_turns(struct node_rpc_call *c);
void node_rpc_get_leader(struct node_rpc_call *c);

/* After prepare: recover the senders of the calls' signed_tx, together (methods_tx.c). */
void node_rpc_recover_senders(struct node_rpc_call *calls, uint32_t count,
                              struct node_rpc_worker *w);

/* Work for a worker and what the loop does when it is done. */
struct node_rpc_job {
    struct node_rpc_job *next;
    void (*work)(struct node_rpc_job *job, struct node_rpc_worker *w);
    void (*done)(struct node_rpc_job *job, struct node_rpc *r); /* owns the job */
    void (*drop)(struct node_rpc_job *job);                     /* instead, when all ends */
};

struct node_rpc_request {
    struct node_rpc_job job;
    struct node_rpc *rpc;
    const struct node_rpc_port *port;
    struct node_http_request *http;
    uint64_t conn;   /* of a WebSocket, otherwise 0 */
    bool gone;       /* that WebSocket closed */
    bool encrypted;  /* by its path: its transactions must never reach the mempool */
    uint64_t client; /* node_http_address */
    struct td_bytes body;
    uint64_t stamp; /* of its first call (stamps.h); 0: none */
    bool deferred;  /* parsed; its prepare parts wait until the loop has released the stamps */
    struct node_rpc_job *overtakers; /* later requests that wait for its loop parts (stamps.h) */
    bool finishing;
    bool sealed;             /* by node_rpc_request_seal */
    struct node_text answer; /* owned, once sealed */
    bool parked;             /* it waits on the loop */
    struct event *timer;     /* owned, or NULL; of stamps.c until `finishing`, then of wait.c */
    uint64_t timer_ns;       /* the deadline that it is set for */
    bool batch;
    uint32_t count;
    struct node_rpc_call *calls; /* [count] */
    enum node_rpc_scan scan;
    struct td_bytes refused_id; /* in `body`: the first id of a batch that is too long, or empty */
    bool nomem;
    size_t allowance;                        /* bytes of answers left */
    size_t copied;                           /* bytes, by node_rpc_keep_copy */
    uint64_t worked_ns;                      /* on workers */
    struct node_rpc_request *before, *after; /* all under way */
};

struct node_rpc_pool {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct node_rpc_job *first, *last; /* waiting */
    struct node_rpc_job *done_first, *done_last;
    uint32_t waiting, running;
    bool stop;
    bool on_loop; /* workers[0] has no thread: node_rpc_pool_take does its jobs */
    int event_fd;
    uint32_t thread_count;
    struct node_rpc_worker *workers;
};

struct node_rpc_counters {
    uint64_t errors;
    struct node_histogram seconds;
};

struct node_rpc_filters; /* methods_filter.c */

struct node_rpc {
    struct node_rpc_backend backend;
    struct event_base *base;
    struct event *event;
    uint32_t waiting_calls;
    struct node_rpc_pool pool;
    const struct node_rpc_method **methods; /* [method_count], by name, those enabled */
    uint32_t method_count;
    uint32_t batch_max;
    struct node_rpc_counters *counters; /* [method_count] */
    uint64_t errors[NODE_RPC_ERROR_KINDS];
    struct node_rpc_request *requests; /* under way */
    struct node_rpc_filters *filters;
    struct node_indexer *indexer;     /* NULL: no address index */
    struct node_rpc_lookups *lookups; /* NULL: the database has all its rows */
    const struct td_log *log;
};

/* Gives how many times the default an answer may be.  Stored blocks get as many times the usual
 * time and memory, so that one option makes any of them readable. */
static inline uint64_t node_rpc_scale(const struct node_rpc *r)
{
    return (r->backend.answer_bytes_max + NODE_RPC_ANSWER_BYTES_DEFAULT - 1u) /
           NODE_RPC_ANSWER_BYTES_DEFAULT;
}

/* Gives the nanoseconds that the trace of a stored block may take. */
static inline uint64_t node_rpc_block_ns(const struct node_rpc *r)
{
    return node_rpc_scale(r) * NODE_RPC_CALL_NS;
}

/* ---- answers (calls.c).  The first one stays; `c->done` says that there is one. */

/* An error; format's result is cut to 512 bytes and need not be escaped. */
__attribute__((format(printf, 3, 4))) void
node_rpc_fail(struct node_rpc_call *c, enum node_rpc_code code, const char *format, ...);
/* With "data": hex. */
void node_rpc_fail_data(struct node_rpc_call *c, enum node_rpc_code code, const char *message,
                        struct td_bytes data);
/* With a message of any bytes, and data unless that is NULL.  Beyond the allowance the message is
 * cut, and then the data is left out. */
void node_rpc_fail_bytes(struct node_rpc_call *c, enum node_rpc_code code, struct td_bytes message,
                         const struct td_bytes *data);
/* By what a store, an arena or a run said; TD_OK does nothing. */
void node_rpc_fail_error(struct node_rpc_call *c, enum td_error err, const char *what);
/* c->out holds the result.  Beyond the allowance it becomes an error. */
void node_rpc_answer(struct node_rpc_call *c);
void node_rpc_answer_null(struct node_rpc_call *c);
void node_rpc_answer_bool(struct node_rpc_call *c, bool v);
void node_rpc_answer_quantity(struct node_rpc_call *c, uint64_t v);
void node_rpc_answer_u256(struct node_rpc_call *c, const struct exec_u256 *v);
/* Zeroed memory for c->keep; NULL: answered. */
void *node_rpc_keep(struct node_rpc_call *c, size_t bytes);
/* The same for a copy of the node's own data, which the size of the request does not bound. */
void *node_rpc_keep_copy(struct node_rpc_call *c, size_t bytes);

/* One part of one call on this thread (worker NULL: the loop's). */
void node_rpc_call_part(struct node_rpc_call *c, node_rpc_part_fn *part, struct node_rpc_worker *w);
/* All parts of one call, on the loop: for a backend with a source. */
void node_rpc_call_whole(struct node_rpc_call *c, struct node_rpc_worker *w);

/* ---- a request from its text (calls.c) */

/* Scans and parses.  Fills everything of *q but what names its sender. */
void node_rpc_request_parse(struct node_rpc_request *q, struct node_rpc_worker *w);
/* Calls the prepare parts, on any worker. */
void node_rpc_request_prepare(struct node_rpc_request *q, struct node_rpc_worker *w);
void node_rpc_request_loop(struct node_rpc_request *q);
/* Does a call still want its finish part? */
bool node_rpc_request_unfinished(const struct node_rpc_request *q);
void node_rpc_request_finish(struct node_rpc_request *q, struct node_rpc_worker *w);
/* Whether every call has its answer. */
bool node_rpc_request_answered(const struct node_rpc_request *q);
/* Puts the text of the reply into q->answer, and frees of the calls all that their counters and
 * `replied` parts do not need.  A worker does this where it can, to spare the loop. */
void node_rpc_request_seal(struct node_rpc_request *q);
/* The answer's text; empty for notifications alone. */
void node_rpc_request_text(struct node_rpc_request *q, struct node_text *out);
/* Frees what the request holds, not *q. */
void node_rpc_request_reset(struct node_rpc_request *q);

/* ---- workers (workers.c) */

/* With no threads, the pool works on the loop. */
TD_MUST_CHECK enum td_error node_rpc_pool_init(struct node_rpc_pool *p, struct node_rpc *r,
                                               uint32_t threads);
/* Joins the workers; waiting and finished jobs are dropped. */
void node_rpc_pool_reset(struct node_rpc_pool *p);
/* False: the queue is full (never when `forced`: for work that was admitted before). */
bool node_rpc_pool_add(struct node_rpc_pool *p, struct node_rpc_job *job, bool forced);
/* Whether a worker would begin another job at once. */
bool node_rpc_pool_has_idle(struct node_rpc_pool *p);
/* Has the loop call the job's `done`; any thread.  Not for a pool that works on the loop. */
void node_rpc_pool_return(struct node_rpc_pool *p, struct node_rpc_job *job);
/* On the loop, when event_fd is readable: the jobs done so far, oldest first. */
struct node_rpc_job *node_rpc_pool_take(struct node_rpc_pool *p);

TD_MUST_CHECK enum td_error node_rpc_worker_init(struct node_rpc_worker *w, struct node_rpc *r);
void node_rpc_worker_reset(struct node_rpc_worker *w);
/* Empty arenas; memory that an unusually large call took goes back to the system. */
void node_rpc_worker_clean(struct node_rpc_worker *w);
/* This worker's connection to the database, or NULL and the error. */
struct store_chain_reader *node_rpc_reader(struct node_rpc_worker *w, enum td_error *err);

/* ---- tables of methods, each ended by a NULL name */

extern const struct node_rpc_method NODE_RPC_TRACE[];
extern const struct node_rpc_method NODE_RPC_CHAIN[], NODE_RPC_STATE[], NODE_RPC_TX[],
    NODE_RPC_CALLS[], NODE_RPC_FILTER[], NODE_RPC_TXPOOL[], NODE_RPC_TANDEM[], NODE_RPC_NODE[],
    NODE_RPC_FEES[], NODE_RPC_DEBUG[], NODE_RPC_PROTOCOL[], NODE_RPC_RAW[], NODE_RPC_CONFIG[],
    NODE_RPC_SIMULATE[], NODE_RPC_REQUESTS[], NODE_RPC_WITHDRAWALS[], NODE_RPC_ENVELOPES[],
    NODE_RPC_OTTERSCAN[];
const struct node_rpc_method *node_rpc_method_find(const struct node_rpc *r, const char *name);

/* ---- filters and subscriptions (filters.c, notify.c) */

TD_MUST_CHECK enum td_error node_rpc_filters_new(struct node_rpc *r);
void node_rpc_filters_free(struct node_rpc *r);
void node_rpc_filters_block(struct node_rpc *r, uint64_t height);
void node_rpc_filters_rewind(struct node_rpc *r, uint64_t kept, uint64_t head);
void node_rpc_filters_pending(struct node_rpc *r, const struct td_hash *hash);
void node_rpc_filters_closed(struct node_rpc *r, const struct node_rpc_port *port, uint64_t conn);
