/* What the files of the preloaded library share.  They run inside any program, at any of its system
 * calls, so they take no lock and no heap memory, and leave errno alone.  Of the C library they use
 * only functions on strings.
 *
 * A function that answers a call returns its result, or a negated errno. */
#pragma once

#include <errno.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>

#include "testnet/virtual/kernel/calls.h"
#include "testnet/virtual/kernel/raw.h"
#include "testnet/virtual/kernel/scheduler.h"
#include "testnet/virtual/kernel/unsynced.h"

/* The result of a call that is made again after a signal's handler; Linux has the same number. */
#define SIMK_RESTART (-512)

struct simk_call {
    long number;
    union simk_argument {
        long n;
        void *p;
    } a[6];
    ucontext_t *frame; /* of the trap; NULL if it came through wrappers.c */
    bool has_mask;     /* every signal is blocked, and `mask` has those that the program blocks */
    uint64_t mask;
    uint32_t checksum; /* of the bytes that it writes or names */
};

#define SIMK_DECLARE(call, function) long simk_call_##function(struct simk_call *c);
SIMK_CALLS(SIMK_DECLARE)

/* The slot of the calling thread. */
extern _Thread_local uint32_t simk_self __attribute__((tls_model("initial-exec")));

static inline struct simk_thread *simk_thread(void)
{
    return &simk->threads[simk_self];
}

static inline struct simk_process *simk_process(void)
{
    return &simk->processes[simk_thread()->process];
}

static inline void simk_assert_turn(void)
{
    TD_ASSERT(simk->turn == simk_self);
    TD_ASSERT(simk->upcall == SIMK_NO_UPCALL);
}

/* ---- dispatch.c */

/* Answers a call, and enters it into the digest. */
long simk_answer(struct simk_call *c);
/* Enters a call into the digest and the trace; for calls that do not return. */
void simk_record(struct simk_call *c, long result);
/* Adds bytes to the call's checksum. */
void simk_sum(struct simk_call *c, const void *bytes, size_t len);
void simk_sum_text(struct simk_call *c, const char *text);

/* ---- entry.c */

/* Makes Linux trap the calling thread's system calls. */
void simk_trap_calls(void);
/* Returns from a signal's handler.  gdb unwinds through a function of this name. */
void __restore_rt(void); /* NOLINT */

/* ---- turns.c */

/* Sleeps until this thread gets the turn. */
void simk_park(void);
/* Blocks every signal until the call ends, and fills c->mask. */
void simk_block_signals(struct simk_call *c);
/* Lets others run until this thread is woken or interrupted, or until that virtual time. */
void simk_wait(struct simk_call *c, enum simk_wait what, uint64_t until_ns);
/* Gives the turn away with these odds, and stalls if the machine is busy. */
void simk_maybe_yield(struct simk_call *c, uint32_t one_in);
/* Gives the supervisor the turn, and returns when this thread has it again. */
void simk_ask(struct simk_call *c, enum simk_upcall upcall);
/* Ends the run, with a reason and this thread's backtrace. */
__attribute__((format(printf, 2, 3), noreturn)) void simk_stop(enum simk_upcall upcall,
                                                               const char *format, ...);
/* Writes this thread's backtrace to the shared state, and sleeps.  The run must be over. */
__attribute__((noreturn)) void simk_backtrace(void);
/* Waits for a debugger if this call is the one of --stop-at. */
void simk_maybe_break(struct simk_call *c);

/* ---- clock.c */

/* Returns the virtual time after a duration; SIMK_NEVER for NULL or negative milliseconds. */
uint64_t simk_after(const struct timespec *duration);
uint64_t simk_after_ms(int ms);
/* Returns the virtual time at which that clock shows `time`; SIMK_NEVER for NULL. */
uint64_t simk_at(clockid_t clock, const struct timespec *time);
struct timespec simk_timespec(uint64_t ns);
/* These answer as the system calls of their names do. */
long simk_clock_gettime(clockid_t clock, struct timespec *out);
long simk_gettimeofday(struct timeval *out, struct timezone *zone);
long simk_time(time_t *out);

/* ---- vdso.c */

