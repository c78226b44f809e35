/* One validator of `tandem bench ordering`, and what arrives at it. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/secret.h"
#include "node/devtools/ordering.h"
#include "node/exit_codes.h"
#include "node/home/home.h"
#include "node/shell/shell.h"

/* Arrivals that wait for this node's turn: 5 s at 50,000 a second. */
#define QUEUE (1u << 18)
/* Proposals of this node that are not final yet. */
#define PROPOSED 64u
#define TICK_US 1000

struct proposed {
    struct td_hash root;
    uint32_t first, count; /* in the queue */
};

struct load {
    const struct bench_plan *plan;
    struct bench_shared *shared;
    struct bench_node_shared *mine;
    struct event_base *base;
    struct node_shell *shell;
    struct event *tick;
    struct td_clock clock;
    uint8_t *bytes;      /* [QUEUE][payload_bytes] */
    uint64_t *arrived;   /* [QUEUE] ns */
    uint64_t head, tail; /* next to propose, next free; not reduced */
    uint64_t done;       /* all before it are final */
    struct proposed out[PROPOSED];
    uint32_t out_first, out_count;
    uint64_t began_ns, made;
};

static uint8_t *entry(const struct load *l, uint64_t i)
{
    return l->bytes + (i % QUEUE) * l->plan->payload_bytes;
}

/* Each entry is another: its number is in it. */
static void arrive(struct load *l, uint64_t now)
{
    atomic_fetch_add(&l->mine->arrived, 1);
    if (l->tail - l->done == QUEUE) {
        atomic_fetch_add(&l->mine->refused, 1);
        return;
    }
    memcpy(entry(l, l->tail) + 1, &l->tail, sizeof l->tail);
    l->arrived[l->tail % QUEUE] = now;
    l->tail++;
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct load *l = arg;
    uint64_t now = td_clock_mono_ns(&l->clock);
    (void)fd;
    (void)what;
    if (atomic_load(&l->shared->stop)) {
        event_base_loopbreak(l->base);
        return;
    }
    if (l->began_ns == 0)
        l->began_ns = now;
    uint64_t due = (uint64_t)((double)(now - l->began_ns) * 1e-9 * (double)l->plan->rate /
                              (double)l->plan->nodes);
    for (; l->made < due; l->made++)
        arrive(l, now);
    node_shell_wake(l->shell);
}

static uint32_t take(void *ctx, uint32_t count, size_t bytes, struct td_bytes *entries)
{
    struct load *l = ctx;
    uint32_t n = 0, len = l->plan->payload_bytes;
    if (l->out_count == PROPOSED)
        return 0;
    for (; n < count && l->head + n < l->tail && bytes >= len + 4u; n++, bytes -= len + 4u)
        entries[n] = td_bytes_of(entry(l, l->head + n), len);
    return n;
}

static void taken(void *ctx, const struct td_hash *root, uint32_t count)
{
    struct load *l = ctx;
    l->out[(l->out_first + l->out_count++) % PROPOSED] =
        (struct proposed){.root = *root, .first = (uint32_t)(l->head % QUEUE), .count = count};
    l->head += count;
}

/* Blocks become final in the order they were proposed in: one before it that did not is lost, which
 * the closing table shows as the difference between arrived and final. */
static void final(void *ctx, const struct td_hash *root)
{
    struct load *l = ctx;
    uint64_t now = td_clock_mono_ns(&l->clock);
    atomic_fetch_add(&l->mine->blocks, 1);
    uint32_t at = 0;
    while (at < l->out_count && !td_hash_eq(&l->out[(l->out_first + at) % PROPOSED].root, root))
        at++;
    if (at == l->out_count)
        return; /* another node's */
    for (uint32_t i = 0; i < at; i++)
        l->done += l->out[(l->out_first + i) % PROPOSED].count;
    const struct proposed *p = &l->out[(l->out_first + at) % PROPOSED];
    bool measure = atomic_load(&l->shared->measure);
    for (uint32_t i = 0; i < p->count && measure; i++) {
        uint32_t k = atomic_load(&l->mine->samples);
        uint64_t us = (now - l->arrived[(p->first + i) % QUEUE]) / 1000u;
        if (k < BENCH_SAMPLES_MAX) {
            l->mine->latency_us[k] = us < UINT32_MAX ? (uint32_t)us : UINT32_MAX;
            atomic_store(&l->mine->samples, k + 1u);
        }
    }
    l->done += p->count;
    atomic_fetch_add(&l->mine->final, p->count);
    l->out_first = (l->out_first + at + 1u) % PROPOSED;
    l->out_count -= at + 1u;
}

static void on_block(void *ctx, uint64_t height)
{
    struct load *l = ctx;
    struct node_shell_status status;
    if (height == 1)
        atomic_fetch_add(&l->shared->ready, 1);
    node_shell_status(l->shell, &status);
    atomic_store(&l->mine->syncs, status.fsync_seconds.count);
    atomic_store(&l->mine->sync_ns, status.fsync_seconds.sum_ns);
}

