#include "node/run/run.h"

#include <errno.h>
#include <event2/event.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/core/hex.h"
#include "base/host/heap.h"
#include "base/host/secret.h"
#include "chain/genesis/capacity.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/notify.h"
#include "node/rpc/index/lookups.h"
#include "node/run/earnings.h"
#include "node/run/latency.h"
#include "node/run/peers.h"
#include "node/run/run_internal.h"

/* ---- events of the shell */

static void on_block(void *ctx, uint64_t height)
{
    struct run *r = ctx;
    if (r->payer != NULL)
        node_payer_block(r->payer);
    if (r->rpc != NULL)
        node_rpc_block(r->rpc, height);
}

static void on_pending(void *ctx, const struct td_hash *hash)
{
    struct run *r = ctx;
    if (r->rpc != NULL)
        node_rpc_pending(r->rpc, hash);
}

bool run_by_arrival(const struct run *r)
{
    return strcmp(node_config_text(r->o.config, NODE_OPT_MEMPOOL_ORDERING), "arrival") == 0;
}

static void fill_sequencer(struct run *r, struct node_shell_options *o)
{
    const struct node_config *c = r->o.config;
    o->mempool.by_arrival = run_by_arrival(r);
    o->block_gap_ns = node_config_number(c, NODE_OPT_SEQUENCER_BLOCK_GAP);
    o->gas_per_second = (uint64_t)node_config_number(c, NODE_OPT_SEQUENCER_GAS_PER_SECOND);
    o->followers = r->followers;
    o->follower_count = node_config_count(c, NODE_OPT_SEQUENCER_FOLLOWERS);
    for (uint32_t i = 0; i < o->follower_count; i++) {
        const char *id = node_config_item(c, NODE_OPT_SEQUENCER_FOLLOWERS, i)->text;
        /* Checked when it was set. */
        (void)!td_hex_decode_fixed(r->followers[i].id, sizeof r->followers[i].id, TD_HEX_EITHER, id,
                                   strlen(id));
    }
}

static struct bft_readiness upgrade_of(const struct node_config *c)
{
    return (struct bft_readiness){(uint32_t)node_config_number(c, NODE_OPT_UPGRADE_VERSION),
                                  (uint64_t)node_config_number(c, NODE_OPT_UPGRADE_HEIGHT)};
}

static int start_shell(struct run *r, FILE *err)
{
    const struct node_config *c = r->o.config;
    struct run_peers *peers = calloc(1, sizeof *peers);
    struct node_shell_options o = {
        .base = r->base,
        .genesis = r->o.genesis,
        .secp = r->o.secp,
        .key = r->o.key,
        .remote = r->o.remote,
        .envelope_key = r->o.envelope_key,
        .replace_envelope_key = r->o.replace_envelope_key,
        .guard_path = r->o.guard_path,
        .database_path = r->o.database_path,
        .create = true,
        .min_free_bytes = (uint64_t)node_config_number(c, NODE_OPT_STORAGE_MIN_FREE_BYTES),
        .sync_normal = node_config_number(c, NODE_OPT_STORAGE_SYNCHRONOUS) != 0,
        .cache_bytes = (size_t)node_config_number(c, NODE_OPT_STORAGE_CACHE_BYTES),
        .page_log = node_config_number(c, NODE_OPT_STORAGE_FORM) != 0,
        .keep_history = node_config_boolean(c, NODE_OPT_STORAGE_ARCHIVE),
        .drop_history = node_config_boolean(c, NODE_OPT_STORAGE_DROP_ARCHIVE),
        .keep_callees = node_config_boolean(c, NODE_OPT_STORAGE_ADDRESS_INDEX),
        .idle_wait_ns = node_config_number(c, NODE_OPT_MEMPOOL_IDLE_WAIT),
        .snapshot_blocks = (uint64_t)node_config_number(c, NODE_OPT_STORAGE_SNAPSHOT_BLOCKS),
        .prune = (uint64_t)node_config_number(c, NODE_OPT_STORAGE_PRUNE),
        .l1 = r->o.l1,
        .upgrade = upgrade_of(c),
        .max_lag_units = node_capacity_limit(c),
        .max_uncommitted_blocks = (uint64_t)node_config_number(c, NODE_OPT_L1_MAX_LAG_BLOCKS),
        .max_unproven_blocks = (uint64_t)node_config_number(c, NODE_OPT_PROVER_MAX_LAG_BLOCKS),
        .urgent_per_day = (uint64_t)node_config_number(c, NODE_OPT_PROVER_URGENT_PER_DAY),
        .archive = r->o.archive,
        .archive_runs = r->o.archive_runs,
        .guest = r->o.guest,
        .admission_pool = r->admission_pool,
        .execution_pool = r->execution_pool,
        .name = r->o.name,
        .log = r->o.log,
        .clock = r->clock,
        .ctx = r,
        .on_block = on_block,
        .on_pending = on_pending};
    struct node_shell_error error;
    if (peers == NULL)
        return NODE_EXIT_INTERNAL;
    int code = run_peers_fill(&o.net, peers, &r->o, td_clock_wall_ms(&r->clock), err);
    o.mempool.max_txs = (uint32_t)node_config_number(c, NODE_OPT_MEMPOOL_MAX_TXS);
    o.mempool.max_bytes = (uint64_t)node_config_number(c, NODE_OPT_MEMPOOL_MAX_BYTES);
    o.mempool.per_account = (uint32_t)node_config_number(c, NODE_OPT_MEMPOOL_PER_ACCOUNT);
    fill_sequencer(r, &o);
    if (o.genesis->era.read_only) {
        o.net.peer_count = o.net.seed_count = 0;
        o.net.book_path = NULL;
        o.snapshot_blocks = o.prune = 0;
    }
    if (code == NODE_EXIT_OK) {
        r->shell = node_shell_new(&o, &error);
        if (r->shell == NULL) {
            fprintf(err, "tandem start: %s\n", error.text);
            code = error.exit_code;
        }
    }
    td_secret_wipe(o.net.static_secret, 32);
    free(peers);
    return code;
}

