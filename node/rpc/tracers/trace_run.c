#include "node/rpc/tracers/trace_run.h"

#include <inttypes.h>

#include "base/core/hex.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/evm/recover.h"
#include "node/rpc/evm/replay.h"
#include "node/rpc/evm/revert.h"

struct node_text node_trace_text(const struct node_rpc_call *c)
{
    return (struct node_text){.max = c->out.max};
}

void node_trace_answer(struct node_rpc_call *c, struct node_text *result)
{
    if (!c->done) {
        node_text_free(&c->out);
        c->out = *result;
        result->ptr = NULL;
        node_rpc_answer(c);
    }
    node_text_free(result);
}

void node_trace_put_number(struct node_text *out, const char *name, uint64_t v)
{
    node_text_key(out, name);
    node_text_decimal(out, v);
}

void *node_trace_alloc(struct node_rpc_call *c, size_t bytes)
{
    void *p = td_arena_get_zeroed(&c->worker->arena, bytes, _Alignof(max_align_t));
    if (p == NULL)
        node_rpc_fail_error(c, TD_E_NOSPACE, "trace");
    return p;
}

/* ---- a run's state as a reader */

struct layer {
    struct exec_state *state;
    struct exec_reader below;
};

static enum td_error layer_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    const struct layer *l = self;
    *out = *exec_state_get(l->state, addr);
    return exec_state_error(l->state);
}

static enum td_error layer_slot(void *self, const struct td_addr *addr,
                                const struct exec_u256 *slot, struct exec_u256 *out)
{
    const struct layer *l = self;
    exec_state_peek(l->state, addr, slot, out);
    return exec_state_error(l->state);
}

static enum td_error layer_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    const struct layer *l = self;
    for (uint32_t i = 0; l->state != NULL && i < exec_state_code_count(l->state); i++) {
        const struct exec_state_code *known = exec_state_code_at(l->state, i);
        *out = known->bytes;
        if (out->len > 0 && td_hash_eq(&known->hash, hash))
            return TD_OK;
    }
    return l->below.code(l->below.self, hash, out);
}

static struct exec_reader layer_reader(struct layer *l)
{
    return (struct exec_reader){
        .self = l, .account = layer_account, .slot = layer_slot, .code = layer_code};
}

struct td_bytes node_trace_code(const struct node_trace_run *run,
                                const struct exec_account *account)
{
    struct layer now = {*run->state, run->before};
    struct td_bytes code = td_bytes_of(NULL, 0);
    if (account->code_bytes > 0)
        node_rpc_fail_error(run->c, layer_code(&now, &account->code_hash, &code), "trace");
    return run->c->done ? td_bytes_of(NULL, 0) : code;
}

/* ---- several tracers */

#define FAN_OUT(hook, ...)                                                                         \
    const struct node_trace_fan *fan = self;                                                       \
    for (const struct exec_tracer *t = fan->hooks; t < fan->hooks + fan->count; t++)               \
        if (t->hook != NULL) {                                                                     \
            t->hook(t->self, __VA_ARGS__);                                                         \
        }

static void fan_step(void *self, const struct exec_trace_step *step)
{
    FAN_OUT(step, step);
}

static void fan_enter(void *self, const struct exec_message *msg)
{
    FAN_OUT(enter, msg);
}

static void fan_leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    FAN_OUT(leave, msg, out);
}

static void fan_destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                        const struct exec_u256 *balance)
{
    FAN_OUT(destroy, msg, heir, balance);
}

struct exec_tracer node_trace_fan_hooks(struct node_trace_fan *fan)
{
    struct exec_tracer all = {
        .self = fan, .enter = fan_enter, .leave = fan_leave, .destroy = fan_destroy};
    /* A run without a step hook gets the fast interpreter. */
    for (uint32_t i = 0; i < fan->count; i++)
        if (fan->hooks[i].step != NULL)
            all.step = fan_step;
    return all;
}

/* ---- transactions of a block */

