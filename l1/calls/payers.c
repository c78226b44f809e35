#include "l1/calls/payers.h"

/* *previous is zero for a chain's first one. */
static enum td_error read_payer(struct node_payer *p, struct td_addr *previous,
                                const struct node_l1_at *at, uint64_t chain_id)
{
    *previous = (struct td_addr){};
    enum td_error err = node_l1_view(at, &p->rewards, abi_rewards_refunds(&p->refunds));
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    if (err == TD_OK)
        err = node_l1_view(at, &p->rewards, abi_rewards_pools(&p->pools));
    return err == TD_OK ? node_l1_view(at, &p->rewards, abi_rewards_previous_of(chain_id, previous))
                        : err;
}

static bool is_listed(const struct node_payers *payers, const struct td_addr *rewards)
{
    for (uint32_t i = 0; i < payers->count; i++)
        if (td_addr_eq(&payers->list[i].rewards, rewards))
            return true;
    return false;
}

enum td_error node_payers_read(struct node_payers *known, const struct node_l1_at *at,
                               const struct td_addr *chain, uint64_t chain_id)
{
    struct node_payers read = {};
    struct td_addr next;
    enum td_error err = node_l1_view(at, chain, abi_chain_rewards(&next));
    if (err != TD_OK || td_addr_is_zero(&next))
        return err != TD_OK ? err : TD_E_NOTFOUND;
    /* An endpoint that lacks the state answers like release 0.5, so that is asked again. */
    if (td_addr_eq(&next, &known->list[0].rewards) && !td_addr_is_zero(&known->list[0].refunds))
        return TD_OK;
    /* A governor may switch back. */
    while (err == TD_OK && !td_addr_is_zero(&next) && !is_listed(&read, &next) &&
           read.count < NODE_PAYERS_MAX) {
        read.list[read.count].rewards = next;
        err = read_payer(&read.list[read.count++], &next, at, chain_id);
    }
    if (err == TD_OK)
        *known = read;
    return err;
}

enum td_error node_payers_find_pool(const struct node_payers *payers, uint32_t *index,
                                    const struct node_l1_at *at, uint64_t chain_id,
                                    const struct td_addr *pool)
{
    for (*index = 0; *index < payers->count; ++*index) {
        const struct td_addr *pools = &payers->list[*index].pools;
        uint64_t of;
        if (td_addr_is_zero(pools))
            continue;
        const enum td_error err = node_l1_view(at, pools, abi_pools_chain_of(*pool, &of));
        if (err != TD_OK || of == chain_id)
            return err;
    }
    return TD_OK;
}
