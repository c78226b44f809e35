#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "cli/verify/legacy/releases.h"
#include "l1/calls/events.h"
#include "l1/deploy/pending.h"

#define GRANTS_MAX 64u

struct history {
    struct node_l1_search search;
    struct verifying *v;
    /* Of the check under way. */
    uint32_t grant_count, proposers;
    struct abi_timelock_role_granted_event grants[GRANTS_MAX];
    struct td_wei staked;
};

bool verify_has_past(struct verifying *v, enum td_error err)
{
    if (err == TD_OK || v->err != TD_OK)
        return v->err == TD_OK;
    const char *check = v->check;
    v->check = "history";
    verify_report(
        v, NODE_L1_NOTICE,
        "not checked, nor who has roles in the timelock: %s\nRun `tandem l1 verify` with an "
        "endpoint that serves old blocks and wide ranges of events",
        err == TD_E_NOSPACE ? "the deployment is too far back" : l1_rpc_why(v->at.rpc));
    v->check = check;
    v->has_history = false;
    return false;
}

/* The events of one kind or two, from the deployment up to block `last`. */
static void search(struct history *h, const struct td_addr *contract, uint64_t last,
                   enum td_error (*on_event)(struct node_l1_search *s, const struct l1_log *log),
                   const struct l1_abi_entry *event, const struct l1_abi_entry *other)
{
    struct verifying *v = h->v;
    const struct l1_abi_entry *const events[] = {event, other, NULL};
    struct node_l1_at at = v->at;
    at.head.number = last;
    h->search = (struct node_l1_search){
        .on_event = on_event, .events = events, .since = v->first_block, .pages = v->c->pages};
    if (v->has_history && v->err == TD_OK)
        (void)verify_has_past(v, node_l1_search_back(&at, contract, &h->search));
    h->search.events = NULL;
}

/* ---- the deployment's blocks */

/* A timelock's constructor makes it its own admin. */
static enum td_error on_first_grant(struct node_l1_search *s, const struct l1_log *log)
{
    struct verifying *v = ((struct history *)s)->v;
    struct abi_timelock_role_granted_event e;
    if (!s->done && abi_timelock_role_granted_event(&e, log) && td_hash_is_zero(&e.role) &&
        td_addr_eq(&e.account, &v->is.timelock)) {
        v->first_block = log->block;
        s->done = true;
    }
    return TD_OK;
}

static enum td_error on_entry(struct node_l1_search *s, const struct l1_log *log)
{
    struct verifying *v = ((struct history *)s)->v;
    struct abi_verifier_hub_version_added_event e;
    if (!abi_verifier_hub_version_added_event(&e, log))
        return TD_OK;
    verify_note_entry(v, e.version);
    v->verifier_block = log->block < v->verifier_block ? log->block : v->verifier_block;
    return TD_OK;
}

void verify_find_history(struct verifying *v)
{
    struct history h = {.v = v};
    verify_begin(v, "history");
    v->has_history = true;
    v->verifier_block = v->at.head.number;
    search(&h, &v->is.timelock, v->at.head.number, on_first_grant, &ABI_TIMELOCK_ROLE_GRANTED_EVENT,
           NULL);
    if (v->err == TD_OK && v->has_history && !h.search.done) {
        l1_rpc_fail(v->at.rpc, L1_CAUSE_PRUNED,
                    "the endpoint has no event of the timelock's start");
        (void)verify_has_past(v, TD_E_BUSY);
    }
    search(&h, &v->is.verifier_hub, v->at.head.number, on_entry,
           &ABI_VERIFIER_HUB_VERSION_ADDED_EVENT, NULL);
}

/* ---- roles */

static bool has_role(struct verifying *v, const struct td_addr *contract, struct td_hash role,
                     const struct td_addr *account)
{
    bool has;
    verify_view(v, contract, abi_timelock_has_role(role, *account, &has));
    return has;
}