/* The state before `block`, with the time of a block unless the options ask for more. */
static void state_before(struct node_rpc_state *out, struct node_rpc_call *c,
                         const struct node_block *block, uint64_t timeout_ns)
{
    node_rpc_state_init(out, &c->rpc->backend, &c->worker->state_arena, block->header.height - 1u);
    const uint64_t block_ns = node_rpc_block_ns(c->rpc);
    out->deadline_ns += (timeout_ns > block_ns ? timeout_ns : block_ns) - NODE_RPC_CALL_NS;
}

struct block_watch {
    struct node_trace_run run; /* its receipt is NULL between transactions */
    struct node_tracer tracer;
    struct exec_tracer hooks;
    struct node_rpc_state before;
    uint64_t timeout_ns;  /* of each transaction */
    uint64_t deadline_ns; /* of the whole block */
    struct exec_tx tx;
    struct td_arena_mark mark; /* before it */
    const struct node_block *block;
    const struct node_receipt *next; /* [left] still to be traced */
    uint32_t left;
    bool whole;
};

static void end_tx(struct block_watch *b)
{
    struct node_trace_run *run = &b->run;
    run->gas = b->tx.gas_limit;
    run->gas_used = run->receipt->gas_used;
    run->status = (enum exec_status)run->receipt->status;
    run->created = run->receipt->created;
    if (node_rpc_state_late(&b->before))
        node_rpc_fail(run->c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
    if (!run->c->done)
        b->tracer.end(b->tracer.self, run);
    if (run->out->failed)
        node_trace_answer(run->c, run->out);
    run->receipt = NULL;
    b->before.deadline_ns = run->c->done ? 0 : b->deadline_ns; /* 0 fails the next read */
    if (b->whole)
        td_arena_rewind(run->arena, b->mark);
}

static const struct exec_tracer *next(void *self, uint32_t index, struct exec_state *const *state)
{
    struct block_watch *b = self;
    struct node_trace_run *run = &b->run;
    const struct node_rpc_backend *backend = &run->c->rpc->backend;
    if (run->receipt != NULL)
        end_tx(b);
    if (run->c->done || b->left == 0 || b->next->payload_index != index)
        return NULL;
    b->mark = td_arena_mark(run->arena);
    node_rpc_fail_error(run->c,
                        node_rpc_block_tx(&b->tx, backend->genesis, b->block, b->next, run->arena),
                        "trace");
    if (run->c->done)
        return NULL;
    node_rpc_recover_authorities(&b->tx, backend->secp);
    run->receipt = b->next++;
    run->state = state;
    b->left--;
    const uint64_t deadline_ns = td_clock_mono_ns(&b->before.clock) + b->timeout_ns;
    if (deadline_ns < b->deadline_ns)
        b->before.deadline_ns = deadline_ns;
    b->hooks = b->tracer.begin(b->tracer.self, run);
    return &b->hooks;
}

bool node_rpc_trace_block(struct node_rpc_call *c, const struct node_block *block,
                          const struct node_receipt *only, struct node_tracer tracer,
                          uint64_t timeout_ns)
{
    const struct exec_block_env setting =
        node_rpc_block_setting(&c->rpc->backend, block->header.height, &block->header.prev_hash);
    struct block_watch b = {.tracer = tracer,
                            .timeout_ns = timeout_ns,
                            .block = block,
                            .whole = only == NULL,
                            .next = only == NULL ? block->receipts : only,
                            .left = only == NULL ? block->receipt_count : 1u};
    state_before(&b.before, c, block, timeout_ns);
    b.deadline_ns = b.before.deadline_ns;
    b.run = (struct node_trace_run){.c = c,
                                    .out = tracer.out,
                                    .arena = &c->worker->arena,
                                    .tx = &b.tx,
                                    .before = node_rpc_state_reader(&b.before),
                                    .source = &b.before,
                                    .number = block->header.height,
                                    .upgrades = bft_header_version(&block->header) - 1u,
                                    .coinbase = setting.coinbase,
                                    .base_fee = block->base_fee,
                                    .block_hash = &block->execution.hash};
    const struct node_rpc_watcher watcher = {.self = &b, .before = &b.before, .next = next};
    return node_rpc_replay(c, block, &watcher);
}

/* ---- calls */

bool node_rpc_trace_call(struct node_rpc_call *c, struct node_rpc_stage *stage,
                         struct node_tracer tracer)
{
    struct exec_call_result result = {.state = NULL};
    struct exec_overlay *overlay = node_trace_alloc(c, sizeof *overlay);
    struct layer *after = node_trace_alloc(c, sizeof *after);
    if (overlay == NULL || after == NULL)
        return false;
    node_rpc_fail_stage(c, exec_overlay_init(overlay, &stage->reader, stage->at.overrides,
                                             stage->at.override_count, &c->worker->arena));
    if (c->done)
        return false;
    struct node_trace_run run = {.c = c,
                                 .out = tracer.out,
                                 .arena = &c->worker->arena,
                                 .tx = &stage->tx,
                                 .state = &result.state,
                                 .before = exec_overlay_reader(overlay),
                                 .source = &stage->state,
                                 .number = stage->env.number,
                                 .upgrades = stage->env.upgrades,
                                 .coinbase = stage->env.coinbase,
                                 .base_fee = stage->env.base_fee};
    const struct exec_tracer hooks = tracer.begin(tracer.self, &run);
    node_rpc_stage_watch(stage, &hooks);
    const enum td_error err = exec_call(&stage->at, run.tx, &result);
    node_rpc_stage_watch(stage, NULL);
    if (node_rpc_state_late(&stage->state))
        node_rpc_fail(c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
    node_rpc_fail_stage(c, err);
    if (result.verdict != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s",
                      node_rpc_verdict_text(result.verdict, run.tx, result.gas_limit));
    node_rpc_fail_capped(c, &result, run.tx->gas_limit);
    if (c->done)
        return false;
    run.gas = result.gas_limit;
    run.gas_used = result.receipt.gas_used;
    run.status = result.receipt.status;
    run.created = result.receipt.created;
    tracer.end(tracer.self, &run);
    node_rpc_fail_error(c, exec_state_error(result.state), "trace");
    *after = (struct layer){result.state, run.before};
    stage->reader = layer_reader(after);
    return !c->done;
}

/* ---- a call that reads the state of a block while that runs again */

struct midway {
    struct node_rpc_call *c;
    struct node_rpc_stage *stage;
    struct node_tracer tracer;
    uint64_t timeout_ns;
    uint32_t payload_index; /* of the entry that the call precedes */
    struct node_rpc_state before;
    struct layer block;
};

/* The call's reads count against the block's meters, but what follows the answer is not used. */
static const struct exec_tracer *midway_next(void *self, uint32_t index,
                                             struct exec_state *const *state)
{
    struct midway *m = self;
    if (index < m->payload_index || m->c->done)
        return NULL;
    m->block = (struct layer){*state, node_rpc_state_reader(&m->before)};
    m->stage->reader = layer_reader(&m->block);
    m->before.deadline_ns = td_clock_mono_ns(&m->before.clock) + m->timeout_ns;
    m->stage->state.deadline_ns = m->before.deadline_ns;
    if (node_rpc_trace_call(m->c, m->stage, m->tracer))
        node_trace_answer(m->c, m->tracer.out);
    m->before.deadline_ns = 0; /* ends the block at its next read */
    return NULL;
}

void node_rpc_trace_midway(struct node_rpc_call *c, struct node_rpc_stage *stage,
                           struct node_tracer tracer, uint64_t timeout_ns, uint64_t index)
{
    struct midway m = {.c = c, .stage = stage, .tracer = tracer, .timeout_ns = timeout_ns};
    const struct node_rpc_watcher watcher = {.self = &m, .before = &m.before, .next = midway_next};
    struct node_block block;
    if (node_rpc_load(c, stage->state.number, true, true, &block) != TD_OK)
        return;
    if (index > 0 && index >= block.receipt_count) {
        char hash[TD_HASH_TEXT_BYTES];
        td_hash_print(hash, &block.execution.hash);
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "transaction index %" PRIu64
                      " out of range for block %s: it has %u transactions",
                      index, hash, block.receipt_count);
        return;
    }
    m.payload_index = block.receipt_count == 0 ? 0 : block.receipts[index].payload_index;
    state_before(&m.before, c, &block, timeout_ns);
    (void)node_rpc_replay(c, &block, &watcher);
}
