#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "cli/verify/verify_internal.h"
#include "l1/calls/events.h"
#include "l1/deploy/pending.h"
#include "settlement/client/inspect.h"

#define GRANTS_MAX 64u
/* A deployment creates its contracts within a dozen blocks, unless it is interrupted. */
#define CREATION_BLOCKS_MAX 512u
#define CONTRACTS_MAX (14u + VERIFY_ENTRIES_MAX)

struct history {
    struct node_l1_search search;
    struct verifying *v;
    /* Of the check under way. */
    uint32_t grant_count, proposers;
    struct abi_timelock_role_granted_event grants[GRANTS_MAX];
    struct td_wei staked;
};

/* A failure to read the past ends only the checks that need it. */
static bool has_past(struct verifying *v, enum td_error err)
{
    if (err == TD_OK || v->err != TD_OK)
        return v->err == TD_OK;
    const char *check = v->check;
    v->check = "history";
    verify_say(v, NODE_L1_NOTICE,
               "not checked, nor who has roles in the timelock: %s\nRun `tandem l1 verify` with an "
               "endpoint that serves old blocks and wide ranges of events",
               err == TD_E_NOSPACE ? "the deployment is too far back" : l1_rpc_why(v->at.rpc));
    v->check = check;
    v->has_history = false;
    return false;
}

/* The events of one kind or two, from the deployment up to block `last`. */
static void search(struct history *h, const struct td_addr *contract, uint64_t last,
                   enum td_error (*see)(struct node_l1_search *s, const struct l1_log *log),
                   const struct l1_abi_entry *event, const struct l1_abi_entry *other)
{
    struct verifying *v = h->v;
    const struct l1_abi_entry *const events[] = {event, other, NULL};
    struct node_l1_at at = v->at;
    at.head.number = last;
    h->search = (struct node_l1_search){
        .see = see, .events = events, .since = v->first_block, .pages = v->c->pages};
    if (v->has_history && v->err == TD_OK)
        (void)has_past(v, node_l1_search_back(&at, contract, &h->search));
    h->search.events = NULL;
}

/* ---- the deployment's blocks */

/* A timelock's constructor makes it its own admin. */
static enum td_error see_first_grant(struct node_l1_search *s, const struct l1_log *log)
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

static enum td_error see_entry(struct node_l1_search *s, const struct l1_log *log)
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
    search(&h, &v->is.timelock, v->at.head.number, see_first_grant,
           &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL);
    if (v->has_history && !h.search.done) {
        l1_rpc_fail(v->at.rpc, L1_CAUSE_PRUNED,
                    "the endpoint has no event of the timelock's start");
        (void)has_past(v, TD_E_BUSY);
    }
    search(&h, &v->is.verifier_hub, v->at.head.number, see_entry,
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
        verify_say(v, NODE_L1_FAILED, "%s can grant the timelock's roles without any delay",
                   verify_name(v, who));
    if (td_hash_eq(role, &canceller) && !has_role(v, contract, proposer, who))
        verify_say(v, NODE_L1_NOTICE, "%s can cancel the timelock's operations",
                   verify_name(v, who));
    if (!td_hash_eq(role, &proposer))
        return;
    h->proposers++;
    if (!td_addr_eq(contract, &v->timelock.scheduler))
        verify_say(v, NODE_L1_FAILED,
                   "%s can bypass the scheduler, and with it expiry and the council's approval",
                   verify_name(v, who));
    if (v->c->governor != NULL && !td_addr_eq(who, v->c->governor))
        verify_say(v, NODE_L1_FAILED, "%s can schedule upgrades, and is not the governor %s",
                   verify_name(v, who), verify_name(v, v->c->governor));
    else if (node_genesis_exposed_on_l1(v->c->genesis, who))
        verify_say(v, NODE_L1_FAILED, "%s can schedule upgrades, and its key is published",
                   verify_name(v, who));
    else
        verify_say(v, NODE_L1_PASSED, "%s can schedule upgrades", verify_name(v, who));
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
    if (td_wei_is_zero(&call->index))
        verify_say(v, NODE_L1_NOTICE,
                   "the timelock's operation %s may change all of this in %" PRIu64 " s", id,
                   due_s > v->at.head.time ? due_s - v->at.head.time : 0);
    const enum td_error err =
        node_l1_review_call(&v->at, v->c->contracts, &v->is.chain, call, suspect);
    if (err == TD_E_MALFORMED)
        verify_say(v, NODE_L1_FAILED, "nothing to compare the code of operation %s with", id);
    else if (suspect[0] != '\0')
        verify_say(v, NODE_L1_FAILED, "%s", suspect);
    v->err = err;
    verify_check_pending_wrap(v, call->data);
}

