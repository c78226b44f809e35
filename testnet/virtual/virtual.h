/* What the commands share that run something in the simulator: their flags, the environment of the
 * simulated programs, and the lines before and after a run. */
#pragma once

#include "home/options.h"
#include "testnet/virtual/supervisor/supervisor.h"

/* Where a scenario has its network in the simulator. */
#define TESTNET_VIRTUAL_NETWORK SIMK_DISK "/net"

/* Marks the folder of a swarm's seeds.  That changes while they run, and may lie in a project whose
 * test runner looks through all folders.  So it looks empty to the scenarios in it. */
#define TESTNET_SWARM_MARK ".swarm"

/* As typed; NULL where left out. */
struct testnet_virtual_flags {
    const char *limit, *spin_limit, *cores, *stall, *copy, *env;
    const char *trace, *stop_at, *stop_in, *fingerprint;
};

/* Entries for a command's table of flags. */
#define TESTNET_VIRTUAL_FLAGS(f)                                                                   \
    {.name = "--limit", .value = &(f)->limit},                                                     \
        {.name = "--spin-limit", .value = &(f)->spin_limit},                                       \
        {.name = "--cores", .value = &(f)->cores}, {.name = "--stall", .value = &(f)->stall},      \
        {.name = "--copy", .value = &(f)->copy}, {.name = "--env", .value = &(f)->env},            \
        {.name = "--trace", .value = &(f)->trace}, {.name = "--stop-at", .value = &(f)->stop_at},  \
        {.name = "--stop-in", .value = &(f)->stop_in},                                             \
    {                                                                                              \
        .name = "--fingerprint", .value = &(f)->fingerprint                                        \
    }

#define TESTNET_VIRTUAL_USAGE                                                                      \
    "  --limit TIME        of virtual time; 3h\n"                                                  \
    "  --spin-limit TIME   of CPU time between two system calls of a thread; 60s\n"                \
    "  --cores N           that programs are told of; 2\n"                                         \
    "  --stall TIME        any call may stall for up to so long, as on a busy machine\n"           \
    "  --copy DIR          a writable copy takes its place; all else is read-only\n"               \
    "  --env A,B=VALUE     further variables to pass or set\n"                                     \
    "  --trace FILE        list every system call; `tandem sim diff` compares two lists\n"         \
    "  --stop-at CALL|TIME start gdb at that call's number, or at a time of the logs: "            \
    "08:00:41.5\n"                                                                                 \
    "  --stop-in NAME      and only in a process with this in its name, such as 'start n2'\n"      \
    "  --fingerprint F     warn if F, from an earlier run's first line, is not this run's"

struct testnet_virtual {
    const struct node_cli *cli;
    FILE *out; /* for the simulator's own lines */
    FILE *err;
    struct testnet_virtual_flags flags;
    uint64_t seed;
    char *const *argv;           /* argv[0] is looked for in PATH, and then beside this program */
    const char *folder, *hidden; /* these three as in struct simv_options */
    struct td_bytes input;
    /* The command that repeats the run, without the flags above and the seed: words before them,
     * and words behind them.  Each list ends with NULL. */
    const char *const *before, *const *behind;
    int (*collect)(void *ctx, const char *disk, int code,
                   const struct simv_result *run); /* as in struct simv_options */
    void *ctx;
    struct simv_result result; /* is filled */
};

/* Returns the first of the flags that is given, or NULL. */
const char *testnet_virtual_flag_given(const struct testnet_virtual_flags *flags);
/* Runs v->argv, and returns an exit code as simv_run does, or NODE_EXIT_USAGE. */
int testnet_virtual_run(struct testnet_virtual *v);

/* `tandem sim run` and `tandem sim diff`. */
int testnet_sim_run(FILE *out, FILE *err, int argc, char **argv);
int testnet_sim_diff(FILE *out, FILE *err, int argc, char **argv);
