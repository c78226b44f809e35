/* Parity's trace_ methods. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/tracers/flat_trace.h"
#include "node/rpc/tracers/prestate_trace.h"
#include "node/rpc/tracers/vm_trace.h"

/* Each call of trace_callMany reads through the states of all before it. */
#define CALLS_MAX 256u
/* trace_filter begins no block after this, so that it ends within the time of a request. */
#define FILTER_NS (NODE_RPC_REQUEST_NS - NODE_RPC_CALL_NS)

static const struct node_flat_trace PARITY = {.parity = true, .parity_errors = true};

/* A block without transactions has no traces, whether or not its state is kept. */
static void put_block(struct node_rpc_call *c, const struct node_block *block,
                      const struct node_receipt *only, struct node_tracer tracer)
{
    if (block->receipt_count > 0)
        (void)node_rpc_trace_block(c, block, only, tracer, node_rpc_block_ns(c->rpc));
}

/* Answers with an array of what the tracer writes, or else with its one value or null. */
static void answer_block(struct node_rpc_call *c, const struct node_block *block,
                         const struct node_receipt *only, struct node_tracer tracer, bool array)
{
    struct node_text out = node_trace_text(c);
    tracer.out = &out;
    if (array)
        node_text_open(&out, '[');
    put_block(c, block, only, tracer);
    if (array)
        node_text_close(&out, ']');
    else if (out.len == 0)
        node_text_null(&out);
    node_trace_answer(c, &out);
}

/* For the block that argument 0 names. */
static void trace_named_block(struct node_rpc_call *c, struct node_tracer tracer)
{
    struct node_rpc_block_ref ref;
    struct node_block block;
    if (!node_rpc_param_state_block(c, 0, &ref))
        return;
    if (ref.pending) { /* it has no transactions */
        node_text_raw(&c->out, "[]");
        node_rpc_answer(c);
        return;
    }
    if (node_rpc_load_ref(c, &ref, true, true, &block) == TD_OK)
        answer_block(c, &block, NULL, tracer, true);
    else /* an indexer could take null for a block without calls */
        node_rpc_fail(c, NODE_RPC_SERVER, "block not found");
}

/* For the transaction that argument 0 names. */
static void trace_named_tx(struct node_rpc_call *c, struct node_tracer tracer, bool array)
{
    struct td_hash hash;
    struct node_block block;
    const struct node_receipt *receipt;
    if (node_rpc_param_hash(c, 0, &hash) && node_rpc_find_tx(c, &hash, &block, &receipt) == TD_OK)
        answer_block(c, &block, receipt, tracer, array);
    else
        node_rpc_answer_null(c);
}

/* Clients send counts as JSON numbers or as quantities. */
static uint64_t read_count(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v)
{
    const double number = json_number_value(v);
    uint64_t count = 0;
    if (!json_is_number(v))
        (void)node_rpc_read_u64(c, at, v, &count);
    else if (number >= 0 && number < 0x1p64 && number == (double)(uint64_t)number)
        count = (uint64_t)number;
    else
        node_rpc_bad(c, at, "want a whole number, 0 or more");
    return count;
}

/* ---- lists of traces */

static struct node_tracer lister(struct node_flat_trace *flat)
{
    return (struct node_tracer){
        .self = flat, .begin = node_flat_trace_begin, .end = node_flat_trace_put};
}

static void trace_block(struct node_rpc_call *c)
{
    struct node_flat_trace flat = PARITY;
    if (node_rpc_params(c, 1, 1))
        trace_named_block(c, lister(&flat));
}

static void trace_transaction(struct node_rpc_call *c)
{
    struct node_flat_trace flat = PARITY;
    if (node_rpc_params(c, 1, 1))
        trace_named_tx(c, lister(&flat), true);
}

struct path {
    size_t depth;
    uint64_t *address;
};

static bool is_at_path(void *self, const struct node_call_frame *f, const uint32_t *address)
{
    const struct path *path = self;
    bool same = f->depth == path->depth;
    for (uint32_t i = 0; same && i < f->depth; i++)
        same = address[i] == path->address[i];
    return same;
}

