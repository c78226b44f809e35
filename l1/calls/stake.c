#include "l1/calls/stake.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/config/typed.h"
#include "l1/calls/calls.h"

/* Blocks of the first pass over events; each further one has PASS_FACTOR times as many. */
#define PASS_BLOCKS 256u
#define PASS_FACTOR 4u
/* A set as code [P-1.5]: a count, then address 20, key 33, weight 8 of each. */
#define COUNT_BYTES 2u
#define MEMBER_BYTES 61u
#define HOUR_S UINT64_C(3600)

/* Questions one after the other: the first error stays, and all answers from then on are zero. */
struct asking {
    const struct node_stakes *s;
    enum td_error err;
};

static void ask(struct asking *a, const struct td_addr *to, struct l1_view view)
{
    if (a->err == TD_OK)
        a->err = l1_view_read(a->s->rpc, &a->s->at, to, view);
    if (a->err == TD_E_RANGE)
        a->err = TD_E_MALFORMED;
    if (a->err != TD_OK)
        memset(view.out, 0, view.result->size);
}

/* Returns false, without an error, if the contract of this release lacks the view. */
static bool ask_if_known(struct asking *a, const struct td_addr *to, struct l1_view view)
{
    const bool was_good = a->err == TD_OK;
    ask(a, to, view);
    if (!was_good || a->err != TD_E_NOTFOUND)
        return a->err == TD_OK;
    a->err = TD_OK;
    return false;
}

enum td_error node_stakes_read(struct node_stakes *out, struct l1_rpc *rpc,
                               const struct td_addr *chain)
{
    *out = (struct node_stakes){.rpc = rpc, .chain = *chain};
    struct asking a = {.s = out, .err = l1_rpc_head(rpc, L1_LATEST, &out->at)};
    struct abi_registry_active_result active;
    struct abi_registry_sets_result sealed;
    ask(&a, chain, abi_chain_epochs(&out->epochs));
    if (a.err == TD_OK && out->epochs == 0)
        return TD_E_NOTFOUND;
    ask(&a, chain, abi_chain_registry(&out->registry));
    ask(&a, &out->registry, abi_registry_stake_unit(&out->unit));
    ask(&a, &out->registry, abi_registry_unbond_delay(&out->unbond_s));
    ask(&a, &out->registry, abi_registry_active(&active));
    ask(&a, &out->registry, abi_registry_set_count_u64(&out->sets));
    ask(&a, &out->registry, abi_registry_sets(td_wei_of_u64(out->sets - 1u), &sealed));
    out->active_count = l1_abi_u64(active.count);
    out->active_weight = l1_abi_u64(active.weight);
    out->sealed_weight = sealed.weight;
    return a.err == TD_OK && out->active_count > BFT_SIGNERS_MAX ? TD_E_MALFORMED : a.err;
}

/* ---- sets */

static void members_of(struct asking *a, struct node_members *out, uint64_t set)
{
    uint8_t code[COUNT_BYTES + MEMBER_BYTES * BFT_SIGNERS_MAX];
    size_t len = 0;
    struct abi_registry_sets_result sealed;
    ask(a, &a->s->registry, abi_registry_sets(td_wei_of_u64(set), &sealed));
    if (a->err == TD_OK)
        a->err = l1_rpc_code(a->s->rpc, &sealed.code, &a->s->at, code, sizeof code, &len);
    out->count = 0;
    for (size_t at = COUNT_BYTES; a->err == TD_OK && at + MEMBER_BYTES <= len; at += MEMBER_BYTES)
        memcpy(out->list[out->count++].b, code + at, TD_ADDR_BYTES);
}

static bool has(const struct node_members *m, const struct td_addr *who)
{
    for (uint32_t i = 0; i < m->count; i++)
        if (td_addr_eq(&m->list[i], who))
            return true;
    return false;
}

static bool in_set(struct asking *a, uint64_t set, const struct td_addr *who)
{
    struct node_members m;
    members_of(a, &m, set);
    return has(&m, who);
}

static uint64_t set_of(struct asking *a, uint64_t epoch)
{
    uint64_t set;
    ask(a, &a->s->chain, abi_chain_set_of_u64(epoch, &set));
    return set;
}

/* A key is registered once, so its sets follow each other, and epochs never go back to an older
 * set: halving finds both. */
static void find_beginning(struct asking *a, struct node_stake *v, const struct td_addr *who)
{
    const uint64_t last_set = (v->left_set > 0 ? v->left_set : a->s->sets) - 1u;
    uint64_t least = 0, most = last_set;
    if (!in_set(a, last_set, who))
        return;
    while (least < most) {
        uint64_t middle = least + (most - least) / 2u;
        if (in_set(a, middle, who))
            most = middle;
        else
            least = middle + 1u;
    }
    v->first_set = least;
    for (least = 0, most = a->s->epochs; least < most;) {
        uint64_t middle = least + (most - least) / 2u;
        if (set_of(a, middle) >= v->first_set)
            most = middle;
        else
            least = middle + 1u;
    }
    if (least < a->s->epochs && set_of(a, least) <= last_set)
        v->first_epoch = least;
}