static enum td_error see_timelock(struct node_l1_search *s, const struct l1_log *log)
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
            verify_say(v, NODE_L1_FAILED, "the key of the council's member %s is published",
                       verify_name(v, &member));
    }
    verify_say(v, NODE_L1_PASSED, "%s",
               members.count == 0 ? "there is no council" : "the council has 12 members");
    if (verify_number(v, &v->is.council, abi_council_fault_since) != 0)
        verify_say(v, NODE_L1_NOTICE,
                   "a proven fault stands, so nine members can schedule upgrades");
    const struct td_addr gatekeeper = verify_address(v, &v->is.registry, abi_registry_gatekeeper);
    if (!td_addr_is_zero(&gatekeeper))
        verify_view(v, &v->is.registry, abi_registry_closed(&closed));
    if (closed)
        verify_say(v, NODE_L1_NOTICE, "the registry is closed: %s can replace all validators",
                   verify_name(v, &gatekeeper));
    else if (!td_addr_is_zero(&gatekeeper))
        verify_say(v, NODE_L1_NOTICE, "validators join only if %s admits them",
                   verify_name(v, &gatekeeper));
}

void verify_check_roles(struct verifying *v)
{
    struct history h = {.v = v};
    verify_begin(v, "roles");
    if (!has_role(v, &v->is.timelock, node_l1_role("EXECUTOR_ROLE"), &(struct td_addr){{0}}))
        verify_say(v, NODE_L1_FAILED, "not everybody can execute the timelock's operations");
    if (v->c->governor != NULL &&
        !has_role(v, &v->timelock.scheduler, node_l1_role("PROPOSER_ROLE"), v->c->governor))
        verify_say(v, NODE_L1_FAILED, "the governor %s cannot schedule upgrades",
                   verify_name(v, v->c->governor));
    search(&h, &v->is.timelock, v->at.head.number, see_timelock, &ABI_TIMELOCK_ROLE_GRANTED_EVENT,
           &ABI_TIMELOCK_CALL_SCHEDULED_EVENT);
    h.grant_count = 0;
    if (node_l1_has_scheduler(&v->timelock))
        search(&h, &v->timelock.scheduler, v->at.head.number, see_timelock,
               &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL);
    else if (v->upgraded)
        verify_say(v, NODE_L1_NOTICE, "the timelock has no scheduler: operations never expire");
    if (v->has_history && h.proposers == 0)
        verify_say(v, NODE_L1_NOTICE, "nobody can schedule upgrades");
    if (v->upgraded)
        check_council(v);
}

/* ---- how the contracts with storage were created */

struct origins {
    struct verifying *v;
    uint32_t count, open;
    struct {
        struct td_addr address;
        const char *source, *name;
        bool seen;
    } contracts[CONTRACTS_MAX];
    struct node_l1_plan upgrades[2]; /* what `tandem l1 upgrade` creates for releases 0.1 and 0.2 */
    /* Arguments of the constructors of factory and bridge, and so part of their CREATE2 addresses.
     */
    struct td_addr first_chain_code, first_bridge_code;
};

