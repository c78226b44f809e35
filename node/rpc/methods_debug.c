/* Traces: transactions and blocks run again, and calls, with somebody watching. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/call_trace.h"
#include "node/rpc/format.h"
#include "node/rpc/prestate_trace.h"
#include "node/rpc/recover.h"
#include "node/rpc/replay.h"
#include "node/rpc/revert.h"
#include "node/rpc/stage.h"
#include "node/rpc/step_trace.h"

/* ---- options: the last argument of all */

enum tracer { STEPS, CALLS, PRESTATE };

/* `reexec` bounds the blocks that are run to get a state back, and none are. */
#define OPTIONS                                                                                    \
    "tracer tracerConfig timeout reexec limit enableMemory disableMemory enableReturnData "        \
    "disableReturnData disableStack disableStorage"
#define CALL_OPTIONS OPTIONS " stateOverrides blockOverrides txIndex"
/* Of both tracers, since clients keep one configuration for all. */
#define TRACER_OPTIONS                                                                             \
    "onlyTopCall withLog diffMode disableCode disableStorage includeEmpty disableStack "           \
    "disableMemory timeout"

struct config {
    enum tracer tracer;
    uint64_t timeout_ns; /* of each transaction */
    struct node_prestate_options prestate;
    bool only_top, with_log;
    struct node_step_options steps;
};

/* Go's form: "300ms", "1.5s", "1m30s".  Negative: it is none. */
static double duration_ns(const char *text)
{
    static const struct {
        const char *name;
        double ns;
    } UNITS[] = {{"ns", 1},  {"us", 1e3}, {"\xc2\xb5s", 1e3}, {"ms", 1e6},
                 {"s", 1e9}, {"m", 6e10}, {"h", 36e11}};
    const size_t count = sizeof UNITS / sizeof UNITS[0];
    double sum = 0;
    do {
        char *end;
        const double number = strtod(text, &end);
        size_t u = 0;
        while (u < count && strncmp(end, UNITS[u].name, strlen(UNITS[u].name)) != 0)
            u++;
        if (end == text || end != text + strspn(text, "0123456789.") || u == count)
            return -1;
        sum += number * UNITS[u].ns;
        text = end + strlen(UNITS[u].name);
    } while (*text != '\0');
    return sum;
}

static void read_timeout(struct node_rpc_call *c, size_t i, const json_t *v, struct config *out)
{
    if (v == NULL)
        return;
    const double ns = json_is_string(v) ? duration_ns(json_string_value(v)) : -1;
    if (ns < 0)
        node_rpc_bad(c, (struct node_rpc_place){i, "timeout"}, "want a duration such as 10s");
    else
        out->timeout_ns = ns < (double)NODE_RPC_REQUEST_NS ? (uint64_t)ns : NODE_RPC_REQUEST_NS;
}

/* `disable` is go-ethereum's earlier name for the opposite. */
static bool enabled(struct node_rpc_call *c, size_t i, const json_t *o, const char *enable,
                    const char *disable)
{
    if (node_rpc_member(o, enable) == NULL && node_rpc_member(o, disable) != NULL)
        return !node_rpc_flag(c, i, o, disable);
    return node_rpc_flag(c, i, o, enable);
}

static void read_steps(struct node_rpc_call *c, size_t i, const json_t *o, struct config *out)
{
    const json_t *limit = node_rpc_member(o, "limit");
    double steps = json_number_value(limit); /* numbers of a call are read as reals */
    out->steps = (struct node_step_options){
        .memory = enabled(c, i, o, "enableMemory", "disableMemory"),
        .no_stack = node_rpc_flag(c, i, o, "disableStack"),
        .no_storage = node_rpc_flag(c, i, o, "disableStorage"),
        .return_data = enabled(c, i, o, "enableReturnData", "disableReturnData")};
    if (limit == NULL)
        return;
    if (!json_is_number(limit) || !(steps >= 0 && steps <= 1e15))
        node_rpc_bad(c, (struct node_rpc_place){i, "limit"}, "want a number of instructions");
    else
        out->steps.limit = (uint64_t)steps;
}

