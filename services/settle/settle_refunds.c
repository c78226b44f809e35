/* Commits through the forwarder, and their refunds (settlement/contracts/stake/Refunds.sol).
 *
 * A commit is built and tried as the chain's own call.  Only when it is ready to go is it wrapped,
 * and as a rule only for its first try.  So whatever ails the forwarder costs a refund, and no
 * commit. */
#include <string.h>

#include "services/settle/settle_internal.h"

#define CLAIM_GAS UINT64_C(60000)
/* An account is low if it could not pay for two hash proofs. */
#define LOW_GAS (2u * NODE_HASH_PROOF_GAS)
/* Several times what forwarding adds, apart from copying the calldata. */
#define FORWARD_GAS_MAX 60000u

static bool read_account(struct settle *s, struct abi_refunds_account_of_result *out,
                         const struct td_addr *refunds)
{
    *out = (struct abi_refunds_account_of_result){};
    return td_addr_is_zero(refunds) ||
           node_l1_view(&s->l1, refunds,
                        abi_refunds_account_of(s->config.genesis->chain_id,
                                               *l1_sender_account(s->txmgr.sender), out)) == TD_OK;
}

static void say_not_refunded(struct settle *s, const char *why)
{
    char *said = s->told.money.not_refunded;
    if (why[0] != '\0' && strcmp(why, said) != 0)
        settle_warn(s, NODE_T_NOT_REFUNDED, "commits are not refunded", why);
    snprintf(said, sizeof s->told.money.not_refunded, "%s", why);
}

/* Refunds ignores an account with code, as after EIP-7702.  False: L1 does not answer. */
static bool use_forwarder(struct settle *s, const struct td_addr *refunds)
{
    uint8_t code[1];
    size_t len;
    if (td_addr_eq(&s->refunds.forwarder, refunds))
        return true;
    const enum td_error err = l1_rpc_code(s->l1.rpc, l1_sender_account(s->txmgr.sender),
                                          &s->l1.head, code, sizeof code, &len);
    if (err != TD_OK && err != TD_E_NOSPACE)
        return false;
    if (err == TD_OK && len == 0)
        s->refunds.forwarder = *refunds;
    say_not_refunded(s, td_addr_is_zero(&s->refunds.forwarder)
                            ? "the account of l1.keystore has code; use a plain one"
                            : "");
    return true;
}

/* Updates s->refunds.forwarder.  False: L1 does not answer, and it is as it was. */
static bool find_forwarder(struct settle *s, struct abi_refunds_account_of_result *account)
{
    const struct td_addr *refunds = &s->money.payers.list[0].refunds;
    if (!read_account(s, account, refunds))
        return false;
    if (!account->named)
        s->refunds.forwarder = (struct td_addr){};
    return !account->named || use_forwarder(s, refunds);
}

/* A batch that L1 has dropped begins anew.  A try that lacked gas is repeated once as it was, since
 * the sender gives more only to the same function of the same contract. */
static bool may_forward(struct settle *s, const struct settle_offer *o)
{
    struct l1_progress last;
    const bool has_tried = l1_sender_last_try(s->txmgr.sender, o->name, &last) == TD_OK;
    const struct l1_failure *failure = l1_sender_failure(s->txmgr.sender, o->name);
    if (!td_hash_eq(&s->refunds.batch, &o->batch.hash))
        return !has_tried || last.outcome == L1_DONE;
    return has_tried && last.reverts == 1 && !last.cancelled && failure != NULL &&
           failure->out_of_gas;
}