static void trace_get(struct node_rpc_call *c)
{
    const struct node_rpc_place at = {.argument = 1};
    const json_t *list = node_rpc_param(c, 1);
    struct node_flat_trace flat = PARITY;
    struct path path = {.depth = json_array_size(list)};
    if (node_rpc_params(c, 2, 2) && !json_is_array(list))
        node_rpc_bad(c, at, "want a traceAddress, an array of indexes");
    path.address = node_trace_alloc(c, path.depth * sizeof *path.address);
    for (size_t i = 0; i < path.depth && !c->done; i++)
        path.address[i] = read_count(c, at, json_array_get(list, i));
    flat.wanted = is_at_path;
    flat.self = &path;
    trace_named_tx(c, lister(&flat), false);
}

/* ---- trace_filter */

struct addresses {
    size_t count;
    struct td_addr *sorted;
};

struct filter {
    struct addresses from, to;
    bool either;
    uint64_t skip, left; /* matches */
};

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, TD_ADDR_BYTES);
}

static struct addresses read_addresses(struct node_rpc_call *c, const json_t *o, const char *name)
{
    const struct node_rpc_place at = {0, name};
    const json_t *list = node_rpc_member(o, name);
    struct addresses a = {.count = json_array_size(list)};
    if (list != NULL && !json_is_array(list))
        node_rpc_bad(c, at, "want an array of addresses");
    a.sorted = node_trace_alloc(c, a.count * sizeof *a.sorted);
    for (size_t i = 0; i < a.count && !c->done; i++)
        (void)node_rpc_read_addr(c, at, json_array_get(list, i), &a.sorted[i]);
    if (!c->done)
        qsort(a.sorted, a.count, sizeof *a.sorted, compare_addresses);
    return a;
}

static bool admits(const struct addresses *a, const struct td_addr *addr)
{
    return a->count == 0 ||
           bsearch(addr, a->sorted, a->count, sizeof *addr, compare_addresses) != NULL;
}

static bool passes(void *self, const struct node_call_frame *f, const uint32_t *address)
{
    struct filter *filter = self;
    const bool from = admits(&filter->from, &f->from), to = admits(&filter->to, &f->to);
    (void)address;
    if (filter->left == 0 || !(filter->either ? from || to : from && to))
        return false;
    if (filter->skip > 0) {
        filter->skip--;
        return false;
    }
    filter->left--;
    return true;
}

static void read_filter(struct node_rpc_call *c, const json_t *o, struct filter *out)
{
    const json_t *after = node_rpc_member(o, "after"), *count = node_rpc_member(o, "count"),
                 *mode = node_rpc_member(o, "mode");
    const char *word = json_is_string(mode) ? json_string_value(mode) : "";
    out->from = read_addresses(c, o, "fromAddress");
    out->to = read_addresses(c, o, "toAddress");
    out->skip = after == NULL ? 0 : read_count(c, (struct node_rpc_place){0, "after"}, after);
    out->left =
        count == NULL ? UINT64_MAX : read_count(c, (struct node_rpc_place){0, "count"}, count);
    out->either = strcmp(word, "union") == 0 && out->from.count > 0 && out->to.count > 0;
    if (mode != NULL && strcmp(word, "union") != 0 && strcmp(word, "intersection") != 0)
        node_rpc_bad(c, (struct node_rpc_place){0, "mode"}, "want union or intersection");
}

static uint64_t read_bound(struct node_rpc_call *c, const json_t *o, const char *name,
                           const struct node_rpc_heads *heads)
{
    struct node_rpc_block_ref ref = {.latest = true};
    const json_t *v = node_rpc_member(o, name);
    if (v != NULL)
        (void)node_rpc_read_block(c, (struct node_rpc_place){0, name}, v, &ref);
    return node_rpc_block_now(&ref, heads);
}

