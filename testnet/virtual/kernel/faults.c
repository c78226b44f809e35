/* Faults that strike inside a daemon's work.  Computing takes no virtual time, so at a random
 * moment a daemon is nearly always idle. */
#define _GNU_SOURCE
#include <string.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/kernel_internal.h"

/* A fault that the seed places is to strike at each kind of call and file with the same odds,
 * however often that is made: once in so many of its spans.  A daemon has a dozen kinds. */
#define SPANS_PER_STRIKE 3u
#define ONE_IN_MIN 3u

static bool is_hex(char letter)
{
    return letter != '\0' && strchr("0123456789abcdefABCDEFx", letter) != NULL;
}

void simk_file_pattern(char out[SIMK_FILE_BYTES], const char *path)
{
    size_t end = strlen(path), len = 0;
    while (end > 0 &&
           (path[end - 1u] == '/' || (end > 1 && strncmp(path + end - 2u, "/.", 2) == 0)))
        end--;
    size_t at = end;
    while (at > 0 && path[at - 1u] != '/')
        at--;
    while (at < end && len < SIMK_FILE_BYTES - 2u) {
        size_t run = 0;
        bool has_digit = false;
        for (; at + run < end && is_hex(path[at + run]); run++)
            has_digit |= path[at + run] <= '9';
        /* Quotes and control characters would not survive a scenario file. */
        const bool is_plain = !has_digit && path[at] >= ' ' && path[at] != '"' && path[at] != '\\';
        out[len++] = is_plain ? path[at] : '*';
        at += has_digit ? run : 1u;
    }
    if (at < end)
        out[len++] = '*';
    out[len] = '\0';
}

static bool matches(const char *wanted, const char *pattern)
{
    if (*wanted == '*')
        return matches(wanted + 1, pattern) || (*pattern != '\0' && matches(wanted, pattern + 1));
    return *wanted == *pattern && (*wanted == '\0' || matches(wanted + 1, pattern + 1));
}

static bool names(const struct simk_trigger *t, const char *pattern)
{
    return t->file[0] == '\0' || matches(t->file, pattern);
}

/* Returns this machine's next fault from *index on, or NULL. */
static struct simk_active_fault *next_fault(uint32_t *index)
{
    const uint32_t machine = simk_process()->machine;
    for (; machine != 0 && *index < simk->fault_end; ++*index)
        if (simk->faults[*index].machine == machine)
            return &simk->faults[(*index)++];
    return NULL;
}

bool simk_ignores_sync(const char *pattern)
{
    uint32_t index = 0;
    for (struct simk_active_fault *f; (f = next_fault(&index)) != NULL;)
        if (f->fault.kind == SIMK_NO_SYNC && names(&f->fault.trigger, pattern))
            return f->fault.has_struck = true;
    return false;
}

uint64_t simk_stall_ns(void)
{
    uint64_t longest_ns = simk->settings.stall_ns;
    uint32_t index = 0;
    for (const struct simk_active_fault *f; (f = next_fault(&index)) != NULL;)
        if (f->fault.kind == SIMK_BUSY && f->fault.span_ns > longest_ns)
            longest_ns = f->fault.span_ns;
    return longest_ns;
}

/* ---- striking */

static void cut_power(struct simk_call *c, uint32_t machine)
{
    simk->cut_machine = machine;
    simk_ask(c, SIMK_CUT);
}

/* `visits`: the machine's calls of this kind on such files, since the run began. */
static bool is_due(struct simk_active_fault *f, uint32_t visits)
{
    const uint32_t nth = f->fault.trigger.nth;
    if (nth != 0)
        return ++f->matches == nth;
    const uint64_t one_in =
        SPANS_PER_STRIKE * (f->fault.span_ns / SIMK_MS) * visits / (simk->now_ns / SIMK_MS + 1u);
    return td_splitmix64(&simk_process()->streams.faults) % (ONE_IN_MIN + one_in) == 0;
}

static void note_strike(struct simk_fault *fault, struct simk_trigger at)
{
    fault->has_struck = true;
    fault->struck = at;
    fault->call = simk->calls + 1u;
    memcpy(fault->process, simk_process()->name, sizeof fault->process);
}