static void want(struct origins *o, const struct td_addr *address, const char *source,
                 const char *name)
{
    for (uint32_t i = 0; i < o->count; i++)
        if (td_addr_eq(&o->contracts[i].address, address))
            return;
    /* An address from CREATE2 is a hash of the creation code. */
    for (size_t k = 0; k < 2; k++)
        for (uint32_t i = 0; i < o->upgrades[k].count; i++)
            if (td_addr_eq(&o->upgrades[k].steps[i].created, address))
                return;
    if (td_addr_is_zero(address))
        return;
    o->contracts[o->count].address = *address;
    o->contracts[o->count].source = source;
    o->contracts[o->count++].name = name;
    o->open++;
}

static void see_creation(void *ctx, const struct l1_creation *c)
{
    struct origins *o = ctx;
    struct verifying *v = o->v;
    struct td_addr created;
    node_l1_created(&created, &c->from, c->nonce);
    for (uint32_t i = 0; i < o->count; i++) {
        if (o->contracts[i].seen || !td_addr_eq(&o->contracts[i].address, &created) ||
            !verify_load(v, o->contracts[i].source, o->contracts[i].name, NODE_L1_CREATION_CODE))
            continue;
        o->contracts[i].seen = true;
        o->open--;
        if (c->code.len < v->artifact.len ||
            memcmp(c->code.ptr, v->artifact.code, v->artifact.len) != 0)
            verify_say(v, NODE_L1_FAILED,
                       "%s at %s was created by another constructor, which may have left anything "
                       "in its storage",
                       o->contracts[i].name, verify_name(v, &created));
    }
}

static const struct td_addr *first_factory(const struct verifying *v)
{
    return td_addr_is_zero(&v->is.previous_factory) ? &v->is.factory : &v->is.previous_factory;
}

static void plan_upgrade(struct origins *o)
{
    struct verifying *v = o->v;
    const bool migrated = !td_addr_is_zero(&v->is.previous_registry);
    struct node_l1_plan_input in = {
        .genesis = v->c->genesis, .contracts = v->c->contracts, .key = v->c->keys->encoded};
    struct node_l1_addresses old = v->is;
    char text[NODE_L1_PLAN_TEXT_BYTES];
    old.chain_code = o->first_chain_code;
    bool of_0_2 = false;
    if (v->err == TD_OK && !td_addr_is_zero(&o->first_bridge_code))
        v->err = node_l1_is_upgrade_bridge_0_2(&v->at, &o->first_bridge_code, &of_0_2);
    old.bridge_code = of_0_2 ? o->first_bridge_code : (struct td_addr){{0}};
    old.previous_registry = migrated ? v->is.previous_registry : v->is.registry;
    verify_view(v, &old.previous_registry, abi_registry_stake_unit(&in.stake_unit));
    old.registry_code = verify_address(v, first_factory(v), abi_factory_registry_code);
    const bool replaced = !td_addr_is_zero(&v->is.previous_council);
    const struct abi_delays delays = {v->delays.overdue, v->delays.escape_finality, v->delays.halt};
    const enum td_error err =
        replaced ? node_l1_plan_replacement(&o->upgrades[1], &in, &v->is, delays, text) : TD_OK;
    in.release_0_2 = replaced || td_addr_is_zero(&v->is.scheduler);
    if (err != TD_OK || node_l1_plan_upgrade(&o->upgrades[0], &in, &old, text) != TD_OK) {
        verify_say(v, NODE_L1_FAILED, "nothing to compare with: %s", text);
        v->err = TD_E_MALFORMED;
    }
}

/* A contract of which there are two generations. */
static void want_either(struct origins *o, const struct td_addr *address, const char *older,
                        const char *newer)
{
    const char *name =
        !td_addr_is_zero(address) && verify_is(o->v, address, older, older, NULL) ? older : newer;
    want(o, address, name, name);
}

