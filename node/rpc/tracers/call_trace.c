#include "node/rpc/tracers/call_trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/rpc/evm/revert.h"
#include "node/rpc/tracers/trace_map.h"

struct node_call_log {
    struct node_call_log *next;
    struct td_addr addr;
    uint32_t index, position, topic_count;
    struct exec_u256 topics[4];
    struct td_bytes data;
};

/* ---- memory */

/* `chars` of the answer are sure to follow.  Gas bounds the number of frames and logs, but not the
 * bytes that calls pass on, so a run is given up as soon as those alone are too many. */
static void *take(struct node_call_trace *t, size_t bytes, size_t chars)
{
    void *p = t->full || chars > t->left ? NULL : td_arena_get_zeroed(t->run->arena, bytes, 8);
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
    struct node_call_frame *f = take(t, sizeof *f, 0), *parent = t->at;
    if (f == NULL)
        return NULL;
    f->parent = parent;
    if (parent == NULL) {
        t->top = f;
        return f;
    }
    if (parent->last == NULL)
        parent->first = f;
    else
        parent->last->next = f;
    parent->last = f;
    f->depth = parent->depth + 1u;
    parent->calls++;
    return f;
}

/* ---- frames */

void node_call_frame_describe(struct node_call_frame *f, const struct exec_message *msg)
{
    static const uint8_t OPCODES[] = {[EXEC_CALL] = EXEC_OP_CALL,
                                      [EXEC_CALLCODE] = EXEC_OP_CALLCODE,
                                      [EXEC_DELEGATECALL] = EXEC_OP_DELEGATECALL,
                                      [EXEC_STATICCALL] = EXEC_OP_STATICCALL,
                                      [EXEC_CREATE] = EXEC_OP_CREATE,
                                      [EXEC_CREATE2] = EXEC_OP_CREATE2};
    f->opcode = OPCODES[msg->kind];
    f->type = node_opcode_name(f->opcode);
    f->creation = msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2;
    /* Who calls: for borrowed code that is the account that borrows it. */
    f->from = msg->kind == EXEC_DELEGATECALL ? msg->to : msg->sender;
    f->to = msg->code_addr;
    f->has_value = msg->kind != EXEC_STATICCALL;
    f->value = msg->value;
    f->gas = (uint64_t)msg->gas;
    f->input = msg->input;
}

const struct node_call_frame *node_call_frame_next(const struct node_call_frame *f)
{
    if (f->first != NULL)
        return f->first;
    while (f->next == NULL && f->parent != NULL)
        f = f->parent;
    return f->next;
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_call_trace *t = self;
    if (t->full || (t->only_top && msg->depth > 0))
        return;
    struct node_call_frame *f = add(t);
    if (f == NULL)
        return;
    node_call_frame_describe(f, msg);
    f->hidden = t->shows != NULL && !t->shows(t, f);
    if (!f->hidden) {
        f->input = copy(t, msg->input);
    } else if (f->input.len > 0) {
        memcpy(f->selector, f->input.ptr,
               f->input.len < sizeof f->selector ? f->input.len : sizeof f->selector);
        f->input.ptr = f->selector;
    }
    t->at = f;
}

static void destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance)
{
    struct node_call_trace *t = self;
    struct node_call_frame *d = t->only_top ? NULL : add(t);
    if (d == NULL)
        return;
    d->opcode = EXEC_OP_SELFDESTRUCT;
    d->type = node_opcode_name(d->opcode);
    d->from = msg->to;
    d->to = *heir;
    d->has_value = true;
    d->value = *balance;
    d->hidden = t->shows != NULL && !t->shows(t, d);
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_call_trace *t = self;
    struct node_call_frame *f = t->at;
    if (t->full || f == NULL || (t->only_top && msg->depth > 0))
        return;
    f->status = out->status;
    node_failure_init(&f->failure, msg, out, t->run->upgrades);
    f->gas_used = f->gas - (uint64_t)out->gas_left;
    if (!f->hidden)
        f->output = copy(t, out->status == EXEC_SUCCESS && f->creation
                                ? exec_state_code(*t->run->state, &out->created)
                                : out->output);
    t->at = f->parent;
}

