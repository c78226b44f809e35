/* One validator of `tandem bench ordering`, and what arrives at it. */
#include <errno.h>
#include <event2/buffer.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/core/assert.h"
#include "base/host/keccak_batch.h"
#include "cli/devtools/ordering_client.h"
#include "cli/devtools/ordering_pool.h"
#include "common/exit_codes.h"
#include "home/home.h"

/* Of the client's in one turn of the loop; more than the largest payload. */
#define READ_BYTES (128u << 10)
#define HASHED_TOGETHER 64u

struct load {
    const struct bench_plan *plan;
    struct bench_shared *shared;
    struct bench_node_shared *mine;
    struct event_base *base;
    struct node_shell *shell;
    struct bench_pool *pool;
    struct td_clock clock;
    int socket;
    struct event *readable, *writable;
    struct evbuffer *answers;
    size_t in_len;
    uint8_t in[READ_BYTES];
};

static void on_writable(evutil_socket_t fd, short what, void *arg)
{
    struct load *l = arg;
    (void)what;
    if (evbuffer_write(l->answers, fd) < 0 && errno != EAGAIN)
        return; /* the client is gone, which on_readable sees */
    if (evbuffer_get_length(l->answers) > 0)
        event_add(l->writable, NULL);
}

static void answer(struct load *l, const uint8_t stamp[BENCH_STAMP_BYTES])
{
    if (evbuffer_get_length(l->answers) == 0)
        event_active(l->writable, EV_WRITE, 0);
    TD_ASSERT(evbuffer_add(l->answers, stamp, BENCH_STAMP_BYTES) == 0);
}

static void on_final(void *ctx, struct td_bytes entry, uint64_t arrived_ns)
{
    struct load *l = ctx;
    if (atomic_load(&l->shared->measure))
        bench_samples_add(&l->shared->at_node, td_clock_mono_ns(&l->clock) - arrived_ns);
    atomic_fetch_add(&l->mine->final, 1);
    answer(l, entry.ptr + BENCH_STAMP_AT);
}

static void arrive(struct load *l, const uint8_t *bytes, size_t count, uint64_t now_ns)
{
    static const uint8_t REFUSED[BENCH_STAMP_BYTES];
    struct td_bytes entries[HASHED_TOGETHER] = {{0}};
    struct td_hash hashes[HASHED_TOGETHER];
    for (size_t i = 0; i < count; i++)
        entries[i] = td_bytes_of(bytes + i * l->plan->payload_bytes, l->plan->payload_bytes);
    td_keccak256_batch(hashes, entries, count);
    atomic_fetch_add(&l->mine->arrived, count);
    for (size_t i = 0; i < count; i++) {
        if (bench_pool_submit(l->pool, &hashes[i], entries[i], now_ns)) {
            node_shell_announce(l->shell, entries[i]);
        } else {
            atomic_fetch_add(&l->mine->refused, 1);
            answer(l, REFUSED);
        }
    }
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
    struct load *l = arg;
    (void)what;
    const ssize_t got = recv(fd, l->in + l->in_len, sizeof l->in - l->in_len, 0);
    if (got <= 0) {
        if (got == 0 || (errno != EAGAIN && errno != EINTR))
            event_base_loopbreak(l->base);
        return;
    }
    const uint64_t now_ns = td_clock_mono_ns(&l->clock);
    const size_t each = l->plan->payload_bytes, len = l->in_len + (size_t)got, count = len / each;
    for (size_t at = 0; at < count; at += HASHED_TOGETHER)
        arrive(l, l->in + at * each, count - at < HASHED_TOGETHER ? count - at : HASHED_TOGETHER,
               now_ns);
    l->in_len = len % each;
    memmove(l->in, l->in + count * each, l->in_len);
}

static int serve(struct load *l)
{
    l->answers = evbuffer_new();
    l->readable = event_new(l->base, l->socket, EV_READ | EV_PERSIST, on_readable, l);
    l->writable = event_new(l->base, l->socket, EV_WRITE, on_writable, l);
    TD_ASSERT(l->answers != NULL && l->readable != NULL && l->writable != NULL &&
              event_add(l->readable, NULL) == 0);
    event_base_dispatch(l->base);
    const int code = node_shell_exit_code(l->shell);
    node_shell_free(l->shell);
    event_free(l->readable);
    event_free(l->writable);
    evbuffer_free(l->answers);
    return code;
}

static void on_block(void *ctx, uint64_t height)
{
    struct load *l = ctx;
    struct node_shell_status status;
    if (height == 1)
        atomic_fetch_add(&l->shared->ready, 1);
    node_shell_status(l->shell, &status);
    atomic_store(&l->mine->blocks, height);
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
    l->socket = plan->socket[self];
    l->pool = bench_pool_new(plan->payload_bytes, on_final, l);
    l->base = event_base_new();
    TD_ASSERT(l->base != NULL);
    TD_ASSERT(td_log_level_parse(&level, "warn") == TD_OK); /* as an operator would say it */
    td_log_init(&log, level, TD_LOG_TEXT, NULL, l->clock, (struct td_log_sink){to_stderr, stderr});
    struct node_shell_options o = {.base = l->base,
                                   .genesis = plan->genesis,
                                   .secp = secp,
                                   .key = &plan->key[self],
                                   .guard_path = guard,
                                   .database_path = database,
                                   .create = true,
                                   .mempool = {.max_txs = 16, .per_account = 1, .max_bytes = 4096},
                                   .idle_wait_ns = 200000000,
                                   .source = bench_pool_source(l->pool),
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
    if (code == NODE_EXIT_OK)
        code = serve(l);
    event_base_free(l->base);
    td_secp_free(secp);
    bench_pool_free(l->pool);
    free(l);
    return code;
}
