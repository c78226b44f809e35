#include "l1/deploy/pending.h"

#include <string.h>

#include "base/core/hex.h"
#include "l1/calls/events.h"
#include "l1/calls/wrap.h"
#include "l1/deploy/factory.h"
#include "l1/deploy/hub.h"
#include "l1/deploy/origin.h"

/* Whether an upgrade has created `next` to replace `present`, the council of `chain`'s bridge. */
static enum td_error is_next_council(const struct node_l1_at *at, const char *contracts,
                                     const struct td_addr *chain, const struct td_addr *present,
                                     const struct td_addr *next, bool *out)
{
    struct node_l1_origin origin = {.kind = NODE_L1_STATEFUL_COUNCIL, .address = *next};
    struct abi_council_config is, wanted;
    enum td_error err = node_l1_read_council_config(at, present, &wanted);
    wanted.previous = *present;
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_verifier_hub(&wanted.verifier_hub));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_message_hub(&wanted.message_hub));
    if (err == TD_OK)
        err = node_l1_read_council_config(at, next, &is);
    if (err == TD_OK)
        err = node_l1_read_proxy_slot(at, next, "implementation", &origin.first_code);
    *out = err == TD_OK && memcmp(&is, &wanted, sizeof is) == 0;
    return *out ? node_l1_is_from_upgrade(at, contracts, &origin, out) : err;
}

/* A release's code does whatever the contracts that it names say, so those must stay. */
static enum td_error read_successor(const struct node_l1_at *at, const char *contracts,
                                    const struct td_addr *chain, const struct td_addr *proxy,
                                    const struct td_addr *implementation, struct node_l1_code *out)
{
    struct td_addr bridge = {{0}}, council = {{0}}, named = {{0}};
    enum td_error err = node_l1_view(at, chain, abi_chain_bridge(&bridge));
    const bool has_bridge = err == TD_OK; /* without one, there is no council to compare */
    if (has_bridge)
        err = node_l1_view(at, &bridge, abi_bridge_council(&council));
    const enum node_l1_proxied kind = !has_bridge                   ? NODE_L1_CHAIN
                                      : td_addr_eq(proxy, &bridge)  ? NODE_L1_BRIDGE
                                      : td_addr_eq(proxy, &council) ? NODE_L1_COUNCIL
                                                                    : NODE_L1_CHAIN;
    if (err == TD_OK || err == TD_E_NOTFOUND)
        err = node_l1_read_release(at, contracts, kind, implementation, out);
    if (err != TD_OK || out->release == NODE_L1_NO_CODE)
        return err;
    bool same = kind == NODE_L1_COUNCIL ? node_l1_has_council_proxy(out->release)
                                        : node_l1_has_bridge(out->release);
    if (same && has_bridge)
        err = node_l1_same_constants(at, kind, kind == NODE_L1_CHAIN ? chain : proxy,
                                     implementation, &same);
    if (err == TD_OK && same && has_bridge && kind != NODE_L1_COUNCIL) {
        err = node_l1_view(at, implementation, abi_chain_council(&named)); /* Bridge has it too */
        if (err == TD_OK && !td_addr_eq(&named, &council))
            err = is_next_council(at, contracts, chain, &council, &named, &same);
    }
    if (!same) {
        out->release = NODE_L1_UNKNOWN_CODE;
        out->address = *implementation;
    }
    return err;
}