/* ---- instructions that the tree shows */

/* LOG0 .. LOG4: offset, length, topics.  One that fails ends its frame, whose logs are not shown.
 */
static void log_step(void *self, const struct exec_trace_step *s)
{
    struct node_call_trace *t = self;
    const uint32_t topics = s->opcode - 0xa0u;
    if (topics > 4u || !node_step_has_operands(s))
        return;
    const struct node_step_range range = node_step_reads(s);
    const size_t bytes = range.len;
    /* 8 gas a byte: one that is longer fails. */
    if (bytes > (uint64_t)s->gas / 8u)
        return;
    if (t->only_top && s->depth > 0)
        return;
    struct node_call_log *l = take(t, sizeof *l + bytes, 0);
    if (l == NULL)
        return;
    struct node_call_frame *f = t->at;
    uint32_t earlier; /* logs of this transaction */
    (void)exec_state_logs(*t->run->state, &earlier);
    *l = (struct node_call_log){.addr = s->to,
                                .index = earlier +
                                         (t->run->receipt == NULL ? 0 : t->run->receipt->first_log),
                                .position = f->calls,
                                .topic_count = topics,
                                .data = td_bytes_of((uint8_t *)(l + 1), bytes)};
    for (uint32_t i = 0; i < topics; i++)
        l->topics[i] = s->stack_top[-2 - (int)i];
    const struct td_bytes data = node_step_memory(s, range);
    memcpy(l + 1, data.ptr, data.len);
    if (f->last_log == NULL)
        f->logs = l;
    else
        f->last_log->next = l;
    f->last_log = l;
}

/* ---- the tree */

struct exec_tracer node_call_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_call_trace *t = self;
    t->run = run;
    t->left = run->out->max - run->out->len;
    t->top = t->at = NULL;
    return (struct exec_tracer){.self = t,
                                .step = t->with_log ? log_step : NULL,
                                .enter = enter,
                                .leave = leave,
                                .destroy = destroy};
}

struct node_call_frame *node_call_trace_finish(struct node_call_trace *t)
{
    const struct node_trace_run *run = t->run;
    const struct exec_tx *tx = run->tx;
    if (t->top == NULL)
        enter(t, &(struct exec_message){.kind = tx->is_create ? EXEC_CREATE : EXEC_CALL,
                                        .sender = tx->sender,
                                        .code_addr = tx->is_create ? run->created : tx->to,
                                        .value = tx->value,
                                        .input = tx->data});
    if (t->full || t->top == NULL) {
        run->out->failed = true;
        node_trace_answer(run->c, run->out);
        return NULL;
    }
    /* The run may have gone well and the transaction not: its bytes were not covered. */
    if (run->status != EXEC_SUCCESS && t->top->status == EXEC_SUCCESS) {
        t->top->status = run->status;
        t->top->output = td_bytes_of(NULL, 0);
    }
    return t->top;
}

static void end_silently(void *self, const struct node_trace_run *run)
{
    (void)run;
    (void)node_call_trace_finish(self);
}

static bool shows_none(struct node_call_trace *t, const struct node_call_frame *f)
{
    (void)t, (void)f;
    return false;
}

const struct node_call_frame *node_rpc_call_tree(struct node_rpc_call *c,
                                                 const struct node_block *block,
                                                 const struct node_receipt *receipt,
                                                 enum node_call_bytes bytes)
{
    struct node_call_trace t = {.only_top = bytes == NODE_CALL_BYTES_TOP,
                                .shows = bytes == NODE_CALL_BYTES_NONE ? shows_none : NULL};
    struct node_text none = node_trace_text(c);
    const struct node_tracer tracer = {&t, &none, node_call_trace_begin, end_silently};
    return node_rpc_trace_block(c, block, receipt, tracer, node_rpc_block_ns(c->rpc)) ? t.top
                                                                                      : NULL;
}

/* ---- JSON */

