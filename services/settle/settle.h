/* The settlement daemon as a library: takes a node's batches to L1 (docs/internals/settlement.md,
 * "Client"). The caller owns the clock's pace and the signals: it opens, steps once a second, and
 * closes. Functions that return int return an exit code (common/exit_codes.h). */
#pragma once

#include <stdio.h>

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "common/config/options.h"
#include "services/txmgr/txmgr.h"

#define SETTLE_TEXT_BYTES 240u

/* Pointers are borrowed until node_settle_close. */
struct node_settle_config {
    const struct node_config *options; /* the sections [l1] and [prover] */
    const char *home;                  /* of the job store */
    const char *archive;               /* the folder of chain/batch/archive.h */
    const char *database; /* the node's, only read; NULL: escape batches are not checked */
    const struct node_genesis *genesis;
    const struct td_log *log;
    FILE *err; /* gets the reason when node_settle_open fails */
    struct l1_rpc *rpc;
    struct td_addr validator;         /* whose turn this node takes; zero: nobody's */
    const struct node_cli *cli;       /* for the outbox */
    const struct td_secp_key *secret; /* of the account; NULL: nothing is sent or proven */
};

struct settle;

/* *out is NULL unless the result is NODE_EXIT_OK. */
int node_settle_open(struct settle **out, const struct node_settle_config *config);
/* Look at L1, do what is due, and write status.json.  After a result other than NODE_EXIT_OK, whose
 * reason is logged, only node_settle_close may follow. */
int node_settle_step(struct settle *s);
/* NULL is allowed. */
void node_settle_close(struct settle *s);
