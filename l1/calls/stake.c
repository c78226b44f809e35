#include "l1/calls/stake.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/core/keccak.h"
#include "common/config/typed.h"
#include "settlement/client/abi.h"

#define WORD L1_ABI_WORD
/* `active` asks the previous registry about each carried member, at 14,000 gas each. */
#define ASK_GAS 5000000u
/* Blocks of the first pass over events; each further one has PASS_FACTOR times as many. */
#define PASS_BLOCKS 256u
#define PASS_FACTOR 4u
/* A set as code [P-1.5]: a count, then address 20, key 33, weight 8 of each. */
#define COUNT_BYTES 2u
#define MEMBER_BYTES 61u
#define HOUR_S UINT64_C(3600)

/* Words of validatorOf's answer. */
enum { OWNER, WEIGHT, STATE, ODD, X, AMOUNT, LEFT_AT, LEFT_SET, WORDS_MAX };

/* Questions one after the other: the first error stays, and all answers from then on are zero. */
struct asking {
    const struct node_stakes *s;
    enum td_error err;
    uint8_t answer[WORDS_MAX * WORD];
    size_t len;
};

/* With one of the two arguments, or none. */
static void ask(struct asking *a, const struct td_addr *to, const char *function, const uint64_t *n,
                const struct td_addr *who)
{
    uint8_t data[4u + WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    l1_abi_function(&w, function);
    if (n != NULL)
        l1_abi_number(&w, *n);
    else if (who != NULL)
        l1_abi_address(&w, who);
    const struct l1_rpc_call call = {.to = *to, .gas = ASK_GAS, .data = td_bytes_of(data, w.len)};
    memset(a->answer, 0, sizeof a->answer);
    if (a->err == TD_OK)
        a->err = l1_rpc_read(a->s->rpc, &call, &a->s->at, a->answer, sizeof a->answer, &a->len);
    if (a->err == TD_OK && a->len == 0) /* an account without code */
        a->err = TD_E_NOTFOUND;
}

static uint64_t number(struct asking *a, size_t word)
{
    uint64_t v = 0;
    if (a->err == TD_OK && !l1_abi_read(&v, td_bytes_of(a->answer, a->len), word))
        a->err = TD_E_MALFORMED;
    return a->err == TD_OK ? v : 0;
}

static struct td_addr address(const uint8_t word[WORD])
{
    struct td_addr out;
    memcpy(out.b, word + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return out;
}

enum td_error node_stakes_read(struct node_stakes *out, struct l1_rpc *rpc,
                               const struct td_addr *chain)
{
    *out = (struct node_stakes){.rpc = rpc, .chain = *chain};
    struct asking a = {.s = out, .err = l1_rpc_head(rpc, L1_LATEST, &out->at)};
    ask(&a, chain, "epochs()", NULL, NULL);
    out->epochs = number(&a, 0);
    if (a.err == TD_OK && out->epochs == 0)
        return TD_E_NOTFOUND;
    ask(&a, chain, "registry()", NULL, NULL);
    out->registry = address(a.answer);
    ask(&a, &out->registry, "stakeUnit()", NULL, NULL);
    td_wei_decode(&out->unit, a.answer);
    ask(&a, &out->registry, "unbondDelay()", NULL, NULL);
    out->unbond_s = number(&a, 0);
    ask(&a, &out->registry, "active()", NULL, NULL);
    out->active_count = number(&a, 0);
    out->active_weight = number(&a, 1);
    ask(&a, &out->registry, "setCount()", NULL, NULL);
    out->sets = number(&a, 0);
    ask(&a, &out->registry, "sets(uint256)", &(uint64_t){out->sets - 1u}, NULL);
    out->sealed_weight = number(&a, 1);
    return a.err == TD_OK && out->active_count > BFT_SIGNERS_MAX ? TD_E_MALFORMED : a.err;
}

/* ---- sets */

static void members_of(struct asking *a, struct node_members *out, uint64_t set)
{
    uint8_t code[COUNT_BYTES + MEMBER_BYTES * BFT_SIGNERS_MAX];
    size_t len = 0;
    ask(a, &a->s->registry, "sets(uint256)", &set, NULL);
    const struct td_addr where = address(a->answer);
    if (a->err == TD_OK)
        a->err = l1_rpc_code(a->s->rpc, &where, &a->s->at, code, sizeof code, &len);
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
    ask(a, &a->s->chain, "setOf(uint64)", &epoch, NULL);
    return number(a, 0);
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
    ask(a, registry, "validatorOf(address)", NULL, validator);
    uint64_t state = number(a, STATE);
    if (state > NODE_STAKE_SLASHED) {
        a->err = TD_E_MALFORMED;
        state = NODE_STAKE_UNKNOWN;
    }
    struct node_stake v = {.state = (enum node_stake_state)state,
                           .owner = address(a->answer + OWNER * WORD),
                           .weight = number(a, WEIGHT),
                           .left_s = number(a, LEFT_AT),
                           .left_set = number(a, LEFT_SET),
                           .first_set = NODE_STAKE_NEVER,
                           .first_epoch = NODE_STAKE_NEVER};
    td_wei_decode(&v.amount, a->answer + AMOUNT * WORD);
    v.present = (struct node_stake_part){*registry, v.state, v.amount};
    return v;
}

static void add_previous(struct asking *a, struct node_stake *v, const struct td_addr *validator)
{
    const struct node_stake_part present = v->present;
    ask(a, &present.registry, "previous()", NULL, NULL);
    const struct td_addr previous = address(a->answer);
    if (a->err == TD_E_NOTFOUND) /* release 0.1 */
        a->err = TD_OK;
    if (a->err != TD_OK || td_addr_is_zero(&previous))
        return;
    const struct node_stake old = read_stake(a, &previous, validator);
    ask(a, &present.registry, "carried(address)", NULL, validator);
    if (v->state == NODE_STAKE_UNKNOWN && old.state > NODE_STAKE_ACTIVE) {
        *v = old;
        v->left_set = old.left_set < a->s->sets ? old.left_set : a->s->sets;
    }
    v->carried = number(a, 0) != 0;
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
    struct asking a = {.s = s};
    *out = read_stake(&a, &s->registry, validator);
    if (a.err == TD_OK)
        add_previous(&a, out, validator);
    if (out->state != NODE_STAKE_UNKNOWN) {
        out->signs = in_set(&a, set_of(&a, s->epochs - 1u), validator);
        find_beginning(&a, out, validator);
    }
    return a.err;
}

/* ---- the allowance */

enum td_error node_stakes_allowance(const struct node_stakes *s, struct node_allowance *out)
{
    struct asking a = {.s = s};
    ask(&a, &s->registry, "allowance()", NULL, NULL);
    out->available = number(&a, 0);
    out->capacity = number(&a, 1);
    ask(&a, &s->registry, "refillTime()", NULL, NULL);
    out->refill_s = number(&a, 0);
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
    ask(a, &a->s->registry, "validatorOf(address)", NULL, &who);
    if (number(a, STATE) != NODE_STAKE_ACTIVE)
        return;
    uint32_t i = m->count++;
    for (; i > 0 && memcmp(m->list[i - 1u].b, who.b, TD_ADDR_BYTES) > 0; i--)
        m->list[i] = m->list[i - 1u];
    m->list[i] = who;
}

/* Reads one range of the pass.  TD_E_MALFORMED: all of L1 was read, and the search begins anew. */
static void add_newcomers(struct asking *a, struct node_stakes_search *p, struct node_members *m)
{
    static const char EVENT[] = "Registered(address,address,bytes32,bytes32)";
    const struct node_stakes *s = a->s;
    struct td_hash topic;
    struct l1_logs events;
    struct l1_log log;
    if (p->range.blocks == 0)
        l1_range_init(&p->range);
    if (p->end == p->stop) {
        p->depth = p->depth == 0 ? PASS_BLOCKS : p->depth * PASS_FACTOR;
        p->end = s->at.number + 1u;
        p->stop = p->end > p->depth ? p->end - p->depth : 0;
    }
    td_keccak256(&topic, EVENT, sizeof EVENT - 1u);
    const uint32_t blocks = l1_range_next(&p->range, p->end - p->stop);
    const enum td_error err =
        l1_rpc_logs(s->rpc, &s->registry, p->end - blocks, p->end - 1u, &events);
    const bool pruned = err != TD_OK && l1_rpc_cause(s->rpc) == L1_CAUSE_PRUNED;
    while (err == TD_OK && l1_logs_next(&events, &log))
        if (log.topic_count == 3 && td_hash_eq(&log.topics[0], &topic))
            add_if_active(a, m, address(log.topics[1].b));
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

enum td_error node_stakes_search(const struct node_stakes *s, struct node_stakes_search *search,
                                 uint32_t requests, struct node_members *out, bool *changed)
{
    struct asking a = {.s = s};
    struct node_members sealed;
    members_of(&a, &sealed, s->sets - 1u);
    out->count = 0;
    for (uint32_t i = 0; i < sealed.count; i++)
        add_if_active(&a, out, sealed.list[i]);
    /* Where nobody left, weight can only have come. */
    *changed = out->count != sealed.count || s->active_weight != s->sealed_weight;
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
