#include "node/rpc/tracers/js_trace.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/evm/replay.h"
#include "node/rpc/tracers/call_trace.h"
#include "node/rpc/tracers/js_process.h"
#include "node/rpc/tracers/json_syntax.h"

/* A batch is sent once it is this long. */
#define BATCH_BYTES (32u << 10)
/* Its last event may hold a frame's memory in hex: 23 MB at the highest rpc.gas_cap. */
#define BATCH_BYTES_MAX (64u << 20)
/* What a script's questions may add to the state, on the memory meter: 50,000 slots. */
#define METERED_MAX (UINT64_C(50000) * EXEC_MEMORY_SLOT)

/* What a frame's last instruction changed, which the next event carries. */
struct changed {
    uint32_t stack_items;
    struct node_step_range memory;
};

struct node_js_trace {
    const char *code;
    const json_t *config;
    struct node_js_process process;
    struct node_text batch;
    uint64_t metered;
    const struct node_trace_run *run;
    struct node_call_trace top; /* for ctx */
    struct node_trace_fan fan;
    struct changed changed[EXEC_CALL_DEPTH_MAX + 2u]; /* by depth */
};

/* ---- the conversation */

/* Writes the answer to a question; false if it is none. */
static bool put_answer(struct node_js_trace *t, struct node_text *out, uint8_t kind,
                       struct td_bytes body)
{
    struct exec_state *state = *t->run->state;
    struct td_addr addr;
    struct td_hash hash;
    struct exec_u256 slot, value;
    if (kind == 'k') {
        td_keccak256(&hash, body.ptr, body.len);
        node_text_hex(out, hash.b, TD_HASH_BYTES);
        return true;
    }
    if (state == NULL || body.len != TD_ADDR_BYTES + (kind == 's' ? 32u : 0u))
        return false;
    memcpy(addr.b, body.ptr, TD_ADDR_BYTES);
    const uint64_t metered = exec_state_memory(state);
    const struct exec_account *account = exec_state_get(state, &addr);
    if (kind == 's') {
        exec_u256_from_be(&slot, body.ptr + TD_ADDR_BYTES, 32);
        exec_state_peek(state, &addr, &slot, &value);
        node_text_word(out, &value);
    } else if (kind == 'c') {
        const struct td_bytes code = node_trace_code(t->run, account);
        node_text_hex(out, code.ptr, code.len);
    } else if (kind == 'b') {
        node_text_u256(out, &account->balance);
    } else if (kind == 'n') {
        node_text_decimal(out, account->nonce);
    } else if (kind == 'e') {
        node_text_bool(out, !exec_state_is_empty(state, &addr));
    }
    t->metered += exec_state_memory(state) - metered;
    exec_state_memory_add(state, metered - exec_state_memory(state)); /* the run is not charged */
    node_rpc_fail_error(t->run->c,
                        t->metered > METERED_MAX * node_rpc_scale(t->run->c->rpc)
                            ? TD_E_LIMIT
                            : exec_state_error(state),
                        "the tracer's db");
    return out->len > 0;
}

static void fail(struct node_rpc_call *c, enum td_error err)
{
    if (err == TD_E_CANCELLED)
        node_rpc_fail(c, NODE_RPC_LIMIT, NODE_RPC_TRACE_LATE);
    else if (err == TD_E_IO)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "the tracer's process ended: it ran out of memory or stack, or crashed");
    else
        node_rpc_fail_error(c, err, "tracer");
}

/* Sends the batch and serves the script until it is through.  Returns what it said last, which is
 * empty after a failure. */
static struct td_bytes flush(struct node_js_trace *t)
{
    struct node_rpc_call *c = t->run->c;
    struct node_text *out = &t->batch;
    node_text_close(out, ']');
    while (!c->done) {
        struct td_bytes reply;
        const enum td_error err =
            out->failed ? TD_E_LIMIT
                        : node_js_process_ask(&t->process, &reply, td_bytes_of(out->ptr, out->len),
                                              c->rpc->backend.answer_bytes_max);
        fail(c, err);
        if (err != TD_OK)
            break;
        const struct td_bytes body = td_bytes_of(reply.ptr + 1, reply.len - 1u);
        out->len = 0;
        if (reply.ptr[0] == '.')
            return body;
        if (reply.ptr[0] == '!')
            node_rpc_fail(c, NODE_RPC_SERVER, "%.*s", (int)body.len, (const char *)body.ptr);
        else if (!put_answer(t, out, reply.ptr[0], body))
            fail(c, TD_E_MALFORMED);
    }
    return td_bytes_of(NULL, 0);
}

