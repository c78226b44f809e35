/* What names the node and its chain: web3_, net_, and eth_'s constants. */
#include <stdio.h>

#include "node/rpc/dispatch/params.h"
#include "node/rpc/rpc_internal.h"
#include "td_version.h"

static void client_version(struct node_rpc_call *c)
{
    if (!node_rpc_params(c, 0, 0))
        return;
    char version[128];
    snprintf(version, sizeof version, "tandem/v%s-%s/linux", TD_VERSION, TD_COMMIT);
    node_text_cstring(&c->out, version);
    node_rpc_answer(c);
}

static void sha3(struct node_rpc_call *c)
{
    struct td_bytes data;
    struct td_hash hash;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_read_bytes(c, (struct node_rpc_place){.argument = 0},
                                                          node_rpc_param(c, 0), &data))
        return;
    td_keccak256(&hash, data.ptr, data.len);
    node_text_hex(&c->out, hash.b, TD_HASH_BYTES);
    node_rpc_answer(c);
}

static void chain_id(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_rpc_answer_quantity(c, c->rpc->backend.genesis->chain_id);
}

static void net_version(struct node_rpc_call *c)
{
    if (!node_rpc_params(c, 0, 0))
        return;
    node_text_open(&c->out, '"');
    node_text_decimal(&c->out, c->rpc->backend.genesis->chain_id);
    node_text_close(&c->out, '"');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_NODE[] = {
    {.name = "web3_clientVersion", .prepare = client_version},
    {.name = "web3_sha3", .prepare = sha3},
    {.name = "net_version", .prepare = net_version},
    {.name = "eth_chainId", .prepare = chain_id},
    {.name = NULL},
};
