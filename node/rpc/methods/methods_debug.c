/* Traces: transactions and blocks run again, and calls, with somebody watching. */
#include <stdlib.h>
#include <string.h>

#include "node/rpc/tracers/erc7562_trace.h"
#include "node/rpc/tracers/flat_trace.h"
#include "node/rpc/tracers/js_trace.h"
#include "node/rpc/tracers/prestate_trace.h"
#include "node/rpc/tracers/step_trace.h"

/* ---- options: the last argument of all */

struct config {
    struct node_tracer tracer;
    uint64_t timeout_ns, timeout_ns_max; /* of each transaction */
    struct node_text result;
    struct node_js_trace *script; /* or NULL */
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
    const uint64_t most_ns = out->timeout_ns_max;
    const double ns = json_is_string(v) ? duration_ns(json_string_value(v)) : -1;
    if (ns < 0 && json_is_string(v))
        node_rpc_fail(c, NODE_RPC_SERVER, "time: invalid duration \"%.64s\": want one such as 10s",
                      json_string_value(v));
    else if (ns < 0)
        node_rpc_bad(c, (struct node_rpc_place){i, "timeout"}, "want a duration such as 10s");
    else
        out->timeout_ns = ns < (double)most_ns ? (uint64_t)ns : most_ns;
}

/* `disable` is go-ethereum's earlier name for the opposite. */
static bool enabled(struct node_rpc_call *c, size_t i, const json_t *o, const char *enable,
                    const char *disable)
{
    if (node_rpc_member(o, enable) == NULL && node_rpc_member(o, disable) != NULL)
        return !node_rpc_flag(c, i, o, disable);
    return node_rpc_flag(c, i, o, enable);
}

static void read_steps(void *self, struct node_rpc_call *c, size_t i, const json_t *o)
{
    struct node_step_trace *out = self;
    const json_t *limit = node_rpc_member(o, "limit");
    double bytes = json_number_value(limit); /* numbers of a call are read as reals */
    out->options = (struct node_step_options){
        .memory = enabled(c, i, o, "enableMemory", "disableMemory"),
        .no_stack = node_rpc_flag(c, i, o, "disableStack"),
        .no_storage = node_rpc_flag(c, i, o, "disableStorage"),
        .return_data = enabled(c, i, o, "enableReturnData", "disableReturnData")};
    if (limit == NULL)
        return;
    if (!json_is_number(limit) || !(bytes >= 0 && bytes <= 1e15))
        node_rpc_bad(c, (struct node_rpc_place){i, "limit"}, "want a number of bytes");
    else
        out->options.limit = (uint64_t)bytes;
}

static void read_calls(void *self, struct node_rpc_call *c, size_t i, const json_t *own)
{
    struct node_call_trace *t = self;
    t->only_top = node_rpc_flag(c, i, own, "onlyTopCall");
    t->with_log = node_rpc_flag(c, i, own, "withLog");
}

static void read_flat(void *self, struct node_rpc_call *c, size_t i, const json_t *own)
{
    struct node_flat_trace *t = self;
    t->parity_errors = node_rpc_flag(c, i, own, "convertParityErrors");
    t->with_precompiles = node_rpc_flag(c, i, own, "includePrecompiles");
}

static void read_prestate(void *self, struct node_rpc_call *c, size_t i, const json_t *own)
{
    struct node_prestate_trace *t = self;
    t->options =
        (struct node_prestate_options){.diff = node_rpc_flag(c, i, own, "diffMode"),
                                       .no_code = node_rpc_flag(c, i, own, "disableCode"),
                                       .no_storage = node_rpc_flag(c, i, own, "disableStorage"),
                                       .with_empty = node_rpc_flag(c, i, own, "includeEmpty")};
    if (t->options.diff && t->options.with_empty)
        node_rpc_fail(c, NODE_RPC_SERVER, "cannot use diffMode with includeEmpty");
}

/* ---- muxTracer; without parts it is noopTracer */

struct mux {
    struct node_trace_fan fan;
    const char *names[NODE_TRACE_FAN_MAX];
    struct node_tracer parts[NODE_TRACE_FAN_MAX];
};

static struct exec_tracer mux_begin(void *self, const struct node_trace_run *run)
{
    struct mux *m = self;
    for (uint32_t i = 0; i < m->fan.count; i++)
        m->fan.hooks[i] = m->parts[i].begin(m->parts[i].self, run);
    return node_trace_fan_hooks(&m->fan);
}

static void mux_end(void *self, const struct node_trace_run *run)
{
    const struct mux *m = self;
    node_text_open(run->out, '{');
    for (uint32_t i = 0; i < m->fan.count && !run->c->done; i++) {
        node_text_item(run->out);
        node_text_cstring(run->out, m->names[i]); /* a script needs escaping */
        node_text_raw(run->out, ":");
        m->parts[i].end(m->parts[i].self, run);
    }
    node_text_close(run->out, '}');
}

/* ---- tracers by name */

struct kind {
    const char *name;
    size_t bytes;
    void (*read)(void *self, struct node_rpc_call *c, size_t i, const json_t *own); /* or NULL */
    struct exec_tracer (*begin)(void *self, const struct node_trace_run *run);
    void (*end)(void *self, const struct node_trace_run *run);
};

