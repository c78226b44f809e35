/* The thread that keeps the lookup index of a converted database (node/index/lookup.h), and what
 * the log and the users hear of its problems.  Execution and consensus never wait for it. */
#pragma once

#include "node/index/lookup.h"
#include "node/rpc/rpc.h"

struct node_rpc_call;

/* Sets r->lookups if the chain has a mark, and otherwise removes the files of an earlier one.  It
 * returns once the buffer is refilled.  Errors are those of node_lookup_new. */
TD_MUST_CHECK enum td_error node_rpc_lookups_start(struct node_rpc *r);
/* Lets the thread merge files, as long as that leaves so much of the disk free. */
void node_rpc_lookups_allow_merges(struct node_rpc *r, uint64_t min_free_bytes);
/* Ends the thread and frees the index, after the workers have ended. */
void node_rpc_lookups_stop(struct node_rpc *r);
/* Returns the index to any thread, or NULL if the database has all its rows. */
struct node_lookup *node_rpc_lookup(const struct node_rpc *r);
/* Answers the call with the reason if a search failed with TD_E_BUSY, and returns err. */
enum td_error node_rpc_lookup_explain(struct node_rpc_call *c, enum td_error err);
