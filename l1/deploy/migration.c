#include "l1/deploy/migration.h"

#include <string.h>

#include "base/core/assert.h"
#include "l1/calls/events.h"

/* ---- the calls */

struct node_l1_operation *node_l1_migration_add(struct node_l1_migration *m)
{
    TD_ASSERT(m->count < NODE_L1_MIGRATION_CALLS);
    return &m->calls[m->count++];
}

void node_l1_migration_begin(struct td_writer *w, struct node_l1_migration *m,
                             const struct td_addr *target)
{
    struct node_l1_operation *call = node_l1_migration_add(m);
    call->target = *target;
    td_writer_init(w, call->data, sizeof call->data);
}

void node_l1_migration_end(const struct td_writer *w, struct node_l1_migration *m)
{
    TD_ASSERT(w->err == TD_OK);
    m->calls[m->count - 1u].len = w->len;
}

void node_l1_migration_add_code(struct node_l1_migration *m, const struct td_addr *proxy,
                                const struct td_addr *code, struct td_bytes call)
{
    struct td_writer w;
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    node_l1_migration_begin(&w, m, &admin);
    abi_proxy_admin_upgrade_and_call(&w, *proxy, *code, call);
    node_l1_migration_end(&w, m);
}

void node_l1_migration_add_members(struct node_l1_migration *m, const struct td_addr *council,
                                   const struct node_l1_council *members)
{
    struct td_writer w;
    node_l1_migration_begin(&w, m, council);
    abi_council_set_members(&w, members->members, members->count);
    node_l1_migration_end(&w, m);
}

static void add_role(struct node_l1_migration *m, const struct td_addr *contract,
                     void (*put)(struct td_writer *, struct td_hash, struct td_addr),
                     struct node_l1_grant grant)
{
    struct td_writer w;
    node_l1_migration_begin(&w, m, contract);
    put(&w, grant.role, grant.account);
    node_l1_migration_end(&w, m);
}

void node_l1_migration_add_roles(struct node_l1_migration *m, const struct node_l1_timelock *from,
                                 const struct td_addr *scheduler,
                                 const struct node_l1_grants *grants)
{
    const struct td_hash roles[] = {node_l1_role("PROPOSER_ROLE"), node_l1_role("CANCELLER_ROLE")};
    for (uint32_t i = 0; i < grants->count; i++) {
        add_role(m, scheduler, abi_scheduler_grant_role, grants->items[i]);
        if (!node_l1_has_scheduler(from))
            add_role(m, &from->address, abi_timelock_revoke_role, grants->items[i]);
    }
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        if (node_l1_has_scheduler(from))
            add_role(m, &from->address, abi_timelock_revoke_role,
                     (struct node_l1_grant){roles[i], from->scheduler});
        add_role(m, &from->address, abi_timelock_grant_role,
                 (struct node_l1_grant){roles[i], *scheduler});
    }
}

void node_l1_migration_add_stage2(struct node_l1_migration *m, const struct td_addr *timelock,
                                  const struct td_addr *council, uint32_t delay_s)
{
    struct td_writer w;
    node_l1_migration_begin(&w, m, timelock);
    abi_timelock_update_delay(&w, td_wei_of_u64(delay_s));
    node_l1_migration_end(&w, m);
    node_l1_migration_begin(&w, m, council);
    abi_council_set_strict(&w, true);
    node_l1_migration_end(&w, m);
}

/* ---- the timelock */

/* Without values, predecessor or salt.  `delay_s` NULL: the execution. */
static void put_operation(struct td_writer *w, const struct node_l1_migration *m,
                          const uint64_t *delay_s)
{
    static const struct td_wei VALUES[NODE_L1_MIGRATION_CALLS];
    static const struct td_hash NONE;
    struct td_addr targets[NODE_L1_MIGRATION_CALLS];
    struct td_bytes payloads[NODE_L1_MIGRATION_CALLS];
    const uint32_t n = m->count;
    for (uint32_t i = 0; i < n; i++) {
        targets[i] = m->calls[i].target;
        payloads[i] = td_bytes_of(m->calls[i].data, m->calls[i].len);
    }
    if (delay_s != NULL)
        abi_timelock_schedule_batch(w, targets, n, VALUES, n, payloads, n, NONE, NONE,
                                    td_wei_of_u64(*delay_s));
    else
        abi_timelock_execute_batch(w, targets, n, VALUES, n, payloads, n, NONE, NONE);
}

