#include "chain/state/callees.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/limits.h"

_Static_assert(sizeof(struct node_callee) == 42u && TD_TXS_PER_BLOCK_MAX <= 65536u, "stored form");

static const struct td_addr NOBODY;

static void add(struct node_callees *c, const struct td_addr *addr, const struct td_addr *creator)
{
    if (c->count == c->cap) {
        const size_t cap = 2u * c->cap + 256u;
        struct node_callee *more = realloc(c->items, cap * sizeof *more);
        c->failed |= more == NULL;
        if (more == NULL)
            return;
        c->items = more;
        c->cap = cap;
    }
    c->items[c->count++] = (struct node_callee){
        {(uint8_t)(c->payload_index >> 8u), (uint8_t)c->payload_index}, *addr, *creator};
}

static void enter(void *self, const struct exec_message *msg)
{
    struct node_callees *c = self;
    TD_ASSERT(msg->depth < NODE_CALLEES_DEPTH);
    c->frame_start[msg->depth] = c->count;
    if (msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2) {
        add(c, &msg->to, &msg->sender);
        c->creations_end = c->count;
    } else if (msg->depth > 0) {
        add(c, &msg->code_addr, &NOBODY);
    }
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_callees *c = self;
    while (out->status != EXEC_SUCCESS && c->creations_end > c->frame_start[msg->depth])
        c->items[--c->creations_end].creator = NOBODY;
}

static void destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance)
{
    (void)msg, (void)balance;
    add(self, heir, &NOBODY);
}

static int by_bytes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct node_callee));
}

struct td_bytes node_callees_finish(struct node_callees *c)
{
    if (c->count > c->sorted) {
        qsort(c->items + c->sorted, c->count - c->sorted, sizeof *c->items, by_bytes);
        for (size_t i = ++c->sorted; i < c->count; i++)
            if (by_bytes(&c->items[i], &c->items[c->sorted - 1u]) != 0)
                c->items[c->sorted++] = c->items[i];
        c->count = c->sorted;
    }
    return td_bytes_of(c->items, c->count * sizeof *c->items);
}

const struct exec_tracer *node_callees_trace(struct node_callees *c, uint32_t payload_index)
{
    if (payload_index == 0) {
        c->count = c->sorted = 0;
        c->failed = false;
    }
    (void)node_callees_finish(c);
    c->creations_end = 0;
    c->payload_index = payload_index;
    c->tracer = (struct exec_tracer){.self = c, .enter = enter, .leave = leave, .destroy = destroy};
    return &c->tracer;
}
