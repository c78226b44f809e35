#include "l1/deploy/migration.h"

#include <string.h>

#include "base/core/assert.h"
#include "l1/calls/events.h"

#define OLD_VERSION 1u

/* ---- the calls */

static void begin_call(struct td_writer *w, struct node_l1_migration *m, const struct td_addr *to)
{
    TD_ASSERT(m->count < NODE_L1_MIGRATION_CALLS);
    m->calls[m->count].target = *to;
    td_writer_init(w, m->calls[m->count].data, sizeof m->calls[m->count].data);
}

static void end_call(const struct td_writer *w, struct node_l1_migration *m)
{
    TD_ASSERT(w->err == TD_OK);
    m->calls[m->count++].len = w->len;
}

static void add_members(struct node_l1_migration *m, const struct td_addr *to,
                        const struct node_l1_council *council)
{
    struct td_writer w;
    begin_call(&w, m, to);
    abi_council_set_members(&w, council->members, council->count);
    end_call(&w, m);
}

static void add_tee_factor(struct node_l1_migration *m, const struct node_l1_addresses *to)
{
    struct td_writer w;
    begin_call(&w, m, &to->council);
    abi_council_set_tee_factor(&w, to->tee_factor);
    end_call(&w, m);
}

static void add_factory(struct node_l1_migration *m, const struct node_l1_addresses *to)
{
    struct td_writer w;
    begin_call(&w, m, &to->message_hub);
    abi_message_hub_transfer_ownership(&w, to->factory);
    end_call(&w, m);
}

static void add_upgrade(struct node_l1_migration *m, const struct td_addr *proxy,
                        const struct td_addr *code, struct td_bytes call)
{
    struct td_writer w;
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    begin_call(&w, m, &admin);
    abi_proxy_admin_upgrade_and_call(&w, *proxy, *code, call);
    end_call(&w, m);
}

void node_l1_migration_add_capacity(struct node_l1_migration *m,
                                    const struct node_l1_plan_input *in)
{
    TD_ASSERT(m->count < NODE_L1_MIGRATION_CALLS);
    if (in->choices.capacity != 0)
        node_l1_operation_set_capacity(&m->calls[m->count++], in->genesis, in->choices.capacity);
}

static void add_switch(struct node_l1_migration *m, const struct node_l1_addresses *to,
                       const struct node_l1_plan_input *in)
{
    uint8_t migrate[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct td_writer w;
    begin_call(&w, m, &to->bridge);
    node_l1_put_declare(&w, in->genesis, &to->rewards);
    end_call(&w, m);
    td_writer_init(&w, migrate, sizeof migrate);
    abi_chain_migrate(&w, to->registry, in->choices.inbox_rate);
    add_upgrade(m, &to->chain, &to->chain_code, td_bytes_of(migrate, sizeof migrate));
}

static bool is_ours(const struct node_l1_program *entry, const struct node_l1_addresses *to,
                    const struct node_l1_plan_input *in)
{
    return !entry->disabled && td_addr_eq(&entry->verifier, &to->verifier) &&
           memcmp(&entry->whitelist, &in->list, sizeof in->list) == 0 &&
           memcmp(&entry->exec_key, &in->blocks, sizeof in->blocks) == 0;
}

enum td_error node_l1_migration_init(struct node_l1_migration *out, const struct node_l1_at *at,
                                     const struct node_l1_addresses *to,
                                     const struct node_l1_plan_input *in)
{
    struct node_l1_program there;
    struct td_addr hub_owner;
    uint64_t entry = OLD_VERSION;
    enum td_error err;
    do
        err = node_l1_read_hub_entry(at, &to->verifier_hub, ++entry, &there);
    while (err == TD_OK && !td_addr_is_zero(&there.verifier) && !is_ours(&there, to, in));
    if (err == TD_OK)
        err = node_l1_view(at, &to->message_hub, abi_message_hub_owner(&hub_owner));
    if (err != TD_OK)
        return err;
    out->count = 0;
    if (td_addr_is_zero(&there.verifier))
        node_l1_operation_add(&out->calls[out->count++], &to->verifier_hub, entry, &to->verifier,
                              &in->list, &in->blocks);
    node_l1_operation_set_version(&out->calls[out->count++], &to->council, OLD_VERSION,
                                  OLD_VERSION);
    for (uint64_t version = NODE_L1_PROVEN_VERSION; version <= EXEC_VERSION_MAX; version++)
        node_l1_operation_set_version(&out->calls[out->count++], &to->council, version, entry);
    if (in->choices.council.count > 0)
        add_members(out, &to->council, &in->choices.council);
    if (td_addr_eq(&hub_owner, &to->timelock)) /* else another chain's upgrade has done it */
        add_factory(out, to);
    add_tee_factor(out, to);
    add_switch(out, to, in);
    return TD_OK;
}

enum td_error node_l1_migration_init_listing(struct node_l1_migration *out,
                                             const struct node_l1_at *at,
                                             const struct td_addr *chain,
                                             const struct td_addr *verifier,
                                             const struct node_l1_keys *keys)
{
    struct node_l1_program there;
    struct td_addr hub, council;
    uint64_t entry = NODE_L1_PROVEN_VERSION;
    out->count = 0;
    enum td_error err = node_l1_view(at, chain, abi_chain_verifier_hub(&hub));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_council(&council));
    for (bool taken = true; err == TD_OK && taken;) {
        err = node_l1_read_hub_entry(at, &hub, ++entry, &there);
        taken = err == TD_OK && !td_addr_is_zero(&there.verifier);
    }
    if (err != TD_OK)
        return err;
    node_l1_operation_add(&out->calls[out->count++], &hub, entry, verifier, &keys->whitelist,
                          &keys->program);
    node_l1_operation_set_version(&out->calls[out->count++], &council, EXEC_VERSION_MAX, entry);
    return TD_OK;
}

