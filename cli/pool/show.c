/* `tandem pool show`, and how the other commands report a position. */
#include <inttypes.h>

#include "cli/pool/pool_internal.h"
#include "l1/format/when.h"

/* A pool passes redemptions on once in this part of the unbonding delay. */
#define REDUCTIONS_IN_DELAY 21u
/* So many can unbond at a time, and less than a unit must leave the last places free (Pool.sol). */
#define REDUCTIONS_MAX 32u
#define SMALL_REDUCTIONS_MAX 24u

static const char *state_of(const struct node_pool *is)
{
    return is->is_shared_out ? "shared out" : is->has_ended ? "ended" : "open";
}

static json_t *describe_position(const struct abi_position *position)
{
    json_t *object = json_object();
    session_put_amount(object, "waiting", &position->waiting);
    session_put_amount(object, "staked", &position->staked);
    session_put_amount(object, "redeeming", &position->redeeming);
    session_put_amount(object, "claimable", &position->claimable);
    return object;
}

static void describe(json_t *object, const struct node_pool *is)
{
    session_put_address(object, "pool", &is->address);
    session_put_address(object, "validator", &is->validator);
    session_put_address(object, "operator", &is->operator);
    session_put_text(object, "state", state_of(is));
    session_put_number(object, "commission", is->commission);
    session_put_number(object, "nextCommission", is->next_commission);
    session_put_number(object, "nextCommissionAt", is->next_commission_s);
    session_put_amount(object, "room", &is->capacity.most);
    session_put_amount(object, "roomAtOnce", &is->capacity.at_once);
    (void)json_object_set_new(object, "totals", describe_position(&is->totals));
}

static void say_position(struct l1_session *s, const char *whose, const struct abi_position *is)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES], c[NODE_AMOUNT_TEXT_BYTES];
    char d[NODE_AMOUNT_TEXT_BYTES];
    session_say(s, "%-11s %s staked, %s waiting, %s redeeming, %s claimable", whose,
                node_amount_print(a, &is->staked), node_amount_print(b, &is->waiting),
                node_amount_print(c, &is->redeeming), node_amount_print(d, &is->claimable));
}

void pool_report_commission(const struct pool *p)
{
    char now[NODE_COMMISSION_TEXT_BYTES], next[NODE_COMMISSION_TEXT_BYTES];
    char when[NODE_ERA_WHEN_BYTES];
    session_put_number(p->s->result, "commission", p->is.commission);
    session_put_number(p->s->result, "nextCommission", p->is.next_commission);
    node_commission_print(now, p->is.commission);
    if (p->is.next_commission == p->is.commission)
        session_say(p->s, "commission  %s", now);
    else
        session_say(p->s, "commission  %s, and %s from %s", now,
                    node_commission_print(next, p->is.next_commission),
                    node_era_when(when, p->is.next_commission_s, p->stakes.at.time));
}

static void say_return(const struct pool *p, const char *what, uint64_t since_s)
{
    char when[NODE_ERA_WHEN_BYTES];
    const uint64_t free_s = since_s + p->unbond_s;
    if (json_object_get(p->s->result, "notBefore") == NULL)
        session_put_number(p->s->result, "notBefore", free_s);
    session_say(p->s, "%s once a later set has settled a batch, and not before %s", what,
                node_era_when(when, free_s, p->stakes.at.time));
}

static void say_gathered(const struct pool *p, const struct td_wei *gathered)
{
    char text[NODE_AMOUNT_TEXT_BYTES], when[NODE_ERA_WHEN_BYTES];
    const uint64_t now_s = p->stakes.at.time;
    const uint64_t next_s = p->is.reduced_s + p->unbond_s / REDUCTIONS_IN_DELAY;
    const bool is_small = td_wei_cmp(gathered, &p->stakes.unit) < 0;
    const uint32_t places = is_small ? SMALL_REDUCTIONS_MAX : REDUCTIONS_MAX;
    node_amount_print(text, gathered);
    if (p->unbonding.count >= places)
        session_say(p->s,
                    "%s of the pool's redemptions do not unbond until an earlier part is paid, "
                    "since %sall %" PRIu32 " places are taken",
                    text, is_small ? "for less than a stake unit " : "", places);
    else
        session_say(p->s,
                    "%s of the pool's redemptions do not unbond yet; `tandem pool claim` passes "
                    "them on from %s, as fast as the registry lets stake leave",
                    text, node_era_when(when, next_s > now_s ? next_s : now_s, now_s));
}

/* Redemptions are paid in order, and the pool does not tell where an account's stand. */
static void say_returns(const struct pool *p)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const uint64_t now_s = p->stakes.at.time;
    struct td_wei gathered;
    if (!td_wei_is_zero(&p->unbonding.penalty))
        session_say(p->s,
                    "the validator is slashed: the pool loses %s or more, out of the operator's "
                    "stake first",
                    node_amount_print(text, &p->unbonding.penalty));
    if (p->unbonding.count > 0)
        say_return(p, "the next redemptions are paid", p->unbonding.since_s);
    if (p->is.has_ended && !p->is.is_shared_out)
        say_return(p, "the pool has ended, and its stake is shared out",
                   p->stake.state == NODE_STAKE_ACTIVE ? now_s : p->stake.left_s);
    else if (td_wei_sub(&gathered, &p->is.totals.redeeming, &p->unbonding.waiting) == TD_OK &&
             !td_wei_is_zero(&gathered))
        say_gathered(p, &gathered);
}

