#include "node/rpc/tracers/vm_trace.h"

/* `next` is the state after the instruction. */
static void put_effects(struct node_text *out, const struct node_vm_pending *p,
                        const struct exec_trace_step *next)
{
    const struct td_bytes written = node_step_memory(next, p->memory);
    /* A program's stack holds only the operands of its next host call. */
    const bool has_stack = next->memory_base == 0 && next->stack_count > 0;
    node_text_open(out, '{');
    node_trace_put_number(out, "used", (uint64_t)next->gas);
    node_text_raw(out, ",\"push\":[");
    for (int i = has_stack ? NODE_OPCODES[p->opcode].out : 0; i > 0; i--) {
        node_text_item(out);
        node_text_u256(out, &next->stack_top[1 - i]);
    }
    node_text_raw(out, written.len == 0 ? "],\"mem\":null" : "],\"mem\":{");
    if (written.len > 0) {
        node_trace_put_number(out, "off", p->memory.offset);
        node_text_put_hex(out, "data", written.ptr, written.len);
        node_text_close(out, '}');
    }
    if (p->opcode != EXEC_OP_SSTORE) {
        node_text_raw(out, ",\"store\":null}");
        return;
    }
    node_text_raw(out, ",\"store\":{\"key\":");
    node_text_u256(out, &p->slot);
    node_text_key(out, "val");
    node_text_u256(out, &p->value);
    node_text_raw(out, "}}");
}

/* `next` NULL: it failed. */
static void close_pending(struct node_text *out, const struct node_vm_pending *p,
                          const struct exec_trace_step *next)
{
    if (!p->open || out->failed)
        return;
    node_trace_put_number(out, "cost", p->cost);
    node_text_raw(out, p->has_sub ? ",\"ex\":" : ",\"sub\":null,\"ex\":");
    if (next == NULL)
        node_text_null(out);
    else
        put_effects(out, p, next);
    node_text_close(out, '}');
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_vm_trace *t = self;
    struct node_vm_pending *p = &t->pending[s->depth];
    struct node_text *out = t->run->out;
    if (out->failed)
        return;
    struct node_step_charge charge;
    node_step_charge(&charge, s, t->run->upgrades, t->run);
    close_pending(out, p, s);
    *p = (struct node_vm_pending){.open = true,
                                  .opcode = s->opcode,
                                  .cost = charge.gas,
                                  .gas_left = (uint64_t)s->gas - charge.gas,
                                  .memory = s->opcode == EXEC_OP_MLOAD ? node_step_reads(s)
                                                                       : node_step_writes(s)};
    if (s->opcode == EXEC_OP_SSTORE && node_step_has_operands(s)) {
        p->slot = s->stack_top[0];
        p->value = s->stack_top[-1];
    }
    node_text_item(out);
    node_text_open(out, '{');
    node_trace_put_number(out, "pc", s->pc);
    const char *name = NODE_OPCODES[s->opcode].name;
    node_text_put_string(out, "op", name != NULL ? name : "INVALID");
}

static struct td_bytes code_of(const struct node_trace_run *run, const struct exec_message *msg)
{
    struct td_addr target;
    if (msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2)
        return msg->input;
    const struct td_bytes code = node_trace_code(run, exec_state_get(*run->state, &msg->code_addr));
    return exec_code_delegation(&target, code)
               ? node_trace_code(run, exec_state_get(*run->state, &target))
               : code;
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_vm_trace *t = self;
    struct node_text *out = t->run->out;
    if (out->failed)
        return;
    const struct td_bytes code = code_of(t->run, msg);
    t->entered = true;
    t->pending[msg->depth].open = false;
    if (msg->depth > 0) {
        t->pending[msg->depth - 1u].has_sub = true;
        if (msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2)
            t->pending[msg->depth - 1u].cost += (uint64_t)msg->gas;
        node_text_key(out, "sub");
    }
    node_text_open(out, '{');
    node_text_put_hex(out, "code", code.ptr, code.len);
    node_text_raw(out, ",\"ops\":[");
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *outcome)
{
    const struct node_vm_trace *t = self;
    const struct node_vm_pending *p = &t->pending[msg->depth];
    const struct exec_trace_step end = {.gas = (int64_t)p->gas_left};
    const bool ran = outcome->status == EXEC_SUCCESS || outcome->status == EXEC_REVERT;
    close_pending(t->run->out, p, ran ? &end : NULL);
    node_text_raw(t->run->out, "]}");
}

struct exec_tracer node_vm_trace_begin(struct node_vm_trace *t, const struct node_trace_run *run)
{
    t->run = run;
    t->entered = false;
    return (struct exec_tracer){.self = t, .step = step, .enter = enter, .leave = leave};
}

void node_vm_trace_end(const struct node_vm_trace *t)
{
    if (!t->entered)
        node_text_raw(t->run->out, "{\"code\":\"0x\",\"ops\":[]}");
}
