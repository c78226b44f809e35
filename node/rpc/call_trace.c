#include "node/rpc/call_trace.h"

#include <string.h>

#include "executor/evm/opcodes.h"
#include "node/rpc/revert.h"

/* Names, addresses and figures of a frame or a log; what has a length comes on top. */
#define FRAME_CHARS 512u

struct call_log {
    struct call_log *next;
    struct td_addr addr;
    uint32_t index, position, topic_count;
    struct exec_u256 topics[4];
    struct td_bytes data;
};

struct node_call_frame {
    struct node_call_frame *parent, *first, *last, *next;
    const char *type;
    struct td_addr from, to;
    bool has_value, creation;
    struct exec_u256 value;
    uint64_t gas, gas_used;
    enum exec_status status;
    struct td_bytes input, output;
    struct exec_halt halt;
    struct call_log *logs, *last_log;
    uint32_t calls;     /* children so far */
    uint32_t log_index; /* where it began */
    /* Its last instruction was SELFDESTRUCT: a call of its own if the frame succeeds. */
    bool destroys;
    struct td_addr heir;
    struct exec_u256 estate;
};

/* ---- memory */

static void *take(struct node_call_trace *t, size_t bytes, size_t chars)
{
    void *p = t->full || chars > t->left ? NULL : td_arena_get_zeroed(t->arena, bytes, 8);
    t->full |= p == NULL;
    t->left -= p == NULL ? 0 : chars;
    return p;
}

static struct td_bytes copy(struct node_call_trace *t, struct td_bytes from)
{
    uint8_t *to = from.len == 0 ? NULL : take(t, from.len, 2u * from.len);
    if (to == NULL)
        return td_bytes_of(NULL, 0);
    memcpy(to, from.ptr, from.len);
    return td_bytes_of(to, from.len);
}

/* A frame below the one at hand. */
static struct node_call_frame *add(struct node_call_trace *t)
{
    struct node_call_frame *f = take(t, sizeof *f, FRAME_CHARS), *parent = t->at;
    if (f == NULL)
        return NULL;
    f->parent = parent;
    f->log_index = t->log_index;
    if (parent == NULL) {
        t->top = f;
        return f;
    }
    if (parent->last == NULL)
        parent->first = f;
    else
        parent->last->next = f;
    parent->last = f;
    parent->calls++;
    return f;
}

/* ---- frames */

static const char *type_of(enum exec_message_kind kind)
{
    switch (kind) {
    case EXEC_CALL:
        return "CALL";
    case EXEC_CALLCODE:
        return "CALLCODE";
    case EXEC_DELEGATECALL:
        return "DELEGATECALL";
    case EXEC_STATICCALL:
        return "STATICCALL";
    case EXEC_CREATE:
        return "CREATE";
    case EXEC_CREATE2:
        return "CREATE2";
    }
    return "";
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_call_trace *t = self;
    if (t->full || (t->only_top && msg->depth > 0))
        return;
    struct node_call_frame *f = add(t);
    if (f == NULL)
        return;
    f->type = type_of(msg->kind);
    f->creation = msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2;
    /* Who calls: for borrowed code that is the account that borrows it. */
    f->from = msg->kind == EXEC_DELEGATECALL ? msg->to : msg->sender;
    f->to = msg->code_addr;
    f->has_value = msg->kind != EXEC_STATICCALL;
    f->value = msg->value;
    f->gas = (uint64_t)msg->gas;
    f->input = copy(t, msg->input);
    t->at = f;
}

