/* The calls that move a pool on, and that anybody may make, so that nobody needs its operator. */
#include <inttypes.h>

#include "cli/pool/pool_internal.h"
#include "cli/session/due.h"
#include "executor/u256.h"
#include "l1/calls/eras.h"

/* Rounded up from what they take in a set of a few dozen. */
#define COLLECT_GAS 100000u
#define CLAIM_FOR_GAS 120000u

/* By payer, so that each step has a name of its own. */
static const char *const AGES[NODE_PAYERS_MAX] = {"",         " (old)",   " (old 2)", " (old 3)",
                                                  " (old 4)", " (old 5)", " (old 6)", " (old 7)"};

static bool has(const struct td_wei *amount)
{
    return !td_wei_is_zero(amount);
}

/* A refusal means that somebody else was quicker, or that the step is not due. */
static bool send(struct pool *p, const char *name, struct l1_call call)
{
    struct session_step step = {.name = name, .preparatory = true, .call = call};
    if (!session_try_due(p->s, &step))
        return false;
    p->s->cold.has_more |= !step.refused;
    return true;
}

struct trial {
    struct l1_rpc_call call;
    bool reverts;
};

static enum td_error try_call(struct pool *p, void *ctx)
{
    struct trial *t = ctx;
    uint8_t reason[L1_ABI_SELECTOR];
    return l1_rpc_try(p->s->l1, &t->call, &p->stakes.at, &t->reverts, reason);
}

/* The calls of a cold account are not tried when they are written. */
static bool send_if_due(struct pool *p, const char *name, void (*put)(struct td_writer *w))
{
    struct td_writer w = pool_calldata(p->s);
    put(&w);
    const struct l1_call call = pool_call(&p->is.address, &w);
    struct trial t = {.call = {.from = p->s->account, .to = call.to, .data = call.data}};
    return pool_ask(p, try_call, &t) && (t.reverts || (send(p, name, call) && pool_update(p)));
}

struct sealing {
    struct node_members members;
    bool is_due;
};

static enum td_error read_members(struct pool *p, void *ctx)
{
    struct sealing *sealing = ctx;
    return node_stakes_active(&p->stakes, &sealing->members, &sealing->is_due);
}

/* Any validator's daemon seals too, so that is not worth the signatures of a cold account. */
static bool seal(struct pool *p)
{
    struct sealing sealing = {.is_due = false};
    if (p->s->cold.file == NULL && !pool_ask(p, read_members, &sealing))
        return false;
    if (!sealing.is_due || sealing.members.count == 0)
        return true;
    struct td_writer w = pool_calldata(p->s);
    abi_registry_seal(&w, sealing.members.list, sealing.members.count);
    return send(p, "seal", pool_call(&p->stakes.registry, &w));
}

bool pool_advance(struct pool *p, bool all)
{
    const bool leaves = all || has(&p->own.redeeming) || (p->is.has_ended && has(&p->own.staked));
    const bool waits = all || has(&p->own.waiting);
    return (!leaves || send_if_due(p, "push", abi_pool_push)) &&
           (!waits || send_if_due(p, "admission", abi_pool_admit)) &&
           (!leaves || p->is.is_shared_out || seal(p));
}

bool pool_follow_up(struct pool *p)
{
    if (pool_update(p) && pool_advance(p, false))
        return true;
    p->s->ended = false; /* a step that fails for good ends the run, whose repeat would pay again */
    return false;
}

/* ---- pay */

static enum td_error read_prices(struct pool *p, void *ctx)
{
    return l1_rpc_prices(p->s->l1, &p->stakes.at, ctx);
}

bool pool_is_worth(struct pool *p, struct td_wei amount, uint64_t gas, bool *out)
{
    struct l1_prices prices;
    struct td_wei cost;
    if (!pool_ask(p, read_prices, &prices))
        return false;
    const struct td_wei price = td_wei_of_u64(prices.base_fee + prices.tip);
    *out = td_wei_mul_u64(&cost, &price, gas, 0) == TD_OK && td_wei_cmp(&amount, &cost) > 0;
    return true;
}

static struct exec_u256 wide(const struct td_wei *amount)
{
    uint8_t bytes[TD_WEI_BYTES];
    struct exec_u256 out;
    td_wei_encode(bytes, amount);
    exec_u256_from_be(&out, bytes, sizeof bytes);
    return out;
}

/* About what the account gets of the pool's pay.  The operator acts for all, and a pool that is
 * shared out does not tell the parts, so both count the whole. */
