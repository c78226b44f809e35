/* Every wei of the stake is accounted for.  Three sums must agree, for the registry and for each
 * pool: what the events say has come and gone, what the views say each party has, and the balance.
 */
#include <inttypes.h>

#include "base/core/hex.h"
#include "l1/calls/events.h"
#include "l1/calls/payers.h"
#include "l1/calls/stake.h"
#include "testnet/l1/l1_profile.h"
#include "testnet/runner/scenario_run.h"

#define PARTIES_MAX 256u
#define REPORTER_PARTS 500u /* Registry.sol */

struct parties {
    uint32_t count;
    struct td_addr list[PARTIES_MAX];
};

/* Of one contract.  Sums are in wei. */
struct ledger {
    struct node_l1_search search; /* first, so that its callback finds the rest */
    const struct node_l1_at *at;
    struct td_addr contract;
    struct parties parties; /* keys, or accounts */
    struct td_wei in, out;
    struct td_wei pay; /* of a pool: what of `in` came from the rewards */
    struct td_wei
        first; /* of a pool: the earliest admission, which is the operator's and no deposit */
    uint64_t first_block;
    uint32_t reductions, culprits;
    bool is_unread; /* something is missing in the above */
};

static void add(struct ledger *l, struct td_wei *sum, struct td_wei amount)
{
    l->is_unread |= td_wei_add(sum, sum, &amount) != TD_OK;
}

static void view(struct ledger *l, const struct td_addr *contract, struct l1_view v)
{
    l->is_unread |= node_l1_view(l->at, contract, v) != TD_OK;
}

static void note_party(struct ledger *l, const struct td_addr *who)
{
    struct parties *p = &l->parties;
    for (uint32_t i = 0; i < p->count; i++)
        if (td_addr_eq(&p->list[i], who))
            return;
    l->is_unread |= p->count == PARTIES_MAX;
    if (p->count < PARTIES_MAX)
        p->list[p->count++] = *who;
}

static void read_events(struct ledger *l, uint64_t first_block,
                        enum td_error (*take)(struct node_l1_search *s, const struct l1_log *log))
{
    static const struct l1_abi_entry *const ALL[] = {NULL};
    l->search = (struct node_l1_search){.on_event = take, .events = ALL, .since = first_block};
    if (node_l1_search_back(l->at, &l->contract, &l->search) != TD_OK)
        l->is_unread = true;
}

static struct td_wei balance_of(struct ledger *l)
{
    struct td_wei balance = {};
    l->is_unread |= l1_rpc_balance(l->at->rpc, &l->contract, &l->at->head, &balance) != TD_OK;
    return balance;
}

static bool agree(struct scenario_check *c, const struct ledger *l, const char *what,
                  struct td_wei a, struct td_wei b)
{
    char first[TD_WEI_TEXT_BYTES], second[TD_WEI_TEXT_BYTES];
    td_wei_print(first, &a);
    td_wei_print(second, &b);
    return l->is_unread ? scenario_result(c, "stake", false, "L1 cannot be read for %s", what)
                        : td_wei_cmp(&a, &b) == 0 ||
                              scenario_result(c, "stake", false, "%s differ: %s and %s wei", what,
                                              first, second);
}

/* ---- the registry */

static enum td_error take_of_registry(struct node_l1_search *s, const struct l1_log *log)
{
    struct ledger *l = (struct ledger *)s;
    struct abi_registry_staked_event staked;
    struct abi_registry_withdrawn_event withdrawn;
    struct abi_registry_slashed_event slashed;
    struct abi_registry_penalized_event penalized;
    l->reductions += l1_abi_is_event(&ABI_REGISTRY_REDUCED_EVENT, log);
    if (abi_registry_staked_event(&staked, log)) {
        note_party(l, &staked.validator);
        add(l, &l->in, staked.amount);
    } else if (abi_registry_withdrawn_event(&withdrawn, log)) {
        add(l, &l->out, withdrawn.amount);
    } else if (abi_registry_penalized_event(&penalized, log)) {
        add(l, &l->out, penalized.amount);
    } else if (abi_registry_slashed_event(&slashed, log)) {
        /* The reporter's part has left.  Once the stake is withdrawn, Penalized includes it. */
        struct abi_validator v = {};
        l->culprits++;
        view(l, &l->contract, abi_registry_validator_of_v2(slashed.validator, &v));
        (void)td_wei_div_u32(&slashed.amount, REPORTER_PARTS);
        if (!td_wei_is_zero(&v.amount))
            add(l, &l->out, slashed.amount);
    }
    return TD_OK;
}

static struct td_wei stake_of(struct ledger *l, const struct td_addr *registry,
                              const struct td_addr *key)
{
    struct abi_registry_reductions_result reductions = {};
    struct abi_validator v = {};
    view(l, registry, abi_registry_validator_of_v2(*key, &v));
    view(l, registry, abi_registry_reductions(*key, &reductions));
    add(l, &v.amount, reductions.waiting);
    return v.amount;
}

