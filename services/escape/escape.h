/* `tandem escape` as a library: takes waiting requests into finalized batches without any validator
 * (docs/use/escape.md). */
#pragma once

#include "base/host/log.h"
#include "chain/genesis/genesis.h"
#include "home/options.h"

/* Pointers are borrowed. */
struct node_escape_options {
    const struct node_cli *cli; /* loaded */
    FILE *out, *err;
    const char *url;    /* of L1; NULL: l1.endpoints */
    const char *sender; /* key file of the account that pays; NULL: l1.keystore */
    bool has_request;   /* false: all that L1 has at the start */
    uint64_t request;
    struct td_addr beneficiary; /* of the proofs; zero: l1.beneficiary, else the sender */
    bool status;                /* only say what comes next */
    bool own_worker;            /* run `tandem prover work` beside this process */
};

/* Returns an exit code when the requests are final, which may take days.  Call it before threads
 * are made. */
int node_escape_run(const struct node_escape_options *options);
