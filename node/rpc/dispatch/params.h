/* Strict readers of a call's arguments.
 *
 * 1. The first thing wrong answers the call, -32602 with a text that names argument and member;
 *    after it, and where an optional one is left out or null, a reader gives zero and false.  Look
 *    at c->done once, after the last.
 * 2. Quantities have no leading zeros and at most 64 digits; bytes an even number of digits.  As in
 *    go-ethereum, "" is zero or no bytes.
 * 3. What has a length is copied into the worker's arena: prepare and finish parts only. */
#pragma once

#include "node/rpc/blocks/source.h"

/* Between min and max of them?  False: answered. */
bool node_rpc_params(struct node_rpc_call *c, size_t min, size_t max);
/* Argument i, NULL when left out or null. */
const json_t *node_rpc_param(const struct node_rpc_call *c, size_t i);

/* Where a value stands, for complaints: "invalid argument 0: from: want ...". */
struct node_rpc_place {
    size_t argument;
    const char *member; /* NULL: the argument itself */
};
void node_rpc_bad(struct node_rpc_call *c, struct node_rpc_place at, const char *want);

/* A member of `object`, in any letter case as go-ethereum reads them; NULL when it is left out or
 * null, or `object` is none. */
const json_t *node_rpc_member(const json_t *object, const char *name);
/* The same as a boolean; false when left out. */
bool node_rpc_flag(struct node_rpc_call *c, size_t argument, const json_t *object,
                   const char *name);
/* `v` (NULL: left out) must be an object with no members but `names`, which blanks separate. Others
 * pass while they ask for nothing: null, false or empty.  False: answered. */
bool node_rpc_known(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                    const char *names);
/* `v` must be an object, or NULL for one that is left out.  False: answered. */
bool node_rpc_object(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v);
/* Does it ask for nothing? */
bool node_rpc_is_blank(const json_t *v);

/* v must be there (NULL complains).  True: *out filled. */
bool node_rpc_read_addr(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct td_addr *out);
bool node_rpc_read_hash(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct td_hash *out);
bool node_rpc_read_u256(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct exec_u256 *out);
bool node_rpc_read_u64(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                       uint64_t *out);
bool node_rpc_read_bool(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        bool *out);
bool node_rpc_read_bytes(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                         struct td_bytes *out);
/* A storage slot: 0x and 1 to 64 digits, zeros in front or not. */
bool node_rpc_read_slot(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct exec_u256 *out);

/* The slot of eth_getStorageAt and eth_getProof, which may also lack 0x or digits. */
bool node_rpc_read_key(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                       struct exec_u256 *out);
/* Returns the length of that string without its 0x. */
size_t node_rpc_key_digits(const json_t *v);

/* Arguments that are just one value each; they must be there. */
bool node_rpc_param_addr(struct node_rpc_call *c, size_t i, struct td_addr *out);
bool node_rpc_param_hash(struct node_rpc_call *c, size_t i, struct td_hash *out);
bool node_rpc_param_u64(struct node_rpc_call *c, size_t i, uint64_t *out);
/* False when left out. */
bool node_rpc_param_bool(struct node_rpc_call *c, size_t i);

/* ---- blocks by name */

struct node_rpc_block_ref {
    bool pending, by_hash, latest; /* latest: by that tag, or left out */
    bool safe, finalized, earliest;
    uint64_t number; /* of tags, too */
    struct td_hash hash;
};
/* A tag or a number; left out: latest. */
bool node_rpc_param_block(struct node_rpc_call *c, size_t i, struct node_rpc_block_ref *out);
/* EIP-1898, too: {"blockNumber"|"blockHash": .., "requireCanonical": ..}, or a hash as such. */
bool node_rpc_param_state_block(struct node_rpc_call *c, size_t i, struct node_rpc_block_ref *out);
/* Answers that there is no such block, in the words of go-ethereum's tracers. */
void node_rpc_fail_no_block(struct node_rpc_call *c, const struct node_rpc_block_ref *ref);
/* The number of a block that was named by tag or number, now; pending is latest. */
uint64_t node_rpc_block_now(const struct node_rpc_block_ref *ref,
                            const struct node_rpc_heads *heads);
static inline bool node_rpc_block_is_fixed(const struct node_rpc_block_ref *ref)
{
    return !ref->latest && !ref->pending && !ref->safe && !ref->finalized;
}
bool node_rpc_read_block(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                         struct node_rpc_block_ref *out);
