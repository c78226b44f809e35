/* Logs by criteria: which ones, and where they are.
 *
 *     index (8 bytes of each address and topic) ─▶ blocks that may ─▶ receipts ─▶ logs that do
 *
 * 1. An address list matches any of it; of topics, each position any of its alternatives, and a
 *    position without any matches everything that has one there or not.
 * 2. The index may name blocks that have none (8 bytes of a hash); it misses none. */
#pragma once

#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"

/* As go-ethereum has them. */
#define NODE_RPC_ADDRESSES_MAX 1000u
#define NODE_RPC_TOPICS_MAX 4u
#define NODE_RPC_ALTERNATIVES_MAX 1000u
#define NODE_RPC_TX_HASHES_MAX 200u

/* One block of memory that may be copied whole and freed with free(). */
struct node_rpc_criteria {
    uint32_t refs; /* of whoever shares it; the loop's */
    uint32_t addr_count, topic_count;
    uint32_t alternatives[NODE_RPC_TOPICS_MAX]; /* 0: any */
    bool by_hash;
    struct td_hash hash;
    struct node_rpc_block_ref from, to; /* tags mean what they name when the criteria are used */
    struct td_hash words[]; /* addresses in the first 20 bytes, then topics position by position */
};

size_t node_rpc_criteria_bytes(const struct node_rpc_criteria *k);
/* Argument i into c->keep; NULL: answered. */
struct node_rpc_criteria *node_rpc_param_criteria(struct node_rpc_call *c, size_t i);
/* The same of {"transactionHashes": [..]}, kept as the alternatives of one topic. */
struct node_rpc_criteria *node_rpc_param_hashes(struct node_rpc_call *c, size_t i);
/* Whether the range, as far as numbers bound it, has this block. */
bool node_rpc_range_has(const struct node_rpc_criteria *k, uint64_t height);
bool node_rpc_hash_matches(const struct node_rpc_criteria *k, const struct td_hash *hash);

bool node_rpc_log_matches(const struct node_rpc_criteria *k, const struct node_log *log);

/* Put an array of all that match in blocks [from, to]; false: answered with an error, a range or a
 * number of logs beyond the limits among them.  With `next`, the limits end the array early,
 * after a whole block, and *next is the first block that is still to be told. */
bool node_rpc_put_logs(struct node_rpc_call *c, const struct node_rpc_criteria *k, uint64_t from,
                       uint64_t to, uint64_t *next);
/* The same in the blocks that *k itself names. */
bool node_rpc_put_logs_named(struct node_rpc_call *c, const struct node_rpc_criteria *k);
