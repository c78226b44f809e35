#define _DEFAULT_SOURCE 1 /* MAP_ANONYMOUS, usleep */
#define _XOPEN_SOURCE 700 /* mkdtemp */
#include "cli/devtools/ordering.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "base/host/folder.h"
#include "base/host/limits.h"
#include "base/host/secret.h"
#include "cli/devtools/ordering_client.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/options.h"
#include "home/ports.h"

#define WARM_UP_S 2u
#define START_S 20u

struct bench {
    struct node_cli cli;
    FILE *out, *err;
    struct bench_plan plan;
    struct bench_shared *shared;
    struct bench_client *client;
    pid_t pid[BENCH_NODES_MAX];
};

/* ---- making */

static int wanted(struct bench *b, const char *nodes, const char *rate, const char *bytes,
                  const char *seconds)
{
    uint64_t n = 4, r = 50000, len = 128, s = 10;
    if ((nodes != NULL && !node_cli_number(&n, nodes, 1, BENCH_NODES_MAX)) ||
        (rate != NULL && !node_cli_number(&r, rate, 1, 10000000)) ||
        (bytes != NULL && !node_cli_size(&len, bytes, 1, 16, 65536)) ||
        (seconds != NULL && !node_cli_duration(&s, seconds, NODE_CLI_SECOND_NS, 1, 100)))
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_USAGE,
                             "-n 1 to %u, --rate 1 to 10000000, --bytes 16 to 65536, --seconds 1 "
                             "to 100",
                             BENCH_NODES_MAX);
    b->plan.nodes = (uint32_t)n;
    b->plan.rate = r;
    b->plan.payload_bytes = (uint32_t)len;
    b->plan.seconds = (uint32_t)s;
    return NODE_EXIT_OK;
}

static int wanted_outstanding(struct bench *b, const char *outstanding, const char *rate)
{
    if (outstanding == NULL)
        return NODE_EXIT_OK;
    b->plan.rate = 0;
    if (rate != NULL || !node_cli_number(&b->plan.outstanding, outstanding, 1, 200000))
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_USAGE,
                             "--outstanding 1 to 200000, instead of --rate");
    return NODE_EXIT_OK;
}

/* Keys, free ports, and a genesis whose blocks follow each other at once. */
static bool make_plan(struct bench *b)
{
    struct bench_plan *p = &b->plan;
    struct node_genesis *draft = calloc(1, sizeof *draft);
    struct node_genesis_error error;
    struct td_clock clock = td_clock_system();
    struct td_secp *secp = td_secp_new();
    char *text = NULL;
    size_t len = 0;
    uint16_t port = (uint16_t)(30000u + (uint32_t)getpid() % 20000u);
    p->genesis = calloc(1, sizeof *p->genesis);
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(draft != NULL && secp != NULL && p->genesis != NULL && f != NULL);
    node_genesis_defaults(draft);
    draft->development = true;
    draft->timestamp_ms = td_clock_wall_ms(&clock);
    draft->block_interval_ms = 0;
    draft->validator_count = p->nodes;
    for (uint32_t i = 0; i < p->nodes; i++) {
        struct node_genesis_validator *v = &draft->validators[i];
        struct td_secp_pub pub;
        td_secp_key_new(secp, &p->key[i]);
        td_secret_random(p->transport[i], 32);
        td_secp_key_pub(secp, &pub, &p->key[i]);
        td_secp_pub_encode(secp, &v->member.key, &pub);
        td_secp_pub_addr(secp, &v->member.addr, &pub);
        v->member.stake = 1;
        while (!node_port_free("127.0.0.1", ++port))
            continue;
        p->port[i] = port;
    }
    bool ok = node_genesis_write(draft, f) == 0 && fclose(f) == 0 &&
              node_genesis_parse(p->genesis, td_bytes_of(text, len), &error) == TD_OK;
    free(text);
    free(draft);
    td_secp_free(secp);
    return ok;
}

static void *shared_memory(size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return at == MAP_FAILED ? NULL : at;
}

static int start(struct bench *b)
{
    b->shared = shared_memory(sizeof *b->shared);
    if (b->shared == NULL)
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_INTERNAL, "no memory: %s", strerror(errno));
    b->client = bench_client_new(&b->plan);
    if (b->client == NULL)
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_INTERNAL, "no sockets on loopback: %s",
                             strerror(errno));
    signal(SIGPIPE, SIG_IGN);
    fflush(NULL);
    for (uint32_t i = 0; i < b->plan.nodes; i++) {
        b->pid[i] = fork();
        if (b->pid[i] == 0) {
            bench_client_free(b->client);
            _exit(bench_node_run(&b->plan, i, b->shared));
        }
        close(b->plan.socket[i]);
        if (b->pid[i] < 0)
            return node_cli_fail(&b->cli, b->err, NODE_EXIT_INTERNAL, "fork: %s", strerror(errno));
    }
    return NODE_EXIT_OK;
}