static const struct kind STEPS = {"", sizeof(struct node_step_trace), read_steps,
                                  node_step_trace_begin, node_step_trace_end};
static const struct kind MUX = {"muxTracer", sizeof(struct mux), NULL, mux_begin, mux_end};
static const struct kind NAMED[] = {
    {"callTracer", sizeof(struct node_call_trace), read_calls, node_call_trace_begin,
     node_call_trace_end},
    {"flatCallTracer", sizeof(struct node_flat_trace), read_flat, node_flat_trace_begin,
     node_flat_trace_end},
    {"prestateTracer", sizeof(struct node_prestate_trace), read_prestate, node_prestate_trace_begin,
     node_prestate_trace_end},
    {"erc7562Tracer", sizeof(struct node_erc7562_trace), node_erc7562_trace_read,
     node_erc7562_trace_begin, node_erc7562_trace_end},
    {"4byteTracer", sizeof(struct node_call_trace), NULL, node_call_trace_begin_selectors,
     node_call_trace_end_selectors},
    {"keccak256PreimageTracer", sizeof(struct node_preimage_trace), NULL, node_preimage_trace_begin,
     node_preimage_trace_end},
    {"noopTracer", sizeof(struct mux), NULL, mux_begin, mux_end},
};

static struct node_tracer make(struct node_rpc_call *c, size_t i, const struct kind *kind,
                               const json_t *own)
{
    void *self = node_trace_alloc(c, kind->bytes);
    if (self != NULL && kind->read != NULL)
        kind->read(self, c, i, own);
    return (struct node_tracer){.self = self, .begin = kind->begin, .end = kind->end};
}

static struct node_tracer make_named(struct node_rpc_call *c, size_t i, const struct kind *kind,
                                     const json_t *own)
{
    const bool good = !c->done;
    (void)node_rpc_object(c, (struct node_rpc_place){i, "tracerConfig"}, own);
    const struct node_tracer tracer = make(c, i, kind, own);
    if (good && c->code == NODE_RPC_PARAMS) /* in go-ethereum it is the tracer that fails */
        c->code = NODE_RPC_SERVER;
    return tracer;
}

static struct node_tracer read_tracer(struct node_rpc_call *c, size_t i, const char *name,
                                      const json_t *own, struct config *config)
{
    const struct node_rpc_place at = {i, "tracer"};
    for (size_t k = 0; k < sizeof NAMED / sizeof NAMED[0]; k++) {
        if (strcmp(name, NAMED[k].name) != 0)
            continue;
        read_timeout(c, i, node_rpc_member(own, "timeout"), config);
        return make_named(c, i, &NAMED[k], own);
    }
    if (strchr(name, '{') == NULL)
        node_rpc_fail(
            c, NODE_RPC_SERVER, /* go-ethereum takes the name for a script */
            "%s%.64s is not defined: want callTracer, flatCallTracer, prestateTracer, "
            "erc7562Tracer, "
            "4byteTracer, keccak256PreimageTracer, noopTracer, a JavaScript object, a muxTracer of "
            "these, or none for every instruction",
            name[0] == '\0' ? "SyntaxError: an empty tracer" : "ReferenceError: ", name);
    else if (config->script != NULL)
        node_rpc_bad(c, at, "want at most one JavaScript tracer");
    else
        config->script = node_js_trace_new(c, name, own);
    return (struct node_tracer){
        .self = config->script, .begin = node_js_trace_begin, .end = node_js_trace_end};
}

static void read_mux(struct node_rpc_call *c, size_t i, const json_t *own, struct config *out)
{
    const char *name;
    json_t *options;
    if ((own != NULL && !json_is_object(own)) || json_object_size(own) > NODE_TRACE_FAN_MAX)
        node_rpc_bad(c, (struct node_rpc_place){i, "tracerConfig"},
                     "want an object of at most 8 tracers");
    out->tracer = make(c, i, &MUX, NULL);
    struct mux *m = out->tracer.self;
    if (c->done || m == NULL)
        return;
    json_object_foreach((json_t *)(uintptr_t)own, name, options)
    {
        m->names[m->fan.count] = name;
        m->parts[m->fan.count++] =
            read_tracer(c, i, name, json_is_null(options) ? NULL : options, out);
    }
}

