/* A home follows L1 from one era to the next.  [P-18.5]
 *
 *     L1 shows             the chain database goes to        the node
 *     a new era            the block where that began        runs consensus from there
 *     an era that ended    the last proven batch             only answers requests
 *
 * 1. The database is replaced in one rename.  If it had blocks that are dropped, it is kept as
 *    PATH.dropped-TIME, and their payloads wait in PATH.returning for the pool of the next era.
 * 2. Nothing here may run beside a node on the same home: TD_E_EXISTS. */
#pragma once

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "home/options.h"
#include "l1/calls/l1.h"
#include "storage/chain.h"

#define NODE_ERA_RETURNING ".returning"

/* Pointers are borrowed. */
struct node_era_home {
    const struct node_cli *cli;
    const char *url; /* of L1; NULL: l1.endpoints */
    struct node_genesis *genesis;
    const struct td_log *log;
    /* Filled by both functions. */
    struct node_l1_era_news at; /* what the home has followed */
    bool behind;                /* its database is not of its era */
    bool endorsed;              /* its key signs no more blocks in this era  [P-18.6] */
};

/* Sets genesis->era to what the home's files allow a node to do; needs no L1. */
void node_era_home_refresh(struct node_era_home *h);

/* The same by the database of `reader`; no file is changed. */
void node_era_home_inspect(struct node_era_home *h, struct store_chain_reader *reader);

/* Brings the home to the era in L1's newest final block, then looks at it.  After an error the
 * database is as it was, and a node on it only answers requests if its era is over. */
TD_MUST_CHECK enum td_error node_era_home_follow(struct node_era_home *h,
                                                 struct store_error *error);