static bool start_payer(struct run *r, FILE *err)
{
    if (r->o.payer == NULL)
        return true;
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}); /* a core dump would hold plaintexts */
    r->payer = node_payer_new(&(struct node_payer_options){
        .shell = r->shell,
        .base = r->base,
        .secp = r->o.secp,
        .key = r->o.payer,
        .chain_id = r->o.genesis->params.chain_id,
        .per_minute = (uint32_t)node_config_number(r->o.config, NODE_OPT_RPC_ENVELOPES_PER_MINUTE),
        .log = r->o.log,
        .clock = r->clock});
    if (r->payer == NULL)
        fprintf(err, "tandem start: out of memory or threads\n");
    return r->payer != NULL;
}

/* ---- servers */

uint32_t run_texts(const struct run *r, const char *out[NODE_OPTION_ITEMS_MAX],
                   enum node_option option)
{
    const uint32_t count = node_config_count(r->o.config, option);
    for (uint32_t i = 0; i < count; i++)
        out[i] = node_config_item(r->o.config, option, i)->text;
    return count;
}

static bool serve(struct run *r, FILE *err, enum node_option option, struct node_http_options *o,
                  struct node_http **out)
{
    const char *text = node_config_text(r->o.config, option);
    char host[P2P_HOST_BYTES_MAX + 1u], why[160] = "";
    o->base = r->base;
    o->log = r->o.log;
    o->host = host;
    if (p2p_socket_parse(text, host, &o->port) && node_http_new(out, o, why) == TD_OK)
        return true;
    const struct node_option_info *info = node_option_info(option);
    fprintf(err, "tandem start: %s.%s = \"%s\": %s\n", info->section, info->key, text, why);
    return false;
}

