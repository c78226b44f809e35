#include "l1/calls/timelock.h"

#include <string.h>

#include "base/core/keccak.h"
#include "l1/calls/events.h"

struct td_hash node_l1_role(const char *name)
{
    struct td_hash role;
    td_keccak256(&role, name, strlen(name));
    return role;
}

/* A chain of release 0.1 has none, but may share its timelock with one that was upgraded. */
static enum td_error read_bridge(const struct node_l1_at *at, const struct td_addr *chain,
                                 struct td_addr *out)
{
    struct td_addr hub, factory;
    enum td_error err = node_l1_view(at, chain, abi_chain_bridge(out));
    if (err != TD_E_NOTFOUND)
        return err;
    err = node_l1_view(at, chain, abi_chain_message_hub(&hub));
    if (err == TD_OK)
        err = node_l1_view(at, &hub, abi_message_hub_owner(&factory));
    return err == TD_OK ? node_l1_view(at, &factory, abi_factory_bridge(out)) : err;
}

enum td_error node_l1_timelock_read(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_timelock *out)
{
    struct td_addr timelock, bridge, council, scheduler = {{0}};
    bool proposes = false;
    enum td_error err = node_l1_view(at, chain, abi_chain_governor(&timelock));
    if (err != TD_OK)
        return err;
    err = read_bridge(at, chain, &bridge);
    if (err == TD_OK)
        err = node_l1_view(at, &bridge, abi_bridge_council(&council));
    if (err == TD_OK)
        err = node_l1_view(at, &council, abi_council_scheduler(&scheduler));
    if (err == TD_OK)
        err = node_l1_view(
            at, &timelock,
            abi_timelock_has_role(node_l1_role("PROPOSER_ROLE"), scheduler, &proposes));
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    *out = (struct node_l1_timelock){timelock, proposes ? scheduler : timelock};
    return TD_OK;
}

enum td_error node_l1_read_timestamp(const struct node_l1_at *at, const struct td_addr *scheduler,
                                     const struct td_hash *id, uint64_t *out)
{
    struct td_wei time = {{0}};
    const enum td_error err = node_l1_view(at, scheduler, abi_timelock_get_timestamp(*id, &time));
    *out = l1_abi_u64(time); /* a proposer may choose any delay */
    return err;
}

enum td_error node_l1_is_held_back(const struct node_l1_at *at, const struct node_l1_timelock *t,
                                   const struct td_hash *id, bool *out)
{
    uint64_t authorized_until_s = 0;
    *out = false;
    if (!node_l1_has_scheduler(t))
        return TD_OK;
    enum td_error err = node_l1_view(at, &t->scheduler, abi_scheduler_needs_approval(*id, out));
    if (err == TD_OK && *out)
        err = node_l1_view(at, &t->scheduler,
                           abi_scheduler_authorized_until_u64(*id, &authorized_until_s));
    *out = *out && authorized_until_s <= at->head.time;
    return err;
}

