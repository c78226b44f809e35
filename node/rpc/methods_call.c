/* Runs that are no transactions: eth_call, eth_estimateGas, eth_createAccessList, and what a
 * transaction would cost. */
#include "node/rpc/format.h"
#include "node/rpc/loss.h"
#include "node/rpc/revert.h"
#include "node/rpc/stage.h"

enum kind { CALL, ESTIMATE, ACCESS_LIST };

struct run {
    struct node_rpc_stage stage;
    struct exec_call_result call;
    struct exec_estimate estimate;
    struct exec_access_result access;
};

/* Arguments: call, block, state overrides, block overrides.  False: answered. */
static bool run_call(struct node_rpc_call *c, struct run *run, enum kind kind)
{
    struct node_rpc_stage *s = &run->stage;
    enum td_error err = TD_OK;
    if (!node_rpc_params(c, 1, 4) ||
        !node_rpc_stage_init(s, c, (struct node_rpc_value){2, node_rpc_param(c, 2)},
                             (struct node_rpc_value){3, node_rpc_param(c, 3)}))
        return false;
    switch (kind) {
    case CALL:
        err = exec_call(&s->at, &s->tx, &run->call);
        break;
    case ESTIMATE:
        if (!node_rpc_loss_check_estimate(c, &s->at, &s->tx))
            return false;
        err = exec_estimate(&s->at, &s->tx, &run->estimate);
        break;
    case ACCESS_LIST:
        if (s->precompiles.any) {
            node_rpc_bad(c, (struct node_rpc_place){.argument = 2},
                         "an access list cannot be made with a precompile replaced or moved");
            return false;
        }
        err = exec_access_list(&s->at, &s->tx, &run->access);
        run->call = run->access.call;
        break;
    }
    node_rpc_fail_stage(c, err);
    return !c->done;
}

static bool judge(struct node_rpc_call *c, enum exec_tx_verdict v)
{
    if (v != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(v));
    return v == EXEC_TX_OK;
}

static void call(struct node_rpc_call *c)
{
    struct run run;
    if (!run_call(c, &run, CALL) || !judge(c, run.call.verdict))
        return;
    if (!run.call.receipt.success) {
        node_rpc_fail_capped(c, &run.call, run.stage.tx.gas_limit);
        node_rpc_fail_run(c, &run.call);
        return;
    }
    /* Of a creation, wallets expect the code that would be there. */
    struct td_bytes output = run.stage.tx.is_create
                                 ? exec_state_code(run.call.state, &run.call.receipt.created)
                                 : run.call.receipt.output;
    node_text_hex(&c->out, output.ptr, output.len);
    node_rpc_answer(c);
}

/* False: answered with why not. */
static bool estimated(struct node_rpc_call *c, const struct run *run)
{
    const struct exec_estimate *e = &run->estimate;
    const char *cap =
        e->cap == EXEC_CAP_NONE ? "" : exec_cap_text(e->cap, exec_env_version(&run->stage.env));
    if (e->cap == EXEC_CAP_NONE && e->call.capped)
        cap = "exceeds this node's rpc.gas_cap";
    switch (e->verdict) {
    case EXEC_ESTIMATE_OK:
        return true;
    case EXEC_ESTIMATE_REFUSED:
        (void)judge(c, e->call.verdict);
        break;
    case EXEC_ESTIMATE_FAILED:
        if (e->cap == EXEC_CAP_NONE)
            node_rpc_fail_run(c, &e->call);
        else
            node_rpc_fail(c, NODE_RPC_SERVER, "%s: %s", exec_status_text(e->call.receipt.status),
                          cap);
        break;
    case EXEC_ESTIMATE_ALLOWANCE:
        node_rpc_fail(c, NODE_RPC_SERVER, "gas required exceeds allowance (%llu)%s%s%s",
                      (unsigned long long)e->highest, cap[0] == '\0' ? "" : ": ", cap,
                      e->call.met_closed ? NODE_RPC_MET_CLOSED
                                         : node_rpc_missing_text(e->call.missing));
        break;
    }
    return false;
}