/* ---- events */

/* Begins the next element of the batch with `start`. */
static struct node_text *open_event(struct node_js_trace *t, const char *start)
{
    node_text_raw(&t->batch, t->batch.len == 0 ? "[" : ",");
    node_text_raw(&t->batch, start);
    return &t->batch;
}

static struct td_bytes send_event(struct node_js_trace *t)
{
    node_text_close(&t->batch, '}');
    return flush(t);
}

static void put_call(struct node_text *out, const struct node_call_frame *f)
{
    node_text_put_string(out, "type", f->type);
    node_text_put_hex(out, "from", f->from.b, TD_ADDR_BYTES);
    node_text_put_hex(out, "to", f->to.b, TD_ADDR_BYTES);
    node_text_put_hex(out, "input", f->input.ptr, f->input.len);
    node_trace_put_number(out, "gas", f->gas);
    node_text_key(out, "value");
    node_text_u256(out, &f->value);
}

static void put_outcome(struct node_text *out, const struct node_call_frame *f)
{
    node_trace_put_number(out, "gasUsed", f->gas_used);
    node_text_put_hex(out, "output", f->output.ptr, f->output.len);
    if (f->status != EXEC_SUCCESS)
        node_text_put_string(out, "error", node_call_frame_error(f));
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_js_trace *t = self;
    struct node_call_frame f;
    if (t->run->c->done)
        return;
    struct node_text *out = open_event(t, "{\"event\":\"enter\"");
    node_call_frame_describe(&f, msg);
    put_call(out, &f);
    node_text_put_hex(out, "caller", msg->sender.b, TD_ADDR_BYTES);
    node_text_put_hex(out, "address", msg->to.b, TD_ADDR_BYTES);
    t->changed[msg->depth] = (struct changed){0};
    (void)send_event(t);
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *outcome)
{
    struct node_js_trace *t = self;
    struct node_call_frame f = {.gas_used = (uint64_t)(msg->gas - outcome->gas_left),
                                .output = outcome->output,
                                .status = outcome->status};
    if (t->run->c->done)
        return;
    node_failure_init(&f.failure, msg, outcome, t->run->upgrades);
    if (!td_addr_is_zero(&outcome->created))
        f.output = exec_state_code(*t->run->state, &outcome->created);
    put_outcome(open_event(t, "{\"event\":\"exit\""), &f);
    (void)send_event(t);
}

static void destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance)
{
    const struct node_call_frame f = {
        .type = "SELFDESTRUCT", .from = msg->to, .to = *heir, .value = *balance};
    struct node_text *out = open_event(self, "{\"event\":\"destroy\"");
    put_call(out, &f);
    put_outcome(out, &f);
    (void)send_event(self);
}

/* May it read or change the state, or end its frame?  Access to the state costs 100 gas or more. */
static bool ends_batch(uint8_t opcode)
{
    const uint16_t gas = NODE_OPCODES[opcode].gas;
    return gas == 0 || gas >= EXEC_WARM || opcode == EXEC_OP_RETURNDATACOPY;
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_js_trace *t = self;
    struct changed *changed = &t->changed[s->depth];
    if (t->run->c->done)
        return;
    if (s->memory_base != 0) /* between two host calls a program may change anything */
        *changed = (struct changed){s->stack_count, {s->memory_base, s->memory.len}};
    struct node_step_charge charge;
    node_step_charge(&charge, s, t->run->upgrades, t->run);
    const struct td_bytes written = node_step_memory(s, changed->memory);
    const uint64_t numbers[] = {s->pc,          s->opcode,     (uint64_t)s->gas,
                                charge.gas,     charge.refund, s->stack_count,
                                s->memory_base, s->memory.len, changed->memory.offset};
    struct node_text *out = open_event(t, "[");
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        node_text_decimal(out, numbers[i]);
        node_text_item(out);
    }
    node_text_hex(out, written.ptr, written.len);
    node_text_item(out);
    node_text_cstring(out, charge.error);
    for (uint32_t i = 0; i < changed->stack_items; i++) {
        node_text_item(out);
        node_text_u256(out, s->stack_top - i);
    }
    node_text_close(out, ']');
    const bool dup = s->opcode >= EXEC_OP_DUP1 && s->opcode <= EXEC_OP_DUP16;
    *changed = (struct changed){dup ? 1u : NODE_OPCODES[s->opcode].out, node_step_writes(s)};
    if (out->len >= BATCH_BYTES || out->failed || charge.error[0] != '\0' || ends_batch(s->opcode))
        (void)flush(t);
}

/* ---- the tracer */

