#include "node/rpc/step_trace.h"

#include <stdio.h>
#include <string.h>

#include "node/rpc/trace_map.h"
#include "node/rpc/trace_opcode.h"

_Static_assert(sizeof((struct node_step_trace *)0)->open / sizeof(struct node_step_open) ==
                   EXEC_CALL_DEPTH_MAX + 1u,
               "a place for each depth");

/* Digits of a 64-bit number. */
#define COST_CHARS 20u

/* A slot some SLOAD or SSTORE named, and what it holds then. */
struct node_step_slot {
    struct node_step_slot *next;
    struct td_addr addr;
    struct exec_u256 slot, value;
};

/* ---- gasCost */

static void put_cost(struct node_step_trace *t, uint32_t depth, int64_t cost)
{
    char digits[COST_CHARS + 1u];
    struct node_step_open *o = &t->open[depth];
    if (o->cost_at != 0 && !t->out->failed) {
        int len =
            snprintf(digits, sizeof digits, "%llu", (unsigned long long)(cost < 0 ? 0 : cost));
        memcpy(t->out->ptr + o->cost_at + COST_CHARS - (size_t)len, digits, (size_t)len);
    }
    o->cost_at = 0;
}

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
    struct td_bytes code = {.ptr = NULL, .len = 0};
    if (!td_addr_is_zero(&out->created))
        code = exec_state_code(*t->state, &out->created);
    /* The frame's last instruction, which does not pay for keeping the code it returned ... */
    put_cost(t, msg->depth,
             t->open[msg->depth].gas - out->gas_left - (int64_t)code.len * EXEC_DEPOSIT_BYTE);
    /* ... and the one that opened the frame, which goes on with what is left. */
    if (msg->depth > 0)
        t->open[msg->depth - 1u].gas += out->gas_left;
    else
        keep_output(t, td_addr_is_zero(&out->created) ? out->output : code);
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
    if ((s->opcode != 0x54u && !store) || s->stack_count < 1u + store)
        return;
    struct node_step_slot *now = slot_of(t, &s->to, s->stack_top);
    if (now == NULL) {
        t->out->failed = true;
        return;
    }
    if (store)
        now->value = s->stack_top[-1];
    else
        exec_state_peek(*t->state, &s->to, s->stack_top, &now->value);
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
    struct node_step_open *o = &t->open[s->depth];
    put_cost(t, s->depth, o->gas - s->gas);
    if (out->failed || (t->options.limit != 0 && t->count >= t->options.limit))
        return;
    t->count++;
    node_text_item(out);
    node_text_open(out, '{');
    node_trace_put_number(out, "pc", s->pc);
    node_text_key(out, "op");
    node_text_cstring(out, node_opcode_name(s->opcode));
    node_trace_put_number(out, "gas", (uint64_t)s->gas);
    node_text_key(out, "gasCost");
    *o = (struct node_step_open){.cost_at = out->len, .gas = s->gas};
    node_text_put(out, "                   0", COST_CHARS);
    node_trace_put_number(out, "depth", s->depth + 1u);
    if (s->refund > 0)
        node_trace_put_number(out, "refund", (uint64_t)s->refund);
    if (!t->options.no_stack)
        put_stack(out, s);
    if (t->options.memory)
        put_memory(out, s->memory);
    if (t->options.return_data && s->return_data.len > 0) {
        node_text_key(out, "returnData");
        node_text_hex(out, s->return_data.ptr, s->return_data.len);
    }
    if (!t->options.no_storage)
        put_storage(t, s);
    node_text_close(out, '}');
}

struct exec_tracer node_step_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_step_trace *t = self;
    t->out = run->out;
    t->arena = run->arena;
    t->state = run->state;
    t->count = 0;
    t->slots = NULL;
    t->output = td_bytes_of(NULL, 0);
    memset(t->open, 0, sizeof t->open);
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
