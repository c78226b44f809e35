/* What a program learns about its machine: random bytes, processors, memory and used time. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/times.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/kernel_internal.h"

#define TICK_NS (10u * SIMK_MS)
#define NICE_0 20 /* as the kernel returns it */

long simk_fill_random(void *out, size_t len)
{
    for (size_t done = 0; done < len; done += sizeof(uint64_t)) {
        const uint64_t word = td_splitmix64(&simk_process()->streams.entropy);
        memcpy((char *)out + done, &word, len - done < sizeof word ? len - done : sizeof word);
    }
    return (long)len;
}

long simk_call_getrandom(struct simk_call *c)
{
    return simk_fill_random(c->a[0].p, (size_t)c->a[1].n);
}

long simk_call_affinity(struct simk_call *c)
{
    const uint64_t cores = UINT64_MAX >> (64u - simk->settings.cores);
    if ((uint32_t)c->a[1].n < sizeof cores)
        return -EINVAL;
    memcpy(c->a[2].p, &cores, sizeof cores);
    return sizeof cores;
}

long simk_getcpu(unsigned *cpu, unsigned *node)
{
    if (cpu != NULL)
        *cpu = 0;
    if (node != NULL)
        *node = 0;
    return 0;
}

long simk_call_getcpu(struct simk_call *c)
{
    return simk_getcpu(c->a[0].p, c->a[1].p);
}

/* The value is only kept.  A group or a user stands for the calling thread. */
long simk_call_priority(struct simk_call *c)
{
    const int tid = (int)c->a[0].n == PRIO_PROCESS ? (int)c->a[1].n : 0, nice = (int)c->a[2].n;
    struct simk_thread *t = tid == 0 ? simk_thread() : NULL;
    for (uint32_t i = 0; t == NULL && i < simk->thread_end; i++)
        if (simk->threads[i].process != 0 && simk->threads[i].tid == tid)
            t = &simk->threads[i];
    if (t == NULL)
        return -ESRCH;
    if (c->number == SYS_getpriority)
        return NICE_0 - t->nice;
    t->nice = nice < PRIO_MIN ? PRIO_MIN : nice < PRIO_MAX ? nice : PRIO_MAX - 1;
    return 0;
}

/* Computing takes no virtual time. */
long simk_call_usage(struct simk_call *c)
{
    if (c->number == SYS_getrusage) {
        memset(c->a[1].p, 0, sizeof(struct rusage));
        return 0;
    }
    if (c->a[0].p != NULL)
        memset(c->a[0].p, 0, sizeof(struct tms));
    return (long)((SIMK_BOOT_NS + simk->now_ns) / TICK_NS);
}

long simk_call_sysinfo(struct simk_call *c)
{
    *(struct sysinfo *)c->a[0].p =
        (struct sysinfo){.uptime = (long)((SIMK_BOOT_NS + simk->now_ns) / SIMK_SECOND),
                         .totalram = SIMK_MEMORY_BYTES,
                         .freeram = SIMK_MEMORY_BYTES / 2u,
                         .procs = 1,
                         .mem_unit = 1};
    return 0;
}

/* ---- /proc/PID; the supervisor has mounted stand-ins over the files of the whole machine */

/* Returns the file's name and fills *pid, or returns NULL for a path of another form. */
static const char *split_path(int *pid, const char *path)
{
    static const char SELF[] = "/proc/self/", THREAD[] = "/proc/thread-self/";
    *pid = 0;
    if (strncmp(path, SELF, sizeof SELF - 1u) == 0) {
        *pid = simk_process()->pid;
        return path + sizeof SELF - 1u;
    }
    if (strncmp(path, THREAD, sizeof THREAD - 1u) == 0) {
        *pid = simk_process()->pid;
        return path + sizeof THREAD - 1u;
    }
    if (strncmp(path, "/proc/", 6) != 0)
        return NULL;
    for (path += 6; *path >= '0' && *path <= '9' && *pid < INT32_MAX / 10 - 1; path++)
        *pid = *pid * 10 + (*path - '0');
    return *pid != 0 && *path == '/' ? path + 1 : NULL;
}

