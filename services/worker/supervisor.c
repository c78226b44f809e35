/* A worker's process for each device, and its successor once it has lost that device. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/notify.h"
#include "prover/cuda/driver.h"
#include "services/worker/prover_device.h"

#define WORKERS_MAX NODE_OPTION_ITEMS_MAX /* of prover.devices */
#define RESTARTS_MAX 3u                   /* in a row; then the CPU proves until an hour is over */
#define HOUR_NS UINT64_C(3600000000000)
#define WORK_AGAIN_PLAIN 125 /* a child's exit code: PROVER_WORK_AGAIN, with the plain kernels */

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
    struct family f = {
        .c = c, .count = c->config.has_device ? 1 : prover_devices_listed(c->config.options)};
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