/* The replaced scheduler's operations go on expiring by its rule. */
static enum td_error read_previous(const struct node_l1_at *at, const struct node_l1_timelock *t,
                                   struct node_l1_scheduled *out)
{
    struct td_addr previous = {{0}};
    enum td_error err = node_l1_view(at, &t->scheduler, abi_scheduler_previous(&previous));
    if (err == TD_OK && !td_addr_is_zero(&previous))
        err = node_l1_view(at, &previous, abi_scheduler_id_of(out->id, &out->previous_id));
    if (err == TD_OK && !td_hash_is_zero(&out->previous_id))
        err = node_l1_read_timestamp(at, &previous, &out->previous_id, &out->due_s);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* A call that only looks like the scheduler's must hide nothing, so the scheduler is asked. */
enum td_error node_l1_read_scheduled(const struct node_l1_at *at, const struct node_l1_timelock *t,
                                     const struct td_hash *id, struct node_l1_scheduled *out)
{
    struct td_hash own = {{0}};
    *out = (struct node_l1_scheduled){.id = *id};
    enum td_error err = node_l1_read_timestamp(at, &t->address, id, &out->due_s);
    if (out->due_s == NODE_L1_EXECUTED)
        out->due_s = 0;
    if (err == TD_OK && out->due_s != 0 && node_l1_has_scheduler(t))
        err = node_l1_view(at, &t->scheduler, abi_scheduler_id_of(*id, &own));
    if (err != TD_OK || out->due_s == 0 || !node_l1_has_scheduler(t))
        return err;
    if (td_hash_is_zero(&own))
        return read_previous(at, t, out);
    out->id = own;
    out->checked = true;
    return node_l1_read_timestamp(at, &t->scheduler, &own, &out->due_s);
}

enum td_error node_l1_unwrap_call(const struct node_l1_at *at, const struct node_l1_timelock *t,
                                  struct abi_timelock_call_scheduled_event *call,
                                  struct node_l1_scheduled *out)
{
    const enum td_error err = node_l1_read_scheduled(at, t, &call->id, out);
    call->id = out->id;
    if (out->checked && td_wei_is_zero(&call->index))
        out->due_s = 0;
    else if (out->checked)
        call->index = td_wei_of_u64(l1_abi_u64(call->index) - 1u);
    return err;
}

/* Only its constructor gives the timelock a role in another's name. */
bool node_l1_is_first_grant(const struct l1_log *log)
{
    struct abi_timelock_role_granted_event e;
    return abi_timelock_role_granted_event(&e, log) && td_addr_eq(&e.account, &log->contract) &&
           !td_addr_eq(&e.sender, &log->contract);
}

struct grant_search {
    struct node_l1_search search;
    const struct node_l1_at *at;
    struct td_addr timelock;
    struct node_l1_grants found;
};

static enum td_error on_grant(struct node_l1_search *s, const struct l1_log *log)
{
    struct grant_search *g = (struct grant_search *)s;
    struct node_l1_grants *f = &g->found;
    const struct td_hash proposer = node_l1_role("PROPOSER_ROLE");
    const struct td_hash canceller = node_l1_role("CANCELLER_ROLE");
    struct abi_timelock_role_granted_event e;
    bool holds = false;
    if (!abi_timelock_role_granted_event(&e, log))
        return TD_OK;
    /* Both constructors make the timelock the admin, in another's name. */
    s->done = s->done || (td_hash_is_zero(&e.role) && td_addr_eq(&e.account, &g->timelock) &&
                          !td_addr_eq(&e.sender, &g->timelock));
    if (!td_hash_eq(&e.role, &proposer) && !td_hash_eq(&e.role, &canceller))
        return TD_OK;
    const struct node_l1_grant grant = {e.role, e.account};
    const enum td_error err =
        node_l1_view(g->at, &log->contract, abi_timelock_has_role(e.role, e.account, &holds));
    uint32_t i = 0;
    while (i < f->count && memcmp(&f->items[i], &grant, sizeof grant) < 0)
        i++;
    if (!holds || (i < f->count && memcmp(&f->items[i], &grant, sizeof grant) == 0))
        return err;
    if (f->count == NODE_L1_GRANTS_MAX)
        return TD_E_RANGE;
    memmove(&f->items[i + 1u], &f->items[i], (f->count++ - i) * sizeof grant);
    f->items[i] = grant;
    return TD_OK;
}

enum td_error node_l1_read_grants(const struct node_l1_at *at, const struct node_l1_timelock *t,
                                  struct node_l1_grants *out)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL};
    struct grant_search g = {
        .search = {.on_event = on_grant, .events = EVENTS}, .at = at, .timelock = t->address};
    const enum td_error err = node_l1_search_back(at, &t->scheduler, &g.search);
    if (err != TD_OK || !g.search.done)
        return err != TD_OK ? err : TD_E_BUSY;
    *out = g.found;
    return TD_OK;
}