/* The key as one registry has it. */
static struct node_stake read_stake(struct asking *a, const struct td_addr *registry,
                                    const struct td_addr *validator)
{
    struct abi_validator is;
    ask(a, registry, abi_registry_validator_of_v2(*validator, &is));
    if (is.state > NODE_STAKE_SLASHED) {
        a->err = TD_E_MALFORMED;
        is.state = NODE_STAKE_UNKNOWN;
    }
    struct node_stake v = {.state = (enum node_stake_state)is.state,
                           .owner = is.owner,
                           .amount = is.amount,
                           .weight = is.weight,
                           .left_s = is.left_at,
                           .left_set = is.left_set,
                           .first_set = NODE_STAKE_NEVER,
                           .first_epoch = NODE_STAKE_NEVER};
    v.present = (struct node_stake_part){*registry, v.state, v.amount};
    return v;
}

static void add_previous(struct asking *a, struct node_stake *v, const struct td_addr *validator)
{
    const struct node_stake_part present = v->present;
    struct td_addr previous;
    a->err = node_l1_read_previous_registry(&(struct node_l1_at){a->s->rpc, a->s->at},
                                            &present.registry, &previous);
    if (a->err != TD_OK || td_addr_is_zero(&previous))
        return;
    const struct node_stake old = read_stake(a, &previous, validator);
    if (v->state == NODE_STAKE_UNKNOWN && old.state > NODE_STAKE_ACTIVE) {
        *v = old;
        v->left_set = old.left_set < a->s->sets ? old.left_set : a->s->sets;
    }
    (void)ask_if_known(a, &present.registry, abi_registry_carried(*validator, &v->carried));
    v->present = present;
    v->previous = old.present;
    if (!v->carried)
        return;
    if (td_wei_add(&v->amount, &present.amount, &old.amount) != TD_OK)
        a->err = TD_E_MALFORMED;
    if (v->state == NODE_STAKE_GONE && !td_wei_is_zero(&v->amount))
        v->state = NODE_STAKE_LEAVING;
    v->left_s = old.left_s > v->left_s ? old.left_s : v->left_s;
}

enum td_error node_stakes_get(const struct node_stakes *s, struct node_stake *out,
                              const struct td_addr *validator)
{
    struct asking a = {.s = s, .err = node_stakes_get_in(s, out, &s->registry, validator)};
    if (out->state != NODE_STAKE_UNKNOWN) {
        out->signs = in_set(&a, set_of(&a, s->epochs - 1u), validator);
        find_beginning(&a, out, validator);
    }
    return a.err;
}

enum td_error node_stakes_get_in(const struct node_stakes *s, struct node_stake *out,
                                 const struct td_addr *registry, const struct td_addr *validator)
{
    struct asking a = {.s = s};
    *out = read_stake(&a, registry, validator);
    if (a.err == TD_OK)
        add_previous(&a, out, validator);
    return a.err;
}

enum td_error node_stakes_unbonding(const struct node_stakes *s, struct node_unbonding *out,
                                    const struct td_addr *registry, const struct td_addr *validator)
{
    struct asking a = {.s = s};
    struct abi_registry_reductions_result is;
    *out = (struct node_unbonding){};
    if (!ask_if_known(&a, registry, abi_registry_reductions(*validator, &is)))
        return a.err;
    *out = (struct node_unbonding){.has_reductions = true,
                                   .waiting = is.waiting,
                                   .paid = is.paid,
                                   .count = l1_abi_u64(is.count),
                                   .since_s = l1_abi_u64(is.since)};
    ask(&a, registry, abi_registry_penalty(*validator, &out->penalty));
    return a.err;
}

/* ---- the allowance */

enum td_error node_stakes_allowance(const struct node_stakes *s, struct node_allowance *out)
{
    struct asking a = {.s = s};
    struct abi_registry_allowance_result is;
    ask(&a, &s->registry, abi_registry_allowance(&is));
    ask(&a, &s->registry, abi_registry_refill_time(&out->refill_s));
    out->available = l1_abi_u64(is.available);
    out->capacity = l1_abi_u64(is.capacity);
    return a.err;
}

static void print_weight(char out[NODE_AMOUNT_TEXT_BYTES], uint64_t weight,
                         const struct td_wei *unit)
{
    struct td_wei amount;
    if (td_wei_mul_u64(&amount, unit, weight, 0) == TD_OK)
        node_amount_print(out, &amount);
    else
        snprintf(out, NODE_AMOUNT_TEXT_BYTES, "%" PRIu64 " units", weight);
}

void node_allowance_print(char out[NODE_ALLOWANCE_TEXT_BYTES], const struct node_allowance *a,
                          const struct td_wei *unit)
{
    char available[NODE_AMOUNT_TEXT_BYTES], capacity[NODE_AMOUNT_TEXT_BYTES];
    const bool hours = a->refill_s >= 2u * HOUR_S;
    print_weight(available, a->available, unit);
    print_weight(capacity, a->capacity, unit);
    snprintf(out, NODE_ALLOWANCE_TEXT_BYTES,
             "new stake, and any it displaces, draws on an allowance that has %.40s now; it holds "
             "a third of the active stake, %.40s, and refills in %" PRIu64
             " %s\nJoin with less, and raise --stake in steps as it refills",
             available, capacity, hours ? a->refill_s / HOUR_S : a->refill_s,
             hours ? "hours" : "seconds");
}

