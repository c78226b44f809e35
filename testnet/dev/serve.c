/* What happens around the node's methods: calls about blocks before a fork are passed on, and the
 * pending block has the pool's transactions. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "testnet/dev/dev_internal.h"

/* What the argument names. */
enum subject {
    BLOCK,
    STATE,    /* after a block */
    ESTIMATE, /* the same, but after the pending block if it is left out */
    TX,
    RANGE, /* an object with fromBlock */
};

static const struct route {
    const char *method;
    enum subject subject;
    size_t argument;
} ROUTES[] = {
    {"debug_getRawBlock", BLOCK, 0},
    {"debug_getRawHeader", BLOCK, 0},
    {"debug_getRawReceipts", BLOCK, 0},
    {"debug_getRawTransaction", TX, 0},
    {"debug_traceBlockByHash", BLOCK, 0},
    {"debug_traceBlockByNumber", BLOCK, 0},
    {"debug_traceCall", STATE, 1},
    {"debug_traceTransaction", TX, 0},
    {"erigon_getHeaderByNumber", BLOCK, 0},
    {"eth_call", STATE, 1},
    {"eth_createAccessList", ESTIMATE, 1},
    {"eth_estimateGas", ESTIMATE, 1},
    {"eth_getBalance", STATE, 1},
    {"eth_getBlockByHash", BLOCK, 0},
    {"eth_getBlockByNumber", BLOCK, 0},
    {"eth_getBlockReceipts", BLOCK, 0},
    {"eth_getBlockTransactionCountByHash", BLOCK, 0},
    {"eth_getBlockTransactionCountByNumber", BLOCK, 0},
    {"eth_getCode", STATE, 1},
    {"eth_getHeaderByHash", BLOCK, 0},
    {"eth_getHeaderByNumber", BLOCK, 0},
    {"eth_getRawTransactionByBlockHashAndIndex", BLOCK, 0},
    {"eth_getRawTransactionByBlockNumberAndIndex", BLOCK, 0},
    {"eth_getRawTransactionByHash", TX, 0},
    {"eth_getStorageAt", STATE, 2},
    {"eth_getStorageValues", STATE, 1},
    {"eth_getTransactionByBlockHashAndIndex", BLOCK, 0},
    {"eth_getTransactionByBlockNumberAndIndex", BLOCK, 0},
    {"eth_getTransactionByHash", TX, 0},
    {"eth_getTransactionCount", STATE, 1},
    {"eth_getTransactionReceipt", TX, 0},
    {"eth_simulateV1", STATE, 1},
    {"ots_getBlockDetails", BLOCK, 0},
    {"ots_getBlockDetailsByHash", BLOCK, 0},
    {"ots_getBlockTransactions", BLOCK, 0},
    {"ots_getInternalOperations", TX, 0},
    {"ots_getTransactionError", TX, 0},
    {"ots_hasCode", STATE, 1},
    {"ots_traceTransaction", TX, 0},
    {"tandem_estimateFee", ESTIMATE, 1},
    {"tandem_getDataMode", STATE, 1},
    {"tandem_getProtocol", STATE, 0},
    {"trace_block", BLOCK, 0},
    {"trace_call", STATE, 2},
    {"trace_callMany", STATE, 1},
    {"trace_filter", RANGE, 0},
    {"trace_get", TX, 0},
    {"trace_replayBlockTransactions", BLOCK, 0},
    {"trace_replayTransaction", TX, 0},
    {"trace_transaction", TX, 0},
};

static const struct route *route_of(const struct node_rpc_call *c)
{
    for (size_t i = 0; i < sizeof ROUTES / sizeof ROUTES[0]; i++)
        if (strcmp(ROUTES[i].method, c->method->name) == 0)
            return &ROUTES[i];
    return NULL;
}

/* Takes `value`.  Arguments before it must be there. */
static void set_argument(struct node_rpc_call *c, size_t i, json_t *value)
{
    json_t *params = json_object_get(c->root, "params");
    if (i == json_array_size(params))
        (void)json_array_append_new(params, value);
    else
        (void)json_array_set_new(params, i, value);
}

/* ---- blocks before the fork */

static bool is_older_tx(struct node_rpc_call *c, struct dev *d)
{
    struct node_mempool_tx pooled;
    struct td_hash hash;
    uint64_t height;
    uint32_t place;
    if (!node_rpc_param_hash(c, 0, &hash) || dev_chain_tx(&d->chain, &hash, &height, &place) ||
        node_mempool_find(d->pool, &hash, &pooled))
        return false;
    const enum td_error err = dev_fork_height(&d->chain.fork, &hash, true, &height);
    if (err != TD_E_NOTFOUND)
        node_rpc_fail_error(c, err, "transaction");
    return err == TD_OK;
}