static void put_failure(struct node_text *out, const struct node_call_frame *f)
{
    char panic[NODE_RPC_PANIC_BYTES];
    node_text_put_string(out, "error", node_call_frame_error(f));
    if (f->status != EXEC_REVERT || f->output.len == 0)
        return;
    node_text_put_hex(out, "output", f->output.ptr, f->output.len);
    const struct td_bytes reason = node_rpc_revert_reason(panic, f->output);
    if (reason.len > 0) {
        node_text_key(out, "revertReason");
        node_text_string(out, (const char *)reason.ptr, reason.len);
    }
}

static void put_logs(struct node_text *out, const struct node_call_frame *f)
{
    if (f->logs == NULL)
        return;
    node_text_key(out, "logs");
    node_text_open(out, '[');
    for (const struct node_call_log *l = f->logs; l != NULL; l = l->next) {
        node_text_item(out);
        node_text_open(out, '{');
        node_text_put_quantity(out, "index", l->index);
        node_text_put_hex(out, "address", l->addr.b, TD_ADDR_BYTES);
        node_text_key(out, "topics");
        node_text_open(out, '[');
        for (uint32_t i = 0; i < l->topic_count; i++) {
            node_text_item(out);
            node_text_word(out, &l->topics[i]);
        }
        node_text_close(out, ']');
        node_text_put_hex(out, "data", l->data.ptr, l->data.len);
        node_text_put_quantity(out, "position", l->position);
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
    node_text_put_hex(out, "from", f->from.b, TD_ADDR_BYTES);
    if (!f->creation || !failed)
        node_text_put_hex(out, "to", f->to.b, TD_ADDR_BYTES);
    node_text_put_quantity(out, "gas", f->gas);
    node_text_put_quantity(out, "gasUsed", f->gas_used);
    node_text_put_hex(out, "input", f->input.ptr, f->input.len);
    if (f->has_value) {
        node_text_key(out, "value");
        node_text_u256(out, &f->value);
    }
    if (failed)
        put_failure(out, f);
    else if (f->output.len > 0)
        node_text_put_hex(out, "output", f->output.ptr, f->output.len);
    if (!failed && !reverted)
        put_logs(out, f);
}

/* Depth first, without recursion: peers choose how deep. */
static void put_tree(struct node_text *out, const struct node_call_trace *t)
{
    const struct node_call_frame *top = t->top, *f = top;
    uint32_t failed = 0; /* frames open that failed */
    for (;;) {
        if (f != top)
            node_text_item(out);
        put_frame(out, f, failed > 0);
        if (t->put_extra != NULL)
            t->put_extra(out, f);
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

void node_call_trace_end(void *self, const struct node_trace_run *run)
{
    struct node_call_frame *top = node_call_trace_finish(self);
    if (top == NULL)
        return;
    top->gas = run->gas;
    top->gas_used = run->gas_used;
    put_tree(run->out, self);
}

/* By selector, in the key's first word, and length of the arguments, in its second. */
struct selector {
    struct node_trace_entry entry;
    uint64_t count;
};

struct exec_tracer node_call_trace_begin_selectors(void *self, const struct node_trace_run *run)
{
    ((struct node_call_trace *)self)->shows = shows_none;
    return node_call_trace_begin(self, run);
}

void node_call_trace_end_selectors(void *self, const struct node_trace_run *run)
{
    struct node_trace_map map = {0};
    for (const struct node_call_frame *f = node_call_trace_finish(self); f != NULL;
         f = node_call_frame_next(f)) {
        struct exec_u256 key;
        bool fresh;
        if (f->creation || f->input.len < 4u || exec_precompile_index(&f->to, run->upgrades) != 0)
            continue;
        exec_u256_from_be(&key, f->input.ptr, 4);
        key.w[1] = f->input.len - 4u;
        struct selector *s = node_trace_map_get(&map, run->c, &key, sizeof *s, &fresh);
        if (s != NULL)
            s->count++;
    }
    node_text_open(run->out, '{');
    for (const struct node_trace_entry *e = map.first; e != NULL; e = e->next) {
        char name[48];
        snprintf(name, sizeof name, "0x%08" PRIx64 "-%" PRIu64, e->key.w[0], e->key.w[1]);
        node_trace_put_number(run->out, name, ((const struct selector *)e)->count);
    }
    node_text_close(run->out, '}');
}
