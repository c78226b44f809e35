/* Finding a pool, and reading it. */
#include "cli/pool/pool_internal.h"
#include "home/argument.h"

bool pool_ask(struct pool *p, enum td_error (*read)(struct pool *p, void *ctx), void *ctx)
{
    enum td_error err;
    while ((err = read(p, ctx)) != TD_OK) {
        if (l1_view_rejected(err))
            return session_fail(p->s, NODE_EXIT_UNAVAILABLE,
                                "what L1 says is no answer of the chain's contracts\nCheck the "
                                "endpoint");
        if (!session_retry(p->s, p->s->l1))
            return false;
    }
    return true;
}

static enum td_error read_chain(struct pool *p, void *)
{
    const enum td_error err = node_stakes_read(&p->stakes, p->s->l1, &p->s->chain);
    return err == TD_OK ? node_payers_read(&p->payers, &POOL_AT(p), &p->s->chain, p->s->chain_id)
                        : err;
}

bool pool_open_chain(struct pool *p, struct l1_session *s)
{
    bool has_pools = false;
    *p = (struct pool){.s = s};
    if (!session_need_contract(s) || !pool_ask(p, read_chain, NULL))
        return false;
    for (uint32_t i = 0; i < p->payers.count; i++)
        has_pools |= !td_addr_is_zero(&p->payers.list[i].pools);
    return has_pools || session_fail(s, NODE_EXIT_CHECK_FAILED, NODE_OLD_REWARDS_TEXT);
}

/* Anybody can register a key with a pool as its owner. */
static enum td_error read_pool_of(struct pool *p, const struct td_addr *key)
{
    struct td_addr owner;
    enum td_error err =
        node_l1_view(&POOL_AT(p), &p->stakes.registry, abi_registry_owner_of(*key, &owner));
    if (err == TD_OK)
        err = node_pool_read(&p->is, &POOL_AT(p), &p->payers, p->s->chain_id, &owner);
    if (!td_addr_eq(&p->is.validator, key))
        p->is = (struct node_pool){};
    return err;
}

static enum td_error read_pool(struct pool *p, void *ctx)
{
    const struct node_pool *is = &p->is;
    enum td_error err = read_chain(p, NULL);
    const struct node_l1_at at = POOL_AT(p);
    if (err == TD_OK)
        err = node_pool_read(&p->is, &at, &p->payers, p->s->chain_id, ctx);
    if (err == TD_OK && td_addr_is_zero(&is->address))
        err = read_pool_of(p, ctx);
    if (err != TD_OK || td_addr_is_zero(&is->address))
        return err;
    err = node_stakes_get_in(&p->stakes, &p->stake, &is->registry, &is->validator);
    if (err == TD_OK)
        err = node_stakes_unbonding(&p->stakes, &p->unbonding, &is->registry, &is->validator);
    if (err == TD_OK)
        err = node_l1_view(&at, &is->registry, abi_registry_unbond_delay(&p->unbond_s));
    return err == TD_OK
               ? node_l1_view(&at, &is->address, abi_pool_position_of(p->s->account, &p->own))
               : err;
}

bool pool_open(struct pool *p, struct l1_session *s)
{
    struct td_addr named;
    if (!session_address_option(s, "POOL", s->cli->words[0], &named) || !pool_open_chain(p, s) ||
        !pool_ask(p, read_pool, &named))
        return false;
    td_addr_print(p->name, td_addr_is_zero(&p->is.address) ? &named : &p->is.address);
    if (td_addr_is_zero(&p->is.address))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s is neither a pool of this chain nor the validator of one\n`tandem "
                            "pool show` lists the pools",
                            p->name);
    session_put_address(s->result, "pool", &p->is.address);
    return true;
}

bool pool_update(struct pool *p)
{
    struct td_addr address = p->is.address;
    return pool_ask(p, read_pool, &address) &&
           (!td_addr_is_zero(&p->is.address) ||
            session_fail(p->s, NODE_EXIT_UNAVAILABLE, "L1 does not have the pool any more"));
}

bool pool_amount(struct l1_session *s, struct td_wei *out)
{
    s->code = node_cli_amount(s->cli, s->err, "AMOUNT", s->cli->words[1], out);
    return s->code == NODE_EXIT_OK &&
           (!td_wei_is_zero(out) || session_fail(s, NODE_EXIT_USAGE, "AMOUNT is zero"));
}

struct td_writer pool_calldata(struct l1_session *s)
{
    return (struct td_writer){.ptr = s->calldata, .cap = sizeof s->calldata};
}

struct l1_call pool_call(const struct td_addr *to, const struct td_writer *w)
{
    return (struct l1_call){.to = *to, .data = td_bytes_of(w->ptr, w->len)};
}

bool pool_read_paid(struct pool *p, const struct td_hash *tx, struct td_wei *out)
{
    struct abi_pool_taken_back_event taken;
    struct abi_pool_claimed_event claimed;
    struct l1_receipt receipt;
    struct l1_logs logs;
    struct l1_log log;
    *out = td_wei_of_u64(0);
    while (l1_rpc_receipt(p->s->l1, tx, &receipt, &logs) != TD_OK)
        if (!session_retry(p->s, p->s->l1))
            return false;
    /* The first is the account's own; a recipient's code could add others. */
    while (td_wei_is_zero(out) && l1_logs_next(&logs, &log)) {
        if (!td_addr_eq(&log.contract, &p->is.address))
            continue;
        if (abi_pool_taken_back_event(&taken, &log))
            *out = taken.amount;
        else if (abi_pool_claimed_event(&claimed, &log))
            *out = claimed.amount;
    }
    l1_logs_free(&logs);
    return true;
}
