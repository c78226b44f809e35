/* Decides whose turn it is, and keeps the tables of threads and processes.  The supervisor and the
 * preloaded library both have this code, and call it only while they have the turn. */
#pragma once

#include "base/core/assert.h"
#include "testnet/virtual/kernel/state.h"

#define SIMK_NO_THREAD UINT32_MAX

static inline uint64_t simk_signal_bit(int number)
{
    return UINT64_C(1) << (number - 1);
}

/* Returns a well-mixed function of both numbers. */
uint64_t simk_mix(uint64_t a, uint64_t b);

/* Gives the turn to the supervisor.  The caller must not touch the state afterwards. */
void simk_report(enum simk_upcall upcall);

/* Picks the next thread by the seed.  If none can run, time jumps to the first deadline.  Returns
 * SIMK_NO_THREAD after reporting that the run cannot go on. */
uint32_t simk_choose(void);
/* Gives the turn to that thread; does nothing for SIMK_NO_THREAD. */
void simk_hand_over(uint32_t thread);
/* Lets a thread run again because what it waited for has happened. */
void simk_wake(uint32_t thread);
/* Wakes at most `count` threads that wait on this word of a process, oldest first, and returns how
 * many. */
long simk_wake_futex(uint32_t process, uintptr_t address, uint32_t bits, long count);

/* Returns a free slot for a thread that can run, or SIMK_NO_THREAD. */
uint32_t simk_thread_add(uint32_t process);
void simk_thread_remove(uint32_t thread);
/* Returns the slot of a living process, or with `pid` 0 a free one; 0 if there is none. */
uint32_t simk_process_find(int pid);

/* Makes the threads of a process look for pending signals. */
void simk_interrupt(uint32_t process);
/* Sends a signal to a process.  After SIGKILL, which must be for another process, that is gone. */
void simk_signal(uint32_t process, int number);
/* Returns whether the process has ended, waiting for that in real time if `waits`. */
bool simk_has_ended(int pid, bool waits);
/* Lets the thread go on that has lent its memory to this process, if one has. */
void simk_vfork_end(uint32_t process);
/* Forgets a process that has ended, and tells its parent and children. */
void simk_process_remove(uint32_t process);