/* `contract`: the timelock or its scheduler. */
static void check_grant(struct history *h, const struct td_addr *contract,
                        const struct td_hash *role, const struct td_addr *who)
{
    struct verifying *v = h->v;
    const struct td_hash proposer = node_l1_role("PROPOSER_ROLE");
    const struct td_hash canceller = node_l1_role("CANCELLER_ROLE");
    if (!has_role(v, contract, *role, who) ||
        (node_l1_has_scheduler(&v->timelock) && !td_hash_is_zero(role) &&
         td_addr_eq(who, &v->timelock.scheduler)))
        return;
    if (td_hash_is_zero(role) && !td_addr_eq(who, &v->is.timelock))
        verify_report(v, NODE_L1_FAILED, "%s can grant the timelock's roles without any delay",
                      verify_name(v, who));
    if (td_hash_eq(role, &canceller) && !has_role(v, contract, proposer, who))
        verify_report(v, NODE_L1_NOTICE, "%s can cancel the timelock's operations",
                      verify_name(v, who));
    if (!td_hash_eq(role, &proposer))
        return;
    h->proposers++;
    if (!td_addr_eq(contract, &v->timelock.scheduler))
        verify_report(v, NODE_L1_FAILED,
                      "%s can bypass the scheduler, and with it expiry and the council's approval",
                      verify_name(v, who));
    if (v->c->governor != NULL && !td_addr_eq(who, v->c->governor))
        verify_report(v, NODE_L1_FAILED, "%s can schedule upgrades, and is not the governor %s",
                      verify_name(v, who), verify_name(v, v->c->governor));
    else if (node_genesis_exposed_on_l1(v->c->genesis, who))
        verify_report(v, NODE_L1_FAILED, "%s can schedule upgrades, and its key is published",
                      verify_name(v, who));
    else if (!v->c->genesis->development && node_l1_is_plain_key(verify_code_at(v, who)))
        verify_report(
            v, NODE_L1_NOTICE,
            "%s can schedule upgrades, and is a plain key: its thief can be neither vetoed "
            "nor replaced",
            verify_name(v, who));
    else
        verify_report(v, NODE_L1_PASSED, "%s can schedule upgrades", verify_name(v, who));
}

static void check_call(struct verifying *v, struct abi_timelock_call_scheduled_event *call)
{
    char id[TD_HASH_TEXT_BYTES], suspect[NODE_L1_SUSPECT_BYTES];
    struct node_l1_scheduled is = {.due_s = 0};
    const enum td_error read =
        v->err == TD_OK ? node_l1_unwrap_call(&v->at, &v->timelock, call, &is) : v->err;
    const uint64_t due_s = is.due_s;
    if (read != TD_E_NOTFOUND) /* other code, which is reported */
        v->err = read;
    if (v->err != TD_OK || due_s == 0)
        return;
    v->unchecked = v->unchecked || !is.checked;
    td_hash_print(id, &call->id);
    if (!td_hash_is_zero(&is.previous_id)) {
        if (td_wei_is_zero(&call->index))
            verify_report(v, NODE_L1_FAILED,
                          "operation %s of the replaced scheduler is pending, and would run in an "
                          "emergency without approval\nAnybody can cancel it: tandem l1 upgrade",
                          id);
        return;
    }
    if (td_wei_is_zero(&call->index))
        verify_report(v, NODE_L1_NOTICE,
                      "the timelock's operation %s may change all of this in %" PRIu64 " s", id,
                      due_s > v->at.head.time ? due_s - v->at.head.time : 0);
    const enum td_error err =
        node_l1_review_call(&v->at, v->c->contracts, &v->is.chain, call, suspect);
    if (err == TD_E_MALFORMED)
        verify_report(v, NODE_L1_FAILED, "nothing to compare the code of operation %s with", id);
    else if (suspect[0] != '\0')
        verify_report(v, NODE_L1_FAILED, "%s", suspect);
    v->err = err;
    verify_check_pending_wrap(v, call->data);
}

static enum td_error on_timelock(struct node_l1_search *s, const struct l1_log *log)
{
    struct history *h = (struct history *)s;
    struct abi_timelock_call_scheduled_event call;
    struct abi_timelock_role_granted_event e;
    if (abi_timelock_call_scheduled_event(&call, log))
        check_call(h->v, &call);
    if (!abi_timelock_role_granted_event(&e, log))
        return TD_OK;
    for (uint32_t i = 0; i < h->grant_count; i++)
        if (td_hash_eq(&h->grants[i].role, &e.role) &&
            td_addr_eq(&h->grants[i].account, &e.account))
            return TD_OK;
    if (h->grant_count < GRANTS_MAX) /* beyond that a grant may be reported twice */
        h->grants[h->grant_count++] = e;
    check_grant(h, &log->contract, &e.role, &e.account);
    return TD_OK;
}

