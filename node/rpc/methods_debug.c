/* Traces: transactions and blocks run again, and calls, with somebody watching. */
#include <string.h>

#include "node/rpc/call_trace.h"
#include "node/rpc/format.h"
#include "node/rpc/prestate_trace.h"
#include "node/rpc/recover.h"
#include "node/rpc/replay.h"
#include "node/rpc/stage.h"
#include "node/rpc/step_trace.h"

/* ---- options: the last argument of all */

enum tracer { STEPS, CALLS, PRESTATE };

struct config {
    enum tracer tracer;
    struct node_prestate_options prestate;
    bool only_top, with_log;
    struct node_step_options steps;
};

static bool flag(struct node_rpc_call *c, size_t i, const json_t *o, const char *name)
{
    const json_t *v = json_object_get(o, name);
    bool on = false;
    if (v != NULL && !json_is_null(v))
        (void)node_rpc_read_bool(c, (struct node_rpc_place){i, name}, v, &on);
    return on;
}

static void read_steps(struct node_rpc_call *c, size_t i, const json_t *o, struct config *out)
{
    const json_t *limit = json_object_get(o, "limit");
    double steps = json_number_value(limit); /* numbers of a call are read as reals */
    out->steps = (struct node_step_options){.memory = flag(c, i, o, "enableMemory"),
                                            .no_stack = flag(c, i, o, "disableStack"),
                                            .no_storage = flag(c, i, o, "disableStorage"),
                                            .return_data = flag(c, i, o, "enableReturnData")};
    if (limit == NULL || json_is_null(limit))
        return;
    if (!json_is_number(limit) || !(steps >= 0 && steps <= 1e15))
        node_rpc_bad(c, (struct node_rpc_place){i, "limit"}, "want a number of instructions");
    else
        out->steps.limit = (uint64_t)steps;
}

/* `timeout` and `reexec` are read by other nodes: here a run has the time of any call, and the
 * state is there or it is not. */
static bool read_config(struct node_rpc_call *c, size_t i, struct config *out)
{
    const json_t *o = node_rpc_param(c, i), *tracer, *own;
    *out = (struct config){.tracer = STEPS};
    if (c->done || o == NULL)
        return !c->done;
    if (!json_is_object(o)) {
        node_rpc_bad(c, (struct node_rpc_place){.argument = i}, "want an object of options");
        return false;
    }
    tracer = json_object_get(o, "tracer");
    own = json_object_get(o, "tracerConfig");
    if (tracer == NULL || json_is_null(tracer)) {
        read_steps(c, i, o, out);
        return !c->done;
    }
    const char *name = json_is_string(tracer) ? json_string_value(tracer) : "";
    if (strcmp(name, "callTracer") == 0) {
        out->tracer = CALLS;
        out->only_top = flag(c, i, own, "onlyTopCall");
        out->with_log = flag(c, i, own, "withLog");
    } else if (strcmp(name, "prestateTracer") == 0) {
        out->tracer = PRESTATE;
        out->prestate =
            (struct node_prestate_options){.diff = flag(c, i, own, "diffMode"),
                                           .no_code = flag(c, i, own, "disableCode"),
                                           .no_storage = flag(c, i, own, "disableStorage"),
                                           .with_empty = flag(c, i, own, "includeEmpty")};
        if (out->prestate.diff && out->prestate.with_empty)
            node_rpc_fail(c, NODE_RPC_SERVER, "cannot use diffMode with includeEmpty");
    } else {
        node_rpc_bad(c, (struct node_rpc_place){i, "tracer"},
                     "want callTracer, prestateTracer, or none for every instruction");
    }
    return !c->done;
}

/* ---- one run, watched: by one of the three, which writes into `out` */

struct watch {
    struct node_text *out;
    struct td_arena *arena;
    struct config config;
    struct exec_tracer tracer;
    struct node_call_trace calls;
    struct node_step_trace steps;
    struct node_prestate_trace prestate;
    struct exec_reader before; /* the state that the block or call starts from */
    struct td_addr coinbase;
};