/* A tag is replaced by its number, since it means another block there. */
static bool is_older_block(struct node_rpc_call *c, const struct dev *d, const struct route *route)
{
    const json_t *v = node_rpc_param(c, route->argument);
    struct node_rpc_block_ref ref = {.by_hash = false};
    struct exec_u256 number;
    uint64_t height;
    if (json_is_number(v) && dev_number(&number, NULL, v)) /* as Otterscan sends it */
        ref.number = number.w[0];
    else if (!node_rpc_param_state_block(c, route->argument, &ref))
        return false;
    if (ref.pending || node_rpc_height(c, &ref, &height) != TD_OK ||
        !dev_chain_is_forked(&d->chain, route->subject == BLOCK ? height : height + 1u))
        return false;
    if (!ref.by_hash && !json_is_number(v))
        set_argument(c, route->argument, json_sprintf("0x%" PRIx64, height));
    return true;
}

static void refuse_older_range(struct node_rpc_call *c, const struct dev *d)
{
    struct node_rpc_block_ref from;
    if (node_rpc_read_block(c, (struct node_rpc_place){0, "fromBlock"},
                            node_rpc_member(node_rpc_param(c, 0), "fromBlock"), &from) &&
        dev_chain_is_forked(&d->chain, from.number))
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "fromBlock must be after the fork, at block %" PRIu64
                      ": ask the forked chain for the blocks up to there",
                      d->chain.records[0].last);
}

static void pass_on_older(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    const struct route *route = route_of(c);
    if (route->subject == RANGE)
        refuse_older_range(c, d);
    else if (route->subject == TX ? is_older_tx(c, d) : is_older_block(c, d, route))
        dev_fork_forward(&d->chain.fork, c);
}

/* ---- the pending block */

/* Mines the pool's transactions for the time of one call, which then asks for the latest block. */
static void prepare_pending(struct node_rpc_call *c, const struct route *route)
{
    struct dev *d = dev_of(c);
    const uint64_t head = dev_chain_head(&d->chain);
    if (route->subject == ESTIMATE && json_array_size(c->params) > 0 &&
        node_rpc_param(c, route->argument) == NULL)
        set_argument(c, route->argument, json_string("pending"));
    const char *tag = json_string_value(node_rpc_param(c, route->argument));
    /* The pending nonce is the pool's, which counts more than one block takes. */
    if (tag == NULL || strcmp(tag, "pending") != 0 ||
        strcmp(route->method, "eth_getTransactionCount") == 0)
        return;
    node_rpc_fail_error(c, dev_mine_tentatively(d), "pending block");
    if (dev_chain_head(&d->chain) > head)
        set_argument(c, route->argument, json_string("latest"));
}

void dev_serve(void *dev, struct node_rpc_call *c, struct node_rpc_worker *w)
{
    struct dev *d = dev;
    const struct route *route = route_of(c);
    const uint64_t head = dev_chain_head(&d->chain);
    const uint32_t changes = d->chain.changes.count;
    d->call = c;
    if (route != NULL)
        prepare_pending(c, route);
    if (route != NULL && d->chain.forked && json_array_size(c->params) > route->argument)
        node_rpc_call_part(c, pass_on_older, w);
    if (d->chain.forked && strcmp(c->method->name, "eth_feeHistory") == 0)
        dev_serve_fee_history(d, c, w);
    else
        node_rpc_call_whole(c, w);
    if (route != NULL)
        dev_chain_cut(&d->chain, head, changes);
    d->call = NULL;
}

bool dev_try(struct node_rpc_call *c, const json_t *tx, uint64_t *gas)
{
    struct dev *d = dev_of(c);
    const uint64_t head = dev_chain_head(&d->chain);
    const uint32_t changes = d->chain.changes.count;
    struct node_rpc_call trial = {
        .method = node_rpc_method_find(c->rpc, gas != NULL ? "eth_estimateGas" : "eth_call"),
        .rpc = c->rpc,
        .worker = c->worker,
        .request = c->request,
        .root = json_pack("{s[Os]}", "params", tx, "pending")};
    trial.params = json_object_get(trial.root, "params");
    node_text_init(&trial.out, c->out.max);
    prepare_pending(&trial, route_of(&trial));
    if (!trial.done) /* not as a part, which would take back c's memory */
        trial.method->prepare(&trial);
    dev_chain_cut(&d->chain, head, changes);
    if (trial.code != NODE_RPC_OK) {
        const struct node_text unused = c->out;
        c->out = trial.out;
        c->code = trial.code;
        c->done = true;
        trial.out = unused;
    } else if (gas != NULL) {
        *gas = strtoull(trial.out.ptr + 1, NULL, 16); /* a quantity in quotes */
    }
    node_text_free(&trial.out);
    json_decref(trial.root);
    return !c->done;
}