static void trace_filter(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct node_rpc_heads heads = b->heads(b->self);
    const struct node_rpc_place at = {.argument = 0};
    const json_t *o = node_rpc_param(c, 0);
    struct filter filter;
    if (!node_rpc_params(c, 1, 1) ||
        !node_rpc_known(c, at, o, "fromBlock toBlock fromAddress toAddress after count mode"))
        return;
    read_filter(c, o, &filter);
    const uint64_t first = read_bound(c, o, "fromBlock", &heads);
    const uint64_t last = read_bound(c, o, "toBlock", &heads);
    if (first > last)
        node_rpc_bad(c, at, "fromBlock is above toBlock");
    if (last - first >= NODE_RPC_LOG_BLOCKS_MAX)
        node_rpc_fail(c, NODE_RPC_LIMIT, "block range exceeds %u blocks", NODE_RPC_LOG_BLOCKS_MAX);
    if (last > heads.latest)
        node_rpc_fail(c, NODE_RPC_SERVER, "block not found: the latest is %" PRIu64, heads.latest);

    struct node_text out = node_trace_text(c);
    struct node_flat_trace flat = PARITY;
    struct node_tracer tracer = lister(&flat);
    const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    const uint64_t deadline_ns = td_clock_mono_ns(&b->clock) + FILTER_NS;
    flat.wanted = passes;
    flat.self = &filter;
    tracer.out = &out;
    node_text_open(&out, '[');
    for (uint64_t height = first; height <= last && filter.left > 0 && !c->done; height++) {
        struct node_block block;
        if (td_clock_mono_ns(&b->clock) >= deadline_ns)
            node_rpc_fail(c, NODE_RPC_LIMIT,
                          "execution timeout at block %" PRIu64 ": ask for fewer blocks", height);
        else if (node_rpc_load(c, height, true, true, &block) == TD_OK)
            put_block(c, &block, NULL, tracer);
        td_arena_rewind(&c->worker->arena, mark);
        td_arena_reset(&c->worker->state_arena);
    }
    node_text_close(&out, ']');
    node_trace_answer(c, &out);
}

/* ---- replays: the output, and any of trace, stateDiff and vmTrace */

struct replay {
    bool with_state, with_vm, with_hash;
    struct node_trace_fan fan;
    struct node_flat_trace flat; /* only_top: just for the output */
    struct node_prestate_trace state;
    struct node_vm_trace vm;
};

static struct exec_tracer replay_begin(void *self, const struct node_trace_run *run)
{
    struct replay *r = self;
    r->fan = (struct node_trace_fan){1, {node_flat_trace_begin(&r->flat, run)}};
    if (r->with_state)
        r->fan.hooks[r->fan.count++] = node_prestate_trace_begin(&r->state, run);
    if (r->with_vm)
        r->fan.hooks[r->fan.count++] = node_vm_trace_begin(&r->vm, run);
    node_text_item(run->out);
    node_text_raw(run->out, "{\"vmTrace\":");
    return node_trace_fan_hooks(&r->fan);
}

static void replay_end(void *self, const struct node_trace_run *run)
{
    struct replay *r = self;
    struct node_text *out = run->out;
    const struct node_call_frame *top = node_call_trace_finish(&r->flat.calls);
    if (top == NULL)
        return;
    if (r->with_vm)
        node_vm_trace_end(&r->vm);
    else
        node_text_null(out);
    node_text_put_hex(out, "output", top->output.ptr, top->output.len);
    node_text_key(out, "stateDiff");
    if (r->with_state)
        node_prestate_trace_put_state_diff(out, &r->state);
    else
        node_text_null(out);
    node_text_raw(out, ",\"trace\":[");
    if (!r->flat.calls.only_top)
        node_flat_trace_put(&r->flat, run);
    node_text_close(out, ']');
    if (r->with_hash)
        node_text_put_hex(out, "transactionHash", run->receipt->hash.b, TD_HASH_BYTES);
    node_text_close(out, '}');
}

/* `kinds` is argument i or a part of it.  The tracer borrows *r. */
static struct node_tracer replayer(struct replay *r, struct node_rpc_call *c, size_t i,
                                   const json_t *kinds)
{
    bool valid = json_is_array(kinds);
    *r = (struct replay){.flat = PARITY};
    r->flat.bare = r->flat.calls.only_top = true;
    for (size_t k = 0; k < json_array_size(kinds); k++) {
        const json_t *v = json_array_get(kinds, k);
        const char *kind = json_is_string(v) ? json_string_value(v) : "";
        if (strcmp(kind, "trace") == 0)
            r->flat.calls.only_top = false;
        else if (strcmp(kind, "stateDiff") == 0)
            r->with_state = true;
        else if (strcmp(kind, "vmTrace") == 0)
            r->with_vm = true;
        else
            valid = false;
    }
    if (!valid)
        node_rpc_bad(c, (struct node_rpc_place){.argument = i},
                     "want an array with any of trace, stateDiff and vmTrace");
    return (struct node_tracer){.self = r, .begin = replay_begin, .end = replay_end};
}

static void replay_transaction(struct node_rpc_call *c)
{
    struct replay r;
    if (node_rpc_params(c, 2, 2))
        trace_named_tx(c, replayer(&r, c, 1, node_rpc_param(c, 1)), false);
}