/* Makes the vDSO's functions, which need no system call, answer from the simulator. */
void simk_patch_vdso(char *vdso);

/* ---- signals.c */

/* Returns 0 if no signal ends the call's wait.  Else it returns -EINTR, or SIMK_RESTART if the call
 * `restarts` and the handler asks for that. */
long simk_interruption(struct simk_call *c, bool restarts);
/* Runs `wait` with another mask, as ppoll does; with NULL, under the thread's own. */
long simk_with_mask(struct simk_call *c, const uint64_t *mask, long (*wait)(struct simk_call *c));
/* Ends the process if a signal is pending that would, so that the supervisor need not find out. */
void simk_take_fatal_signal(struct simk_call *c);

/* ---- descriptors.c */

enum simk_kind {
    SIMK_UNKNOWN,
    SIMK_PLAIN,  /* never waits */
    SIMK_STREAM, /* a pipe, a socket, or an object such as an eventfd */
    SIMK_RANDOM, /* /dev/urandom */
    SIMK_OUTPUT, /* the run's standard output or error */
};

struct simk_descriptor {
    enum simk_kind kind;
    bool is_fragile; /* faults and power cuts apply to it */
    bool is_synchronous;
    uint32_t inode; /* on the disk; 0: elsewhere */
    uint64_t key;   /* as in struct simk_watch */
};

/* Returns what is known about a descriptor; its kind is SIMK_UNKNOWN if it is not open. */
struct simk_descriptor *simk_descriptor(int fd);
/* Does the same for one that was just opened, and fills *about. */
struct simk_descriptor *simk_descriptor_opened(int fd, struct stat *about);

/* ---- poll.c */

/* Waits until a descriptor may have these events, or until that virtual time. */
void simk_wait_for_file(struct simk_call *c, int fd, uint32_t events, uint64_t until_ns);

/* ---- transfer.c */

/* Makes a call on the stream in its first argument.  Where the kernel would wait for these events,
 * the thread waits in virtual time. */
long simk_stream_call(struct simk_call *c, uint32_t events, long flags);
/* Returns whether the call sends to the address of a socket among the host's files. */
bool simk_sends_outside(const struct simk_call *c);

/* ---- files.c */

/* Returns the inode number if the file lies on the disk, and else 0. */
uint32_t simk_inode_of(const struct stat *about);
/* Returns whether faults and power cuts apply to this process's calls on that path. */
bool simk_is_fragile(const char *path);
/* Enters a file's or folder's name into its record, which is made if it is new. */
void simk_name_inode(uint32_t inode, const char *path);
/* Saves what a write is about to replace.  A negative offset means the file's position. */
void simk_before_write(int fd, int64_t offset, uint64_t len);

/* ---- folders.c */

/* Notes that this path was made, which a power cut can undo. */
void simk_note_creation(int folder, const char *path, uint32_t inode);
/* Makes the changes of a folder durable; with 0, those of all. */
void simk_folder_synced(uint32_t inode);

/* ---- faults.c */

/* Writes the name at the end of a path, with * for each number. */
void simk_file_pattern(char out[SIMK_FILE_BYTES], const char *path);
/* Lets the machine's faults strike before a call on a file with this pattern.  Returns 0, or the
 * negated errno with which the call fails.  `grows`: it needs space. */
long simk_fault_at(struct simk_call *c, enum simk_site site, const char *pattern, bool grows);
/* Returns whether syncs of such a file do nothing. */
bool simk_ignores_sync(const char *pattern);
/* Returns the longest stall of this process; 0 if its machine is not busy. */
uint64_t simk_stall_ns(void);
/* Answers a request of control.h. */
long simk_control_call(struct simk_call *c);

/* ---- machine.c */

/* Fills a buffer from this process's random stream, and returns `len`. */
long simk_fill_random(void *out, size_t len);
/* Says that the thread runs on the first processor. */
long simk_getcpu(unsigned *cpu, unsigned *node);
/* Opens a stand-in for a file of /proc with times or sizes.  Returns false for any other path. */
bool simk_open_made_up(long *fd, const char *path, long flags);

/* ---- programs.c */

/* Gives a process that has begun a new program its name, machine and random streams. */
void simk_program_begins(int argc, char **argv);
