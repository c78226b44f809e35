/* Prepares a process for a simulation: shared state, one processor, fixed limits and addresses, and
 * namespaces in which ids and ports repeat, and which nothing outlives. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/file.h"
#include "common/exit_codes.h"
#include "testnet/virtual/kernel/executable.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define NAMESPACES (CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC)
#define APPARMOR_SWITCH "/proc/sys/kernel/apparmor_restrict_unprivileged_userns"
#define HOST_NAME "localhost" /* which every resolver knows */
#define STACK_BYTES (8u << 20)
#define OPEN_FILES_MIN 1024u
#define OPEN_FILES_MAX 65536u
#define SHARERS_MAX 64u /* simulations on one processor */

int simv_fail(int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fputs("tandem sim: ", stderr);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
    return code;
}

bool simv_write_file(const char *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    const bool written = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);
    const int cause = errno;
    if (fd >= 0)
        close(fd);
    errno = cause;
    return written;
}

static int share_state(const struct simv_options *o)
{
    const int memory = memfd_create("tandem-sim", MFD_CLOEXEC),
              ready = epoll_create1(EPOLL_CLOEXEC);
    void *mapped = MAP_FAILED;
    if (memory >= 0 && ready >= 0 && ftruncate(memory, sizeof *simk) == 0 &&
        dup2(memory, SIMK_STATE_FD) >= 0 && dup2(ready, SIMK_READY_FD) >= 0)
        mapped =
            mmap(NULL, sizeof *simk, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, memory, 0);
    if (mapped == MAP_FAILED)
        return simv_fail(NODE_EXIT_UNAVAILABLE, "cannot share its state: %s", strerror(errno));
    simk = mapped;
    simk->settings = (struct simk_settings){.seed = o->seed,
                                            .limit_ns = o->limit_ns,
                                            .cores = o->cores,
                                            .stall_ns = o->stall_ns,
                                            .traces = o->trace >= 0,
                                            .stops = o->stops,
                                            .stop_call = o->stop_call,
                                            .stop_ns = o->stop_ns};
    (void)snprintf(simk->settings.stop_process, SIMK_NAME_BYTES, "%s",
                   o->stops ? o->stop_process : "");
    (void)snprintf(simk->settings.preload, SIMK_PATH_BYTES, "LD_PRELOAD=%s", o->library);
    simk->schedule = simk_mix(o->seed, 0);
    simk->next_alarm_ns = SIMK_NEVER;
    for (uint32_t i = 0; i < SIMK_THREADS_MAX; i++)
        simk->due_ns[i] = SIMK_NEVER;
    return NODE_EXIT_OK;
}

/* The lock is an abstract socket, which this process holds until it ends. */
static bool claim_processor(size_t processor, uint32_t sharers)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    (void)snprintf(name.sun_path + 1, sizeof name.sun_path - 1u, "tandem-sim-%zu-%u", processor,
                   sharers);
    const int lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (lock < 0)
        return false;
    if (bind(lock, (const struct sockaddr *)&name, sizeof name) == 0)
        return true;
    close(lock);
    return false;
}

/* One thread runs at a time, and a switch is cheapest on one processor.  Takes the one with the
 * fewest other simulations, and of those the present one, which Linux found idle. */
static size_t choose_processor(void)
{
    const size_t present = (size_t)sched_getcpu();
    cpu_set_t allowed;
    if (sched_getaffinity(0, sizeof allowed, &allowed) != 0)
        return present;
    for (uint32_t sharers = 0; sharers < SHARERS_MAX; sharers++) {
        for (size_t i = 0; i < CPU_SETSIZE; i++) {
            const size_t processor = (present + i) % CPU_SETSIZE;
            if (CPU_ISSET(processor, &allowed) && claim_processor(processor, sharers))
                return processor;
        }
    }
    return present;
}

/* The stack's limit decides where libraries are mapped. */
static int fix_conditions(void)
{
    struct rlimit files, stack;
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(choose_processor(), &one);
    (void)sched_setaffinity(0, sizeof one, &one);
    /* A woken thread then does not displace its waker, which is about to sleep. */
    if (sched_getscheduler(0) != SCHED_IDLE)
        (void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
    (void)getrlimit(RLIMIT_NOFILE, &files);
    (void)getrlimit(RLIMIT_STACK, &stack);
    files.rlim_cur = files.rlim_max =
        files.rlim_max < OPEN_FILES_MAX ? files.rlim_max : OPEN_FILES_MAX;
    stack.rlim_cur = STACK_BYTES;
    if (files.rlim_max < OPEN_FILES_MIN || setrlimit(RLIMIT_NOFILE, &files) != 0 ||
        setrlimit(RLIMIT_STACK, &stack) != 0 || setrlimit(RLIMIT_CORE, &(struct rlimit){0}) != 0)
        return simv_fail(NODE_EXIT_UNAVAILABLE,
                         "it needs limits of %u open files and 8 MiB of stack", OPEN_FILES_MIN);
    if (personality(ADDR_NO_RANDOMIZE) < 0)
        return simv_fail(NODE_EXIT_UNAVAILABLE,
                         "cannot turn address randomisation off: %s\nA container needs "
                         "--privileged.",
                         strerror(errno));
    return NODE_EXIT_OK;
}

static bool enter_user_namespace(void)
{
    char user[32], group[32];
    (void)snprintf(user, sizeof user, "%u %u 1", geteuid(), geteuid());
    (void)snprintf(group, sizeof group, "%u %u 1", getegid(), getegid());
    return unshare(CLONE_NEWUSER) == 0 && simv_write_file("/proc/self/setgroups", "deny") &&
           simv_write_file("/proc/self/uid_map", user) &&
           simv_write_file("/proc/self/gid_map", group);
}

/* Without an address other than 127.0.0.1, getaddrinfo takes IPv4 for absent. */
static bool start_loopback(void)
{
    struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP}, second = {.ifr_name = "lo:1"};
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    memcpy(&second.ifr_addr, &address, sizeof address);
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const bool is_up = ioctl(fd, SIOCSIFFLAGS, &up) == 0 && ioctl(fd, SIOCSIFADDR, &second) == 0;
    if (is_up)
        close(fd);
    return is_up;
}

