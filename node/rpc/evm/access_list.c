#include "node/rpc/evm/access_list.h"

#include <stdlib.h>
#include <string.h>

#include "node/rpc/tracers/trace_map.h"
#include "node/rpc/tracers/trace_opcode.h"

/* Code that derives a slot from its gas names a new one in every run.  A stipend of 2,300 gas,
 * which gets one access further in each run, pays for 23 warm ones. */
#define RUNS_MAX 32u

struct account {
    struct node_trace_entry entry;
    struct node_trace_map slots;
    uint32_t slot_count;
};

struct search {
    struct node_rpc_call *c;
    const struct node_rpc_stage *stage;
    struct td_addr recipient; /* or the contract that the call creates */
    struct node_trace_map accounts;
    uint32_t account_count;
    bool grown;
};

static bool is_left_out(const struct search *s, const struct td_addr *addr)
{
    const struct exec_tx *tx = &s->stage->tx;
    for (uint32_t i = 0; i < tx->auth_count; i++) {
        const struct exec_authorization *a = &tx->auth[i];
        const uint64_t chain_id = exec_u256_u64_or_max(&a->chain_id);
        if (a->has_authority && td_addr_eq(addr, &a->authority) && a->nonce != UINT64_MAX &&
            (chain_id == 0 || chain_id == s->stage->env.chain_id))
            return true;
    }
    return td_addr_eq(addr, &tx->sender) || td_addr_eq(addr, &s->recipient) ||
           exec_precompile_index(addr, s->stage->env.upgrades) != 0;
}

static void add(struct search *s, const struct td_addr *addr, const struct exec_u256 *slots,
                uint32_t slot_count)
{
    struct exec_u256 key;
    bool fresh;
    exec_word_of_addr(&key, addr);
    struct account *a = node_trace_map_get(&s->accounts, s->c, &key, sizeof *a, &fresh);
    s->account_count += fresh;
    s->grown |= fresh;
    for (uint32_t i = 0; a != NULL && i < slot_count; i++) {
        (void)node_trace_map_get(&a->slots, s->c, &slots[i], sizeof a->entry, &fresh);
        a->slot_count += fresh;
        s->grown |= fresh;
    }
}

static void step(void *self, const struct exec_trace_step *at)
{
    struct td_addr addr;
    if ((at->opcode == EXEC_OP_SLOAD || at->opcode == EXEC_OP_SSTORE) && at->stack_count > 0)
        add(self, &at->to, at->stack_top, 1);
    else if (node_step_account(at, &addr) && !is_left_out(self, &addr))
        add(self, &addr, NULL, 0);
}

static void enter(void *self, const struct exec_message *msg)
{
    struct search *s = self;
    if (msg->depth == 0)
        s->recipient = msg->to;
}

static int by_slot(const void *a, const void *b)
{
    return exec_u256_cmp(a, b);
}

static int by_address(const void *left, const void *right)
{
    const struct exec_access *a = left, *b = right;
    return memcmp(a->addr.b, b->addr.b, TD_ADDR_BYTES);
}

/* False: answered. */
static bool make_list(const struct search *s, struct node_access_list *out)
{
    struct exec_access *list = node_trace_alloc(s->c, s->account_count * sizeof *list);
    if (list == NULL)
        return false;
    out->entries = list;
    out->count = 0;
    for (const struct node_trace_entry *e = s->accounts.first; e != NULL; e = e->next) {
        const struct account *a = (const struct account *)e;
        struct exec_access *to = &list[out->count++];
        struct exec_u256 *slots = node_trace_alloc(s->c, a->slot_count * sizeof *slots);
        if (slots == NULL)
            return false;
        exec_addr_of_word(&to->addr, &e->key);
        for (const struct node_trace_entry *slot = a->slots.first; slot != NULL; slot = slot->next)
            slots[to->slot_count++] = slot->key;
        qsort(slots, to->slot_count, sizeof *slots, by_slot);
        to->slots = slots;
    }
    qsort(list, out->count, sizeof *list, by_address);
    return !s->c->done;
}

/* Has it failed with all its gas gone, where exec_call would give it more? */
static bool outgrows_a_transaction(const struct exec_tx *tx, const struct exec_call_result *r)
{
    const enum exec_status status = r->receipt.status;
    const bool asked = tx->gas_limit > r->gas_limit;
    if (r->capped || (!asked && tx->gas_limit != 0) || status == EXEC_SUCCESS)
        return false;
    return status == EXEC_OUT_OF_NATIVE ? asked : status != EXEC_REVERT || exec_call_exhausted(r);
}

bool node_access_list_find(struct node_access_list *out, struct node_rpc_call *c,
                           struct node_rpc_stage *stage)
{
    struct exec_tx tx = stage->tx;
    struct search s = {.c = c, .stage = stage, .recipient = tx.is_create ? tx.sender : tx.to};
    const struct exec_tracer tracer = {.self = &s, .step = step, .enter = enter};
    const struct exec_call_at *at = &stage->at;
    const struct td_arena_mark mark = td_arena_mark(at->arena),
                               vm_mark = td_arena_mark(at->vm_arena);
    struct node_access_list before = {.settled = false};
    bool metered = true;
    *out = (struct node_access_list){.settled = false};
    for (uint32_t i = 0; i < tx.access_count; i++)
        if (!is_left_out(&s, &tx.access[i].addr))
            add(&s, &tx.access[i].addr, tx.access[i].slots, tx.access[i].slot_count);
    node_rpc_stage_watch(stage, &tracer);
    for (uint32_t run = 0; run < RUNS_MAX && !out->settled && make_list(&s, out); run++) {
        td_arena_rewind(at->arena, mark);
        td_arena_rewind(at->vm_arena, vm_mark);
        tx.access = out->entries;
        tx.access_count = out->count;
        s.grown = false;
        node_rpc_fail_stage(c, (metered ? exec_call_metered : exec_call)(at, &tx, &out->call));
        if (run > 1 && out->call.verdict != EXEC_TX_OK) { /* the list has outgrown the gas */
            *out = before;
            break;
        }
        before = *out;
        if (metered && outgrows_a_transaction(&tx, &out->call))
            metered = false;
        else
            out->settled = !s.grown;
    }
    node_rpc_stage_watch(stage, NULL);
    stage->tx = tx;
    return !c->done;
}