static void check_council(struct verifying *v)
{
    struct td_addr room[NODE_L1_COUNCIL_MEMBERS];
    struct abi_address_list members;
    bool closed = false;
    struct node_l1_council published;
    node_l1_dev_council(&published);
    verify_view(v, &v->is.council, abi_council_members(&members, L1_ABI_ROOM(room)));
    for (size_t i = 0; i < members.count && !v->c->genesis->development; i++) {
        const struct td_addr member = members.items[i];
        bool known = node_genesis_exposed_on_l1(v->c->genesis, &member);
        for (uint32_t k = 0; k < published.count; k++)
            known = known || td_addr_eq(&member, &published.members[k]);
        if (known)
            verify_report(v, NODE_L1_FAILED, "the key of the council's member %s is published",
                          verify_name(v, &member));
    }
    verify_report(v, NODE_L1_PASSED, "%s",
                  members.count == 0 ? "there is no council" : "the council has 12 members");
    if (verify_number(v, &v->is.council, abi_council_fault_since) != 0)
        verify_report(v, NODE_L1_NOTICE,
                      "a proven fault stands, so nine members can schedule upgrades");
    const struct td_addr gatekeeper = verify_address(v, &v->is.registry, abi_registry_gatekeeper);
    if (!td_addr_is_zero(&gatekeeper))
        verify_view(v, &v->is.registry, abi_registry_closed(&closed));
    if (closed)
        verify_report(v, NODE_L1_NOTICE, "the registry is closed: %s can replace all validators",
                      verify_name(v, &gatekeeper));
    else if (!td_addr_is_zero(&gatekeeper))
        verify_report(v, NODE_L1_NOTICE, "validators join only if %s admits them",
                      verify_name(v, &gatekeeper));
}

void verify_check_roles(struct verifying *v)
{
    struct history h = {.v = v};
    verify_begin(v, "roles");
    if (!has_role(v, &v->is.timelock, node_l1_role("EXECUTOR_ROLE"), &(struct td_addr){{0}}))
        verify_report(v, NODE_L1_FAILED, "not everybody can execute the timelock's operations");
    if (v->c->governor != NULL &&
        !has_role(v, &v->timelock.scheduler, node_l1_role("PROPOSER_ROLE"), v->c->governor))
        verify_report(v, NODE_L1_FAILED, "the governor %s cannot schedule upgrades",
                      verify_name(v, v->c->governor));
    search(&h, &v->is.timelock, v->at.head.number, on_timelock, &ABI_TIMELOCK_ROLE_GRANTED_EVENT,
           &ABI_TIMELOCK_CALL_SCHEDULED_EVENT);
    h.grant_count = 0;
    if (node_l1_has_scheduler(&v->timelock))
        search(&h, &v->timelock.scheduler, v->at.head.number, on_timelock,
               &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL);
    else if (v->upgraded)
        verify_report(v, NODE_L1_NOTICE, "the timelock has no scheduler: operations never expire");
    if (v->has_history && h.proposers == 0)
        verify_report(v, NODE_L1_NOTICE, "nobody can schedule upgrades");
    if (v->upgraded)
        check_council(v);
}

/* ---- earlier code, and what happened before the start */

/* Other code, however briefly, could write any storage; and so could a release's with other peers.
 */
static bool is_genuine(struct verifying *v, enum node_l1_proxied kind, const struct td_addr *code)
{
    const struct td_addr *present = kind == NODE_L1_CHAIN    ? &v->is.chain_code
                                    : kind == NODE_L1_BRIDGE ? &v->is.bridge_code
                                                             : &v->is.council_code;
    bool same = false;
    if (td_addr_eq(code, present) || (kind == NODE_L1_CHAIN && verify_is_first_chain(v, code)))
        return true;
    const struct node_l1_code is = verify_release(v, kind, code);
    if (v->err == TD_OK && node_l1_is_released(&is))
        v->err = node_l1_same_constants(&v->at, kind, code, present, &same);
    return same;
}

struct implementations {
    struct history history;
    enum node_l1_proxied kind;
    bool serves_chain;
    uint64_t first_block;
    struct td_addr first;
};

static enum td_error on_implementation(struct node_l1_search *s, const struct l1_log *log)
{
    struct implementations *seen = (struct implementations *)s;
    struct verifying *v = seen->history.v;
    struct abi_proxy_upgraded_event e; /* the factory, as a beacon, has the same */
    if (!abi_proxy_upgraded_event(&e, log))
        return TD_OK;
    if (log->block < seen->first_block) {
        seen->first_block = log->block;
        seen->first = e.implementation;
    }
    if (seen->serves_chain && !is_genuine(v, seen->kind, &e.implementation))
        verify_report(
            v, NODE_L1_FAILED, "from block %" PRIu64 " on, the proxy of %s ran other code, at %s",
            log->block, node_l1_proxied_name(seen->kind), verify_name(v, &e.implementation));
    return TD_OK;
}

struct td_addr verify_implementations(struct verifying *v, const struct td_addr *proxy,
                                      enum node_l1_proxied kind, bool serves_chain)
{
    struct implementations seen = {
        .history.v = v, .kind = kind, .serves_chain = serves_chain, .first_block = UINT64_MAX};
    if (!td_addr_is_zero(proxy))
        search(&seen.history, proxy, v->at.head.number, on_implementation,
               &ABI_PROXY_UPGRADED_EVENT, NULL);
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): search clears its pointer */
    return seen.first;
}

