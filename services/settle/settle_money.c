/* Who pays and owns the validator's stake, and what it has earned.  All of it can wait, so what L1
 * does not answer is left for the next look. */
#include <inttypes.h>
#include <string.h>

#include "services/settle/settle_internal.h"

/* Between two looks, unless fees are shared out; after one that failed or left work. */
#define LOOK_BLOCKS 32u
#define AGAIN_BLOCKS 4u
/* That one look adds up: commits wait meanwhile. */
#define TALLY_SETS 16u

bool settle_pays_for(const struct settle *s, const struct td_wei *amount, uint64_t gas)
{
    struct l1_sender_state l1;
    l1_sender_state(s->txmgr.sender, &l1);
    struct td_wei cost = td_wei_of_u64(l1.fee);
    return l1.looked && td_wei_mul_u64(&cost, &cost, gas, 0) == TD_OK &&
           td_wei_cmp(amount, &cost) > 0;
}

/* The day in its name keeps the number of its tries small. */
uint64_t settle_chore(struct settle *s, const char *kind, const struct td_addr *to,
                      const struct td_writer *data)
{
    struct settle_offer o = {.call = {.to = *to, .data = td_bytes_of(data->ptr, data->len)}};
    snprintf(o.name, sizeof o.name, "%s, day %" PRIu64, kind, s->l1.head.time / DAY_S);
    const uint64_t gas = l1_sender_may_try(s->txmgr.sender, o.name) ? settle_gas_of(s, &o.call) : 0;
    if (gas > 0)
        settle_put(s, &o);
    return gas;
}

bool settle_read_payers(struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    struct settle_money *m = &s->money;
    struct node_payers payers = m->payers;
    if (node_payers_read(&payers, &s->l1, &g->contract, g->chain_id) != TD_OK)
        return false;
    if (memcmp(&payers.list[0], &m->payers.list[0], sizeof payers.list[0]) == 0)
        return true;
    if (m->payers.count > 0)
        TD_LOG(s->config.log, TD_LOG_INFO, "settle", "the chain has another rewards contract",
               TD_LOG_U64("block", s->l1.head.number));
    *m = (struct settle_money){.payers = payers};
    s->refunds.forwarder = (struct td_addr){};
    s->pool = (struct settle_pool){};
    return true;
}

static bool read_owner(struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    struct settle_money *m = &s->money;
    struct td_addr registry, owner;
    if (node_l1_view(&s->l1, &g->contract, abi_chain_registry(&registry)) != TD_OK ||
        node_l1_view(&s->l1, &registry, abi_registry_owner_of(s->config.validator, &owner)) !=
            TD_OK ||
        (!td_addr_eq(&owner, &m->owner) && !settle_pool_find(s, &owner)))
        return false;
    m->owner = owner;
    m->query = (struct node_earnings_query){.at = s->l1,
                                            .chain = g->contract,
                                            .registry = registry,
                                            .chain_id = g->chain_id,
                                            .validator = s->config.validator};
    return true;
}

/* False: there is more to read. */
static bool count_earnings(struct settle *s)
{
    struct settle_money *m = &s->money;
    if (td_addr_is_zero(&m->owner) || (m->tally.is_complete && m->tally_proof == m->proof))
        return true;
    if (node_earnings_count(&m->tally, &m->query, &m->payers, TALLY_SETS) != TD_OK ||
        !m->tally.is_complete)
        return false;
    m->tally_proof = m->proof;
    s->pool.has_news = true;
    s->told.money.has_earned = true;
    s->told.money.earned = m->tally.total;
    return true;
}

void settle_money_step(struct settle *s)
{
    struct settle_money *m = &s->money;
    const uint64_t block = s->l1.head.number;
    /* A lower block is that of a reorg. */
    if (s->hurry || m->proof != s->rewards.proof || block >= m->due_block ||
        m->due_block - block > LOOK_BLOCKS) {
        const bool is_read = settle_read_payers(s) && read_owner(s);
        m->proof = s->rewards.proof;
        m->due_block = block + (is_read && count_earnings(s) ? LOOK_BLOCKS : AGAIN_BLOCKS);
        if (is_read)
            settle_refunds_look(s);
    }
    settle_pool_tend(s);
}

void settle_money_look_soon(struct settle *s)
{
    const uint64_t soon = s->l1.head.number + AGAIN_BLOCKS;
    s->money.due_block = s->money.due_block < soon ? s->money.due_block : soon;
}