static void check_creations(struct origins *o)
{
    static const char PROXY[] = "TransparentUpgradeableProxy";
    struct verifying *v = o->v;
    want(o, &v->is.timelock, "Timelock", "Timelock");
    want(o, &v->is.verifier_hub, "VerifierHub", "VerifierHub");
    want(o, &v->is.message_hub, "MessageHub", "MessageHub");
    want_either(o, &v->is.factory, "ChainFactory", "ChainFactory2");
    want(o, &v->is.previous_factory, "ChainFactory", "ChainFactory");
    if (!v->by_factory) {
        want(o, &v->is.chain, PROXY, PROXY);
        want_either(o, &v->first_registry, v->upgraded ? "Registry2" : "ValidatorRegistry",
                    "Registry3");
    }
    want(o, &v->is.previous_registry, "ValidatorRegistry", "ValidatorRegistry");
    want_either(o, &v->is.council, "Council", "Council2");
    want(o, &v->is.previous_council, "Council", "Council");
    if (!td_addr_is_zero(&v->is.scheduler)) /* the older council creates its own */
        want(o, &v->is.tee_factor, "TeeFactor2", "TeeFactor2");
    want(o, &v->is.bridge, PROXY, PROXY);
    want(o, &v->is.rewards, "Rewards", "Rewards");
    for (uint32_t i = 0; i < v->entry_count; i++)
        want(o, &v->hash_verifiers[i], "ProofVerifier", "FinalVerifier");
    /* From both ends, since an interrupted deployment has a gap between them. */
    const uint64_t blocks = v->verifier_block - v->first_block + 1u;
    for (uint64_t i = 0; i < blocks && o->open > 0; i++) {
        const uint64_t block = i % 2u == 0 ? v->first_block + i / 2u : v->verifier_block - i / 2u;
        if (!has_past(v, i == CREATION_BLOCKS_MAX
                             ? TD_E_NOSPACE
                             : l1_rpc_creations(v->at.rpc, block, see_creation, o)))
            return;
        /* Then the timelock's first event was imitated, to hide those before it. */
        if (!o->contracts[0].seen)
            break;
    }
    for (uint32_t i = 0; i < o->count; i++)
        if (!o->contracts[i].seen)
            verify_say(v, NODE_L1_FAILED,
                       "%s at %s was not created by `tandem l1 deploy` or `upgrade`, so its "
                       "constructor may have left anything in its storage",
                       o->contracts[i].name, verify_name(v, &o->contracts[i].address));
}

/* ---- what happened before the start */

/* Other code, however briefly, could write any storage; and so could a release's with other peers.
 */
static bool is_genuine(struct verifying *v, enum node_l1_proxied kind, const struct td_addr *code)
{
    const struct td_addr *present = kind == NODE_L1_CHAIN ? &v->is.chain_code : &v->is.bridge_code;
    bool same = false;
    if (td_addr_eq(code, present) || (kind == NODE_L1_CHAIN && verify_is_old_chain(v, code)))
        return true;
    const struct node_l1_code is = verify_release(v, kind, code);
    if (v->err == TD_OK && node_l1_is_released(&is))
        v->err = node_l1_same_constants(&v->at, kind, code, present, &same);
    return same;
}

struct implementations {
    struct history history;
    uint64_t first_block;
    struct td_addr first;
};

static enum td_error see_implementation(struct node_l1_search *s, const struct l1_log *log)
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
    const bool chain = !td_addr_eq(&log->contract, &v->is.bridge);
    const bool of_others = !v->by_factory && td_addr_eq(&log->contract, first_factory(v));
    if (!of_others && !is_genuine(v, chain ? NODE_L1_CHAIN : NODE_L1_BRIDGE, &e.implementation))
        verify_say(v, NODE_L1_FAILED,
                   "from block %" PRIu64 " on, the proxy of %s ran other code, at %s", log->block,
                   chain ? "Chain" : "Bridge", verify_name(v, &e.implementation));
    return TD_OK;
}

/* Returns the first one; zero if there is no such proxy. */
static struct td_addr check_implementations(struct verifying *v, const struct td_addr *proxy)
{
    struct implementations seen = {.history.v = v, .first_block = UINT64_MAX};
    if (!td_addr_is_zero(proxy))
        search(&seen.history, proxy, v->at.head.number, see_implementation,
               &ABI_PROXY_UPGRADED_EVENT, NULL);
    return seen.first;
}