static int start_rpc(struct run *r, FILE *err)
{
    const struct node_config *c = r->o.config;
    const char *names[NODE_OPTION_ITEMS_MAX];
    uint32_t count = run_texts(r, names, NODE_OPT_RPC_NAMESPACES);
    char why[160] = "";
    run_look_at_l1(r); /* before anybody asks: tags do not move back over a restart */
    run_backend(r);
    const struct node_rpc_options o = {
        .backend = &r->backend,
        .base = r->base,
        .threads = run_thread_count(r, NODE_OPT_RPC_THREADS),
        .batch_max = (uint32_t)node_config_number(c, NODE_OPT_RPC_MAX_BATCH_CALLS),
        .namespaces = names,
        .namespace_count = count,
        .log = r->o.log};
    const enum td_error cause = node_rpc_new(&r->rpc, &o, why);
    if (cause != TD_OK) {
        fprintf(err, "tandem start: %s\n", why);
        return cause == TD_E_IO ? NODE_EXIT_IO : NODE_EXIT_INTERNAL;
    }
    node_rpc_lookups_allow_merges(r->rpc,
                                  (uint64_t)node_config_number(c, NODE_OPT_STORAGE_MIN_FREE_BYTES));
    struct node_http_options http = {
        .max_conns = r->descriptors.rpc_conns,
        .max_body_bytes = (uint64_t)node_config_number(c, NODE_OPT_RPC_MAX_BODY_BYTES),
        .max_answer_bytes = r->backend.answer_bytes_max,
        .rate_per_ip = (uint32_t)node_config_number(c, NODE_OPT_RPC_RATE_PER_IP),
        .hosts = r->rpc_hosts,
        .host_count = run_texts(r, r->rpc_hosts, NODE_OPT_RPC_ALLOWED_HOSTS),
        .keep_query = true, /* a user may append "/encrypted" to an address that has one */
        .ctx = &r->http_port,
        .request = node_rpc_request,
        .closed = node_rpc_closed};
    struct node_http_options ws = http;
    ws.websocket = true;
    ws.ctx = &r->ws_port;
    r->http_port.rpc = r->ws_port.rpc = r->rpc;
    if (!serve(r, err, NODE_OPT_RPC_HTTP, &http, &r->http) ||
        !serve(r, err, NODE_OPT_RPC_WS, &ws, &r->ws))
        return NODE_EXIT_UNAVAILABLE;
    r->http_port.http = r->http;
    r->ws_port.http = r->ws;
    return run_ops(r, err) ? NODE_EXIT_OK : NODE_EXIT_UNAVAILABLE;
}

/* ---- life */

static void on_signal(evutil_socket_t number, short what, void *arg)
{
    struct run *r = arg;
    (void)what;
    r->signal_seen = (int)number;
    r->stopping = true;
    node_notify_stopping();
    TD_LOG(r->o.log, TD_LOG_INFO, "node", "stopping",
           TD_LOG_STR("signal", number == SIGINT ? "SIGINT" : "SIGTERM"));
    event_base_loopbreak(r->base);
}

static void on_hangup(evutil_socket_t number, short what, void *arg)
{
    struct run *r = arg;
    (void)number;
    (void)what;
    r->o.hangup(r->o.hangup_ctx);
    TD_LOG(r->o.log, TD_LOG_INFO, "node", "log file opened again", TD_LOG_STR("signal", "SIGHUP"));
}

static void on_second(evutil_socket_t fd, short what, void *arg)
{
    struct run *r = arg;
    (void)fd;
    (void)what;
    node_notify_alive();
    run_look_at_l1(r);
    run_look_at_era(r);
    td_heap_trim_if_grown(&r->least_resident_bytes);
}

static void on_housekeeping(evutil_socket_t fd, short what, void *arg)
{
    struct run *r = arg;
    (void)fd;
    (void)what;
    node_mempool_expire(node_shell_mempool(r->shell), td_clock_mono_ns(&r->clock));
    run_stall(r);
}

static bool start_events(struct run *r)
{
    static const int NUMBERS[2] = {SIGINT, SIGTERM};
    const struct timeval ten = {.tv_sec = 10}, one = {.tv_sec = 1};
    for (size_t i = 0; i < 2; i++) {
        r->signals[i] = evsignal_new(r->base, NUMBERS[i], on_signal, r);
        if (r->signals[i] == NULL || event_add(r->signals[i], NULL) != 0)
            return false;
    }
    if (r->o.hangup != NULL) {
        r->signals[2] = evsignal_new(r->base, SIGHUP, on_hangup, r);
        if (r->signals[2] == NULL || event_add(r->signals[2], NULL) != 0)
            return false;
    }
    r->housekeeping = event_new(r->base, -1, EV_PERSIST, on_housekeeping, r);
    r->second = event_new(r->base, -1, EV_PERSIST, on_second, r);
    return r->housekeeping != NULL && event_add(r->housekeeping, &ten) == 0 && r->second != NULL &&
           event_add(r->second, &one) == 0;
}

/* All but the loop and its signals. */
static void close_node(struct run *r)
{
    /* Workers first: they read bodies of requests, which the servers own. */
    if (r->rpc != NULL)
        node_rpc_free(r->rpc);
    struct node_http *const servers[] = {r->ops, r->http, r->ws};
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++)
        if (servers[i] != NULL)
            node_http_free(servers[i]);
    node_payer_free(r->payer);
    r->payer = NULL;
    if (r->shell != NULL)
        run_mempool_save(r);
    node_shell_free(r->shell);
    r->ops = r->http = r->ws = NULL;
    r->rpc = NULL;
    r->shell = NULL;
}