static bool options_of(struct load *l, uint32_t self, const struct td_addr *addr,
                       const struct td_secp *secp, struct node_shell_options *o,
                       struct p2p_static_peer *peers)
{
    const struct bench_plan *p = l->plan;
    const struct p2p_chain chain = {p->genesis->params.chain_id, p->genesis->genesis_hash};
    uint8_t public[32];
    struct td_hash digest;
    o->net = (struct p2p_net_options){
        .max_peers = P2P_PEERS_MAX, .handshake_ns = 5000000000, .peers = peers};
    strcpy(o->net.listen_host, "127.0.0.1");
    o->net.listen_port = p->port[self];
    memcpy(o->net.static_secret, p->transport[self], 32);
    p2p_noise_public(public, p->transport[self]);
    if (p2p_record_init(&o->net.self, td_clock_wall_ms(&l->clock), public, addr, "127.0.0.1",
                        p->port[self]) != TD_OK)
        return false;
    p2p_record_digest(&digest, &o->net.self, &chain);
    for (uint32_t i = 0; i < p->nodes; i++) {
        if (i == self)
            continue;
        struct p2p_static_peer *peer = &peers[o->net.peer_count++];
        p2p_noise_public(peer->transport, p->transport[i]);
        strcpy(peer->host, "127.0.0.1");
        peer->port = p->port[i];
    }
    return td_secp_sign(secp, &p->key[self], &digest, &o->net.self.sig) == TD_OK;
}

static void to_stderr(void *ctx, const char *line, size_t len)
{
    fwrite(line, 1, len, ctx);
}

int bench_node_run(const struct bench_plan *plan, uint32_t self, struct bench_shared *shared)
{
    struct load *l = calloc(1, sizeof *l);
    struct p2p_static_peer peers[BENCH_NODES_MAX] = {0};
    struct node_shell_error error;
    struct store_error why;
    struct td_log log;
    enum td_log_level level;
    char guard[sizeof plan->dir + 16u], database[sizeof plan->dir + 16u];
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(l != NULL && secp != NULL);
    memset(peers, 0, sizeof peers);
    snprintf(guard, sizeof guard, "%s/%u.guard", plan->dir, self);
    snprintf(database, sizeof database, "%s/%u.db", plan->dir, self);
    l->plan = plan;
    l->shared = shared;
    l->mine = &shared->node[self];
    l->clock = td_clock_system();
    l->bytes = malloc((size_t)QUEUE * plan->payload_bytes);
    l->arrived = malloc(QUEUE * sizeof *l->arrived);
    l->base = event_base_new();
    TD_ASSERT(l->bytes != NULL && l->arrived != NULL && l->base != NULL);
    td_secret_random(l->bytes, (size_t)QUEUE * plan->payload_bytes);
    for (uint32_t i = 0; i < QUEUE; i++)
        *entry(l, i) = 0xff;                                /* no transaction type, no list */
    TD_ASSERT(td_log_level_parse(&level, "warn") == TD_OK); /* as an operator would say it */
    td_log_init(&log, level, TD_LOG_TEXT, NULL, l->clock, (struct td_log_sink){to_stderr, stderr});
    const struct node_shell_source source = {l, take, taken, final};
    struct node_shell_options o = {.base = l->base,
                                   .genesis = plan->genesis,
                                   .secp = secp,
                                   .key = &plan->key[self],
                                   .guard_path = guard,
                                   .database_path = database,
                                   .create = true,
                                   .mempool = {.max_txs = 16, .per_account = 1, .max_bytes = 4096},
                                   .leaves = 1u << 16,
                                   .idle_wait_ns = 200000000,
                                   .source = &source,
                                   .name = "bench",
                                   .log = &log,
                                   .clock = l->clock,
                                   .ctx = l,
                                   .on_block = on_block};
    int code = NODE_EXIT_IO;
    struct td_secp_pub pub;
    struct td_addr addr;
    td_secp_key_pub(secp, &pub, &plan->key[self]);
    td_secp_pub_addr(secp, &addr, &pub);
    if (node_home_guard_new(guard, &addr, &plan->genesis->genesis_hash, &why) != TD_OK)
        fprintf(stderr, "tandem bench: %s\n", why.text);
    else if (options_of(l, self, &addr, secp, &o, peers) && (l->shell = node_shell_new(&o, &error)))
        code = NODE_EXIT_OK;
    else
        fprintf(stderr, "tandem bench: node %u: %s\n", self, error.text);
    if (code == NODE_EXIT_OK) {
        const struct timeval period = {.tv_usec = TICK_US};
        l->tick = event_new(l->base, -1, EV_PERSIST, on_tick, l);
        TD_ASSERT(l->tick != NULL && event_add(l->tick, &period) == 0);
        event_base_dispatch(l->base);
        code = node_shell_exit_code(l->shell);
        event_free(l->tick);
        node_shell_free(l->shell);
    }
    event_base_free(l->base);
    td_secp_free(secp);
    free(l->bytes);
    free(l->arrived);
    free(l);
    return code;
}
