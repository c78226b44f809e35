/* Runs a tree of unchanged programs in virtual time, with every thread switch, random byte and disk
 * fault decided by a seed.  docs/internals/simulator.md explains the method.
 *
 *     caller ─▶ launcher: namespaces ─▶ supervisor, process 1 ─▶ the program and its children */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/types.h"
#include "testnet/virtual/kernel/control.h"

#define SIMV_LIBRARY "libtandem-sim.so"
#define SIMV_INPUT SIMK_DISK "/scenario.toml"
#define SIMV_CORES_MAX 64u
/* Four groups of four hex digits, with dashes between them. */
#define SIMV_FINGERPRINT_BYTES 20u

struct simv_result {
    bool has_run; /* the members below are set */
    uint64_t digest, calls, virtual_ns, cpu_ns;
    uint64_t failure_call; /* as control.h marks it; 0: none is */
};

struct simv_options {
    uint64_t seed;
    uint64_t limit_ns; /* of virtual time */
    uint64_t spin_ns;  /* of CPU time that a thread may use between two system calls */
    uint64_t stall_ns; /* the longest, of any process; 0: they do not stall */
    uint32_t cores;    /* that programs are told of */
    const char *library;
    char *program; /* its path */
    char *const *argv;
    char *const *variables; /* NAME=VALUE, and then NULL */
    const char *copy;       /* an absolute folder whose place a writable copy takes; or NULL */
    const char *hidden;     /* an absolute folder that is to look empty; or NULL */
    const char *folder;     /* the absolute one in which the program starts; NULL: the caller's */
    struct td_bytes input;  /* the content of SIMV_INPUT, unless it is empty */
    int trace;              /* a descriptor for the list of calls; or -1 */

    bool stops; /* and starts gdb, at the first call that meets the next three */
    uint64_t stop_call, stop_ns;
    const char *stop_process; /* a part of its name, or "" */

    /* If set, it is called when all processes have ended, in a child process that can write to the
     * host, with the path of the simulated disk and the run's exit code.  It returns the exit code.
     */
    int (*collect)(void *ctx, const char *disk, int code, const struct simv_result *run);
    void *ctx;
};

/* Runs the program, whose output goes to descriptors 1 and 2, and returns its exit code, or 128
 * plus the signal that ended it.  Else it says why on descriptor 2, and returns
 * NODE_EXIT_UNAVAILABLE if this machine cannot simulate, NODE_EXIT_UNSIMULATED, NODE_EXIT_HUNG,
 * NODE_EXIT_INTERNAL or NODE_EXIT_IO.  After a stop for gdb it returns 0. */
int simv_run(const struct simv_options *options, struct simv_result *out);

/* Sums up what must be equal for a seed to replay, in this order: the programs with their
 * libraries, the kernel, the processor's features, and the command with its environment. */
void simv_fingerprint(char out[SIMV_FINGERPRINT_BYTES], const struct simv_options *options);
/* Returns the name of a group of the fingerprint, such as "the kernel". */
const char *simv_fingerprint_part(size_t index);

/* Copies a file, or what a folder holds into another that may exist.  Returns false after `cp` has
 * said why. */
bool simv_copy(const char *from, const char *to);