static void stop(struct run *r)
{
    close_node(r);
    run_earnings_stop(r);
    run_pools_stop(r);
    for (size_t i = 0; i < sizeof r->signals / sizeof r->signals[0]; i++)
        if (r->signals[i] != NULL)
            event_free(r->signals[i]);
    if (r->housekeeping != NULL)
        event_free(r->housekeeping);
    if (r->second != NULL)
        event_free(r->second);
    node_fault_free(r->fault);
    event_base_free(r->base);
}

/* Before anything is opened: the disk's faults are under every file from then on. */
static int start_faults(struct run *r, FILE *err)
{
    if (r->o.fault_home == NULL)
        return NODE_EXIT_OK;
    r->clock = node_fault_clock();
    r->fault = node_fault_new(r->base, r->o.fault_home);
    if (r->fault != NULL)
        return NODE_EXIT_OK;
    fprintf(err, "tandem start: %s/fault: %s\n", r->o.fault_home, strerror(errno));
    return NODE_EXIT_CANT_CREATE;
}

/* Open everything and run until something ends the loop. */
static int live(struct run *r, FILE *err)
{
    int code = start_shell(r, err);
    if (code == NODE_EXIT_OK) {
        run_mempool_load(r);
        code = start_payer(r, err) ? start_rpc(r, err) : NODE_EXIT_INTERNAL;
    }
    if (code != NODE_EXIT_OK)
        return code;
    TD_LOG(r->o.log, TD_LOG_INFO, "node", "ready",
           TD_LOG_STR("http", node_config_text(r->o.config, NODE_OPT_RPC_HTTP)),
           TD_LOG_STR("p2p", node_config_text(r->o.config, NODE_OPT_P2P_LISTEN)),
           TD_LOG_STR("ops", node_config_text(r->o.config, NODE_OPT_OPS_LISTEN)),
           TD_LOG_U64("chain", r->o.genesis->params.chain_id),
           TD_LOG_HASH("genesis", &r->o.genesis->genesis_hash),
           TD_LOG_U64("head", node_shell_head(r->shell)));
    node_notify_ready();
    event_base_dispatch(r->base);
    code = node_shell_exit_code(r->shell);
    return code == NODE_EXIT_OK && r->era_over && !r->stopping ? NODE_RUN_ERA_OVER : code;
}

static void claim_descriptors(struct run *r)
{
    r->descriptors = node_descriptors_plan(r->o.config, r->o.database_path);
    node_descriptors_claim(&r->descriptors);
    if (r->descriptors.allowed >= r->descriptors.needed)
        return;
    const struct td_log_field fields[] = {TD_LOG_U64("allowed", r->descriptors.allowed),
                                          TD_LOG_U64("needed", r->descriptors.needed),
                                          TD_LOG_U64("rpc_conns", r->descriptors.rpc_conns)};
    td_log_put(r->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                .mod = "node",
                                                .msg = "too few file descriptors: taking fewer "
                                                       "connections",
                                                .code = NODE_T_DESCRIPTORS,
                                                .hint = "raise `ulimit -Hn` or LimitNOFILE=",
                                                .fields = fields,
                                                .field_count = 3});
}

int node_run(const struct node_run_options *options, FILE *err)
{
    struct run *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NODE_EXIT_INTERNAL;
    signal(SIGPIPE, SIG_IGN);
    r->o = *options;
    r->clock = td_clock_system();
    r->started_ms = td_clock_wall_ms(&r->clock);
    r->started_ns = td_clock_mono_ns(&r->clock);
    claim_descriptors(r);
    r->base = run_loop_new(node_config_number(options->config, NODE_OPT_SEQUENCER_BLOCK_GAP) > 0);
    if (r->base == NULL) {
        fprintf(err, "tandem start: the system refuses descriptors\n");
        free(r);
        return NODE_EXIT_INTERNAL;
    }
    /* Signals first: one that comes while the node opens its files ends it in order as well. */
    int code =
        start_events(r) && run_pools_start(r, err) ? start_faults(r, err) : NODE_EXIT_INTERNAL;
    if (code == NODE_EXIT_OK)
        code = live(r, err);
    while (code == NODE_SHELL_AGAIN) {
        node_notify_reopening();
        close_node(r);
        code = r->stopping ? NODE_EXIT_OK : live(r, err);
    }
    stop(r);
    if (code == NODE_EXIT_OK)
        TD_LOG(options->log, TD_LOG_INFO, "node", "stopped", TD_LOG_STR("why", "signal"));
    free(r);
    return code;
}