/* A scheduler or a TEE factor that an upgrade has created for this council. */
static enum td_error read_companion(const struct node_l1_at *at, const char *contracts,
                                    const struct td_addr *council,
                                    const struct node_l1_origin *origin, struct node_l1_code *out)
{
    struct td_addr timelock = {{0}}, governor, served;
    bool known;
    enum td_error err = node_l1_is_from_upgrade(at, contracts, origin, &known);
    if (err == TD_OK && known && origin->kind == NODE_L1_STATEFUL_SCHEDULER) {
        err = node_l1_scheduler_serves(at, &origin->address, council, &known);
    } else if (err == TD_OK && known) {
        err = node_l1_view(at, council, abi_council_governor(&timelock));
        if (err == TD_OK)
            err = node_l1_view(at, &origin->address, abi_tee_governor(&governor));
        if (err == TD_OK)
            err = node_l1_view(at, &origin->address, abi_tee_council(&served));
        known = err == TD_OK && td_addr_eq(&governor, &timelock) && td_addr_eq(&served, council);
    }
    out->address = origin->address;
    out->release = known ? NODE_L1_THIS_RELEASE : NODE_L1_UNKNOWN_CODE;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* The new owner of a proxy's admin, the beacon or the verifier hub installs code without a delay.
 */
static enum td_error read_new_owner(const struct node_l1_at *at, const struct td_addr *chain,
                                    const struct abi_timelock_call_scheduled_event *call,
                                    struct node_l1_code *out)
{
    struct abi_proxy_admin_transfer_ownership_args to;
    struct td_addr messages;
    const enum td_error err = node_l1_view(at, chain, abi_chain_message_hub(&messages));
    if (err != TD_OK || td_addr_eq(&call->target, &messages)) /* which goes to a factory */
        return err;
    out->release = NODE_L1_UNKNOWN_CODE;
    if (abi_proxy_admin_transfer_ownership_decode(&to, call->data))
        out->address = to.new_owner;
    return TD_OK;
}

static enum td_error read_registry(const struct node_l1_at *at, const struct td_addr *chain,
                                   const struct td_addr *registry, struct node_l1_code *out)
{
    bool known;
    const enum td_error err = node_l1_is_successor(at, chain, registry, &known);
    out->address = *registry;
    out->release = known ? NODE_L1_THIS_RELEASE : NODE_L1_UNKNOWN_CODE;
    return err;
}

/* A chain's rewards contract can take all of that chain's ether out of the bridge. */
static enum td_error read_rewards(const struct node_l1_at *at, const char *contracts,
                                  const struct td_addr *chain, const struct td_addr *bridge,
                                  const struct td_addr *rewards, struct node_l1_code *out)
{
    const struct node_l1_origin origin = {.kind = NODE_L1_STATEFUL_REWARDS, .address = *rewards};
    struct {
        struct td_addr hub, bridge, council;
    } is, wanted = {.bridge = *bridge};
    const struct {
        const struct td_addr *contract;
        struct l1_view view;
    } questions[] = {{rewards, abi_rewards_message_hub(&is.hub)},
                     {rewards, abi_rewards_bridge(&is.bridge)},
                     {rewards, abi_rewards_council(&is.council)},
                     {bridge, abi_bridge_message_hub(&wanted.hub)},
                     {bridge, abi_bridge_council(&wanted.council)}};
    bool known;
    enum td_error err = node_l1_is_from_upgrade(at, contracts, &origin, &known);
    for (size_t i = 0; i < sizeof questions / sizeof questions[0] && err == TD_OK && known; i++)
        err = node_l1_view(at, questions[i].contract, questions[i].view);
    known = known && err == TD_OK && td_addr_eq(&is.hub, &wanted.hub) &&
            td_addr_eq(&is.bridge, &wanted.bridge);
    if (known && !td_addr_eq(&is.council, &wanted.council))
        err = is_next_council(at, contracts, chain, &wanted.council, &is.council, &known);
    out->address = *rewards;
    out->release = known ? NODE_L1_THIS_RELEASE : NODE_L1_UNKNOWN_CODE;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* The owner of the message hub can enroll any contract as a chain, which can then report faults. */
static enum td_error read_hub_owner(const struct node_l1_at *at, const char *contracts,
                                    const struct td_addr *chain, const struct td_addr *next,
                                    struct node_l1_code *out)
{
    struct td_addr timelock, owner;
    enum td_error err = node_l1_view(at, chain, abi_chain_governor(&timelock));
    if (err != TD_OK || td_addr_eq(next, &timelock))
        return err;
    err = node_l1_read_named_release(at, contracts, "ChainFactory", next, out);
    if (err != TD_OK || !node_l1_is_released(out))
        return err;
    err = node_l1_view(at, next, abi_factory_owner(&owner));
    if (err == TD_OK && !td_addr_eq(&owner, &timelock))
        out->release = NODE_L1_UNKNOWN_CODE;
    return err;
}

/* The wrap's key needs the set-up, and is left to `tandem l1 verify`. */
static enum td_error read_wrap_hub(const struct node_l1_at *at, const struct td_addr *chain,
                                   struct node_l1_code *out)
{
    struct td_addr hub;
    const enum td_error err = node_l1_view(at, chain, abi_chain_message_hub(&hub));
    if (err == TD_OK && !td_addr_eq(&hub, &out->wrap.message_hub))
        out->release = NODE_L1_UNKNOWN_CODE;
    return err;
}

/* Another constructor could have marked any statement as proven.  The verifier that is in use has
 * been checked with the deployment's history. */
static enum td_error read_verifier(const struct node_l1_at *at, const char *contracts,
                                   const struct td_addr *chain, const struct td_addr *verifier,
                                   struct node_l1_code *out)
{
    struct node_l1_program present;
    struct node_l1_wrap used;
    struct td_hash key_hash;
    enum td_error err = node_l1_read_verifier_release(at, contracts, verifier, out, &key_hash);
    if (err == TD_OK && node_l1_is_released(out) && out->wrap.present) {
        out->address = *verifier;
        err = read_wrap_hub(at, chain, out);
    }
    if (err != TD_OK || !node_l1_is_released(out) || out->by_deployer)
        return err;
    err = node_l1_read_entry(at, chain, NODE_L1_PROVEN_VERSION, &present);
    out->address = *verifier;
    if (err == TD_OK)
        err = node_l1_read_wrap(at, &present.verifier, &used);
    if (err == TD_OK && !td_addr_eq(&used.hash_verifier, &out->hash_verifier))
        out->release = NODE_L1_UNKNOWN_CODE;
    return err;
}

/* *out stays if the call installs no code. */
static enum td_error read_installed(const struct node_l1_at *at, const char *contracts,
                                    const struct td_addr *chain,
                                    const struct abi_timelock_call_scheduled_event *call,
                                    struct node_l1_code *out)
{
    struct abi_proxy_admin_upgrade_and_call_args proxy;
    struct abi_factory_upgrade_to_args beacon;
    struct abi_verifier_hub_add_args entry;
    struct abi_council_set_tee_factor_args tee;
    struct abi_council_set_scheduler_args next;
    struct abi_chain_replace_registry_args registry;
    struct abi_bridge_switch_rewards_args rewards;
    struct abi_factory_release_hub_args hub;
    struct abi_message_hub_enroll_args enrolled;
    struct abi_timelock_grant_role_args grant;
    if (abi_proxy_admin_upgrade_and_call_decode(&proxy, call->data))
        return read_successor(at, contracts, chain, &proxy.proxy, &proxy.implementation, out);
    if (abi_factory_upgrade_to_decode(&beacon, call->data))
        return read_successor(at, contracts, chain, &call->target, &beacon.new_implementation, out);
    if (abi_verifier_hub_add_decode(&entry, call->data))
        return read_verifier(at, contracts, chain, &entry.verifier, out);
    if (abi_council_set_tee_factor_decode(&tee, call->data))
        return read_companion(
            at, contracts, &call->target,
            &(struct node_l1_origin){.kind = NODE_L1_STATEFUL_TEE_FACTOR, .address = tee.factor},
            out);
    if (abi_council_set_scheduler_decode(&next, call->data))
        return read_companion(
            at, contracts, &call->target,
            &(struct node_l1_origin){.kind = NODE_L1_STATEFUL_SCHEDULER, .address = next.scheduler},
            out);
    if (abi_chain_replace_registry_decode(&registry, call->data))
        return read_registry(at, chain, &registry.successor, out);
    if (abi_bridge_switch_rewards_decode(&rewards, call->data))
        return read_rewards(at, contracts, chain, &call->target, &rewards.successor, out);
    if (abi_factory_release_hub_decode(&hub, call->data))
        return read_hub_owner(at, contracts, chain, &hub.to, out);
    if (l1_abi_is_call(&ABI_PROXY_ADMIN_TRANSFER_OWNERSHIP, call->data))
        return read_new_owner(at, chain, call, out);
    if (abi_timelock_grant_role_decode(&grant, call->data) && td_hash_is_zero(&grant.role))
        *out = (struct node_l1_code){.release = NODE_L1_UNKNOWN_CODE, .address = grant.account};
    if (abi_message_hub_enroll_decode(&enrolled, call->data))
        *out = (struct node_l1_code){.release = NODE_L1_UNKNOWN_CODE, .address = enrolled.chain};
    /* Solidity may take an encoding that is refused here. */
    if (l1_abi_is_call(&ABI_PROXY_ADMIN_UPGRADE_AND_CALL, call->data) ||
        l1_abi_is_call(&ABI_FACTORY_UPGRADE_TO, call->data) ||
        l1_abi_is_call(&ABI_COUNCIL_SET_SCHEDULER, call->data) ||
        l1_abi_is_call(&ABI_BRIDGE_SWITCH_REWARDS, call->data) ||
        l1_abi_is_call(&ABI_VERIFIER_HUB_ADD, call->data))
        out->release = NODE_L1_UNKNOWN_CODE;
    return TD_OK;
}

/* The scheduler's operations are not pending by then. */
static enum td_error review_age(const struct node_l1_at *at, const struct td_addr *chain,
                                const struct td_hash *id, char out[NODE_L1_SUSPECT_BYTES])
{
    char text[TD_HASH_TEXT_BYTES];
    struct td_addr timelock;
    uint64_t due_s = 0;
    enum td_error err = node_l1_view(at, chain, abi_chain_governor(&timelock));
    if (err == TD_OK)
        err = node_l1_read_timestamp(at, &timelock, id, &due_s);
    td_hash_print(text, id);
    if (due_s > NODE_L1_EXECUTED && due_s < at->head.time &&
        at->head.time - due_s >= NODE_L1_GRACE_S)
        snprintf(out, NODE_L1_SUSPECT_BYTES,
                 "the timelock's operation %s has been ready for seven days, and never expires",
                 text);
    return err;
}

enum td_error node_l1_read_stale_grant(const struct node_l1_at *at, const struct td_addr *chain,
                                       const struct td_addr *target, struct td_bytes data,
                                       struct td_addr *account)
{
    struct abi_timelock_grant_role_args grant;
    struct node_l1_timelock present;
    struct td_addr served;
    bool holds = true;
    *account = (struct td_addr){{0}};
    if (!abi_timelock_grant_role_decode(&grant, data))
        return TD_OK;
    enum td_error err = node_l1_timelock_read(at, chain, &present);
    if (err != TD_OK || td_addr_eq(target, &present.scheduler))
        return err;
    err = node_l1_view(at, target, abi_scheduler_timelock(&served));
    if (err == TD_OK && td_addr_eq(&served, &present.address))
        err = node_l1_view(at, &present.scheduler,
                           abi_timelock_has_role(grant.role, grant.account, &holds));
    if (err == TD_OK && !holds)
        *account = grant.account;
    return err == TD_E_NOTFOUND ? TD_OK : err; /* it is no scheduler */
}

enum td_error node_l1_review_call(const struct node_l1_at *at, const char *contracts,
                                  const struct td_addr *chain,
                                  const struct abi_timelock_call_scheduled_event *call,
                                  char out[NODE_L1_SUSPECT_BYTES])
{
    char id[TD_HASH_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES];
    struct node_l1_code code = {.release = NODE_L1_THIS_RELEASE, .address = call->target};
    uint8_t target[NODE_L1_CODE_BYTES_MAX];
    struct td_addr stale = {{0}};
    size_t len = 0;
    out[0] = '\0';
    if (call->data.len == 0) /* a payment */
        return review_age(at, chain, &call->id, out);
    enum td_error err = l1_rpc_code(at->rpc, &call->target, &at->head, target, sizeof target, &len);
    if (err == TD_OK && len == 0)
        code.release = NODE_L1_NO_CODE;
    else if (err == TD_OK || err == TD_E_NOSPACE)
        err = read_installed(at, contracts, chain, call, &code);
    if (err == TD_OK && node_l1_is_released(&code))
        err = node_l1_read_stale_grant(at, chain, &call->target, call->data, &stale);
    if (err != TD_OK || (node_l1_is_released(&code) && td_addr_is_zero(&stale)))
        return err == TD_OK && td_wei_is_zero(&call->index) ? review_age(at, chain, &call->id, out)
                                                            : err;
    td_hash_print(id, &call->id);
    td_addr_print(address, td_addr_is_zero(&stale) ? &code.address : &stale);
    snprintf(out, NODE_L1_SUSPECT_BYTES, "the timelock's operation %s names %s, %s", id, address,
             !td_addr_is_zero(&stale) ? "which gets a role in the next scheduler that it lacks now"
             : code.release == NODE_L1_NO_CODE
                 ? "which has no code yet and may get any"
                 : "whose code is no known release's for this deployment");
    return TD_OK;
}

struct pending {
    struct node_l1_search search;
    const struct node_l1_at *at;
    node_l1_call_visitor visit;
    void *ctx;
    struct node_l1_timelock timelock;
};

static enum td_error on_event(struct node_l1_search *s, const struct l1_log *log)
{
    struct pending *p = (struct pending *)s;
    struct abi_timelock_call_scheduled_event call;
    struct node_l1_scheduled is;
    s->done = s->done || node_l1_is_first_grant(log);
    if (!abi_timelock_call_scheduled_event(&call, log))
        return TD_OK;
    const enum td_error err = node_l1_unwrap_call(p->at, &p->timelock, &call, &is);
    return err == TD_OK && is.due_s != 0 ? p->visit(p->ctx, &call) : err;
}

enum td_error node_l1_each_pending(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint32_t pages, node_l1_call_visitor visit, void *ctx)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_CALL_SCHEDULED_EVENT,
                                                        &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL};
    struct pending p = {.search = {.on_event = on_event, .events = EVENTS, .pages = pages},
                        .at = at,
                        .visit = visit,
                        .ctx = ctx};
    const enum td_error err = node_l1_timelock_read(at, chain, &p.timelock);
    return err == TD_OK ? node_l1_search_back(at, &p.timelock.address, &p.search) : err;
}