static struct td_wei own_part(const struct pool *p, struct td_wei pay)
{
    uint8_t bytes[TD_WEI_BYTES];
    if (td_addr_eq(&p->s->account, &p->is.operator) || !has(&p->is.totals.staked))
        return pay;
    struct exec_u256 part = wide(&pay);
    const struct exec_u256 own = wide(&p->own.staked), all = wide(&p->is.totals.staked);
    const struct exec_u256 kept = exec_u256_of(NODE_COMMISSION_WHOLE - p->is.commission);
    exec_u256_mul(&part, &part, &own);
    exec_u256_mul(&part, &part, &kept);
    exec_u256_div(&part, &part, &all);
    exec_u256_to_be(bytes, &part);
    td_wei_decode(&pay, bytes);
    (void)td_wei_div_u32(&pay, NODE_COMMISSION_WHOLE);
    return pay;
}

struct collection {
    const struct td_addr *rewards;
    bool all;
    uint64_t set;
    uint16_t member;
    struct td_wei share; /* of the key in that set */
    struct td_wei owed;  /* to the pool, with what has been collected */
    struct td_wei left;  /* in all contracts */
};

static enum td_error read_share(struct pool *p, void *ctx)
{
    struct collection *c = ctx;
    const struct td_wei number = td_wei_of_u64(c->set);
    struct td_wei earned;
    struct bft_set set;
    c->share = td_wei_of_u64(0);
    enum td_error err =
        node_l1_view(&POOL_AT(p), c->rewards, abi_rewards_earned(p->s->chain_id, number, &earned));
    if (err != TD_OK || !has(&earned))
        return err;
    err = node_l1_read_set(&POOL_AT(p), &p->stakes.registry, c->set, 0, &set);
    if (err != TD_OK || (c->member = bft_set_find(&set, &p->is.validator)) == BFT_NO_SIGNER)
        return err;
    return node_l1_view(
        &POOL_AT(p), c->rewards,
        abi_rewards_share(p->s->chain_id, number, td_wei_of_u64(c->member), &c->share));
}

static bool add(struct pool *p, struct td_wei *sum, const struct td_wei *amount)
{
    return td_wei_add(sum, sum, amount) == TD_OK ||
           session_fail(p->s, NODE_EXIT_CHECK_FAILED, "L1 reports impossible shares");
}

static bool collect_set(struct pool *p, struct collection *c, uint32_t payer)
{
    char name[40];
    bool is_worth = c->all;
    if (!pool_ask(p, read_share, c))
        return false;
    if (!has(&c->share))
        return true;
    if (!c->all && !pool_is_worth(p, own_part(p, c->share), COLLECT_GAS + CLAIM_FOR_GAS, &is_worth))
        return false;
    if (!is_worth)
        return add(p, &c->left, &c->share);
    struct td_writer w = pool_calldata(p->s);
    abi_rewards_collect(&w, p->s->chain_id, td_wei_of_u64(c->set), td_wei_of_u64(c->member));
    snprintf(name, sizeof name, "share of set %" PRIu64 "%s", c->set, AGES[payer]);
    return send(p, name, pool_call(c->rewards, &w)) && add(p, &c->owed, &c->share);
}

/* One request for each set that was ever sealed, and a few more for each that has earned. */
static bool collect_from(struct pool *p, struct collection *c, uint32_t payer)
{
    char name[40];
    bool is_worth = c->all;
    snprintf(name, sizeof name, "pay of the pool%s", AGES[payer]);
    c->rewards = &p->payers.list[payer].rewards;
    if (!session_call(p->s, p->s->l1, c->rewards, abi_rewards_owed(p->is.address, &c->owed)))
        return false;
    for (c->set = 0; c->set < p->stakes.sets; c->set++)
        if (!collect_set(p, c, payer))
            return false;
    if (!has(&c->owed))
        return true;
    if (!c->all && !pool_is_worth(p, own_part(p, c->owed), CLAIM_FOR_GAS, &is_worth))
        return false;
    struct td_writer w = pool_calldata(p->s);
    abi_rewards_claim_for(&w, p->is.address);
    return is_worth ? send(p, name, pool_call(c->rewards, &w)) : add(p, &c->left, &c->owed);
}

/* From each contract that has paid the chain since the pool was created. */
bool pool_collect(struct pool *p, bool all)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct collection c = {.all = all};
    for (uint32_t payer = 0; payer <= p->is.payer; payer++)
        if (!collect_from(p, &c, payer))
            return false;
    session_put_amount(p->s->result, "uncollected", &c.left);
    if (has(&c.left))
        session_say(p->s,
                    "%s of the pool's pay is left, since this account's part is not worth the "
                    "gas; --all collects it",
                    node_amount_print(text, &c.left));
    return pool_update(p);
}
