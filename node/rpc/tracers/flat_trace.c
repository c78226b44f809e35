#include "node/rpc/tracers/flat_trace.h"

#include <ctype.h>
#include <string.h>

static const char *const PARITY_ERRORS[] = {
    [EXEC_REVERT] = "Reverted",
    [EXEC_OUT_OF_GAS] = "Out of gas",
    [EXEC_BAD_OPCODE] = "Bad instruction",
    [EXEC_STACK_UNDERFLOW] = "Stack underflow",
    [EXEC_STACK_OVERFLOW] = "Out of stack",
    [EXEC_BAD_JUMP] = "Bad jump destination",
    [EXEC_STATIC_WRITE] = "Mutable Call In Static Context",
    [EXEC_RETURN_DATA_RANGE] = "Out of bounds",
    [EXEC_CODE_SIZE] = "Out of gas",
    [EXEC_PRECOMPILE] = "Built-in failed",
};

static const char *error_of(const struct node_flat_trace *t, const struct node_call_frame *f)
{
    const char *text = node_call_frame_error(f);
    if (!t->parity_errors)
        return text;
    if (!t->parity) { /* go-ethereum converts by its own texts, and knows only some of them */
        if (strstr(text, "gas") != NULL)
            return PARITY_ERRORS[EXEC_OUT_OF_GAS];
        if (f->status == EXEC_STATIC_WRITE || f->status == EXEC_CODE_SIZE ||
            (f->status == EXEC_PRECOMPILE && strcmp(text, "invalid input length") != 0))
            return text;
    }
    const bool known = f->status < sizeof PARITY_ERRORS / sizeof PARITY_ERRORS[0] &&
                       PARITY_ERRORS[f->status] != NULL;
    return known ? PARITY_ERRORS[f->status] : text;
}

static bool is_listed(const struct node_flat_trace *t, const struct node_call_frame *f)
{
    if (t->with_precompiles || f->depth == 0 || f->first != NULL ||
        !node_opcode_is_call(f->opcode) ||
        exec_precompile_index(&f->to, t->calls.run->upgrades) == 0)
        return true;
    if (t->parity)
        return f->opcode != EXEC_OP_DELEGATECALL && !exec_u256_is_zero(&f->value);
    return f->opcode != EXEC_OP_CALL && f->opcode != EXEC_OP_STATICCALL;
}

static void put_action(struct node_text *out, const struct node_call_frame *f)
{
    char type[sizeof "DELEGATECALL"] = "";
    node_text_raw(out, "\"action\":{");
    if (f->opcode == EXEC_OP_SELFDESTRUCT) {
        node_text_put_hex(out, "address", f->from.b, TD_ADDR_BYTES);
        node_text_put_hex(out, "refundAddress", f->to.b, TD_ADDR_BYTES);
        node_text_key(out, "balance");
    } else {
        for (size_t i = 0; f->type[i] != '\0'; i++)
            type[i] = (char)tolower(f->type[i]);
        node_text_put_string(out, f->creation ? "creationMethod" : "callType", type);
        node_text_put_hex(out, "from", f->from.b, TD_ADDR_BYTES);
        if (!f->creation)
            node_text_put_hex(out, "to", f->to.b, TD_ADDR_BYTES);
        node_text_put_quantity(out, "gas", f->gas);
        node_text_put_hex(out, f->creation ? "init" : "input", f->input.ptr, f->input.len);
        node_text_key(out, "value");
    }
    node_text_u256(out, &f->value);
    node_text_close(out, '}');
}