struct review {
    const struct node_l1_at *at;
    const char *contracts;
    const struct td_addr *chain;
    char *out;
};

static enum td_error review(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    const struct review *r = ctx;
    const enum td_error err = node_l1_review_call(r->at, r->contracts, r->chain, call, r->out);
    return r->out[0] != '\0' ? TD_E_EXISTS : err;
}

enum td_error node_l1_review_pending(const struct node_l1_at *at, const char *contracts,
                                     const struct td_addr *chain, uint32_t pages,
                                     char out[NODE_L1_SUSPECT_BYTES])
{
    out[0] = '\0';
    const enum td_error err =
        node_l1_each_pending(at, chain, pages, review, &(struct review){at, contracts, chain, out});
    return out[0] != '\0' ? TD_OK : err;
}

/* ---- an upgrade, and other operations */

struct replacement {
    const struct node_l1_at *at;
    struct td_addr council; /* zero in release 0.1 */
    struct node_l1_timelock timelock;
    bool at_stake;
    enum node_l1_conflict conflict;
    struct td_hash upgrade;
    struct node_l1_excluded other;
};

static enum td_error read_replacement(struct replacement *r, const struct td_addr *chain)
{
    const enum td_error err = node_l1_read_council(r->at, chain, &r->council);
    return err == TD_OK ? node_l1_timelock_read(r->at, chain, &r->timelock) : err;
}

