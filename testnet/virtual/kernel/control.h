/* Lets a program inside the simulator inject faults into a machine.  A machine is a folder, and all
 * processes that were started with `--home` and that folder, with their children.
 *
 * The requests travel in a prctl that Linux does not know, so outside the simulator they fail with
 * EINVAL. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/prctl.h>

#define SIMK_PRCTL 0x54444D53
#define SIMK_FILE_BYTES 64u
#define SIMK_NAME_BYTES 48u
/* The wall clock at the beginning of a run: 2027-01-15 08:00:00 UTC. */
#define SIMK_EPOCH_S 1800000000
/* Where the simulated processes see their disk. */
#define SIMK_DISK "/sim"

enum simk_request { SIMK_IS_INSIDE, SIMK_BEGIN, SIMK_READ, SIMK_END, SIMK_MARK, SIMK_JOIN };

enum simk_fault_kind {
    SIMK_POWER,   /* kills the machine's processes, and loses some of what they have not synced */
    SIMK_ERROR,   /* one call fails */
    SIMK_FULL,    /* from one call on, writes and creations fail with ENOSPC */
    SIMK_NO_SYNC, /* syncs of `file` succeed and do nothing */
    SIMK_BUSY,    /* calls stall at random */
};

/* The calls on the disk at which a fault can strike. */
enum simk_site {
    SIMK_AT_ONCE,
    SIMK_AT_ANY,
    SIMK_AT_OPEN,
    SIMK_AT_READ,
    SIMK_AT_WRITE,
    SIMK_AT_SYNC,
    SIMK_AT_RENAME,
    SIMK_AT_UNLINK,
    /* SIMK_AT_ANY means only those above. */
    SIMK_AT_ACCEPT, /* of a connection */
    SIMK_AT_SEND,   /* just after the first send over TCP that follows a write to the file */
    SIMK_SITES,
};

/* "The nth such call on such a file", counted from the fault's beginning. */
struct simk_trigger {
    enum simk_site site;
    char file[SIMK_FILE_BYTES]; /* a name without its folder, where * matches anything; "": any */
    uint32_t nth;               /* 0: the seed decides, and favours calls that are rare */
};

struct simk_fault {
    uint32_t id;      /* of the caller's choice; one for each fault of a machine */
    const char *home; /* the machine */
    enum simk_fault_kind kind;
    struct simk_trigger trigger;
    /* SIMK_BUSY: the longest stall.  Else, without `nth`: the time in which it should strike. */
    uint64_t span_ns;

    /* Filled by SIMK_READ and SIMK_END. */
    bool has_struck;
    struct simk_trigger struck; /* which would strike at the same call */
    char process[SIMK_NAME_BYTES];
    uint64_t call; /* its number in the run */
};

/* Returns whether this process runs inside the simulator. */
static inline bool simk_is_inside(void)
{
    return prctl(SIMK_PRCTL, SIMK_IS_INSIDE, 0, 0, 0) == 0;
}

/* Begins, reads or ends the fault with that `id` and `home`.  Returns 0, or -1 with errno: ENOENT
 * if the fault is not active or the home is not on the simulated disk, and ENOSPC if too many are
 * active. */
static inline int simk_control(enum simk_request request, struct simk_fault *fault)
{
    return prctl(SIMK_PRCTL, request, fault, 0, 0);
}

/* Marks the moment of the run's first failure, for the command that opens gdb there: the last call
 * of a process that has just ended, or with `pid` 0 the present one. */
static inline void simk_mark_failure(int pid)
{
    (void)prctl(SIMK_PRCTL, SIMK_MARK, (long)pid, 0, 0);
}

/* Makes this process and its children, whatever their homes, a machine that a file of the disk
 * stands for. */
static inline void simk_join_machine(const char *path)
{
    (void)simk_control(SIMK_JOIN, &(struct simk_fault){.home = path});
}
