#define _POSIX_C_SOURCE 200809L
#include "services/worker/prover_device.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/limits.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/notify.h"
#include "prover/cuda/check.h"
#include "prover/cuda/driver.h"

#define WORKERS_MAX NODE_OPTION_ITEMS_MAX /* of prover.devices */
#define RESTARTS_MAX 3u                   /* in a row; then the CPU proves until an hour is over */
#define MINUTE_NS UINT64_C(60000000000)
#define HOUR_NS (60 * MINUTE_NS)
#define PROBE_BYTES (2 * GPU_CHECK_BYTES) /* the doctor takes nothing from a worker that runs */
#define IN_FLIGHT_MAX 16u                 /* unless the option says more */
#define IN_FLIGHT_LEAST 6u  /* that keep a card busy on a fast host, by `make gpu-forecast` */
#define IN_FLIGHT_AMPLE 14u /* that do so on a slow one */
#define PROOF_BYTES                                                                                \
    (UINT64_C(666) << 20) /* 0.65 GiB: a thread's mapping, its input and its proof */
#define PCI_DEVICES "/sys/bus/pci/devices"
#define WORK_AGAIN_PLAIN 125 /* a child's exit code: PROVER_WORK_AGAIN, with the plain kernels */

static bool mode_is(const struct node_config *config, const char *mode)
{
    return strcmp(node_config_text(config, NODE_OPT_PROVER_MODE), mode) == 0;
}

static uint32_t listed_count(const struct node_config *config)
{
    bool wanted = mode_is(config, "auto") || mode_is(config, "cuda");
    return wanted ? node_config_count(config, NODE_OPT_PROVER_DEVICES) : 0;
}

static uint32_t listed(const struct node_config *config, uint32_t index)
{
    return (uint32_t)node_config_item(config, NODE_OPT_PROVER_DEVICES, index)->number;
}

static const char *why_none(const struct node_config *config)
{
    return mode_is(config, "cpu")   ? "prover.mode is cpu"
           : mode_is(config, "off") ? "prover.mode is off"
                                    : "prover.devices is empty";
}

/* Returns whether a device that did not open with this error is worth a warning. */
static bool card_is_there(enum td_error err)
{
    return (err != TD_E_NOTFOUND && gpu_driver_is_there()) || gpu_card_is_listed(PCI_DEVICES);
}

/* ---- one process */

static enum td_error open_device(struct gpu *g, bool plain, uint32_t ordinal, uint64_t limit)
{
    if (!plain)
        return gpu_open_checked(g, gpu_driver_open, GPU_DRIVER_OPEN_PLAIN, ordinal, limit);
    enum td_error err = gpu_open_checked(g, GPU_DRIVER_OPEN_PLAIN, NULL, ordinal, limit);
    snprintf(g->why_plain, sizeof g->why_plain, "the fast ones failed in an earlier process");
    return err;
}

/* What goes before g->why_plain. */
static const char *plain_note(const struct gpu *g)
{
    return g->why_plain[0] != '\0' ? ", with the slower plain kernels: " : "";
}

/* Workers that share a card take no more than they need, or the last one would get nothing. */
static bool is_listed_twice(const struct node_config *config, uint32_t ordinal)
{
    uint32_t times = 0;
    for (uint32_t i = 0; i < listed_count(config); i++)
        times += listed(config, i) == ordinal;
    return times > 1;
}

static enum td_error open_for_proofs(struct node_worker *c, uint32_t ordinal)
{
    const struct node_config *config = c->config.options;
    const uint64_t chosen = (uint64_t)node_config_number(config, NODE_OPT_PROVER_DEVICE_MEMORY);
    const uint64_t limit =
        chosen != 0 ? (chosen > GPU_CHECK_BYTES ? chosen : GPU_CHECK_BYTES) / 13 * 16 + 16
                    : (uint64_t)node_config_number(config, NODE_OPT_PROVER_MEM_LIMIT);
    const enum td_error err = open_device(&c->gpu, c->plain_kernels, ordinal, limit);
    return err != TD_OK || chosen != 0 || is_listed_twice(config, ordinal) ? err
                                                                           : gpu_grow(&c->gpu);
}