static void destroy(struct node_call_trace *t, const struct node_call_frame *f)
{
    struct node_call_frame *d = add(t);
    if (d == NULL)
        return;
    d->type = "SELFDESTRUCT";
    d->from = f->to;
    d->to = f->heir;
    d->has_value = true;
    d->value = f->estate;
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_call_trace *t = self;
    struct node_call_frame *f = t->at;
    if (t->full || f == NULL || (t->only_top && msg->depth > 0))
        return;
    f->status = out->status;
    f->halt = out->halt;
    f->gas_used = f->gas - (uint64_t)out->gas_left;
    if (out->status == EXEC_SUCCESS && f->creation)
        f->output = copy(t, exec_state_code(*t->state, &out->created));
    else
        f->output = copy(t, out->output);
    if (out->status != EXEC_SUCCESS)
        t->log_index = f->log_index; /* they are taken back */
    else if (f->destroys && !t->only_top)
        destroy(t, f);
    t->at = f->parent;
}

/* ---- instructions that the tree shows */

/* LOG0 .. LOG4: offset, length, topics.  One that fails ends its frame, whose logs are not shown.
 */
static void log_step(struct node_call_trace *t, const struct exec_trace_step *s)
{
    uint32_t topics = s->opcode - 0xa0u;
    if (s->stack_count < 2u + topics)
        return;
    const struct exec_u256 *offset = &s->stack_top[0], *len = &s->stack_top[-1];
    /* 8 gas a byte: one that is longer fails. */
    if (!exec_u256_is_u64(len) || len->w[0] > (uint64_t)s->gas / 8u)
        return;
    size_t bytes = (size_t)len->w[0], have = 0;
    t->log_index++;
    if (!t->with_log || (t->only_top && s->depth > 0))
        return;
    struct call_log *l = take(t, sizeof *l + bytes, FRAME_CHARS + 2u * bytes);
    if (l == NULL)
        return;
    struct node_call_frame *f = t->at;
    *l = (struct call_log){.addr = s->to,
                           .index = t->log_index - 1u,
                           .position = f->calls,
                           .topic_count = topics,
                           .data = td_bytes_of((uint8_t *)(l + 1), bytes)};
    for (uint32_t i = 0; i < topics; i++)
        l->topics[i] = s->stack_top[-2 - (int)i];
    const uint64_t from = offset->w[0] - s->memory_base;
    if (exec_u256_is_u64(offset) && from < s->memory.len) /* what is beyond it is zero */
        have = s->memory.len - (size_t)from;
    if (have > bytes)
        have = bytes;
    if (have > 0)
        memcpy(l + 1, s->memory.ptr + from, have);
    if (f->last_log == NULL)
        f->logs = l;
    else
        f->last_log->next = l;
    f->last_log = l;
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_call_trace *t = self;
    if (t->full || t->at == NULL)
        return;
    if (s->opcode >= 0xa0u && s->opcode <= 0xa4u)
        log_step(t, s);
    if (s->opcode != 0xffu || s->stack_count == 0 || (t->only_top && s->depth > 0))
        return;
    uint8_t word[32];
    struct node_call_frame *f = t->at;
    exec_u256_to_be(word, s->stack_top);
    memcpy(f->heir.b, word + 12, TD_ADDR_BYTES);
    f->estate = exec_state_get(*t->state, &s->to)->balance;
    f->destroys = true;
}

struct exec_tracer node_call_trace_init(struct node_call_trace *t, struct exec_state *const *state,
                                        uint32_t first_log)
{
    t->state = state;
    t->log_index = first_log;
    t->top = t->at = NULL;
    return (struct exec_tracer){.self = t, .step = step, .enter = enter, .leave = leave};
}

/* ---- JSON */

static void put_quantity(struct node_text *out, const char *name, uint64_t v)
{
    node_text_key(out, name);
    node_text_quantity(out, v);
}

static void put_hex(struct node_text *out, const char *name, const void *data, size_t len)
{
    node_text_key(out, name);
    node_text_hex(out, data, len);
}

static void put_failure(struct node_text *out, const struct node_call_frame *f)
{
    char reason[NODE_RPC_REASON_BYTES] = "", status[NODE_RPC_STATUS_BYTES];
    node_text_key(out, "error");
    node_text_cstring(out, node_rpc_status_text(status, f->status, f->halt));
    if (f->status != EXEC_REVERT || f->output.len == 0)
        return;
    put_hex(out, "output", f->output.ptr, f->output.len);
    node_rpc_revert_reason(reason, f->output);
    if (reason[0] != '\0') {
        node_text_key(out, "revertReason");
        node_text_cstring(out, reason);
    }
}

