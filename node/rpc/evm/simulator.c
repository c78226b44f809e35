#include "node/rpc/evm/simulator.h"

#include <string.h>

#include "executor/system.h"

#define OP_SELFDESTRUCT 0xffu

/* Ether that moved, as a list from the newest back. */
struct node_simulator_transfer {
    struct node_simulator_transfer *older;
    uint32_t count;    /* this one and the older ones */
    uint32_t position; /* logs before it */
    struct td_addr from, to;
    uint8_t value[32];
};

/* ---- transfers as ERC-20 logs (ERC-7528) */

static void add_transfer(struct node_simulator *s, const struct td_addr *from,
                         const struct td_addr *to, const struct exec_u256 *value)
{
    if (!s->trace_transfers || exec_u256_is_zero(value))
        return;
    struct node_simulator_transfer *t =
        TD_ARENA_NEW(&s->worker->arena, struct node_simulator_transfer, 1);
    if (t == NULL) {
        s->err = TD_E_NOSPACE;
        return;
    }
    *t = (struct node_simulator_transfer){.older = s->newest,
                                          .count = s->newest == NULL ? 1u : s->newest->count + 1u,
                                          .from = *from,
                                          .to = *to};
    (void)exec_state_logs(s->state, &t->position);
    exec_u256_to_be(t->value, value);
    s->newest = t;
}

static struct node_log transfer_log(const struct node_simulator_transfer *t)
{
    static const char EVENT[] = "Transfer(address,address,uint256)";
    const size_t padding = TD_HASH_BYTES - TD_ADDR_BYTES;
    struct node_log log = {.topic_count = 3, .data = td_bytes_of(t->value, sizeof t->value)};
    memset(log.addr.b, 0xee, TD_ADDR_BYTES);
    td_keccak256(&log.topic[0], EVENT, sizeof EVENT - 1u);
    memcpy(log.topic[1].b + padding, t->from.b, TD_ADDR_BYTES);
    memcpy(log.topic[2].b + padding, t->to.b, TD_ADDR_BYTES);
    return log;
}

/* logs[count] merged with `transfers`, newest first; NULL without memory. */
static struct node_log *merge_logs(struct td_arena *arena, const struct exec_log *logs,
                                   uint32_t count, const struct node_simulator_transfer *transfers)
{
    uint32_t at = count + (transfers == NULL ? 0u : transfers->count);
    struct node_log *out = TD_ARENA_NEW(arena, struct node_log, at);
    while (out != NULL && at > 0) {
        struct node_log *to = &out[--at];
        if (transfers != NULL && transfers->position >= count) {
            *to = transfer_log(transfers);
            transfers = transfers->older;
            continue;
        }
        const struct exec_log *log = &logs[--count];
        *to = (struct node_log){
            .addr = log->addr, .topic_count = log->topic_count, .data = log->data};
        memcpy(to->topic, log->topic, sizeof to->topic);
    }
    return out;
}

/* ---- the tracer */

static void step(void *self, const struct exec_trace_step *at)
{
    struct node_simulator *s = self;
    uint8_t word[32];
    struct td_addr heir;
    if (at->opcode != OP_SELFDESTRUCT || at->stack_count == 0)
        return;
    exec_u256_to_be(word, at->stack_top);
    memcpy(heir.b, word + sizeof word - TD_ADDR_BYTES, TD_ADDR_BYTES);
    add_transfer(s, &at->to, &heir, &exec_state_get(s->state, &at->to)->balance);
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_simulator *s = self;
    const bool creation = msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2;
    s->before[msg->depth] = s->newest;
    if (msg->depth == 0)
        s->run_env.base_fee = s->env.base_fee;
    if (creation || msg->kind == EXEC_CALL)
        add_transfer(s, &msg->sender, &msg->to, &msg->value);
    node_rpc_precompiles_redirect(&s->precompiles, msg);
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_simulator *s = self;
    if (out->status != EXEC_SUCCESS)
        s->newest = s->before[msg->depth];
    if (msg->depth == 0) {
        node_failure_init(&s->failure, msg, out, s->env.upgrades);
        s->gas_left = (uint64_t)out->gas_left;
        s->run_env.base_fee = s->base_fee_paid;
    }
}

/* ---- blocks and calls */

enum td_error node_simulator_begin(struct node_simulator *s, struct node_rpc_worker *w,
                                   uint64_t number)
{
    void *region = td_arena_get(&w->state_arena, exec_state_footprint(), 64);
    if (region == NULL)
        return TD_E_NOSPACE;
    s->worker = w;
    node_rpc_state_init(&s->source, &w->rpc->backend, &w->state_arena, number);
    const struct exec_reader reader = node_rpc_state_reader(&s->source);
    s->state = exec_state_init(region, &w->state_arena, &reader);
    exec_code_cache_init(&s->codes, &w->state_arena);
    return TD_OK;
}

