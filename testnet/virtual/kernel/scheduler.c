#define _GNU_SOURCE
#include "testnet/virtual/kernel/scheduler.h"

#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/format.h"
#include "testnet/virtual/kernel/raw.h"

#define EVENTS_MAX 64

struct simk_state *simk;

uint64_t simk_mix(uint64_t a, uint64_t b)
{
    uint64_t state = td_splitmix64(&a) ^ b;
    return td_splitmix64(&state);
}

void simk_report(enum simk_upcall upcall)
{
    __atomic_store_n(&simk->upcall, upcall, __ATOMIC_RELEASE);
    SYS(futex, &simk->upcall, FUTEX_WAKE, 1);
}

/* ---- turns */

void simk_wake(uint32_t thread)
{
    TD_ASSERT(simk->threads[thread].process != 0);
    simk->threads[thread].woken = true;
    simk->waits[thread] = SIMK_RUNS;
    simk->due_ns[thread] = 0;
}

static bool watches_any(const struct simk_thread *t, const struct epoll_event *ready, long count)
{
    for (uint32_t i = 0; i < t->watch_count; i++)
        for (long k = 0; k < count; k++)
            if (t->watches[i].key == ready[k].data.u64)
                return true;
    return false;
}

/* All that any thread waits for is in one epoll set, so one call answers for every process. */
static void wake_ready(void)
{
    struct epoll_event ready[EVENTS_MAX];
    simk->may_be_ready = false;
    for (long count = EVENTS_MAX; count == EVENTS_MAX;) {
        count = SYS(epoll_wait, SIMK_READY_FD, ready, EVENTS_MAX, 0);
        for (uint32_t i = 0; count > 0 && i < simk->thread_end; i++)
            if (simk->waits[i] == SIMK_ON_FILES && watches_any(&simk->threads[i], ready, count))
                simk_wake(i);
    }
}

static void fire_alarms(void)
{
    simk->next_alarm_ns = SIMK_NEVER;
    for (uint32_t i = 1; i < SIMK_PROCESSES_MAX; i++) {
        struct simk_process *p = &simk->processes[i];
        if (p->alarm_ns != 0 && p->alarm_ns <= simk->now_ns) {
            p->alarm_ns = p->alarm_interval_ns != 0 ? simk->now_ns + p->alarm_interval_ns : 0;
            simk_signal(i, SIGALRM);
        }
        if (p->alarm_ns != 0 && p->alarm_ns < simk->next_alarm_ns)
            simk->next_alarm_ns = p->alarm_ns;
    }
}

static uint32_t stop_simulation(enum simk_upcall upcall, const char *why)
{
    (void)simk_format(simk->why, sizeof simk->why, "%s", why);
    simk_report(upcall);
    return SIMK_NO_THREAD;
}

/* Fills `able` with the threads that can run now, and lowers *next_ns to the first deadline. */
static uint32_t list_able(uint16_t able[SIMK_THREADS_MAX], uint64_t *next_ns)
{
    const uint64_t now_ns = simk->now_ns;
    uint32_t count = 0;
    for (uint32_t i = 0; i < simk->thread_end; i++) {
        const uint64_t due_ns = simk->due_ns[i];
        if (due_ns >= *next_ns || simk->processes[simk->threads[i].process].stopped)
            continue;
        if (due_ns <= now_ns)
            able[count++] = (uint16_t)i;
        else
            *next_ns = due_ns;
    }
    return count;
}

uint32_t simk_choose(void)
{
    uint16_t able[SIMK_THREADS_MAX];
    if (simk->root_has_ended)
        return stop_simulation(SIMK_ROOT_KILLED, "");
    while (simk->now_ns <= simk->settings.limit_ns) {
        if (simk->next_alarm_ns <= simk->now_ns)
            fire_alarms();
        if (simk->may_be_ready)
            wake_ready();
        uint64_t next_ns = simk->next_alarm_ns;
        const uint32_t count = list_able(able, &next_ns);
        if (count > 0)
            return able[td_splitmix64(&simk->schedule) % count];
        if (next_ns == SIMK_NEVER)
            return stop_simulation(SIMK_HANGS, "every thread waits, and none has a timeout");
        TD_ASSERT(next_ns > simk->now_ns);
        simk->now_ns = next_ns;
    }
    simk->now_ns = simk->settings.limit_ns;
    return stop_simulation(SIMK_HANGS, "the virtual time of --limit is over");
}

void simk_hand_over(uint32_t thread)
{
    if (thread == SIMK_NO_THREAD)
        return;
    uint32_t *go = &simk->threads[thread].go;
    TD_ASSERT(simk->threads[thread].process != 0);
    TD_ASSERT(*go == 0);
    simk->turn = thread;
    __atomic_store_n(go, 1, __ATOMIC_RELEASE);
    SYS(futex, go, FUTEX_WAKE, 1);
}

long simk_wake_futex(uint32_t process, uintptr_t address, uint32_t bits, long count)
{
    long woken = 0;
    for (; woken < count; woken++) {
        uint32_t oldest = SIMK_NO_THREAD;
        for (uint32_t i = 0; i < simk->thread_end; i++) {
            const struct simk_thread *t = &simk->threads[i];
            if (simk->waits[i] == SIMK_ON_FUTEX && t->futex == address && t->process == process &&
                (t->futex_bits & bits) != 0 &&
                (oldest == SIMK_NO_THREAD || t->futex_since < simk->threads[oldest].futex_since))
                oldest = i;
        }
        if (oldest == SIMK_NO_THREAD)
            break;
        simk_wake(oldest);
    }
    return woken;
}

