/* A node as a program: the shell, the servers around it, signals, and the log line that says ready.
 *
 *     options, genesis, keys ──▶ shell ──▶ RPC workers ──▶ HTTP, WebSocket, ops pages ──▶ "ready"
 *                                  └── loop until SIGINT, SIGTERM or an exit code of its own
 *
 * Everything that can fail does so before the first block is signed, with what, where and what to
 * do; ports are bound before anything is announced. */
#pragma once

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "common/config/options.h"
#include "home/options.h"
#include "l1/calls/l1.h"
#include "node/run/page_files.h"
#include "node/signer/home.h"

struct node_run_options {
    const struct node_config *config;
    const struct node_genesis *genesis;
    const struct td_secp *secp;
    const struct td_secp_key *key;           /* NULL: follower, or the key is at `remote` */
    const struct node_signer_remote *remote; /* NULL: none */
    const struct envelope_key *envelope_key; /* these two: node_shell_options */
    bool replace_envelope_key;
    const struct td_secp_key *payer; /* of /encrypted; NULL: none */
    uint8_t transport[32];           /* secret */
    const char *guard_path, *database_path, *name;
    const struct node_shell_l1 *l1; /* NULL: nobody reads L1 */
    const struct node_cli *cli;     /* of the home, for its files' names */
    const char *archive; /* folder for L1 and provers, or NULL; archive_runs: provers, too */
    bool archive_runs;
    const char *guest;           /* as in node_shell_options */
    struct node_l1_era_news era; /* what the home has followed of L1 */
    uint32_t era_again_s;        /* unless 0: that has failed, and is due again after this time */
    const char *fault_home;      /* NULL: no faults; else of common/fault/fault.h */
    struct node_page_files page_files;
    const struct td_log *log;
    /* [loop] At SIGHUP, whose default it is to end the process; NULL: that. */
    void (*hangup)(void *ctx);
    void *hangup_ctx;
};

/* In place of an exit code: L1 has left options->era (eras.h). */
#define NODE_RUN_ERA_OVER (-3)

/* Run until told to stop; returns an exit code of common/exit_codes.h.  A complaint of at most
 * three lines goes to `err` when the node could not start. */
int node_run(const struct node_run_options *options, FILE *err);
