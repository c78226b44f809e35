/* What the files of the preloaded library share.  They run inside any program, at any of its system
 * calls, so they take no lock and no heap memory, and leave errno alone.  Of the C library they use
 * only functions on strings.
 *
 * A function that answers a call returns its result, or a negated errno. */
#pragma once

#include <elf.h>
#include <errno.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>

#include "testnet/virtual/kernel/calls.h"
#include "testnet/virtual/kernel/format.h"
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

/* Returns the slot of the calling thread.  Thread-local storage would need the register fs, which a
 * static program and Go's runtime take for themselves. */
static inline uint32_t simk_self(void)
{
    uint32_t slot;
    __asm__ volatile("movl %%gs:0, %0" : "=r"(slot));
    return slot;
}

static inline struct simk_thread *simk_thread(void)
{
    return &simk->threads[simk_self()];
}

static inline struct simk_process *simk_process(void)
{
    return &simk->processes[simk_thread()->process];
}

static inline void simk_assert_turn(void)
{
    TD_ASSERT(simk->turn == simk_self());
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

/* Gives the calling thread its slot, and makes Linux trap its system calls. */
void simk_thread_enter(uint32_t slot);
/* Installs the handler of those traps, with these further flags of sigaction. */
void simk_handle_traps(uint64_t flags);
/* Returns from a signal's handler.  gdb unwinds through a function of this name. */
void __restore_rt(void); /* NOLINT */

/* ---- loader.c */

/* Maps simk->static_program and runs it, with the stack on which these two lie. */
__attribute__((noreturn)) void simk_load_program(char **argv, Elf64_auxv_t *vector);
/* Returns that program's path for /proc/self/exe, and any other path as it is. */
const char *simk_real_path(const char *path);

/* ---- turns.c */

/* Sleeps until this thread gets the turn. */
void simk_park(void);
/* Blocks every signal until the call ends, and fills c->mask. */
void simk_block_signals(struct simk_call *c);
/* Ends a call that did not come through the trap. */
void simk_unblock_signals(const struct simk_call *c);
/* Lets others run until this thread is woken or interrupted, or until that virtual time.  Unless
 * it stalls, a timer of its process ends the wait too. */
void simk_wait(struct simk_call *c, enum simk_wait what, uint64_t until_ns);
/* Gives the turn away with these odds, and stalls if the machine is busy. */
void simk_maybe_yield(struct simk_call *c, uint32_t one_in);
/* Does so between two calls. */
void simk_preempt(uint32_t one_in);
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
bool simk_is_valid(const struct timespec *time);
bool simk_is_cpu_clock(clockid_t clock);
/* These answer as the system calls of their names do. */
long simk_clock_gettime(clockid_t clock, struct timespec *out);
long simk_gettimeofday(struct timeval *out, struct timezone *zone);
long simk_time(time_t *out);

/* ---- timers.c */

/* No timer of this process is due before this virtual time. */
extern uint64_t simk_next_timer_ns;
void simk_timers_expire(struct simk_call *c);
/* Removes the timers with these descriptors; or all, in the child of a fork. */
void simk_timers_forget(uint32_t first_fd, uint32_t last_fd);
void simk_timers_clear(void);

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

/* Returns whether `pid` names this process, as in the calls kill and wait4. */
bool simk_is_target(const struct simk_process *p, int pid);

/* ---- descriptors.c */

enum simk_kind {
    SIMK_UNKNOWN,
    SIMK_PLAIN,  /* never waits */
    SIMK_STREAM, /* a pipe, a socket, or an object such as an eventfd */
    SIMK_RANDOM, /* /dev/urandom */
    SIMK_OUTPUT, /* the run's standard output or error */
};

enum simk_protocol : uint8_t { SIMK_OTHER, SIMK_TCP, SIMK_UDP };

struct simk_descriptor {
    enum simk_kind kind;
    enum simk_protocol protocol;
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

/* Returns the events of poll that a descriptor has now. */
unsigned simk_events(int fd);
/* Waits until a descriptor may have these events, or until that virtual time. */
void simk_wait_for_file(struct simk_call *c, int fd, uint32_t events, uint64_t until_ns);

/* ---- transfer.c */

/* The next two concern a call on the stream in its first argument.  This one fails with EAGAIN
 * where the kernel would wait. */
long simk_attempt(struct simk_call *c);
/* Repeats such an attempt whenever the stream has these events, if the call is one that waits. */
long simk_stream_call(struct simk_call *c, uint32_t events, long flags,
                      long (*attempt)(struct simk_call *c));
/* Returns whether a call with these flags of send and recv waits on this descriptor. */
bool simk_would_wait(int fd, long flags);
/* Returns the virtual time at which SO_RCVTIMEO or SO_SNDTIMEO ends a wait that begins now. */
uint64_t simk_socket_deadline(int fd, uint32_t events);

/* ---- sockets.c */

enum simk_protocol simk_protocol_of(int fd);
/* Returns an option of the level SOL_SOCKET, as the kernel has it. */
int simk_socket_option(int fd, int name);
/* Returns whether the call sends to the address of a socket among the host's files. */
bool simk_sends_outside(const struct simk_call *c);
/* These come before and after a UDP socket sends. */
void simk_udp_prepare(int fd);
void simk_udp_deliver(void);

/* ---- files.c */

/* Returns the inode number if the file lies on the disk, and else 0. */
uint32_t simk_inode_of(const struct stat *about);
/* Returns whether faults and power cuts apply to this process's calls on that path. */
bool simk_is_fragile(const char *path);
/* Enters a file's or folder's name into its record, which is made if it is new. */
void simk_name_inode(uint32_t inode, const char *path);
/* Saves what a write is about to replace.  A negative offset means the file's position. */
void simk_before_write(int fd, int64_t offset, uint64_t len);

/* ---- fifos.c */

long simk_open_fifo(struct simk_call *c, int folder, const char *path, long flags);

/* ---- status.c */

/* Notes that a file or folder is modified now. */
void simk_touch(uint32_t inode);

/* ---- folders.c */

/* Notes that this path was made, which modifies its folder, and which a power cut can undo. */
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