/* Returns the length, or 0 if the real file serves. */
static int make_up(char *out, size_t room, const char *name, int pid)
{
    const uint32_t index = simk_process_find(pid);
    const struct simk_process *p = &simk->processes[index];
    const char *state = index == 0 ? "Z (zombie)" : p->stopped ? "T (stopped)" : "S (sleeping)";
    if (strcmp(name, "stat") == 0)
        return simk_format(
            out, room,
            "%d (program) %c %d %ld 0 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 100000 102400000 "
            "10000 0 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n",
            pid, state[0], p->parent, SYS(getpgid, pid));
    if (strcmp(name, "status") == 0)
        return simk_format(out, room,
                           "Name:\tprogram\nState:\t%s\nPid:\t%d\nPPid:\t%d\nVmSize:\t100000 kB\n"
                           "VmHWM:\t40000 kB\nVmRSS:\t40000 kB\nThreads:\t1\n",
                           state, pid, p->parent);
    if (strcmp(name, "statm") == 0)
        return simk_format(out, room, "25000 10000 2000 1000 0 20000 0\n");
    if (strcmp(name, "cgroup") == 0)
        return simk_format(out, room, "0::/\n");
    if (strcmp(name, "mountinfo") == 0)
        return simk_format(out, room, "1 0 8:1 / / rw - tmpfs tmpfs rw\n");
    if (strcmp(name, "mounts") == 0)
        return simk_format(out, room, "tmpfs / tmpfs rw 0 0\n");
    return 0;
}

static int make_up_uuid(char *out, size_t room)
{
    uint32_t words[4];
    (void)simk_fill_random(words, sizeof words);
    return simk_format(out, room, "%08x-%04x-4%03x-8%03x-%04x%08x\n", words[0], words[1] >> 16,
                       words[1] & 0xFFFu, words[2] >> 20, words[2] & 0xFFFFu, words[3]);
}

/* Copies a process's list of mappings without the devices and inodes, which the host numbers. */
static void copy_mappings(long to, const char *path)
{
    enum { DEVICE = 3, INODE };
    char text[1024], before = ' ';
    const long from = SYS(open, path, O_RDONLY | O_CLOEXEC);
    unsigned field = 0;
    for (long len, done = 0; (len = SYS(read, from, text, sizeof text)) > 0; done += len) {
        for (char *at = text; at < text + len; at++) {
            const char letter = *at;
            field = letter == '\n' ? 0 : field + (letter == ' ');
            if (field == DEVICE && letter != ' ' && letter != ':')
                *at = '0';
            else if (field == INODE && letter != ' ')
                *at = before == ' ' ? '0' : ' ';
            before = letter;
        }
        SYS(pwrite64, to, text, len, done);
    }
    SYS(close, from);
}

bool simk_open_made_up(long *fd, const char *path, long flags)
{
    char text[256];
    int pid;
    const char *name =
        split_path(&pid, strcmp(path, "/proc/mounts") == 0 ? "/proc/self/mounts" : path);
    const int len = strcmp(path, "/proc/sys/kernel/random/uuid") == 0
                        ? make_up_uuid(text, sizeof text)
                    : name != NULL && SYS(kill, pid, 0) == 0 ? make_up(text, sizeof text, name, pid)
                                                             : 0;
    const bool is_maps = name != NULL && strcmp(name, "maps") == 0 && SYS(access, path, R_OK) == 0;
    if (len == 0 && !is_maps)
        return false;
    *fd = SYS(memfd_create, "", (flags & O_CLOEXEC) != 0 ? MFD_CLOEXEC : 0);
    if (is_maps)
        copy_mappings(*fd, path);
    else
        SYS(pwrite64, *fd, text, len, 0);
    return true;
}