/* ---- running */

static bool all_run(const struct bench *b)
{
    for (uint32_t i = 0; i < b->plan.nodes; i++)
        if (waitpid(b->pid[i], NULL, WNOHANG) != 0)
            return false;
    return true;
}

static bool wait_ready(struct bench *b)
{
    for (uint32_t i = 0; i < START_S * 20u && all_run(b); i++) {
        if (atomic_load(&b->shared->ready) == b->plan.nodes)
            return true;
        usleep(50000);
    }
    return false;
}

struct totals {
    uint64_t arrived, refused, final, blocks, syncs, sync_ns;
};

static struct totals add_up(const struct bench *b)
{
    struct totals t = {0};
    for (uint32_t i = 0; i < b->plan.nodes; i++) {
        struct bench_node_shared *n = &b->shared->node[i];
        t.arrived += atomic_load(&n->arrived);
        t.refused += atomic_load(&n->refused);
        t.final += atomic_load(&n->final);
        t.syncs += atomic_load(&n->syncs);
        t.sync_ns += atomic_load(&n->sync_ns);
    }
    t.blocks = atomic_load(&b->shared->node[0].blocks);
    return t;
}

static double percentile_ms(const struct bench_samples *s, uint64_t percent)
{
    uint64_t total = 0, below = 0;
    for (size_t i = 0; i < BENCH_STEPS; i++)
        total += s->count[i];
    for (size_t i = 0; i < BENCH_STEPS && total > 0; i++) {
        below += s->count[i];
        if (below * 100u >= total * percent)
            return (double)(i + 1u) * BENCH_STEP_NS / 1e6;
    }
    return 0;
}

static void print(struct bench *b, const struct totals *t, double seconds, double cpu)
{
    const struct bench_samples *node = &b->shared->at_node, *client = &b->shared->at_client;
    double p50 = percentile_ms(node, 50), p99 = percentile_ms(node, 99);
    double client_p50 = percentile_ms(client, 50), client_p99 = percentile_ms(client, 99);
    uint64_t offered = b->plan.rate > 0 ? b->plan.rate : (uint64_t)((double)t->arrived / seconds);
    double per_s = (double)t->final / seconds, sync_ms = 0;
    if (t->syncs > 0)
        sync_ms = (double)t->sync_ns / 1e6 / (double)t->syncs;
    long cores = td_limits_read().processors;
    if (b->cli.json) {
        fprintf(b->out,
                "{\"nodes\":%u,\"payloadBytes\":%u,\"offeredPerSecond\":%" PRIu64
                ",\"finalPerSecond\":%.0f,\"refused\":%" PRIu64
                ",\"latencyMs\":{\"p50\":%.2f,\"p99\":%.2f},"
                "\"clientLatencyMs\":{\"p50\":%.2f,\"p99\":%.2f},\"blocksPerSecond\":%.1f,"
                "\"syncMs\":%.2f,\"cpuCores\":%.2f}\n",
                b->plan.nodes, b->plan.payload_bytes, offered, per_s, t->refused, p50, p99,
                client_p50, client_p99, (double)t->blocks / seconds, sync_ms, cpu / seconds);
        return;
    }
    fprintf(b->out,
            "offered    %" PRIu64 " payloads of %u bytes a second, %u validators\n"
            "final      %.0f a second; refused by full queues: %" PRIu64 "\n"
            "latency    p50 %.1f ms, p99 %.1f ms, from arrival to final\n"
            "client     p50 %.1f ms, p99 %.1f ms, from sending to the answer\n"
            "blocks     %.1f a second, %.0f payloads each\n"
            "processor  %.2f of %ld cores\n"
            "disk       %.0f commits a second, %.2f ms each\n",
            offered, b->plan.payload_bytes, b->plan.nodes, per_s, t->refused, p50, p99, client_p50,
            client_p99, (double)t->blocks / seconds,
            t->blocks > 0 ? (double)t->final / (double)t->blocks : 0.0, cpu / seconds, cores,
            (double)t->syncs / seconds, sync_ms);
}