static void replay_block(struct node_rpc_call *c)
{
    struct replay r;
    if (!node_rpc_params(c, 2, 2))
        return;
    const struct node_tracer tracer = replayer(&r, c, 1, node_rpc_param(c, 1));
    r.with_hash = true;
    if (!c->done)
        trace_named_block(c, tracer);
}

/* ---- calls */

static void put_call(struct node_rpc_call *c, struct node_text *out, struct node_rpc_stage *stage,
                     size_t i, const json_t *kinds)
{
    struct replay r;
    struct node_tracer tracer = replayer(&r, c, i, kinds);
    tracer.out = out;
    if (!c->done)
        (void)node_rpc_trace_call(c, stage, tracer);
    td_arena_reset(&c->worker->vm_arena);
}

/* The block is argument i; state overrides may follow. */
static bool stage_at(struct node_rpc_stage *stage, struct node_rpc_call *c, size_t i)
{
    return node_rpc_stage_init_at(stage, c, i,
                                  (struct node_rpc_value){i + 1u, node_rpc_param(c, i + 1u)},
                                  (struct node_rpc_value){0});
}

static void trace_call(struct node_rpc_call *c)
{
    struct node_rpc_stage stage;
    struct node_text out = node_trace_text(c);
    if (node_rpc_params(c, 2, 4) && node_rpc_read_tx(c, 0, node_rpc_param(c, 0), &stage.tx) &&
        stage_at(&stage, c, 2))
        put_call(c, &out, &stage, 1, node_rpc_param(c, 1));
    node_trace_answer(c, &out);
}

static void trace_raw_transaction(struct node_rpc_call *c)
{
    const struct exec_recoverer recoverer = node_rpc_recoverer(&c->rpc->backend);
    struct node_rpc_stage stage;
    struct node_text out = node_trace_text(c);
    struct td_bytes raw;
    if (!node_rpc_params(c, 2, 3) ||
        !node_rpc_read_bytes(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0),
                             &raw) ||
        !stage_at(&stage, c, 2))
        return;
    enum exec_tx_verdict verdict =
        exec_tx_decode(&stage.tx, &c->worker->arena, raw, stage.env.chain_id);
    if (verdict == EXEC_TX_OK) /* bounds the signatures to recover */
        verdict = exec_tx_admit(&c->rpc->backend.genesis->params, exec_env_version(&stage.env),
                                &stage.tx);
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_recover_by(&stage.tx, &recoverer);
    if (verdict != EXEC_TX_OK)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(verdict));
    put_call(c, &out, &stage, 1, node_rpc_param(c, 1));
    node_trace_answer(c, &out);
}

static void trace_call_many(struct node_rpc_call *c)
{
    static const char WANT[] = "want an array of at most 256 pairs of a call and its trace types";
    const struct node_rpc_place at = {.argument = 0};
    const json_t *pairs = node_rpc_param(c, 0);
    struct node_rpc_stage stage;
    struct node_text out = node_trace_text(c);
    if (!node_rpc_params(c, 1, 2) || !stage_at(&stage, c, 1))
        return;
    if (!json_is_array(pairs) || json_array_size(pairs) > CALLS_MAX)
        node_rpc_bad(c, at, WANT);
    node_text_open(&out, '[');
    for (size_t i = 0; i < json_array_size(pairs) && !c->done && !out.failed; i++) {
        const json_t *pair = json_array_get(pairs, i);
        if (json_array_size(pair) != 2u)
            node_rpc_bad(c, at, WANT);
        else if (node_rpc_read_tx(c, 0, json_array_get(pair, 0), &stage.tx))
            put_call(c, &out, &stage, 0, json_array_get(pair, 1));
    }
    node_text_close(&out, ']');
    node_trace_answer(c, &out);
}

const struct node_rpc_method NODE_RPC_TRACE[] = {
    {.name = "trace_block", .prepare = trace_block},
    {.name = "trace_transaction", .prepare = trace_transaction},
    {.name = "trace_get", .prepare = trace_get},
    {.name = "trace_filter", .prepare = trace_filter},
    {.name = "trace_call", .prepare = trace_call},
    {.name = "trace_callMany", .prepare = trace_call_many},
    {.name = "trace_rawTransaction", .prepare = trace_raw_transaction},
    {.name = "trace_replayTransaction", .prepare = replay_transaction},
    {.name = "trace_replayBlockTransactions", .prepare = replay_block},
    {.name = NULL},
};
