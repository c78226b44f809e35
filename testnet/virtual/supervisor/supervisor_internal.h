/* What the supervisor's files share.  Functions that return int return an exit code, whose reason
 * is on standard error. */
#pragma once

#include "testnet/virtual/kernel/scheduler.h"
#include "testnet/virtual/supervisor/supervisor.h"

/* In the supervisor's own namespace, the simulation's root takes the place of /sys. */
#define SIMV_ROOT "/sys"
#define SIMV_DISK SIMV_ROOT SIMK_DISK
#define SIMV_OUTPUTS 2u

/* What the supervisor tells the process that launched it. */
struct simv_shared {
    struct simv_result result;
    volatile bool is_debugging; /* Ctrl-C is for gdb */
};

/* ---- launch.c */

/* Prints "tandem sim: …" as a line, and returns `code`. */
__attribute__((format(printf, 2, 3))) int simv_fail(int code, const char *format, ...);
/* Writes a text to a file, which is made if it is missing.  Returns false with errno. */
bool simv_write_file(const char *path, const char *text);

/* ---- mounts.c */

/* Builds SIMV_ROOT: the host's folders read-only, the disk, and stand-ins in /proc and /sys. */
int simv_mount_root(const struct simv_options *options);

/* ---- supervisor.c */

/* Starts the program, and serves the simulation until that ends.  The caller is process 1. */
int simv_supervise(const struct simv_options *options, struct simv_shared *shared);

/* ---- output.c */

/* Makes the files on the disk that take the standard output and error.  Returns false with errno.
 */
bool simv_output_begin(void);
/* In the simulation's root, opens them as descriptors 1 and 2.  Returns false with errno. */
bool simv_output_attach(void);
/* Copies their new bytes to the real ones; at any time. */
void simv_output_copy(void);
/* Writes the recorded calls to the trace, with the turn.  Returns false with errno. */
bool simv_trace_write(int fd);

/* ---- power.c */

/* Kills a machine's processes, and takes back a seeded part of what they have not synced. */
void simv_cut_power(uint32_t machine);

/* ---- stops.c */

/* Says why the simulation cannot go on, and where. */
int simv_report_stop(enum simk_upcall upcall);
/* Asks the thread that has the turn, which has used this much CPU time, where it spins. */
int simv_report_spin(uint64_t cpu_ns);
/* Says that the thread that has the turn sleeps in the kernel. */
int simv_report_block(void);
/* Starts gdb on the thread that has the turn.  Returns its process id, or -1. */
int simv_start_debugger(void);
