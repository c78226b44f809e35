#pragma once

#include <stdatomic.h>

#include "common/fault/fault.h"
#include "home/descriptors.h"
#include "node/payer/payer.h"
#include "node/rpc/rpc.h"
#include "node/run/run.h"
#include "node/shell/shell.h"
#include "node/watch/page.h"

struct run {
    struct node_run_options o;
    struct td_clock clock;
    struct node_descriptors descriptors;
    struct event_base *base;
    struct event *signals[3], *housekeeping, *second;
    struct node_fault *fault;                        /* NULL: none are taken */
    struct td_pool *admission_pool, *execution_pool; /* NULL: that stage has one thread */
    struct node_shell *shell;
    struct node_payer *payer; /* NULL: none */
    struct node_rpc_backend backend;
    struct node_rpc *rpc;
    struct node_rpc_port http_port, ws_port, dashboard_port;
    struct node_http *http, *ws, *ops;
    const char *rpc_hosts[NODE_OPTION_ITEMS_MAX], *ops_hosts[NODE_OPTION_ITEMS_MAX];
    struct node_shell_follower followers[NODE_OPTION_ITEMS_MAX];
    int signal_seen;
    size_t least_resident_bytes;     /* td_heap_trim_if_grown's */
    uint64_t started_ms, started_ns; /* by the wall clock and the monotonic one */
    bool stopping, era_over;
    uint64_t era_ns;                  /* when L1 first told its era */
    _Atomic uint64_t safe, finalized; /* heights that L1 has accepted, and for good */
    bool settles;                     /* `settling` was read */
    struct node_backlog backlog;
    struct node_ops_settling settling;
    struct node_l1_page l1_page;
    struct run_earnings *earnings;   /* NULL until a page asks for them */
    uint64_t settled_ms;             /* wall time of the last status of `tandem settle`; 0: none */
    uint64_t held_ns, held_said_ns;  /* since when settlement is held up; last logged; 0: not */
    uint64_t claims_looks;           /* one a second since the net opened */
    struct td_hash claims_written;   /* of the list in data/l1; zero: none since the start */
    bool claims_failed;              /* it cannot be written, and that was logged */
    char stalled[NODE_REASON_BYTES]; /* why; empty: blocks come */
    uint64_t stalled_ns;             /* when that was said last */
};

/* The items of a list option, borrowed from the configuration; returns their number. */
uint32_t run_texts(const struct run *r, const char *out[NODE_OPTION_ITEMS_MAX],
                   enum node_option option);
/* Gives the threads that one of the three options for them asks for, or the default for its 0. */
uint32_t run_thread_count(const struct run *r, enum node_option option);
/* Starts both pools.  False: `err` says why, and run_pools_stop is still due. */
bool run_pools_start(struct run *r, FILE *err);
/* Joins their threads, once the shell is freed. */
void run_pools_stop(struct run *r);
/* Carry the mempool over a restart.  Failures are logged and do not stop the node. */
void run_mempool_save(struct run *r);
void run_mempool_load(struct run *r);
/* Whether the mempool orders by arrival. */
bool run_by_arrival(const struct run *r);
/* Fills r->backend. */
void run_backend(struct run *r);
/* The ops server: health, status, metrics, dashboard. */
bool run_ops(struct run *r, FILE *err);
/* Answer with `value`, and release it.  NULL, as json_pack returns it, becomes an error. */
void run_reply_json(struct node_http_request *q, json_t *value);
/* A new array of a list option's items, which the caller owns. */
json_t *run_json_list(const struct run *r, enum node_option option);
/* Answer a GET of /portal or /portal.json.  False, without an answer, for another path. */
bool run_portal(const struct run *r, struct node_http_request *q, const char *path);
/* Read how far L1 is. */
void run_look_at_l1(struct run *r);
/* Tells peers whether `tandem settle` has workers, and writes down for it what they say. */
void run_exchange_claims(struct run *r, bool has_workers);
/* End the loop if L1 has left the era, or the key is done with it. */
void run_look_at_era(struct run *r);
/* Log why there are no blocks, when that is so: at once when it changes, else once a minute. */
void run_stall(struct run *r);
