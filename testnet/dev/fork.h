/* The running chain that `tandem dev` forks, asked through its JSON-RPC.
 *
 * 1. Each request blocks the process until it is answered.
 * 2. Every failure is TD_E_IO or false, and `why` explains it without the URL's credentials. */
#pragma once

#include "common/http/client.h"
#include "node/rpc/filters/logs.h"

#define DEV_FORK_LATEST UINT64_MAX
#define DEV_WHY_BYTES 480u

struct dev_fork {
    struct node_http_client client;
    struct node_block block;   /* the last one that both chains share; without transactions */
    struct exec_cursor cursor; /* after it */
    struct exec_u256 randao;   /* that block's PREVRANDAO */
    struct exec_chain params;
    uint64_t waited_ns; /* for all answers so far */
    char why[DEV_WHY_BYTES];
};

/* Reads the rules after block `height`, or DEV_FORK_LATEST.  Call dev_fork_reset after a failure
 * too. */
bool dev_fork_init(struct dev_fork *f, const char *url, uint64_t height);
/* Closes the connection; a zeroed fork is allowed. */
void dev_fork_reset(struct dev_fork *f);

/* Reads an account after f->block.  *code is the caller's to free, also after an error. */
TD_MUST_CHECK enum td_error dev_fork_account(struct dev_fork *f, const struct td_addr *addr,
                                             struct exec_account *out, uint8_t **code);
/* Reads a slot after f->block. */
TD_MUST_CHECK enum td_error dev_fork_slot(struct dev_fork *f, const struct td_addr *addr,
                                          const struct exec_u256 *slot, struct exec_u256 *out);
/* Reads a block as f->block has it. */
TD_MUST_CHECK enum td_error dev_fork_header(struct dev_fork *f, uint64_t height,
                                            struct node_block *out);
/* Finds a block, or with `tx` a transaction's block.  TD_E_NOTFOUND: none up to f->block. */
TD_MUST_CHECK enum td_error dev_fork_height(struct dev_fork *f, const struct td_hash *hash, bool tx,
                                            uint64_t *height);
/* Answers the call with what the forked chain says to it. */
void dev_fork_forward(struct dev_fork *f, struct node_rpc_call *c);
/* Gives the forked chain's result of the call's method for `params`, which it takes.  The caller
 * frees the result.  NULL: the call is answered with an error. */
json_t *dev_fork_result(struct dev_fork *f, struct node_rpc_call *c, json_t *params);
/* Adds the matching logs of blocks [from, to] to c->out, or answers with an error. */
void dev_fork_logs(struct dev_fork *f, struct node_rpc_call *c, const struct node_rpc_criteria *k,
                   uint64_t from, uint64_t to);