static void put_logs(struct node_text *out, const struct node_call_frame *f)
{
    if (f->logs == NULL)
        return;
    node_text_key(out, "logs");
    node_text_open(out, '[');
    for (const struct call_log *l = f->logs; l != NULL; l = l->next) {
        node_text_item(out);
        node_text_open(out, '{');
        put_quantity(out, "index", l->index);
        put_hex(out, "address", l->addr.b, TD_ADDR_BYTES);
        node_text_key(out, "topics");
        node_text_open(out, '[');
        for (uint32_t i = 0; i < l->topic_count; i++) {
            node_text_item(out);
            node_text_word(out, &l->topics[i]);
        }
        node_text_close(out, ']');
        put_hex(out, "data", l->data.ptr, l->data.len);
        put_quantity(out, "position", l->position);
        node_text_close(out, '}');
    }
    node_text_close(out, ']');
}

/* All but its calls; the object stays open.  `reverted`: some frame above it failed. */
static void put_frame(struct node_text *out, const struct node_call_frame *f, bool reverted)
{
    bool failed = f->status != EXEC_SUCCESS;
    node_text_open(out, '{');
    node_text_key(out, "type");
    node_text_cstring(out, f->type);
    put_hex(out, "from", f->from.b, TD_ADDR_BYTES);
    if (!f->creation || !failed)
        put_hex(out, "to", f->to.b, TD_ADDR_BYTES);
    put_quantity(out, "gas", f->gas);
    put_quantity(out, "gasUsed", f->gas_used);
    put_hex(out, "input", f->input.ptr, f->input.len);
    if (f->has_value) {
        node_text_key(out, "value");
        node_text_u256(out, &f->value);
    }
    if (failed)
        put_failure(out, f);
    else if (f->output.len > 0)
        put_hex(out, "output", f->output.ptr, f->output.len);
    if (!failed && !reverted)
        put_logs(out, f);
}

/* Depth first, without recursion: peers choose how deep. */
static void put_tree(struct node_text *out, const struct node_call_frame *top)
{
    const struct node_call_frame *f = top;
    uint32_t failed = 0; /* frames open that failed */
    for (;;) {
        if (f != top)
            node_text_item(out);
        put_frame(out, f, failed > 0);
        if (f->first != NULL) {
            node_text_key(out, "calls");
            node_text_open(out, '[');
            failed += f->status != EXEC_SUCCESS;
            f = f->first;
            continue;
        }
        node_text_close(out, '}');
        while (f != top && f->next == NULL) {
            f = f->parent;
            failed -= f->status != EXEC_SUCCESS;
            node_text_close(out, ']');
            node_text_close(out, '}');
        }
        if (f == top)
            return;
        f = f->next;
    }
}

void node_call_trace_put(struct node_text *out, struct node_call_trace *t,
                         const struct node_call_total *total)
{
    struct node_call_frame none = {.status = EXEC_SUCCESS}, *top = t->top;
    const struct exec_tx *tx = total->tx;
    if (top == NULL) {
        none = (struct node_call_frame){.type = tx->is_create ? "CREATE" : "CALL",
                                        .from = tx->sender,
                                        .to = tx->is_create ? total->created : tx->to,
                                        .creation = tx->is_create,
                                        .has_value = true,
                                        .value = tx->value,
                                        .input = tx->data};
        top = &none;
    }
    top->gas = total->gas;
    top->gas_used = total->gas_used;
    /* The run may have gone well and the transaction not: its bytes were not covered. */
    if (!total->success && top->status == EXEC_SUCCESS) {
        top->status = (enum exec_status)total->status;
        top->output = td_bytes_of(NULL, 0);
    }
    put_tree(out, top);
}
