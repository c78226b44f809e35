/* `tandem testnet up`: what its parts share.
 *
 *     up.c           the order of a start, and the end
 *     up_options.c   what is wanted, and whether the folder's network is that
 *     up_children.c  signals, and the processes that have ended
 *     up_wait.c      until the network can be used
 *     up_live.c      the lines that show progress
 *
 * Functions that return int return an exit code, whose reason is on `err`. */
#pragma once

#include "testnet/network/genesis.h"
#include "testnet/network/live.h"
#include "testnet/network/restart.h"
#include "testnet/services/chains.h"

#define UP_RPC_TIMEOUT_MS 1000u

struct up {
    struct node_cli cli;
    struct testnet net;
    struct testnet_inputs inputs;
    FILE *out, *err; /* with --json, `out` is `err` */
    /* As typed; NULL where left out. */
    const char *dir, *nodes, *followers, *spares, *stake, *epoch, *base, *interval, *gas, *l1,
        *prover, *data, *memory, *profile, *chain_profile, *ordering, *protocol, *proofs, *chain_id,
        *accounts, *filler, *signers;
    struct testnet_chain_options chains;
    bool detach, fresh, faults, restart;
    bool existing;    /* the folder has the network already */
    bool picks_ports; /* in this start */
    int signals;      /* signalfd */
    bool stop;        /* asked to */
    bool reaped[TESTNET_NODES_MAX], service_reaped[TESTNET_SERVICES_MAX];
    bool reaps_nothing; /* a scenario waits with it, and sees to the processes itself */
    struct testnet_restarts restarts;
    bool deploy_failed;
    uint32_t living;
    bool terminal; /* lines can be drawn over */
    bool brief;    /* a person reads `out`, and has not asked for details */
};

/* ---- up_options.c */

/* Fills u->net from the options and the folder, which it does not change. */
int up_choose(struct up *u);

/* ---- up_children.c */

/* Blocks the signals that end the network, and SIGCHLD, and opens u->signals. */
int up_catch_signals(struct up *u);
/* Waits for a signal, at most so long, and reports the processes that have ended. */
void up_wait_signals(struct up *u, int timeout_ms);
/* With --restart, starts the daemons that are due. */
void up_restart(struct up *u);
/* Takes over the processes that `tandem testnet fault` has started again. */
void up_follow_faults(struct up *u);

/* ---- up_wait.c.  Each returns NODE_EXIT_OK at once when u->stop is set. */

/* Until every node has a block that was not there before. */
int up_wait_blocks(struct up *u, struct testnet_live *l);
/* Until L1 takes requests for the chain of `t`, which is this network or its second chain. */
int up_wait_deployment(struct up *u, const struct testnet *t);
/* After the first chain's deployment: until all that the options ask for can be used. */
int up_wait_features(struct up *u);

/* ---- up_live.c */

/* Shows what a start waits for.  On a terminal the line replaces the previous one, and
 * up_progress_clear must remove it before anything else is printed. */
void up_progress(struct up *u, const char *text);
void up_progress_clear(struct up *u);
/* Shows heights and settlement until u->stop is set, or all nodes have ended. */
int up_run_live(struct up *u, struct testnet_live *l);