/* It may be busy, or in a reset: it counts as unusable, and a later process tries again. */
static void still_lost(struct node_worker *c)
{
    prover_tell(c, c->device_news, "device chosen",
                "proving on the CPU until GPU %" PRIu32 " is back: %s", c->gpu.ordinal,
                c->gpu.text);
    c->gpu.port = (struct gpu_port){0};
    c->gpu.lost = c->has_gpu = true;
    c->replaceable_ns += MINUTE_NS;
}

static int choose(struct node_worker *c)
{
    const struct node_config *config = c->config.options;
    uint64_t ordinal = c->config.device;
    uint32_t count = c->config.has_device || c->device_entry > 0 ? 1 : listed_count(config);
    bool demanded = c->config.has_device || mode_is(config, "cuda");
    enum td_error err = TD_E_NOTFOUND;

    c->chosen = true;
    for (uint32_t i = 0; i < count && !c->has_gpu; i++) {
        if (!c->config.has_device)
            ordinal = listed(config, c->device_entry > 0 ? c->device_entry - 1 : i);
        err = open_for_proofs(c, (uint32_t)ordinal);
        c->has_gpu = err == TD_OK;
    }
    const char *why = count > 0 ? c->gpu.text : why_none(config);
    if (!c->has_gpu && count > 0 && (c->successor || card_is_there(err)))
        (void)snprintf(c->why_unused, sizeof c->why_unused, "GPU %" PRIu32 ": %.110s",
                       c->gpu.ordinal, why);
    if (c->has_gpu)
        prover_tell(c, c->device_news, "device chosen",
                    "proving on GPU %" PRIu64 ": %s, %" PRIu64 " MiB%s%s", ordinal,
                    c->gpu.port.name, c->gpu.port.arena_bytes >> 20, plain_note(&c->gpu),
                    c->gpu.why_plain);
    else if (c->successor || (c->device_entry > 0 && err == TD_E_IO && !demanded))
        still_lost(c);
    else if (!demanded)
        prover_tell(c, c->device_news, "device chosen", "proving on the CPU: %s", why);
    else
        return prover_fail(
            c, NODE_EXIT_PROVER,
            "GPU %" PRIu64
            " cannot be used: %s\nWith prover.mode auto and no --device, the CPU takes over.",
            ordinal, why);
    return NODE_EXIT_OK;
}

static void on_gpu_trouble(void *worker, const char *text)
{
    const struct node_worker *c = worker;
    if (c->serving)
        prover_warn(c, NODE_T_GPU_TROUBLE, "the GPU had trouble with a proof", 0, text);
    else
        fprintf(c->config.err, "%s\n", text);
}

int prover_device_attach(struct node_worker *c, struct node_prover *prover)
{
    int code = c->proves && !c->chosen ? choose(c) : NODE_EXIT_OK;
    prover->gpu = c->has_gpu ? &c->gpu : NULL;
    prover->gpu_log = on_gpu_trouble;
    prover->gpu_log_ctx = c;
    return code;
}

uint32_t prover_in_flight_for(struct td_limits host, uint64_t mem_limit_bytes, uint32_t devices)
{
    const uint64_t memory = host.memory_bytes / devices;
    const uint64_t fit = memory > mem_limit_bytes ? (memory - mem_limit_bytes) / PROOF_BYTES : 0;
    uint64_t count = host.processors / devices;
    count = count < IN_FLIGHT_MAX ? count : IN_FLIGHT_MAX;
    count = count < fit ? count : fit;
    return count > 0 ? (uint32_t)count : 1;
}

static uint32_t in_flight_here(const struct node_config *config, uint32_t devices)
{
    return prover_in_flight_for(
        td_limits_read(), (uint64_t)node_config_number(config, NODE_OPT_PROVER_MEM_LIMIT), devices);
}

uint32_t prover_in_flight(const struct node_worker *c)
{
    const struct node_config *config = c->config.options;
    const uint32_t chosen = (uint32_t)node_config_number(config, NODE_OPT_PROVER_IN_FLIGHT);
    const uint32_t listed_devices = listed_count(config); /* whose workers share the host */
    return !c->has_gpu   ? 1
           : chosen != 0 ? chosen
                         : in_flight_here(config, listed_devices > 0 ? listed_devices : 1);
}

