/* JSON-RPC to the nodes of a local network. */
#pragma once

#include <jansson.h>

#include "common/http/client.h"
#include "l1/calls/calls.h"
#include "testnet/network/network.h"

#define TESTNET_L1_TIMEOUT_MS 20000u

/* As node/rpc takes them. */
#define TESTNET_BATCH_MAX 100u
/* Blocks in one batch: the hashes of 16,384 transactions take 1.1 MB of an answer's 16 MiB. */
#define TESTNET_BATCH_BLOCKS_MAX 12u

void testnet_rpc_init(struct node_http_client *c, const struct testnet *t, uint32_t node,
                      uint32_t timeout_ms);
/* To the network's own L1, past all faults. */
void testnet_rpc_init_l1(struct node_http_client *c, const struct testnet *t);
/* One of anvil's methods that return nothing of use; false with c->why. */
bool testnet_rpc_do(struct node_http_client *c, const char *method, const char *params, ...)
    __attribute__((format(printf, 3, 4)));

/* The result, a new reference; NULL with c->why. `params` is JSON: "[]". */
json_t *testnet_rpc_call(struct node_http_client *c, const char *method, const char *params);

/* A result that is a quantity of at most 64 bits. */
bool testnet_rpc_number(uint64_t *out, struct node_http_client *c, const char *method,
                        const char *params);

/* Post a batch, whose ids are 0 .. count - 1, count <= TESTNET_BATCH_MAX; fills answers[count] with
 * borrowed objects of the reference returned, NULL where one is missing.  NULL with c->why. */
json_t *testnet_rpc_batch(struct node_http_client *c, struct td_bytes text, json_t **answers,
                          uint32_t count);

/* Connects to a node of either layer, at its newest block.  False if it does not answer.  The
 * caller frees out->rpc whatever the result. */
bool testnet_rpc_open(struct node_l1_at *out, const char *url);
/* Calls one view there.  False if it reverts or the node does not answer. */
bool testnet_rpc_view(const char *url, const struct td_addr *contract, struct l1_view view);

/* "0x1f" of at most 64 bits. */
bool testnet_quantity(uint64_t *out, const json_t *v);
/* Reads a quantity of at most 256 bits, and returns false for anything else. */
bool testnet_wei(struct td_wei *out, const json_t *v);
/* Asks for a balance at a block, which is a tag or a quantity.  Returns false with c->why. */
bool testnet_rpc_balance(struct td_wei *out, struct node_http_client *c,
                         const struct td_addr *account, const char *block);