static bool is_restricted_by_apparmor(void)
{
    size_t len = 0;
    uint8_t *value = td_file_read(APPARMOR_SWITCH, SIMK_PAGE_BYTES, &len);
    const bool is_on = value != NULL && len > 0 && value[0] == '1';
    free(value);
    return is_on;
}

static int enter_namespaces(void)
{
    if ((unshare(NAMESPACES) == 0 || (enter_user_namespace() && unshare(NAMESPACES) == 0)) &&
        sethostname(HOST_NAME, sizeof HOST_NAME - 1u) == 0 && start_loopback())
        return NODE_EXIT_OK;
    const int cause = errno;
    if ((cause == EPERM || cause == EACCES) && is_restricted_by_apparmor())
        return simv_fail(NODE_EXIT_UNAVAILABLE,
                         "cannot make namespaces: %s\nAppArmor restricts them here.  Load Tandem's "
                         "profile, as use/simulator.md in the manual shows.\nA container needs "
                         "--privileged.",
                         strerror(cause));
    return simv_fail(NODE_EXIT_UNAVAILABLE,
                     "cannot make namespaces: %s\nIt needs root or user namespaces, and in a "
                     "container --privileged.",
                     strerror(cause));
}

static int exit_code_of(pid_t child)
{
    int status = 0;
    while (waitpid(child, &status, 0) < 0)
        if (errno != EINTR)
            return simv_fail(NODE_EXIT_INTERNAL, "waitpid: %s", strerror(errno));
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* The kernel ends every process of the namespace when the supervisor ends. */
static int launch(const struct simv_options *o, struct simv_shared *shared, pid_t caller)
{
    char static_path[SIMK_PATH_BYTES];
    const char *problem = simk_executable_problem(static_path, o->program);
    if (problem != NULL)
        return simv_fail(NODE_EXIT_UNSIMULATED, "%s %s, and cannot be simulated", o->program,
                         problem);
    if (access(o->library, R_OK) != 0)
        return simv_fail(NODE_EXIT_UNAVAILABLE,
                         "%s is missing: run `make programs`, or install Tandem again", o->library);
    int code = fix_conditions();
    if (code == NODE_EXIT_OK)
        code = share_state(o);
    if (code == NODE_EXIT_OK)
        code = enter_namespaces();
    if (code != NODE_EXIT_OK || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != caller)
        return code != NODE_EXIT_OK ? code : NODE_EXIT_INTERNAL;
    const pid_t supervisor = fork();
    if (supervisor == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        code = simv_mount_root(o);
        _exit(code == NODE_EXIT_OK ? simv_supervise(o, shared) : code);
    }
    return supervisor < 0 ? simv_fail(NODE_EXIT_IO, "fork: %s", strerror(errno))
                          : exit_code_of(supervisor);
}

static const struct simv_shared *running;

static void on_interrupt(int number)
{
    if (!running->is_debugging)
        _exit(128 + number);
}

int simv_run(const struct simv_options *options, struct simv_result *out)
{
    struct simv_shared *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct sigaction before;
    const pid_t caller = getpid();
    *out = (struct simv_result){0};
    if (shared == MAP_FAILED)
        return simv_fail(NODE_EXIT_IO, "mmap: %s", strerror(errno));
    running = shared;
    (void)sigaction(SIGINT, &(struct sigaction){.sa_handler = on_interrupt}, &before);
    (void)fflush(NULL);
    const pid_t launcher = fork();
    if (launcher == 0)
        _exit(launch(options, shared, caller));
    const int code = launcher < 0 ? simv_fail(NODE_EXIT_IO, "fork: %s", strerror(errno))
                                  : exit_code_of(launcher);
    (void)sigaction(SIGINT, &before, NULL);
    *out = shared->result;
    (void)munmap(shared, sizeof *shared);
    return code;
}

bool simv_copy(const char *from, const char *to)
{
    const pid_t child = fork();
    if (child == 0) {
        execlp("cp", "cp", "-RT", "--preserve=mode,timestamps", "--", from, to, (char *)NULL);
        _exit(simv_fail(NODE_EXIT_IO, "cannot run cp: %s", strerror(errno)));
    }
    return child > 0 && exit_code_of(child) == 0;
}