static bool read_config(struct node_rpc_call *c, size_t i, const char *names, struct config *out)
{
    const json_t *o = node_rpc_param(c, i), *tracer = node_rpc_member(o, "tracer"),
                 *own = node_rpc_member(o, "tracerConfig");
    *out = (struct config){.tracer = STEPS, .timeout_ns = NODE_RPC_CALL_NS};
    if (!node_rpc_known(c, (struct node_rpc_place){.argument = i}, o, names))
        return false;
    const char *name = json_is_string(tracer) ? json_string_value(tracer) : "";
    if (tracer == NULL) {
        read_steps(c, i, o, out);
    } else if (strcmp(name, "callTracer") == 0) {
        out->tracer = CALLS;
        out->only_top = node_rpc_flag(c, i, own, "onlyTopCall");
        out->with_log = node_rpc_flag(c, i, own, "withLog");
    } else if (strcmp(name, "prestateTracer") == 0) {
        out->tracer = PRESTATE;
        out->prestate =
            (struct node_prestate_options){.diff = node_rpc_flag(c, i, own, "diffMode"),
                                           .no_code = node_rpc_flag(c, i, own, "disableCode"),
                                           .no_storage = node_rpc_flag(c, i, own, "disableStorage"),
                                           .with_empty = node_rpc_flag(c, i, own, "includeEmpty")};
        if (out->prestate.diff && out->prestate.with_empty)
            node_rpc_fail(c, NODE_RPC_SERVER, "cannot use diffMode with includeEmpty");
    } else {
        node_rpc_bad(c, (struct node_rpc_place){i, "tracer"},
                     "want callTracer, prestateTracer, or none for every instruction");
    }
    read_timeout(c, i, node_rpc_member(own, "timeout"), out);
    read_timeout(c, i, node_rpc_member(o, "timeout"), out);
    return node_rpc_known(c, (struct node_rpc_place){i, "tracerConfig"}, own,
                          tracer == NULL ? "timeout" : TRACER_OPTIONS);
}

/* ---- time */

/* The state before `block`, with the time of any call unless the options ask for more. */
static void state_before(struct node_rpc_state *out, struct node_rpc_call *c,
                         const struct node_block *block, const struct config *config)
{
    node_rpc_state_init(out, &c->rpc->backend, &c->worker->state_arena, block->header.height - 1u);
    if (config->timeout_ns > NODE_RPC_CALL_NS)
        out->deadline_ns += config->timeout_ns - NODE_RPC_CALL_NS;
}

static uint64_t deadline_of(const struct node_rpc_state *s, const struct config *config)
{
    return td_clock_mono_ns(&s->clock) + config->timeout_ns;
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
    uint64_t deadline_ns;      /* of the whole block */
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
    b->err = node_rpc_state_late(&b->before) ? TD_E_CANCELLED : watch_end(&b->watch, &total);
    b->before.deadline_ns = b->deadline_ns;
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
    const uint64_t deadline_ns = deadline_of(&b->before, &b->watch.config);
    if (deadline_ns < b->deadline_ns)
        b->before.deadline_ns = deadline_ns;
    return watch_begin(&b->watch, state, &b->tx, r->first_log);
}

static void trace(struct node_rpc_call *c, const struct node_block *block,
                  const struct node_receipt *only, const struct config *config)
{
    struct block_watch *b = TD_ARENA_NEW(&c->worker->arena, struct block_watch, 1);
    if (b == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "trace");
        return;
    }
    *b = (struct block_watch){
        .watch = {.out = &c->out, .arena = &c->worker->arena, .config = *config},
        .backend = &c->rpc->backend,
        .block = block,
        .only = only};
    const struct node_rpc_watcher watcher = {.self = b, .before = &b->before, .next = next};
    state_before(&b->before, c, block, config);
    b->deadline_ns = b->before.deadline_ns;
    b->watch.before = node_rpc_state_reader(&b->before);
    b->watch.coinbase = b->backend->genesis->params.fee_vault;
    if (only == NULL)
        node_text_open(&c->out, '[');
    if (!node_rpc_replay(c, block, &watcher))
        return;
    if (only == NULL)
        node_text_close(&c->out, ']');
    if (b->err == TD_E_CANCELLED)
        node_rpc_fail(c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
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
        !read_config(c, 1, OPTIONS, &config))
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
    if (!read_config(c, 1, OPTIONS, &config))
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
    struct exec_overlay overlay;
    node_rpc_fail_stage(c, exec_overlay_init(&overlay, &stage->reader, stage->at.overrides,
                                             stage->at.override_count, w->arena));
    if (c->done)
        return;
    w->before = exec_overlay_reader(&overlay);
    w->coinbase = stage->env.coinbase;
    stage->state.deadline_ns = deadline_of(&stage->state, &w->config);
    node_rpc_stage_watch(stage, watch_begin(w, &result.state, tx, 0));
    const enum td_error err = exec_call(&stage->at, tx, &result);
    if (node_rpc_state_late(&stage->state))
        node_rpc_fail(c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
    node_rpc_fail_stage(c, err);
    if (result.verdict != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(result.verdict));
    node_rpc_fail_capped(c, &result, tx->gas_limit);
    if (c->done)
        return;
    const struct node_call_total total = {.tx = tx,
                                          .gas = result.gas_limit,
                                          .gas_used = result.receipt.gas_used,
                                          .success = result.receipt.success,
                                          .status = result.receipt.status,
                                          .created = result.receipt.created};
    node_rpc_fail_error(c, watch_end(w, &total), "trace");
    node_rpc_answer(c);
}