/* ---- the tables */

uint32_t simk_thread_add(uint32_t process)
{
    for (uint32_t i = 0; i < SIMK_THREADS_MAX; i++) {
        struct simk_thread *t = &simk->threads[i];
        if (t->process != 0)
            continue;
        memset(t, 0, offsetof(struct simk_thread, watches));
        t->slot = i;
        t->process = process;
        simk->due_ns[i] = 0;
        if (i >= simk->thread_end)
            simk->thread_end = i + 1u;
        return i;
    }
    return SIMK_NO_THREAD;
}

void simk_thread_remove(uint32_t thread)
{
    simk->threads[thread].process = 0;
    simk->waits[thread] = SIMK_RUNS;
    simk->due_ns[thread] = SIMK_NEVER;
    while (simk->thread_end > 0 && simk->threads[simk->thread_end - 1u].process == 0)
        simk->thread_end--;
}

uint32_t simk_process_find(int pid)
{
    for (uint32_t i = 1; i < SIMK_PROCESSES_MAX; i++)
        if (simk->processes[i].pid == pid)
            return i;
    return 0;
}

/* ---- signals, and the end of a process */

void simk_interrupt(uint32_t process)
{
    for (uint32_t i = 0; process != 0 && i < simk->thread_end; i++) {
        if (simk->threads[i].process != process)
            continue;
        simk->threads[i].signalled = true;
        if (simk->waits[i] != SIMK_STALLS)
            simk->due_ns[i] = 0;
    }
}

/* Linux prefers the main thread, and Python relies on that.  Here the kernel cannot choose, since
 * every thread blocks every signal while it waits for its turn. */
static void deliver(uint32_t process, int number)
{
    const int pid = simk->processes[process].pid;
    bool main_takes_it = false;
    for (uint32_t i = 0; i < simk->thread_end; i++) {
        const struct simk_thread *t = &simk->threads[i];
        if (t->process == process && t->tid == pid)
            main_takes_it = (t->mask & simk_signal_bit(number)) == 0;
    }
    if (main_takes_it)
        SYS(tgkill, pid, pid, number);
    else
        SYS(kill, pid, number);
    simk_interrupt(process);
}

static void kill_now(uint32_t process)
{
    const int pid = simk->processes[process].pid;
    SYS(kill, pid, SIGKILL);
    (void)simk_has_ended(pid, true);
    simk_process_remove(process);
}

void simk_signal(uint32_t process, int number)
{
    struct simk_process *p = &simk->processes[process];
    /* A real stop would reach the threads at a moment of the kernel's choice. */
    if (p->stopped ? number == SIGCONT : number == SIGSTOP || number == SIGTSTP) {
        p->stopped = !p->stopped;
        p->unreported = number;
        simk_interrupt(simk_process_find(p->parent));
    }
    if (number == SIGKILL)
        kill_now(process);
    else if (number != SIGSTOP && number != SIGTSTP)
        deliver(process, number);
}

bool simk_has_ended(int pid, bool waits)
{
    struct pollfd end = {.fd = (int)SYS(pidfd_open, pid, 0), .events = POLLIN};
    if (end.fd < 0)
        return SYS(kill, pid, 0) == -ESRCH;
    long ready;
    do
        ready = SYS(poll, &end, 1, waits ? -1 : 0);
    while (ready == -EINTR);
    SYS(close, end.fd);
    return ready > 0;
}

/* Returns the process id that adopts the children of a process with this parent. */
static int reaper_of(int parent)
{
    uint32_t i = simk_process_find(parent);
    while (i != 0 && !simk->processes[i].is_subreaper)
        i = simk_process_find(simk->processes[i].parent);
    return i != 0 ? simk->processes[i].pid : 1;
}

void simk_vfork_end(uint32_t process)
{
    for (uint32_t i = 0; i < simk->thread_end; i++) {
        if (simk->threads[i].process != 0 && simk->threads[i].vfork_child == process) {
            simk->threads[i].vfork_child = 0;
            simk_wake(i);
        }
    }
}

void simk_process_remove(uint32_t process)
{
    const int pid = simk->processes[process].pid, parent = simk->processes[process].parent;
    TD_ASSERT(process != 0);
    const int new_parent = reaper_of(parent);
    for (uint32_t i = simk->thread_end; i-- > 0;)
        if (simk->threads[i].process == process)
            simk_thread_remove(i);
    simk->ended[(uint32_t)pid % SIMK_PROCESSES_MAX].pid = pid;
    simk->ended[(uint32_t)pid % SIMK_PROCESSES_MAX].last_call = simk->processes[process].last_call;
    simk->processes[process] = (struct simk_process){0};
    simk_vfork_end(process);
    simk->root_has_ended |= pid == simk->root_pid;
    simk->may_be_ready = true; /* the kernel has closed its descriptors */
    simk_interrupt(simk_process_find(parent));
    simk_interrupt(simk_process_find(new_parent));
    for (uint32_t i = 1; i < SIMK_PROCESSES_MAX; i++) {
        struct simk_process *child = &simk->processes[i];
        if (child->pid == 0 || child->parent != pid)
            continue;
        child->parent = new_parent;
        if (child->death_signal == SIGKILL && child->pid == SYS(getpid, 0))
            simk->threads[simk->turn].kill_pending = true;
        else if (child->death_signal != 0)
            simk_signal(i, child->death_signal);
    }
}
