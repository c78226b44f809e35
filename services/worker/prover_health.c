#define _GNU_SOURCE /* MAP_ANONYMOUS */
#include "services/worker/prover_health.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "common/http/service.h"
#include "home/ports.h"

#define RECORDS (NODE_OPTION_ITEMS_MAX + 1u) /* by device_entry */
#define CONNECTIONS_MAX 64u
#define BODY_BYTES_MAX 1024u
#define PAGE_BYTES 2048u
#define WHY_BYTES 160u
#define STUCK_NS UINT64_C(600000000000) /* as the watchdog of the systemd unit */

static struct prover_health unshared[RECORDS], *records = unshared;
static int verdict_fd; /* in the server: closed when it listens, or else given the reason */

struct prover_health *prover_health_of(const struct node_worker *c)
{
    TD_ASSERT(c->device_entry < RECORDS);
    return &records[c->device_entry];
}

/* Of all processes. */
struct totals {
    uint32_t phases[PROVER_STOPPING + 1], proving, gpus_unusable;
    bool stuck, store_away;
    uint64_t jobs[PROVER_OUTCOMES];
};

static struct totals add_up(void)
{
    struct totals t = {};
    for (const struct prover_health *h = records; h < records + RECORDS; h++) {
        const enum prover_phase phase = h->phase;
        const uint64_t alive_ns = h->alive_ns;
        t.phases[phase]++;
        t.stuck |= phase != PROVER_UNUSED && prover_now_ns() > alive_ns + STUCK_NS;
        t.store_away |= h->store_away;
        t.gpus_unusable += h->gpu_unusable;
        t.proving += h->proving;
        for (size_t i = 0; i < PROVER_OUTCOMES; i++)
            t.jobs[i] += h->jobs[i];
    }
    return t;
}

/* NULL: it is ready. */
static const char *problem_of(const struct totals *t)
{
    const bool starts = t->phases[PROVER_STARTING] > 0 || t->phases[PROVER_UNUSED] == RECORDS;
    return t->stuck                         ? "no progress for ten minutes"
           : t->phases[PROVER_STOPPING] > 0 ? "shutting down"
           : t->store_away                  ? "the job store does not answer"
           : starts                         ? "starting"
           : t->gpus_unusable > 0           ? "a GPU is unusable, so the CPU proves"
                                            : NULL;
}

#define FAMILY(name, type, help)                                                                   \
    "# HELP tandem_worker_" name " " help "\n# TYPE tandem_worker_" name " " type "\n"
#define GAUGE(name, help) FAMILY(name, "gauge", help) "tandem_worker_" name " %u\n"
#define JOBS(result) "tandem_worker_jobs_total{result=\"" result "\"} %" PRIu64 "\n"

static void write_metrics(char page[PAGE_BYTES], const struct totals *t)
{
    /* clang-format off */
    const int len = snprintf(page, PAGE_BYTES,
        GAUGE("ready", "1: /readyz answers 200.")
        GAUGE("store_away", "1 while the job store does not answer.")
        GAUGE("gpus_unusable", "GPUs whose work the CPU has taken over.")
        GAUGE("jobs_proving", "Jobs that this worker holds.")
        FAMILY("jobs_total", "counter", "Jobs that this worker has ended.")
        JOBS("done") JOBS("returned") JOBS("lost"),
        (unsigned)(problem_of(t) == NULL), (unsigned)t->store_away, t->gpus_unusable, t->proving,
        t->jobs[PROVER_DONE], t->jobs[PROVER_RETURNED], t->jobs[PROVER_LOST]);
    /* clang-format on */
    TD_ASSERT(len > 0 && (size_t)len < PAGE_BYTES);
}

static void on_request(void *, struct node_http_request *q, enum node_http_kind, const char *path,
                       struct td_bytes)
{
    const struct totals t = add_up();
    const char *problem = problem_of(&t);
    char page[PAGE_BYTES] = "no such page; there are: /livez /readyz /healthz /metrics\n";
    int status = 404;
    if (strcmp(path, "/metrics") == 0) {
        write_metrics(page, &t);
        status = 200;
    } else if (strcmp(path, "/livez") == 0) {
        snprintf(page, sizeof page, "%s\n", t.stuck ? problem : "alive");
        status = t.stuck ? 503 : 200;
    } else if (strcmp(path, "/readyz") == 0 || strcmp(path, "/healthz") == 0) {
        snprintf(page, sizeof page, "%s\n", problem != NULL ? problem : "ready");
        status = problem != NULL ? 503 : 200;
    }
    node_http_reply(q, status, "text/plain; version=0.0.4; charset=utf-8", td_bytes_of_text(page));
}

static void on_listening(void)
{
    close(verdict_fd);
}

static uint32_t rest(void *)
{
    return INT32_MAX;
}

static _Noreturn void serve(const struct node_http_service *service, pid_t worker)
{
    char why[WHY_BYTES];
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == worker &&
        node_http_serve(service, why) != TD_OK)
        dprintf(verdict_fd, "%s", why);
    _exit(NODE_EXIT_OK);
}

int prover_health_serve(struct node_worker *c, const char *address)
{
    char host[256], why[WHY_BYTES] = "";
    struct node_http_service service = {.http = {.host = host,
                                                 .max_conns = CONNECTIONS_MAX,
                                                 .max_body_bytes = BODY_BYTES_MAX,
                                                 .log = c->config.log,
                                                 .request = on_request},
                                        .name = "prover",
                                        .listening = on_listening,
                                        .tick = rest};
    if (!node_socket_split(host, sizeof host, &service.http.port, address))
        return prover_fail(c, NODE_EXIT_USAGE, "--listen is HOST:PORT, not \"%.100s\"", address);
    void *shared =
        mmap(NULL, sizeof unshared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const pid_t worker = getpid();
    pid_t server;
    int ends[2];
    fflush(NULL);
    if (shared == MAP_FAILED || pipe(ends) != 0 || (server = fork()) < 0)
        return prover_fail(c, NODE_EXIT_INTERNAL, "--listen: %s", strerror(errno));
    records = shared;
    verdict_fd = ends[1];
    if (server == 0)
        serve(&service, worker);
    close(ends[1]);
    const bool listens = read(ends[0], why, sizeof why - 1u) == 0;
    close(ends[0]);
    return listens ? NODE_EXIT_OK
                   : prover_fail(c, NODE_EXIT_UNAVAILABLE, "--listen %.100s: %s", address, why);
}