static const struct exec_tracer *watch_begin(struct watch *w, struct exec_state *const *state,
                                             const struct exec_tx *tx, uint32_t first_log)
{
    if (w->config.tracer == PRESTATE) {
        w->prestate = (struct node_prestate_trace){
            .options = w->config.prestate, .arena = w->arena, .reader = &w->before};
        w->tracer = node_prestate_trace_init(&w->prestate, state, tx, &w->coinbase);
        return &w->tracer;
    }
    if (w->config.tracer == CALLS) {
        w->calls = (struct node_call_trace){.only_top = w->config.only_top,
                                            .with_log = w->config.with_log,
                                            .arena = w->arena,
                                            .left = w->out->max - w->out->len};
        w->tracer = node_call_trace_init(&w->calls, state, first_log);
        return &w->tracer;
    }
    node_text_open(w->out, '{');
    node_text_key(w->out, "structLogs");
    w->steps.options = w->config.steps;
    w->steps.out = w->out;
    w->steps.arena = w->arena;
    w->tracer = node_step_trace_init(&w->steps, state);
    return &w->tracer;
}

static enum td_error watch_end(struct watch *w, const struct node_call_total *total)
{
    struct node_text *out = w->out;
    if (w->config.tracer == PRESTATE) {
        node_prestate_trace_put(out, &w->prestate);
    } else if (w->config.tracer == CALLS) {
        out->failed |= w->calls.full;
        if (!out->failed)
            node_call_trace_put(out, &w->calls, total);
    } else {
        node_step_trace_end(&w->steps);
        node_text_key(out, "gas");
        node_text_decimal(out, total->gas_used);
        node_text_key(out, "failed");
        node_text_bool(out, !total->success);
        node_text_key(out, "returnValue");
        node_text_hex(out, w->steps.output.ptr, w->steps.output.len);
        node_text_close(out, '}');
    }
    return w->prestate.err;
}

/* ---- transactions of a block */

struct block_watch {
    struct watch watch;
    const struct node_rpc_backend *backend;
    struct node_rpc_state before;
    struct exec_tx tx;         /* of `now` */
    struct td_arena_mark mark; /* before it */
    const struct node_block *block;
    const struct node_receipt *only; /* or NULL: all of the block */
    const struct node_receipt *now;  /* being run */
    enum td_error err;
};

/* Write what the transaction that ended came to. */
static void end_tx(struct block_watch *b)
{
    const struct node_receipt *r = b->now;
    b->now = NULL;
    if (r == NULL || b->err != TD_OK)
        return;
    const struct node_call_total total = {.tx = &b->tx,
                                          .gas = b->tx.gas_limit,
                                          .gas_used = r->gas_used,
                                          .success = r->success,
                                          .status = r->status,
                                          .created = r->created};
    b->err = watch_end(&b->watch, &total);
    td_arena_rewind(b->watch.arena, b->mark);
    if (b->only == NULL)
        node_text_close(b->watch.out, '}');
}

static const struct exec_tracer *next(void *self, uint32_t index, struct exec_state *const *state)
{
    struct block_watch *b = self;
    struct node_text *out = b->watch.out;
    const struct node_receipt *r = b->only;
    end_tx(b);
    for (uint32_t i = 0; r == NULL && i < b->block->receipt_count; i++)
        if (b->block->receipts[i].payload_index == index)
            r = &b->block->receipts[i];
    if (r == NULL || r->payload_index != index || out->failed || b->err != TD_OK)
        return NULL;
    b->mark = td_arena_mark(b->watch.arena);
    b->err = node_rpc_block_tx(&b->tx, b->backend->genesis, b->block, r, b->watch.arena);
    if (b->err != TD_OK)
        return NULL;
    if (b->watch.config.tracer == PRESTATE)
        node_rpc_recover_authorities(&b->tx, b->backend->secp);
    if (b->only == NULL) {
        node_text_item(out);
        node_text_open(out, '{');
        node_text_key(out, "txHash");
        node_text_hex(out, r->hash.b, TD_HASH_BYTES);
        node_text_key(out, "result");
    }
    b->now = r;
    return watch_begin(&b->watch, state, &b->tx, r->first_log);
}

static void trace(struct node_rpc_call *c, const struct node_block *block,
                  const struct node_receipt *only, const struct config *config)
{
    struct block_watch *b = TD_ARENA_NEW(&c->worker->arena, struct block_watch, 1);
    const struct node_rpc_watcher watcher = {.self = b, .next = next};
    if (b == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "trace");
        return;
    }
    *b = (struct block_watch){
        .watch = {.out = &c->out, .arena = &c->worker->arena, .config = *config},
        .backend = &c->rpc->backend,
        .block = block,
        .only = only};
    node_rpc_state_init(&b->before, b->backend, &c->worker->state_arena, block->header.height - 1u);
    b->watch.before = node_rpc_state_reader(&b->before);
    b->watch.coinbase = b->backend->genesis->params.fee_vault;
    if (only == NULL)
        node_text_open(&c->out, '[');
    if (!node_rpc_replay(c, block, &watcher))
        return;
    if (only == NULL)
        node_text_close(&c->out, ']');
    node_rpc_fail_error(c, b->err, "trace");
    node_rpc_answer(c);
}