/* Whether it is the call by which an upgrade's council takes office. */
static enum td_error is_upgrade(const struct replacement *r,
                                const struct abi_timelock_call_scheduled_event *call, bool *out)
{
    struct td_addr previous;
    *out = td_addr_is_zero(&r->council) && l1_abi_is_call(&ABI_COUNCIL_SET_SCHEDULER, call->data);
    if (!l1_abi_is_call(&ABI_COUNCIL_TAKE_OVER, call->data))
        return TD_OK;
    const enum td_error err = node_l1_view(r->at, &call->target, abi_council_previous(&previous));
    *out = err == TD_OK && td_addr_eq(&previous, &r->council);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* Whether an upgrade would replace `target`, move its roles, or let anybody cancel what ends its
 * freeze. */
static enum td_error is_at_stake(const struct replacement *r, const struct td_addr *target,
                                 bool *out)
{
    struct abi_status status = {.frozen = false};
    struct td_addr factor = r->council;
    *out = td_addr_eq(target, &r->timelock.scheduler);
    if (*out || td_addr_is_zero(&r->council))
        return TD_OK;
    enum td_error err = node_l1_view(r->at, &r->council, abi_council_tee_factor(&factor));
    if (err == TD_OK && node_l1_has_scheduler(&r->timelock))
        err = node_l1_read_status(r->at, target, &status);
    *out = td_addr_eq(target, &r->council) || td_addr_eq(target, &factor) || status.frozen;
    return err == TD_E_NOTFOUND ? TD_OK : err; /* it is no chain */
}

/* One that is held back must not hide another that is not. */
static enum td_error on_conflict(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct replacement *r = ctx;
    bool found, held = false;
    enum td_error err = is_upgrade(r, call, &found);
    if (err == TD_OK && found)
        err = node_l1_is_held_back(r->at, &r->timelock, &call->id, &held);
    if (err != TD_OK || !found)
        return err;
    r->upgrade = call->id;
    r->conflict = !r->at_stake ? NODE_L1_CANCELLABLE : held ? NODE_L1_HELD_BACK : NODE_L1_EXCLUDED;
    return r->conflict == NODE_L1_HELD_BACK ? TD_OK : TD_E_EXISTS;
}

enum td_error node_l1_review_against_upgrade(const struct node_l1_at *at,
                                             const struct td_addr *chain,
                                             const struct td_addr *targets, size_t count,
                                             enum node_l1_conflict *out, struct td_hash *upgrade)
{
    struct replacement r = {.at = at};
    struct td_addr code;
    enum td_error err = read_replacement(&r, chain);
    for (size_t i = 0; i < count && err == TD_OK && !r.at_stake; i++)
        err = is_at_stake(&r, &targets[i], &r.at_stake);
    bool possible = r.at_stake;
    /* A council without a proxy is replaced together with its scheduler. */
    if (err == TD_OK && !possible && node_l1_has_scheduler(&r.timelock) &&
        !td_addr_is_zero(&r.council)) {
        err = node_l1_read_proxy_slot(at, &r.council, "implementation", &code);
        possible = td_addr_is_zero(&code);
    }
    if (err == TD_OK && possible)
        err = node_l1_each_pending(at, chain, 0, on_conflict, &r);
    *out = r.conflict;
    *upgrade = r.upgrade;
    return err == TD_E_EXISTS ? TD_OK : err;
}

/* Here too, one that is held back must not hide another. */
static enum td_error on_excluded(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct replacement *r = ctx;
    const bool own = td_hash_eq(&call->id, &r->upgrade);
    bool found;
    const enum td_error err =
        own ? is_upgrade(r, call, &found) : is_at_stake(r, &call->target, &found);
    if (err != TD_OK || !found)
        return err;
    if (own)
        r->conflict = NODE_L1_EXCLUDED;
    if (own || (!td_hash_is_zero(&r->other.id) && !r->other.held_back))
        return TD_OK;
    r->other.id = call->id;
    return node_l1_is_held_back(r->at, &r->timelock, &call->id, &r->other.held_back);
}

enum td_error node_l1_find_excluded(const struct node_l1_at *at, const struct td_addr *chain,
                                    const struct td_hash *id, struct node_l1_excluded *out)
{
    struct replacement r = {.at = at, .upgrade = *id};
    enum td_error err = read_replacement(&r, chain);
    if (err == TD_OK)
        err = node_l1_each_pending(at, chain, 0, on_excluded, &r);
    *out = r.conflict == NODE_L1_EXCLUDED ? r.other : (struct node_l1_excluded){.held_back = false};
    return err;
}