bool prover_in_flight_is_low(const struct node_config *config, char *text, size_t cap)
{
    const uint32_t chosen = (uint32_t)node_config_number(config, NODE_OPT_PROVER_IN_FLIGHT);
    const uint32_t allowed = in_flight_here(config, listed_count(config));
    const uint32_t count = chosen != 0 ? chosen : allowed;
    const bool is_low = count < allowed && count < IN_FLIGHT_AMPLE;
    if (is_low)
        (void)snprintf(
            text, cap,
            "prover.in_flight is %" PRIu32
            ", which leaves a GPU waiting for the host; set it to 0, which gives %" PRIu32 " here",
            count, allowed);
    else if (allowed < IN_FLIGHT_LEAST)
        (void)snprintf(text, cap,
                       "cores and memory allow a GPU %" PRIu32
                       " proofs at once, so it will wait for the host; it needs %u or more, each "
                       "with a core and 0.65 GiB beyond prover.mem_limit",
                       allowed, IN_FLIGHT_LEAST);
    else
        (void)snprintf(text, cap, "%" PRIu32 " proofs at once for each GPU", count);
    return is_low || allowed < IN_FLIGHT_LEAST;
}

struct prover_devices prover_devices_check(const struct node_config *config, char *text, size_t cap)
{
    uint32_t count = listed_count(config), usable = 0, unused = 0, full = 0;
    size_t len = (size_t)snprintf(text, cap, "%s", count == 0 ? why_none(config) : "");
    for (uint32_t i = 0; i < count; i++) {
        struct gpu g;
        const enum td_error err = open_device(&g, false, listed(config, i), PROBE_BYTES);
        const bool good = err == TD_OK;
        usable += good;
        unused += !good && card_is_there(err);
        full += g.port.is_full;
        if (len < cap)
            len += (size_t)snprintf(text + len, cap - len, "%sGPU %" PRIu32 ": %s%s%s",
                                    i == 0 ? "" : "; ", g.ordinal, good ? g.port.name : g.text,
                                    good ? plain_note(&g) : "", good ? g.why_plain : "");
        gpu_close(&g);
    }
    bool good = !mode_is(config, "cuda") || (count > 0 && usable == count);
    if (len < cap && (!good || usable == 0))
        snprintf(text + len, cap - len, "; %s",
                 !good        ? "correct prover.devices, or set prover.mode to auto"
                 : full > 0   ? "unless a worker has it already, proofs are made on the CPU"
                 : unused > 0 ? "a card is present, but proofs are made on the CPU; prover.mode = "
                                "\"cpu\" accepts that"
                              : "proofs are made on the CPU");
    return (struct prover_devices){good, usable, unused};
}

/* ---- a process for each device */

struct child {
    pid_t pid; /* 0: none */
    uint32_t restarts;
    uint64_t born_ns;
    bool plain_kernels;
};

struct family {
    struct node_worker *c;
    struct child children[WORKERS_MAX];
    uint32_t count;
    sigset_t signals, before;
};

/* The life of a child; it ends with its parent, however that ends. */
static _Noreturn void work_as(struct family *f, uint32_t index, pid_t parent)
{
    struct node_worker *c = f->c;
    char name[STORE_JOB_TEXT_BYTES];
    sigprocmask(SIG_SETMASK, &f->before, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
        _exit(NODE_EXIT_INTERNAL);
    node_notify_inherit();
    c->device_entry = index + 1;
    c->successor = f->children[index].born_ns != 0;
    c->plain_kernels = f->children[index].plain_kernels;
    c->replaceable_ns =
        prover_now_ns() + (f->children[index].restarts < RESTARTS_MAX ? 0 : HOUR_NS);
    if (c->config.name != NULL && f->count > 1) {
        snprintf(name, sizeof name, "%.60s/%" PRIu32, c->config.name, index);
        c->config.name = name;
    }
    int code = prover_work(c);
    if (code == PROVER_WORK_AGAIN && c->gpu.why_plain[0] != '\0')
        code = WORK_AGAIN_PLAIN;
    fflush(NULL);
    _exit(code); /* the driver's handlers at exit would wait for a device that hangs */
}

static int spawn(struct family *f, uint32_t index)
{
    pid_t parent = getpid();
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0)
        work_as(f, index, parent);
    if (pid < 0)
        return prover_fail(f->c, NODE_EXIT_PROVER, "no process for a worker: %s", strerror(errno));
    f->children[index].pid = pid;
    f->children[index].born_ns = prover_now_ns();
    return NODE_EXIT_OK;
}

