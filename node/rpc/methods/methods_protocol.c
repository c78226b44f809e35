/* tandem_getProtocol: the rules that the block after a given one runs by, unless it raises the
 * version. */
#include "base/core/versions.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"

static void put_quantity(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_quantity(t, v);
}

static void put_rules(struct node_text *t, const struct exec_chain *chain,
                      const struct exec_cursor *cursor)
{
    const uint32_t version = exec_cursor_version(cursor);
    const struct exec_prices prices = exec_chain_prices(chain, version);
    node_text_open(t, '{');
    put_quantity(t, "blockNumber", cursor->number);
    node_rpc_put_version(t, cursor);
    node_text_key(t, "baseFeeNext");
    node_text_u256(t, &cursor->base_fee);
    put_quantity(t, "nativePerGas", prices.native_per_gas);
    put_quantity(t, "gasPerPubdataByte", prices.gas_per_pubdata_byte);
    put_quantity(t, "gasLimit", chain->gas_limit);
    if (!td_protocol_has_targets(version))
        put_quantity(t, "nativeLimit", chain->native_limit);
    else
        put_quantity(t, "nativeThreshold", exec_native_threshold(cursor));
    put_quantity(t, "txGasMax", exec_tx_gas_max(chain, version));
    put_quantity(t, "txNativeMax", prices.tx_native_max);
    put_quantity(t, "txBytesMax", exec_tx_bytes_max(version));
    node_text_close(t, '}');
}

static void get_protocol(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_rpc_block_ref ref;
    struct node_chain_point point;
    uint64_t number;
    if (!node_rpc_params(c, 0, 1) || !node_rpc_param_state_block(c, 0, &ref) ||
        !node_rpc_state_number(c, &ref, &number))
        return;
    const enum td_error err = node_rpc_point_at(b, number, &point);
    if (err == TD_OK)
        put_rules(&c->out, &b->genesis->params, &point.cursor);
    node_rpc_fail_error(c, err, "block");
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_PROTOCOL[] = {
    {.name = "tandem_getProtocol", .prepare = get_protocol},
    {.name = NULL},
};