/* `scale` multiplies the times. */
static bool read_config(struct node_rpc_call *c, size_t i, uint64_t scale, struct config *out)
{
    const json_t *o = node_rpc_param(c, i), *tracer = node_rpc_member(o, "tracer"),
                 *own = node_rpc_member(o, "tracerConfig");
    *out = (struct config){.timeout_ns = scale * NODE_RPC_CALL_NS,
                           .timeout_ns_max = scale * NODE_RPC_REQUEST_NS,
                           .result = node_trace_text(c)};
    if (tracer != NULL && !json_is_string(tracer))
        node_rpc_bad(c, (struct node_rpc_place){i, "tracer"}, "want a name or a script");
    if (!node_rpc_is_blank(node_rpc_member(o, "overrides")))
        node_rpc_bad(c, (struct node_rpc_place){i, "overrides"},
                     "the chain's rules cannot be changed");
    if (!node_rpc_object(c, (struct node_rpc_place){.argument = i}, o))
        return false;
    const char *name = json_is_string(tracer) ? json_string_value(tracer) : "";
    if (tracer == NULL) {
        out->tracer = make(c, i, &STEPS, o);
        read_timeout(c, i, node_rpc_member(own, "timeout"), out);
    } else if (strcmp(name, MUX.name) == 0) {
        read_mux(c, i, own, out);
    } else {
        out->tracer = read_tracer(c, i, name, own, out);
    }
    out->tracer.out = &out->result;
    read_timeout(c, i, node_rpc_member(o, "timeout"), out);
    return !c->done;
}

/* Once a tracer has begun. */
static void answer(struct node_rpc_call *c, struct config *config)
{
    if (config->script != NULL)
        node_js_trace_stop(config->script);
    node_trace_answer(c, &config->result);
}

/* ---- transactions of a block */

static struct exec_tracer item_begin(void *self, const struct node_trace_run *run)
{
    const struct node_tracer *t = self;
    node_text_item(run->out);
    node_text_open(run->out, '{');
    node_text_put_hex(run->out, "txHash", run->receipt->hash.b, TD_HASH_BYTES);
    node_text_key(run->out, "result");
    return t->begin(t->self, run);
}

static void item_end(void *self, const struct node_trace_run *run)
{
    const struct node_tracer *t = self;
    t->end(t->self, run);
    node_text_close(run->out, '}');
}

static void trace(struct node_rpc_call *c, const struct node_block *block,
                  const struct node_receipt *only, struct config *config)
{
    const struct node_tracer items = {&config->tracer, &config->result, item_begin, item_end};
    if (only == NULL)
        node_text_open(&config->result, '[');
    if (block->header.height > 0) /* indexers begin with genesis, which has no transactions */
        (void)node_rpc_trace_block(c, block, only, only == NULL ? items : config->tracer,
                                   config->timeout_ns);
    if (only == NULL)
        node_text_close(&config->result, ']');
    answer(c, config);
}

static void trace_transaction(struct node_rpc_call *c)
{
    struct td_hash hash;
    struct config config;
    struct node_block block;
    const struct node_receipt *receipt;
    if (!node_rpc_params(c, 1, 2) || !node_rpc_param_hash(c, 0, &hash) ||
        !read_config(c, 1, node_rpc_scale(c->rpc), &config))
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
    if (!read_config(c, 1, node_rpc_scale(c->rpc), &config))
        return;
    if (ref->pending) { /* it has no transactions */
        node_text_raw(&config.result, "[]");
        answer(c, &config);
        return;
    }
    enum td_error err = node_rpc_load_ref(c, ref, true, true, &block);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail_no_block(c, ref);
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

/* False: answered. */
static bool has_block(struct node_rpc_call *c, size_t i)
{
    struct node_rpc_block_ref ref;
    uint64_t height;
    if (node_rpc_param_state_block(c, i, &ref) &&
        node_rpc_height(c, &ref, &height) == TD_E_NOTFOUND)
        node_rpc_fail_no_block(c, &ref);
    return !c->done;
}

static void trace_call(struct node_rpc_call *c)
{
    struct node_rpc_stage stage;
    struct config config;
    const json_t *o = node_rpc_param(c, 2), *index = node_rpc_member(o, "txIndex");
    if (!node_rpc_params(c, 1, 3) || !read_config(c, 2, 1, &config) || !has_block(c, 1) ||
        !node_rpc_stage_init(&stage, c,
                             (struct node_rpc_value){2, node_rpc_member(o, "stateOverrides")},
                             (struct node_rpc_value){2, node_rpc_member(o, "blockOverrides")}))
        return;
    const struct node_rpc_place at = {2, "txIndex"};
    uint64_t position;
    stage.state.deadline_ns = td_clock_mono_ns(&stage.state.clock) + config.timeout_ns;
    if (stage.env.number ==
        stage.state.number + 1u) /* as the next block, it sees this one's hash */
        stage.at.parent_hash = &stage.parent;
    node_rpc_precompiles_replace_funded(&stage.precompiles, &stage.overrides, &stage.tx.sender);
    if (index == NULL)
        (void)node_rpc_trace_call(c, &stage, config.tracer);
    else if (stage.pending || stage.state.number == 0)
        node_rpc_bad(c, at, "the genesis block and the pending one have no transactions");
    else if (node_rpc_read_u64(c, at, index, &position))
        node_rpc_trace_midway(c, &stage, config.tracer, config.timeout_ns, position);
    answer(c, &config);
}

const struct node_rpc_method NODE_RPC_DEBUG[] = {
    {.name = "debug_traceTransaction", .prepare = trace_transaction},
    {.name = "debug_traceBlockByNumber", .prepare = trace_block_by_number},
    {.name = "debug_traceBlockByHash", .prepare = trace_block_by_hash},
    {.name = "debug_traceCall", .prepare = trace_call},
    {.name = NULL},
};