struct node_js_trace *node_js_trace_new(struct node_rpc_call *c, const char *code,
                                        const json_t *config)
{
    if (c->rpc->backend.js_program == NULL) {
        node_rpc_fail(
            c, NODE_RPC_SERVER,
            "JavaScript tracers are off: use a built-in tracer, or set rpc.js_tracers on the node");
        return NULL;
    }
    struct node_js_trace *t = node_trace_alloc(c, sizeof *t);
    if (t == NULL)
        return NULL;
    t->code = code;
    t->config = config;
    t->top.only_top = true;
    node_text_init(&t->batch, BATCH_BYTES_MAX);
    return t;
}

static int put_json(const char *bytes, size_t len, void *out)
{
    node_text_put(out, bytes, len);
    return 0;
}

static void start(struct node_js_trace *t)
{
    struct node_rpc_call *c = t->run->c;
    const int error =
        node_js_process_start(&t->process, c->rpc->backend.js_program, node_rpc_scale(c->rpc));
    if (error != 0)
        node_rpc_fail(c, NODE_RPC_INTERNAL,
                      "cannot start tandem-js, which belongs beside tandem: %s", strerror(error));
    struct node_text *out = open_event(t, "{\"event\":\"load\"");
    node_text_put_string(out, "code", t->code);
    node_text_key(out, "config");
    if (t->config == NULL)
        node_text_raw(out, "{}");
    else if (json_dump_callback(t->config, put_json, out, JSON_ENCODE_ANY | JSON_ENSURE_ASCII) != 0)
        out->failed = true;
    node_text_raw(out, ",\"opcodes\":[");
    for (uint32_t op = 0; op < 256u; op++) {
        node_text_item(out);
        node_text_cstring(out, node_opcode_name((uint8_t)op));
    }
    node_text_raw(out, "],\"precompiles\":[");
    for (uint32_t i = 1; i <= exec_precompile_count(t->run->upgrades); i++) {
        const struct td_addr addr = exec_precompile_address(i);
        node_text_item(out);
        node_text_hex(out, addr.b, TD_ADDR_BYTES);
    }
    node_text_raw(out, "]}");
}

struct exec_tracer node_js_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_js_trace *t = self;
    const struct td_clock system = td_clock_system();
    t->run = run;
    if (t->process.pid == 0)
        start(t);
    t->process.deadline_ns = td_clock_mono_ns(&system) + run->source->deadline_ns -
                             td_clock_mono_ns(&run->source->clock);
    (void)open_event(t, "{\"event\":\"begin\"");
    const bool has_step = send_event(t).len > 0;
    t->fan = (struct node_trace_fan){2,
                                     {node_call_trace_begin(&t->top, run),
                                      {.self = t,
                                       .step = has_step ? step : NULL,
                                       .enter = enter,
                                       .leave = leave,
                                       .destroy = destroy}}};
    return node_trace_fan_hooks(&t->fan);
}

void node_js_trace_end(void *self, const struct node_trace_run *run)
{
    struct node_js_trace *t = self;
    struct node_call_frame *top = node_call_trace_finish(&t->top);
    struct exec_u256 tip;
    if (top == NULL)
        return;
    top->gas = run->gas;
    top->gas_used = run->gas_used;
    struct node_text *out = open_event(t, "{\"event\":\"result\"");
    put_call(out, top);
    put_outcome(out, top);
    node_trace_put_number(out, "block", run->number);
    node_text_put_hex(out, "coinbase", run->coinbase.b, TD_ADDR_BYTES);
    node_rpc_gas_price(&tip, run->tx, &run->base_fee);
    if (exec_u256_sub(&tip, &tip, &run->base_fee))
        tip = exec_u256_of(0);
    node_text_key(out, "gasPrice"); /* go-ethereum gives the tip under this name */
    node_text_u256(out, &tip);
    if (run->receipt != NULL) {
        node_text_put_hex(out, "blockHash", run->block_hash->b, TD_HASH_BYTES);
        node_text_put_hex(out, "txHash", run->receipt->hash.b, TD_HASH_BYTES);
        node_trace_put_number(out, "txIndex", run->receipt->tx_index);
    }
    const struct td_bytes result = send_event(t);
    if (node_json_syntax_is_value(result)) /* a script can replace JSON.stringify */
        node_text_put(run->out, (const char *)result.ptr, result.len);
    else
        node_rpc_fail(run->c, NODE_RPC_SERVER, "the tracer's result is not JSON");
}

void node_js_trace_stop(struct node_js_trace *t)
{
    node_js_process_stop(&t->process);
    node_text_free(&t->batch);
}