static bool can_strike(const struct simk_fault *fault, const struct simk_trigger *at, bool grows)
{
    const struct simk_trigger *wanted = &fault->trigger;
    return !fault->has_struck && fault->kind != SIMK_NO_SYNC && fault->kind != SIMK_BUSY &&
           (fault->kind != SIMK_FULL || grows) &&
           ((wanted->site == SIMK_AT_ANY && at->site < SIMK_AT_ACCEPT) ||
            wanted->site == at->site) &&
           names(wanted, at->file);
}

long simk_fault_at(struct simk_call *c, enum simk_site site, const char *pattern, bool grows)
{
    struct simk_trigger at = {.site = site};
    struct simk_call sum = {.checksum = site};
    simk_sum_text(&sum, pattern);
    memcpy(at.file, pattern, sizeof at.file);
    const uint32_t visits =
        ++simk->visits[simk_mix(simk_process()->machine, sum.checksum) % SIMK_COUNTERS];
    long result = 0;
    uint32_t index = 0;
    for (struct simk_active_fault *f; (f = next_fault(&index)) != NULL;) {
        if (can_strike(&f->fault, &at, grows)) {
            at.nth = ++f->visits[sum.checksum % SIMK_COUNTERS];
            if (!is_due(f, visits))
                continue;
            note_strike(&f->fault, at);
            if (f->fault.kind == SIMK_POWER) {
                simk_record(c, 0); /* so that --stop-at finds it */
                cut_power(c, f->machine);
            }
            result = site != SIMK_AT_OPEN && site != SIMK_AT_ACCEPT ? -EIO
                     : grows                                        ? -ENOSPC
                                                                    : -ENFILE;
        }
        if (f->fault.kind == SIMK_FULL && f->fault.has_struck && grows)
            result = -ENOSPC;
    }
    return result;
}

/* ---- requests */

static struct simk_active_fault *find(uint32_t machine, uint32_t id)
{
    for (uint32_t i = 0; i < SIMK_FAULTS_MAX; i++)
        if (simk->faults[i].machine == machine && (machine == 0 || simk->faults[i].fault.id == id))
            return &simk->faults[i];
    return NULL;
}

static long begin(struct simk_call *c, uint32_t machine, const struct simk_fault *fault)
{
    struct simk_active_fault *f = find(0, 0);
    if (f == NULL)
        return -ENOSPC;
    memset(f, 0, sizeof *f);
    f->machine = machine;
    f->fault = *fault;
    f->fault.trigger.file[SIMK_FILE_BYTES - 1u] = '\0';
    f->fault.has_struck = fault->trigger.site == SIMK_AT_ONCE && fault->kind != SIMK_NO_SYNC;
    if ((uint32_t)(f - simk->faults) >= simk->fault_end)
        simk->fault_end = (uint32_t)(f - simk->faults) + 1u;
    if (f->fault.has_struck && fault->kind == SIMK_POWER)
        cut_power(c, machine);
    return 0;
}

static long mark_failure(int pid)
{
    const uint32_t slot = (uint32_t)pid % SIMK_PROCESSES_MAX;
    if (simk->failure_call == 0)
        simk->failure_call = pid != 0 && simk->ended[slot].pid == pid ? simk->ended[slot].last_call
                                                                      : simk->calls + 1u;
    return 0;
}

long simk_control_call(struct simk_call *c)
{
    const enum simk_request request = (enum simk_request)c->a[1].n;
    struct simk_fault *fault = c->a[2].p;
    struct stat about;
    if (request == SIMK_IS_INSIDE)
        return 0;
    if (request == SIMK_MARK)
        return mark_failure((int)c->a[2].n);
    const uint32_t machine = SYS(stat, fault->home, &about) == 0 ? simk_inode_of(&about) : 0;
    if (machine == 0)
        return -ENOENT;
    if (request == SIMK_JOIN) {
        simk_process()->machine = machine;
        simk_process()->keeps_machine = true;
        return 0;
    }
    if (request == SIMK_BEGIN)
        return begin(c, machine, fault);
    struct simk_active_fault *f = find(machine, fault->id);
    if (f == NULL)
        return -ENOENT;
    f->fault.home = fault->home;
    *fault = f->fault;
    if (request == SIMK_END)
        f->machine = 0;
    return 0;
}
