/* The routine calls of a pool that owns the stake (settlement/contracts/stake/Pool.sol).  Anybody
 * may make them, so none is urgent, and strangers' dust can cost this account only so much a day.
 */
#include "services/settle/settle_internal.h"

/* No call begins once a day's have taken so much gas.  `push` returns delegators' money, and has
 * room behind the largest `admit`. */
#define DAY_GAS UINT64_C(1000000)
#define PUSH_DAY_GAS UINT64_C(4000000)
/* Of `collect`, and of `claimFor` a pool. */
#define PAY_GAS UINT64_C(120000)

bool settle_pool_find(struct settle *s, const struct td_addr *owner)
{
    const struct node_payers *payers = &s->money.payers;
    struct settle_pool found = {.address = *owner};
    struct td_addr key = {};
    if (node_payers_find_pool(payers, &found.creator, &s->l1, s->config.genesis->chain_id, owner) !=
        TD_OK)
        return false;
    const bool is_pool = found.creator < payers->count;
    if (is_pool && (node_l1_view(&s->l1, owner, abi_pool_validator(&key)) != TD_OK ||
                    node_l1_view(&s->l1, owner, abi_pool_operator(&found.operator)) != TD_OK))
        return false;
    /* Any key can register with any owner. */
    s->pool = is_pool && td_addr_eq(&key, &s->config.validator) ? found : (struct settle_pool){};
    return true;
}

static void call(struct settle *s, const char *kind, const struct td_addr *to,
                 const struct td_writer *data, uint64_t day_gas)
{
    if (s->told.pool_gas.used < day_gas)
        s->told.pool_gas.used += settle_chore(s, kind, to, data);
}

/* True: the set has pay that is worth collecting, or may have. */
static bool collect(struct settle *s, const struct td_addr *rewards, uint64_t set)
{
    struct node_earnings_query query = s->money.query;
    struct td_wei amount;
    struct td_writer w;
    uint16_t member;
    query.at = s->l1;
    if (node_earnings_uncollected(&amount, &member, &query, rewards, set) != TD_OK)
        return true;
    if (!settle_pays_for(s, &amount, SETTLE_WORTH * PAY_GAS))
        return false;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_rewards_collect(&w, query.chain_id, td_wei_of_u64(set), td_wei_of_u64(member));
    call(s, "collect pool's pay", rewards, &w, DAY_GAS);
    return true;
}

static void claim(struct settle *s, const struct td_addr *rewards)
{
    struct td_wei owed;
    struct td_writer w;
    /* Half of what `collect` asks, so that a higher price does not leave that lying. */
    if (node_l1_view(&s->l1, rewards, abi_rewards_owed(s->pool.address, &owed)) != TD_OK ||
        !settle_pays_for(s, &owed, SETTLE_WORTH * PAY_GAS / 2u))
        return;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_rewards_claim_for(&w, s->pool.address);
    call(s, "claim pool's pay", rewards, &w, DAY_GAS);
}

/* The set that was paid last, if it has gained, and else one of all in turn.  A pool takes pay from
 * the present rewards contract, and from the one that it was created with. */
static void fetch_pay(struct settle *s)
{
    const struct settle_money *m = &s->money;
    struct settle_pool *p = &s->pool;
    const struct td_addr *present = &m->payers.list[0].rewards;
    const struct td_addr *first = &m->payers.list[p->creator].rewards;
    if (!m->tally.is_complete || s->told.pool_gas.used >= DAY_GAS)
        return;
    claim(s, present);
    if (p->creator != 0)
        claim(s, first);
    if (p->has_news) {
        p->has_news = collect(s, present, m->tally.paid_set);
        return;
    }
    if (collect(s, present, p->next_set) || (p->creator != 0 && collect(s, first, p->next_set)))
        return;
    p->next_set = p->next_set > 0 ? p->next_set - 1u : m->tally.paid_set;
}

void settle_pool_tend(struct settle *s)
{
    struct settle_pool *p = &s->pool;
    const uint64_t day = s->l1.head.time / DAY_S;
    struct td_writer w;
    if (td_addr_is_zero(&p->address) || (!s->hurry && !settle_is_stale(s, p->tended_block)))
        return;
    p->tended_block = s->l1.head.number;
    if (settle_claims(s, &s->signers).is_standby) /* both would pay for each call */
        return;
    if (day != s->told.pool_gas.day)
        s->told.pool_gas = (struct node_quota){.day = day};
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_pool_push(&w);
    call(s, "push pool", &p->address, &w, PUSH_DAY_GAS);
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_pool_admit(&w);
    call(s, "admit deposits", &p->address, &w, DAY_GAS);
    fetch_pay(s);
}