static bool is_registry_right(struct scenario_check *c, struct ledger *l)
{
    struct td_wei stakes = {};
    for (uint32_t i = 0; i < l->parties.count; i++)
        add(l, &stakes, stake_of(l, &l->contract, &l->parties.list[i]));
    const struct td_wei balance = balance_of(l);
    add(l, &l->out, balance);
    return agree(c, l, "the registry's stakes and its balance", stakes, balance) &&
           agree(c, l, "what the registry has got, and what it has paid or holds", l->in, l->out);
}

/* ---- a pool */

static enum td_error take_of_pool(struct node_l1_search *s, const struct l1_log *log)
{
    struct ledger *l = (struct ledger *)s;
    struct abi_pool_deposited_event deposited;
    struct abi_pool_admitted_event admitted;
    struct abi_pool_taken_back_event taken;
    struct abi_pool_claimed_event claimed;
    struct abi_pool_paid_event paid;
    if (abi_pool_deposited_event(&deposited, log)) {
        note_party(l, &deposited.account);
        add(l, &l->in, deposited.amount);
    } else if (abi_pool_admitted_event(&admitted, log) &&
               (l->first_block == 0 || log->block < l->first_block)) {
        note_party(l, &admitted.account);
        l->first = admitted.amount;
        l->first_block = log->block;
    } else if (abi_pool_paid_event(&paid, log)) {
        add(l, &l->in, paid.amount);
        add(l, &l->pay, paid.amount);
    } else if (abi_pool_taken_back_event(&taken, log)) {
        add(l, &l->out, taken.amount);
    } else if (abi_pool_claimed_event(&claimed, log)) {
        add(l, &l->out, claimed.amount);
    }
    return TD_OK;
}

/* For a key that has not been slashed.  Pay is released over time, so the accounts may lack that.
 */
static bool is_pool_right(struct scenario_check *c, struct ledger *l,
                          const struct td_addr *registry, const struct td_addr *key)
{
    struct td_wei held = balance_of(l), owned = {}, most = l->pay;
    add(l, &held, stake_of(l, registry, key));
    add(l, &l->in, l->first);
    add(l, &l->out, held);
    for (uint32_t i = 0; i < l->parties.count; i++) {
        struct abi_position p = {};
        view(l, &l->contract, abi_pool_position_of(l->parties.list[i], &p));
        const struct td_wei parts[] = {p.waiting, p.staked, p.redeeming, p.claimable};
        for (size_t k = 0; k < sizeof parts / sizeof parts[0]; k++)
            add(l, &owned, parts[k]);
    }
    add(l, &most, owned);
    const bool is_within = td_wei_cmp(&owned, &held) <= 0 && td_wei_cmp(&held, &most) <= 0;
    return agree(c, l, "what a pool has got, and what it has paid or holds", l->in, l->out) &&
           (is_within || agree(c, l, "a pool's accounts and its holdings", owned, held));
}

void scenario_check_stake(struct scenario_run *r)
{
    const uint64_t first_block = testnet_profile(r->net.l1_profile)->first_block;
    struct node_l1_at at = {.rpc = r->l1.at.rpc};
    struct ledger l = {.at = &at};
    struct node_payers payers = {};
    struct scenario_check c = {.good = true};
    uint32_t pools = 0;
    l.is_unread = l1_rpc_head(at.rpc, L1_LATEST, &at.head) != TD_OK ||
                  node_payers_read(&payers, &at, &r->l1.contract, r->net.chain_id) != TD_OK;
    view(&l, &r->l1.contract, abi_chain_registry(&l.contract));
    read_events(&l, first_block, take_of_registry);
    bool good = is_registry_right(&c, &l);
    for (const struct td_addr *key = l.parties.list; good && key < l.parties.list + l.parties.count;
         key++) {
        struct abi_validator v = {};
        struct ledger pool = {.at = &at};
        uint32_t creator = 0;
        view(&pool, &l.contract, abi_registry_validator_of_v2(*key, &v));
        pool.contract = v.owner;
        pool.is_unread |=
            node_payers_find_pool(&payers, &creator, &at, r->net.chain_id, &v.owner) != TD_OK;
        if (!pool.is_unread && (creator == payers.count || v.state == NODE_STAKE_SLASHED))
            continue;
        pools++;
        read_events(&pool, first_block, take_of_pool);
        good = is_pool_right(&c, &pool, &l.contract, key);
    }
    if (good)
        scenario_result(&c, "stake", true,
                        "every wei is there: %" PRIu32 " keys, %" PRIu32 " pools, %" PRIu32
                        " reductions, %" PRIu32 " slashed",
                        l.parties.count, pools, l.reductions, l.culprits);
    *scenario_add_check(r) = c;
}