static void trace_transaction(struct node_rpc_call *c)
{
    struct td_hash hash;
    struct config config;
    struct node_block block;
    const struct node_receipt *receipt;
    if (!node_rpc_params(c, 1, 2) || !node_rpc_param_hash(c, 0, &hash) ||
        !read_config(c, 1, &config))
        return;
    enum td_error err = node_rpc_find_tx(c, &hash, &block, &receipt);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "transaction not found");
    else if (err == TD_OK)
        trace(c, &block, receipt, &config);
}

static void trace_block(struct node_rpc_call *c, const struct node_rpc_block_ref *ref)
{
    struct config config;
    struct node_block block;
    if (!read_config(c, 1, &config))
        return;
    enum td_error err =
        ref->pending ? TD_E_NOTFOUND : node_rpc_load_ref(c, ref, true, true, &block);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "block not found");
    else if (err == TD_OK && block.header.height == 0)
        node_rpc_fail(c, NODE_RPC_SERVER, "genesis is not traceable");
    else if (err == TD_OK)
        trace(c, &block, NULL, &config);
}

static void trace_block_by_number(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    if (node_rpc_params(c, 1, 2) && node_rpc_param_block(c, 0, &ref))
        trace_block(c, &ref);
}

static void trace_block_by_hash(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref = {.by_hash = true};
    if (node_rpc_params(c, 1, 2) && node_rpc_param_hash(c, 0, &ref.hash))
        trace_block(c, &ref);
}

/* ---- calls */

static void run_call(struct node_rpc_call *c, struct node_rpc_stage *stage, struct watch *w)
{
    struct exec_call_result result = {.state = NULL};
    const struct exec_tx *tx = &stage->tx;
    uint64_t most = stage->env.gas_limit;
    struct exec_overlay overlay;
    node_rpc_fail_stage(c, exec_overlay_init(&overlay, &stage->reader, stage->at.overrides,
                                             stage->at.override_count, w->arena));
    if (c->done)
        return;
    w->before = exec_overlay_reader(&overlay);
    w->coinbase = stage->env.coinbase;
    stage->at.tracer = watch_begin(w, &result.state, tx, 0);
    node_rpc_fail_stage(c, exec_call(&stage->at, tx, &result));
    if (!c->done && result.verdict != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(result.verdict));
    if (c->done)
        return;
    const struct node_call_total total = {
        .tx = tx,
        .gas = tx->gas_limit == 0 || tx->gas_limit > most ? most : tx->gas_limit,
        .gas_used = result.receipt.gas_used,
        .success = result.receipt.success,
        .status = result.receipt.status,
        .created = result.receipt.created};
    node_rpc_fail_error(c, watch_end(w, &total), "trace");
    node_rpc_answer(c);
}

static void trace_call(struct node_rpc_call *c)
{
    struct node_rpc_stage stage;
    struct config config;
    const json_t *o = node_rpc_param(c, 2);
    if (!node_rpc_params(c, 1, 3) || !read_config(c, 2, &config) ||
        !node_rpc_stage_init(&stage, c,
                             (struct node_rpc_value){2, json_object_get(o, "stateOverrides")},
                             (struct node_rpc_value){2, json_object_get(o, "blockOverrides")}))
        return;
    struct watch *w = TD_ARENA_NEW(&c->worker->arena, struct watch, 1);
    if (w == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "trace");
        return;
    }
    *w = (struct watch){.out = &c->out, .arena = &c->worker->arena, .config = config};
    run_call(c, &stage, w);
}

const struct node_rpc_method NODE_RPC_DEBUG[] = {
    {.name = "debug_traceTransaction", .prepare = trace_transaction},
    {.name = "debug_traceBlockByNumber", .prepare = trace_block_by_number},
    {.name = "debug_traceBlockByHash", .prepare = trace_block_by_hash},
    {.name = "debug_traceCall", .prepare = trace_call},
    {.name = NULL},
};
