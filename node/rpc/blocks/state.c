#include "node/rpc/blocks/state.h"

void node_rpc_state_init(struct node_rpc_state *s, const struct node_rpc_backend *b,
                         struct td_arena *arena, uint64_t number)
{
    *s = (struct node_rpc_state){.backend = b,
                                 .arena = arena,
                                 .clock = b->clock,
                                 .deadline_ns = td_clock_mono_ns(&b->clock) + NODE_RPC_CALL_NS,
                                 .number = number};
}

bool node_rpc_state_late(void *self)
{
    const struct node_rpc_state *s = self;
    return td_clock_mono_ns(&s->clock) >= s->deadline_ns;
}

static enum td_error get_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    struct node_rpc_state *s = self;
    if (node_rpc_state_late(s))
        return TD_E_LIMIT;
    return node_rpc_account_at(s->backend, s->number, addr, out);
}

static enum td_error get_slot(void *self, const struct td_addr *addr, const struct exec_u256 *slot,
                              struct exec_u256 *out)
{
    struct node_rpc_state *s = self;
    if (node_rpc_state_late(s))
        return TD_E_LIMIT;
    return node_rpc_slot_at(s->backend, s->number, addr, slot, out);
}

static enum td_error get_code(void *self, const struct td_hash *code_hash, struct td_bytes *out)
{
    struct node_rpc_state *s = self;
    if (node_rpc_state_late(s))
        return TD_E_LIMIT;
    return node_rpc_code(s->backend, code_hash, s->arena, out);
}

struct exec_reader node_rpc_state_reader(struct node_rpc_state *s)
{
    return (struct exec_reader){
        .self = s, .account = get_account, .slot = get_slot, .code = get_code};
}
