/* The nodes as processes: start, stop, and what one left in its log. */
#pragma once

#include "testnet/services/launch.h"

/* A node gets SIGTERM and this long to finish before SIGKILL. */
#define TESTNET_GRACE_MS 5000u
/* Of the prover, and of the nodes of a large network, which would leave L1 a hundredth of a core.
 */
#define TESTNET_NICE_MAX 19

struct testnet_program {
    const char *path;
    char *const *argv;
    const char *log;      /* appended to */
    bool bound;           /* it ends with this process, whatever ends this one */
    int nice;             /* 0 to 19, on top of this process's */
    bool is_watched;      /* see testnet_log_open */
    const char *variable; /* NAME=VALUE that it gets besides, or NULL */
    uint32_t files_max;   /* its hard limit of descriptors; 0: as this process's */
};
/* Opens a log for appending.  What a person has seen of a watched one, as on a terminal, no
 * simulated power cut takes back.  Returns a descriptor, or -1 with errno. */
int testnet_log_open(const char *path, bool is_watched);
/* Run it in a process group of its own, its environment without TANDEM_ variables.  0, or -1 with
 * errno. */
int testnet_run_program(struct testnet_process *out, const struct testnet_program *p);
/* This program, with a suffix to its name.  0, or -1 with errno. */
int testnet_own_program(char out[NODE_PATH_BYTES], const char *suffix);

/* Fills the program and the words of `tandem COMMAND --home DIR/nK`, as DIR/nK/program,
 * DIR/nK/flags and an operator's mistake change them.  Returns 0, or -1 with errno; the caller
 * frees `w` either way. */
int testnet_node_command(char program[NODE_PATH_BYTES], struct testnet_words *w,
                         const struct testnet *t, uint32_t node, const char *command);

/* Start `tandem start --home DIR/nK` in a process group of its own, its output appended to
 * DIR/nK/log, its environment without TANDEM_ variables, and fill t->nodes[node].  `bound`: it ends
 * with this process, whatever ends this one.  0, or -1 with errno. */
int testnet_spawn(struct testnet *t, uint32_t node, bool bound);
/* The same with `tandem-byz KIND`, which must lie beside this program. */
int testnet_spawn_byz(struct testnet *t, uint32_t node, const char *kind, bool bound);
/* Whether it does. */
bool testnet_has_byz(void);

/* SIGTERM to those that live, SIGKILL to what lives `grace_ms` later; returns when all are gone, or
 * after as long again.  Returns how many had to be killed. */
uint32_t testnet_stop(const struct testnet_process *list, uint32_t count, uint32_t grace_ms);

/* What runs beside the nodes, all nodes, their links, and L1.  A node that was paused goes on
 * first, to end in order.  Returns how many nodes had to be killed. */
uint32_t testnet_stop_nodes(const struct testnet *t);

/* The last `lines` lines of a file, each after `indent`; nothing when it cannot be read. */
void testnet_tail(FILE *out, const char *path, uint32_t lines, const char *indent);

/* The last one, without its end. */
void testnet_last_line(FILE *out, const char *path);

/* How waitpid's status reads: "exit code 74", "signal 9 (Killed)". */
void testnet_end_text(char out[64], int status);

/* Tells whether a network's processes inherit this NAME=VALUE.  TANDEM_… would set an option of
 * every node at once, which is wanted only of storage.form and node.guest_check. */
bool testnet_variable_passes(const char *entry);