static void estimate_gas(struct node_rpc_call *c)
{
    struct run run;
    if (run_call(c, &run, ESTIMATE) && estimated(c, &run))
        node_rpc_answer_quantity(c, run.estimate.gas);
}

static void create_access_list(struct node_rpc_call *c)
{
    struct run run;
    char text[NODE_RPC_RUN_TEXT_BYTES];
    if (!run_call(c, &run, ACCESS_LIST) || !judge(c, run.call.verdict))
        return;
    node_text_open(&c->out, '{');
    node_text_key(&c->out, "accessList");
    node_text_open(&c->out, '[');
    for (uint32_t i = 0; i < run.access.count; i++) {
        const struct exec_access *a = &run.access.list[i];
        node_text_item(&c->out);
        node_text_open(&c->out, '{');
        node_text_key(&c->out, "address");
        node_text_hex(&c->out, a->addr.b, TD_ADDR_BYTES);
        node_text_key(&c->out, "storageKeys");
        node_text_open(&c->out, '[');
        for (uint32_t k = 0; k < a->slot_count; k++) {
            node_text_item(&c->out);
            node_text_word(&c->out, &a->slots[k]);
        }
        node_text_close(&c->out, ']');
        node_text_close(&c->out, '}');
    }
    node_text_close(&c->out, ']');
    if (!run.call.receipt.success) {
        node_rpc_run_text(text, &run.call);
        node_text_put_string(&c->out, "error", text);
    } else if (!run.access.settled) {
        node_text_put_string(&c->out, "error", "the list is incomplete: each run touches more");
    }
    node_text_key(&c->out, "gasUsed");
    node_text_quantity(&c->out, run.call.receipt.gas_used);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

/* ---- tandem_estimateFee: an estimate and what its gas is made of */

static void put_quantity(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_quantity(t, v);
}

static void estimate_fee(struct node_rpc_call *c)
{
    struct run run;
    if (!run_call(c, &run, ESTIMATE) || !estimated(c, &run))
        return;
    const struct exec_call_result *r = &run.estimate.call;
    struct exec_u256 fee, gas = exec_u256_of(run.estimate.gas);
    struct node_chain_point after;
    node_chain_lock(c->rpc->backend.chain);
    enum td_error err = node_chain_point_at(c->rpc->backend.chain, run.stage.state.number, &after);
    node_chain_unlock(c->rpc->backend.chain);
    node_rpc_fail_error(c, err, "block");
    if (c->done)
        return;
    const struct exec_u256 base_fee =
        run.stage.overridden.base_fee ? run.stage.env.base_fee : after.cursor.base_fee;
    if (exec_u256_mul_checked(&fee, &gas, &base_fee)) {
        node_rpc_bad(c, (struct node_rpc_place){3, "baseFeePerGas"}, "the fee exceeds 256 bits");
        return;
    }
    node_text_open(&c->out, '{');
    put_quantity(&c->out, "gas", run.estimate.gas);
    put_quantity(&c->out, "gasUsed", r->receipt.gas_used);
    put_quantity(&c->out, "nativeUsed", r->receipt.native_used);
    put_quantity(&c->out, "nativeGas", r->native_gas);
    put_quantity(&c->out, "pubdataBytes", r->receipt.pubdata_bytes);
    put_quantity(&c->out, "pubdataGas", r->pubdata_gas);
    node_text_key(&c->out, "baseFeePerGas");
    node_text_u256(&c->out, &base_fee);
    node_text_key(&c->out, "fee");
    node_text_u256(&c->out, &fee);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_CALLS[] = {
    {.name = "eth_call", .prepare = call},
    {.name = "eth_estimateGas", .prepare = estimate_gas},
    {.name = "eth_createAccessList", .prepare = create_access_list},
    {.name = "tandem_estimateFee", .prepare = estimate_fee},
    {.name = NULL},
};