/* An enrolled contract can report faults, which give the council power. */
static enum td_error on_enrolled(struct node_l1_search *s, const struct l1_log *log)
{
    struct verifying *v = ((struct history *)s)->v;
    struct abi_message_hub_enrolled_event e;
    struct td_addr creator = {{0}}, admin;
    if (!abi_message_hub_enrolled_event(&e, log) || td_addr_eq(&e.chain, &v->is.chain))
        return TD_OK;
    const struct td_addr beacon = verify_proxy_slot(v, &e.chain, "beacon");
    if (node_l1_lineage_has(&v->factories, &beacon))
        verify_view(v, &beacon, abi_factory_creator_of(e.chain_id, &creator));
    if (!td_addr_is_zero(&creator))
        return TD_OK;
    node_l1_created(&admin, &e.chain, NODE_L1_PROXY_ADMIN_NONCE);
    const struct td_addr owner = verify_address(v, &admin, abi_proxy_admin_owner);
    const struct td_addr code = verify_proxy_slot(v, &e.chain, "implementation");
    if (!verify_is_proxy(v, &e.chain) || !td_addr_eq(&owner, &v->is.timelock) ||
        !is_genuine(v, NODE_L1_CHAIN, &code))
        verify_report(v, NODE_L1_FAILED,
                      "%s is enrolled as chain %" PRIu64
                      " with other code or owners, and can report false faults",
                      verify_name(v, &e.chain), e.chain_id);
    return TD_OK;
}

static enum td_error on_switch(struct node_l1_search *s, const struct l1_log *log)
{
    struct verifying *v = ((struct history *)s)->v;
    struct abi_bridge_rewards_switched_event e;
    if (abi_bridge_rewards_switched_event(&e, log) && e.chain_id == v->c->genesis->chain_id &&
        verify_note_rewards(v, &e.previous)) {
        verify_rewards_code(v, &e.previous);
        verify_rewards_peers(v, &e.previous);
    }
    return TD_OK;
}

struct start {
    struct history history;
    uint64_t block, index; /* of the event that opened epoch 0 */
};

static enum td_error on_start(struct node_l1_search *s, const struct l1_log *log)
{
    struct start *start = (struct start *)s;
    struct abi_chain_epoch_opened_event e;
    if (abi_chain_epoch_opened_event(&e, log) && e.epoch == 0) {
        start->block = log->block;
        start->index = log->index;
        s->done = true;
    }
    return TD_OK;
}

static enum td_error on_stake(struct node_l1_search *s, const struct l1_log *log)
{
    struct start *start = (struct start *)s;
    struct abi_registry_staked_event e;
    if (!abi_registry_staked_event(&e, log) ||
        (log->block == start->block && log->index > start->index))
        return TD_OK;
    return td_wei_add(&start->history.staked, &start->history.staked, &e.amount);
}

/* Before the start no allowance bounds the founder, so further stake would take the next set. */
static void check_founding_stake(struct verifying *v)
{
    const struct bft_set *set = &v->c->genesis->set;
    const struct td_addr *registry =
        td_addr_is_zero(&v->is.previous_registry) ? &v->first_registry : &v->is.previous_registry;
    struct start start = {.history.v = v};
    struct td_wei unit, limit;
    uint64_t weight = 0;
    search(&start.history, &v->is.chain, v->at.head.number, on_start, &ABI_CHAIN_EPOCH_OPENED_EVENT,
           NULL);
    search(&start.history, registry, start.block, on_stake, &ABI_REGISTRY_STAKED_EVENT, NULL);
    verify_view(v, registry, abi_registry_stake_unit(&unit));
    for (uint32_t i = 0; i < set->count; i++)
        weight += set->v[i].stake;
    if (v->has_history && (td_wei_mul_u64(&limit, &unit, weight + 1u, 0) != TD_OK ||
                           td_wei_cmp(&start.history.staked, &limit) >= 0))
        verify_report(v, NODE_L1_FAILED,
                      "before the start, more was staked than the genesis file's validators weigh");
}

void verify_check_history(struct verifying *v)
{
    if (!v->has_history || v->err != TD_OK)
        return;
    verify_begin(v, "history");
    if (v->upgraded)
        search(&(struct history){.v = v}, &v->is.bridge, v->at.head.number, on_switch,
               &ABI_BRIDGE_REWARDS_SWITCHED_EVENT, NULL);
    verify_check_origins(v);
    check_founding_stake(v);
    if (!td_addr_is_zero(&v->is.scheduler))
        search(&(struct history){.v = v}, &v->is.message_hub, v->at.head.number, on_enrolled,
               &ABI_MESSAGE_HUB_ENROLLED_EVENT, NULL);
    verify_pass(v, "the release's constructors created the contracts, from block %" PRIu64 " on",
                v->first_block);
}