static void apply_override(struct exec_state *state, const struct exec_override *x)
{
    if (x->whole_state)
        exec_state_create(state, &x->addr); /* forgets its storage */
    if (x->has_balance)
        exec_state_set_balance(state, &x->addr, &x->balance);
    if (x->has_nonce)
        exec_state_set_nonce(state, &x->addr, x->nonce);
    if (x->has_code)
        exec_state_set_code(state, &x->addr, x->code);
    for (uint32_t i = 0; i < x->slot_count; i++)
        exec_state_sstore(state, &x->addr, &x->slots[i].slot, &x->slots[i].value);
}

enum td_error node_simulator_block(struct node_simulator *s, const struct td_hash *parent,
                                   const struct node_rpc_overrides *overrides)
{
    static const struct td_hash NO_NEXT_SET;
    exec_state_tx_begin(s->state);
    for (uint32_t i = 0; i < overrides->count; i++)
        apply_override(s->state, &overrides->list[i]);
    for (uint32_t i = 0; i < NODE_RPC_PRECOMPILES; i++) {
        const struct td_addr addr = exec_precompile_address(i + 1u),
                             stand_in = node_rpc_precompile_stand_in(i);
        if (s->precompiles.at[i].replaced)
            exec_state_set_code(s->state, &stand_in, exec_state_code(s->state, &addr));
    }
    exec_state_tx_end(s->state);
    exec_system_begin(s->state, parent, s->env.number - 1u, false, 0, &NO_NEXT_SET);
    return exec_state_error(s->state);
}

/* Copy what the next call would overwrite. */
static enum td_error keep_results(struct node_simulator *s, struct node_simulator_result *out,
                                  const struct exec_tx *tx)
{
    struct td_arena *arena = &s->worker->arena;
    struct exec_receipt *r = &out->run.receipt;
    const struct node_simulator_transfer *transfers = r->success ? s->newest : NULL;
    if (r->success && tx->is_create)
        r->output = exec_state_code(s->state, &r->created);
    uint8_t *output = td_arena_get(arena, r->output.len, 1);
    const struct node_log *logs = merge_logs(arena, r->logs, r->log_count, NULL);
    out->shown = transfers == NULL ? logs : merge_logs(arena, r->logs, r->log_count, transfers);
    if (output == NULL || logs == NULL || out->shown == NULL)
        return TD_E_NOSPACE;
    if (r->output.len > 0)
        memcpy(output, r->output.ptr, r->output.len);
    r->output.ptr = output;
    out->shown_count = r->log_count + (transfers == NULL ? 0u : transfers->count);
    out->receipt = (struct node_receipt){
        .type = tx->type, .success = r->success, .log_count = r->log_count, .logs = logs};
    const uint64_t evm_peak = tx->gas_limit - s->gas_left;
    out->gas_peak = evm_peak > r->gas_used ? evm_peak : r->gas_used;
    return TD_OK;
}

enum td_error node_simulator_call(struct node_simulator *s, struct node_simulator_result *out,
                                  const struct exec_tx *tx)
{
    const struct exec_tracer tracer = {.self = s, .step = step, .enter = enter, .leave = leave};
    struct exec_vm vm = {.state = s->state,
                         .block = &s->run_env,
                         .arena = &s->worker->vm_arena,
                         .codes = &s->codes,
                         .tracer = &tracer,
                         .cancelled = node_rpc_state_late,
                         .cancelled_self = &s->source};
    /* Fees are settled before and after the top frame.  Without a price that needs a base fee of 0,
     * while BASEFEE must give the block's: the tracer changes it at the frame's edges. */
    s->base_fee_paid = exec_u256_is_zero(&tx->fee_cap) ? exec_u256_of(0) : s->env.base_fee;
    s->run_env = s->env;
    s->run_env.base_fee = s->base_fee_paid;
    s->newest = NULL;
    s->gas_left = 0;
    s->failure.status = EXEC_SUCCESS;
    td_arena_reset(vm.arena);
    *out = (struct node_simulator_result){.run.gas_limit = tx->gas_limit};
    out->verdict = exec_tx_call(&vm, tx, s->metered, &out->run.receipt);
    out->run.missing = vm.missing;
    out->run.met_closed = vm.met_closed;
    enum td_error err = out->run.receipt.err != TD_OK ? out->run.receipt.err : s->err;
    if (err == TD_OK && out->verdict == EXEC_TX_OK)
        err = keep_results(s, out, tx);
    return err != TD_OK ? err : exec_state_error(s->state);
}