/* ---- txIndex: a call that reads the state of a block while that runs again */

struct midway {
    struct node_rpc_call *c;
    struct node_rpc_stage *stage;
    struct watch *watch;
    uint32_t payload_index; /* of the entry that the call precedes */
    struct node_rpc_state before;
    struct exec_state *state;
};

static enum td_error midway_account(void *self, const struct td_addr *addr,
                                    struct exec_account *out)
{
    const struct midway *m = self;
    *out = *exec_state_get(m->state, addr);
    return exec_state_error(m->state);
}

static enum td_error midway_slot(void *self, const struct td_addr *addr,
                                 const struct exec_u256 *slot, struct exec_u256 *out)
{
    const struct midway *m = self;
    exec_state_peek(m->state, addr, slot, out);
    return exec_state_error(m->state);
}

static enum td_error midway_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    struct midway *m = self;
    for (uint32_t i = 0; i < exec_state_code_count(m->state); i++) {
        const struct exec_state_code *known = exec_state_code_at(m->state, i);
        *out = known->bytes;
        if (out->len > 0 && td_hash_eq(&known->hash, hash))
            return TD_OK;
    }
    const struct exec_reader before = node_rpc_state_reader(&m->before);
    return before.code(before.self, hash, out);
}

/* The call's reads count against the block's meters, but what follows the answer is not used. */
static const struct exec_tracer *midway_next(void *self, uint32_t index,
                                             struct exec_state *const *state)
{
    struct midway *m = self;
    if (index < m->payload_index || m->c->done)
        return NULL;
    m->state = *state;
    m->stage->reader = (struct exec_reader){
        .self = m, .account = midway_account, .slot = midway_slot, .code = midway_code};
    m->before.deadline_ns = deadline_of(&m->before, &m->watch->config);
    run_call(m->c, m->stage, m->watch);
    m->before.deadline_ns = 0; /* ends the block at its next read */
    return NULL;
}

static void run_midway(struct node_rpc_call *c, struct node_rpc_stage *stage, struct watch *w,
                       const json_t *v)
{
    const struct node_rpc_place at = {2, "txIndex"};
    struct midway m = {.c = c, .stage = stage, .watch = w};
    const struct node_rpc_watcher watcher = {.self = &m, .before = &m.before, .next = midway_next};
    struct node_block block;
    uint64_t index;
    if (stage->pending || stage->state.number == 0)
        node_rpc_bad(c, at, "the genesis block and the pending one have no transactions");
    if (!node_rpc_read_u64(c, at, v, &index) ||
        node_rpc_load(c, stage->state.number, true, true, &block) != TD_OK)
        return;
    if (index > 0 && index >= block.receipt_count) {
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "transaction index %" PRIu64 " out of range: the block has %u transactions",
                      index, block.receipt_count);
        return;
    }
    m.payload_index = block.receipt_count == 0 ? 0 : block.receipts[index].payload_index;
    state_before(&m.before, c, &block, &w->config);
    (void)node_rpc_replay(c, &block, &watcher);
}

static void trace_call(struct node_rpc_call *c)
{
    struct node_rpc_stage stage;
    struct config config;
    const json_t *o = node_rpc_param(c, 2), *index = node_rpc_member(o, "txIndex");
    if (!node_rpc_params(c, 1, 3) || !read_config(c, 2, CALL_OPTIONS, &config) ||
        !node_rpc_stage_init(&stage, c,
                             (struct node_rpc_value){2, node_rpc_member(o, "stateOverrides")},
                             (struct node_rpc_value){2, node_rpc_member(o, "blockOverrides")}))
        return;
    struct watch *w = TD_ARENA_NEW(&c->worker->arena, struct watch, 1);
    if (w == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "trace");
        return;
    }
    *w = (struct watch){.out = &c->out, .arena = &c->worker->arena, .config = config};
    if (index == NULL)
        run_call(c, &stage, w);
    else
        run_midway(c, &stage, w, index);
}

const struct node_rpc_method NODE_RPC_DEBUG[] = {
    {.name = "debug_traceTransaction", .prepare = trace_transaction},
    {.name = "debug_traceBlockByNumber", .prepare = trace_block_by_number},
    {.name = "debug_traceBlockByHash", .prepare = trace_block_by_hash},
    {.name = "debug_traceCall", .prepare = trace_call},
    {.name = NULL},
};
