/* Runs a shell script under a keeper: a child process that adopts whatever the script starts, also
 * daemons that leave its session, and ends all of it when the shell ends, when the keeper gets
 * SIGTERM, or when the keeper's parent ends in any way.  They get SIGTERM, and SIGKILL after
 * TESTNET_GRACE_MS.  After SIGUSR1 they get SIGKILL at once.
 *
 * In the simulator a script is a machine of its own, which its log names. */
#pragma once

#include <stddef.h>
#include <sys/types.h>

/* What the script could not be started with, as in a shell. */
#define SCENARIO_EXIT_NOT_RUN 126

struct scenario_variable {
    const char *name;
    const char *value; /* NULL: it is not set */
};

struct scenario_script {
    const char *text;   /* for /bin/sh -c */
    const char *folder; /* its working directory */
    const char *log;    /* its standard output and error are appended there */
    /* They go into the caller's environment, from which TANDEM_ variables are removed first. */
    const struct scenario_variable *variables;
    size_t variable_count;
};

/* Returns the keeper, for the caller to reap, or -1 with errno.  It exits once nothing of the
 * script is left, with the shell's exit status, or 128 + n after signal n.  If its own signal
 * came before the shell's end, it dies of a signal instead.  The caller has SIGTERM, SIGUSR1 and
 * SIGCHLD blocked. */
pid_t scenario_keeper_start(const struct scenario_script *script);