static void report_position(const struct pool *p)
{
    (void)json_object_set_new(p->s->result, "position", describe_position(&p->own));
    say_position(p->s, "account", &p->own);
    if (!td_wei_is_zero(&p->own.waiting))
        session_say(p->s, p->is.has_ended
                              ? "what waits comes back with `tandem pool redeem`"
                              : "what waits earns nothing until the registry has room, and "
                                "`tandem pool claim` stakes it");
}

void pool_report_own(const struct pool *p)
{
    report_position(p);
    if (!td_wei_is_zero(&p->own.redeeming) || (p->is.has_ended && !td_wei_is_zero(&p->own.staked)))
        say_returns(p);
}

static bool show_one(struct l1_session *s)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES];
    const char *account = pool_options(s)->account;
    struct abi_position operator;
    struct pool p;
    if (!session_address_option(s, "--account", account, &s->account) || !pool_open(&p, s) ||
        !session_call(s, s->l1, &p.is.address, abi_pool_position_of(p.is.operator, & operator)))
        return false;
    describe(s->result, &p.is);
    session_put_amount(s->result, "operatorStake", &operator.staked);
    session_put_amount(s->result, "penalty", &p.unbonding.penalty);
    session_say(s, "pool        %s, %s", p.name, state_of(&p.is));
    td_addr_print(a, &p.is.validator);
    session_say(s, "validator   %s", a);
    td_addr_print(a, &p.is.operator);
    session_say(s, "operator    %s, with %s at stake", a, node_amount_print(b, &operator.staked));
    pool_report_commission(&p);
    if (!p.is.has_ended)
        session_say(s, "room        %s, of which %s would not wait",
                    node_amount_print(a, &p.is.capacity.most),
                    node_amount_print(b, &p.is.capacity.at_once));
    say_position(s, "all", &p.is.totals);
    if (account != NULL)
        report_position(&p);
    say_returns(&p);
    return true;
}

/* ---- the list */

static enum td_error read_one(struct pool *p, void *ctx)
{
    return node_pool_read(&p->is, &POOL_AT(p), &p->payers, p->s->chain_id, ctx);
}

struct listing {
    const struct td_addr *factory;
    struct abi_address_list pools;
    struct td_addr room[L1_VIEW_RESULT_BYTES_MAX / L1_ABI_WORD];
};

static enum td_error read_listing(struct pool *p, void *ctx)
{
    struct listing *l = ctx;
    const enum td_error err =
        node_l1_view(&POOL_AT(p), l->factory,
                     abi_pools_pools_of(p->s->chain_id, &l->pools, L1_ABI_ROOM(l->room)));
    return err == TD_E_NOSPACE ? TD_E_MALFORMED : err;
}

/* It names the higher commission while a rise is announced. */
static void add_row(struct l1_session *s, json_t *list, const struct node_pool *is)
{
    char pool[TD_ADDR_TEXT_BYTES], validator[TD_ADDR_TEXT_BYTES], rate[NODE_COMMISSION_TEXT_BYTES];
    char staked[NODE_AMOUNT_TEXT_BYTES], room[NODE_AMOUNT_TEXT_BYTES];
    json_t *row = json_object();
    if (json_array_size(list) == 0)
        session_say(s, "%-42s  %-42s  %10s  %12s  %12s", "pool", "validator", "commission",
                    "staked", "room");
    describe(row, is);
    (void)json_array_append_new(list, row);
    td_addr_print(pool, &is->address);
    td_addr_print(validator, &is->validator);
    session_say(s, "%s  %s  %10s  %12s  %12s", pool, validator,
                node_commission_print(rate, is->next_commission),
                node_amount_print(staked, &is->totals.staked),
                is->has_ended ? state_of(is) : node_amount_print(room, &is->capacity.most));
}

/* Ended pools too, since their delegators have to find them. */
static bool show_all(struct l1_session *s)
{
    struct listing l;
    struct pool p;
    if (pool_options(s)->account != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "--account goes with a pool's address");
    if (!pool_open_chain(&p, s))
        return false;
    json_t *list = json_array();
    (void)json_object_set_new(s->result, "pools", list);
    for (uint32_t payer = 0; payer < p.payers.count; payer++) {
        l = (struct listing){.factory = &p.payers.list[payer].pools};
        if (!td_addr_is_zero(l.factory) && !pool_ask(&p, read_listing, &l))
            return false;
        for (size_t i = 0; i < l.pools.count; i++) {
            if (!pool_ask(&p, read_one, &l.room[i]))
                return false;
            add_row(s, list, &p.is);
        }
    }
    if (json_array_size(list) == 0)
        session_say(s, "this chain has no pool");
    return true;
}

bool pool_show(struct l1_session *s)
{
    return s->cli->word_count > 0 ? show_one(s) : show_all(s);
}