static bool wants_successor(int status)
{
    return WIFEXITED(status) &&
           (WEXITSTATUS(status) == PROVER_WORK_AGAIN || WEXITSTATUS(status) == WORK_AGAIN_PLAIN);
}

static int code_of(int status)
{
    if (WIFEXITED(status))
        return wants_successor(status) ? NODE_EXIT_OK : WEXITSTATUS(status);
    return WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT ? NODE_EXIT_OK
                                                                     : NODE_EXIT_PROVER;
}

/* Until a signal, or the end of a child that does not ask to be replaced. */
static int supervise(struct family *f)
{
    int number, status, code = NODE_EXIT_OK;
    while (code == NODE_EXIT_OK && sigwait(&f->signals, &number) == 0 && number == SIGCHLD) {
        for (uint32_t i = 0; i < f->count && code == NODE_EXIT_OK; i++) {
            struct child *child = &f->children[i];
            if (waitpid(child->pid, &status, WNOHANG) != child->pid)
                continue;
            child->pid = 0;
            if (WIFSIGNALED(status) && code_of(status) != NODE_EXIT_OK)
                return prover_fail(f->c, code_of(status), "a GPU's worker has died of signal %d%s",
                                   WTERMSIG(status),
                                   WTERMSIG(status) == SIGKILL
                                       ? "; if memory ran out, lower prover.in_flight"
                                       : "");
            if (!wants_successor(status))
                return code_of(status);
            child->plain_kernels = WEXITSTATUS(status) == WORK_AGAIN_PLAIN;
            child->restarts =
                prover_now_ns() - child->born_ns > 2 * HOUR_NS ? 0 : child->restarts + 1;
            prover_warn(f->c, NODE_T_GPU_LOST,
                        "a new process takes the place of the one that lost its GPU", 0,
                        "its state is spoilt");
            code = spawn(f, i);
        }
    }
    return code;
}

/* When one ends all do, so that whatever restarts the service sees it.  The first failure counts.
 */
static int end_all(const struct family *f, int code)
{
    int status;
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->children[i].pid > 0)
            kill(f->children[i].pid, SIGTERM);
    }
    for (uint32_t i = 0; i < f->count; i++) {
        pid_t pid = f->children[i].pid;
        if (pid > 0 && waitpid(pid, &status, 0) == pid && code == NODE_EXIT_OK)
            code = code_of(status);
    }
    return code;
}

int prover_work_on_devices(struct node_worker *c)
{
    struct family f = {.c = c, .count = c->config.has_device ? 1 : listed_count(c->config.options)};
    int code = NODE_EXIT_OK;

    c->proves = true;
    c->device_news = c->config.out;
    if (f.count == 0 || !gpu_driver_is_there())
        return prover_work(c);
    if (f.count > WORKERS_MAX)
        return prover_fail(c, NODE_EXIT_CONFIG, "prover.devices has more than %u entries",
                           WORKERS_MAX);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP}, NULL);
    sigemptyset(&f.signals);
    sigaddset(&f.signals, SIGINT);
    sigaddset(&f.signals, SIGTERM);
    sigaddset(&f.signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &f.signals, &f.before);
    for (uint32_t i = 0; i < f.count && code == NODE_EXIT_OK; i++)
        code = spawn(&f, i);
    code = end_all(&f, code == NODE_EXIT_OK ? supervise(&f) : code);
    sigprocmask(SIG_SETMASK, &f.before, NULL);
    return code;
}