/* ---- the set to come */

static void add_if_active(struct asking *a, struct node_members *m, struct td_addr who)
{
    if (m->count == a->s->active_count || has(m, &who))
        return;
    if (read_stake(a, &a->s->registry, &who).state != NODE_STAKE_ACTIVE)
        return;
    uint32_t i = m->count++;
    for (; i > 0 && memcmp(m->list[i - 1u].b, who.b, TD_ADDR_BYTES) > 0; i--)
        m->list[i] = m->list[i - 1u];
    m->list[i] = who;
}

/* Reads one range of the pass.  TD_E_MALFORMED: all of L1 was read, and the search begins anew. */
static void add_newcomers(struct asking *a, struct node_stakes_search *p, struct node_members *m)
{
    const struct node_stakes *s = a->s;
    struct abi_registry_registered_event registered;
    struct l1_logs events;
    struct l1_log log;
    if (p->range.blocks == 0)
        l1_range_init(&p->range);
    if (p->end == p->stop) {
        p->depth = p->depth == 0 ? PASS_BLOCKS : p->depth * PASS_FACTOR;
        p->end = s->at.number + 1u;
        p->stop = p->end > p->depth ? p->end - p->depth : 0;
    }
    const uint32_t blocks = l1_range_next(&p->range, p->end - p->stop);
    const enum td_error err =
        l1_rpc_logs(s->rpc, &s->registry, p->end - blocks, p->end - 1u, &events);
    const bool pruned = err != TD_OK && l1_rpc_cause(s->rpc) == L1_CAUSE_PRUNED;
    while (err == TD_OK && l1_logs_next(&events, &log))
        if (abi_registry_registered_event(&registered, &log))
            add_if_active(a, m, registered.validator);
    l1_logs_free(&events);
    if (err == TD_OK) {
        l1_range_served(&p->range, blocks);
        p->end -= a->err == TD_OK ? blocks : 0;
    } else if (blocks > 1 && (err == TD_E_LIMIT || pruned)) { /* its newer part may be there */
        l1_range_failed(&p->range, blocks, err == TD_E_LIMIT);
        return;
    } else {
        a->err = err;
    }
    if (p->end == 0 && m->count < s->active_count)
        a->err = TD_E_MALFORMED;
    if (p->end == 0 || pruned)
        *p = (struct node_stakes_search){.found = p->found};
}

/* A reduction is freed only by a later set, even one with the same weights, and no view says that
 * one is due.  Earlier registries have no reductions, and release 0.1's would seal anything. */
static bool takes_seal(struct asking *a, const struct node_members *m)
{
    uint8_t data[L1_ABI_SELECTOR + (2u + BFT_SIGNERS_MAX) * L1_ABI_WORD], reason[L1_ABI_SELECTOR];
    struct abi_registry_exit_allowance_result exits;
    struct td_writer w;
    bool reverted = true;
    if (!ask_if_known(a, &a->s->registry, abi_registry_exit_allowance(&exits)))
        return false;
    td_writer_init(&w, data, sizeof data);
    abi_registry_seal(&w, m->list, m->count);
    const struct l1_rpc_call call = {.to = a->s->registry, .data = td_bytes_of(data, w.len)};
    a->err = l1_rpc_try(a->s->rpc, &call, &a->s->at, &reverted, reason);
    return !reverted;
}

enum td_error node_stakes_search(const struct node_stakes *s, struct node_stakes_search *search,
                                 uint32_t requests, struct node_members *out, bool *changed)
{
    struct asking a = {.s = s};
    struct node_members sealed;
    members_of(&a, &sealed, s->sets - 1u);
    out->count = 0;
    for (uint32_t i = 0; i < sealed.count; i++)
        add_if_active(&a, out, sealed.list[i]);
    *changed = out->count != sealed.count || s->active_count != sealed.count ||
               s->active_weight != s->sealed_weight || takes_seal(&a, out);
    for (uint32_t i = 0; i < search->found.count; i++)
        if (!has(&sealed, &search->found.list[i]))
            add_if_active(&a, out, search->found.list[i]);
    if (a.err != TD_OK)
        return a.err;
    for (; a.err == TD_OK && out->count < s->active_count && requests > 0; requests--)
        add_newcomers(&a, search, out);
    search->found = *out;
    if (out->count == s->active_count) /* the next newcomer is at the head */
        search->depth = search->end = search->stop = 0;
    return a.err == TD_OK && out->count != s->active_count ? TD_E_NOSPACE : a.err;
}

enum td_error node_stakes_active(const struct node_stakes *s, struct node_members *out,
                                 bool *changed)
{
    struct node_stakes_search search = {.depth = 0};
    return node_stakes_search(s, &search, UINT32_MAX, out, changed);
}