enum td_error node_l1_migration_add_replacement(struct node_l1_migration *m,
                                                const struct node_l1_at *at,
                                                const struct node_l1_outdated *outdated,
                                                const struct node_l1_addresses *to)
{
    struct td_addr factor, hub_owner;
    struct td_writer w;
    enum td_error err = node_l1_view(at, &to->council, abi_council_tee_factor(&factor));
    if (err == TD_OK)
        err = node_l1_view(at, &to->message_hub, abi_message_hub_owner(&hub_owner));
    if (err != TD_OK)
        return err;
    if (td_addr_is_zero(&factor)) { /* else an earlier operation has done it */
        begin_call(&w, m, &to->council);
        abi_council_take_over(&w);
        end_call(&w, m);
        add_tee_factor(m, to);
        add_members(m, &to->previous_council, &(struct node_l1_council){.count = 0});
    }
    for (uint32_t i = 0; i < outdated->count; i++) {
        const struct node_l1_proxy *p = &outdated->items[i];
        const struct td_addr *code = p->kind == NODE_L1_CHAIN ? &to->chain_code : &to->bridge_code;
        if (p->beacon) {
            begin_call(&w, m, &p->address);
            abi_factory_upgrade_to(&w, *code);
            end_call(&w, m);
        } else {
            add_upgrade(m, &p->address, code, td_bytes_of(NULL, 0));
        }
    }
    if (!td_addr_is_zero(&hub_owner) && td_addr_eq(&hub_owner, &to->previous_factory)) {
        begin_call(&w, m, &hub_owner);
        abi_factory_release_hub(&w, to->factory);
        end_call(&w, m);
    }
    return TD_OK;
}

static void add_role(struct node_l1_migration *m, const struct td_addr *contract,
                     void (*put)(struct td_writer *, struct td_hash, struct td_addr),
                     struct node_l1_grant grant)
{
    struct td_writer w;
    begin_call(&w, m, contract);
    put(&w, grant.role, grant.account);
    end_call(&w, m);
}

void node_l1_migration_add_roles(struct node_l1_migration *m, const struct node_l1_timelock *to,
                                 const struct node_l1_grants *grants)
{
    for (uint32_t i = 0; i < grants->count; i++) {
        add_role(m, &to->scheduler, abi_scheduler_grant_role, grants->items[i]);
        add_role(m, &to->address, abi_timelock_revoke_role, grants->items[i]);
    }
    add_role(m, &to->address, abi_timelock_grant_role,
             (struct node_l1_grant){node_l1_role("PROPOSER_ROLE"), to->scheduler});
    add_role(m, &to->address, abi_timelock_grant_role,
             (struct node_l1_grant){node_l1_role("CANCELLER_ROLE"), to->scheduler});
}

void node_l1_migration_add_stage2(struct node_l1_migration *m, const struct td_addr *timelock,
                                  const struct td_addr *council, uint32_t delay_s)
{
    struct td_writer w;
    begin_call(&w, m, timelock);
    abi_timelock_update_delay(&w, td_wei_of_u64(delay_s));
    end_call(&w, m);
    begin_call(&w, m, council);
    abi_council_set_strict(&w, true);
    end_call(&w, m);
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
           td_addr_eq(&is.proxy, &to->chain) && td_addr_eq(&is.implementation, &to->chain_code);
}

/* An operation's events follow one another, and its id vouches for what is read from them. */
static enum td_error see_call(struct node_l1_search *s, const struct l1_log *log)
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
    struct finding f = {.search = {.see = see_call, .events = EVENTS, .since = since},
                        .at = at,
                        .to = to,
                        .found = m,
                        .timelock = timelock,
                        .due_s = due_s};
    return node_l1_search_back(at, &to->timelock, &f.search);
}
