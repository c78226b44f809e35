#include "node/rpc/evm/precompiles.h"

#include <string.h>

static void check_move(const struct node_rpc_precompiles *p, struct node_rpc_call *c,
                       const struct node_rpc_overrides *o, uint32_t i)
{
    const struct td_addr *to = &o->moves[i].to;
    if (exec_precompile_index(&o->list[i].addr, p->upgrades) == 0)
        node_rpc_fail_override(c, &o->list[i].addr, "is not a precompile");
    if (td_addr_eq(to, &o->list[i].addr))
        node_rpc_fail(c, NODE_RPC_SIM_MOVE_SELF,
                      "movePrecompileToAddress: a precompile is moved to itself");
    for (uint32_t k = 0; k < o->count; k++)
        if (td_addr_eq(to, &o->list[k].addr))
            node_rpc_fail_override(c, to, "is already overridden");
    for (uint32_t k = 0; k < NODE_RPC_PRECOMPILES; k++)
        if (p->at[k].moved && td_addr_eq(to, &p->at[k].to))
            node_rpc_fail(c, NODE_RPC_SIM_MOVE_TWICE,
                          "movePrecompileToAddress: two are moved to one address");
}

bool node_rpc_precompiles_init(struct node_rpc_precompiles *out, struct node_rpc_call *c,
                               const struct node_rpc_overrides *o, uint32_t upgrades, bool by_any)
{
    *out = (struct node_rpc_precompiles){.upgrades = upgrades};
    for (uint32_t i = 0; i < o->count && !c->done; i++) {
        const uint32_t index = exec_precompile_index(&o->list[i].addr, upgrades);
        const struct node_rpc_move *move = &o->moves[i];
        if (move->given)
            check_move(out, c, o, i);
        if (index == 0 || !(by_any || move->given || o->list[i].has_code))
            continue;
        out->any = true;
        out->at[index - 1u] =
            (struct node_rpc_precompile){.replaced = true, .moved = move->given, .to = move->to};
    }
    return !c->done;
}

void node_rpc_precompiles_replace_funded(struct node_rpc_precompiles *p,
                                         const struct node_rpc_overrides *o,
                                         const struct td_addr *sender)
{
    for (uint32_t i = 0; i < o->count; i++) {
        const uint32_t index = exec_precompile_index(&o->list[i].addr, p->upgrades);
        if (index != 0 && o->list[i].has_balance && !td_addr_eq(&o->list[i].addr, sender))
            p->any = p->at[index - 1u].replaced = true;
    }
}

struct td_addr node_rpc_precompile_stand_in(uint32_t i)
{
    struct td_addr addr = exec_precompile_address(i + 1u);
    memcpy(addr.b, "simulated precompile", TD_ADDR_BYTES - 2u);
    return addr;
}

void node_rpc_precompiles_redirect(const struct node_rpc_precompiles *p,
                                   const struct exec_message *msg)
{
    struct td_addr *code_addr = (struct td_addr *)(uintptr_t)&msg->code_addr;
    if (msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2)
        return;
    for (uint32_t i = 0; i < NODE_RPC_PRECOMPILES; i++) {
        if (p->at[i].moved && td_addr_eq(code_addr, &p->at[i].to)) {
            *code_addr = exec_precompile_address(i + 1u);
            return;
        }
    }
    const uint32_t index = exec_precompile_index(code_addr, p->upgrades);
    if (index != 0 && p->at[index - 1u].replaced)
        *code_addr = node_rpc_precompile_stand_in(index - 1u);
}