/* Processor time of the nodes so far, from /proc: they still run. */
static double cpu_of(const struct bench *b)
{
    double sum = 0;
    for (uint32_t i = 0; i < b->plan.nodes; i++) {
        char path[64];
        unsigned long user = 0, system = 0;
        snprintf(path, sizeof path, "/proc/%d/stat", (int)b->pid[i]);
        FILE *f = fopen(path, "r");
        if (f == NULL)
            continue;
        if (fscanf(f, "%*d %*s %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu", &user,
                   &system) == 2)
            sum += (double)(user + system) / (double)sysconf(_SC_CLK_TCK);
        fclose(f);
    }
    return sum;
}

static int measure(struct bench *b)
{
    struct td_clock clock = td_clock_system();
    if (!wait_ready(b))
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_CHECK_FAILED,
                             "the nodes make no blocks; their complaints are above");
    bool served = bench_client_run(b->client, WARM_UP_S, NULL);
    struct totals before = add_up(b);
    double cpu = cpu_of(b);
    uint64_t began = td_clock_mono_ns(&clock);
    atomic_store(&b->shared->measure, true);
    served = served && bench_client_run(b->client, b->plan.seconds, &b->shared->at_client);
    atomic_store(&b->shared->measure, false);
    struct totals after = add_up(b);
    double seconds = (double)(td_clock_mono_ns(&clock) - began) * 1e-9;
    cpu = cpu_of(b) - cpu;
    if (!served || !all_run(b))
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_CHECK_FAILED,
                             "a node ended; its complaint is above");
    after.arrived -= before.arrived;
    after.refused -= before.refused;
    after.final -= before.final;
    after.blocks -= before.blocks;
    after.syncs -= before.syncs;
    after.sync_ns -= before.sync_ns;
    print(b, &after, seconds, cpu);
    return NODE_EXIT_OK;
}

static void stop(struct bench *b)
{
    bench_client_free(b->client);
    for (uint32_t i = 0; i < b->plan.nodes; i++)
        if (b->pid[i] > 0)
            waitpid(b->pid[i], NULL, 0);
}

static int run(struct bench *b, const char *dir)
{
    struct bench_plan *p = &b->plan;
    int n = snprintf(p->dir, sizeof p->dir, "%s/tandem-bench-XXXXXX", dir == NULL ? "." : dir);
    if (n < 0 || (size_t)n >= sizeof p->dir || mkdtemp(p->dir) == NULL)
        return node_cli_fail(&b->cli, b->err, NODE_EXIT_CANT_CREATE, "%s: %s", p->dir,
                             strerror(errno));
    int code = NODE_EXIT_INTERNAL;
    if (make_plan(b))
        code = start(b);
    if (code == NODE_EXIT_OK)
        code = measure(b);
    stop(b);
    (void)td_folder_remove(p->dir);
    node_genesis_free(p->genesis);
    free(p->genesis);
    return code;
}

int node_bench_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *nodes = NULL, *rate = NULL, *bytes = NULL, *seconds = NULL, *dir = NULL;
    const char *outstanding = NULL;
    struct bench *b = calloc(1, sizeof *b);
    TD_ASSERT(b != NULL);
    const struct node_cli_flag flags[] = {
        {.name = "-n", .value = &nodes},      {.name = "--rate", .value = &rate},
        {.name = "--bytes", .value = &bytes}, {.name = "--seconds", .value = &seconds},
        {.name = "--dir", .value = &dir},     {.name = "--outstanding", .value = &outstanding},
    };
    const struct node_cli_spec spec = {
        .command = "bench",
        .prints_json = true,
        .usage =
            "usage: tandem bench ordering [-n 4] [--rate 50000] [--bytes 128] [--seconds 10]\n\n"
            "Puts opaque payloads in order with validators of its own, a process each, and "
            "says how\nmany a second become final, and how long after they arrived.\n\n"
            "  -n N         validators\n"
            "  --rate R     payloads a second that arrive, at all nodes together\n"
            "  --outstanding K\n"
            "               instead of a rate: keep K payloads under way, to find the highest "
            "rate\n"
            "  --bytes B    of one\n"
            "  --seconds S  measured, after two to warm up\n"
            "  --dir DIR    where the nodes' files lie while it runs; the current folder",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_min = 1,
        .words_max = 1,
    };
    b->out = out;
    b->err = err;
    int code = node_cli_parse(&b->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !b->cli.help) {
        if (strcmp(b->cli.words[0], "ordering") != 0)
            code = node_cli_fail(&b->cli, err, NODE_EXIT_USAGE, "there is one benchmark: ordering");
        if (code == NODE_EXIT_OK)
            code = wanted(b, nodes, rate, bytes, seconds);
        if (code == NODE_EXIT_OK)
            code = wanted_outstanding(b, outstanding, rate);
        if (code == NODE_EXIT_OK)
            code = run(b, dir);
    }
    free(b);
    return code;
}