/* An enrolled contract can report faults, which give the council power. */
static enum td_error see_enrolled(struct node_l1_search *s, const struct l1_log *log)
{
    static const char PROXY[] = "TransparentUpgradeableProxy";
    struct verifying *v = ((struct history *)s)->v;
    struct abi_message_hub_enrolled_event e;
    struct node_l1_filling filling;
    struct td_addr creator = {{0}}, admin;
    if (!abi_message_hub_enrolled_event(&e, log) || td_addr_eq(&e.chain, &v->is.chain))
        return TD_OK;
    const struct td_addr beacon = verify_proxy_slot(v, &e.chain, "beacon");
    const bool ours = td_addr_eq(&beacon, &v->is.factory) || td_addr_eq(&beacon, first_factory(v));
    if (ours)
        verify_view(v, &beacon, abi_factory_creator_of(e.chain_id, &creator));
    if (!td_addr_is_zero(&creator))
        return TD_OK;
    node_l1_created(&admin, &e.chain, NODE_L1_PROXY_ADMIN_NONCE);
    const struct td_hash admin_word = l1_abi_word_of_addr(&admin);
    const struct td_addr owner = verify_address(v, &admin, abi_proxy_admin_owner);
    const struct td_addr code = verify_proxy_slot(v, &e.chain, "implementation");
    if (!verify_is(v, &e.chain, PROXY, PROXY, &filling) ||
        !td_hash_eq(&filling.immutables[0], &admin_word) ||
        !verify_is(v, &admin, "ProxyAdmin", "ProxyAdmin", NULL) ||
        !td_addr_eq(&owner, &v->is.timelock) || !is_genuine(v, NODE_L1_CHAIN, &code))
        verify_say(v, NODE_L1_FAILED,
                   "%s is enrolled as chain %" PRIu64
                   " with other code or owners, and can report false faults",
                   verify_name(v, &e.chain), e.chain_id);
    return TD_OK;
}

struct start {
    struct history history;
    uint64_t block, index; /* of the event that opened epoch 0 */
};

static enum td_error see_start(struct node_l1_search *s, const struct l1_log *log)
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

static enum td_error see_stake(struct node_l1_search *s, const struct l1_log *log)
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
    search(&start.history, &v->is.chain, v->at.head.number, see_start,
           &ABI_CHAIN_EPOCH_OPENED_EVENT, NULL);
    search(&start.history, registry, start.block, see_stake, &ABI_REGISTRY_STAKED_EVENT, NULL);
    verify_view(v, registry, abi_registry_stake_unit(&unit));
    for (uint32_t i = 0; i < set->count; i++)
        weight += set->v[i].stake;
    if (v->has_history && (td_wei_mul_u64(&limit, &unit, weight + 1u, 0) != TD_OK ||
                           td_wei_cmp(&start.history.staked, &limit) >= 0))
        verify_say(v, NODE_L1_FAILED,
                   "before the start, more was staked than the genesis file's validators weigh");
}

void verify_check_history(struct verifying *v)
{
    if (!v->has_history || v->err != TD_OK)
        return;
    verify_begin(v, "history");
    struct origins *o = calloc(1, sizeof *o);
    if (o == NULL) {
        v->err = TD_E_NOMEM;
        return;
    }
    o->v = v;
    if (!v->by_factory)
        (void)check_implementations(v, &v->is.chain);
    o->first_chain_code = check_implementations(v, first_factory(v));
    o->first_bridge_code = check_implementations(v, &v->is.bridge);
    plan_upgrade(o);
    if (v->has_history)
        check_creations(o);
    node_l1_plan_free(&o->upgrades[0]);
    node_l1_plan_free(&o->upgrades[1]);
    free(o);
    check_founding_stake(v);
    if (!td_addr_is_zero(&v->is.scheduler))
        search(&(struct history){.v = v}, &v->is.message_hub, v->at.head.number, see_enrolled,
               &ABI_MESSAGE_HUB_ENROLLED_EVENT, NULL);
    verify_pass(v, "the release's constructors created the contracts, from block %" PRIu64 " on",
                v->first_block);
}
