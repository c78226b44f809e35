/* Runs that are no transactions: eth_call, eth_estimateGas, eth_createAccessList, and what a
 * transaction would cost. */
#include "node/rpc/blocks/format.h"
#include "node/rpc/evm/access_list.h"
#include "node/rpc/evm/revert.h"
#include "node/rpc/evm/stage.h"
#include "node/rpc/methods/loss.h"

enum kind { CALL, ESTIMATE, ACCESS_LIST };

struct run {
    struct node_rpc_stage stage;
    struct exec_call_result call;
    struct exec_estimate estimate;
    struct node_access_list access;
};

/* For an access list go-ethereum completes the fees, and leaves precompiles in place.  False:
 * answered. */
static bool ready_for_list(struct node_rpc_call *c, struct node_rpc_stage *s)
{
    struct exec_tx *tx = &s->tx;
    if (exec_u256_cmp(&tx->tip_cap, &tx->fee_cap) > 0 &&
        (node_rpc_member(node_rpc_param(c, 0), "maxFeePerGas") != NULL ||
         exec_u256_add(&tx->fee_cap, &tx->tip_cap, &s->env.base_fee) ||
         exec_u256_add(&tx->fee_cap, &tx->fee_cap, &s->env.base_fee)))
        node_rpc_fail(c, NODE_RPC_SERVER, "maxFeePerGas < maxPriorityFeePerGas: %s",
                      exec_tx_verdict_text(EXEC_TX_TIP_ABOVE_FEE_CAP));
    if (tx->type >= 2u && !exec_u256_is_zero(&tx->fee_cap) &&
        exec_u256_cmp(&tx->fee_cap, &s->env.base_fee) < 0)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s: raise maxFeePerGas",
                      exec_tx_verdict_text(EXEC_TX_FEE_CAP_TOO_LOW));
    for (uint32_t i = 0; i < s->overrides.count; i++)
        if (s->overrides.moves[i].given)
            node_rpc_fail_override(c, &s->overrides.list[i].addr,
                                   "is not a precompile that this method can move");
    s->precompiles.any = false;
    return !c->done;
}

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
        node_rpc_precompiles_replace_funded(&s->precompiles, &s->overrides, &s->tx.sender);
        err = exec_call(&s->at, &s->tx, &run->call);
        break;
    case ESTIMATE:
        if (!node_rpc_loss_check_estimate(c, &s->at, &s->tx))
            return false;
        err = exec_estimate(&s->at, &s->tx, &run->estimate);
        break;
    case ACCESS_LIST:
        if (ready_for_list(c, s))
            (void)node_access_list_find(&run->access, c, s);
        run->call = run->access.call;
        break;
    }
    node_rpc_fail_stage(c, err);
    return !c->done;
}

static bool judge(struct node_rpc_call *c, const struct exec_tx *tx,
                  const struct exec_call_result *r)
{
    if (r->verdict != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s",
                      node_rpc_verdict_text(r->verdict, tx, r->gas_limit));
    return r->verdict == EXEC_TX_OK;
}

static void call(struct node_rpc_call *c)
{
    struct run run;
    if (!run_call(c, &run, CALL) || !judge(c, &run.stage.tx, &run.call))
        return;
    if (!run.call.receipt.success) {
        node_rpc_fail_capped(c, &run.call, run.stage.tx.gas_limit);
        node_rpc_fail_run(c, &run.call, &run.stage.failure);
        return;
    }
    /* Of a creation, wallets expect the code that would be there. */
    struct td_bytes output = run.stage.tx.is_create
                                 ? exec_state_code(run.call.state, &run.call.receipt.created)
                                 : run.call.receipt.output;
    node_text_hex(&c->out, output.ptr, output.len);
    node_rpc_answer(c);
}

/* go-ethereum blames the allowance where the failure's text begins with "out of gas". */
static enum exec_estimate_verdict verdict_of(const struct run *run)
{
    const struct exec_estimate *e = &run->estimate;
    const enum exec_status status = e->call.receipt.status;
    if (node_rpc_is_below_floor(e->call.verdict, &run->stage.tx, e->highest))
        return EXEC_ESTIMATE_REFUSED;
    if (status != EXEC_OUT_OF_GAS && status != EXEC_INITCODE_SIZE &&
        status != EXEC_RETURN_DATA_RANGE)
        return e->verdict;
    return node_failure_is_out_of_gas(node_failure_text(&run->stage.failure, status))
               ? EXEC_ESTIMATE_ALLOWANCE
               : EXEC_ESTIMATE_FAILED;
}

/* False: answered with why not. */
static bool estimated(struct node_rpc_call *c, const struct run *run)
{
    const struct exec_estimate *e = &run->estimate;
    const char *cap =
        e->cap == EXEC_CAP_NONE ? "" : exec_cap_text(e->cap, exec_env_version(&run->stage.env));
    if (e->cap == EXEC_CAP_NONE && e->call.capped)
        cap = "exceeds this node's rpc.gas_cap";
    switch (verdict_of(run)) {
    case EXEC_ESTIMATE_OK:
        return true;
    case EXEC_ESTIMATE_REFUSED:
        if (e->call.verdict == EXEC_TX_INSUFFICIENT_FUNDS &&
            !exec_u256_is_zero(&run->stage.tx.fee_cap))
            node_rpc_fail(c, NODE_RPC_SERVER, "insufficient funds for transfer: %s",
                          exec_tx_verdict_text(e->call.verdict));
        (void)judge(c, &run->stage.tx, &e->call);
        break;
    case EXEC_ESTIMATE_FAILED:
        if (e->cap == EXEC_CAP_NONE || e->cap == EXEC_CAP_GAS)
            node_rpc_fail_run(c, &e->call, &run->stage.failure);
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
    if (!run_call(c, &run, ACCESS_LIST) || !judge(c, &run.stage.tx, &run.call))
        return;
    run.call.receipt.output.len = 0; /* go-ethereum gives no revert reason here */
    const struct td_bytes error = node_rpc_run_text(c, "", &run.call, &run.stage.failure);
    if (c->done)
        return;
    node_text_open(&c->out, '{');
    node_text_key(&c->out, "accessList");
    node_text_open(&c->out, '[');
    for (uint32_t i = 0; i < run.access.count; i++) {
        const struct exec_access *a = &run.access.entries[i];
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
        node_text_key(&c->out, "error");
        node_text_string(&c->out, (const char *)error.ptr, error.len);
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
    node_rpc_fail_error(c, node_rpc_point_at(&c->rpc->backend, run.stage.state.number, &after),
                        "block");
    if (c->done)
        return;
    const struct exec_u256 base_fee =
        run.stage.overridden.base_fee ? run.stage.env.base_fee : after.cursor.base_fee;
    const struct node_rpc_backend *b = &c->rpc->backend;
    const bool current = run.stage.state.number + 1u >= b->heads(b->self).latest;
    const struct exec_u256 tip = exec_u256_of(current ? node_rpc_backlog_tip(b) : 0);
    if (exec_u256_add(&fee, &base_fee, &tip) || exec_u256_mul_checked(&fee, &gas, &fee)) {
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
    node_text_key(&c->out, "backlogTipPerGas");
    node_text_u256(&c->out, &tip);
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
