/* The objects that calls take: a transaction that nobody signed, the state and the block as a call
 * is to see them. */
#pragma once

#include "node/rpc/dispatch/params.h"

/* Recovering each costs 50 µs; a block's gas pays for 1,200. */
#define NODE_RPC_AUTHORIZATIONS_MAX 256u

/* `v`, which is argument i or a part of it, as a call: lists and bytes in the worker's arena,
 * authorities recovered.  False: answered. */
bool node_rpc_read_tx(struct node_rpc_call *c, size_t i, const json_t *v, struct exec_tx *out);

/* movePrecompileToAddress */
struct node_rpc_move {
    bool given;
    struct td_addr to;
};

struct node_rpc_overrides {
    uint32_t count;
    struct exec_override *list;  /* in the worker's arena */
    struct node_rpc_move *moves; /* likewise, one for each of `list` */
};
/* `map` is argument i or a member of it; NULL: none. */
bool node_rpc_read_overrides(struct node_rpc_call *c, size_t i, const json_t *map,
                             struct node_rpc_overrides *out);

/* Answers that the override of `addr` has a fault, which reads like "is not a precompile". */
void node_rpc_fail_override(struct node_rpc_call *c, const struct td_addr *addr, const char *fault);

/* What block overrides have named. */
struct node_rpc_overridden {
    bool number; /* block numbers and hashes are no longer the chain's */
    bool base_fee;
};
/* Changes *env as `map` says, which is as above. */
bool node_rpc_read_block_overrides(struct node_rpc_call *c, size_t i, const json_t *map,
                                   struct exec_block_env *env, struct node_rpc_overridden *out);