void settle_put_commit(struct settle *s, const struct settle_offer *o)
{
    struct abi_refunds_account_of_result account;
    struct settle_refunds *r = &s->refunds;
    if (!may_forward(s, o) || !settle_read_payers(s) || !find_forwarder(s, &account) ||
        td_addr_is_zero(&r->forwarder)) {
        settle_put(s, o);
        return;
    }
    const struct l1_estimate *direct = &settle_try(s, o->name, &o->call)->estimate;
    struct settle_offer wrapped = *o;
    td_put_addr(&wrapped.data, &o->call.to);
    wrapped.call.to = r->forwarder;
    wrapped.call.data = td_bytes_of(wrapped.data.ptr, wrapped.data.len);
    const uint64_t gas = wrapped.data.err == TD_OK ? settle_gas_of(s, &wrapped.call) : 0;
    /* With much less gas than the commit needs, it would succeed without making it. */
    const bool works = gas > direct->gas - direct->gas / 16u &&
                       gas <= direct->gas + direct->gas / 8u + FORWARD_GAS_MAX;
    if (!works && direct->result == L1_ESTIMATE_OK)
        settle_warn(s, NODE_T_FORWARDER_FAILS, "a commit goes directly, without a refund", o->name);
    if (works)
        r->batch = o->batch.hash;
    settle_put(s, works ? &wrapped : o);
    settle_money_look_soon(s);
}

/* True: that is under way.  An account that the owner has chosen is not displaced. */
static bool name_account(struct settle *s, const struct td_addr *refunds)
{
    const struct td_addr *account = l1_sender_account(s->txmgr.sender);
    const uint64_t chain_id = s->config.genesis->chain_id;
    const bool owns = td_addr_eq(account, &s->money.owner);
    struct td_addr named;
    struct td_writer w;
    if (!owns && !td_addr_eq(account, &s->pool.operator))
        return false;
    if (node_l1_view(&s->l1, refunds,
                     abi_refunds_committer_of(chain_id, s->config.validator, &named)) != TD_OK)
        return true;
    if (!td_addr_is_zero(&named))
        return false;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    if (owns)
        abi_refunds_name(&w, chain_id, s->config.validator, *account);
    else
        abi_pool_name_committer(&w, *account);
    if (settle_chore(s, "name committer", owns ? refunds : &s->pool.address, &w) > 0)
        settle_money_look_soon(s);
    return true;
}

static void see_to_name(struct settle *s, const struct td_addr *refunds)
{
    bool is_bonded = false;
    if (settle_claims(s, &s->signers).is_standby) { /* the one name is the active node's */
        say_not_refunded(s, "");
        return;
    }
    if (!td_addr_is_zero(refunds) && !td_addr_is_zero(&s->money.owner) &&
        node_l1_view(&s->l1, &s->money.query.registry,
                     abi_registry_bonded(s->config.validator, &is_bonded)) != TD_OK)
        return;
    say_not_refunded(s, is_bonded && !name_account(s, refunds)
                            ? "name this account with `tandem validator name-committer`"
                            : "");
}

static void claim(struct settle *s, const struct td_addr *refunds, const struct td_wei *credit)
{
    struct l1_sender_state l1;
    struct td_writer w;
    l1_sender_state(s->txmgr.sender, &l1);
    const bool is_low = l1.has_balance && !settle_pays_for(s, &l1.balance, LOW_GAS);
    if (!settle_pays_for(s, credit, (is_low ? 2u : SETTLE_WORTH) * CLAIM_GAS))
        return;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_refunds_claim(&w, s->config.genesis->chain_id, *l1_sender_account(s->txmgr.sender));
    if (settle_chore(s, "claim refunds", refunds, &w) > 0)
        settle_money_look_soon(s);
}

void settle_refunds_look(struct settle *s)
{
    const struct node_payers *payers = &s->money.payers;
    struct abi_refunds_account_of_result account;
    struct td_wei uncovered = {}, credit = {};
    for (uint32_t i = 0; i < payers->count; i++) {
        const struct td_addr *refunds = &payers->list[i].refunds;
        if (!(i == 0 ? find_forwarder(s, &account) : read_account(s, &account, refunds)) ||
            td_wei_add(&uncovered, &uncovered, &account.cost) != TD_OK ||
            td_wei_add(&credit, &credit, &account.credit) != TD_OK)
            return;
        if (i == 0 && !account.named)
            see_to_name(s, refunds);
        claim(s, refunds, &account.credit);
    }
    s->told.money.has_refunds = !td_addr_is_zero(&payers->list[0].refunds);
    s->told.money.uncovered = uncovered;
    s->told.money.credit = credit;
}