void node_l1_migration_put_schedule(struct td_writer *w, const struct node_l1_migration *m,
                                    uint64_t delay_s)
{
    put_operation(w, m, &delay_s);
}

void node_l1_migration_put_execute(struct td_writer *w, const struct node_l1_migration *m)
{
    put_operation(w, m, NULL);
}

enum td_error node_l1_migration_due(const struct node_l1_migration *m, const struct node_l1_at *at,
                                    const struct td_addr *scheduler, uint64_t *out)
{
    uint8_t room[NODE_L1_MIGRATION_BYTES];
    struct td_writer w;
    td_writer_init(&w, room, sizeof room);
    put_operation(&w, m, NULL);
    TD_ASSERT(w.err == TD_OK);
    const struct td_hash id = node_l1_operation_id(&w);
    return node_l1_read_timestamp(at, scheduler, &id, out);
}

/* ---- one with other choices */

struct finding {
    struct node_l1_search search;
    const struct node_l1_at *at;
    const struct node_l1_addresses *to;
    struct node_l1_migration seen, *found; /* `seen`: the calls of one operation so far */
    bool installs;                         /* one of them does */
    uint64_t *due_s;
    const struct node_l1_timelock *timelock;
};

static bool installs(const struct node_l1_operation *call, const struct node_l1_addresses *to)
{
    struct abi_proxy_admin_upgrade_and_call_args is;
    struct abi_factory_upgrade_to_args beacon;
    if (abi_factory_upgrade_to_decode(&beacon, td_bytes_of(call->data, call->len)))
        return td_addr_eq(&beacon.new_implementation, &to->chain_code);
    return abi_proxy_admin_upgrade_and_call_decode(&is, td_bytes_of(call->data, call->len)) &&
           ((td_addr_eq(&is.proxy, &to->chain) &&
             td_addr_eq(&is.implementation, &to->chain_code)) ||
            (td_addr_eq(&is.proxy, &to->bridge) &&
             td_addr_eq(&is.implementation, &to->bridge_code)));
}

/* An operation's events follow one another, and its id vouches for what is read from them. */
static enum td_error on_call(struct node_l1_search *s, const struct l1_log *log)
{
    struct finding *f = (struct finding *)s;
    struct abi_timelock_call_scheduled_event e;
    uint64_t due_s = 0;
    if (!abi_timelock_call_scheduled_event(&e, log))
        return TD_OK;
    struct node_l1_scheduled is;
    enum td_error err = node_l1_unwrap_call(f->at, f->timelock, &e, &is);
    if (err != TD_OK || is.due_s == 0)
        return err;
    if (td_wei_is_zero(&e.index))
        f->seen.count = 0;
    if (f->seen.count == NODE_L1_MIGRATION_CALLS || e.data.len > NODE_L1_OPERATION_BYTES)
        return TD_OK;
    struct node_l1_operation *call = &f->seen.calls[f->seen.count++];
    call->target = e.target;
    call->len = e.data.len;
    memcpy(call->data, e.data.ptr, e.data.len);
    f->installs = (f->installs && f->seen.count > 1) || installs(call, f->to);
    if (!f->installs)
        return TD_OK;
    err = node_l1_migration_due(&f->seen, f->at, &f->timelock->scheduler, &due_s);
    if (err == TD_OK && due_s > NODE_L1_EXECUTED) {
        *f->found = f->seen;
        *f->due_s = due_s;
        s->done = true;
    }
    return err;
}

enum td_error node_l1_migration_find(struct node_l1_migration *m, uint64_t *due_s,
                                     const struct node_l1_at *at,
                                     const struct node_l1_addresses *to,
                                     const struct node_l1_timelock *timelock, uint64_t since)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_CALL_SCHEDULED_EVENT, NULL};
    struct finding f = {.search = {.on_event = on_call, .events = EVENTS, .since = since},
                        .at = at,
                        .to = to,
                        .found = m,
                        .timelock = timelock,
                        .due_s = due_s};
    return node_l1_search_back(at, &to->timelock, &f.search);
}