static void put_outcome(struct node_text *out, const struct node_flat_trace *t,
                        const struct node_call_frame *f)
{
    const bool failed = f->status != EXEC_SUCCESS;
    if (failed)
        node_text_put_string(out, "error", error_of(t, f));
    if (f->opcode == EXEC_OP_SELFDESTRUCT || (failed && f->status != EXEC_REVERT)) {
        if (t->parity && !failed) /* Blockscout cannot read a null beside an error */
            node_text_raw(out, ",\"result\":null");
        return;
    }
    node_text_raw(out, ",\"result\":{");
    if (f->creation && (t->parity || !failed))
        node_text_put_hex(out, "address", f->to.b, TD_ADDR_BYTES);
    node_text_put_quantity(out, "gasUsed", f->gas_used);
    node_text_put_hex(out, f->creation ? "code" : "output", f->output.ptr, f->output.len);
    node_text_close(out, '}');
}

static void put_site(struct node_text *out, const struct node_trace_run *run)
{
    if (run->receipt == NULL) {
        node_text_raw(out, ",\"blockHash\":null,\"blockNumber\":0,\"transactionHash\":null,"
                           "\"transactionPosition\":0");
        return;
    }
    node_text_put_hex(out, "blockHash", run->block_hash->b, TD_HASH_BYTES);
    node_trace_put_number(out, "blockNumber", run->number);
    node_text_put_hex(out, "transactionHash", run->receipt->hash.b, TD_HASH_BYTES);
    node_trace_put_number(out, "transactionPosition", run->receipt->tx_index);
}

static void put_frame(struct node_text *out, const struct node_flat_trace *t,
                      const struct node_call_frame *f, const uint32_t *address)
{
    uint32_t subtraces = 0;
    for (const struct node_call_frame *child = f->first; child != NULL; child = child->next)
        subtraces += is_listed(t, child);
    node_text_item(out);
    node_text_open(out, '{');
    put_action(out, f);
    put_outcome(out, t, f);
    node_trace_put_number(out, "subtraces", subtraces);
    node_text_raw(out, ",\"traceAddress\":[");
    for (uint32_t i = 0; i < f->depth; i++) {
        node_text_item(out);
        node_text_decimal(out, address[i]);
    }
    node_text_close(out, ']');
    if (!t->bare)
        put_site(out, t->calls.run);
    const char *type = f->creation ? "create" : "call";
    node_text_put_string(out, "type", f->opcode == EXEC_OP_SELFDESTRUCT ? "suicide" : type);
    node_text_close(out, '}');
}

/* Moves t->address to the listed frame after the last one. */
static void advance(struct node_flat_trace *t, const struct node_call_frame *f)
{
    if (f->depth > 0)
        t->address[f->depth - 1u]++;
    t->address[f->depth] = UINT32_MAX; /* its first child makes that 0 */
}

static bool shows(struct node_call_trace *calls, const struct node_call_frame *f)
{
    struct node_flat_trace *t = (struct node_flat_trace *)calls;
    /* In a call, an overridden precompile is listed once it makes calls. */
    if (!is_listed(t, f))
        return calls->run->receipt == NULL;
    advance(t, f);
    return t->wanted == NULL || t->wanted(t->self, f, t->address);
}

struct exec_tracer node_flat_trace_begin(void *self, const struct node_trace_run *run)
{
    ((struct node_flat_trace *)self)->calls.shows = shows;
    return node_call_trace_begin(self, run);
}

void node_flat_trace_put(void *self, const struct node_trace_run *run)
{
    struct node_flat_trace *t = self;
    for (const struct node_call_frame *f = node_call_trace_finish(&t->calls);
         f != NULL && !run->out->failed; f = node_call_frame_next(f)) {
        if (!is_listed(t, f))
            continue;
        advance(t, f);
        if (!f->hidden)
            put_frame(run->out, t, f, t->address);
    }
}

void node_flat_trace_end(void *self, const struct node_trace_run *run)
{
    struct node_call_frame *top = node_call_trace_finish(self);
    if (top == NULL)
        return;
    top->gas = run->gas;
    top->gas_used = run->gas_used;
    node_text_open(run->out, '[');
    node_flat_trace_put(self, run);
    node_text_close(run->out, ']');
}
