#include "node/rpc/tracers/step_trace.h"

#include <string.h>

#include "node/rpc/tracers/trace_map.h"
#include "node/rpc/tracers/trace_opcode.h"

/* A slot some SLOAD or SSTORE named, and what it holds then. */
struct node_step_slot {
    struct node_step_slot *next;
    struct td_addr addr;
    struct exec_u256 slot, value;
};

static void keep_output(struct node_step_trace *t, struct td_bytes output)
{
    uint8_t *copy = td_arena_get(t->arena, output.len, 1);
    t->out->failed |= copy == NULL;
    if (copy != NULL && output.len > 0)
        memcpy(copy, output.ptr, output.len);
    t->output = td_bytes_of(copy, copy == NULL ? 0 : output.len);
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_step_trace *t = self;
    if (msg->depth == 0)
        keep_output(t, td_addr_is_zero(&out->created)
                           ? out->output
                           : exec_state_code(*t->run->state, &out->created));
}

/* ---- what an instruction sees */

static void put_stack(struct node_text *out, const struct exec_trace_step *s)
{
    node_text_key(out, "stack");
    node_text_open(out, '[');
    for (uint32_t i = s->stack_count; i > 0; i--) {
        node_text_item(out);
        node_text_u256(out, s->stack_top - (i - 1u));
    }
    node_text_close(out, ']');
}

static void put_memory(struct node_text *out, struct td_bytes memory)
{
    node_text_key(out, "memory");
    node_text_open(out, '[');
    for (size_t at = 0; at + 32u <= memory.len && !out->failed; at += 32u) {
        node_text_item(out);
        node_text_hex(out, memory.ptr + at, 32);
    }
    node_text_close(out, ']');
}

static struct node_step_slot *slot_of(struct node_step_trace *t, const struct td_addr *addr,
                                      const struct exec_u256 *slot)
{
    for (struct node_step_slot *x = t->slots; x != NULL; x = x->next)
        if (td_addr_eq(&x->addr, addr) && exec_u256_eq(&x->slot, slot))
            return x;
    struct node_step_slot *x = TD_ARENA_NEW(t->arena, struct node_step_slot, 1);
    if (x == NULL)
        return NULL;
    *x = (struct node_step_slot){.next = t->slots, .addr = *addr, .slot = *slot};
    t->slots = x;
    return x;
}

static void put_storage(struct node_step_trace *t, const struct exec_trace_step *s)
{
    bool store = s->opcode == 0x55u;
    if (s->opcode != 0x54u && !store)
        return;
    struct node_step_slot *now = slot_of(t, &s->to, s->stack_top);
    if (now == NULL) {
        t->out->failed = true;
        return;
    }
    if (store)
        now->value = s->stack_top[-1];
    else
        exec_state_peek(*t->run->state, &s->to, s->stack_top, &now->value);
    node_text_key(t->out, "storage");
    node_text_open(t->out, '{');
    for (const struct node_step_slot *x = t->slots; x != NULL && !t->out->failed; x = x->next) {
        if (!td_addr_eq(&x->addr, &s->to))
            continue;
        node_trace_put_key(t->out, &x->slot, 32);
        node_text_word(t->out, &x->value);
    }
    node_text_close(t->out, '}');
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_step_trace *t = self;
    struct node_text *out = t->out;
    struct node_step_charge charge;
    if (out->failed || (t->options.limit != 0 && t->bytes > t->options.limit))
        return;
    node_step_charge(&charge, s, t->run->upgrades, t->run);
    node_text_item(out);
    const size_t start = out->len;
    node_text_open(out, '{');
    node_trace_put_number(out, "pc", s->pc);
    node_text_key(out, "op");
    node_text_cstring(out, node_opcode_name(s->opcode));
    node_trace_put_number(out, "gas", (uint64_t)s->gas);
    node_trace_put_number(out, "gasCost", charge.gas);
    node_trace_put_number(out, "depth", s->depth + 1u);
    if (charge.error[0] != '\0')
        node_text_put_string(out, "error", charge.error);
    if (charge.refund > 0)
        node_trace_put_number(out, "refund", charge.refund);
    if (!t->options.no_stack)
        put_stack(out, s);
    if (t->options.memory && s->memory.len > 0)
        put_memory(out, s->memory);
    if (t->options.return_data && s->return_data.len > 0) {
        node_text_key(out, "returnData");
        node_text_hex(out, s->return_data.ptr, s->return_data.len);
    }
    if (!t->options.no_storage && charge.error[0] == '\0')
        put_storage(t, s);
    node_text_close(out, '}');
    t->bytes += out->len - start;
}

struct exec_tracer node_step_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_step_trace *t = self;
    t->out = run->out;
    t->arena = run->arena;
    t->run = run;
    t->bytes = 0;
    t->slots = NULL;
    t->output = td_bytes_of(NULL, 0);
    node_text_raw(t->out, "{\"structLogs\":[");
    return (struct exec_tracer){.self = t, .step = step, .leave = leave};
}

void node_step_trace_end(void *self, const struct node_trace_run *run)
{
    const struct node_step_trace *t = self;
    node_text_close(t->out, ']');
    node_trace_put_number(t->out, "gas", run->gas_used);
    node_text_key(t->out, "failed");
    node_text_bool(t->out, run->status != EXEC_SUCCESS);
    node_text_put_hex(t->out, "returnValue", t->output.ptr, t->output.len);
    node_text_close(t->out, '}');
}
